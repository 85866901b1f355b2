/*
 * Ghosts are directories that a receiver still has, although the cluster has not. From FORMAT_ORDER
 * on, each sync of a whole endpoint removes them.
 *
 *  1. The lane of each deleted name goes back to before its deletion, as by a seek. That event
 *     keeps its sequence number, so it does no harm to a directory that has moved elsewhere.
 *  2. A restore has lost directories without a deletion, so a restored cluster also sends its names
 *     (sync.h).
 *  3. The deletion of a stale copy, which a restore has brought back, outranks the live copy. If a
 *     seek skips it before the endpoint is resumed, it is never repeated. Earlier formats did not
 *     record that, so their deletions are repeated only if an event followed the last restore.
 */
#ifndef ROLLCALL_DIRECTORY_WEBHOOKS_GHOSTS_H
#define ROLLCALL_DIRECTORY_WEBHOOKS_GHOSTS_H

#include "raft/directory/store/view.h"

/* Returns true if the endpoint's last whole sync has these rules. */
bool ghosts_are_swept(const struct state_view *view, const struct webhook_row *endpoint);
/* Returns true if that sync repeats this deletion, provided that the endpoint has its lane. */
bool ghosts_is_repeated(const struct state_view *view, const struct webhook_row *endpoint,
                        const struct removed_row *removed);
/* Applies rule 1. `endpoint` must not borrow from the view. */
void ghosts_rewind(struct state_view *view, const struct webhook_row *endpoint);
/* Gives the deletion that rule 1 has put ahead of the lane, if there is one. */
bool ghosts_find(const struct state_view *view, const struct webhook_row *endpoint,
                 const struct position_row *lane, struct removal_row *ret_row);
/* Applies rule 3 to the lane that a seek has stored. */
void ghosts_record_seek(struct state_view *view, const struct webhook_row *endpoint,
                        const struct position_row *lane);
/* Returns the deletion of a name. If it expired before FORMAT_ORDER, it has only its numbers. */
struct removal_row ghosts_removal(const struct state_view *view, const struct removed_row *removed);

#endif
