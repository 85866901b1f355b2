/*
 * The role masks of users and groups, stored in TABLE_MASKS, and an entry's pending changes to
 * them. roles/update.c applies those at the entry's end.
 */
#ifndef ROLLCALL_DIRECTORY_ROLE_MASKS_H
#define ROLLCALL_DIRECTORY_ROLE_MASKS_H

#include "raft/directory/store/view.h"

struct role_mask role_masks_get(const struct state_view *view, uint64_t directory, uint64_t ref);
void role_masks_put(struct state_view *view, uint64_t directory, uint64_t ref,
                    struct role_mask mask);

struct pending_change {
    struct role_mask gained;  /* roles newly given, for example by joining a group */
    struct role_mask doubted; /* roles that lost one source, but may still have another */
    uint64_t toggled;         /* 1 if `active` changed; a new user counts as previously inactive */
    uint64_t created;         /* 1 if the user is new, from FORMAT_PEOPLE on */
    uint64_t rematched;       /* 1 if the set of role rules that match the user has changed */
};

struct pending_changes {
    struct map by_id;
    struct pending_change of_groups; /* the pending changes of all groups, combined */
    bool has_new_rules;
    uint64_t returned; /* the group that took over a deleted group's mapping, or 0 */
    bool deletes_role; /* The entry deletes a custom role. */
    /* The entry deletes a group. This is recorded here because the entry's command may be just a
     * FINISH (scim/stages.c), which does not say what it executes. */
    bool deletes_group;
    struct role_mask
        taken; /* the roles that a user has lost, or that a deleted user or group had */
};

/* Adds to the pending change of a user or a group. */
void role_masks_add_pending(struct pending_changes *pending, uint64_t ref,
                            struct pending_change more);
/* Adds the pending change for a row that change_apply is about to write. */
void role_masks_track_row(struct pending_changes *pending, const struct state_view *view,
                          const struct row *old, const struct row *now);
struct pending_change role_masks_get_pending(const struct pending_changes *pending, uint64_t ref);
/* Returns the lowest id of this type above `after` that has a pending change, or 0. */
uint64_t role_masks_next_pending(const struct pending_changes *pending, enum item_type type,
                                 uint64_t after);

#endif
