/*
 * The certificate authorities that the sender trusts. All connections share one store, because
 * parsing a bundle for each would hold up the loop. libcurl's own cache takes only a single file.
 */
#ifndef ROLLCALL_APP_SENDER_AUTHORITIES_H
#define ROLLCALL_APP_SENDER_AUTHORITIES_H

#include <openssl/x509_vfy.h>
#include <sys/stat.h>

struct authorities {
    /* The caller's: a folder of hashed links, and two PEM files. Each may be NULL. */
    const char *folder, *bundle, *own;

    /* The module's. They begin as zeros. */
    X509_STORE *store;
    struct stat seen[3];
};

/* Returns the store, which is borrowed until the next call, or NULL if there is no memory. It is
 * loaded again if one of the paths has changed. A file that cannot be used is logged. */
X509_STORE *authorities_store(struct authorities *authorities);

/* Returns why this file cannot be used, or NULL. */
const char *authorities_fault(const char *path);

#endif
