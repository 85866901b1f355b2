/* /mappings and /mappings/{group} of a directory: the roles that its groups give. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/reading.h"
#include "app/worker/api/writes.h"
#include "raft/directory/protocol/mapping.h"
#include "raft/sys/clock.h"

#define NO_SUCH_MAPPING "no group with this id has a mapping in this directory"

/* Writes the ETag with its quotes, so that a client can copy it from a list into If-Match. */
static void add_version(struct writer *out, struct bytes roles)
{
    char store[RESPONSE_TAG_BYTES];
    const char *tag = response_tag(&(struct response){.etag = mapping_etag(roles)}, false, store);
    if (roles.len > 0)
        json_add_string(out, "version", bytes_of_text(tag));
}

/* --- reading ---------------------------------------------------------------------------------- */

static void put_mapping(struct writer *out, const struct exchange *x,
                        const struct admin_object *object)
{
    fields_put(out, x, object);
    add_version(out, object->mapping.roles);
    json_end(out, '}');
}

static void put_item(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct admin_object object = get_admin_object(in);
    put_mapping(out, x, &object);
}

static const struct listing_kind kind = {"/mappings", CALL_BY_FIELDS, put_item, objects_put_after,
                                         NO_SUCH_MAPPING};

static void put_waiting(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct admin_object object = get_admin_object(in);
    json_begin(out, nullptr, '{');
    /* A "waiting" mapping is one whose group was deleted. It has no member counts, so only the
     * fields that the node has filled in (the bits of `object.sets`) are written. */
    fields_add(out, x, &object, object.sets);
    add_version(out, object.mapping.roles);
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
    x->call.ask.list.activity = waits > 0 ? ACTIVITY_ANY : ACTIVITY_ACTIVE;
    listing_ask(x, fault);
}

/* The ETag covers only the roles, and the counts change without it. So the answer is never 304. */
static void on_read(struct exchange *x, const struct call_users *chunk)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    struct reader in = reader_of(chunk->users);
    struct admin_object object = get_admin_object(&in);
    node_client_cancel(x->service->node, &x->call);
    if (in.bad || object.type != ADMIN_MAPPING) {
        respond_not_found(x, chunk->index, NO_SUCH_MAPPING);
        return;
    }
    put_mapping(&out, x, &object);
    struct response response =
        reading_response(x, chunk->index, mapping_etag(object.mapping.roles));
    response.body = writer_bytes(&out);
    respond(x, &response);
}

void mappings_get(struct exchange *x)
{
    const char *fault = reading_begin(x);
    objects_select(x, fields_of_path(x, ADMIN_MAPPING));
    x->call.ask.list.activity = ACTIVITY_ACTIVE;
    reading_ask(x, fault, on_read, respond_refusal);
}

/* --- writing ---------------------------------------------------------------------------------- */

/* Answers as of a log entry, with the mapping's ETag, or without one if that is 0. */
static void respond_with_etag(struct exchange *x, const struct users_answer *answer,
                              struct response response, uint64_t etag)
{
    response.at_index = true;
    response.raft_index = answer->index;
    response.replayed = answer->replayed;
    response.etagged = etag != 0;
    response.etag = etag;
    respond(x, &response);
}

static void answer_changed(struct exchange *x, const struct users_answer *answer, uint64_t etag)
{
    const char *detail = etag == 0 ? "this group has no mapping any more; to give it one, send "
                                     "`If-None-Match: *` instead of `If-Match`"
                                   : "this group's mapping is not the one that you expect; read it "
                                     "again, and send its `version` in `If-Match`";
    respond_with_etag(x, answer, response_of_problem(PROBLEM_PRECONDITION_FAILED, detail), etag);
}

static void answer_stored(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    struct admin_mapping mapping = writes_command(x).admin.wanted.mapping;
    json_begin(&out, nullptr, '{');
    fields_add_group(&out, "group", mapping.group);
    role_list_json(&out, "roles", mapping.roles);
    add_version(&out, mapping.roles);
    json_end(&out, '}');
    struct response response = {.status = 200,
                                .content_type = "application/json",
                                .cache_control = "no-store",
                                .body = writer_bytes(&out)};
    respond_with_etag(x, answer, response, mapping_etag(mapping.roles));
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    bool is_put = x->request.method == METHOD_PUT;
    if (answer->kind == USERS_DONE && is_put) {
        answer_stored(x, answer);
    } else if (answer->kind == USERS_CONDITION_FAILED) {
        answer_changed(x, answer, answer->condition_failed.etag);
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
    enum admin_verb verb = x->request.method == METHOD_PUT ? ADMIN_PUT : ADMIN_DELETE;
    struct fields_request r;
    if (!fields_read(x, ADMIN_MAPPING, verb, &r))
        return;
    r.command.admin.wanted.mapping.is_conditional =
        r.command.if_match.kind != CONDITION_NONE || r.command.if_none_match.kind != CONDITION_NONE;
    objects_submit(x, &r, on_written);
}
