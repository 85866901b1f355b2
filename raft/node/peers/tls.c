#include "raft/node/peers/tls.h"

#include <errno.h>
#include <inttypes.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* A key may encrypt some 2^24 records before its safety margin shrinks (RFC 8446, 5.5): it is
 * replaced long before. */
#define RECORDS_OF_A_KEY (1u << 22)
#define RECORD_BYTES     16384u

/* Chains are short: the node's, one or two between, the authority's. */
#define CHAIN_DEPTH_MAX 4
#define CHAIN_BYTES_MAX 16384

struct tls_keys {
    SSL_CTX *context;
};

struct tls {
    SSL *session;
    BIO *in, *out; /* the session's */
    enum tls_side side;
    uint32_t records; /* that the key in use encrypted */
    bool answered;    /* something came */
    bool foreign;     /* and it is no TLS */
    bool failed;
    char why[TLS_TEXT_BYTES];
};

/* --- certificates ----------------------------------------------------------------------------- */

/* The URI i of the certificate's subject alternative names; empty: it is something else. */
static struct bytes uri_at(const GENERAL_NAMES *names, int i)
{
    int kind;
    const ASN1_STRING *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &kind);
    if (kind != GEN_URI)
        return (struct bytes){.len = 0};
    return bytes_of(ASN1_STRING_get0_data(value), (size_t)ASN1_STRING_length(value));
}

/* Node 0: any of the cluster. */
static bool certificate_names(const X509 *certificate, const char *cluster, uint64_t node)
{
    char wanted[128];
    bool found = false;
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr);
    int len = node != 0 ? snprintf(wanted, sizeof(wanted), "rollcall:%s/%" PRIu64, cluster, node)
                        : snprintf(wanted, sizeof(wanted), "rollcall:%s/", cluster);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        struct bytes uri = uri_at(names, i);
        if (node == 0 && uri.len > (size_t)len)
            uri.len = (size_t)len;
        found = found || bytes_equal(uri, bytes_of(wanted, (size_t)len));
    }
    GENERAL_NAMES_free(names);
    return found;
}

/* Whoever made the certificate wrote them: only what a log line can bear is printed. */
static void print_names(const X509 *certificate, char ret_text[TLS_TEXT_BYTES])
{
    size_t len = 0;
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        struct bytes uri = uri_at(names, i);
        if (!bytes_begin(uri, "rollcall:") || len + uri.len + 2 > TLS_TEXT_BYTES)
            continue;
        if (len > 0)
            ret_text[len++] = ' ';
        for (size_t at = 0; at < uri.len; at++)
            ret_text[len++] =
                uri.at[at] > ' ' && uri.at[at] < 0x7f && uri.at[at] != '"' && uri.at[at] != '\\'
                    ? (char)uri.at[at]
                    : '?';
    }
    GENERAL_NAMES_free(names);
    ret_text[len] = '\0';
    if (len == 0)
        snprintf(ret_text, TLS_TEXT_BYTES, "no node");
}

static uint64_t seconds_of(const ASN1_TIME *time)
{
    struct tm tm;
    time_t seconds = ASN1_TIME_to_tm(time, &tm) == 1 ? timegm(&tm) : 0;
    return seconds > 0 ? (uint64_t)seconds : 0;
}

/* --- keys ------------------------------------------------------------------------------------- */

/* What OpenSSL says of a failure: the first error of its queue, which caused the others, and which
 * is empty afterwards. */
static const char *take_reason(void)
{
    unsigned long error = ERR_peek_error();
    const char *reason = ERR_reason_error_string(error);
    ERR_clear_error();
    if (ERR_SYSTEM_ERROR(error))
        return strerror(ERR_GET_REASON(error));
    return reason != nullptr ? reason : "OpenSSL does not say why";
}

static int refuse_file(char ret_why[TLS_TEXT_BYTES], const char *option, const char *path,
                       const char *why)
{
    snprintf(ret_why, TLS_TEXT_BYTES, "%s %s: %s", option, path, why);
    return -EBADMSG;
}

/* OpenSSL would ask on the terminal. */
static int no_password(char *buffer, int size, int writes, void *context)
{
    (void)buffer, (void)size, (void)writes, (void)context;
    return -1;
}

static int load_key(SSL_CTX *context, const char *path, char ret_why[TLS_TEXT_BYTES])
{
    struct stat stat_of;
    if (stat(path, &stat_of) != 0)
        return refuse_file(ret_why, "--peer-key", path, strerror(errno));
    if ((stat_of.st_mode & S_IRWXO) != 0)
        return refuse_file(ret_why, "--peer-key", path,
                           "everybody on this machine can read it: chmod 600, and replace the key "
                           "if others had access");
    if (SSL_CTX_use_PrivateKey_file(context, path, SSL_FILETYPE_PEM) == 1)
        return 0;
    bool other = ERR_GET_REASON(ERR_peek_last_error()) == X509_R_KEY_VALUES_MISMATCH;
    const char *reason = take_reason();
    return refuse_file(ret_why, "--peer-key", path,
                       other ? "it does not belong to the certificate of --peer-cert" : reason);
}

/* Whether its chain leads to an authority of the context, whatever the date: X509_V_OK, or why not.
 */
static int judge_chain(const SSL_CTX *context, X509 *certificate, STACK_OF(X509) * chain)
{
    X509_STORE_CTX *judge = X509_STORE_CTX_new();
    int result = X509_V_ERR_OUT_OF_MEM;
    if (judge != nullptr &&
        X509_STORE_CTX_init(judge, SSL_CTX_get_cert_store(context), certificate, chain) == 1) {
        X509_STORE_CTX_set_flags(judge, X509_V_FLAG_NO_CHECK_TIME);
        (void)X509_verify_cert(judge);
        result = X509_STORE_CTX_get_error(judge);
    }
    X509_STORE_CTX_free(judge);
    ERR_clear_error();
    return result;
}

static int judge_certificate(SSL_CTX *context, const struct tls_files *files,
                             char ret_why[TLS_TEXT_BYTES])
{
    STACK_OF(X509) *chain = nullptr;
    X509 *certificate = SSL_CTX_get0_certificate(context);
    if (X509_check_purpose(certificate, X509_PURPOSE_SSL_CLIENT, 0) != 1 ||
        X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) != 1)
        return refuse_file(ret_why, "--peer-cert", files->certificate,
                           "its extended key usage must have both clientAuth and serverAuth, since "
                           "nodes connect in both directions");
    (void)SSL_CTX_get0_chain_certs(context, &chain);
    int result = judge_chain(context, certificate, chain);
    if (result == X509_V_OK)
        return 0;
    snprintf(ret_why, TLS_TEXT_BYTES,
             "--peer-cert %s was not signed by an authority in --peer-ca %s: %s",
             files->certificate, files->authorities, X509_verify_cert_error_string(result));
    return -EBADMSG;
}

static int load_files(SSL_CTX *context, const struct tls_files *files, const char *cluster,
                      uint64_t node, char ret_why[TLS_TEXT_BYTES])
{
    char names[TLS_TEXT_BYTES];
    if (SSL_CTX_use_certificate_chain_file(context, files->certificate) != 1)
        return refuse_file(ret_why, "--peer-cert", files->certificate, take_reason());
    const X509 *certificate = SSL_CTX_get0_certificate(context);
    if (!certificate_names(certificate, cluster, node)) {
        print_names(certificate, names);
        snprintf(ret_why, TLS_TEXT_BYTES,
                 "--peer-cert %s names %.200s, but this node is rollcall:%s/%" PRIu64,
                 files->certificate, names, cluster, node);
        return -EBADMSG;
    }
    int result = load_key(context, files->key, ret_why);
    if (result != 0)
        return result;
    if (SSL_CTX_load_verify_file(context, files->authorities) != 1)
        return refuse_file(ret_why, "--peer-ca", files->authorities, take_reason());
    return judge_certificate(context, files, ret_why);
}

/* Each side verifies the other, and no session is resumed. */
static struct tls_keys *keys_new(int version)
{
    struct tls_keys *keys = calloc(1, sizeof(*keys));
    SSL_CTX *context = keys != nullptr ? SSL_CTX_new(TLS_method()) : nullptr;
    if (context == nullptr || SSL_CTX_set_min_proto_version(context, version) != 1) {
        SSL_CTX_free(context);
        free(keys);
        return nullptr;
    }
    keys->context = context;
    SSL_CTX_set_default_passwd_cb(context, no_password);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    SSL_CTX_set_verify_depth(context, CHAIN_DEPTH_MAX);
    SSL_CTX_set_max_cert_list(context, CHAIN_BYTES_MAX);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_num_tickets(context, 0);
    (void)SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    return keys;
}

int tls_trust_load(const char *authorities, struct tls_keys **ret_trust,
                   char ret_why[TLS_TEXT_BYTES])
{
    struct tls_keys *trust = keys_new(TLS1_2_VERSION);
    if (trust == nullptr)
        return -ENOMEM;
    if (SSL_CTX_load_verify_file(trust->context, authorities) != 1) {
        tls_keys_free(trust);
        snprintf(ret_why, TLS_TEXT_BYTES, "%.300s: %s", authorities, take_reason());
        return -EBADMSG;
    }
    *ret_trust = trust;
    return 0;
}

int tls_keys_load(const struct tls_files *files, const char *cluster, uint64_t node,
                  struct tls_keys **ret_keys, char ret_why[TLS_TEXT_BYTES])
{
    struct tls_keys *keys = keys_new(TLS1_3_VERSION);
    if (keys == nullptr)
        return -ENOMEM;
    int result = load_files(keys->context, files, cluster, node, ret_why);
    ERR_clear_error();
    if (result != 0) {
        tls_keys_free(keys);
        return result;
    }
    *ret_keys = keys;
    return 0;
}

void tls_keys_free(struct tls_keys *keys)
{
    if (keys != nullptr)
        SSL_CTX_free(keys->context);
    free(keys);
}

uint64_t tls_keys_begin_s(const struct tls_keys *keys)
{
    return seconds_of(X509_get0_notBefore(SSL_CTX_get0_certificate(keys->context)));
}

uint64_t tls_keys_end_s(const struct tls_keys *keys)
{
    return seconds_of(X509_get0_notAfter(SSL_CTX_get0_certificate(keys->context)));
}

/* --- sessions --------------------------------------------------------------------------------- */

struct tls *tls_new(const struct tls_keys *keys, enum tls_side side)
{
    struct tls *tls = calloc(1, sizeof(*tls));
    if (tls == nullptr)
        return nullptr;
    tls->side = side;
    tls->session = SSL_new(keys->context);
    tls->in = BIO_new(BIO_s_mem());
    tls->out = BIO_new(BIO_s_mem());
    if (tls->session == nullptr || tls->in == nullptr || tls->out == nullptr) {
        BIO_free(tls->in);
        BIO_free(tls->out);
        SSL_free(tls->session);
        free(tls);
        return nullptr;
    }
    SSL_set_bio(tls->session, tls->in, tls->out);
    if (side == TLS_CALLER)
        SSL_set_connect_state(tls->session);
    else
        SSL_set_accept_state(tls->session);
    return tls;
}

void tls_free(struct tls *tls)
{
    if (tls != nullptr)
        SSL_free(tls->session);
    free(tls);
}

int tls_expect_host(struct tls *tls, const char *host)
{
    X509_VERIFY_PARAM *wanted = SSL_get0_param(tls->session);
    if (X509_VERIFY_PARAM_set1_ip_asc(wanted, host) == 1)
        return 0;
    ERR_clear_error();
    return SSL_set1_host(tls->session, host) == 1 &&
                   SSL_set_tlsext_host_name(tls->session, host) == 1
               ? 0
               : -ENOMEM;
}

/* Whether the other side said that this one's certificate is no good. */
static bool is_certificate_refused(void)
{
    int reason = ERR_GET_REASON(ERR_peek_error());
    return (reason >= SSL_AD_REASON_OFFSET + SSL_AD_BAD_CERTIFICATE &&
            reason <= SSL_AD_REASON_OFFSET + SSL_AD_CERTIFICATE_UNKNOWN) ||
           reason == SSL_AD_REASON_OFFSET + SSL_AD_UNKNOWN_CA;
}

static int fail(struct tls *tls)
{
    long verified = SSL_get_verify_result(tls->session);
    const char *who = verified != X509_V_OK      ? "this node refuses its certificate: "
                      : is_certificate_refused() ? "it refuses this node's certificate: "
                                                 : "";
    if (!tls->failed)
        snprintf(tls->why, sizeof(tls->why), "%s%s", who,
                 verified != X509_V_OK ? X509_verify_cert_error_string(verified) : take_reason());
    ERR_clear_error();
    tls->failed = true;
    return -EPROTO;
}

/* The type of a callee's first record: a handshake, or an alert. */
static bool is_answer(uint8_t type)
{
    return type == 22 || type == 21;
}

int tls_put(struct tls *tls, struct bytes came)
{
    size_t len = 0;
    if (!tls->answered && came.len > 0) {
        tls->answered = true;
        tls->foreign = tls->side == TLS_CALLER && !is_answer(came.at[0]);
    }
    if (came.len > 0 && (BIO_write_ex(tls->in, came.at, came.len, &len) != 1 || len != came.len))
        return -ENOMEM;
    return 0;
}

int64_t tls_read(struct tls *tls, uint8_t *ret_at, size_t size)
{
    size_t len = 0;
    if (tls->foreign) {
        snprintf(tls->why, sizeof(tls->why), "it does not speak TLS");
        return -EPROTONOSUPPORT;
    }
    if (tls->failed)
        return -EPROTO;
    ERR_clear_error();
    if (SSL_read_ex(tls->session, ret_at, size, &len) == 1)
        return (int64_t)len;
    switch (SSL_get_error(tls->session, 0)) {
    case SSL_ERROR_WANT_READ:
        return 0;
    case SSL_ERROR_ZERO_RETURN:
        return -ECONNRESET;
    default:
        return fail(tls);
    }
}

bool tls_is_ready(const struct tls *tls)
{
    return !tls->failed && SSL_is_init_finished(tls->session) == 1;
}

bool tls_names(const struct tls *tls, const char *cluster, uint64_t node)
{
    const X509 *certificate = SSL_get0_peer_certificate(tls->session);
    return certificate != nullptr && certificate_names(certificate, cluster, node);
}

bool tls_is_trusted(const struct tls *tls, const struct tls_keys *keys)
{
    X509 *certificate = SSL_get0_peer_certificate(tls->session);
    return certificate != nullptr &&
           judge_chain(keys->context, certificate, SSL_get_peer_cert_chain(tls->session)) ==
               X509_V_OK;
}

void tls_print_names(const struct tls *tls, char ret_text[TLS_TEXT_BYTES])
{
    const X509 *certificate = SSL_get0_peer_certificate(tls->session);
    if (certificate != nullptr)
        print_names(certificate, ret_text);
    else
        snprintf(ret_text, TLS_TEXT_BYTES, "nobody");
}

int tls_write(struct tls *tls, struct bytes said)
{
    size_t len = 0;
    if (said.len == 0)
        return 0; /* an alert may be to be sent all the same */
    if (tls->failed)
        return -EPROTO;
    ERR_clear_error();
    tls->records += 1 + (uint32_t)(said.len / RECORD_BYTES);
    if (tls->records >= RECORDS_OF_A_KEY) {
        tls->records = 0;
        if (SSL_key_update(tls->session, SSL_KEY_UPDATE_NOT_REQUESTED) != 1)
            return fail(tls);
    }
    if (SSL_write_ex(tls->session, said.at, said.len, &len) != 1 || len != said.len)
        return fail(tls);
    return 0;
}

struct bytes tls_output(const struct tls *tls)
{
    char *at;
    long len = BIO_get_mem_data(tls->out, &at);
    return bytes_of((const uint8_t *)at, len > 0 ? (size_t)len : 0);
}

/* BIO_reset would zero the whole buffer, which stays as large as the largest output has been. */
void tls_sent(struct tls *tls)
{
    uint8_t discarded[RECORD_BYTES];
    while (BIO_read(tls->out, discarded, sizeof(discarded)) == sizeof(discarded))
        continue;
}

const char *tls_why(const struct tls *tls)
{
    return tls->why;
}

int tls_begins(struct bytes first)
{
    static const uint8_t handshake[] = {22, 3}; /* a record's type, and its version's first half */
    if (first.len < TLS_BEGINNING_BYTES)
        return first.len > 0 && first.at[0] != handshake[0] ? 0 : -EAGAIN;
    return memcmp(first.at, handshake, sizeof(handshake)) == 0 && first.at[2] > 0;
}
