/*
 * Follows a group that the user filter excludes when that group is moved or renamed.
 *
 * Some customers deprovision a person by adding the person to such a group. That must go on working
 * while the filter has the group's old name, so the memo remembers the group's key.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_EXCLUSION_H
#define ROLLCALL_APP_CONNECTOR_LDAP_EXCLUSION_H

#include "app/connector/ldap/session.h"

/*
 * Notes the keys of the excluded groups, and makes the session's user filter exclude their new
 * names too. Call it after session_add_scope and before the listing. The advice is empty unless the
 * filter is outdated. Then the run must admit nobody, because memberOf may have yet another name.
 */
void exclusion_follow(struct session *session, struct source_memo *memo,
                      struct error_text *ret_advice);

#endif
