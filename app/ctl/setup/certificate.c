#include "app/ctl/setup/certificate.h"

#include <errno.h>
#include <inttypes.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

/* It is valid a little before it is made: the clocks of other hosts may be behind. */
#define EARLIER_S   3600
#define DAY_S       86400
#define SERIAL_BITS 127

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

void certificate_wipe(struct certificate_pair *pair)
{
    OPENSSL_cleanse(&pair->key, sizeof(pair->key));
}

/* Moves what was written to the BIO into `ret_pem`. Returns false if it does not fit. */
static bool take_text(BIO *text, struct pem *ret_pem)
{
    return BIO_read_ex(text, ret_pem->at, sizeof(ret_pem->at), &ret_pem->len) == 1 && BIO_eof(text);
}

/* Certificate `i`; nullptr: there are fewer. */
static X509 *read_certificate(struct bytes pem, uint32_t i)
{
    BIO *text = BIO_new_mem_buf(pem.at, (int)pem.len);
    X509 *certificate = nullptr;
    for (uint32_t at = 0; text != nullptr && at <= i; at++) {
        X509_free(certificate);
        certificate = PEM_read_bio_X509(text, nullptr, nullptr, nullptr);
        if (certificate == nullptr)
            break;
    }
    BIO_free(text);
    return certificate;
}

/* The caller frees `made` after a failure, too. */
static int read_pair(struct bytes certificates, struct bytes key, struct made *made)
{
    BIO *text = BIO_new_mem_buf(key.at, (int)key.len);
    made->certificate = read_certificate(certificates, 0);
    if (text != nullptr)
        made->key = PEM_read_bio_PrivateKey(text, nullptr, nullptr, (char *)(uintptr_t)"");
    BIO_free(text);
    if (made->certificate == nullptr || made->key == nullptr)
        return -EBADMSG;
    return X509_check_private_key(made->certificate, made->key) == 1 ? 0 : -EKEYREJECTED;
}

int certificate_judge(struct bytes certificates, struct bytes key)
{
    [[gnu::cleanup(made_free)]] struct made made = {0};
    return read_pair(certificates, key, &made);
}

/* --- making ----------------------------------------------------------------------------------- */

static bool set_serial(X509 *certificate)
{
    BIGNUM *number = BN_new();
    bool set = number != nullptr &&
               BN_rand(number, SERIAL_BITS, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1 &&
               BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != nullptr;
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
    X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
    X509V3_set_ctx_nodb(&context);
    for (size_t i = 0; i < count; i++) {
        X509_EXTENSION *extension =
            X509V3_EXT_conf_nid(nullptr, &context, extensions[i].nid, extensions[i].value);
        bool added = extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
        X509_EXTENSION_free(extension);
        if (!added)
            return false;
    }
    return true;
}

/* With a new key, and all but its issuer, its extensions and a signature. */
static bool begin(struct made *made, const char *cluster, const char *who, uint32_t days)
{
    X509 *certificate = X509_new();
    *made = (struct made){certificate, EVP_EC_gen("P-256")};
    return made->key != nullptr && certificate != nullptr &&
           X509_set_version(certificate, X509_VERSION_3) == 1 && set_serial(certificate) &&
           set_subject(certificate, cluster, who) && X509_set_pubkey(certificate, made->key) == 1 &&
           X509_gmtime_adj(X509_getm_notBefore(certificate), -EARLIER_S) != nullptr &&
           X509_time_adj_ex(X509_getm_notAfter(certificate), (int)days, 0, nullptr) != nullptr;
}

/* Signs the certificate, and writes it, followed by `more`, and its key. */
static int finish(struct made *made, const struct made *issuer, const struct extension *extensions,
                  size_t count, struct bytes more, struct certificate_pair *ret_pair)
{
    BIO *text = BIO_new(BIO_s_mem());
    bool good =
        text != nullptr &&
        X509_set_issuer_name(made->certificate, X509_get_subject_name(issuer->certificate)) == 1 &&
        add_extensions(made->certificate, issuer->certificate, extensions, count) &&
        X509_sign(made->certificate, issuer->key, EVP_sha256()) != 0 &&
        PEM_write_bio_X509(text, made->certificate) == 1 &&
        (more.len == 0 || BIO_write(text, more.at, (int)more.len) > 0) &&
        take_text(text, &ret_pair->certificates) &&
        PEM_write_bio_PrivateKey(text, made->key, nullptr, nullptr, 0, nullptr, nullptr) == 1 &&
        take_text(text, &ret_pair->key);
    BIO_free(text);
    return good ? 0 : -EIO;
}

int certificate_authority(const char *cluster, uint32_t days, struct bytes older,
                          struct certificate_pair *ret_authority)
{
    static const struct extension extensions[] = {
        {NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
        {NID_key_usage, "critical,keyCertSign,cRLSign"},
        {NID_subject_key_identifier, "hash"},
    };
    [[gnu::cleanup(made_free)]] struct made made = {0};
    char who[64];
    /* With the moment, so that one that replaces another has another name. */
    snprintf(who, sizeof(who), "authority for nodes %" PRId64, (int64_t)time(nullptr));
    if (!begin(&made, cluster, who, days))
        return -EIO;
    return finish(&made, &made, extensions, ARRAY_LEN(extensions), older, ret_authority);
}

/* An authority names its cluster as its organization. One made by Helm has only a common name. */
static bool cluster_of(const X509 *certificate, char ret_name[CERTIFICATE_NAME_BYTES])
{
    const X509_NAME *subject = X509_get_subject_name(certificate);
    bool has_organization = X509_NAME_get_index_by_NID(subject, NID_organizationName, -1) >= 0;
    return X509_NAME_get_text_by_NID(subject,
                                     has_organization ? NID_organizationName : NID_commonName,
                                     ret_name, CERTIFICATE_NAME_BYTES) > 0;
}

int certificate_node(const struct certificate_pair *authority, uint64_t node, uint32_t days,
                     struct certificate_pair *ret_node)
{
    char cluster[CERTIFICATE_NAME_BYTES], who[64], uri[CERTIFICATE_NAME_BYTES + 64];
    [[gnu::cleanup(made_free)]] struct made signer = {0};
    [[gnu::cleanup(made_free)]] struct made made = {0};
    int result =
        read_pair(pem_bytes(&authority->certificates), pem_bytes(&authority->key), &signer);
    if (result != 0)
        return result;
    const ASN1_TIME *last = X509_get0_notAfter(signer.certificate);
    if (!cluster_of(signer.certificate, cluster))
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
    if (!begin(&made, cluster, who, days) ||
        (ASN1_TIME_compare(X509_get0_notAfter(made.certificate), last) > 0 &&
         X509_set1_notAfter(made.certificate, last) != 1))
        return -EIO;
    return finish(&made, &signer, extensions, ARRAY_LEN(extensions), bytes_of("", 0), ret_node);
}

/* --- reading ---------------------------------------------------------------------------------- */

static void name_of(const X509 *certificate, char ret_name[CERTIFICATE_NAME_BYTES])
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr);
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
    if (!found && !cluster_of(certificate, ret_name))
        snprintf(ret_name, CERTIFICATE_NAME_BYTES, "-");
}

int certificate_facts(struct bytes certificates, uint32_t i, struct certificate_facts *ret_facts)
{
    struct tm tm;
    X509 *certificate = read_certificate(certificates, i);
    if (certificate == nullptr)
        return i == 0 ? -EBADMSG : -ENOENT;
    name_of(certificate, ret_facts->name);
    ret_facts->is_node = X509_check_ca(certificate) == 0;
    ret_facts->end_s = ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &tm) == 1 ? timegm(&tm) : 0;
    X509_free(certificate);
    return 0;
}

int certificate_first(struct bytes certificates, struct pem *ret_first)
{
    X509 *first = read_certificate(certificates, 0);
    if (first == nullptr)
        return -EBADMSG;
    BIO *text = BIO_new(BIO_s_mem());
    bool good =
        text != nullptr && PEM_write_bio_X509(text, first) == 1 && take_text(text, ret_first);
    BIO_free(text);
    X509_free(first);
    return good ? 0 : -EIO;
}
