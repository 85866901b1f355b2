/*
 * Certificates for connections between nodes (node/peers/tls.h): made and read here, by OpenSSL, as
 * the text of PEM files. Keys are P-256. The name of the cluster is the organization of each
 * subject, and stands in a node's subject alternative name.
 *
 * -EBADMSG: there is no such thing in the text; -EKEYREJECTED: the key is not the certificate's;
 * -EKEYEXPIRED: the authority has expired; -EIO: OpenSSL could not.
 */
#ifndef ROLLCALL_CTL_CERTIFICATE_H
#define ROLLCALL_CTL_CERTIFICATE_H

#include "raft/base/bytes.h"

/* The text of one or more certificates, or of a key. A length of 0 means that there is none. */
struct pem {
    size_t len;
    uint8_t at[64u << 10];
};

struct certificate_pair {
    struct pem certificates, key;
};

/* Overwrites the key. Declare each pair with [[gnu::cleanup(certificate_wipe)]]. */
void certificate_wipe(struct certificate_pair *pair);

static inline struct bytes pem_bytes(const struct pem *pem)
{
    return bytes_of(pem->at, pem->len);
}

/* The new authority is the first of its certificates; those of `older` follow. */
[[nodiscard]] int certificate_authority(const char *cluster, uint32_t days, struct bytes older,
                                        struct certificate_pair *ret_authority);
/* How long they are valid, if nobody says otherwise. */
#define CERTIFICATE_AUTHORITY_DAYS 3650u
#define CERTIFICATE_NODE_DAYS      365u
/* For this node of the authority's cluster. It expires with the authority at the latest. */
[[nodiscard]] int certificate_node(const struct certificate_pair *authority, uint64_t node,
                                   uint32_t days, struct certificate_pair *ret_node);

/* Whether the key, which may stand in the same text, belongs to the first certificate. */
[[nodiscard]] int certificate_judge(struct bytes certificates, struct bytes key);

/* What certificate `i` of a file is, from 0. -ENOENT: there are fewer. */
#define CERTIFICATE_NAME_BYTES 256u
struct certificate_facts {
    bool is_node;                      /* else it is an authority */
    char name[CERTIFICATE_NAME_BYTES]; /* of the cluster, or rollcall:CLUSTER/ID */
    int64_t end_s;                     /* since 1970 */
};
[[nodiscard]] int certificate_facts(struct bytes certificates, uint32_t i,
                                    struct certificate_facts *ret_facts);
/* The first alone. */
[[nodiscard]] int certificate_first(struct bytes certificates, struct pem *ret_first);

#endif
