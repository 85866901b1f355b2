/*
 * Updates the role masks of nested groups. In a cycle of groups, each would keep inheriting a
 * removed role from the others, so every mask that may change is recomputed from scratch. The
 * phases are:
 *
 *  1. SEED lists the groups with pending changes, and DESCEND adds their subgroups. Both skip a
 *     group whose roles the pending changes cannot affect.
 *  2. SOLVE searches upwards from each listed group for strongly connected components, as in
 *     Tarjan's algorithm. All groups of a component have the same role mask.
 *  3. STORE stores each role mask that differs, and adds pending changes for the users of its
 *     group.
 *
 * A step looks at one group or one membership. The search keeps its stacks in the list, so it can
 * pause after any step.
 */
#include <string.h>

#include "raft/directory/roles/roles_private.h"
#include "raft/directory/store/allocate.h"
#include "raft/directory/store/links.h"

enum nesting_phase { PHASE_SEED, PHASE_DESCEND, PHASE_SOLVE, PHASE_STORE, PHASE_DONE };

/* An element of `nesting.groups`. Elements refer to each other by array position, from 1. */
struct nested_group {
    uint64_t id;
    struct role_mask mask;
    uint64_t parent; /* the id of the last parent group that the search has visited */
    /* Tarjan's index and lowlink. `lowest` becomes UINT32_MAX when the group leaves the stack. */
    uint32_t order, lowest;
    uint32_t caller, below; /* the previous group on the search path, and on Tarjan's stack */
};

struct nesting {
    struct state_view *view;
    struct pending_changes *pending;
    uint64_t directory;
    struct nested_group *groups;
    uint32_t count, capacity;
    struct map positions; /* maps a group's id to its position, or to 0 if it is unaffected */

    enum nesting_phase phase;
    uint32_t at;                   /* the position in `groups` that the phase is working on */
    uint64_t after;                /* the last pending group, subgroup or member that was visited */
    uint32_t current, top, visits; /* the search's current group, top of stack and visit counter */
};

struct nesting *nesting_new(struct state *state, uint64_t directory)
{
    struct nesting *n = allocate(sizeof(*n));
    *n = (struct nesting){&state->view, &state->pending, directory, .positions.unhashed = true};
    return n;
}

void nesting_free(struct nesting *nesting)
{
    if (nesting == nullptr)
        return;
    map_drop(&nesting->positions);
    free(nesting->groups);
    free(nesting);
}

static struct role_mask stored_mask(const struct nesting *n, uint64_t id)
{
    return role_masks_get(n->view, n->directory, ref_of(ITEM_GROUP, id));
}

static bool find(const struct nesting *n, uint64_t id, uint32_t *ret_position)
{
    struct bytes stored;
    if (!map_get(&n->positions, bytes_of(&id, sizeof(id)), &stored))
        return false;
    memcpy(ret_position, stored.at, sizeof(*ret_position));
    return true;
}

/* Appends the group to `n->groups` if its role mask may change. */
static void consider(struct nesting *n, uint64_t id)
{
    uint32_t position = 0;
    if (find(n, id, &position))
        return;
    struct pending_change all = n->pending->of_groups;
    struct role_mask own =
        roles_mask(n->view, n->directory, roles_of_mapping(n->view, n->directory, id));
    struct role_mask old = stored_mask(n, id);
    if (role_mask_any(role_mask_without(all.gained, old)) ||
        role_mask_any(role_mask_and(all.doubted, role_mask_without(old, own)))) {
        position = ++n->count;
        if (position >= n->capacity) {
            n->capacity = 2 * position;
            n->groups = reallocate(n->groups, n->capacity * sizeof(*n->groups));
        }
        n->groups[position] = (struct nested_group){.id = id, .mask = own};
    }
    (void)map_put(&n->positions, bytes_of(&id, sizeof(id)), bytes_of(&position, sizeof(position)));
}

/* --- steps. Each returns false when its phase is done with the group `at`. -------------------- */

static bool list_next(struct nesting *n)
{
    n->after = n->phase == PHASE_SEED
                   ? role_masks_next_pending(n->pending, ITEM_GROUP, n->after)
                   : links_subgroups_next(n->view, n->directory, n->groups[n->at].id, n->after);
    if (n->after != 0)
        consider(n, n->after);
    return n->after != 0;
}

static void enter(struct nesting *n, uint32_t position)
{
    struct nested_group *group = &n->groups[position];
    group->order = group->lowest = ++n->visits;
    group->caller = n->current;
    group->below = n->top;
    n->current = n->top = position;
}

/* Leaves a group whose parents have all been searched. If it is the root of a strongly connected
 * component, its mask has all the component's roles. Each call then pops one group of the component
 * from the stack, and gives it that mask. */
static void leave(struct nesting *n, const struct nested_group *group)
{
    if (group->lowest != group->order) {
        n->current = group->caller;
        return;
    }
    struct nested_group *top = &n->groups[n->top];
    top->mask = group->mask;
    top->lowest = UINT32_MAX;
    n->top = top->below;
}

static bool solve_next(struct nesting *n)
{
    if (n->groups[n->at].order == 0)
        enter(n, n->at);
    if (n->current == 0)
        return false;
    struct nested_group *group = &n->groups[n->current];
    uint64_t id =
        links_parents_next(n->view, n->directory, ref_of(ITEM_GROUP, group->id), group->parent);
    uint32_t position;
    if (id == 0) {
        leave(n, group);
    } else if (!find(n, id, &position) || position == 0) {
        group->mask = role_mask_or(group->mask, stored_mask(n, id));
        group->parent = id;
    } else if (n->groups[position].order == 0) {
        /* The parent must be searched first. `group->parent` is not advanced, so the search meets
         * this parent again when it returns, and the branch below then merges its mask. */
        enter(n, position);
    } else {
        const struct nested_group *parent = &n->groups[position];
        group->mask = role_mask_or(group->mask, parent->mask);
        group->lowest = parent->lowest < group->lowest ? parent->lowest : group->lowest;
        group->parent = id;
    }
    return true;
}

static bool store_next(struct nesting *n)
{
    uint64_t id = n->groups[n->at].id;
    struct role_mask now = n->groups[n->at].mask, old = stored_mask(n, id);
    if (role_mask_equal(now, old))
        return false;
    n->after = links_members_next(n->view, n->directory, ref_of(ITEM_GROUP, id), n->after);
    if (n->after == 0)
        role_masks_put(n->view, n->directory, ref_of(ITEM_GROUP, id), now);
    else if (ref_type(n->after) == ITEM_USER)
        role_masks_add_pending(n->pending, n->after,
                               (struct pending_change){.gained = role_mask_without(now, old),
                                                       .doubted = role_mask_without(old, now)});
    return n->after != 0;
}

bool nesting_next(struct nesting *nesting)
{
    enum nesting_phase phase = nesting->phase;
    if (phase == PHASE_DONE)
        return false;
    if ((phase == PHASE_SOLVE   ? solve_next
         : phase == PHASE_STORE ? store_next
                                : list_next)(nesting))
        return true;
    if (phase == PHASE_SEED || ++nesting->at > nesting->count) {
        nesting->phase = nesting->count > 0 ? phase + 1 : PHASE_DONE;
        nesting->at = 1;
    }
    return true;
}
