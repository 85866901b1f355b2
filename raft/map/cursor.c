/* Iterates over the rows of a map, and over the differences between two maps. */
#include <string.h>

#include "raft/base/work.h"
#include "raft/map/page.h"

static bool at_end(const struct map_cursor *cursor)
{
    return cursor->left.first >= cursor->left.end;
}

/* Moves the cursor to the row at `rank`. A scan descends from the root only once per leaf. */
static void move_to(struct map_cursor *cursor, uint64_t rank)
{
    cursor->left.first = rank;
    if (at_end(cursor))
        return;
    struct map_link link = {cursor->map.root, cursor->map.count};
    for (uint64_t first = 0;;) {
        const struct map_page *page = link.page;
        cursor->path[page->level].page = page;
        cursor->path[page->level].end = first + link.rows;
        if (page->level == 0)
            return;
        link = *map_page_link(page, 0);
        for (uint32_t at = 1; first + link.rows <= rank; at++) {
            first += link.rows;
            link = *map_page_link(page, at);
        }
    }
}

static struct map_row peek(struct map_cursor *cursor)
{
    const struct map_page *leaf = cursor->path[0].page;
    uint32_t at = leaf->count - (uint32_t)(cursor->path[0].end - cursor->left.first);
    /* Prefetch a later row's value, to avoid a CPU cache miss when the cursor reaches it. */
    map_page_prefetch(leaf, at + 4);
    return (struct map_row){map_page_key(leaf, at, cursor->key), map_page_value(leaf, at)};
}

static void advance(struct map_cursor *cursor)
{
    if (++cursor->left.first == cursor->path[0].end)
        move_to(cursor, cursor->left.first);
}

void map_seek(struct map_cursor *cursor, const struct map *map, struct map_range range)
{
    cursor->map = *map;
    cursor->left.end = range.end < map->count ? range.end : map->count;
    memset(cursor->path, 0, sizeof(cursor->path));
    work_meter += 100;
    move_to(cursor, range.first);
}

bool map_next(struct map_cursor *cursor, struct map_row *ret_row)
{
    if (at_end(cursor))
        return false;
    work_meter += 50;
    *ret_row = peek(cursor);
    advance(cursor);
    return true;
}

void map_diff_begin(struct map_diff *diff, const struct map *old, const struct map *now)
{
    map_seek(&diff->old, old, (struct map_range){0, old->count});
    map_seek(&diff->now, now, (struct map_range){0, now->count});
}

void map_diff_seek(struct map_diff *diff, struct bytes key)
{
    move_to(&diff->old, map_rank(&diff->old.map, key));
    move_to(&diff->now, map_rank(&diff->now.map, key));
}

/*
 * If both cursors are in a page that the two versions share, moves them past the highest such page.
 * Both have passed the same keys, so they are at the same row of that page.
 */
static bool skip_shared(struct map_cursor *old, struct map_cursor *now)
{
    uint32_t levels = 0;
    while (levels < MAP_LEVELS_MAX && old->path[levels].page != nullptr &&
           old->path[levels].page == now->path[levels].page)
        levels++;
    if (levels == 0)
        return false;
    move_to(old, old->path[levels - 1].end);
    move_to(now, now->path[levels - 1].end);
    return true;
}

enum map_step map_diff_next(struct map_diff *diff, struct map_row *ret_row)
{
    struct map_cursor *old = &diff->old, *now = &diff->now;
    if (at_end(old))
        return map_next(now, ret_row) ? MAP_STEP_ADDED : MAP_STEP_END;
    if (at_end(now))
        return map_next(old, ret_row) ? MAP_STEP_REMOVED : MAP_STEP_END;
    if (skip_shared(old, now))
        return MAP_STEP_SAME;

    struct map_row before = peek(old), after = peek(now);
    int order = map_key_compare(before.key, after.key);
    if (order <= 0)
        advance(old);
    if (order >= 0)
        advance(now);
    if (order != 0) {
        *ret_row = order < 0 ? before : after;
        return order < 0 ? MAP_STEP_REMOVED : MAP_STEP_ADDED;
    }
    if (before.value.len == after.value.len &&
        (before.value.at == after.value.at || bytes_equal(before.value, after.value)))
        return MAP_STEP_SAME;
    *ret_row = after;
    return MAP_STEP_CHANGED;
}

bool map_equal(const struct map *a, const struct map *b)
{
    struct map_diff diff;
    struct map_row row;
    enum map_step step;
    map_diff_begin(&diff, a, b);
    do
        step = map_diff_next(&diff, &row);
    while (step == MAP_STEP_SAME);
    return step == MAP_STEP_END;
}
