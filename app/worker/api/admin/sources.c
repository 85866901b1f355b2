/* The routes under /source. A source is an external directory from which a connector copies users.
 * The routes serve its settings and state, its sync runs, and the removals that await approval. */
#include "app/worker/api/admin/admin.h"

#include "app/shared/event_json.h"
#include "app/worker/api/reading.h"
#include "app/worker/api/uploads/upload_child.h"
#include "app/worker/api/writes.h"
#include "raft/sys/clock.h"

#include <stdlib.h>
#include <string.h>

#define TAG(name)  ADMIN_BIT(ADMIN_SOURCE_##name)
#define HELD(name) ADMIN_BIT(ADMIN_HELD_##name)
/* JSON needs up to six bytes for a byte of the memo. */
#define SOURCE_JSON_BYTES_MAX (2 * ADMIN_BYTES_MAX + 6 * SOURCE_FILE_MEMO_BYTES_MAX)
#define HELD_BYTES_MAX \
    (ADMIN_BYTES_MAX + (size_t)2 * SOURCE_ITEMS_MAX * (3 * SOURCE_NAME_BYTES_SHOWN + 128))

/* --- reads ------------------------------------------------------------------------------------ */

static void answer_missing(struct exchange *x, uint64_t index, const struct admin_object *object)
{
    uint8_t store[256];
    struct writer out = writer_of(store, sizeof(store));
    struct response response = response_of_problem(PROBLEM_NOT_FOUND, NO_SUCH_SOURCE);
    json_begin(&out, nullptr, '{');
    json_add_bool(&out, "google", object->source.client_id.len > 0);
    fields_add(&out, x, object,
               TAG(memo) | TAG(match) | TAG(leavers_lose_groups) | TAG(frozen) | TAG(manager_by) |
                   TAG(keeps_last_days));
    json_add_bool(&out, "accepts_files", upload_child_is_configured());
    json_end(&out, '}');
    response_extend_problem(&response, writer_bytes(&out));
    response.at_index = true;
    response.raft_index = index;
    respond(x, &response);
}

static void add_run(struct writer *out, const struct admin_source *source)
{
    json_add_u64(out, "run", source->run);
    json_add_string_or_null(out, "approved", source->approved);
}

static struct response response_at(const struct exchange *x, uint64_t index)
{
    struct response response = reading_response(x, index, 0);
    response.etagged = false;
    response.cache_control = "no-store";
    return response;
}

static void answer_source(struct exchange *x, const struct call_users *chunk)
{
    struct reader in = reader_of(chunk->users);
    struct admin_object object = get_admin_object(&in);
    enum token_role role = x->scope.role; /* TOKEN_NONE if the request needed no token */
    bool is_run = x->noted.token == SOURCE_TOKEN_ID;
    if (object.source.type == SOURCE_NONE) {
        answer_missing(x, chunk->index, &object);
        return;
    }
    uint8_t *text = malloc(SOURCE_JSON_BYTES_MAX);
    if (text == nullptr) {
        respond_refused(x, "the worker has no memory");
        return;
    }
    struct writer out = writer_of(text, SOURCE_JSON_BYTES_MAX);
    if (is_run ? object.source.workspace.len > 0
               : role != TOKEN_ADMIN && role != TOKEN_SETUP && role != TOKEN_NONE)
        object.source.proof.len = 0;
    fields_put(&out, x, &object);
    json_add_string_or_null(&out, "proof", object.source.proof);
    if (is_run)
        json_add_string_or_null(&out, "workspace", object.source.workspace);
    add_run(&out, &object.source);
    json_begin(&out, "counts", '{');
    fields_add(&out, x, &object, TAG(read_users) | TAG(read_groups) | TAG(written) | TAG(refused));
    json_end(&out, '}');
    json_add_bool(&out, "accepts_files", upload_child_is_configured());
    json_end(&out, '}');
    struct response response = response_at(x, chunk->index);
    page_respond(x, &response, writer_bytes(&out), text);
}

static void select_source(struct exchange *x)
{
    /* These fields ask for the state at this time, the directory's settings, and all of a hold. */
    struct admin_source like = {
        .run_ms = clock_wall_ms(), .match = MATCH_EXTERNAL_ID, .held_users = 1};
    objects_select(x, (struct admin_object){ADMIN_SOURCE, .source = like});
}

void sources_get_one(struct exchange *x)
{
    const char *fault = reading_begin(x);
    select_source(x);
    x->call.ask.list.limit = 1;
    reading_ask(x, fault, answer_source, respond_refusal);
}

static void add_named(struct writer *out, const char *label, uint64_t ref,
                      const struct admin_object *item, uint64_t tags)
{
    json_begin(out, label, '{');
    event_json_add_ref(out, "id", ref);
    fields_add(out, nullptr, item, tags);
    json_end(out, '}');
}

static const char *label_of(const struct admin_held *item)
{
    if (item->waits != WAITS_REMOVAL)
        return item->waits == WAITS_RETURN     ? "returns"
               : item->waits == WAITS_TRANSFER ? "transfers"
                                               : "questions";
    return item->group != 0 ? "memberships" : ref_type(item->ref) == ITEM_USER ? "users" : "groups";
}

/* Writes an array of the changes that wait. `label` names the array and selects their kind. */
static void add_held(struct writer *out, const char *label, struct reader in)
{
    json_begin(out, label, '[');
    while (!in.bad && reader_left(&in) > 0) {
        struct admin_object item = get_admin_object(&in);
        uint64_t ref = item.held.ref, group = item.held.group;
        bool is_user = ref_type(ref) == ITEM_USER;
        if (strcmp(label, label_of(&item.held)) != 0)
            continue;
        if (group == 0) {
            add_named(out, nullptr, ref, &item, HELD(shown_name) | (is_user ? HELD(user_name) : 0));
            continue;
        }
        json_begin(out, nullptr, '{');
        add_named(out, "group", group, &item, HELD(group_name));
        add_named(out, "member", ref, &item, HELD(shown_name));
        json_end(out, '}');
    }
    json_end(out, ']');
}

static void answer_held(struct exchange *x, uint64_t index, struct reader in)
{
    struct admin_object object = get_admin_object(&in);
    if (object.source.type == SOURCE_NONE) {
        answer_missing(x, index, &object);
        return;
    }
    uint8_t *text = malloc(HELD_BYTES_MAX);
    if (text == nullptr) {
        respond_refused(x, "the worker has no memory");
        return;
    }
    struct writer out = writer_of(text, HELD_BYTES_MAX);
    struct response response = response_at(x, index);
    json_begin(&out, nullptr, '{');
    json_add_string_or_null(&out, "id", object.source.held);
    add_held(&out, "users", in);
    add_held(&out, "groups", in);
    add_held(&out, "memberships", in);
    if (object.source.type == SOURCE_FILE) {
        add_held(&out, "returns", in);
        add_held(&out, "transfers", in);
        add_held(&out, "questions", in);
    }
    json_end(&out, '}');
    exchange_body_done(x);
    page_respond(x, &response, writer_bytes(&out), text);
}

static void free_chunks(struct exchange *x)
{
    free(x->chunks.start);
}

static void gather_held(struct exchange *x, const struct call_users *chunk)
{
    static const struct body_sender gatherer = {.done = free_chunks};
    if (x->sender == nullptr) {
        uint8_t *store = malloc(HELD_BYTES_MAX);
        if (store == nullptr) {
            respond_refused(x, "the worker has no memory");
            return;
        }
        x->chunks = writer_of(store, HELD_BYTES_MAX);
        x->sender = &gatherer;
    }
    put_raw(&x->chunks, chunk->users);
    if (chunk->last != 0)
        answer_held(x, chunk->index, reader_of(writer_bytes(&x->chunks)));
    else
        node_client_more(x->service->node, &x->call);
}

void sources_get_held(struct exchange *x)
{
    const char *fault = reading_begin(x);
    objects_select(x, (struct admin_object){ADMIN_HELD, .held.all = HELD_EVERYTHING});
    reading_ask(x, fault, gather_held, respond_refusal);
}

/* --- writes ----------------------------------------------------------------------------------- */

static void on_unread(struct exchange *x, struct node_refusal refusal)
{
    (void)refusal;
    respond_problem(x, PROBLEM_OUTCOME_UNKNOWN, "the source was saved, but could not be read back");
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[256];
    struct writer out = writer_of(body, sizeof(body));
    struct response response = {
        .status = 202, .at_index = true, .raft_index = answer->index, .replayed = answer->replayed};
    unsigned verb = writes_command(x).admin.verb;
    if (answer->kind == USERS_DONE && verb == ADMIN_PUT) {
        x->call.ask = (struct call){CALL_LIST, .list = {.consistency = CALL_STALE,
                                                        .min_index = answer->index,
                                                        .limit = 1,
                                                        .scope = x->target}};
        select_source(x);
        reading_ask(x, nullptr, answer_source, on_unread);
        return true;
    }
    if (answer->kind == USERS_OBJECT) {
        json_begin(&out, nullptr, '{');
        add_run(&out, &answer->object.now.source);
        fields_add(&out, x, &answer->object.now, TAG(leavers_lose_groups));
        json_end(&out, '}');
        response.status = 201;
        response.cache_control = "no-store";
        response.content_type = "application/json";
        response.body = writer_bytes(&out);
    } else if (answer->kind != USERS_DONE || verb != ADMIN_SYNC) {
        return false;
    }
    respond(x, &response);
    return true;
}

static bool read_count(struct bytes value, uint64_t *count)
{
    struct reader in = reader_of(value.len > 0 ? value : bytes_of_text("0"));
    *count = json_get_u64(&in);
    return reader_done(&in);
}

/* Packs a JSON array of users' ids, which are strings. */
static bool read_people(struct bytes value, struct writer *store, struct bytes *ret_list)
{
    const uint8_t *start = store->at;
    struct reader in = reader_of(value);
    if (body_has(value) && !json_open_array(&in))
        return false;
    for (struct bytes element; body_has(value) && json_next_element(&in, &element);) {
        uint8_t text[24];
        struct writer id = writer_of(text, sizeof(text));
        uint64_t ref = ref_read(body_string(element, &id));
        put_u64(store, ref_type(ref) == ITEM_USER ? ref_id(ref) : 0);
    }
    *ret_list = writer_since(store, start);
    return !store->bad;
}

static bool read_hold(struct bytes value, struct writer *store, struct admin_object *wanted)
{
    static const struct body_form form = {9,
                                          {"id", "users", "groups", "memberships", "items",
                                           "others", "returns", "transfers", "questions"},
                                          .closed = true};
    struct admin_source *source = &wanted->source;
    struct bytes values[9];
    struct body_fault fault;
    if (body_read_object(value, &form, values, &fault) != 0)
        return false;
    source->held = body_string(values[0], store);
    source->is_itemized = body_has(values[5]);
    return source->held.len > 0 && read_count(values[1], &source->held_users) &&
           read_count(values[2], &source->held_groups) &&
           read_count(values[3], &source->held_memberships) &&
           fields_read_words(values[4], store, &source->items) &&
           read_count(values[5], &source->held_others) &&
           read_people(values[6], store, &source->returns) &&
           read_people(values[7], store, &source->transfers) &&
           read_people(values[8], store, &source->questions) && admin_values_valid(wanted, 0);
}

static void submit(struct exchange *x, enum admin_verb verb)
{
    uint8_t texts[SOURCE_CODE_BYTES_MAX + SOURCE_ITEMS_BYTES_MAX + SOURCE_PEOPLE_BYTES_MAX];
    struct writer store = writer_of(texts, sizeof(texts));
    struct fields_request r;
    struct admin_object *wanted = &r.command.admin.wanted;
    if (!fields_read(x, ADMIN_SOURCE, verb, &r))
        return;
    if (verb == ADMIN_PUT) {
        struct request_id random = request_random_id();
        put_text(&store, "proof-");
        put_hex_bytes(&store, bytes_of(random.at, sizeof(random.at)));
        wanted->source.proof = writer_bytes(&store);
    }
    struct bytes hold = r.values[ADMIN_SOURCE_held];
    if (r.fault == nullptr && body_has(hold) && !read_hold(hold, &store, wanted))
        r.fault = "held: it must be null, or an object with an `id`, the counts `users`, `groups` "
                  "and `memberships`, and at most 1000 `items` such as \"7\", \"g3\" and \"g3:7\"";
    if (r.fault == nullptr)
        r.fault = source_command_fault(verb, &wanted->source);
    objects_submit(x, &r, on_written);
}

void sources_write(struct exchange *x)
{
    enum method method = x->request.method;
    submit(x, method == METHOD_PUT ? ADMIN_PUT : method == METHOD_POST ? ADMIN_SYNC : ADMIN_DELETE);
}

void sources_run(struct exchange *x)
{
    submit(x, x->request.method == METHOD_POST ? ADMIN_BEGIN_RUN : ADMIN_END_RUN);
}

void sources_pin(struct exchange *x)
{
    submit(x, ADMIN_PIN);
}
