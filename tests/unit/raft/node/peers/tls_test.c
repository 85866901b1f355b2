/* TLS between nodes: sessions in memory, and what files are refused. */
#include "tests/unit/raft/node/certificates.h"
#include "tests/unit/raft/directory/support.h"

#include <errno.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* --- sessions --------------------------------------------------------------------------------- */

/* What one side has to say goes to the other, until neither has anything. */
static int64_t carry(struct tls *from, struct tls *to, uint8_t *at, size_t size)
{
    struct bytes out = tls_output(from);
    must(tls_put(to, out) == 0);
    tls_sent(from);
    return tls_read(to, at, size);
}

static void shake_hands(struct tls *caller, struct tls *callee)
{
    uint8_t byte;
    must(tls_read(caller, &byte, 1) == 0);
    for (int i = 0; i < 4; i++) {
        (void)carry(caller, callee, &byte, 1);
        (void)carry(callee, caller, &byte, 1);
    }
}

Test(tls, carries_bytes_both_ways_and_knows_who_speaks)
{
    struct folder folder = folder_new();
    struct tls_keys *keys[] = {keys_of(folder, 1), keys_of(folder, 2)};
    struct tls *one = tls_new(keys[0], TLS_CALLER), *two = tls_new(keys[1], TLS_CALLEE);
    static uint8_t said[100000], got[100000];
    memset(said, 'x', sizeof(said));
    shake_hands(one, two);
    cr_assert(tls_is_ready(one) && tls_is_ready(two));
    cr_assert(tls_names(one, "a", 2) && tls_names(two, "a", 1) && tls_names(two, "a", 0));
    cr_assert(not(tls_names(one, "a", 1) || tls_names(one, "b", 2) || tls_names(one, "b", 0)));
    cr_assert(eq(int, tls_write(one, bytes_of(said, sizeof(said))), 0));
    must(tls_put(two, tls_output(one)) == 0);
    tls_sent(one);
    size_t len = 0;
    for (int64_t more; (more = tls_read(two, got + len, sizeof(got) - len)) > 0;)
        len += (size_t)more;
    cr_assert(len == sizeof(said) && memcmp(said, got, len) == 0);
    tls_free(one);
    tls_free(two);
    tls_keys_free(keys[0]);
    tls_keys_free(keys[1]);
    folder_free(folder);
}

/* Changes the certificate of a node, and signs it again. */
static void change(struct folder folder, int node, void (*edit)(X509 *certificate))
{
    struct host_files host;
    files_of(folder, node, &host);
    FILE *file = fopen(host.text[0], "r+e"), *ca = fopen(path_in(folder, "ca.key"), "re");
    must(file != nullptr && ca != nullptr);
    X509 *certificate = PEM_read_X509(file, nullptr, nullptr, nullptr);
    EVP_PKEY *key = PEM_read_PrivateKey(ca, nullptr, nullptr, nullptr);
    must(certificate != nullptr && key != nullptr);
    edit(certificate);
    must(X509_sign(certificate, key, EVP_sha256()) > 0);
    rewind(file);
    must(ftruncate(fileno(file), 0) == 0 && PEM_write_X509(file, certificate) == 1);
    must(fclose(file) == 0 && fclose(ca) == 0);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

static void set_dates(X509 *certificate, long from_s, long to_s)
{
    must(X509_gmtime_adj(X509_getm_notBefore(certificate), from_s) != nullptr);
    must(X509_gmtime_adj(X509_getm_notAfter(certificate), to_s) != nullptr);
}

static void expire(X509 *certificate)
{
    set_dates(certificate, -7200, -3600);
}

static void postpone(X509 *certificate)
{
    set_dates(certificate, 3600, 7200);
}

/* As public authorities make them now. */
static void make_one_sided(X509 *certificate)
{
    int at = X509_get_ext_by_NID(certificate, NID_ext_key_usage, -1);
    X509_EXTENSION *usage = X509V3_EXT_conf_nid(nullptr, nullptr, NID_ext_key_usage, "serverAuth");
    X509_EXTENSION_free(X509_delete_ext(certificate, at));
    must(usage != nullptr && X509_add_ext(certificate, usage, -1) == 1);
    X509_EXTENSION_free(usage);
}

Test(tls, refuses_certificates_of_others_and_of_other_days)
{
    enum { EXPIRED, NOT_YET, OTHER_AUTHORITY, CASES };
    static const char *const expected[CASES] = {
        [EXPIRED] = "certificate has expired",
        [NOT_YET] = "certificate is not yet valid",
        [OTHER_AUTHORITY] = "unable to get local issuer certificate",
    };
    for (int i = 0; i < CASES; i++) {
        struct folder ours = folder_new(), theirs = folder_new();
        if (i == EXPIRED)
            change(ours, 2, expire);
        if (i == NOT_YET)
            change(ours, 2, postpone);
        struct tls_keys *one = keys_of(ours, 1),
                        *two = keys_of(i == OTHER_AUTHORITY ? theirs : ours, 2);
        struct tls *caller = tls_new(two, TLS_CALLER), *callee = tls_new(one, TLS_CALLEE);
        /* The callee is the one that judges: a caller that did, too, would never show its own. */
        uint8_t byte;
        shake_hands(caller, callee);
        cr_expect(not(tls_is_ready(callee)), "%s", expected[i]);
        if (i != OTHER_AUTHORITY) {
            cr_expect(strstr(tls_why(callee), expected[i]) != nullptr, "%s", tls_why(callee));
            cr_expect(eq(i64, tls_read(caller, &byte, 1), -EPROTO), "it is told");
            cr_expect(strstr(tls_why(caller), "it refuses this node's certificate") != nullptr,
                      "%s", tls_why(caller));
        } else {
            cr_expect(strstr(tls_why(caller), expected[i]) != nullptr, "%s", tls_why(caller));
        }
        tls_free(caller);
        tls_free(callee);
        tls_keys_free(one);
        tls_keys_free(two);
        folder_free(ours);
        folder_free(theirs);
    }
}

Test(tls, refuses_who_shows_no_certificate)
{
    struct folder folder = folder_new();
    struct tls_keys *keys = keys_of(folder, 1);
    struct tls *callee = tls_new(keys, TLS_CALLEE);
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    SSL *caller = SSL_new(context);
    BIO *in = BIO_new(BIO_s_mem()), *out = BIO_new(BIO_s_mem());
    uint8_t byte;
    char *at;
    SSL_set_bio(caller, in, out);
    SSL_set_connect_state(caller);
    for (int i = 0; i < 4; i++) {
        (void)SSL_do_handshake(caller);
        long len = BIO_get_mem_data(out, &at);
        must(tls_put(callee, bytes_of(at, (size_t)len)) == 0);
        (void)BIO_reset(out);
        must(tls_read(callee, &byte, 1) <= 0);
        struct bytes answer = tls_output(callee);
        must(answer.len == 0 || BIO_write(in, answer.at, (int)answer.len) == (int)answer.len);
        tls_sent(callee);
    }
    cr_assert(not(tls_is_ready(callee)));
    cr_assert(strstr(tls_why(callee), "peer did not return a certificate") != nullptr, "%s",
              tls_why(callee));
    SSL_free(caller);
    SSL_CTX_free(context);
    tls_free(callee);
    tls_keys_free(keys);
    folder_free(folder);
}

/* --- files ------------------------------------------------------------------------------------ */

enum damage { NONE, CUT, GONE, OPEN_TO_ALL, REPLACED, ENCRYPTED, ONE_SIDED };

static void encrypt(const char *path)
{
    FILE *file = fopen(path, "r+e");
    must(file != nullptr);
    EVP_PKEY *key = PEM_read_PrivateKey(file, nullptr, nullptr, nullptr);
    rewind(file);
    must(PEM_write_PKCS8PrivateKey(file, key, EVP_aes_128_cbc(), "x", 1, nullptr, nullptr) == 1);
    must(fclose(file) == 0);
    EVP_PKEY_free(key);
}

static void do_damage(struct folder folder, enum damage damage, const char *name, const char *by)
{
    const char *path = path_in(folder, name);
    switch (damage) {
    case NONE:
        return;
    case CUT:
        must(truncate(path, 100) == 0);
        return;
    case GONE:
        must(remove(path) == 0);
        return;
    case OPEN_TO_ALL:
        must(chmod(path, 0644) == 0);
        return;
    case REPLACED:
        copy_file(folder, by, name);
        return;
    case ENCRYPTED:
        encrypt(path);
        return;
    case ONE_SIDED:
        change(folder, 1, make_one_sided);
        return;
    }
}

Test(tls, refuses_files_that_do_not_fit_and_says_which)
{
    static const struct {
        const char *cluster;
        uint64_t node;
        enum damage damage; /* of a file of node 1 */
        const char *name, *by, *why;
    } rows[] = {
        {"b", 1, NONE, "", "", "names rollcall:a/1, but this node is rollcall:b/1"},
        {"a", 2, NONE, "", "", "names rollcall:a/1, but this node is rollcall:a/2"},
        {"a", 1, REPLACED, "node-1/node.key", "node-2/node.key", "not belong to the certificate"},
        {"a", 1, REPLACED, "node-1/ca.crt", "node-1/node.crt", "was not signed by an authority"},
        {"a", 1, CUT, "node-1/node.crt", "", "--peer-cert"},
        {"a", 1, CUT, "node-1/node.key", "", "--peer-key"},
        {"a", 1, CUT, "node-1/ca.crt", "", "--peer-ca"},
        {"a", 1, GONE, "node-1/node.crt", "", "No such file"},
        {"a", 1, GONE, "node-1/node.key", "", "No such file"},
        {"a", 1, GONE, "node-1/ca.crt", "", "--peer-ca"},
        {"a", 1, OPEN_TO_ALL, "node-1/node.key", "", "everybody on this machine can read it"},
        {"a", 1, ENCRYPTED, "node-1/node.key", "", "--peer-key"},
        {"a", 1, ONE_SIDED, "node-1/node.crt", "", "must have both clientAuth and serverAuth"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct folder folder = folder_new();
        struct host_files host;
        struct tls_keys *keys = nullptr;
        char why[TLS_TEXT_BYTES] = "";
        files_of(folder, 1, &host);
        do_damage(folder, rows[i].damage, rows[i].name, rows[i].by);
        int result = tls_keys_load(&host.files, rows[i].cluster, rows[i].node, &keys, why);
        cr_expect(result == -EBADMSG && keys == nullptr, "row %zu", i);
        cr_expect(strstr(why, rows[i].why) != nullptr, "row %zu: %s", i, why);
        folder_free(folder);
    }
}
