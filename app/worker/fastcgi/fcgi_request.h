/*
 * Checks whether a FastCGI request has arrived completely.
 *
 * libfcgi uses blocking reads, which would stop the loop. So the loop receives the data, checks it
 * here, and lets libfcgi read only complete and well-formed requests. This also protects libfcgi
 * from lengths that it would trust (CVE-2025-23016: name and value lengths whose sum wraps).
 *
 * A request is BEGIN_REQUEST, then PARAMS records up to an empty one, then STDIN records up to an
 * empty one, all of one id, and nothing after it: nginx neither multiplexes nor pipelines.
 * (FastCGI specification 1.0, §3 and §5.)
 */
#ifndef ROLLCALL_APP_FCGI_REQUEST_H
#define ROLLCALL_APP_FCGI_REQUEST_H

#include "raft/base/bytes.h"

/* The largest body of a request; the same as client_max_body_size in deploy/nginx/guard.conf. */
#define REQUEST_BODY_BYTES_MAX (64u << 10)
/* The largest body of a SCIM user or group; the same as in deploy/nginx/large.conf. */
#define REQUEST_LARGE_BYTES_MAX (16u << 20)
/*
 * A request's parameters. deploy/nginx/guard.conf lets 3 buffers of 16 KiB of headers through, and
 * one of 2 KiB, request line included; as a parameter each field grows by a few bytes.
 */
#define REQUEST_PARAMS_BYTES_MAX (96u << 10)
/* A whole request with record headers and padding, and some spare room. */
#define FCGI_REQUEST_BYTES_MAX (192u << 10)

enum fcgi_request_state {
    FCGI_REQUEST_PARTIAL, /* good so far, more must come */
    FCGI_REQUEST_WHOLE,   /* exactly one request */
    FCGI_REQUEST_TOO_BIG, /* its parameters are complete, its body is over REQUEST_BODY_BYTES_MAX */
    FCGI_REQUEST_BROKEN,  /* not what a FastCGI server sends, or parameters over the limit */
};

enum fcgi_request_state fcgi_request_state(struct bytes bytes);

/* A request that is TOO_BIG, while it arrives. `at` has `len` bytes: first `body_len` of the body,
 * and then what has not been looked at. */
struct fcgi_large {
    uint8_t *at;
    size_t len, body_len;
    uint16_t id; /* of the request */
};
/* With this capacity of `at`, there is room for the next record until the body is too big. */
#define FCGI_LARGE_BYTES_MAX (REQUEST_LARGE_BYTES_MAX + FCGI_REQUEST_BYTES_MAX)

/* Adds the complete records to the body, in place. TOO_BIG: it is over REQUEST_LARGE_BYTES_MAX. */
enum fcgi_request_state fcgi_large_unpack(struct fcgi_large *large);

#endif
