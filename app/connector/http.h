/*
 * A blocking HTTP client that reuses its connections. It verifies TLS, follows no redirect, and
 * speaks plain HTTP only to loopback or through a unix socket. It never retries a request.
 */
#ifndef ROLLCALL_APP_CONNECTOR_HTTP_H
#define ROLLCALL_APP_CONNECTOR_HTTP_H

#include "app/connector/error.h"

#define HTTP_ANSWER_BYTES_MAX (16u << 20)
#define HTTP_TIMEOUT_S        60u

struct http_client {
    /* The caller sets these fields. Each may be NULL. */
    const char *socket;  /* a unix socket for all requests */
    const char *ca_file; /* replaces the system's CA certificates */

    /* These fields are private, and start as zeros. */
    void *curl;
    uint8_t *body;
    size_t len, capacity, limit;
};

struct http_call {
    const char *method, *url;
    const char *bearer;       /* a token, or NULL */
    const char *content_type; /* NULL without a body */
    const char *header[2];    /* further lines such as "Name: value", or NULL */
    struct bytes body;
    size_t answer_bytes_max; /* 0 means HTTP_ANSWER_BYTES_MAX */
    uint32_t timeout_s;      /* 0 means HTTP_TIMEOUT_S */
};

struct http_answer {
    uint32_t status;
    uint32_t retry_after_s; /* the Retry-After header, or 0 if it is absent */
    struct bytes body;      /* valid until the client's next call */
};

/*
 * Returns 0 if a complete response arrived, whatever its HTTP status. Otherwise it sets
 * `ret_error`, and returns -EAGAIN if the connection failed or timed out, -EFBIG if the answer is
 * too large, or else -EIO.
 */
NODISCARD int http_send(struct http_client *client, const struct http_call *call,
                        struct http_answer *ret_answer, struct error_text *ret_error);
void http_close(struct http_client *client);

/* Returns why http_send would refuse this URL, or NULL. It makes no DNS lookup. */
const char *http_url_fault(const char *url, bool through_socket);
/* Writes a text with percent escapes, for a path segment, a query or a form. */
void http_put_escaped(struct writer *out, struct bytes text);

#endif
