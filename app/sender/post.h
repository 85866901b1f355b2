/* Sends HTTP requests to receivers with libcurl's multi interface on libuv, and reuses connections.
 * No other part of the sender calls libcurl. */
#ifndef ROLLCALL_APP_SENDER_POST_H
#define ROLLCALL_APP_SENDER_POST_H

#include "app/shared/sender_options.h"
#include "raft/directory/protocol/webhook.h"

#include <uv.h>

#define POST_TIMEOUT_MS 15000u
/* The most bytes read from a response. A longer response is cut off, but its status is still used
 * if all its headers have arrived. */
#define POST_ANSWER_BYTES_MAX 65536u

struct post {
    /* The caller sets these. */
    void (*on_done)(struct post *post);
    bool is_fresh; /* Open a new connection instead of reusing an idle one. */

    /* These are set when on_done is called. */
    uint32_t status;   /* the HTTP status, or 0 if no response arrived */
    bool is_unreached; /* No byte of the request was sent, as when connecting fails. */
    uint64_t retry_after_ms;
    /* UTF-8 text for the failure report. Without a response it is the error message. Otherwise it
     * is the start of the body, preceded by the Location header for a redirect. */
    struct bytes text;

    /* These are private to post.c. */
    void *easy;
    struct curl_slist *headers;
    bool has_socket, is_connecting, has_head;
    size_t received;
    struct writer kept;
    uint8_t kept_bytes[WEBHOOK_ANSWER_BYTES_MAX];
    char error[WEBHOOK_ANSWER_BYTES_MAX], refused[INET6_ADDRSTRLEN];
};

/* Initializes libcurl. Call it once, with `options` that last as long as the process. */
[[nodiscard]] bool post_open(uv_loop_t *loop, const struct sender_options *options);

/* Starts a POST of JSON. `headers` is a null-terminated array of extra "Name: value" lines, whose
 * values are not empty. The body is borrowed until on_done, which is never called before this
 * function returns. Returns false if there is no memory. */
[[nodiscard]] bool post_begin(struct post *post, const char *url, const char *const *headers,
                              struct bytes body);
/* Cancels the request, if one is running, without calling on_done. */
void post_cancel(struct post *post);

#endif
