/*
 * Decides whether something that an LDAP server did not list is gone, or only hidden from the
 * reader (the account of --bind-dn). If the reader certainly lacks a permission, the result is an
 * error. If the evidence fits both a hidden entry and a real removal, the removal is held for
 * approval. confirmation.c lists the cases.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_CONFIRMATION_H
#define ROLLCALL_APP_CONNECTOR_LDAP_CONFIRMATION_H

#include "app/connector/source.h"

/* These implement the source_reader callbacks for LDAP. `context` is a struct ldap_reader. */
int confirmation_ask(void *context, const struct absence *absence, enum presence *ret_presence,
                     struct error_text *ret_error);
bool confirmation_is_disabled(void *context, const char *key);

#endif
