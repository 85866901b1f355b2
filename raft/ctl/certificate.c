#include "raft/ctl/certificate.h"

#include <errno.h>
#include <inttypes.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* It is valid a little before it is made: the clocks of other hosts may be behind. */
#define EARLIER_S    3600
#define DAY_S        86400
#define SERIAL_BYTES 16

struct extension {
    int nid;
    const char *value;
};

/* A certificate, and its key. */
struct made {
    X509 *certificate;
    EVP_PKEY *key;
};

static void made_free(struct made *made)
{
    X509_free(made->certificate);
    EVP_PKEY_free(made->key);
}

/* --- text ------------------------------------------------------------------------------------- */

void certificate_pem_free(struct pem *pem)
{
    if (pem->len > 0)
        OPENSSL_cleanse(pem->at, pem->len);
    free(pem->at);
    *pem = (struct pem){.len = 0};
}

void certificate_pair_free(struct certificate_pair *pair)
{
    certificate_pem_free(&pair->certificates);
    certificate_pem_free(&pair->key);
}

/* Takes the BIO, which may be NULL. */
static int take_text(BIO *text, struct pem *ret_pem)
{
    char *at;
    long len = text != NULL ? BIO_get_mem_data(text, &at) : 0;
    struct pem pem = {.at = len > 0 ? malloc((size_t)len) : NULL, .len = (size_t)len};
    if (pem.at != NULL)
        memcpy(pem.at, at, pem.len);
    BIO_free(text);
    if (pem.at == NULL)
        return -EIO;
    *ret_pem = pem;
    return 0;
}

/* The certificate, then what stands in `more`. */
static int write_certificate(X509 *certificate, struct pem more, struct pem *ret_pem)
{
    BIO *text = BIO_new(BIO_s_mem());
    if (text != NULL && (PEM_write_bio_X509(text, certificate) != 1 ||
                         (more.len > 0 && BIO_write(text, more.at, (int)more.len) <= 0))) {
        BIO_free(text);
        text = NULL;
    }
    return take_text(text, ret_pem);
}

static int write_key(const EVP_PKEY *key, struct pem *ret_pem)
{
    BIO *text = BIO_new(BIO_s_mem());
    if (text != NULL && PEM_write_bio_PrivateKey(text, key, NULL, NULL, 0, NULL, NULL) != 1) {
        BIO_free(text);
        text = NULL;
    }
    return take_text(text, ret_pem);
}

/* Certificate `i`; NULL: there are fewer. */
static X509 *read_certificate(struct pem pem, uint32_t i)
{
    BIO *text = BIO_new_mem_buf(pem.at, (int)pem.len);
    X509 *certificate = NULL;
    for (uint32_t at = 0; text != NULL && at <= i; at++) {
        X509_free(certificate);
        certificate = PEM_read_bio_X509(text, NULL, NULL, NULL);
        if (certificate == NULL)
            break;
    }
    BIO_free(text);
    return certificate;
}

static int read_pair(const struct certificate_pair *pair, struct made *ret_made)
{
    BIO *text = BIO_new_mem_buf(pair->key.at, (int)pair->key.len);
    struct made made = {.certificate = read_certificate(pair->certificates, 0)};
    if (text != NULL)
        made.key = PEM_read_bio_PrivateKey(text, NULL, NULL, (char *)(uintptr_t) "");
    BIO_free(text);
    int result = made.certificate == NULL || made.key == NULL              ? -EBADMSG
                 : X509_check_private_key(made.certificate, made.key) != 1 ? -EKEYREJECTED
                                                                           : 0;
    if (result == 0)
        *ret_made = made;
    else
        made_free(&made);
    return result;
}

int certificate_judge(struct pem certificates, struct pem key)
{
    struct made made;
    int result = read_pair(&(struct certificate_pair){certificates, key}, &made);
    if (result == 0)
        made_free(&made);
    return result;
}

/* --- making ----------------------------------------------------------------------------------- */

static bool set_serial(X509 *certificate)
{
    uint8_t random[SERIAL_BYTES];
    BIGNUM *number = NULL;
    if (RAND_bytes(random, sizeof(random)) != 1)
        return false;
    random[0] &= 0x7f; /* a positive number */
    number = BN_bin2bn(random, sizeof(random), NULL);
    bool set =
        number != NULL && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != NULL;
    BN_free(number);
    return set;
}

static bool set_subject(X509 *certificate, const char *cluster, const char *who)
{
    X509_NAME *name = X509_get_subject_name(certificate);
    return X509_NAME_add_entry_by_txt(name, "O", MBSTRING_ASC, (const uint8_t *)cluster, -1, -1,
                                      0) == 1 &&
           X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const uint8_t *)who, -1, -1, 0) ==
               1;
}

static bool add_extensions(X509 *certificate, X509 *issuer, const struct extension *extensions,
                           size_t count)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509V3_set_ctx_nodb(&context);
    for (size_t i = 0; i < count; i++) {
        X509_EXTENSION *extension =
            X509V3_EXT_conf_nid(NULL, &context, extensions[i].nid, extensions[i].value);
        bool added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
        X509_EXTENSION_free(extension);
        if (!added)
            return false;
    }
    return true;
}

/* With a new key, and all but its issuer, its extensions and a signature. */
static bool begin(struct made *new, const char *cluster, const char *who, uint32_t days)
{
    new->key = EVP_EC_gen("P-256");
    new->certificate = X509_new();
    return new->key != NULL &&new->certificate !=
               NULL &&X509_set_version(new->certificate, X509_VERSION_3) == 1 &&
           set_serial(new->certificate) && set_subject(new->certificate, cluster, who) &&
           X509_set_pubkey(new->certificate, new->key) == 1 &&
           X509_gmtime_adj(X509_getm_notBefore(new->certificate), -EARLIER_S) !=
               NULL &&X509_time_adj_ex(X509_getm_notAfter(new->certificate), (int)days, 0, NULL) !=
               NULL;
}

static int finish(struct made *new, const struct made *issuer, const struct extension *extensions,
                  size_t count, struct pem more, struct certificate_pair *ret_new)
{
    struct certificate_pair pair = {.key = {.len = 0}};
    bool signed_ =
        X509_set_issuer_name(new->certificate, X509_get_subject_name(issuer->certificate)) == 1 &&
        add_extensions(new->certificate, issuer->certificate, extensions, count) &&
        X509_sign(new->certificate, issuer->key, EVP_sha256()) != 0;
    int result = signed_ ? write_certificate(new->certificate, more, &pair.certificates) : -EIO;
    if (result == 0)
        result = write_key(new->key, &pair.key);
    if (result == 0)
        *ret_new = pair;
    else
        certificate_pair_free(&pair);
    return result;
}

int certificate_authority(const char *cluster, uint32_t days, struct pem older,
                          struct certificate_pair *ret_authority)
{
    static const struct extension extensions[] = {
        {NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
        {NID_key_usage, "critical,keyCertSign,cRLSign"},
        {NID_subject_key_identifier, "hash"},
    };
    struct made new = {.key = NULL};
    char who[64];
    /* With the moment, so that one that replaces another has another name. */
    snprintf(who, sizeof(who), "authority for nodes %" PRId64, (int64_t)time(NULL));
    int result = begin(&new, cluster, who, days)
                     ? finish(&new, &new, extensions, ARRAY_LEN(extensions), older, ret_authority)
                     : -EIO;
    made_free(&new);
    return result;
}

static bool organization(const X509 *certificate, char ret_name[CERTIFICATE_NAME_BYTES])
{
    return X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_organizationName,
                                     ret_name, CERTIFICATE_NAME_BYTES) > 0;
}

static int sign_node(const struct made *authority, uint64_t node, uint32_t days,
                     struct certificate_pair *ret_node)
{
    char cluster[CERTIFICATE_NAME_BYTES], who[64], uri[CERTIFICATE_NAME_BYTES + 64];
    struct made new = {.key = NULL};
    const ASN1_TIME *last = X509_get0_notAfter(authority->certificate);
    if (!organization(authority->certificate, cluster))
        return -EBADMSG;
    if (X509_cmp_current_time(last) < 0)
        return -EKEYEXPIRED;
    snprintf(who, sizeof(who), "node %" PRIu64, node);
    snprintf(uri, sizeof(uri), "URI:rollcall:%s/%" PRIu64, cluster, node);
    const struct extension extensions[] = {
        {NID_basic_constraints, "critical,CA:FALSE"},
        {NID_key_usage, "critical,digitalSignature"},
        {NID_ext_key_usage, "serverAuth,clientAuth"},
        {NID_subject_alt_name, uri},
        {NID_subject_key_identifier, "hash"},
        {NID_authority_key_identifier, "keyid:always"},
    };
    bool begun = begin(&new, cluster, who, days) &&
                 (ASN1_TIME_compare(X509_get0_notAfter(new.certificate), last) <= 0 ||
                  X509_set1_notAfter(new.certificate, last) == 1);
    int result = begun ? finish(&new, authority, extensions, ARRAY_LEN(extensions),
                                (struct pem){.len = 0}, ret_node)
                       : -EIO;
    made_free(&new);
    return result;
}

int certificate_node(const struct certificate_pair *authority, uint64_t node, uint32_t days,
                     struct certificate_pair *ret_node)
{
    struct made signer;
    int result = read_pair(authority, &signer);
    if (result != 0)
        return result;
    result = sign_node(&signer, node, days, ret_node);
    made_free(&signer);
    return result;
}

/* --- reading ---------------------------------------------------------------------------------- */

static void name_of(const X509 *certificate, char ret_name[CERTIFICATE_NAME_BYTES])
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    bool found = false;
    for (int i = 0; i < sk_GENERAL_NAME_num(names) && !found; i++) {
        int kind;
        const ASN1_STRING *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &kind);
        found = kind == GEN_URI;
        if (found)
            snprintf(ret_name, CERTIFICATE_NAME_BYTES, "%.*s", ASN1_STRING_length(value),
                     (const char *)ASN1_STRING_get0_data(value));
    }
    GENERAL_NAMES_free(names);
    if (!found && !organization(certificate, ret_name))
        snprintf(ret_name, CERTIFICATE_NAME_BYTES, "-");
}

int certificate_facts(struct pem certificates, uint32_t i, struct certificate_facts *ret_facts)
{
    struct tm tm;
    X509 *certificate = read_certificate(certificates, i);
    if (certificate == NULL)
        return i == 0 ? -EBADMSG : -ENOENT;
    name_of(certificate, ret_facts->name);
    ret_facts->is_node = X509_check_ca(certificate) == 0;
    ret_facts->end_s = ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &tm) == 1 ? timegm(&tm) : 0;
    X509_free(certificate);
    return 0;
}

int certificate_first(struct pem certificates, struct pem *ret_first)
{
    X509 *first = read_certificate(certificates, 0);
    if (first == NULL)
        return -EBADMSG;
    int result = write_certificate(first, (struct pem){.len = 0}, ret_first);
    X509_free(first);
    return result;
}
