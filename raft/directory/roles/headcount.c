#include "raft/directory/roles/headcount.h"

#include "raft/directory/store/links.h"
#include "raft/directory/store/search.h"
#include "raft/directory/store/store_private.h"

/* Returns the lowest id from `id` on of an inactive user, or 0. */
static uint64_t find_inactive(const struct state_view *view, uint64_t directory, uint64_t id)
{
    uint8_t buffer[MAP_KEY_MAX];
    return view_index_next(view, view_index_key(buffer, INDEX_INACTIVE, directory), id - 1);
}

/* The members of a group without subgroups, and the inactive users, are both sorted by id. Each
 * list skips ahead to the other's position, so the shorter one bounds the work. */
static uint64_t count_flat(const struct state_view *view, uint64_t directory, uint64_t id)
{
    uint64_t users = links_count_members(view, directory, id);
    for (uint64_t from = 1, inactive; (inactive = find_inactive(view, directory, from)) != 0;) {
        struct row row =
            ROW(TABLE_MEMBERS, member, directory, id, .member = ref_of(ITEM_USER, inactive));
        if (!view_find_from(view, &row, 2))
            break;
        uint64_t member = ref_id(row.member.member);
        users -= member == inactive;
        from = member + (member == inactive);
    }
    return users;
}

/* A breadth-first walk down from a group. `users` may have repetitions. */
struct descent {
    size_t links, group_count, user_count;
    bool is_partial;
    uint64_t groups[HEADCOUNT_GROUPS_MAX], users[HEADCOUNT_LINKS_MAX];
};

static void add_group(struct descent *descent, uint64_t id)
{
    work_meter += descent->group_count;
    for (size_t i = 0; i < descent->group_count; i++)
        if (descent->groups[i] == id)
            return;
    if (descent->group_count < HEADCOUNT_GROUPS_MAX)
        descent->groups[descent->group_count++] = id;
    else
        descent->is_partial = true;
}

static void add_members(const struct state_view *view, uint64_t directory, uint64_t id,
                        struct descent *descent)
{
    struct row row = ROW(TABLE_MEMBERS, member, directory, .group = id);
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 2)); view_next(&cursor, &row);) {
        if (descent->links == HEADCOUNT_LINKS_MAX) {
            descent->is_partial = true;
            return;
        }
        descent->links++;
        if (ref_type(row.member.member) == ITEM_GROUP)
            add_group(descent, ref_id(row.member.member));
        else
            descent->users[descent->user_count++] = ref_id(row.member.member);
    }
}

/* This is Shell's sort, because the state machine may not call qsort, which allocates memory. */
static void sort_ids(uint64_t *ids, size_t count)
{
    size_t gap = 1;
    while (gap < count / 3)
        gap = 3 * gap + 1;
    for (; gap > 0; gap /= 3)
        for (size_t i = gap; i < count; i++) {
            uint64_t id = ids[i];
            size_t at = i;
            for (; at >= gap && ids[at - gap] > id; at -= gap)
                ids[at] = ids[at - gap];
            ids[at] = id;
        }
}

static uint64_t count_active(const struct state_view *view, uint64_t directory,
                             struct descent *descent)
{
    uint64_t count = 0, inactive = find_inactive(view, directory, 1);
    sort_ids(descent->users, descent->user_count);
    work_meter += 100 * descent->user_count;
    for (size_t i = 0; i < descent->user_count; i++) {
        uint64_t id = descent->users[i];
        if (inactive != 0 && inactive < id)
            inactive = find_inactive(view, directory, id);
        count += id != inactive && (i == 0 || id != descent->users[i - 1]);
    }
    return count;
}

struct headcount headcount_of(const struct state_view *view, uint64_t directory, uint64_t id)
{
    static struct descent descent;
    if (links_count_subgroups(view, directory, id) == 0 &&
        search_count_by(view, directory, ACTIVITY_INACTIVE) <= HEADCOUNT_LINKS_MAX)
        return (struct headcount){count_flat(view, directory, id), false};
    descent.links = descent.group_count = descent.user_count = 0;
    descent.is_partial = false;
    add_group(&descent, id);
    /* The memberships of a deleted group stay until they are swept. */
    for (size_t i = 0; i < descent.group_count; i++)
        if (links_group_exists(view, directory, descent.groups[i]))
            add_members(view, directory, descent.groups[i], &descent);
    return (struct headcount){count_active(view, directory, &descent), descent.is_partial};
}
