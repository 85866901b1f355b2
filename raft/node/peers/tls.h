/*
 * TLS 1.3 between nodes, by OpenSSL: the only file that knows it. A session works on memory: what
 * came from the other side goes in, what is to be sent comes out, and no socket is touched.
 *
 * Both sides show a certificate. That a certificate authority of --peer-ca signed it is not enough:
 * it names the cluster and the node, as the subject alternative name
 *
 *     URI:rollcall:CLUSTER/ID           for example  URI:rollcall:rollcall/3
 *
 * and whoever shows it is that node and no other (tls_names). Sessions are not resumed: each
 * connection shows its certificates again, so that new ones and a new authority take effect.
 */
#ifndef ROLLCALL_NODE_TLS_H
#define ROLLCALL_NODE_TLS_H

#include "raft/base/bytes.h"

#define TLS_TEXT_BYTES 512u

/* PEM files. */
struct tls_files {
    const char *certificate; /* of this node, then those between it and the authority */
    const char *key;         /* of this node; not encrypted, and not readable by everybody */
    const char *authorities; /* one or more, while one replaces another */
};

/* What the files hold, for all connections that begin from now on. */
struct tls_keys;

/*
 * Loads the files and judges them together: the key belongs to the certificate, which names this
 * node and was signed by an authority of the file. Returns 0; -EBADMSG: they are no good, and
 * `ret_why` says which file and why; -ENOMEM. Whether the certificate is valid today is not judged:
 * see tls_keys_dates.
 */
[[nodiscard]] int tls_keys_load(const struct tls_files *files, const char *cluster, uint64_t node,
                                struct tls_keys **ret_keys, char ret_why[TLS_TEXT_BYTES]);
/* For servers that are no nodes: without a certificate of this side. -EBADMSG, -ENOMEM. */
[[nodiscard]] int tls_trust_load(const char *authorities, struct tls_keys **ret_trust,
                                 char ret_why[TLS_TEXT_BYTES]);
/* Sessions that began with them go on. nullptr is fine. */
void tls_keys_free(struct tls_keys *keys);
/* When this node's certificate begins and ends, in seconds since 1970. */
uint64_t tls_keys_begin_s(const struct tls_keys *keys);
uint64_t tls_keys_end_s(const struct tls_keys *keys);

struct tls; /* a session */

enum tls_side { TLS_CALLER, TLS_CALLEE };

/* Begins a handshake: the first tls_read of a caller has something to send. nullptr: no memory. */
struct tls *tls_new(const struct tls_keys *keys, enum tls_side side);
void tls_free(struct tls *tls); /* nullptr is fine */

/* Before its first tls_read: the callee's certificate is to be that of this name or address.
 * -ENOMEM.
 */
[[nodiscard]] int tls_expect_host(struct tls *tls, const char *host);

/* Bytes that came from the other side: read them before the next are put in. -ENOMEM. */
[[nodiscard]] int tls_put(struct tls *tls, struct bytes came);
/*
 * What the other side says, once it is known who that is: the handshake goes on in here. Returns
 * its length, at most `size`; 0: more must come; -ECONNRESET: the other side said its last;
 * -EPROTO: the session failed, tls_why says why, and what is to be sent tells the other side;
 * -EPROTONOSUPPORT: the callee does not speak TLS.
 */
[[nodiscard]] int64_t tls_read(struct tls *tls, uint8_t *ret_at, size_t size);
/* The handshake is over, and the other side's certificate was signed by an authority. */
bool tls_is_ready(const struct tls *tls);
/* Whether that certificate names this node; 0: any node of the cluster. */
bool tls_names(const struct tls *tls, const char *cluster, uint64_t node);
/* Whether an authority of these keys, which may be newer than the session's, signed it. */
bool tls_is_trusted(const struct tls *tls, const struct tls_keys *keys);
/* The names in it that begin with "rollcall:", for people. */
void tls_print_names(const struct tls *tls, char ret_text[TLS_TEXT_BYTES]);

/* Encrypts, when the session is ready. -EPROTO, -ENOMEM. */
[[nodiscard]] int tls_write(struct tls *tls, struct bytes said);
/* What is to be sent, encrypted; valid until the next call. tls_sent: it was, or is kept elsewhere.
 */
struct bytes tls_output(const struct tls *tls);
void tls_sent(struct tls *tls);

/* Why it failed, in words; "" unless it did. */
const char *tls_why(const struct tls *tls);

/* Whether a connection begins with TLS: 1 it does, 0 it does not, -EAGAIN: too few bytes to say. No
 * frame that a connection may begin with is so long as these bytes would make it. */
#define TLS_BEGINNING_BYTES 3u
int tls_begins(struct bytes first);

#endif
