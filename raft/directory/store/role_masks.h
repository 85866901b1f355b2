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
    struct role_mask gained;  /* roles that have got a new way to the user or group */
    struct role_mask doubted; /* roles that have lost one, but may have another */
    uint64_t toggled;   /* 1 if the user has become active or inactive. A new one was inactive. */
    uint64_t created;   /* 1 if the user is new, from FORMAT_PEOPLE on */
    uint64_t rematched; /* 1 if other rules apply to the user */
};

struct pending_changes {
    struct map by_id;
    struct pending_change of_groups; /* the sum over all groups */
    bool has_new_rules;
    uint64_t returned; /* the group that has got a waiting mapping, or 0 */
    bool deletes_role; /* The deletion of an own role was accepted. */
    /* The entry deletes a group. Its command does not show that if it came in stages. */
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
