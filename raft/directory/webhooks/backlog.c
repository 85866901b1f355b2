#include "raft/directory/webhooks/backlog.h"

#include "raft/directory/key.h"
#include "raft/directory/scim/change_index.h"
#include "raft/directory/state_private.h"

static bool is_test(struct bytes name)
{
    return bytes_equal(name, bytes_of_text(WEBHOOK_TEST_LANE));
}

static bool wants(const struct webhook_row *endpoint, enum event_type type)
{
    return endpoint->types == 0 || (endpoint->types >> type & 1) != 0;
}

struct position_row backlog_position(const struct state_view *view,
                                     const struct webhook_row *endpoint, struct bytes name)
{
    struct row row = ROW(TABLE_POSITIONS, position, endpoint->id, .name = name);
    struct directory_row directory;
    if (!view_get(view, &row) && directory_find(view, name, &directory) &&
        directory.created <= endpoint->since)
        row.position.sequence = events_sequence_at(view, &directory, endpoint->since);
    return row.position;
}

/* Counts the deletions of directories with the lane's name that the endpoint is to get, and gives
 * the first. */
static uint64_t find_deletions(const struct state_view *view, const struct webhook_row *endpoint,
                               const struct position_row *lane, struct removal_row *ret_row)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_REMOVALS, lane->name.len);
    put_raw(&key, lane->name);
    size_t prefix = writer_len(&key);
    struct map_range range = map_prefix(&view->indexes, writer_bytes(&key));
    key_put_number(&key, lane->sequence);
    range.first = map_prefix(&view->indexes, writer_bytes(&key)).end;
    struct map_cursor cursor;
    map_seek(&cursor, &view->indexes, range);
    for (struct map_row found;
         wants(endpoint, EVENT_DIRECTORY_DELETED) && map_next(&cursor, &found); range.first++) {
        struct reader in = reader_of(bytes_from(found.key, prefix));
        (void)key_get_number(&in);
        struct row row = ROW(TABLE_REMOVALS, removal, .version = key_get_number(&in));
        if (row.removal.version > endpoint->since && view_get(view, &row)) {
            *ret_row = row.removal;
            return range.end - range.first;
        }
    }
    return 0;
}

bool backlog_read(const struct state_view *view, struct bytes name, struct events_reader *reader,
                  struct writer *out)
{
    struct row row = ROW(TABLE_WEBHOOKS, webhook, .id = reader->choice.webhook);
    if (!view_get(view, &row))
        return false;
    const struct webhook_row *endpoint = &row.webhook;
    struct position_row lane = backlog_position(view, endpoint, name);
    if (reader->place.step.kind != 0 && backlog_is_current(view, &lane, reader->begin))
        lane.sequence = larger(lane.sequence, reader->place.step.first);
    struct event event = {.type = 0};
    struct removal_row removal;
    struct directory_row directory;
    *reader =
        (struct events_reader){.choice = {.order = EVENTS_ASCENDING, .types = endpoint->types},
                               .place.step = {FEED_EVENT, lane.sequence, 0},
                               .limit = reader->limit,
                               .last = true};
    if (is_test(name) && lane.sequence < endpoint->tests) {
        event = (struct event){.type = EVENT_WEBHOOK_TEST,
                               .nonce = endpoint->test_nonce,
                               .sequence = lane.sequence + 1,
                               .time_ms = endpoint->test_ms};
    } else if (find_deletions(view, endpoint, &lane, &removal) > 0) {
        event = (struct event){.type = EVENT_DIRECTORY_DELETED,
                               .nonce = removal.nonce,
                               .sequence = removal.sequence,
                               .index = removal.version,
                               .time_ms = removal.wall_ms,
                               .directory = name,
                               .actor = removal.actor,
                               .customer_id = removal.customer_id};
    } else if (directory_find(view, name, &directory)) {
        reader->directory = &directory;
        bool is_read = events_next(view, reader, out);
        reader->directory = NULL;
        return is_read;
    }
    if (event.type != 0) {
        put_event(out, event);
        reader->place.step.first = event.sequence;
        reader->last = false;
    }
    return true;
}

/* --- counting --------------------------------------------------------------------------------- */

static void count(struct webhook_lane *lane, uint64_t events, uint64_t oldest_ms)
{
    lane->oldest_ms =
        lane->waiting == 0 || oldest_ms < lane->oldest_ms ? oldest_ms : lane->oldest_ms;
    lane->waiting += events;
}

static void count_type(const struct state_view *view, uint64_t directory, enum event_type type,
                       uint64_t position, struct webhook_lane *lane)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    uint64_t key[] = {directory, type, position};
    uint64_t first = map_prefix(&view->indexes, change_index_key(buffer, INDEX_TYPES, key, 3)).end;
    uint64_t end = map_prefix(&view->indexes, change_index_key(buffer, INDEX_TYPES, key, 2)).end;
    if (first == end)
        return;
    view_index_numbers(view, first, key, ARRAY_LEN(key));
    struct row row = ROW(TABLE_EVENTS, event, directory, .sequence = key[2]);
    if (view_get(view, &row))
        count(lane, end - first, row.event.time_ms);
}

/* A lane is also listed if its events are all of other types. The sender must pass over them before
 * they expire, or the receiver would be told of a loss. */
static void put_lane(const struct state_view *view, const struct webhook_row *endpoint,
                     struct bytes name, struct writer *out)
{
    struct position_row row = backlog_position(view, endpoint, name);
    struct webhook_lane lane = {.directory = name};
    struct directory_row directory;
    struct removal_row removal;
    if (row.failed > row.sequence || is_test(name))
        lane.failure =
            (struct webhook_failure){row.failed,   (uint32_t)row.status, row.text,
                                     row.since_ms, row.next_ms,          .through = row.through};
    if (is_test(name) && endpoint->tests > row.sequence)
        count(&lane, endpoint->tests - row.sequence, endpoint->test_ms);
    uint64_t deletions = find_deletions(view, endpoint, &row, &removal);
    if (deletions > 0)
        count(&lane, deletions, removal.wall_ms);
    bool is_behind = directory_find(view, name, &directory) && directory.last_event > row.sequence;
    for (enum event_type type = EVENT_USER_CREATED; is_behind && type <= EVENT_LOST; type++)
        if (type == EVENT_LOST || wants(endpoint, type))
            count_type(view, directory.number, type, row.sequence, &lane);
    if (is_behind || lane.waiting > 0 || (is_test(name) && lane.failure.sequence != 0))
        webhook_item_put(out, &(struct webhook_item){WEBHOOK_LANE, .lane = lane});
}

/* Gives the name of a lane: that of tests, and then those of all directories that exist or did. */
static bool find_lane(const struct state_view *view, const struct webhook_row *endpoint,
                      uint64_t rank, struct map_cursor *cursor, struct bytes *ret_name)
{
    *ret_name = rank == 0 ? bytes_of_text(WEBHOOK_TEST_LANE) : endpoint->directory;
    if (rank == 0 || endpoint->directory.len > 0)
        return rank <= 1;
    rank--;
    struct row row = {.table = TABLE_DIRECTORIES};
    struct map_range range = view_range(view, &row, 0);
    if (rank >= range.end - range.first) {
        rank -= range.end - range.first;
        range = view_range(view, &(struct row){.table = TABLE_REMOVED}, 0);
    }
    range.first += rank;
    if (range.first >= range.end || !view_first_row(view, range, cursor, &row))
        return false;
    *ret_name = row.table == TABLE_REMOVED ? row.removed.name : row.directory.name;
    return true;
}

bool backlog_list(const struct state_view *view, struct backlog_walk *walk, struct writer *out)
{
    struct map_cursor endpoints, lanes;
    for (uint64_t until = work_meter + EVENTS_WORK;
         work_meter < until && writer_room(out) >= WEBHOOK_ITEM_BYTES_MAX;) {
        struct row row = ROW(TABLE_WEBHOOKS, webhook, .id = larger(walk->id, 1) - 1);
        const struct webhook_row *e = &row.webhook;
        struct webhook_item item = {.kind = WEBHOOK_ENDPOINT};
        struct bytes name;
        if (!view_first_row(view, view_range_after(view, &row, 0), &endpoints, &row) ||
            (walk->one && e->id != walk->id))
            return true;
        walk->rank = e->id == walk->id ? walk->rank : 0;
        walk->id = e->id;
        if (walk->rank++ == 0) {
            item.endpoint = (struct webhook_endpoint){
                e->id,     e->version,    e->created_ms,      e->url,
                e->types,  e->directory,  (uint32_t)e->batch, (uint8_t)backlog_pause(view, e),
                e->secret, e->old_secret, e->old_ms,          e->headers};
            webhook_item_put(out, &item);
        } else if (find_lane(view, e, walk->rank - 2, &lanes, &name)) {
            put_lane(view, e, name, out);
        } else if (walk->one) {
            return true;
        } else {
            *walk = (struct backlog_walk){.id = e->id + 1};
        }
    }
    return false;
}
