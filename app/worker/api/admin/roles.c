/* /roles and /roles/{role}: the vendor's roles or, under a directory's path, its custom roles. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/reading.h"
#include "app/worker/api/writes.h"

#include <stdio.h>

#define PATH         "/roles"
#define NO_SUCH_ROLE "there is no role with this name"

static enum admin_type type_of(const struct exchange *x)
{
    return x->request.route.prefix.len > 0 ? ADMIN_OWN_ROLE : ADMIN_ROLE;
}

static bool is_name(const struct exchange *x, struct bytes name)
{
    return admin_resource(type_of(x))->fields->valid(name);
}

/* Decodes the role name in the path, in which clients may write a colon as %3A. If the name is
 * invalid, sends 404 and returns false. */
static bool read_name(struct exchange *x)
{
    struct writer name = writer_of(x->text, ROLE_NAME_BYTES_MAX + 1);
    for (struct bytes rest = x->request.route.item; rest.len > 0;) {
        bool is_colon = bytes_begin(rest, "%3A") || bytes_begin(rest, "%3a");
        put_u8(&name, is_colon ? ':' : rest.at[0]);
        rest = bytes_from(rest, is_colon ? 3 : 1);
    }
    x->request.route.item = writer_bytes(&name);
    if (is_name(x, x->request.route.item))
        return true;
    respond_problem(x, PROBLEM_NOT_FOUND, NO_SUCH_ROLE);
    return false;
}

/* --- reads ------------------------------------------------------------------------------------ */

static const struct listing_kind kind = {PATH, CALL_BY_FIELDS, objects_put, objects_put_after,
                                         NO_SUCH_ROLE};

void roles_get_all(struct exchange *x)
{
    const char *fault = listing_begin(x, &kind);
    struct writer after = writer_of(x->text, ROLE_NAME_BYTES_MAX);
    int found = request_parameter(&x->request, "after", &after);
    if (found < 0 || (found > 0 && !is_name(x, writer_bytes(&after))))
        fault = "`after` must be the name of a role, given once";
    x->call.ask.list.after_text = writer_bytes(&after);
    objects_select(x, admin_empty(type_of(x)));
    listing_ask(x, fault);
}

void roles_get(struct exchange *x)
{
    if (read_name(x))
        objects_get(x, &kind, type_of(x));
}

/* --- writes ----------------------------------------------------------------------------------- */

void roles_answer_fault(struct exchange *x, const struct users_answer *answer, const char *member)
{
    struct users_role_fault role = answer->role_fault;
    struct bytes name = role.name.len > 0 ? role.name : bytes_of_text("that is being loaded");
    char detail[256];
    if (role.fault == ROLE_UNKNOWN)
        snprintf(detail, sizeof(detail), "%s: there is no role `%.*s`; GET %s lists them", member,
                 (int)name.len, (const char *)name.at,
                 role_name_is_own(name) ? "/directories/{name}" PATH : PATH);
    else if (role.fault == ROLE_IN_USE && type_of(x) == ADMIN_OWN_ROLE)
        snprintf(detail, sizeof(detail),
                 "a mapping or rule gives this role; add ?unmap=true to remove it there too");
    else if (role.fault == ROLE_IN_USE)
        snprintf(detail, sizeof(detail),
                 "the directory %.*s uses this role; remove it from the mappings, the rules and "
                 "the default_role there first",
                 (int)name.len, (const char *)name.at);
    else
        snprintf(detail, sizeof(detail), "%s: this role exists already", member);
    writes_answer_problem(
        x, answer, role.fault == ROLE_UNKNOWN ? PROBLEM_INVALID_BODY : PROBLEM_CONFLICT, detail);
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    if (answer->kind == USERS_OBJECT) {
        fields_put(&out, x, &answer->object.now);
        objects_answer(x, answer, PATH, &out);
    } else if (answer->kind == USERS_ROLE_FAULT) {
        roles_answer_fault(x, answer, "name");
    } else if (answer->kind == USERS_OVER_LIMIT) {
        writes_answer_problem(x, answer, PROBLEM_CONFLICT,
                              answer->over_limit.limit == ROLES_MAX
                                  ? "there are 64 roles already; delete one first"
                              : answer->over_limit.limit == OWN_ROLES_MAX
                                  ? "this directory has 256 roles already; delete one first"
                                  : "the names of a directory's roles can have 8192 bytes in all");
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_ROLE);
    } else {
        return false;
    }
    return true;
}

static void submit(struct exchange *x, enum admin_verb verb)
{
    struct fields_request r;
    if ((verb == ADMIN_CREATE || read_name(x)) && fields_read(x, type_of(x), verb, &r))
        objects_submit(x, &r, on_written);
}

void roles_post(struct exchange *x)
{
    submit(x, ADMIN_CREATE);
}

void roles_patch(struct exchange *x)
{
    submit(x, ADMIN_CHANGE);
}

void roles_delete(struct exchange *x)
{
    struct fields_request r;
    int unmaps =
        type_of(x) == ADMIN_OWN_ROLE ? reading_choice(&x->request, "unmap", "false", "true") : 0;
    if (unmaps < 0) {
        respond_problem(x, PROBLEM_INVALID_PARAMETER,
                        "`unmap` must be `true` or `false`, given once");
    } else if (read_name(x) && fields_read(x, type_of(x), ADMIN_DELETE, &r)) {
        if (unmaps > 0)
            r.command.admin.wanted.own_role.unmap = 1;
        objects_submit(x, &r, on_written);
    }
}
