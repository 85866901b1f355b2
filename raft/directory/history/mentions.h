/*
 * When a user is erased, the stored records of refused requests (refusals) that mention the user
 * must go too. This module finds them by the user's names, as whole words of a refusal's subject,
 * path or detail.
 *
 * A user may have had any number of names, but a directory has few refusals. So an erasure first
 * builds an index of the refusals' "phrases": the pieces of text that start at each word. Finding a
 * name then takes one prefix search.
 */
#ifndef ROLLCALL_DIRECTORY_MENTIONS_H
#define ROLLCALL_DIRECTORY_MENTIONS_H

#include "raft/directory/store/store_private.h"

/* The temporary index of one erasure. Initialize it to zeros, and drop `phrases` afterwards. */
struct mentions {
    struct map phrases; /* Each key is a phrase, a zero byte, and the refusal's time and kind. */
    uint64_t indexed;   /* the number of refusals indexed so far */
};

/* Indexes one more refusal of the entry's directory. Returns false if none was left. */
bool mentions_index_next(struct mentions *mentions, const struct applying *entry);
/* Deletes refusals that mention a name from this document, which may borrow from the view. Each
 * call does bounded work, so repeat it until it returns false. That last call changes no row. */
bool mentions_erase(struct mentions *mentions, struct applying *entry, struct bytes document);

#endif
