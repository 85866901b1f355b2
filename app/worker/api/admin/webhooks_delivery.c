/* GET /delivery tells whether a directory's events have reached the webhook endpoints. A customer
 * may ask, so the response says nothing about the endpoints themselves.
 *
 * A vendor may keep a paused endpoint beside the one that serves its application. So paused
 * endpoints are ignored if a running one serves the directory. An endpoint that gets only warnings
 * tells the application of no leaver, and so does not serve it. */
#include "app/worker/api/admin/webhooks.h"

#include "app/shared/timestamp.h"
#include "app/worker/api/reading.h"
#include "app/worker/api/state.h"

static bool gets_only_warnings(const struct webhook_endpoint *endpoint)
{
    const uint64_t warnings = 1u << EVENT_WARNING | 1u << EVENT_WARNING_ENDED;
    return endpoint->types != 0 && (endpoint->types & ~warnings) == 0;
}

static void add_endpoint(struct webhooks_delivery *delivery,
                         const struct webhook_endpoint *endpoint, struct bytes directory)
{
    bool covers_name = endpoint->directory.len == 0 || bytes_equal(endpoint->directory, directory);
    /* With WEBHOOK_BY_SUCCESSOR, the endpoint belongs to a deleted directory of the same name. */
    delivery->is_relevant = covers_name && endpoint->paused != WEBHOOK_BY_SUCCESSOR;
    delivery->is_running = endpoint->paused == WEBHOOK_RUNS;
    if (delivery->is_relevant && delivery->is_running && !gets_only_warnings(endpoint))
        delivery->is_served = true;
}

static void add_delay(struct webhooks_delay *sum, const struct webhook_lane *lane)
{
    if (!sum->is_waiting || lane->oldest_ms < sum->oldest_ms)
        sum->oldest_ms = lane->oldest_ms;
    sum->is_waiting = true;
    sum->is_failing |= lane->failure.sequence != 0;
}

static void add_lane(struct webhooks_delivery *delivery, const struct webhook_lane *lane)
{
    bool is_test = bytes_equal(lane->directory, bytes_of_text(WEBHOOK_TEST_LANE));
    if (!delivery->is_relevant || is_test || lane->waiting == 0)
        return;
    add_delay(&delivery->of_all, lane);
    if (delivery->is_running)
        add_delay(&delivery->of_running, lane);
}

static void finish(struct exchange *x, uint64_t index)
{
    const struct webhooks_delivery *delivery = &x->state->delivery;
    const struct webhooks_delay *sum =
        delivery->is_served ? &delivery->of_running : &delivery->of_all;
    uint8_t body[128];
    struct writer out = writer_of(body, sizeof(body));
    json_begin(&out, nullptr, '{');
    if (sum->is_waiting)
        timestamp_add(&out, "oldest_waiting", sum->oldest_ms);
    else
        json_add_null(&out, "oldest_waiting");
    json_add_bool(&out, "failing", sum->is_failing);
    json_end(&out, '}');
    assert(!out.bad);
    struct response response = reading_response(x, index, 0);
    response.etagged = false;
    response.body = writer_bytes(&out);
    respond(x, &response);
}

static void on_items(struct exchange *x, const struct call_users *chunk)
{
    struct bytes directory =
        x->target.directory.len > 0 ? x->target.directory : bytes_of_text(DIRECTORY_DEFAULT);
    for (struct reader in = reader_of(chunk->users); reader_left(&in) > 0;) {
        struct webhook_item item;
        webhook_item_get(&in, &item);
        if (in.bad) {
            respond_refused(x, "the node's answer could not be read");
            return;
        }
        if (item.kind == WEBHOOK_ENDPOINT)
            add_endpoint(&x->state->delivery, &item.endpoint, directory);
        else
            add_lane(&x->state->delivery, &item.lane);
    }
    if (chunk->last == 0)
        node_client_more(x->service->node, &x->call);
    else
        finish(x, chunk->index);
}

void webhooks_get_delivery(struct exchange *x)
{
    const char *fault = reading_begin(x);
    x->state->delivery = (struct webhooks_delivery){.is_served = false};
    x->call.ask.list.by = CALL_BY_WEBHOOKS;
    x->call.ask.list.count = 1; /* See is_of_delivery in workers_access.c. */
    reading_ask(x, fault, on_items, respond_refusal);
}
