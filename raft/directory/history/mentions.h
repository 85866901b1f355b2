/*
 * Finding the refusals that have a person's name, as whole words of their subject, path or detail.
 *
 * A user may have had any number of names, but a directory has few refusals. So an erasure first
 * indexes the refusals by the text from each of their words on. A name then costs one search.
 */
#ifndef ROLLCALL_DIRECTORY_MENTIONS_H
#define ROLLCALL_DIRECTORY_MENTIONS_H

#include "raft/directory/store/store_private.h"

/* Initialize this to zeros. The owner must drop the map afterwards. */
struct mentions {
    struct map phrases; /* phrase, 0, time and kind of a refusal */
    uint64_t indexed;   /* the number of refusals indexed so far */
};

/* Indexes one more refusal of the entry's directory. Returns false if none was left. */
bool mentions_index_next(struct mentions *mentions, const struct applying *entry);
/* Deletes refusals that mention a name from this document, which may borrow from the view. Each
 * call does bounded work, so repeat it until it returns false. That last call changes no row. */
bool mentions_erase(struct mentions *mentions, struct applying *entry, struct bytes document);

#endif
