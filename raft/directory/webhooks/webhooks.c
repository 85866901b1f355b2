/* The commands on endpoints of webhooks, and on the positions of their lanes. */
#include "raft/directory/webhooks/backlog.h"

#include <string.h>

#include "raft/base/json.h"
#include "raft/directory/history/history_private.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/webhooks/webhooks_private.h"

/* A cursor among the events of one entry gives that entry's directory a position of its own. */
static void begin_within_entry(struct state_view *view, uint64_t id,
                               const struct users_webhook *wanted)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    uint64_t key[3] = {wanted->since + 1, wanted->sequence};
    struct map_range range =
        map_prefix(&view->indexes, change_index_key(buffer, INDEX_ALL_EVENTS, key, 2));
    if (range.first == range.end)
        return;
    view_index_numbers(view, range.first, key, ARRAY_LEN(key));
    struct row removal = ROW(TABLE_REMOVALS, removal, .version = key[0]);
    struct row lane = ROW(TABLE_POSITIONS, position, id, .sequence = wanted->sequence);
    uint64_t directory = key[2] - 1;
    if (view_get(view, &removal))
        lane.position.name = removal.removal.name;
    else if (!map_get(&view->indexes, change_index_key(buffer, INDEX_DIRECTORIES, &directory, 1),
                      &lane.position.name))
        return;
    view_put(view, &lane);
}

/* Returns false if the endpoint is refused, and `ret_answer` then says why. */
static bool create(struct applying *entry, const struct users_webhook *wanted,
                   struct webhook_row *endpoint, struct users_answer *ret_answer)
{
    struct state_view *view = entry->view;
    struct directory_row directory;
    uint64_t id = view_next_id(view, view->counters.webhooks),
             count = view_count(view, TABLE_WEBHOOKS);
    uint64_t since = (wanted->sets & WEBHOOK_SINCE) != 0 ? wanted->since : view->index;
    if (id == 0 || since > view->index)
        *ret_answer = ANSWER(USERS_REJECTED, rejected, 0);
    else if (!directory_find(view, wanted->directory, &directory))
        *ret_answer = ANSWER(USERS_NOT_FOUND, not_found, 0);
    else if (count >= WEBHOOKS_MAX)
        *ret_answer = ANSWER(USERS_OVER_LIMIT, over_limit, count, WEBHOOKS_MAX);
    else {
        view->counters.webhooks = id;
        *endpoint = (struct webhook_row){.id = id,
                                         .created_ms = entry->time_ms,
                                         .directory = wanted->directory,
                                         .batch = 1,
                                         .since = since,
                                         .secret = wanted->secret,
                                         .id_base = view->counters.id_base};
        begin_within_entry(view, id, wanted);
        return true;
    }
    return false;
}

static void change(const struct state_view *view, const struct users_webhook *wanted,
                   struct webhook_row *endpoint)
{
    if ((wanted->sets & WEBHOOK_URL) != 0)
        endpoint->url = wanted->url;
    if ((wanted->sets & WEBHOOK_TYPES) != 0)
        endpoint->types = wanted->types;
    if ((wanted->sets & WEBHOOK_BATCH) != 0)
        endpoint->batch = wanted->batch;
    if ((wanted->sets & WEBHOOK_HEADERS) != 0)
        endpoint->headers = wanted->headers;
    if ((wanted->sets & WEBHOOK_PAUSED) != 0) {
        endpoint->paused = wanted->paused != 0 ? WEBHOOK_BY_REQUEST : WEBHOOK_RUNS;
        endpoint->id_base = view->counters.id_base;
    }
}

/* A deleted directory has a lane too, because the receiver may refuse the event of its deletion. */
static bool seek(struct applying *entry, const struct users_webhook *wanted,
                 const struct webhook_row *endpoint, struct users_answer *ret_answer)
{
    struct state_view *view = entry->view;
    struct row removed = ROW(TABLE_REMOVED, removed, .name = wanted->directory);
    struct directory_row directory = {.last_event = 0};
    *ret_answer = ANSWER(USERS_NOT_FOUND, not_found, 0);
    if ((endpoint->directory.len > 0 && !bytes_equal(endpoint->directory, wanted->directory)) ||
        (!directory_find(view, wanted->directory, &directory) && !view_get(view, &removed)))
        return false;
    directory.last_event = larger(directory.last_event, removed.removed.last_event);
    uint64_t next = events_next_sequence(entry, &directory);
    *ret_answer = ANSWER(USERS_OVER_LIMIT, over_limit, wanted->sequence, next);
    if (wanted->sequence > next)
        return false;
    uint64_t sequence = wanted->sequence - 1;
    if (view->counters.format >= WEBHOOK_FORMAT_LANES && sequence > directory.last_event)
        sequence = directory.last_event; /* A restore has left a gap before the next event. */
    view_put(view, &ROW(TABLE_POSITIONS, position, endpoint->id, wanted->directory, sequence,
                        .sought = view->index));
    return true;
}

static void delete_endpoint(struct state_view *view, const struct row *endpoint)
{
    struct row lane = ROW(TABLE_POSITIONS, position, .webhook = endpoint->webhook.id);
    struct map_cursor cursor;
    (void)view_delete(view, endpoint);
    while (view_first_row(view, view_range(view, &lane, 1), &cursor, &lane))
        (void)view_delete(view, &lane);
}

/* A change ends all pauses between attempts, also for a sender that starts only afterwards. */
static void retry_now(struct applying *entry, uint64_t id)
{
    struct row lane = ROW(TABLE_POSITIONS, position, .webhook = id);
    struct map_cursor cursor;
    for (struct map_range range = view_range(entry->view, &lane, 1);
         view_first_row(entry->view, range, &cursor, &lane); range.first++) {
        if (lane.position.next_ms <= entry->time_ms)
            continue;
        lane.position.next_ms = entry->time_ms;
        view_store(entry->view, &lane);
    }
}

struct users_answer webhooks_write(struct applying *entry)
{
    const struct users_webhook *wanted = &entry->command->webhook;
    struct state_view *view = entry->view;
    struct row row = ROW(TABLE_WEBHOOKS, webhook, .id = wanted->id);
    struct webhook_row *endpoint = &row.webhook;
    struct users_answer answer = ANSWER(USERS_NOT_FOUND, not_found, wanted->id);
    if (wanted->verb == WEBHOOK_CREATE ? !create(entry, wanted, endpoint, &answer)
                                       : !view_get(view, &row))
        return answer;
    if (wanted->verb == WEBHOOK_SEEK &&
        !(seek(entry, wanted, endpoint, &answer) && view_get(view, &row)))
        return answer;
    view->counters.webhooks_changed = endpoint->version = view->index;
    if (wanted->verb == WEBHOOK_DELETE) {
        delete_endpoint(view, &row);
        return ANSWER(USERS_DONE, done, wanted->id);
    }
    if (wanted->verb == WEBHOOK_ROTATE) {
        endpoint->old_secret = endpoint->secret;
        endpoint->old_ms = entry->time_ms + WEBHOOK_OLD_SECRET_MS;
        endpoint->secret = wanted->secret;
    } else if (wanted->verb == WEBHOOK_TEST) {
        endpoint->tests++;
        endpoint->test_ms = entry->time_ms;
        endpoint->test_nonce = entry->nonce;
    }
    change(view, wanted, endpoint);
    view_put(view, &row);
    if (wanted->verb == WEBHOOK_CHANGE && view->counters.format >= WEBHOOK_FORMAT_LANES)
        retry_now(entry, endpoint->id);
    return ANSWER(USERS_WEBHOOK_DONE, webhook_done, endpoint->id, wanted->secret);
}

/* --- the sender's reports --------------------------------------------------------------------- */

bool webhooks_lane_valid(struct bytes name, struct bytes text)
{
    return (directory_name_valid(name) || bytes_equal(name, bytes_of_text(WEBHOOK_TEST_LANE))) &&
           json_utf8_fits(text, WEBHOOK_ANSWER_BYTES_MAX);
}

/* A position never goes back, so a report of a sender that has been replaced does no harm. */
static void save(struct state_view *view, const struct webhook_report *report)
{
    const struct webhook_failure *failure = &report->failure;
    struct row endpoint = ROW(TABLE_WEBHOOKS, webhook, .id = report->webhook);
    if (!webhooks_lane_valid(report->directory, failure->text) || !view_get(view, &endpoint))
        return;
    if (view->counters.format >= WEBHOOK_FORMAT_LANES &&
        !backlog_admits(view, &endpoint.webhook, report->directory, report->position))
        return;
    struct position_row old = backlog_position(view, &endpoint.webhook, report->directory);
    if (!backlog_is_current(view, &old, report->basis))
        return;
    /* The sender has stopped already, so this holds even if its predecessor got further. */
    if (failure->status == 410 && failure->sequence > report->position &&
        report->basis >= endpoint.webhook.version && endpoint.webhook.paused == WEBHOOK_RUNS) {
        endpoint.webhook.paused = WEBHOOK_BY_410;
        view->counters.webhooks_changed = endpoint.webhook.version = view->index;
        view_put(view, &endpoint);
    }
    if (report->position < old.sequence)
        return;
    view_put(view,
             &ROW(TABLE_POSITIONS, position, report->webhook, report->directory, report->position,
                  old.sought, failure->sequence, failure->status, failure->text,
                  old.failed == failure->sequence ? old.since_ms : failure->since_ms,
                  failure->next_ms, failure->through));
}

struct users_answer webhooks_save(struct applying *entry)
{
    for (struct reader in = reader_of(entry->command->delivered.reports);
         !in.bad && reader_left(&in) > 0;) {
        struct webhook_report report = get_webhook_report(&in);
        if (!in.bad)
            save(entry->view, &report);
    }
    return ANSWER(USERS_DONE, done, 0);
}

/* Healing counts as a seek, so the sender drops its own position and lists the lanes again. */
void webhooks_heal(struct state_view *view)
{
    struct row lane = {.table = TABLE_POSITIONS};
    struct map_cursor cursor;
    for (struct map_range range = view_range(view, &lane, 0);
         view_first_row(view, range, &cursor, &lane); range.first++) {
        struct row endpoint = ROW(TABLE_WEBHOOKS, webhook, .id = lane.position.webhook);
        if (!view_get(view, &endpoint) || !backlog_heal(view, &endpoint.webhook, &lane.position))
            continue;
        view->counters.webhooks_changed = lane.position.sought = view->index;
        view_put(view, &lane);
    }
}

void webhooks_forget_answers(struct state_view *view, struct bytes directory)
{
    struct map_cursor cursor;
    for (struct row endpoint = {.table = TABLE_WEBHOOKS};
         view_first_row(view, view_range_after(view, &endpoint, 0), &cursor, &endpoint);) {
        struct row lane = ROW(TABLE_POSITIONS, position, endpoint.webhook.id, .name = directory);
        if (!view_get(view, &lane) || lane.position.status == 0)
            continue;
        lane.position.text.len = 0;
        view_put(view, &lane);
    }
}
