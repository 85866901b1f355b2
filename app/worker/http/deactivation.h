/* A request may be refused before its body is parsed, for example for a wrong token. This module
 * detects whether that request would have deactivated a user. */
#ifndef ROLLCALL_APP_DEACTIVATION_H
#define ROLLCALL_APP_DEACTIVATION_H

#include "raft/base/bytes.h"

/* Returns true if the untrusted body is a SCIM user or PATCH that sets `active` to anything but
 * true. Invalid values count as false, because a misspelled false may be why the request was
 * refused. The body must be JSON, but need not be valid SCIM. The check takes linear time. */
bool deactivation_is_in(struct bytes body);

#endif
