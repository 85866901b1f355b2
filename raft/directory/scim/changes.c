/*
 * The feed of one directory merges four ordered sources: users, groups, ended memberships and
 * tombstones. The feed of all directories reads only INDEX_ALL_CHANGES.
 */
#include "raft/directory/scim/changes.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/scim/select.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/store/links.h"
#include "raft/directory/store/store_private.h"

#define NO_VERSION UINT64_MAX

/* One ordered source of changes: a cursor in an index or table, and the change that it read
 * last. */
struct change_source {
    struct map_cursor cursor;
    bool over_all;
    uint64_t directory, version; /* `version` is NO_VERSION at the end. */
    struct feed_step step;
    /* While the cursor reads the rows of a directory that was loaded in bulk, this is the log index
     * at which the load finished. Otherwise it is 0. See follow_loads(). */
    uint64_t finished;
};

static void advance(struct change_source *source)
{
    struct map_row row;
    source->version = NO_VERSION;
    if (!map_next(&source->cursor, &row))
        return;
    struct reader in = reader_of(bytes_from(row.key, 1));
    if (!source->over_all)
        source->directory = key_get_number(&in);
    source->version = key_get_number(&in);
    if (source->over_all)
        source->step.kind = key_get_number(&in);
    source->step.first = key_get_number(&in);
    source->step.second = key_get_number(&in);
    if (source->over_all)
        source->directory = key_get_number(&in);
}

/* Moves the cursor to just after the keys whose prefix is the `count` values in `numbers`. The
 * cursor will only visit keys whose prefix is the first `shared` of those values. */
static void seek(struct change_source *source, const struct map *map, uint8_t index,
                 const uint64_t *numbers, size_t count, size_t shared)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    struct map_range range;
    range.first = map_prefix(map, change_index_key(buffer, index, numbers, count)).end;
    range.end = map_prefix(map, change_index_key(buffer, index, numbers, shared)).end;
    map_seek(&source->cursor, map, range);
    advance(source);
}

/* Loading a directory in bulk takes several log entries. Meanwhile a client of the feed of all
 * directories may move past the version of the loaded rows, and would miss them. So the rows are
 * reported at the load's last entry, which has a FEED_LOAD marker in the index. This function moves
 * the source from such a marker to the rows, and back afterwards. */
static void follow_loads(const struct state_view *view, struct feed_cursor cursor,
                         struct change_source *source)
{
    const struct map *map = &view->indexes;
    while (source->over_all) {
        uint64_t version = source->version, finished = source->finished;
        if (finished != 0 && version != NO_VERSION) {
            source->version = finished;
            return;
        }
        if (finished != 0 || (version != NO_VERSION && source->step.kind == 0)) {
            source->finished = 0;
            seek(source, map, INDEX_ALL_CHANGES, NUMBERS(finished != 0 ? finished : version), 0);
        } else if (version != NO_VERSION && source->step.kind == FEED_LOAD) {
            bool resumes = cursor.after + 1 == version && cursor.step.kind != 0;
            struct feed_step step = resumes ? cursor.step : (struct feed_step){0, 0, 1};
            source->finished = version;
            seek(source, map, INDEX_ALL_CHANGES,
                 NUMBERS(source->step.first, step.kind, step.first, step.second), 1);
        } else {
            return;
        }
    }
}

/* Opens the sources at the feed's cursor, in the order of their kinds, and returns their number. */
static size_t open_sources(const struct state_view *view, const struct scim_changes *feed,
                           struct change_source *sources)
{
    static const uint8_t indexes[] = {[FEED_USER] = INDEX_CHANGES,
                                      [FEED_GROUP] = INDEX_GROUP_CHANGES,
                                      [FEED_DEPARTURE] = INDEX_DEPARTURES,
                                      [FEED_TOMBSTONE] = TABLE_TOMBSTONES};
    uint64_t after = feed->cursor.after;
    struct feed_step step = feed->cursor.step;
    if (feed->directory == nullptr) {
        const uint64_t key[] = {after + 1, step.kind, step.first, step.second};
        sources->over_all = true;
        sources->finished = 0;
        seek(sources, &view->indexes, INDEX_ALL_CHANGES, key, ARRAY_LEN(key), 0);
        follow_loads(view, feed->cursor, sources);
        return 1;
    }
    for (uint64_t kind = FEED_USER; kind <= FEED_TOMBSTONE; kind++, sources++) {
        uint64_t key[] = {feed->directory->number, after + (kind <= step.kind), step.first,
                          step.second};
        bool skips = kind >= FEED_DEPARTURE && feed->begin > after;
        if (skips)
            key[1] = feed->begin;
        sources->over_all = false;
        sources->step.kind = kind;
        seek(sources, kind == FEED_TOMBSTONE ? &view->rows : &view->indexes, indexes[kind], key,
             kind == step.kind && !skips ? 4 : 2, 1);
    }
    return FEED_TOMBSTONE;
}

static struct change_source *earliest(struct change_source *sources, size_t count)
{
    struct change_source *best = sources;
    for (size_t i = 1; i < count; i++)
        if (sources[i].version < best->version)
            best = &sources[i];
    return best;
}

/* Returns the log index up to which tombstones may have expired. If `directory` is nullptr, the
 * result is for the feed of all directories. */
static uint64_t floor_of(const struct state_view *view, const struct directory_row *directory)
{
    if (directory != nullptr)
        return larger(directory->floor, directory->departures_floor);
    const uint8_t index = INDEX_FLOORS;
    uint64_t highest;
    view_index_numbers(view, map_prefix(&view->indexes, bytes_of(&index, 1)).end - 1, &highest, 1);
    return larger(highest, view->counters.removals_floor);
}

/* Completes an item whose `index` and `step` are set. Returns false if the feed omits the item. */
static bool describe(const struct state_view *view, uint64_t directory, struct writer *scratch,
                     struct feed_item *item)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    struct feed_step step = item->step;
    if (step.kind == FEED_REMOVAL) {
        struct row row = ROW(TABLE_REMOVALS, removal, .version = item->index);
        bool found = view_get(view, &row);
        item->directory = row.removal.name;
        return found;
    }
    if (!map_get(&view->indexes, change_index_key(buffer, INDEX_DIRECTORIES, &directory, 1),
                 &item->directory))
        return false;
    if (step.kind == FEED_TOMBSTONE) {
        struct row row =
            ROW(TABLE_TOMBSTONES, tombstone, directory, item->index, step.first, .id = step.second);
        bool found = view_get(view, &row);
        item->text = row.tombstone.external_id;
        return found;
    }
    if (feed_step_is_member(step))
        return links_group_exists(view, directory, step.first);
    struct resource resource;
    struct directory_row owner;
    if (!select_get(view, directory, feed_step_ref(step), scratch, &resource) ||
        !directory_find(view, item->directory, &owner))
        return false;
    item->etag = owner.etag_base != 0 ? resource.version + owner.etag_base : 0;
    item->created_ms = resource.created_ms;
    item->modified_ms = resource.modified_ms;
    item->text = resource.document;
    return true;
}

bool scim_changes_next(const struct state_view *view, struct scim_changes *feed, struct writer *out)
{
    if (feed->cursor.after == 0 && feed->begin == 0)
        feed->begin = view->index;
    if (larger(feed->cursor.after, feed->begin) < floor_of(view, feed->directory))
        return false;
    struct change_source sources[FEED_TOMBSTONE];
    size_t count = open_sources(view, feed, sources);
    struct change_source *next = earliest(sources, count);
    uint32_t left = feed->limit > 0 ? feed->limit : UINT32_MAX;
    for (uint32_t rows = 0; next->version != NO_VERSION && rows < SCIM_CHANGES_ROWS_MAX; rows++) {
        uint8_t plain[PERSON_PLAIN_BYTES_MAX];
        struct writer scratch = writer_of(plain, sizeof(plain));
        struct feed_item item = {.index = next->version, .step = next->step};
        bool is_sent = (item.step.kind < FEED_DEPARTURE || item.index > feed->begin) &&
                       describe(view, next->directory, &scratch, &item);
        if (is_sent && (left == 0 || writer_room(out) < FEED_ITEM_HEAD_BYTES_MAX + item.text.len))
            break;
        advance(next);
        follow_loads(view, feed->cursor, next);
        next = earliest(sources, count);
        item.ends_entry = next->version != item.index;
        feed->cursor = feed_cursor_after(&item);
        if (is_sent)
            put_feed_item(out, item);
        left -= is_sent;
    }
    feed->last = next->version == NO_VERSION;
    if (feed->last && feed->cursor.after < view->index)
        feed->cursor = (struct feed_cursor){.after = view->index};
    return true;
}
