/*
 * Chooses the key attribute on 389 Directory Server: nsUniqueId, entryUUID or ipaUniqueID.
 *
 * A directory that has keys stays with their attribute. One without keys gets nsUniqueId, or
 * FreeIPA's ipaUniqueID if only that is readable. If ipaUniqueID were preferred, an existing
 * customer would get different keys after release-keys, and its sign-ins would no longer match.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_KEY_H
#define ROLLCALL_APP_CONNECTOR_LDAP_KEY_H

#include "app/connector/ldap/session.h"

/* Sets the key attribute of the session's dialect. An earlier error of the session is preserved. */
void ldap_key_choose(struct session *session, const struct records *directory);

#endif
