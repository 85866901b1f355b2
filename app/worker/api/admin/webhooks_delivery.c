/* GET /delivery tells whether a directory's events have reached the webhook endpoints. A customer
 * may ask, so the response says nothing about the endpoints themselves.
 *
 * A vendor may keep a paused endpoint beside the one that serves its application. So paused
 * endpoints are ignored, as they are by the warning `delivery`. */
#include "app/worker/api/admin/webhooks.h"

#include "app/shared/timestamp.h"
#include "app/worker/api/reading.h"
#include "app/worker/api/state.h"

static void add_item(struct webhooks_delivery *sum, const struct webhook_item *item)
{
    if (item->kind == WEBHOOK_ENDPOINT) {
        sum->is_paused = item->endpoint.paused != WEBHOOK_RUNS;
        return;
    }
    const struct webhook_lane *lane = &item->lane;
    bool is_test = bytes_equal(lane->directory, bytes_of_text(WEBHOOK_TEST_LANE));
    if (sum->is_paused || is_test || lane->waiting == 0)
        return;
    if (!sum->is_waiting || lane->oldest_ms < sum->oldest_ms)
        sum->oldest_ms = lane->oldest_ms;
    sum->is_waiting = true;
    sum->is_failing |= lane->failure.sequence != 0;
}

static void finish(struct exchange *x, uint64_t index)
{
    const struct webhooks_delivery *sum = &x->state->delivery;
    uint8_t body[128];
    struct writer out = writer_of(body, sizeof(body));
    json_begin(&out, NULL, '{');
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
    for (struct reader in = reader_of(chunk->users); reader_left(&in) > 0;) {
        struct webhook_item item;
        webhook_item_get(&in, &item);
        if (in.bad) {
            respond_refused(x, "the node's answer could not be read");
            return;
        }
        add_item(&x->state->delivery, &item);
    }
    if (chunk->last == 0)
        node_client_more(x->service->node, &x->call);
    else
        finish(x, chunk->index);
}

void webhooks_get_delivery(struct exchange *x)
{
    const char *fault = reading_begin(x);
    x->state->delivery = (struct webhooks_delivery){.is_waiting = false};
    x->call.ask.list.by = CALL_BY_WEBHOOKS;
    x->call.ask.list.count = 1; /* See is_of_delivery in workers_access.c. */
    reading_ask(x, fault, on_items, respond_refusal);
}
