/* Renders the messages of a sync, which sends a directory's whole state to an endpoint, as JSON.
 * raft/directory/webhooks/sync.h describes how the node encodes them. */
#ifndef ROLLCALL_APP_SENDER_SYNC_JSON_H
#define ROLLCALL_APP_SENDER_SYNC_JSON_H

#include "app/shared/event_json.h"
#include "raft/directory/protocol/sync_scan.h"

#define SYNC_JSON_BYTES_MAX (SYNC_PAGE_BYTES + EVENT_JSON_BYTES_MAX)

/* Writes one message with at most `limit` of the packed items. Returns how many it wrote, and
 * stores the last one in `ret_last`. Returns 0 if an item is invalid, or if the items belong to
 * different directories. `bound` is the directory that the endpoint is restricted to, or empty. */
uint32_t sync_json_put(struct writer *out, struct reader items, uint32_t limit, struct bytes bound,
                       struct event *ret_last);

#endif
