#include "raft/directory/history/events_skip.h"

#include <string.h>

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/store/store_private.h"

/* The events that the reader has yet to pass. They are rows of TABLE_EVENTS for one directory, and
 * rows of INDEX_ALL_EVENTS for all. */
struct ahead {
    const struct map *map;
    struct map_range range;
    bool backwards;
};

static uint64_t length_of(struct map_range range)
{
    return range.end - range.first;
}

static void pass(struct ahead *ahead, uint64_t count)
{
    if (ahead->backwards)
        ahead->range.end -= count;
    else
        ahead->range.first += count;
}

static struct map_range keys_with(const struct map *map, uint8_t index, const uint64_t *numbers,
                                  size_t count)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    return map_prefix(map, change_index_key(buffer, index, numbers, count));
}

static struct ahead ahead_of(const struct state_view *view, const struct events_reader *reader)
{
    const struct feed_cursor *cursor = &reader->cursor;
    bool is_of_one = reader->directory != nullptr;
    const uint64_t key[] = {is_of_one ? reader->directory->number : cursor->after + 1,
                            cursor->step.first};
    uint8_t index = is_of_one ? (uint8_t)TABLE_EVENTS : (uint8_t)INDEX_ALL_EVENTS;
    struct ahead ahead = {is_of_one ? &view->rows : &view->indexes,
                          .backwards = reader->choice.order == EVENTS_DESCENDING};
    ahead.range = keys_with(ahead.map, index, key, is_of_one ? 1 : 0);
    *(ahead.backwards ? &ahead.range.end : &ahead.range.first) =
        keys_with(ahead.map, index, key, 2).end;
    return ahead;
}

/* --- by type ---------------------------------------------------------------------------------- */

/* Returns the sequence number of the nearest event of this type beyond the cursor, or 0. */
static uint64_t nearest_of_type(const struct state_view *view, const struct events_reader *reader,
                                uint64_t type)
{
    uint8_t buffer[MAP_KEY_MAX];
    uint64_t key[] = {reader->directory->number, type, reader->cursor.step.first};
    if (reader->choice.order != EVENTS_DESCENDING) {
        struct writer prefix = view_index_key(buffer, INDEX_TYPES, key[0]);
        key_put_number(&prefix, type);
        return view_index_next(view, prefix, key[2]);
    }
    uint64_t end = keys_with(&view->indexes, INDEX_TYPES, key, 3).end;
    if (end == keys_with(&view->indexes, INDEX_TYPES, key, 2).first)
        return 0;
    view_index_numbers(view, end - 1, key, ARRAY_LEN(key));
    return key[2];
}

static void pass_other_types(const struct state_view *view, const struct events_reader *reader,
                             struct ahead *ahead)
{
    uint64_t types = reader->choice.types | UINT64_C(1) << EVENT_LOST, nearest = 0;
    for (uint64_t type = 1; type < EVENT_TYPES_END; type++) {
        uint64_t next = (types >> type & 1) != 0 ? nearest_of_type(view, reader, type) : 0;
        if (nearest == 0 || (next != 0 && (next > nearest) == ahead->backwards))
            nearest = next;
    }
    if (nearest == 0) {
        pass(ahead, length_of(ahead->range));
        return;
    }
    struct map_range row =
        keys_with(&view->rows, TABLE_EVENTS, NUMBERS(reader->directory->number, nearest));
    pass(ahead, ahead->backwards ? ahead->range.end - row.end : row.first - ahead->range.first);
}

/* --- by reading ------------------------------------------------------------------------------- */

/* Every event must be tested for its time, because events are not sorted by it: a new leader's
 * clock may be behind. `actor_len` is the length of the filter's actor. */
static inline bool admits(const struct event_choice *choice, size_t actor_len,
                          const struct event_row *event)
{
    const struct event_filter *filter = &choice->filter;
    return (choice->types == 0 || (choice->types >> event->type & 1) != 0) &&
           event->time_ms >= filter->from_ms &&
           (filter->until_ms == 0 || event->time_ms < filter->until_ms) &&
           (actor_len == 0 || (event->actor.len == actor_len &&
                               memcmp(event->actor.at, filter->actor, actor_len) == 0));
}

bool events_skip_admits(const struct event_choice *choice, const struct event_row *event)
{
    return admits(choice, strlen(choice->filter.actor), event);
}

/* These two are key_get_number for stored bytes, which need no validation. A number is a byte with
 * its length, and then that many bytes. A value omits its last fields if they are empty. */
static inline void pass_number(struct reader *in)
{
    if (in->at < in->end)
        in->at += 1 + in->at[0];
}

static inline uint64_t take_number(struct reader *in)
{
    uint64_t number = 0;
    for (unsigned len = in->at < in->end ? *in->at++ : 0; len > 0; len--)
        number = number << 8 | *in->at++;
    return number;
}

/* Decodes the fields that `admits` tests, which are among the first of TABLE_EVENTS_FIELDS. */
static inline void read_head(struct bytes value, bool needs_time, struct event_row *event)
{
    struct reader in = {.at = value.at, .end = value.at + value.len};
    pass_number(&in); /* version */
    if (needs_time)
        event->time_ms = take_number(&in);
    else
        pass_number(&in);
    pass_number(&in); /* nonce */
    event->type = take_number(&in);
    pass_number(&in); /* ref */
    event->actor.len = take_number(&in);
    event->actor.at = in.at;
}

/* A cursor over TABLE_EVENTS, for a reader of INDEX_ALL_EVENTS. Long runs of that index often
 * belong to one directory, and then need no lookup for each event. */
struct follower {
    uint64_t directory, sequence; /* of the last event */
    uint64_t run;                 /* how many neighbouring rows came directly before it */
    struct map_cursor cursor;
};
#define RUN_MIN                                                                       \
    4u /* A cursor costs several lookups, so it begins only after so many neighbours. \
        */

/* Gives the stored value of the event under a key of INDEX_ALL_EVENTS. Returns false if the key is
 * that of a directory's deletion. */
static bool follow(const struct state_view *view, struct follower *follower, struct bytes key,
                   struct bytes *ret_value)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    struct reader in = {.at = key.at + 1, .end = key.at + key.len};
    struct map_row row;
    pass_number(&in); /* version */
    uint64_t sequence = take_number(&in), directory = take_number(&in);
    if (directory-- == 0)
        return false;
    bool is_next = directory == follower->directory && sequence == follower->sequence + 1;
    follower->run = is_next ? follower->run + 1 : 0;
    follower->directory = directory;
    follower->sequence = sequence;
    if (follower->run < RUN_MIN)
        return map_get(&view->rows,
                       change_index_key(buffer, TABLE_EVENTS, NUMBERS(directory, sequence)),
                       ret_value);
    if (follower->run == RUN_MIN) {
        uint64_t rank = keys_with(&view->rows, TABLE_EVENTS, NUMBERS(directory, sequence)).first;
        map_seek(&follower->cursor, &view->rows, (struct map_range){rank, view->rows.count});
    }
    bool found = map_next(&follower->cursor, &row);
    assert(found);
    *ret_value = row.value;
    return true;
}

/* A map is only read forwards. So a reader that goes backwards reads all of the next `most` events,
 * and passes those after the last one that it must see. */
static void pass_rejected(const struct state_view *view, const struct event_choice *choice,
                          struct ahead *ahead, uint64_t most)
{
    struct map_range block = ahead->range;
    struct follower follower = {.directory = UINT64_MAX};
    struct event_row event = {0};
    struct map_cursor cursor;
    size_t actor_len = strlen(choice->filter.actor);
    bool needs_time = choice->filter.from_ms != 0 || choice->filter.until_ms != 0;
    uint64_t count = 0;
    if (length_of(block) > most)
        block = ahead->backwards ? (struct map_range){block.end - most, block.end}
                                 : (struct map_range){block.first, block.first + most};
    map_seek(&cursor, ahead->map, block);
    for (struct map_row row; map_next(&cursor, &row);) {
        bool is_event = ahead->map == &view->rows || follow(view, &follower, row.key, &row.value);
        if (is_event)
            read_head(row.value, needs_time, &event);
        if (is_event && event.type != EVENT_LOST && !admits(choice, actor_len, &event))
            count++;
        else if (ahead->backwards)
            count = 0;
        else
            break;
    }
    pass(ahead, count);
}

bool events_skip(const struct state_view *view, const struct events_reader *reader, uint64_t most,
                 struct event_row *ret_last)
{
    struct ahead ahead = ahead_of(view, reader);
    uint64_t before = length_of(ahead.range);
    if (reader->directory != nullptr && reader->choice.types != 0)
        pass_other_types(view, reader, &ahead);
    pass_rejected(view, &reader->choice, &ahead, most);
    if (length_of(ahead.range) == before)
        return false;
    uint64_t rank = ahead.backwards ? ahead.range.end : ahead.range.first - 1, key[2];
    struct map_cursor cursor;
    struct row row;
    if (reader->directory == nullptr) {
        view_index_numbers(view, rank, key, ARRAY_LEN(key));
        row = ROW(TABLE_EVENTS, event, .version = key[0], .sequence = key[1]);
    } else if (!view_first_row(view, (struct map_range){rank, rank + 1}, &cursor, &row)) {
        UNREACHABLE();
    }
    *ret_last = (struct event_row){.sequence = row.event.sequence, .version = row.event.version};
    return true;
}
