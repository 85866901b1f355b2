/*
 * HTTP requests to receivers, by libcurl's multi interface on libuv. Connections are kept. The only
 * file that knows libcurl.
 */
#ifndef ROLLCALL_APP_SENDER_POST_H
#define ROLLCALL_APP_SENDER_POST_H

#include "app/shared/sender_options.h"
#include "raft/directory/protocol/webhook.h"

#include <uv.h>

#define POST_TIMEOUT_MS 15000u
/* An answer with more bytes than this is cut off. Its status counts, if its head was whole. */
#define POST_ANSWER_BYTES_MAX 65536u

struct post {
    /* The caller's. */
    void (*on_done)(struct post *post);
    bool is_fresh; /* The request takes a new connection, not a kept one. */

    /* These are set when on_done is called. */
    uint32_t status;   /* 0: no answer came */
    bool is_unreached; /* Not even a connection was made. */
    uint64_t retry_after_ms;
    struct bytes text; /* the error, or a redirect's Location and the body's beginning, as UTF-8 */

    /* The module's. */
    void *easy;
    struct curl_slist *headers;
    bool has_socket, is_connecting, has_head;
    size_t received;
    struct writer kept;
    uint8_t kept_bytes[WEBHOOK_ANSWER_BYTES_MAX];
    char error[WEBHOOK_ANSWER_BYTES_MAX], refused[INET6_ADDRSTRLEN];
};

/* Call once. `options` is borrowed for good. */
NODISCARD bool post_open(uv_loop_t *loop, const struct sender_options *options);

/* Sends JSON with these further header lines, up to a NULL. Each is "Name: value", and the value
 * is not empty. The body is borrowed until on_done, which never comes from within. Returns false if
 * there is no memory. */
NODISCARD bool post_begin(struct post *post, const char *url, const char *const *headers,
                          struct bytes body);
/* Ends a request without its on_done. It does nothing if none is under way. */
void post_cancel(struct post *post);

#endif
