/* For a dry run, counts the members of each copied group that the bases and filters leave out. */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_CUTOFF_H
#define ROLLCALL_APP_CONNECTOR_LDAP_CUTOFF_H

#include "app/connector/ldap/listing.h"

/* Reads the server again without the scope, and prints a line for each group that lacks people. */
void cutoff_print(struct ldap_listing *listing);

#endif
