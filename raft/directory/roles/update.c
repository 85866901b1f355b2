/*
 * Updates the role masks after a command (rule 3 of roles.h). The work can pause after any step,
 * and its result does not depend on where it pauses. It has three phases:
 *
 *  1. If the directory has just begun to use roles, all its mappings become pending changes.
 *  2. nesting.c updates the groups.
 *  3. Each user with a pending change has its old and new roles compared once, in the order of ids.
 *     Every user is compared if the directory has just begun to use roles, or if its default role
 *     or role rules have changed.
 *
 * The event user.roles_changed is added in the same log entry as the change that causes it. A new
 * user gets it even without a role, and a deleted user gets none. The work is linear in the
 * memberships concerned, and counts against the directory's share. No write is refused for it,
 * whatever the depth or size of its groups.
 */
#include "raft/directory/history/history_private.h"
#include "raft/directory/roles/roles_private.h"
#include "raft/directory/roles/unmap.h"
#include "raft/directory/store/allocate.h"
#include "raft/directory/store/links.h"
#include "raft/directory/store/person.h"

struct roles_work {
    bool is_load, has_more_mappings, is_for_all;
    bool has_rules, has_new_rules;
    uint64_t default_mask; /* the new default role; the directory's row is updated at the end */
    uint64_t mapping;      /* the last group whose mapping became a pending change */
    struct nesting *nesting;
    struct unmap unmap;

    /* The user that is being compared. `doubted` has the roles that it may have lost. Its groups
     * with ids above `group` are still to be searched for them. */
    uint64_t user, group;
    struct role_mask old, now, doubted;
    bool was_active, is_active, is_new, has_loss;
};

static void add_pending_mapping(struct applying *entry, uint64_t directory, uint64_t id)
{
    const struct state_view *view = entry->view;
    struct role_mask own = roles_mask(view, directory, roles_of_mapping(view, directory, id));
    uint64_t ref = ref_of(ITEM_GROUP, id);
    struct role_mask old = role_masks_get(view, directory, ref);
    role_masks_add_pending(&entry->state->pending, ref,
                           (struct pending_change){.gained = role_mask_without(own, old),
                                                   .doubted = role_mask_without(old, own)});
}

void roles_begin(struct applying *entry)
{
    struct state *state = entry->state;
    const struct users_admin *admin = &entry->command->admin;
    const struct directory_row directory = entry->directory;
    struct roles_work work = {.default_mask = directory.default_mask};
    uint64_t returned = state->pending.returned;
    state->pending.returned = 0;
    work.has_new_rules = state->pending.has_new_rules && directory.grants != 0;
    state->pending.has_new_rules = false;
    if (returned != 0 || bytes_equal(roles_directory_of(entry->command), directory.name)) {
        struct profile_row profile = directory_profile(entry->view, directory.number);
        if (profile.has_roles == 0)
            return;
        bool begins = profile.has_roles > directory.grants;
        work.default_mask = roles_default_mask(entry->view, profile.default_role);
        work.has_more_mappings = begins;
        work.is_load = begins && returned == 0 && admin->verb == ADMIN_LOAD;
        work.is_for_all = !work.is_load && (begins || work.default_mask != directory.default_mask);
        work.has_new_rules |= begins && roles_rules(entry->view, directory.number).len > 0;
        if (returned != 0)
            add_pending_mapping(entry, directory.number, returned);
        else if (admin->wanted.type == ADMIN_MAPPING)
            add_pending_mapping(entry, directory.number, admin->wanted.mapping.group);
    }
    work.is_for_all |= work.has_new_rules;
    if (!work.is_load && !work.is_for_all && state->pending.by_id.count == 0 &&
        !state->pending.deletes_role)
        return;
    work.has_rules = roles_rules(entry->view, directory.number).len > 0;
    work.nesting = nesting_new(state, directory.number);
    state->roles = allocate(sizeof(work));
    *state->roles = work;
}

void roles_end(struct state *state)
{
    if (state->roles != nullptr)
        nesting_free(state->roles->nesting);
    free(state->roles);
    state->roles = nullptr;
    map_drop(&state->pending.by_id);
    state->pending.deletes_role = false;
    state->pending.of_groups = (struct pending_change){0};
}

/* --- one user --------------------------------------------------------------------------------- */

static void finish_user(struct applying *entry, const struct roles_work *work)
{
    uint8_t buffer[2 * ROLE_HELD_BYTES_MAX];
    struct writer names = writer_of(buffer, sizeof(buffer));
    const struct directory_row *directory = &entry->directory;
    struct event_row event = {.type = EVENT_USER_ROLES_CHANGED,
                              .ref = ref_of(ITEM_USER, work->user),
                              .had_roles = directory->grants};
    struct role_mask before = roles_held(work->was_active, work->old, directory->default_mask);
    struct role_mask after = roles_held(work->is_active, work->now, work->default_mask);
    if (!role_mask_equal(work->now, work->old))
        role_masks_put(entry->view, directory->number, event.ref, work->now);
    /* Before FORMAT_CAUSES, every role that leaves the mask counts as taken. In later formats,
     * losses_record decides that. */
    if (entry->view->counters.format < FORMAT_CAUSES)
        entry->state->pending.taken =
            role_mask_or(entry->state->pending.taken, role_mask_without(work->old, work->now));
    if (work->has_loss && work->is_active != work->was_active)
        losses_forget_user(entry, work->user);
    bool is_unchanged = role_mask_equal(before, after) && event.had_roles != 0 && !work->is_new;
    /* Suppose that a user lost a role and fell back to the default role, and a mapping now gives it
     * that same default role. Its roles look unchanged, but losses_record must still run, because
     * exchanging one mapped role for another is no loss (losses.c, rule 6). */
    bool may_end_loss = entry->view->counters.format >= FORMAT_CAUSES && work->has_loss &&
                        !role_mask_equal(work->now, work->old);
    if (work->is_load || (is_unchanged && !may_end_loss))
        return;
    struct role_mask taken = role_mask_and(work->old, role_mask_without(before, after));
    struct roles_change change = {taken, role_mask_without(work->now, work->old), after,
                                  .mapped = work->now, .had_mapped_role = role_mask_any(work->old)};
    if (work->is_active && (change.had_mapped_role || work->has_loss))
        losses_record(entry, work->user, change);
    if (is_unchanged)
        return;
    event.roles = roles_put_names(&names, entry->view, directory->number, after);
    event.previous_roles = roles_put_names(&names, entry->view, directory->number, before);
    events_add(entry, event);
    retention_expire_table(entry->state, &entry->directory, TABLE_EVENTS, 0,
                           ROW_BYTES + entry->actor.len + writer_len(&names));
}

/* Loads the next user whose roles may have changed into `work`. Returns false if none is left. */
static bool begin_user(struct applying *entry, struct roles_work *work)
{
    const struct pending_changes *pending = &entry->state->pending;
    uint64_t id =
        work->is_for_all ? work->user + 1 : role_masks_next_pending(pending, ITEM_USER, work->user);
    struct row row = ROW(TABLE_USERS, user, entry->directory.number, .id = id);
    /* If the user was deleted, this finds the next user. Comparing that one does no harm. */
    if (id == 0 || !view_find_from(entry->view, &row, 1))
        return false;
    uint64_t ref = ref_of(ITEM_USER, row.user.id);
    struct pending_change change = role_masks_get_pending(pending, ref);
    work->user = row.user.id;
    work->group = 0;
    work->is_active = (row.user.flags & PERSON_INACTIVE) == 0;
    work->was_active = work->is_active != (change.toggled != 0);
    work->has_loss = row.user.lost_ms != 0;
    work->is_new = change.created != 0;
    work->old = role_masks_get(entry->view, entry->directory.number, ref);
    bool rematches = work->has_new_rules || change.rematched != 0;
    if (rematches) /* Any old role may have come from a rule, so all are checked again. */
        change.doubted = role_mask_or(change.doubted, work->old);
    if (work->has_rules && (rematches || role_mask_any(change.doubted))) {
        struct role_mask ruled = roles_mask_of_rules(entry->view, &row.user);
        change.gained = role_mask_or(change.gained, ruled);
        change.doubted = role_mask_without(change.doubted, ruled);
    }
    work->doubted = change.doubted;
    work->now = role_mask_without(role_mask_or(work->old, change.gained), change.doubted);
    return true;
}

static void search_next_group(const struct applying *entry, struct roles_work *work)
{
    uint64_t directory = entry->directory.number;
    work->group =
        links_parents_next(entry->view, directory, ref_of(ITEM_USER, work->user), work->group);
    work->now = role_mask_or(
        work->now, role_masks_get(entry->view, directory, ref_of(ITEM_GROUP, work->group)));
    work->doubted = work->group != 0 ? role_mask_without(work->doubted, work->now) : ROLE_MASK_NONE;
}

/* --- slices ----------------------------------------------------------------------------------- */

/* Takes one step of updating the role masks. Returns false if no work was left. */
static bool step(struct applying *entry, struct roles_work *work)
{
    if (work->has_more_mappings) {
        uint64_t directory = entry->directory.number;
        struct row row = ROW(TABLE_MAPPINGS, mapping, directory, .group = work->mapping + 1);
        work->has_more_mappings = view_find_from(entry->view, &row, 1);
        work->mapping = row.mapping.group;
        add_pending_mapping(entry, directory, work->mapping);
        return true;
    }
    if (unmap_next(entry, &work->unmap) || nesting_next(work->nesting))
        return true;
    if (role_mask_any(work->doubted))
        search_next_group(entry, work);
    else if (!begin_user(entry, work))
        return false;
    if (!role_mask_any(work->doubted))
        finish_user(entry, work);
    return true;
}

bool roles_continue(struct applying *entry, uint64_t budget)
{
    struct roles_work *work = entry->state->roles;
    if (work == nullptr)
        return true;
    for (uint64_t first = work_meter; step(entry, work);) {
        work_meter += 100;
        if (work_meter - first >= budget)
            return false;
    }
    if (entry->state->pending.deletes_role)
        unmap_finish(entry);
    else
        entry->directory.grants = 1;
    entry->directory.default_mask = work->default_mask;
    roles_end(entry->state);
    return true;
}
