/* Renders webhook endpoints as JSON. The node sends each endpoint followed by its lanes (one
 * delivery queue per directory), whose backlogs are summed up here. */
#include "app/worker/api/admin/webhooks.h"

#include "app/shared/event_json.h"
#include "app/worker/api/reading.h"
#include "app/shared/digest.h"
#include "app/shared/timestamp.h"
#include "app/worker/api/state.h"
#include "raft/directory/protocol/event.h"

#include <stdlib.h>
#include <string.h>

#define ITEM_BYTES_MAX JSON_STRING_BYTES_MAX(WEBHOOK_ITEM_BYTES_MAX + 512u)
static_assert(WEBHOOK_SECRET_BYTES == DIGEST_BYTES, "digest_put_base64 takes a secret");

static void release(struct exchange *x)
{
    free(x->state->webhooks.text.start);
}

/* This body_sender only frees the response buffer. page_respond sends the complete body. */
static const struct body_sender gatherer = {.done = release};

static bool make_room(struct writer *text)
{
    size_t len = writer_len(text), capacity = 2 * len + ITEM_BYTES_MAX;
    if (writer_room(text) >= ITEM_BYTES_MAX)
        return true;
    uint8_t *memory = realloc(text->start, capacity);
    if (memory != nullptr)
        *text = (struct writer){memory + len, memory, memory + capacity, text->bad};
    return memory != nullptr;
}

static void open_endpoint(struct exchange *x, struct webhook_endpoint endpoint)
{
    static const char *const causes[] = {[WEBHOOK_RUNS] = "",
                                         [WEBHOOK_BY_REQUEST] = "request",
                                         [WEBHOOK_BY_410] = "410",
                                         [WEBHOOK_BY_RESTORE] = "restore",
                                         [WEBHOOK_BY_SUCCESSOR] = "name_reused"};
    struct webhooks_request *r = &x->state->webhooks;
    uint8_t store[2 * WEBHOOK_SECRET_BYTES];
    struct writer secret = writer_of(store, sizeof(store));
    if (r->written.webhook_done.secret.len > 0) {
        put_text(&secret, "whsec_");
        digest_put_base64(&secret, r->secret);
    }
    const uint8_t *query = memchr(endpoint.url.at, '?', endpoint.url.len);
    if (query != nullptr &&
        x->scope.role == TOKEN_SUPPORT) /* Hide the query: it may hold a secret. */
        endpoint.url.len = (size_t)(query - endpoint.url.at);
    endpoint.new_secret = writer_bytes(&secret);
    endpoint.paused_by = bytes_of_text(causes[endpoint.paused % ARRAY_LEN(causes)]);
    fields_put(&r->text, x, &(struct admin_object){ADMIN_WEBHOOK, .webhook = endpoint});
    r->is_open = true;
    r->waiting = r->failing = r->syncing = 0;
}

static void add_outcome(struct writer *out, const struct webhook_failure *failure)
{
    if (failure->status != 0)
        json_add_u64(out, "status", failure->status);
    json_add_string(out, failure->status != 0 ? "answer" : "error", failure->text);
}

static void add_details(struct writer *out, const struct webhook_failure *failure)
{
    if (failure->through > failure->sequence)
        json_add_u64(out, "through", failure->through);
    const char *type =
        (failure->type < SYNC_PAGE ? event_type_name : sync_type_name)(failure->type);
    if (type != nullptr)
        json_add_string(out, "type", bytes_of_text(type));
    if (failure->subject != 0)
        event_json_add_ref(out, "subject", failure->subject);
    if (failure->group != 0)
        event_json_add_ref(out, "group", failure->group);
}

/* Adds a lane (one directory's delivery queue) to the endpoint that is being rendered. The node
 * sends the lane of test events first, so `last_test` is written before the array `failing`
 * begins. */
static void add_lane(struct webhooks_request *r, const struct webhook_lane *lane)
{
    struct writer *out = &r->text;
    const struct webhook_failure *failure = &lane->failure;
    if (bytes_equal(lane->directory, bytes_of_text(WEBHOOK_TEST_LANE))) {
        if (lane->waiting > 0)
            return;
        json_begin(out, "last_test", '{');
        timestamp_add(out, "time", failure->since_ms);
        add_outcome(out, failure);
        json_end(out, '}');
        return;
    }
    r->syncing += lane->is_syncing && !sync_is_names_lane(lane->directory);
    if (lane->waiting == 0 && !lane->is_syncing)
        return;
    if (lane->waiting > 0 && (r->waiting == 0 || lane->oldest_ms < r->oldest_ms))
        r->oldest_ms = lane->oldest_ms;
    r->waiting += lane->waiting;
    if (failure->sequence == 0 || ++r->failing > WEBHOOKS_FAILING_MAX)
        return;
    if (r->failing == 1)
        json_begin(out, "failing", '[');
    json_begin(out, nullptr, '{');
    json_add_string(out, "directory", lane->directory);
    json_add_u64(out, "sequence", failure->sequence - (failure->type >= SYNC_PAGE));
    add_details(out, failure);
    add_outcome(out, failure);
    timestamp_add(out, "since", failure->since_ms);
    timestamp_add(out, "next_try", failure->next_ms);
    json_end(out, '}');
}

static void close_endpoint(struct webhooks_request *r)
{
    struct writer *out = &r->text;
    if (!r->is_open)
        return;
    if (r->failing == 0)
        json_begin(out, "failing", '[');
    json_end(out, ']');
    json_add_u64(out, "failing_directories", r->failing);
    json_add_u64(out, "syncing", r->syncing);
    json_add_u64(out, "waiting", r->waiting);
    if (r->waiting > 0)
        timestamp_add(out, "oldest_waiting", r->oldest_ms);
    else
        json_add_null(out, "oldest_waiting");
    json_end(out, '}');
}

/* --- the answer ------------------------------------------------------------------------------- */

static void on_refused(struct exchange *x, struct node_refusal refusal)
{
    if (x->state->webhooks.written.index == 0)
        respond_refusal(x, refusal);
    else
        respond_problem(x, PROBLEM_OUTCOME_UNKNOWN,
                        "the write was executed, but its endpoint could not be read");
}

static void finish(struct exchange *x, uint64_t index)
{
    struct webhooks_request *r = &x->state->webhooks;
    uint8_t path[32];
    struct writer location = writer_of(path, sizeof(path));
    struct response response =
        reading_response(x, r->written.index != 0 ? r->written.index : index, 0);
    response.etagged = false;
    response.replayed = r->written.replayed;
    response.cache_control = "no-store";
    if (x->request.method == METHOD_POST && x->request.route.user_id == 0) {
        put_text(&location, WEBHOOKS_PATH "/");
        put_decimal(&location, r->written.webhook_done.id);
        response.location = writer_bytes(&location);
        response.status = 201;
    }
    struct writer text = r->text;
    r->text = (struct writer){0};
    page_respond(x, &response, writer_bytes(&text), text.start);
}

static void on_items(struct exchange *x, const struct call_users *chunk)
{
    struct webhooks_request *r = &x->state->webhooks;
    struct reader in = reader_of(chunk->users);
    bool is_list = x->call.ask.list.limit == 0, has_room = make_room(&r->text);
    if (has_room && is_list && writer_len(&r->text) == 0)
        json_begin(&r->text, nullptr, '[');
    for (struct webhook_item item; has_room && reader_left(&in) > 0;
         has_room = make_room(&r->text)) {
        webhook_item_get(&in, &item);
        if (in.bad)
            break;
        if (item.kind == WEBHOOK_LANE) {
            if (item.lane.failure.status != 0 && x->scope.role == TOKEN_SUPPORT)
                /* Support staff do not see the receiver's response, which may quote a secret. */
                item.lane.failure.text.len = 0;
            add_lane(r, &item.lane);
        } else {
            close_endpoint(r);
            open_endpoint(x, item.endpoint);
        }
    }
    if (!has_room || in.bad || r->text.bad) {
        on_refused(x, (struct node_refusal){.why = "the answer could not be written"});
    } else if (chunk->last == 0) {
        node_client_more(x->service->node, &x->call);
    } else if (!is_list && !r->is_open) {
        respond_not_found(x, chunk->index, NO_SUCH_WEBHOOK);
    } else {
        close_endpoint(r);
        put_text(&r->text, is_list ? "]" : "");
        finish(x, chunk->index);
    }
}

/* Prepares the call that reads the endpoint `id` from the node, or all endpoints if `id` is 0. */
static void begin(struct exchange *x, uint64_t id)
{
    x->sender = &gatherer;
    x->call.ask.list.by = CALL_BY_WEBHOOKS;
    x->call.ask.list.after = id - (id != 0);
    x->call.ask.list.limit = id != 0;
}

void webhooks_get(struct exchange *x)
{
    const char *fault = reading_begin(x);
    x->state->webhooks = (struct webhooks_request){.is_open = false};
    begin(x, x->request.route.user_id);
    struct writer name = writer_of(x->text, DIRECTORY_NAME_BYTES_MAX);
    int found =
        x->request.route.user_id == 0 ? request_parameter(&x->request, "backlog_of", &name) : 0;
    if (found < 0 || (found > 0 && !directory_name_valid(writer_bytes(&name))))
        fault = "`backlog_of` must be the name of a directory, given once; leave it out for all";
    x->call.ask.list.text = writer_bytes(&name);
    reading_ask(x, fault, on_items, on_refused);
}

static void on_written_items(struct node_call *call, const struct node_answer *answer)
{
    if (answer->kind == NODE_USERS)
        on_items(exchange_of(call), answer->users);
    else
        on_refused(exchange_of(call), (struct node_refusal){0});
}

void webhooks_show_written(struct exchange *x, const struct users_answer *answer)
{
    struct webhooks_request *r = &x->state->webhooks;
    *r = (struct webhooks_request){.written = *answer};
    struct writer secret = writer_of(r->secret, sizeof(r->secret));
    put_raw(&secret, answer->webhook_done.secret);
    r->written.webhook_done.secret = writer_bytes(&secret);
    x->call.ask = (struct call){.kind = CALL_LIST,
                                .list = {.consistency = CALL_STALE, .min_index = answer->index}};
    begin(x, answer->webhook_done.id);
    if (exchange_try_ask(x, on_written_items).why != nullptr)
        on_refused(x, (struct node_refusal){0});
}
