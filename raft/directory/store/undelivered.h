/* Which events the endpoints of webhooks have yet to get, as far as expiry needs to know. */
#ifndef ROLLCALL_DIRECTORY_UNDELIVERED_H
#define ROLLCALL_DIRECTORY_UNDELIVERED_H

#include "raft/directory/language/event.h"
#include "raft/directory/store/view.h"

/* Returns the bit 1 << type for each type that the endpoint gets. EVENT_LOST is always among them.
 */
uint64_t undelivered_types(const struct state_view *view, const struct webhook_row *endpoint);

#endif
