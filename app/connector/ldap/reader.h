/* The source_reader of one run against an LDAP server. */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_READER_H
#define ROLLCALL_APP_CONNECTOR_LDAP_READER_H

#include "app/connector/ldap/hidden.h"
#include "app/connector/ldap/selector.h"
#include "app/connector/target.h"

struct ldap_reader {
    /* The caller sets these, and the rest begins as zeros. */
    const struct session_settings *settings;
    struct scim_target *target;
    bool dry_run;

    struct ldap_listing listing;
    struct source_memo memo;
    struct selectors selectors[2]; /* the memberOf terms of the user and the group filter */

    /*
     * confirmation.c searches once for hidden entries and once for disabled users, when it first
     * needs them. These fields cache the results.
     */
    bool searched_hidden, searched_disabled, has_all_disabled;
    struct hidden_signs signs;
    struct error_text hidden_error; /* empty unless hidden_search failed */
    struct dn_index disabled;       /* the keys of disabled users, also outside the scope */
};

int ldap_reader_read(void *context, struct records *records, struct error_text *ret_error);
void ldap_reader_done(struct ldap_reader *reader);

#endif
