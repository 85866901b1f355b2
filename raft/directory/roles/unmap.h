/* The steps of an entry that deletes a custom role. update.c runs them. */
#ifndef ROLLCALL_DIRECTORY_ROLES_UNMAP_H
#define ROLLCALL_DIRECTORY_ROLES_UNMAP_H

#include "raft/directory/store/store_private.h"

struct unmap {
    uint64_t mapping, waiting; /* the last group visited in TABLE_MAPPINGS and TABLE_WAITING */
    bool is_done;
};

/* Removes the role from the next mapping. Returns false if nothing was left. */
bool unmap_next(struct applying *entry, struct unmap *unmap);
/* Deletes the role, after all users have lost it. */
void unmap_finish(struct applying *entry);

#endif
