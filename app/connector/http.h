/*
 * An HTTP client that reuses its connections. It verifies TLS, follows no redirect, and speaks
 * plain HTTP only to loopback or through a unix socket. It never retries a request.
 *
 * http_send blocks until it has the answer. To have several requests under way, give each a
 * transfer: call http_start, then http_wait until the transfer `has_ended`, and then http_finish.
 */
#ifndef ROLLCALL_APP_CONNECTOR_HTTP_H
#define ROLLCALL_APP_CONNECTOR_HTTP_H

#include "app/connector/error.h"

#define HTTP_ANSWER_BYTES_MAX (16u << 20)
#define HTTP_TIMEOUT_S        60u
#define HTTP_CONNECTIONS_KEPT 32u

/* A transfer starts as zeros, and serves one request after another. It must not move meanwhile. */
struct http_transfer {
    bool has_ended;

    /* These fields are private. */
    void *curl;
    struct curl_slist *headers;
    int code;         /* libcurl's result, once the transfer has ended */
    char detail[256]; /* libcurl's message */
    uint8_t *body;
    size_t len, capacity, limit;
};

struct http_client {
    /* The caller sets these fields. Each may be nullptr. */
    const char *socket;  /* a unix socket for all requests */
    const char *ca_file; /* replaces the system's CA certificates */

    /* These fields start as zeros. */
    void *multi;              /* private; holds the connections of all transfers */
    struct http_transfer own; /* for blocking requests; http_close frees it */
};

struct http_call {
    const char *method, *url;
    const char *bearer;       /* a token, or nullptr */
    const char *content_type; /* nullptr without a body */
    const char *header[2];    /* further lines such as "Name: value", or nullptr */
    struct bytes body;
    size_t answer_bytes_max; /* 0 means HTTP_ANSWER_BYTES_MAX */
    uint32_t timeout_s;      /* 0 means HTTP_TIMEOUT_S */
};

struct http_answer {
    uint32_t status;
    uint32_t retry_after_s; /* the Retry-After header, or 0 if it is absent */
    struct bytes body;      /* valid until the transfer's next request */
};

/*
 * Returns 0 if a complete response arrived, whatever its HTTP status. Otherwise it sets
 * `ret_error`, and returns -EAGAIN if the connection failed or timed out, -EFBIG if the answer is
 * too large, or else -EIO.
 */
[[nodiscard]] int http_send(struct http_client *client, const struct http_call *call,
                            struct http_answer *ret_answer, struct error_text *ret_error);
/* No transfer may be under way. The client can be used again. */
void http_close(struct http_client *client);

/* Returns 0, or -EIO if the request cannot be made. Its body is borrowed until http_finish. */
[[nodiscard]] int http_start(struct http_client *client, struct http_transfer *transfer,
                             const struct http_call *call, struct error_text *ret_error);
/*
 * Waits at most so long until any transfer can go on, and then advances all of them. If libcurl has
 * no memory, it returns false, and the caller must finish the transfers as they are.
 */
[[nodiscard]] bool http_wait(struct http_client *client, uint32_t timeout_ms);
/* Takes the result of a transfer, and returns what http_send does. */
[[nodiscard]] int http_finish(struct http_client *client, struct http_transfer *transfer,
                              struct http_answer *ret_answer, struct error_text *ret_error);
/* Frees a transfer that is not under way. */
void http_transfer_done(struct http_transfer *transfer);

/* Returns why http_send would refuse this URL, or nullptr. It makes no DNS lookup. */
const char *http_url_fault(const char *url, bool through_socket);
/* Writes a text with percent escapes, for a path segment, a query or a form. */
void http_put_escaped(struct writer *out, struct bytes text);

#endif
