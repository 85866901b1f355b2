/* For a dry run, counts the members of each copied group that the bases and filters leave out. */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_CUTOFF_H
#define ROLLCALL_APP_CONNECTOR_LDAP_CUTOFF_H

#include "app/connector/ldap/listing.h"

/*
 * Reads the LDAP server again without the configured bases and filters. Prints a line for each
 * copied group that has enabled members whom those settings leave out.
 */
void cutoff_print(struct ldap_listing *listing);

#endif
