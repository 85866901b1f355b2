/*
 * Reads password, token and certificate files. They may be in UTF-8 or UTF-16, with or without a
 * byte order mark, and with any line endings. An error message names the option and not the path,
 * because an administrator may have typed the secret itself instead of a path.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_CREDENTIALS_H
#define ROLLCALL_APP_CONNECTOR_LDAP_CREDENTIALS_H

#include "app/connector/error.h"

#include <openssl/types.h>

#define CREDENTIALS_SECRET_BYTES_MAX 1024u

struct credentials_secret {
    char text[CREDENTIALS_SECRET_BYTES_MAX + 1];
};

/* Reads the file's only line that is not blank. Leading and trailing spaces are kept. */
[[nodiscard]] int credentials_password(const char *path, struct credentials_secret *ret_password,
                                       struct error_text *ret_error);
/* Reads a line like credentials_password, and strips spaces and quotes around the token. */
[[nodiscard]] int credentials_token(const char *path, struct credentials_secret *ret_token,
                                    struct error_text *ret_error);
/* Reads certificates in PEM or DER, also inside PKCS #7, and writes them to `out` in PEM. */
[[nodiscard]] int credentials_certificates(const char *option, const char *path, BIO *out,
                                           struct error_text *ret_error);

#endif
