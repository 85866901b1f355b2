/*
 * If --user-filter excludes a group's members, keeps them excluded after the group is moved or
 * renamed.
 *
 * Some customers deprovision a person by adding the person to such a group. That must go on working
 * while the filter has the group's old name, so the group's key is stored between runs (memo.h).
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_EXCLUSION_H
#define ROLLCALL_APP_CONNECTOR_LDAP_EXCLUSION_H

#include "app/connector/ldap/session.h"

/*
 * Stores the keys of the excluded groups in the memo. If such a group was renamed, the session's
 * user filter is extended to exclude the new name too. Call it after session_add_scope and before
 * the listing.
 *
 * If the filter has an outdated group name, `ret_advice` is a message for the administrator;
 * otherwise it is empty. With an outdated filter the run must not add or reactivate users. If the
 * group was renamed twice, a member's memberOf may still hold the name in between, which even the
 * extended filter does not exclude.
 */
void exclusion_follow(struct session *session, struct source_memo *memo,
                      struct error_text *ret_advice);

#endif
