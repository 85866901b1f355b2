/* The handlers of /announcements. raft/directory/scim/announced.h has the rules. */
#ifndef ROLLCALL_APP_ANNOUNCEMENTS_H
#define ROLLCALL_APP_ANNOUNCEMENTS_H

#include "app/worker/http/exchange.h"

void announcements_get(struct exchange *x);
void announcements_delete(struct exchange *x);

#endif
