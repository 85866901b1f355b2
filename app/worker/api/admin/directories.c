/* The handlers of /directories and /directories/{name}. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/reading.h"
#include "app/worker/api/writes.h"
#include "raft/sys/clock.h"

#define PATH "/directories"

/* --- reads ------------------------------------------------------------------------------------ */

static int wants_warned(const struct exchange *x)
{
    return reading_choice(&x->request, "warnings", "false", "true");
}

static void put_after(struct writer *out, const struct exchange *x, struct reader *in)
{
    objects_put_after(out, x, in);
    put_text(out, wants_warned(x) > 0 ? "&warnings=true" : "");
}

static const struct listing_kind kind = {PATH, CALL_BY_FIELDS, objects_put, put_after,
                                         NO_SUCH_DIRECTORY};

void directories_get_all(struct exchange *x)
{
    if (overviews_get(x, ADMIN_DIRECTORY))
        return;
    const char *fault = listing_begin(x, &kind);
    struct writer after = writer_of(x->text, DIRECTORY_NAME_BYTES_MAX);
    int found = request_parameter(&x->request, "after", &after);
    if (found < 0 || (found > 0 && !directory_name_valid(writer_bytes(&after))))
        fault = "`after` must be the name of a directory, given once";
    x->call.ask.list.after_text = writer_bytes(&after);
    struct writer customer =
        writer_of(x->text + DIRECTORY_NAME_BYTES_MAX, DIRECTORY_TEXT_BYTES_MAX);
    found = request_parameter(&x->request, "customer_id", &customer);
    if (found < 0 || (found > 0 && writer_len(&customer) == 0))
        fault = "`customer_id` must have 1 to 255 bytes, and be given once";
    if (request_has_parameter(&x->request, "warnings") && wants_warned(x) <= 0)
        fault = "`warnings` must be `true`, given once; leave it out for all directories";
    struct admin_directory like = {.customer_id = writer_bytes(&customer),
                                   .warnings = wants_warned(x) > 0 ? clock_wall_ms() : 0};
    objects_select(x, (struct admin_object){ADMIN_DIRECTORY, .directory = like});
    listing_ask(x, fault);
}

void directories_get(struct exchange *x)
{
    objects_get(x, &kind, ADMIN_DIRECTORY);
}

/* --- writes ----------------------------------------------------------------------------------- */

static void answer_unseen(struct exchange *x, struct users_answer answer)
{
    bool has_changed = answer.condition_failed.id == 0;
    answer.kind = USERS_REJECTED; /* A directory has no ETag that the response could show. */
    if (has_changed)
        writes_answer_problem(x, &answer, PROBLEM_LIST_CHANGED,
                              "seen: an unmatched user was added or changed since; read "
                              "…/users?claimed=false again");
    else
        writes_answer_problem(x, &answer, PROBLEM_CREATION_REFUSED,
                              "live: the provider's creation of an unmatched user was refused; see "
                              "`people` in …/connection");
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    if (answer->kind == USERS_OBJECT) {
        fields_put(&out, x, &answer->object.now);
        objects_answer(x, answer, PATH, &out);
    } else if (answer->kind == USERS_DIRECTORY_EXISTS) {
        writes_answer_problem(x, answer, PROBLEM_CONFLICT, "name: this directory exists already");
    } else if (answer->kind == USERS_CUSTOMER_TAKEN) {
        put_text(&out, "customer_id: the directory ");
        put_raw(&out, answer->customer_taken.directory);
        put_text(&out, " has it already");
        put_u8(&out, 0);
        writes_answer_problem(x, answer, PROBLEM_CONFLICT, (const char *)body);
    } else if (answer->kind == USERS_CONDITION_FAILED) {
        answer_unseen(x, *answer);
    } else if (answer->kind == USERS_ROLE_FAULT) {
        roles_answer_fault(x, answer, "default_role");
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_DIRECTORY);
    } else {
        return false;
    }
    return true;
}

void directories_post(struct exchange *x)
{
    struct fields_request r;
    if (fields_read(x, ADMIN_DIRECTORY, ADMIN_CREATE, &r))
        objects_submit(x, &r, on_written);
}

static void on_empty_patch(struct node_call *call, const struct node_answer *answer)
{
    if (answer->kind == NODE_REFUSED)
        respond_refusal(exchange_of(call), answer->refused);
    else if (answer->kind == NODE_DENIED)
        respond_denial(exchange_of(call), answer->denied->index, answer->denied->denial);
    else
        directories_get(exchange_of(call));
}

/* Makes the body's `seen` the condition of the command (protocol/command.h), which then borrows
 * `tag`. */
static void read_seen(const struct exchange *x, struct fields_request *r, uint8_t tag[static 8])
{
    struct bytes value = fields_find(x, "\"seen\"");
    struct reader in = reader_of(value);
    struct writer out = writer_of(tag, 8);
    if (value.len == 0)
        return;
    put_u64(&out, json_get_u64(&in));
    r->command.if_match = (struct condition){.kind = CONDITION_LIST, .tags = writer_bytes(&out)};
    if (!reader_done(&in) && r->fault == nullptr)
        r->fault = "seen: it must be the `Raft-Index` of the list of unmatched users, as a number";
}

void directories_patch(struct exchange *x)
{
    struct fields_request r;
    uint8_t seen[8];
    /* A token with the role `support` may patch only some fields. Its permission for this route is
     * withdrawn here, and restored below if the body changes only those fields. */
    x->request.route.support = 0;
    if (!fields_read(x, ADMIN_DIRECTORY, ADMIN_CHANGE, &r))
        return;
    read_seen(x, &r, seen);
    unsigned others = admin_links_for(&r.command.admin.wanted);
    x->request.route.links = others & OR_LINKS;
    x->request.route.support = others & OR_SUPPORT;
    if (x->scope.role == TOKEN_SUPPORT && x->request.route.support == 0)
        /* The worker denies the request itself, because the token may come from the token file,
         * which the node does not check. */
        respond_denial(x, 0, DENIAL_ROLE);
    else if (r.fault != nullptr ||
             admin_tags(&r.command.admin.wanted) != ADMIN_BIT(ADMIN_DIRECTORY_name))
        objects_submit(x, &r, on_written);
    else /* An empty patch is answered like a GET, but must still be authorized as a write. */
        exchange_authorize(x, false, on_empty_patch);
}

void directories_delete(struct exchange *x)
{
    struct bytes name = x->request.route.item;
    struct fields_request r;
    struct writer confirm = writer_of(x->text, DIRECTORY_NAME_BYTES_MAX);
    if (bytes_equal(name, bytes_of_text(DIRECTORY_DEFAULT)))
        respond_problem(x, PROBLEM_CONFLICT, "the directory `default` cannot be deleted");
    else if (request_parameter(&x->request, "confirm", &confirm) <= 0 ||
             !bytes_equal(writer_bytes(&confirm), name))
        respond_problem(x, PROBLEM_INVALID_PARAMETER,
                        "this deletes all users, groups and tokens of the directory, and only a "
                        "backup brings them back; if your application receives webhooks, "
                        "Rollcall's library then removes all provisioned members from it, even "
                        "owners, unless it calls `disconnect` first: add `?confirm=` and the "
                        "directory's name");
    else if (fields_read(x, ADMIN_DIRECTORY, ADMIN_DELETE, &r))
        objects_submit(x, &r, on_written);
}

static bool on_released(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    if (answer->kind == USERS_OBJECT) {
        fields_put(&out, x, &answer->object.now);
        json_end(&out, '}');
        writes_answer_json(x, answer, writer_bytes(&out), (struct bytes){0});
    } else if (answer->kind == USERS_DENIED && answer->denied.denial == DENIAL_ROLE) {
        writes_answer_problem(x, answer, PROBLEM_FORBIDDEN,
                              "this directory has been live, so only a token with the role admin "
                              "can release its keys");
    } else {
        return on_written(x, answer);
    }
    return true;
}

static struct bytes name_in_prefix(const struct exchange *x)
{
    return x->request.route.prefix.len > 0
               ? bytes_from(x->request.route.prefix, sizeof(PATH "/") - 1)
               : bytes_of_text(DIRECTORY_DEFAULT);
}

void directories_close(struct exchange *x)
{
    struct fields_request r;
    if (!fields_read(x, ADMIN_DIRECTORY, ADMIN_CLOSE, &r))
        return;
    r.command.admin.wanted.directory.name = name_in_prefix(x);
    objects_submit(x, &r, on_written);
}

void directories_release(struct exchange *x)
{
    struct fields_request r;
    if (!fields_read(x, ADMIN_DIRECTORY, ADMIN_RELEASE, &r))
        return;
    r.command.admin.wanted.directory.name = name_in_prefix(x);
    objects_submit(x, &r, on_released);
}
