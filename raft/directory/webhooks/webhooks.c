/*
 * Applies the commands that change webhook endpoints and their delivery positions (backlog.h).
 *
 * A change of an endpoint holds for every event that is written after its answer. It cancels no
 * request that is under way.
 *
 * An endpoint for one directory is paused with `name_reused` when another customer gets that name.
 * It still gets the old directory.deleted. A load of the same directory, or a new directory with
 * the same customer_id, causes no pause.
 */
#include "raft/directory/webhooks/backlog.h"

#include <string.h>

#include "raft/base/json.h"
#include "raft/base/siphash.h"
#include "raft/directory/history/history_private.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/webhooks/ghosts.h"
#include "raft/directory/webhooks/sync.h"
#include "raft/directory/webhooks/webhooks_private.h"

/*
 * One log entry can emit several events, and a new endpoint may ask to start between two of them.
 * The endpoint's `since` is a log index, and so cannot point inside an entry. In that case this
 * function stores the exact sequence number as the delivery position for the entry's directory.
 */
static void begin_within_entry(struct state_view *view, uint64_t id,
                               const struct webhook_endpoint *wanted)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    uint64_t key[3] = {wanted->since + 1, wanted->step};
    struct map_range range =
        map_prefix(&view->indexes, change_index_key(buffer, INDEX_ALL_EVENTS, key, 2));
    if (range.first == range.end)
        return;
    view_index_numbers(view, range.first, key, ARRAY_LEN(key));
    struct row removal = ROW(TABLE_REMOVALS, removal, .version = key[0]);
    struct row lane = ROW(TABLE_POSITIONS, position, id, .sequence = wanted->step);
    uint64_t directory = key[2] - 1;
    if (view_get(view, &removal))
        lane.position.name = removal.removal.name;
    else if (!map_get(&view->indexes, change_index_key(buffer, INDEX_DIRECTORIES, &directory, 1),
                      &lane.position.name))
        return;
    view_put(view, &lane);
}

static struct users_answer create(struct applying *entry, const struct admin_object *wanted,
                                  struct webhook_row *endpoint)
{
    struct state_view *view = entry->view;
    struct directory_row directory;
    uint64_t count = view_count(view, TABLE_WEBHOOKS);
    endpoint->id = view_next_id(view, view->counters.webhooks);
    if (endpoint->id == 0 || endpoint->since > view->index)
        return ANSWER(USERS_REJECTED, rejected, 0);
    if (!directory_find(view, endpoint->directory, &directory))
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    if (count >= WEBHOOKS_MAX)
        return ANSWER(USERS_OVER_LIMIT, over_limit, count, WEBHOOKS_MAX);
    view->counters.webhooks = endpoint->id;
    endpoint->created_ms = entry->time_ms;
    endpoint->batch = larger(endpoint->batch, 1);
    if (!admin_has(wanted, ADMIN_WEBHOOK_since))
        endpoint->since = view->index;
    begin_within_entry(view, endpoint->id, &wanted->webhook);
    return ADMIN_ACCEPTED;
}

/*
 * Makes delivery of a directory's events continue at `wanted->sequence`. This also works for a
 * deleted directory, so that a deletion event that the receiver refuses can be skipped.
 */
static struct users_answer seek(struct applying *entry, const struct webhook_endpoint *wanted,
                                const struct webhook_row *endpoint)
{
    struct state_view *view = entry->view;
    struct row removed = ROW(TABLE_REMOVED, removed, .name = wanted->lane);
    struct directory_row directory = {.last_event = 0};
    if ((endpoint->directory.len > 0 && !bytes_equal(endpoint->directory, wanted->lane)) ||
        (!directory_find(view, wanted->lane, &directory) && !view_get(view, &removed)))
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    directory.last_event = larger(directory.last_event, removed.removed.last_event);
    uint64_t next = events_next_sequence(entry, &directory);
    if (wanted->sequence > next)
        return ANSWER(USERS_OVER_LIMIT, over_limit, wanted->sequence, next);
    uint64_t sequence = wanted->sequence - 1;
    if (view->counters.format >= FORMAT_LANES && sequence > directory.last_event)
        sequence = directory.last_event; /* A restore has left a gap before the next event. */
    struct position_row old = backlog_position(view, endpoint, wanted->lane);
    struct row lane =
        ROW(TABLE_POSITIONS, position, endpoint->id, wanted->lane, sequence, .sought = view->index);
    if (endpoint->sync != 0 && (sequence > old.sequence || sync_is_due(view, endpoint, &old)))
        old.due = view->index;
    sync_store(&lane.position, sync_saved(&old));
    view_put(view, &lane);
    ghosts_record_seek(view, endpoint, &lane.position);
    return ADMIN_ACCEPTED;
}

/*
 * Makes the lane appear in the sender's next listing (rule 5 of backlog.h). The caller must store
 * the lane's row.
 */
static void mark_woken(struct state_view *view, struct position_row *lane)
{
    view->counters.webhooks_changed = view->index;
    if (view->counters.format >= FORMAT_WOKEN)
        lane->woken = view->index;
}

void webhooks_wake_syncs(struct state_view *view, struct bytes name)
{
    struct map_cursor cursor;
    view->counters.webhooks_changed = view->index;
    for (struct row row = {.table = TABLE_WEBHOOKS};
         view->counters.format >= FORMAT_WOKEN &&
         view_first_row(view, view_range_after(view, &row, 0), &cursor, &row);) {
        if (row.webhook.sync == 0 || !backlog_admits(view, &row.webhook, name, 0))
            continue;
        struct row lane = {TABLE_POSITIONS, .position = backlog_position(view, &row.webhook, name)};
        mark_woken(view, &lane.position);
        view_put(view, &lane);
    }
}

static struct users_answer ask_for_sync(struct state_view *view, struct bytes name,
                                        struct webhook_row *endpoint)
{
    struct directory_row directory;
    if (name.len == 0) {
        endpoint->sync_due = view->index;
        return ADMIN_ACCEPTED;
    }
    if (!backlog_admits(view, endpoint, name, 0) || !directory_find(view, name, &directory))
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    struct row lane = {TABLE_POSITIONS, .position = backlog_position(view, endpoint, name)};
    lane.position.due = view->index;
    mark_woken(view, &lane.position);
    view_put(view, &lane);
    return ADMIN_ACCEPTED;
}

void webhooks_sync_directory(struct state_view *view, struct bytes name)
{
    struct map_cursor cursor;
    for (struct row row = {.table = TABLE_WEBHOOKS};
         view_first_row(view, view_range_after(view, &row, 0), &cursor, &row);)
        if (row.webhook.sync != 0)
            (void)ask_for_sync(view, name, &row.webhook);
    view->counters.webhooks_changed = view->index;
}

static void delete_lanes(struct state_view *view, uint64_t id)
{
    struct row lane = ROW(TABLE_POSITIONS, position, .webhook = id);
    struct map_cursor cursor;
    while (view_first_row(view, view_range(view, &lane, 1), &cursor, &lane))
        (void)view_delete(view, &lane);
}

/* Changing an endpoint ends the backoff of all its lanes. This is stored in their rows, so that a
 * sender that starts later sees it too. */
static void retry_now(struct applying *entry, uint64_t id)
{
    struct row lane = ROW(TABLE_POSITIONS, position, .webhook = id);
    struct map_cursor cursor;
    for (struct map_range range = view_range(entry->view, &lane, 1);
         view_first_row(entry->view, range, &cursor, &lane); range.first++) {
        if (lane.position.next_ms <= entry->time_ms && lane.position.retry_after_until_ms == 0)
            continue;
        lane.position.next_ms = entry->time_ms;
        lane.position.retry_after_until_ms = 0;
        view_store(entry->view, &lane);
    }
}

struct users_answer webhooks_prepare(struct applying *entry, struct admin_change *change)
{
    const struct admin_object *wanted = change->wanted;
    struct state_view *view = entry->view;
    struct webhook_row *endpoint = &change->row.webhook;
    struct users_answer answer = ADMIN_ACCEPTED;
    if (endpoint->sync != 0 ? endpoint->types != 0 : change->verb == ADMIN_SYNC)
        answer = ANSWER(USERS_CONDITION_FAILED, condition_failed, endpoint->id, 0);
    else if (change->verb == ADMIN_CREATE)
        answer = create(entry, wanted, endpoint);
    else if (change->verb == ADMIN_SEEK)
        answer = seek(entry, &wanted->webhook, endpoint);
    else if (change->verb == ADMIN_SYNC)
        answer = ask_for_sync(view, wanted->webhook.sync_lane, endpoint);
    if (answer.kind != USERS_OBJECT)
        return answer;
    if (view->counters.format >= FORMAT_RETRY && change->verb == ADMIN_CHANGE)
        endpoint->retry_epoch = view->index;
    else if (view->counters.format >= FORMAT_RETRY && endpoint->retry_epoch == 0)
        endpoint->retry_epoch = endpoint->version;
    view->counters.webhooks_changed = endpoint->version = view->index;
    assert(change->before != nullptr ||
           (change->verb != ADMIN_CHANGE && change->verb != ADMIN_ROTATE));
    if (endpoint->sync != 0 && (change->before == nullptr || change->before->webhook.sync == 0))
        endpoint->sync_due = view->index;
    if (change->verb == ADMIN_CREATE || admin_has(wanted, ADMIN_WEBHOOK_paused)) {
        if (change->verb != ADMIN_CREATE && endpoint->id_base != view->counters.id_base &&
            view->counters.format >= FORMAT_LANES)
            endpoint->restored = endpoint->sync_due = view->index;
        endpoint->paused = wanted->webhook.paused != 0 ? WEBHOOK_BY_REQUEST : WEBHOOK_RUNS;
        endpoint->id_base = view->counters.id_base;
        /*
         * `succeeded` is set when another customer gets the name of the endpoint's directory, and
         * it holds back that customer's events. It is cleared only when the endpoint is resumed
         * from WEBHOOK_BY_SUCCESSOR, not from a pause with another cause.
         */
        if (endpoint->paused == WEBHOOK_RUNS && change->verb == ADMIN_CHANGE &&
            change->before->webhook.paused == WEBHOOK_BY_SUCCESSOR)
            endpoint->succeeded = 0;
    }
    if (endpoint->sync_due == view->index)
        ghosts_rewind(view, endpoint);
    if (change->verb == ADMIN_DELETE) {
        delete_lanes(view, endpoint->id);
    } else if (change->verb == ADMIN_ROTATE) {
        endpoint->old_secret = change->before->webhook.secret;
        endpoint->old_ms = entry->time_ms + WEBHOOK_OLD_SECRET_MS;
    } else if (change->verb == ADMIN_TEST) {
        endpoint->tests++;
        endpoint->test_ms = entry->time_ms;
        endpoint->test_nonce = entry->nonce;
    } else if (change->verb == ADMIN_CHANGE && view->counters.format >= FORMAT_LANES) {
        retry_now(entry, endpoint->id);
    }
    return ANSWER(USERS_WEBHOOK_DONE, webhook_done, endpoint->id, wanted->webhook.secret);
}

/*
 * Writes the audit record of an automatic pause, before the caller stores the pause. Writing the
 * record invalidates the bytes that `row` borrows, so the row is read again.
 */
static void record_pause(const struct applying *entry, struct row *row, const char *cause)
{
    struct admin_object before = backlog_describe(entry->view, row), after = before;
    after.webhook.paused = 1;
    after.webhook.paused_by = bytes_of_text(cause);
    audit_add(entry, (struct audit_act){"webhook", "paused", row->webhook.directory, &before,
                                        &after, .more = ADMIN_BIT(ADMIN_WEBHOOK_paused_by)});
    (void)view_get(entry->view, row);
}

static uint64_t owner_id_of(struct bytes customer_id)
{
    return customer_id.len > 0 ? siphash((struct siphash_key){0}, customer_id) : 0;
}

/*
 * Returns true if a new directory belongs to the same customer as the deleted one that the endpoint
 * was bound to: it has the same customer_id, or is loaded with the same creation time. A deletion
 * before format 6 recorded no owner in the endpoint, so the customer_id of the deletion event is
 * used.
 */
static bool is_owner(const struct state_view *view, const struct webhook_row *e,
                     enum admin_verb verb, const struct directory_row *directory, uint64_t id)
{
    struct row row = ROW(TABLE_REMOVED, removed, .name = directory->name);
    if (e->owner_ms == 0 && view->counters.format >= FORMAT_PAST && view_get(view, &row))
        return id != 0 && id == owner_id_of(ghosts_removal(view, &row.removed).customer_id);
    return (id != 0 && id == e->owner_id) ||
           (verb == ADMIN_LOAD && (e->owner_ms == 0 || e->owner_ms == directory->created_ms));
}

void webhooks_follow_directory(const struct applying *entry, enum admin_verb verb,
                               const struct directory_row *directory)
{
    struct state_view *view = entry->view;
    uint64_t id = owner_id_of(directory_profile(view, directory->number).customer_id);
    struct map_cursor cursor;
    bool may_sync = false;
    if (view->counters.format < FORMAT_LANES)
        return;
    for (struct row row = {.table = TABLE_WEBHOOKS};
         view_first_row(view, view_range_after(view, &row, 0), &cursor, &row);) {
        struct webhook_row *e = &row.webhook;
        /* Creating a directory emits no event, so the sender must be woken if a sync may be due. */
        if (verb == ADMIN_CREATE && view->counters.format >= FORMAT_ORDER && e->sync != 0 &&
            (view->counters.id_base != 0 || backlog_position(view, e, directory->name).sought != 0))
            may_sync = true;
        if (!bytes_equal(e->directory, directory->name) || e->succeeded != 0)
            continue;
        if (verb == ADMIN_DELETE) {
            e->owner_ms = directory->created_ms;
            e->owner_id = id;
        } else if (!is_owner(view, e, verb, directory, id)) {
            record_pause(entry, &row, "name_reused");
            view->counters.webhooks_changed = e->succeeded = view->index;
        }
        view_put(view, &row);
    }
    if (may_sync)
        webhooks_wake_syncs(view, directory->name);
}

/* --- the sender's reports --------------------------------------------------------------------- */

bool webhooks_lane_valid(struct bytes name, struct bytes text)
{
    return (directory_name_valid(name) || sync_is_names_lane(name) ||
            bytes_equal(name, bytes_of_text(WEBHOOK_TEST_LANE))) &&
           json_utf8_fits(text, WEBHOOK_ANSWER_BYTES_MAX);
}

/* Returns the index of the last entry that erased a user of the lane's directory. Deleting or
 * re-creating the directory counts as erasing all its users. */
static uint64_t last_erasure(const struct state_view *view, struct bytes lane)
{
    struct row removed = ROW(TABLE_REMOVED, removed, .name = lane);
    struct directory_row directory;
    if (directory_find(view, lane, &directory))
        return larger(directory.created, directory_profile(view, directory.number).erased);
    return view_get(view, &removed) ? removed.removed.version : 0;
}

/*
 * Stores the delivery progress that a sender reports for one lane. A position never moves back, so
 * a late report from a replaced sender does no harm.
 */
static void save(const struct applying *entry, const struct webhook_report *report)
{
    struct state_view *view = entry->view;
    const struct webhook_failure *failure = &report->failure;
    struct row endpoint = ROW(TABLE_WEBHOOKS, webhook, .id = report->webhook);
    if (failure->status != 0 && failure->text.len > 0 && directory_name_valid(report->directory))
        erasure_cover_entry(view, report->directory, report->basis);
    if (!webhooks_lane_valid(report->directory, failure->text) || !view_get(view, &endpoint))
        return;
    if (view->counters.format >= FORMAT_LANES &&
        !backlog_admits(view, &endpoint.webhook, report->directory, report->position))
        return;
    struct position_row old = backlog_position(view, &endpoint.webhook, report->directory);
    if (!backlog_is_current(view, &old, report->basis))
        return;
    /*
     * A "410 Gone" response pauses the endpoint. This comes before the check for an outdated
     * position below: the sender has already stopped delivering, so the pause must be stored even
     * if an earlier sender saved a later position.
     */
    if (failure->status == 410 && failure->sequence > report->position &&
        report->basis >= endpoint.webhook.version && endpoint.webhook.paused == WEBHOOK_RUNS) {
        record_pause(entry, &endpoint, "410");
        endpoint.webhook.paused = WEBHOOK_BY_410;
        view->counters.webhooks_changed = endpoint.webhook.version = view->index;
        view_put(view, &endpoint);
    }
    if (report->position < old.sequence)
        return;
    struct bytes text = failure->text;
    if (view->counters.format >= FORMAT_MENTIONS && failure->status != 0 &&
        report->basis < last_erasure(view, report->directory))
        text.len = 0; /* The receiver may have quoted a user who is now erased. */
    struct row lane =
        ROW(TABLE_POSITIONS, position, report->webhook, report->directory, report->position,
            old.sought, failure->sequence, failure->status, text,
            old.failed == failure->sequence ? old.since_ms : failure->since_ms, failure->next_ms,
            failure->through, .type = sync_type_name(failure->type) != nullptr ? failure->type : 0,
            .kind = failure->kind, .attempts = failure->attempts, .woken = old.woken);
    if (report->basis >= endpoint.webhook.retry_epoch)
        lane.position.retry_after_until_ms = failure->retry_after_until_ms;
    sync_store(&lane.position, sync_saved(&old));
    sync_merge(view, &lane.position, report->scan, report->basis);
    /*
     * Wake the sender in two cases. Either the list of directory names has just been delivered, so
     * the lanes that waited for it can continue. Or the sender reported a finished sync that
     * sync_merge() rejected, so that sync still has work left.
     */
    bool is_done = lane.position.stage == SYNC_DONE && lane.position.begun >= report->scan.begun;
    if (is_done ? sync_is_names_lane(report->directory) &&
                      (old.stage != SYNC_DONE || old.begun != lane.position.begun)
                : report->scan.stage == SYNC_DONE)
        mark_woken(view, &lane.position);
    view_put(view, &lane);
}

struct users_answer webhooks_save(struct applying *entry)
{
    for (struct reader in = reader_of(entry->command->delivered.reports);
         !in.bad && reader_left(&in) > 0;) {
        struct webhook_report report = get_webhook_report(&in);
        if (!in.bad)
            save(entry, &report);
    }
    return ANSWER(USERS_DONE, done, 0);
}

/* Correcting a lane's position counts as a seek, so the sender drops its own position and lists the
 * lanes again. */
void webhooks_heal(struct state_view *view)
{
    struct row lane = {.table = TABLE_POSITIONS};
    struct map_cursor cursor;
    /*
     * From FORMAT_LANES on, directory deletions are sent even if an endpoint's `types` omits them,
     * so the sender must list the lanes again.
     */
    if (view_count(view, TABLE_WEBHOOKS) > 0)
        view->counters.webhooks_changed = view->index;
    for (struct map_range range = view_range(view, &lane, 0);
         view_first_row(view, range, &cursor, &lane); range.first++) {
        struct row endpoint = ROW(TABLE_WEBHOOKS, webhook, .id = lane.position.webhook);
        if (!view_get(view, &endpoint) || !backlog_heal(view, &endpoint.webhook, &lane.position))
            continue;
        lane.position.sought = view->index;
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
