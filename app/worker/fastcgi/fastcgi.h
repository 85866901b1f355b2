/*
 * FastCGI connections, driven from the loop. The only file that knows libfcgi.
 *
 * A connection serves one request at a time, and stays open between requests if the server asks for
 * it. libfcgi is made for programs that block. This keeps it from blocking the loop:
 *
 *   - it reads a request only when fcgi_request_state() has seen all of it. A short request that
 *     arrived whole is peeked at, and libfcgi reads it from the socket. Any other is gathered by
 *     the loop, and libfcgi reads it from a file in memory, which can hold more than a socket;
 *   - its descriptor is non-blocking, so that a mistake here costs a connection, never the loop;
 *   - at most FASTCGI_WRITE_BYTES_MAX is written at a time, and anything larger than a small answer
 *     only when the kernel says that there is room;
 *   - it never closes a descriptor: its own way of closing waits up to two seconds for the peer.
 *
 * Life of a connection:
 *
 *     IDLE ──▶ GATHERING (part of a request is there, and kept)
 *      ▲│          │
 *      │└────▶ SERVING ──▶ fastcgi_finish ──▶ IDLE, or closed when it is not to be kept
 *      │           └─────▶ fastcgi_abort  ──▶ closed, so that the client sees a cut answer
 *      └─ DRAINING: answered before its body was read, which is too big; the rest is thrown away
 *
 * A body over REQUEST_BODY_BYTES_MAX stays in its socket unless the handler asks for it:
 *
 *     SERVING ──▶ fastcgi_load_body ──▶ QUEUED ──▶ LOADING (one at a time) ──▶ on_body, SERVING
 *
 * If the server hangs up while SERVING, it or its client has given up: on_hangup.
 */
#ifndef ROLLCALL_APP_FASTCGI_H
#define ROLLCALL_APP_FASTCGI_H

#include "raft/base/bytes.h"

#include <uv.h>

/* Most that fastcgi_write takes at a time. */
#define FASTCGI_WRITE_BYTES_MAX (40u << 10)
/* Connections beyond it wait in the listening socket's backlog. */
#define FASTCGI_CONNECTIONS_MAX 4096u

struct connection;
struct exchange; /* the handlers' data for a connection's request: exchange.h */
struct fastcgi;
struct service; /* the handlers' shared data: exchange.h */

struct fastcgi_events {
    struct service *service;
    /* A new connection. Returns the data to keep with it, or nullptr to refuse it (no memory). */
    struct exchange *(*on_open)(struct service *service, struct connection *connection);
    void (*on_close)(struct exchange *exchange);
    /* A request has arrived. End it with fastcgi_finish or fastcgi_abort, now or later. */
    void (*on_request)(struct exchange *exchange);
    /* After fastcgi_load_body. The body is valid during the call, and empty if it is too big. */
    void (*on_body)(struct exchange *exchange, struct bytes body, bool too_big);
    /* Nobody waits for the answer any more; the connection is closed after this returns. */
    void (*on_hangup)(struct exchange *exchange);
    /* There is room for FASTCGI_WRITE_BYTES_MAX; asked for by fastcgi_await_room. */
    void (*on_room)(struct exchange *exchange);
    /* After fastcgi_stop: the last connection is gone. */
    void (*on_stopped)(struct service *service);
};

/*
 * Accepts connections on `listen_fd`, which stays the caller's and becomes non-blocking. -EINVAL:
 * it does not listen. Installs libfcgi's signal handlers, so install yours afterwards.
 */
[[nodiscard]] int fastcgi_open(uv_loop_t *loop, int listen_fd, const struct fastcgi_events *events,
                               struct fastcgi **ret_fastcgi);

/*
 * Accepts no new connections. Answers running requests, and those that still arrive on open
 * connections within a short time (nginx may be writing one right now). Closes idle connections.
 */
void fastcgi_stop(struct fastcgi *fastcgi);

/* --- for the request that is being served ----------------------------------------------------- */

/* "NAME=value" strings up to a nullptr; valid until the request ends. */
char **fastcgi_environment(const struct connection *connection);

/* The body, valid until on_request returns. -EMSGSIZE: it is over REQUEST_BODY_BYTES_MAX. */
[[nodiscard]] int fastcgi_body(const struct connection *connection, struct bytes *ret_body);

/* Returns true if a part of the response has been written. */
bool fastcgi_has_written(const struct connection *connection);

/* Returns true if the server is sending a body over REQUEST_BODY_BYTES_MAX, which is not read. */
bool fastcgi_body_is_unread(const struct connection *connection);
/* Reads such a body, up to REQUEST_LARGE_BYTES_MAX. on_body or on_hangup is called later. */
void fastcgi_load_body(struct connection *connection);

/* Within on_body: keeps the body valid until it is returned, also if the connection ends. */
struct fastcgi *fastcgi_borrow_body(struct connection *connection);
void fastcgi_return_body(struct fastcgi *fastcgi);

/* Adds to the answer. False when the peer is gone: abort then. */
[[nodiscard]] bool fastcgi_write(struct connection *connection, struct bytes bytes);

/* Is there room for FASTCGI_WRITE_BYTES_MAX right now? */
bool fastcgi_has_room(const struct connection *connection);

/* Calls on_room once, when there is room. After a minute without room it gives up: on_hangup. */
void fastcgi_await_room(struct connection *connection);

/* The answer is complete. */
void fastcgi_finish(struct connection *connection);

/* The answer cannot be completed. What was written is sent, as far as there is room. */
void fastcgi_abort(struct connection *connection);

/*
 * Separates the answer from its connection: sends what was written, and closes connection and
 * exchange. The caller owns the returned descriptor, and must end the request itself
 * (app/worker/api/feeds/watchers.c). -1: the peer is gone.
 */
int fastcgi_release(struct connection *connection, uint16_t *ret_request);

#endif
