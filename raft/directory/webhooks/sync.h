/*
 * A sync scans a directory and sends its present state in pages, within its lane (backlog.h). At
 * sync.finished a receiver deletes the rows that no message has written since the sync began. So
 * that message is sent only if the receiver has applied every row.
 *
 *  1. A page is read from the current version, together with the directory's last event. A row that
 *     changes after the scan has passed it therefore reaches the receiver as an event.
 *  2. A scan begins again when its lane misses an event: when events are lost before delivery, when
 *     a seek skips events, and when the directory is loaded or restored.
 *  3. If another sender has delivered a later event, the receiver ignores a page but still answers
 *     2xx. So a page counts as delivered only if no new leader has begun since it was read, and
 *     sync.finished needs a linearizable read. A node serves only one sender
 *     (node/calls/workers_feed.c).
 *  4. A frozen directory may have moved to another cluster, whose events also make the receiver
 *     ignore pages. Its sync.finished waits until it is thawed.
 *  5. After a restore, all lanes wait until SYNC_NAMES_LANE has sent the names of the directories.
 *     Later syncs of the whole endpoint send the names again (ghosts.h), but no event waits for
 *     that.
 *  6. The end of the warning `restored` confirms all users, but no event names them. So a scan also
 *     begins when its lane reads that end. The sender saves `due` together with the position, so a
 *     sender that restarts either reads the end again or finds the sync due.
 *
 * A message is packed as events (put_event) whose type is an enum sync_type: one for each user,
 * group, membership or name. In each event, `step` is the scan's cursor after that item, and
 * `first` is the sequence number at which the scan began. For a name, `other` is the last name of
 * the previous message, and an empty `name` ends the list.
 */
#ifndef ROLLCALL_DIRECTORY_WEBHOOKS_SYNC_H
#define ROLLCALL_DIRECTORY_WEBHOOKS_SYNC_H

#include "raft/directory/history/events.h"

struct sync_scan sync_saved(const struct position_row *lane);
void sync_store(struct position_row *lane, struct sync_scan scan);
/* Copies the progress that a sender reports into the lane, unless it is outdated or a new leader
 * has begun since the sender read it at index `basis` (rule 3). */
void sync_merge(const struct state_view *view, struct position_row *lane, struct sync_scan claimed,
                uint64_t basis);

/* Returns true if the lane has a sync to begin or to finish. */
bool sync_is_due(const struct state_view *view, const struct webhook_row *endpoint,
                 const struct position_row *lane);
/*
 * Returns true if the endpoint's lanes must wait because the directory names have not been sent
 * since a restore (rule 5 above).
 */
bool sync_awaits_names(const struct state_view *view, const struct webhook_row *endpoint);

/* Packs the lane's next sync message, if there is one. Call it after `reader` has packed its
 * events. `reader->scan` becomes the scan's position before that message. */
void sync_read(const struct state_view *view, const struct webhook_row *endpoint,
               struct position_row lane, struct events_reader *reader, struct writer *out);

#endif
