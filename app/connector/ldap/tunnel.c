#include "app/connector/ldap/tunnel.h"

#include "app/connector/ldap/credentials.h"
#include "raft/sys/clock.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <openldap.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

/* The limit is large because OpenLDAP sends a group and all its members in one message. */
#define MESSAGE_BYTES_MAX (128u << 20)

LDAP *tunnel_begin(struct tunnel *tunnel)
{
    tunnel->deadline_ms = clock_ms() + (uint64_t)tunnel->timeout_s * 1000;
    return tunnel->ldap;
}

static int left_ms(const struct tunnel *tunnel)
{
    uint64_t now = clock_ms();
    return now < tunnel->deadline_ms ? (int)(tunnel->deadline_ms - now) : 0;
}

static bool await(const struct tunnel *tunnel, int fd, short events)
{
    for (int left = left_ms(tunnel); left > 0; left = left_ms(tunnel))
        if (poll(&(struct pollfd){.fd = fd, .events = events}, 1, left) > 0)
            return true;
    return false;
}

/*
 * If an OpenSSL call would block, waits for the socket. Returns true if the call is to be retried.
 */
static bool must_repeat(const struct tunnel *tunnel, int result)
{
    if (result > 0)
        return false;
    int error = SSL_get_error(tunnel->tls, result);
    if ((error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) &&
        await(tunnel, SSL_get_fd(tunnel->tls), error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT))
        return true;
    errno = ECONNRESET; /* If errno stayed EAGAIN, libldap would retry. */
    return false;
}

static int layer_setup(Sockbuf_IO_Desc *layer, void *tunnel)
{
    layer->sbiod_pvt = tunnel;
    return 0;
}

/*
 * The layer always reports that data is ready, so libldap never polls the socket itself. All
 * waiting happens in layer_read, which enforces the deadline.
 */
static int layer_control(Sockbuf_IO_Desc *layer, int option, void *value)
{
    return option == LBER_SB_OPT_DATA_READY ? 1 : LBER_SBIOD_CTRL_NEXT(layer, option, value);
}

static ber_slen_t layer_read(Sockbuf_IO_Desc *layer, void *at, ber_len_t len)
{
    struct tunnel *tunnel = layer->sbiod_pvt;
    int result;
    do
        result = SSL_read(tunnel->tls, at, (int)len);
    while (must_repeat(tunnel, result));
    return result;
}

static ber_slen_t layer_write(Sockbuf_IO_Desc *layer, void *at, ber_len_t len)
{
    struct tunnel *tunnel = layer->sbiod_pvt;
    int result;
    do
        result = SSL_write(tunnel->tls, at, (int)len);
    while (must_repeat(tunnel, result));
    return result;
}

static Sockbuf_IO tls_layer = {.sbi_setup = layer_setup,
                               .sbi_ctrl = layer_control,
                               .sbi_read = layer_read,
                               .sbi_write = layer_write};

LDAPMessage *tunnel_receive(struct tunnel *tunnel, int request)
{
    LDAPMessage *message = nullptr;
    struct timeval limit = {.tv_sec = (left_ms(tunnel) + 999) / 1000};
    if (limit.tv_sec > 0)
        (void)ldap_result(tunnel->ldap, request, LDAP_MSG_ONE, &limit, &message);
    return message;
}

int tunnel_explain(struct tunnel *tunnel, int code, const char *what, struct error_text *ret_error)
{
    if (code == LDAP_TIMEOUT || (code < 0 && left_ms(tunnel) == 0))
        return error_set(ret_error, "%s: no answer came within %u s (--timeout).", what,
                         tunnel->timeout_s);
    if (code == LDAP_SERVER_DOWN)
        return error_set(ret_error, "%s: the connection was lost.", what);
    char *detail = nullptr;
    (void)ldap_get_option(tunnel->ldap, LDAP_OPT_DIAGNOSTIC_MESSAGE, &detail);
    error_set(ret_error, "%s: %s (%d)%s%.300s.", what, ldap_err2string(code), code,
              detail != nullptr && *detail != '\0' ? ", " : "", detail != nullptr ? detail : "");
    ldap_memfree(detail);
    return -EIO;
}

const char *tunnel_url_fault(const char *url)
{
    LDAPURLDesc *parts = nullptr;
    bool good =
        strpbrk(url, " ,@?") == nullptr && ldap_url_parse(url, &parts) == 0 &&
        (strcmp(parts->lud_scheme, "ldaps") == 0 || strcmp(parts->lud_scheme, "ldap") == 0) &&
        parts->lud_host != nullptr && parts->lud_port > 0 && parts->lud_port <= UINT16_MAX &&
        (parts->lud_dn == nullptr || *parts->lud_dn == '\0');
    ldap_free_urldesc(parts);
    return good ? nullptr : "expected one server, as ldaps://HOST[:PORT] or ldap://HOST[:PORT]";
}

/* Returns a connected socket that does not block, or -errno. */
static int connect_to(struct tunnel *tunnel, const struct addrinfo *address)
{
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    tunnel_begin(tunnel);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    int error = ETIMEDOUT;
    if (connect(fd, address->ai_addr, address->ai_addrlen) != 0 && errno != EINPROGRESS)
        error = errno;
    else if (await(tunnel, fd, POLLOUT))
        (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
    if (error == 0)
        return fd;
    close(fd);
    return -error;
}

static int dial(struct tunnel *tunnel, const LDAPURLDesc *url, struct error_text *ret_error)
{
    char port[16];
    snprintf(port, sizeof port, "%d", url->lud_port);
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
    int error = getaddrinfo(url->lud_host, port, &hints, &found), fd = -ENOENT;
    if (error != 0)
        return error_set(ret_error, "The host name %s in --url cannot be resolved: %s.",
                         url->lud_host, gai_strerror(error));
    for (const struct addrinfo *at = found; at != nullptr && fd < 0; at = at->ai_next)
        fd = connect_to(tunnel, at);
    freeaddrinfo(found);
    if (fd < 0)
        return error_set(ret_error,
                         "Cannot connect to the LDAP server %s, port %s: %s. Check "
                         "--url and the firewall.",
                         url->lud_host, port, strerror(-fd));
    if (SSL_set_fd(tunnel->tls, fd) != 1 ||
        ldap_init_fd(fd, LDAP_PROTO_TCP, nullptr, &tunnel->ldap) != LDAP_SUCCESS) {
        close(fd);
        return error_set(ret_error, "The connector is out of memory.");
    }
    return 0;
}

static int trust(SSL_CTX *context, const char *ca, struct error_text *ret_error)
{
    if (ca == nullptr) {
        (void)SSL_CTX_set_default_verify_paths(context);
        return 0;
    }
    BIO *pem = BIO_new(BIO_s_mem());
    int result = credentials_certificates("--ca", ca, pem, ret_error);
    for (X509 *one; (one = PEM_read_bio_X509(pem, nullptr, nullptr, nullptr)) != nullptr;
         X509_free(one))
        (void)X509_STORE_add_cert(SSL_CTX_get_cert_store(context), one);
    BIO_free(pem);
    return result;
}

static int prepare_tls(struct tunnel *tunnel, char *host, const char *ca,
                       struct error_text *ret_error)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *tls = tunnel->tls = SSL_new(context);
    SSL_CTX_free(context);
    if (tls == nullptr)
        return error_set(ret_error, "The connector is out of memory.");
    SSL_set_verify(tls, SSL_VERIFY_PEER, nullptr);
    SSL_set_read_ahead(tls, 1);
    (void)SSL_set_min_proto_version(tls, TLS1_2_VERSION);
    /* Trust a configured certificate even if it is not a root CA. */
    (void)X509_VERIFY_PARAM_set_flags(SSL_get0_param(tls), X509_V_FLAG_PARTIAL_CHAIN);
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls), host) != 1 &&
        (SSL_set1_host(tls, host) != 1 || SSL_set_tlsext_host_name(tls, host) != 1))
        return error_set(ret_error, "The host name in --url is not valid.");
    return trust(SSL_get_SSL_CTX(tls), ca, ret_error);
}

static int explain_certificate(SSL *tls, const char *host, struct error_text *ret_error)
{
    long error = SSL_get_verify_result(tls);
    bool misnamed =
        error == X509_V_ERR_HOSTNAME_MISMATCH || error == X509_V_ERR_IP_ADDRESS_MISMATCH;
    X509 *leaf = sk_X509_value(SSL_get_peer_cert_chain(tls), 0);
    BIO *out = BIO_new(BIO_s_mem());
    char names[300] = "";
    if (leaf != nullptr && out != nullptr) {
        int alternatives = X509_get_ext_by_NID(leaf, NID_subject_alt_name, -1);
        if (misnamed && alternatives >= 0)
            (void)X509V3_EXT_print(out, X509_get_ext(leaf, alternatives), 0, 0);
        else
            (void)X509_NAME_print_ex(
                out, misnamed ? X509_get_subject_name(leaf) : X509_get_issuer_name(leaf), 0,
                XN_FLAG_RFC2253);
        (void)BIO_read(out, names, sizeof names - 1);
    }
    BIO_free(out);
    if (misnamed)
        return error_set(ret_error,
                         "The LDAP server's certificate is not for the host name %s, "
                         "but for %s. Use such a name in --url.",
                         host, names);
    bool untimely = error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
    return error_set(ret_error,
                     "The LDAP server's certificate, issued by %s, is not trusted: "
                     "%s. %s",
                     names, X509_verify_cert_error_string(error),
                     untimely ? "Renew it, or set the connector's clock."
                              : "--ca must name a file with that authority's certificate.");
}

static int secure(struct tunnel *tunnel, const LDAPURLDesc *url, struct error_text *ret_error)
{
    LDAP *ldap = tunnel_begin(tunnel);
    Sockbuf *buffer = nullptr;
    struct timeval limit = {.tv_sec = tunnel->timeout_s};
    if (ldap_set_option(ldap, LDAP_OPT_PROTOCOL_VERSION, &(int){LDAP_VERSION3}) != 0 ||
        ldap_set_option(ldap, LDAP_OPT_REFERRALS, LDAP_OPT_OFF) != 0 ||
        ldap_set_option(ldap, LDAP_OPT_TIMEOUT, &limit) != 0 ||
        ldap_get_option(ldap, LDAP_OPT_SOCKBUF, &buffer) != 0)
        return error_set(ret_error, "libldap refuses the connector's options.");
    (void)ber_sockbuf_ctrl(buffer, LBER_SB_OPT_SET_MAX_INCOMING, &(ber_len_t){MESSAGE_BYTES_MAX});
    int result = LDAP_SUCCESS;
    if (strcmp(url->lud_scheme, "ldap") == 0)
        result = ldap_extended_operation_s(ldap, LDAP_EXOP_START_TLS, nullptr, nullptr, nullptr,
                                           nullptr, nullptr);
    if (result != LDAP_SUCCESS)
        return tunnel_explain(tunnel, result,
                              "The password is sent only over TLS. Give the LDAP "
                              "server a certificate, or try ldaps://, because StartTLS failed",
                              ret_error);
    ERR_clear_error();
    do
        result = SSL_connect(tunnel->tls);
    while (must_repeat(tunnel, result));
    if (result == 1 &&
        ber_sockbuf_add_io(buffer, &tls_layer, LBER_SBIOD_LEVEL_TRANSPORT, tunnel) == 0)
        return 0;
    if (SSL_get_verify_result(tunnel->tls) != X509_V_OK)
        return explain_certificate(tunnel->tls, url->lud_host, ret_error);
    if (left_ms(tunnel) == 0)
        return tunnel_explain(tunnel, LDAP_TIMEOUT, "TLS with the LDAP server failed", ret_error);
    const char *reason = ERR_reason_error_string(ERR_get_error());
    return error_set(ret_error,
                     "TLS with the LDAP server failed: %s. It needs a certificate and "
                     "TLS 1.2 or later. The usual port is 636 for ldaps://, and 389 for ldap://.",
                     reason != nullptr ? reason : "it closed the connection");
}

int tunnel_open(struct tunnel *tunnel, const char *url, const char *ca,
                struct error_text *ret_error)
{
    LDAPURLDesc *parts;
    if (ldap_url_parse(url, &parts) != 0)
        return error_set(ret_error, "--url is not valid.");
    bool good = prepare_tls(tunnel, parts->lud_host, ca, ret_error) == 0 &&
                dial(tunnel, parts, ret_error) == 0 && secure(tunnel, parts, ret_error) == 0;
    ldap_free_urldesc(parts);
    return good ? 0 : -EIO;
}

void tunnel_close(struct tunnel *tunnel)
{
    tunnel->deadline_ms = 0;
    if (tunnel->ldap != nullptr)
        (void)ldap_unbind_ext(tunnel->ldap, nullptr, nullptr);
    SSL_free(tunnel->tls);
    ERR_clear_error();
    *tunnel = (struct tunnel){.timeout_s = tunnel->timeout_s};
}
