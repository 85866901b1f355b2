/*
 * Ghosts are directories that a receiver still has, although the cluster no longer has them. From
 * FORMAT_ORDER on, each sync of a whole endpoint removes them.
 *
 *  1. The lane (backlog.h) of each deleted directory is rewound, so that its deletion is sent again
 *     with its old sequence number. If the directory has moved to another cluster, the receiver has
 *     seen higher numbers from there, and ignores the deletion.
 *  2. A restore can lose directories without any deletion event, so a restored cluster also sends
 *     the names of all its directories (sync.h).
 *  3. A restore may bring back a stale copy of a directory that has moved elsewhere. Its deletion
 *     has a higher sequence number than the live copy's events, so a receiver would delete the live
 *     data. If a seek skips that deletion before the endpoint is resumed, it is never repeated.
 *     Earlier formats did not record such seeks, so their deletions are repeated only if the
 *     directory changed after the last restore.
 */
#ifndef ROLLCALL_DIRECTORY_WEBHOOKS_GHOSTS_H
#define ROLLCALL_DIRECTORY_WEBHOOKS_GHOSTS_H

#include "raft/directory/store/view.h"

/*
 * Returns true if the last sync of the whole endpoint also tells the receiver which directories no
 * longer exist. Only a sync that was requested under FORMAT_ORDER or later does so.
 */
bool ghosts_are_swept(const struct state_view *view, const struct webhook_row *endpoint);
/* Returns true if the endpoint's last sync sends this deletion again. The caller must check that
 * the endpoint has the lane. */
bool ghosts_is_repeated(const struct state_view *view, const struct webhook_row *endpoint,
                        const struct removed_row *removed);
/* Rewinds the lanes of deleted directories, so that each deletion is sent again (rule 1).
 * `endpoint` must not borrow from the view. */
void ghosts_rewind(struct state_view *view, const struct webhook_row *endpoint);
/* Finds the deletion that a rewound lane has yet to send again (rule 1), if there is one. */
bool ghosts_find(const struct state_view *view, const struct webhook_row *endpoint,
                 const struct position_row *lane, struct removal_row *ret_row);
/*
 * If the endpoint is paused by a restore, records whether a seek skipped the deletion of the lane's
 * directory. A skipped deletion is never sent again (rule 3 above).
 */
void ghosts_record_seek(struct state_view *view, const struct webhook_row *endpoint,
                        const struct position_row *lane);
/*
 * Returns the record of a directory's deletion. If the record expired before FORMAT_ORDER, only the
 * name, version and sequence number are known.
 */
struct removal_row ghosts_removal(const struct state_view *view, const struct removed_row *removed);

#endif
