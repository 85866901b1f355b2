/* The certificate authorities that the webhook sender trusts. All connections share one OpenSSL
 * store, because parsing the CA bundle per connection would block the event loop. libcurl's CA
 * cache is not used, because it supports only a single file. */
#ifndef ROLLCALL_SHARED_AUTHORITIES_H
#define ROLLCALL_SHARED_AUTHORITIES_H

#include <sys/stat.h>

struct authorities {
    /* The caller sets these: a folder of hashed certificates, and two PEM files. Each may be
     * nullptr. */
    const char *folder, *bundle, *own;

    /* These are private to authorities.c, and must start zeroed. */
    struct x509_store_st *store;
    struct stat seen[3];
};

/* Makes the SSL_CTX `tls` verify certificates against the shared store, which is reloaded if one of
 * the files has changed. An unusable file is logged. Returns false if there is no memory. */
bool authorities_apply(struct authorities *authorities, void *tls);

/* Returns an error message if `path` is not a readable PEM file of certificates, or else nullptr.
 */
const char *authorities_fault(const char *path);

#endif
