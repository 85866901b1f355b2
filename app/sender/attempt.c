#include "app/sender/attempt.h"

#include "app/shared/event_json.h"
#include "app/shared/digest.h"
#include "app/shared/timestamp.h"
#include "app/sender/sync_json.h"
#include "raft/base/json.h"
#include "raft/base/siphash.h"
#include "raft/base/loan.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_END  "]}"
#define MASK_BYTES 6u

struct attempt {
    LIST_ENTRY(attempt) link;
    struct attempts *all;
    struct receiver *receiver;
    struct lane *lane;
    struct node_call call;
    struct post post;
    struct attempt_outcome outcome;
    uint32_t limit;
    bool is_batch, is_full;
    struct event first; /* the first event in the body; only its numeric fields are valid */
    uint8_t *body;
    size_t len;
    struct {
        uint32_t count;    /* the items in the sync message; 0 if there is no message */
        size_t offset;     /* where the message starts in `body`, after the events */
        struct event last; /* the message's last item; only its numeric fields are valid */
    } sync;
    size_t headers_len;
    uint8_t headers[WEBHOOK_HEADERS_BYTES_MAX]; /* a copy of the custom headers that were sent */
};

static void release(struct attempt *a)
{
    node_client_cancel(a->all->host->node, &a->call);
    post_cancel(&a->post);
    LIST_REMOVE(a, link);
    a->all->bytes -= a->len;
    free(a->body);
    free(a);
}

void attempt_cancel_all(struct receiver *receiver)
{
    for (struct attempt *a = LIST_FIRST(&receiver->attempts), *next; a != nullptr; a = next) {
        next = LIST_NEXT(a, link);
        release(a);
    }
}

static void finish(struct attempt *a, enum attempt_result result, bool is_outdated)
{
    struct attempts *all = a->all;
    a->outcome.result = result;
    schedule_finish(&a->receiver->schedule, a->lane, &a->outcome,
                    (struct schedule_time){clock_ms(), clock_wall_ms()},
                    (uint32_t)all->host->random(all->host->context));
    release(a);
    all->on_done(all, is_outdated);
}

/* --- posting ---------------------------------------------------------------------------------- */

/* Copies a response's text to `buffer` with credentials masked, because a gateway may quote the
 * headers that it rejects, perhaps escaped. Any MASK_BYTES consecutive bytes that also occur in a
 * header's value become asterisks. */
static struct bytes mask(struct bytes text, struct bytes headers, uint8_t *buffer)
{
    struct writer copy = writer_of(buffer, WEBHOOK_ANSWER_BYTES_MAX);
    put_raw(&copy, text);
    for (struct webhook_header header; webhook_header_next(&headers, &header);)
        for (size_t i = 0; i + MASK_BYTES <= writer_len(&copy); i++)
            if (memmem(header.value.at, header.value.len, text.at + i, MASK_BYTES) != nullptr)
                memset(buffer + i, '*', MASK_BYTES);
    return writer_bytes(&copy);
}

static uint32_t linger_ms(uint32_t events)
{
    assert(events > 0);
    uint32_t ms = (events - 1) * ATTEMPT_LINGER_STEP_MS;
    return ms < ATTEMPT_LINGER_MAX_MS ? ms : ATTEMPT_LINGER_MAX_MS;
}

static void post_next(struct attempt *a, bool is_sync);

/* Handles the result of a POST. A failure is logged without the URL and the response, because they
 * may hold secrets or a user's attributes. */
static void on_posted(struct post *post)
{
    struct attempt *a = CONTAINER_OF(post, struct attempt, post);
    struct attempt_outcome *outcome = &a->outcome;
    bool is_delivered = post->status / 100 == 2;
    uint8_t masked[WEBHOOK_ANSWER_BYTES_MAX];
    if (is_delivered && a->sync.count > 0 && outcome->sync_type == 0) {
        post_next(a, true);
        return;
    }
    if (is_delivered && a->sync.count > 0) {
        outcome->scan.stage = a->sync.last.step.kind;
        outcome->scan.first = a->sync.last.step.first;
        outcome->scan.second = a->sync.last.step.second;
    }
    outcome->status = post->status;
    outcome->text = mask(post->text, bytes_of(a->headers, a->headers_len), masked);
    outcome->retry_after_ms = post->retry_after_ms;
    /* The attempt is outdated if the endpoint was patched, or the lane's position was moved, after
     * the events were read at log index `basis`. That change may have fixed the problem, so a
     * failure is retried without backoff. A 410 Gone is outdated after any change of the endpoint,
     * because the node uses that same test to decide whether the 410 pauses the endpoint. */
    outcome->is_outdated = outcome->basis < (post->status == 410 ? a->receiver->settings.version
                                                                 : a->lane->retry_epoch);
    outcome->linger_ms = a->is_batch ? linger_ms(outcome->count) : 0;
    if (!is_delivered)
        log_event("webhook_failed",
                  "webhook=%" PRIu64 " directory=%s sequence=%" PRIu64 " status=%" PRIu32
                  " text=\"%s\"",
                  a->receiver->settings.id, a->lane->name, outcome->sequence, post->status,
                  post->status == 0 ? post->error : "");
    finish(a,
           is_delivered         ? ATTEMPT_DELIVERED
           : post->is_unreached ? ATTEMPT_UNREACHED
                                : ATTEMPT_FAILED,
           false);
}

/* Writes the webhook-id. For a batch it is the first event's id and the last event's sequence
 * number, so two batches share an id only if they hold the same events. */
static void put_id(struct writer *out, const struct attempt *a)
{
    event_json_put_id(out, &a->first);
    if (a->is_batch) {
        put_u8(out, '_');
        put_decimal(out, a->outcome.through);
    }
}

static void put_signature(struct writer *out, struct bytes secret, struct bytes head,
                          struct bytes body)
{
    uint8_t digest[DIGEST_BYTES];
    digest_hmac(secret, head, body, digest);
    put_text(out, " v1,");
    digest_put_base64(out, digest);
}

static bool post_signed(struct attempt *a, struct bytes body)
{
    const struct webhook_endpoint *settings = &a->receiver->settings;
    char url[WEBHOOK_URL_BYTES_MAX + 1], id[96], timestamp[48], signature[128] = "";
    uint8_t signed_bytes[96];
    struct writer head = writer_of(signed_bytes, sizeof(signed_bytes));
    struct writer signatures = writer_of(signature, sizeof(signature) - 1);
    uint64_t now_ms = clock_wall_ms();
    put_id(&head, a);
    snprintf(id, sizeof(id), "webhook-id: %.*s", (int)writer_len(&head), signed_bytes);
    snprintf(timestamp, sizeof(timestamp), "webhook-timestamp: %" PRIu64, now_ms / 1000);
    put_u8(&head, '.');
    put_decimal(&head, now_ms / 1000);
    put_u8(&head, '.');
    put_text(&signatures, "webhook-signature:");
    put_signature(&signatures, settings->secret, writer_bytes(&head), body);
    if (now_ms < settings->old_ms)
        put_signature(&signatures, settings->old_secret, writer_bytes(&head), body);
    assert(!head.bad && !signatures.bad);
    snprintf(url, sizeof(url), "%.*s", (int)settings->url.len, settings->url.at);
    a->post.on_done = on_posted;
    a->post.is_fresh = a->lane->failure.sequence != 0 && a->lane->failure.status == 0 &&
                       (a->lane->failure.type < SYNC_PAGE || a->outcome.sync_type != 0);
    const char *headers[3 + WEBHOOK_HEADERS_MAX + 1] = {id, timestamp, signature};
    char lines[WEBHOOK_HEADERS_BYTES_MAX + 1], *rest = nullptr;
    snprintf(lines, sizeof(lines), "%.*s", (int)settings->headers.len, settings->headers.at);
    memcpy(a->headers, lines, a->headers_len = strlen(lines));
    for (size_t i = 0; i < WEBHOOK_HEADERS_MAX; i++)
        headers[3 + i] = strtok_r(i == 0 ? lines : nullptr, "\n", &rest);
    return post_begin(&a->post, url, headers, body);
}

/* Posts the events, or the sync message. A sync message's id is made of a hash of its body and the
 * start of the sync, so only a retry has the same id. */
static void post_next(struct attempt *a, bool is_sync)
{
    struct attempt_outcome *outcome = &a->outcome;
    struct bytes body = bytes_of(a->body, a->sync.count > 0 && !is_sync ? a->sync.offset : a->len);
    if (is_sync) {
        body = bytes_from(body, a->sync.offset);
        a->is_batch = false;
        a->first.nonce = siphash((struct siphash_key){0}, body);
        a->first.sequence = outcome->scan.begun;
        outcome->sync_type = (uint8_t)a->sync.last.type;
        outcome->count = a->sync.count;
        outcome->before = outcome->after;
        outcome->sequence = outcome->through = outcome->after + 1;
    }
    if (!post_signed(a, body))
        finish(a, ATTEMPT_UNREAD, false);
}

/* --- reading ---------------------------------------------------------------------------------- */

static void append(struct attempt *a, struct bytes text)
{
    uint8_t *body = realloc(a->body, a->len + text.len);
    if (body == nullptr)
        abort(); /* After a restart, delivery resumes from the last saved position. */
    memcpy(body + a->len, text.at, text.len);
    a->body = body;
    a->len += text.len;
    a->all->bytes += text.len;
}

static void begin_body(struct attempt *a, const struct event *first)
{
    uint8_t text[96];
    struct writer out = writer_of(text, sizeof(text));
    a->first = *first;
    a->outcome.sequence = first->sequence;
    a->outcome.before = (first->type == EVENT_LOST ? first->first : first->sequence) - 1;
    put_text(&out, "{\"type\":\"batch\"");
    timestamp_add(&out, "timestamp", first->time_ms);
    json_begin(&out, "data", '[');
    if (a->is_batch)
        append(a, writer_bytes(&out));
}

static bool belongs(const struct attempt *a, const struct event *event)
{
    struct bytes bound = a->receiver->settings.directory;
    if (event->type == SYNC_DIRECTORIES)
        return strcmp(a->lane->name, SYNC_NAMES_LANE) == 0;
    if (event->type == EVENT_WEBHOOK_TEST)
        return strcmp(a->lane->name, WEBHOOK_TEST_LANE) == 0;
    return bytes_equal(event->directory, bytes_of_text(a->lane->name)) &&
           (bound.len == 0 || bytes_equal(event->directory, bound));
}

static void end_events(struct attempt *a)
{
    if (a->is_batch && a->outcome.count > 0)
        append(a, bytes_of_text(BATCH_END));
}

static bool add_sync(struct attempt *a, struct reader items)
{
    static uint8_t text[SYNC_JSON_BYTES_MAX];
    LENT struct writer out = writer_of(text, sizeof(text));
    a->sync.count = sync_json_put(&out, items, a->lane->sync.limit, a->receiver->settings.directory,
                                  &a->sync.last);
    end_events(a);
    a->sync.offset = a->len;
    append(a, writer_bytes(&out));
    return a->sync.count > 0 && belongs(a, &a->sync.last);
}

static bool is_sync_next(struct reader in)
{
    return sync_type_name(get_event(&in).type) != nullptr;
}

/* Adds as many events from the node's answer to the body as fit. Returns false if an event is
 * malformed, or belongs to another directory. */
static bool add_events(struct attempt *a, const struct call_changes *changes)
{
    static uint8_t text[1 + EVENT_JSON_BYTES_MAX];
    static_assert(sizeof(text) < ATTEMPT_BODY_BYTES_MAX / 2, "any event fits an empty body");
    if (changes->step.second != 0 &&
        changes->step.second != webhook_lane_mark(bytes_of_text(a->lane->name)))
        return false;
    struct reader in = reader_of(changes->changes);
    for (; reader_left(&in) > 0 && !is_sync_next(in); a->outcome.count++) {
        LENT struct writer out = writer_of(text, sizeof(text));
        put_text(&out, a->outcome.count > 0 ? "," : "");
        struct event event = event_json_put(&out, &in);
        if (in.bad || out.bad || !belongs(a, &event))
            return false;
        if (a->len + writer_len(&out) + strlen(BATCH_END) > ATTEMPT_BODY_BYTES_MAX) {
            a->is_full = a->outcome.more = true;
            return true;
        }
        if (a->outcome.count == 0)
            begin_body(a, &event);
        append(a, writer_bytes(&out));
        a->outcome.after = a->outcome.through = event.sequence;
    }
    a->outcome.after = changes->step.first;
    a->outcome.has_page = reader_left(&in) > 0;
    a->outcome.more = changes->last == 0 && !a->outcome.has_page;
    a->is_full = a->outcome.count == a->limit || a->all->bytes > ATTEMPTS_BYTES_MAX;
    return !a->outcome.has_page || a->lane->sync.state != FLOW_BUSY || add_sync(a, in);
}

/* Drops the connection to a node that sent invalid events. The attempt is finished first, because
 * losing the connection may free its receiver. */
static void reject_page(struct attempt *a)
{
    struct node_client *node = a->all->host->node;
    log_event("webhook_page_rejected", "webhook=%" PRIu64 " directory=%s", a->receiver->settings.id,
              a->lane->name);
    finish(a, ATTEMPT_UNREAD, true);
    node_client_distrust(node, "an event is unreadable or belongs to another directory");
}

static bool ask(struct attempt *a);

static void on_events(struct node_call *call, const struct node_answer *answer)
{
    struct attempt *a = CONTAINER_OF(call, struct attempt, call);
    if (answer->kind != NODE_CHANGES || answer->changes->result != CALL_FEED_GOOD) {
        finish(a, ATTEMPT_UNREAD, answer->kind == NODE_CHANGES);
        return;
    }
    if (!add_events(a, answer->changes)) {
        reject_page(a);
        return;
    }
    a->outcome.basis = answer->changes->index;
    a->outcome.scan = answer->changes->scan;
    if (a->sync.count > 0) {
        post_next(a, a->outcome.count == 0);
    } else if (a->outcome.count == 0) {
        finish(a, ATTEMPT_EMPTY, false);
    } else if (!a->outcome.more || a->is_full || !ask(a)) {
        end_events(a);
        post_next(a, false);
    }
}

/* Asks the node for the next chunk of events. The call carries the log index at which the
 * endpoint's settings were read, so the node refuses it if the settings or the position changed
 * since. */
static bool ask(struct attempt *a)
{
    const struct attempt_outcome *at = &a->outcome;
    struct call_follow *follow = &a->call.ask.follow;
    follow->scan = at->scan;
    follow->consistency = at->scan.stage == SYNC_SCANNED && a->receiver->settings.sync != 0
                              ? CALL_LINEARIZABLE
                              : CALL_STALE;
    follow->begin = at->basis;
    follow->step = (struct feed_step){at->basis != 0 ? FEED_EVENT : 0, at->after, 0};
    follow->limit = a->limit - at->count;
    return node_client_ask(a->all->host->node, &a->call) == 0;
}

bool attempt_begin(struct attempts *all, struct receiver *receiver, struct lane *lane)
{
    const struct webhook_endpoint *settings = &receiver->settings;
    struct attempt *a = malloc(sizeof(*a));
    if (a == nullptr)
        abort();
    *a = (struct attempt){.all = all,
                          .receiver = receiver,
                          .lane = lane,
                          .call = {.elsewhere = true, .patient = true, .on_answer = on_events},
                          .outcome = {.result = ATTEMPT_UNREAD,
                                      .basis = lane->basis,
                                      .after = lane->position,
                                      .scan = lane->scan},
                          .limit = lane->events.limit < settings->batch ? lane->events.limit
                                                                        : (uint32_t)settings->batch,
                          .is_batch = settings->batch > 1};
    a->call.ask = (struct call){.kind = CALL_FOLLOW,
                                .follow = {.scim = true,
                                           .scope = {.directory = bytes_of_text(lane->name)},
                                           .events = {.order = EVENTS_ASCENDING,
                                                      .revision = receiver->revision,
                                                      .webhook = settings->id}}};
    LIST_INSERT_HEAD(&receiver->attempts, a, link);
    if (ask(a))
        return true;
    schedule_finish(&receiver->schedule, lane, &a->outcome, (struct schedule_time){clock_ms(), 0},
                    0);
    release(a);
    return false;
}
