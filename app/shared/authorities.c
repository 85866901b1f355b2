/* For receivers and its proxy, the sender trusts the system's bundle, the hashed links in
 * /etc/ssl/certs, and ROLLCALL_WEBHOOK_CA. A change of these files needs no restart. A file that
 * cannot be loaded is logged as `authorities_unusable`, and the others stay in use. */
#include "app/shared/authorities.h"

#include "raft/sys/log.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>
#include <unistd.h>

/* Loads a PEM file into the store. Returns an error message, or nullptr on success. */
static const char *load(X509_STORE *store, const char *path)
{
    if (access(path, R_OK) != 0)
        return strerror(errno);
    bool good = X509_STORE_load_file(store, path) == 1;
    ERR_clear_error();
    return good ? nullptr
                : "expected a file of certificates in PEM; `openssl x509 -inform DER` converts DER";
}

const char *authorities_fault(const char *path)
{
    X509_STORE *store = X509_STORE_new();
    const char *fault = store != nullptr ? load(store, path) : strerror(ENOMEM);
    X509_STORE_free(store);
    return fault;
}

static void add_file(X509_STORE *store, const char *path)
{
    const char *fault = path != nullptr ? load(store, path) : nullptr;
    if (fault != nullptr)
        log_event("authorities_unusable", "path=%s text=\"%s\"", path, fault);
}

/* Returns true if the file has changed since `seen` was recorded, and updates `seen`. */
static bool has_changed(const char *path, struct stat *seen)
{
    struct stat old = *seen;
    if (path == nullptr || stat(path, seen) != 0)
        *seen = (struct stat){0};
    return seen->st_ino != old.st_ino || seen->st_size != old.st_size ||
           seen->st_ctim.tv_sec != old.st_ctim.tv_sec ||
           seen->st_ctim.tv_nsec != old.st_ctim.tv_nsec;
}

static X509_STORE *current_store(struct authorities *authorities)
{
    const char *const paths[] = {authorities->folder, authorities->bundle, authorities->own};
    bool is_stale = authorities->store == nullptr;
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        is_stale |= has_changed(paths[i], &authorities->seen[i]);
    if (!is_stale)
        return authorities->store;
    X509_STORE_free(authorities->store);
    X509_STORE *store = authorities->store = X509_STORE_new();
    if (store == nullptr)
        return nullptr;
    /* As in libcurl, a listed certificate is trusted even if it is no root. */
    (void)X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    if (authorities->folder != nullptr)
        (void)X509_STORE_load_path(store, authorities->folder);
    add_file(store, authorities->bundle);
    add_file(store, authorities->own);
    return store;
}

bool authorities_apply(struct authorities *authorities, void *tls)
{
    X509_STORE *store = current_store(authorities);
    return store != nullptr && SSL_CTX_set1_verify_cert_store(tls, store) == 1;
}
