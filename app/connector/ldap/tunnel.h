/*
 * The TLS connection to the LDAP server, with certificate verification.
 *
 * OpenSSL is plugged into libldap as an I/O layer. libldap's own TLS is not used, because it takes
 * settings from ldap.conf and the environment, and on Debian does not say why it refuses a
 * certificate.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_TUNNEL_H
#define ROLLCALL_APP_CONNECTOR_LDAP_TUNNEL_H

#include "app/connector/error.h"

#include <ldap.h>
#include <openssl/types.h>

/* The caller sets `timeout_s` and zeroes the rest. The struct must not move while it is open. */
struct tunnel {
    uint32_t timeout_s; /* the time limit for one request and its complete response */
    LDAP *ldap;
    SSL *tls;
    uint64_t deadline_ms;
};

/* Returns why the URL cannot be used, or nullptr. */
const char *tunnel_url_fault(const char *url);
/*
 * Connects over TLS, using StartTLS for an ldap:// URL. If `ca` is nullptr, the system's CA
 * certificates are trusted. Call tunnel_close even after a failure.
 */
[[nodiscard]] int tunnel_open(struct tunnel *tunnel, const char *url, const char *ca,
                              struct error_text *ret_error);
void tunnel_close(struct tunnel *tunnel);

/* Sets the deadline for the next request, and returns the handle for it. */
LDAP *tunnel_begin(struct tunnel *tunnel);
/* Returns the next message of that request, or nullptr if it is late or the connection has failed.
 */
LDAPMessage *tunnel_receive(struct tunnel *tunnel, int request);
/* Sets the error to `what`, followed by the meaning of a result code. Returns -EIO. */
int tunnel_explain(struct tunnel *tunnel, int code, const char *what, struct error_text *ret_error);

#endif
