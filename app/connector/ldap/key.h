/*
 * Chooses the key attribute on 389 Directory Server: nsUniqueId, entryUUID or ipaUniqueID.
 *
 * If the Rollcall directory already stores keys, the attribute that they came from is kept.
 * Otherwise nsUniqueId is used, or FreeIPA's ipaUniqueID if only that is readable. nsUniqueId comes
 * first so that an existing customer gets the same keys again after `rollcallctl directory
 * release-keys`. With different keys, the customer's sign-ins would no longer match their users.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_KEY_H
#define ROLLCALL_APP_CONNECTOR_LDAP_KEY_H

#include "app/connector/ldap/session.h"

/* Sets the key attribute of the session's dialect. An earlier error of the session is preserved. */
void ldap_key_choose(struct session *session, const struct records *directory);

#endif
