/* /mappings and /mappings/{group} of a directory: the roles that its groups give. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/reading.h"
#include "app/worker/api/writes.h"
#include "raft/sys/clock.h"

#define NO_SUCH_MAPPING "no group with this id has a mapping in this directory"

static const struct listing_kind kind = {"/mappings", CALL_BY_FIELDS, objects_put,
                                         objects_put_after, NO_SUCH_MAPPING};

static void put_waiting(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct admin_object object = get_admin_object(in);
    json_begin(out, NULL, '{');
    /* A "waiting" mapping is one whose group was deleted. It has no member counts, so only the
     * fields that the node has filled in (the bits of `object.sets`) are written. */
    fields_add(out, x, &object, object.sets);
    json_end(out, '}');
}

static void put_after_waiting(struct writer *out, const struct exchange *x, struct reader *in)
{
    objects_put_after(out, x, in);
    put_text(out, "&waiting=true");
}

static const struct listing_kind waiting_kind = {"/mappings", CALL_BY_FIELDS, put_waiting,
                                                 put_after_waiting, NO_SUCH_MAPPING};

void mappings_get_all(struct exchange *x)
{
    int waits = reading_choice(&x->request, "waiting", "false", "true");
    const char *fault = listing_begin(x, waits > 0 ? &waiting_kind : &kind);
    if (waits < 0)
        fault = "`waiting` must be `true` or `false`, given once";
    struct writer after = writer_of(x->text, LISTING_CURSOR_BYTES_MAX);
    int found = request_parameter(&x->request, "after", &after);
    uint64_t ref = ref_read(writer_bytes(&after));
    if (found < 0 || (found > 0 && ref_type(ref) != ITEM_GROUP))
        fault = "`after` must be the id of a group, such as g1, given once";
    x->call.ask.list.after = ref_id(ref);
    struct admin_object like = admin_empty(ADMIN_MAPPING);
    like.mapping.expires_ms = waits > 0 ? clock_wall_ms() : 0;
    objects_select(x, like);
    listing_ask(x, fault);
}

void mappings_get(struct exchange *x)
{
    objects_get(x, &kind, ADMIN_MAPPING);
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    bool is_put = x->request.method == METHOD_PUT;
    if (answer->kind == USERS_DONE && is_put) {
        struct admin_mapping mapping = writes_command(x).admin.wanted.mapping;
        json_begin(&out, NULL, '{');
        fields_add_group(&out, "group", mapping.group);
        role_list_json(&out, "roles", mapping.roles);
        json_end(&out, '}');
        writes_answer_json(x, answer, writer_bytes(&out), (struct bytes){0});
    } else if (answer->kind == USERS_ROLE_FAULT) {
        roles_answer_fault(x, answer, "roles");
    } else if (answer->kind == USERS_OVER_LIMIT) {
        writes_answer_problem(x, answer, PROBLEM_CONFLICT,
                              "this directory has 10000 mappings already; delete one first");
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND,
                              is_put ? "this directory has no group with this id"
                                     : NO_SUCH_MAPPING);
    } else {
        return false;
    }
    return true;
}

void mappings_write(struct exchange *x)
{
    struct fields_request r;
    if (fields_read(x, ADMIN_MAPPING, x->request.method == METHOD_PUT ? ADMIN_PUT : ADMIN_DELETE,
                    &r))
        objects_submit(x, &r, on_written);
}
