/* A request may be refused before its body is parsed, for example for a wrong token. This module
 * detects whether that request would have deactivated a user. */
#ifndef ROLLCALL_APP_DEACTIVATION_H
#define ROLLCALL_APP_DEACTIVATION_H

#include "raft/base/bytes.h"

/* Returns true if these untrusted bytes are a SCIM user or PATCH that sets `active` to anything
 * but true: a request that is refused for its form may spell false in any way. It takes linear
 * time, and no other fault of the body matters as long as it is JSON. */
bool deactivation_is_in(struct bytes body);

#endif
