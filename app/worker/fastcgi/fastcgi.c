#include "app/worker/fastcgi/fastcgi.h"

#include "app/worker/fastcgi/acceptor.h"
#include "app/worker/fastcgi/fcgi_request.h"
#include "raft/base/loan.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <fcgiapp.h>
#include <malloc.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

/* How long a request may take to arrive in full, counted from its first byte. */
#define GATHER_MS 5000u
/* How long what follows a refused body is read and thrown away. */
#define DRAIN_MS 2000u
/* How long a peer may leave an answer unread. */
#define STALL_MS 60000u
/* At a stop: how long an idle connection may still bring a request. */
#define STOP_GRACE_MS 500u
/* A shorter request may stay in its socket: libfcgi takes all of it, padding too, in one read. */
#define PEEK_BYTES 8192u

static_assert(4 * FASTCGI_WRITE_BYTES_MAX <= 192u << 10,
              "a write fits thrice into the part of the send buffer that POLLOUT promises");

enum connection_state {
    CONNECTION_IDLE,
    CONNECTION_GATHERING,
    CONNECTION_SERVING,
    CONNECTION_STALLED, /* serving, and waiting for the peer to read */
    CONNECTION_QUEUED,  /* serving, and waiting for its turn to load a large body */
    CONNECTION_LOADING,
    CONNECTION_DRAINING,
    CONNECTION_CLOSED, /* waits for libuv to let go of it */
};

struct connection {
    struct fastcgi *fastcgi;
    struct exchange *exchange;
    uv_poll_t poll;
    int fd;
    int polled; /* what `poll` is armed for */
    enum connection_state state;
    bool too_big; /* the request's body is over the limit, and not all read */
    bool has_written;
    FCGX_Request request;
    uint64_t give_up_ms; /* unless it is IDLE or SERVING: when the wait ends */
    uint8_t *part;       /* GATHERING, or while it is too_big: the request's bytes so far */
    size_t part_len;
    LIST_ENTRY(connection) link; /* in one of the two lists of its struct fastcgi */
};

struct fastcgi {
    uv_loop_t *loop;
    struct fastcgi_events events;
    struct acceptor acceptor;
    uv_timer_t waiting_timer;
    uv_timer_t stop_grace;
    LIST_HEAD(, connection) connections; /* that do not wait for their peer */
    LIST_HEAD(, connection) waiting;
    bool stopping;
    int spool_fd;               /* a file in memory, from which libfcgi reads a gathered request */
    struct bytes body;          /* of the request that on_request is called for; points into `in` */
    struct connection *loading; /* the one that is LOADING, or nullptr */
    struct fcgi_large large;    /* its request */
    bool lent;                  /* A handler still has that request, so no other is loaded. */
    uint8_t in[FCGI_REQUEST_BYTES_MAX]; /* what was received last */
};

static void on_poll(uv_poll_t *poll, int status, int events);
static void end_loading(struct fastcgi *f);

/* --- lists and arming ------------------------------------------------------------------------- */

static void set_state(struct connection *c, enum connection_state state)
{
    LIST_REMOVE(c, link);
    c->state = state;
    if (state == CONNECTION_IDLE || state == CONNECTION_SERVING)
        LIST_INSERT_HEAD(&c->fastcgi->connections, c, link);
    else
        LIST_INSERT_HEAD(&c->fastcgi->waiting, c, link);
}

/* Arms only what changes: libuv turns each change into an epoll_ctl. */
static void arm(struct connection *c, int events)
{
    if (c->polled == events)
        return;
    c->polled = events;
    int error = uv_poll_start(&c->poll, events, on_poll);
    assert(error == 0);
}

/* --- closing ---------------------------------------------------------------------------------- */

static void maybe_stopped(struct fastcgi *f)
{
    if (f->stopping && f->acceptor.count == 0)
        f->events.on_stopped(f->events.service);
}

static void on_closed(uv_handle_t *handle)
{
    struct connection *c = CONTAINER_OF(handle, struct connection, poll);
    struct fastcgi *f = c->fastcgi;
    free(c);
    f->acceptor.count--;
    acceptor_resume(&f->acceptor);
    maybe_stopped(f);
}

static void close_connection(struct connection *c)
{
    assert(c->state != CONNECTION_CLOSED);
    FCGX_Free(&c->request, 0);
    LIST_REMOVE(c, link);
    c->state = CONNECTION_CLOSED;
    c->fastcgi->events.on_close(c->exchange);
    c->exchange = nullptr;
    uv_close((uv_handle_t *)&c->poll, on_closed);
    free(c->part);
    if (c->fastcgi->loading == c)
        end_loading(c->fastcgi);
    if (c->fd >= 0)
        close(c->fd);
}

/* The peer of a request that is being served has gone. */
static void hang_up(struct connection *c)
{
    c->fastcgi->events.on_hangup(c->exchange);
    close_connection(c);
}

/* --- waiting for the peer --------------------------------------------------------------------- */

static void rearm_waiting_timer(struct fastcgi *f);

static void drain(struct connection *c)
{
    ssize_t got = recv(c->fd, c->fastcgi->in, sizeof(c->fastcgi->in), MSG_DONTWAIT);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        close_connection(c);
}

static void wait_for_peer(struct connection *c, enum connection_state state, uint64_t ms)
{
    set_state(c, state);
    c->give_up_ms = uv_now(c->fastcgi->loop) + ms;
    rearm_waiting_timer(c->fastcgi);
}

static void give_up(struct connection *c)
{
    if (c->state == CONNECTION_STALLED)
        log_event("peer-stalled", "fd=%d ms=%u", c->fd, STALL_MS);
    if (c->state == CONNECTION_GATHERING || c->state == CONNECTION_LOADING)
        log_event("request-incomplete", "fd=%d ms=%u", c->fd, GATHER_MS);
    if (c->state == CONNECTION_GATHERING || c->state == CONNECTION_DRAINING)
        close_connection(c);
    else
        hang_up(c);
}

static void on_waiting_timer(uv_timer_t *timer)
{
    struct fastcgi *f = CONTAINER_OF(timer, struct fastcgi, waiting_timer);
    uint64_t now = uv_now(f->loop);
    for (struct connection *c = LIST_FIRST(&f->waiting), *next; c != nullptr; c = next) {
        next = LIST_NEXT(c, link);
        if (now >= c->give_up_ms)
            give_up(c);
    }
    rearm_waiting_timer(f);
}

static void rearm_waiting_timer(struct fastcgi *f)
{
    if (LIST_EMPTY(&f->waiting)) {
        uv_timer_stop(&f->waiting_timer);
        return;
    }
    uint64_t now = uv_now(f->loop), due = UINT64_MAX;
    for (const struct connection *c = LIST_FIRST(&f->waiting); c != nullptr; c = LIST_NEXT(c, link))
        due = c->give_up_ms < due ? c->give_up_ms : due;
    uv_timer_start(&f->waiting_timer, on_waiting_timer, due > now ? due - now : 0, 0);
}

/* --- requests --------------------------------------------------------------------------------- */

/* Lets libfcgi read a request from `source_fd`, which holds all of it, and begins to serve it. */
static void serve(struct connection *c, int source_fd, bool too_big)
{
    struct fastcgi *f = c->fastcgi;
    /* libfcgi has no function that adopts a descriptor. With these two fields set, against its
     * header's advice, FCGX_Accept_r continues a kept connection instead of accepting one. */
    c->request.ipcFd = source_fd;
    c->request.keepConnection = 1;
    if (FCGX_Accept_r(&c->request) != 0) {
        log_event("request-refused", "fd=%d text=\"libfcgi could not read it\"", c->fd);
        *(source_fd == c->fd ? &c->fd : &f->spool_fd) = -1; /* libfcgi has closed it */
        close_connection(c);
        return;
    }
    int len = too_big ? 0 : FCGX_GetStr((char *)f->in, sizeof(f->in), c->request.in);
    f->body = bytes_of(f->in, (size_t)len);
    c->request.ipcFd = c->fd; /* The answer always goes to the socket. */
    c->too_big = too_big;
    if (too_big)
        arm(c, UV_DISCONNECT);
    set_state(c, CONNECTION_SERVING);
    c->has_written = false;
    f->events.on_request(c->exchange);
    loan_end(f->in, f->body.len);
}

static int open_spool(struct fastcgi *f)
{
    if (f->spool_fd < 0)
        f->spool_fd = memfd_create("request", MFD_CLOEXEC);
    return f->spool_fd < 0 ? -errno : 0;
}

/* Serves a request that the loop has taken out of its socket. */
static void serve_from_spool(struct connection *c, struct bytes request, bool too_big)
{
    struct fastcgi *f = c->fastcgi;
    if (open_spool(f) == 0 && lseek(f->spool_fd, 0, SEEK_SET) == 0 &&
        pwrite(f->spool_fd, request.at, request.len, 0) == (ssize_t)request.len) {
        serve(c, f->spool_fd, too_big);
    } else {
        log_event("request-refused", "fd=%d text=\"no memory\"", c->fd);
        close_connection(c);
    }
    (void)!ftruncate(f->spool_fd, 0);
}

/* Keeps the part of a request that is there. Returns false if it has closed the connection. */
static bool keep_part(struct connection *c, struct bytes part)
{
    uint8_t *kept = realloc(c->part, part.len);
    if (kept == nullptr) {
        log_event("request-refused", "fd=%d text=\"no memory\"", c->fd);
        close_connection(c);
        return false;
    }
    memcpy(kept + c->part_len, part.at + c->part_len, part.len - c->part_len);
    c->part = kept;
    c->part_len = part.len;
    return true;
}

static void judge(struct connection *c, struct bytes bytes)
{
    enum fcgi_request_state found = fcgi_request_state(bytes);
    if (found == FCGI_REQUEST_PARTIAL && bytes.len == sizeof(c->fastcgi->in))
        found = FCGI_REQUEST_BROKEN;
    if (found == FCGI_REQUEST_PARTIAL) {
        if (keep_part(c, bytes) && c->state != CONNECTION_GATHERING)
            wait_for_peer(c, CONNECTION_GATHERING, GATHER_MS);
        return;
    }
    if (found == FCGI_REQUEST_TOO_BIG) {
        if (keep_part(c, bytes))
            serve_from_spool(c, bytes, true);
        return;
    }
    free(c->part);
    c->part = nullptr;
    c->part_len = 0;
    if (found == FCGI_REQUEST_BROKEN) {
        log_event("request-broken", "fd=%d bytes=%zu", c->fd, bytes.len);
        close_connection(c);
        return;
    }
    serve_from_spool(c, bytes, false);
}

static bool is_whole_in_socket(const struct connection *c)
{
    ssize_t got = recv(c->fd, c->fastcgi->in, PEEK_BYTES, MSG_PEEK | MSG_DONTWAIT);
    return got > 0 && got < PEEK_BYTES &&
           fcgi_request_state(bytes_of(c->fastcgi->in, (size_t)got)) == FCGI_REQUEST_WHOLE;
}

/* An idle or gathering connection has bytes, or its end. */
static void receive(struct connection *c)
{
    struct fastcgi *f = c->fastcgi;
    if (c->state == CONNECTION_IDLE && is_whole_in_socket(c)) {
        serve(c, c->fd, false);
        return;
    }
    ssize_t got = recv(c->fd, f->in + c->part_len, sizeof(f->in) - c->part_len, MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (got <= 0) {
        close_connection(c);
        return;
    }
    if (c->part_len > 0)
        memcpy(f->in, c->part, c->part_len);
    judge(c, bytes_of(f->in, c->part_len + (size_t)got));
}

/* --- large bodies ----------------------------------------------------------------------------- */

/* Gives the turn to the connection that has waited longest. Its socket is writable, so the loop
 * calls `load` even if the whole request is in `part` already. */
static void begin_loading(struct fastcgi *f)
{
    for (struct connection *c = LIST_FIRST(&f->waiting); c != nullptr; c = LIST_NEXT(c, link))
        f->loading = c->state == CONNECTION_QUEUED ? c : f->loading;
    if (f->loading != nullptr)
        arm(f->loading, UV_WRITABLE | UV_DISCONNECT);
}

static void end_loading(struct fastcgi *f)
{
    free(f->large.at);
    f->large = (struct fcgi_large){0};
    f->loading = nullptr;
    (void)malloc_trim(0); /* What the handler has freed goes back to the system, too. */
    begin_loading(f);
}

/* Returns how the request stands after the bytes that can be received now. */
static enum fcgi_request_state load_more(struct connection *c, struct fcgi_large *large)
{
    if (c->state == CONNECTION_QUEUED) {
        uint8_t *at = realloc(c->part, FCGI_LARGE_BYTES_MAX);
        if (at == nullptr)
            return FCGI_REQUEST_BROKEN;
        *large = (struct fcgi_large){at, c->part_len, 0, (uint16_t)c->request.requestId};
        c->part = nullptr;
        c->part_len = 0;
    }
    wait_for_peer(c, CONNECTION_LOADING, GATHER_MS);
    arm(c, UV_READABLE | UV_DISCONNECT);
    ssize_t got = recv(c->fd, large->at + large->len, FCGI_LARGE_BYTES_MAX - large->len, 0);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        return FCGI_REQUEST_BROKEN;
    large->len += got > 0 ? (size_t)got : 0;
    return fcgi_large_unpack(large);
}

static void load(struct connection *c)
{
    struct fastcgi *f = c->fastcgi;
    enum fcgi_request_state found = load_more(c, &f->large);
    if (found == FCGI_REQUEST_BROKEN) {
        log_event("request-broken", "fd=%d bytes=%zu", c->fd, f->large.len);
        hang_up(c);
    } else if (found != FCGI_REQUEST_PARTIAL) {
        c->too_big = found == FCGI_REQUEST_TOO_BIG;
        set_state(c, CONNECTION_SERVING);
        f->loading = nullptr; /* The body outlives the connection, if the handler ends that. */
        f->events.on_body(c->exchange, bytes_of(f->large.at, c->too_big ? 0 : f->large.body_len),
                          c->too_big);
        if (!f->lent)
            end_loading(f);
    }
}

struct fastcgi *fastcgi_borrow_body(struct connection *c)
{
    c->fastcgi->lent = true;
    return c->fastcgi;
}

void fastcgi_return_body(struct fastcgi *f)
{
    f->lent = false;
    end_loading(f);
}

/* --- events of a connection ------------------------------------------------------------------- */

/* A served connection is readable: nothing may come but its end. */
static bool peer_is_there(const struct connection *c)
{
    uint8_t byte;
    ssize_t got = recv(c->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    return got < 0 && (errno == EAGAIN || errno == EINTR);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct connection *c = CONTAINER_OF(poll, struct connection, poll);
    bool gone = status < 0 || (events & UV_DISCONNECT) != 0;
    switch (c->state) {
    case CONNECTION_IDLE:
    case CONNECTION_GATHERING:
        /* A request whose sender has hung up already is not begun. */
        if (gone)
            close_connection(c);
        else
            receive(c);
        return;
    case CONNECTION_SERVING:
    case CONNECTION_STALLED:
        if (gone || ((events & UV_READABLE) != 0 && !peer_is_there(c))) {
            hang_up(c);
        } else if ((events & UV_WRITABLE) != 0 && c->state == CONNECTION_STALLED) {
            set_state(c, CONNECTION_SERVING);
            c->fastcgi->events.on_room(c->exchange);
        } else if ((events & UV_WRITABLE) != 0) {
            arm(c, UV_READABLE | UV_DISCONNECT); /* nothing to write for now */
        }
        return;
    case CONNECTION_QUEUED:
    case CONNECTION_LOADING:
        if (gone)
            hang_up(c);
        else
            load(c);
        return;
    case CONNECTION_DRAINING:
        if (status < 0)
            close_connection(c);
        else
            drain(c);
        return;
    case CONNECTION_CLOSED:
        break;
    }
    UNREACHABLE();
}

/* --- accepting -------------------------------------------------------------------------------- */

static void open_connection(struct acceptor *acceptor, int fd)
{
    struct fastcgi *f = CONTAINER_OF(acceptor, struct fastcgi, acceptor);
    struct connection *c = calloc(1, sizeof(*c));
    if (c == nullptr || uv_poll_init(f->loop, &c->poll, fd) != 0) {
        log_event("connection-refused", "text=\"no memory\"");
        free(c);
        close(fd);
        return;
    }
    /* So that a full write fits into what POLLOUT promises, whatever the system's default. */
    int buffer_bytes = 192 << 10;
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes));
    c->fastcgi = f;
    c->fd = fd;
    c->state = CONNECTION_IDLE;
    int error = FCGX_InitRequest(&c->request, -1, 0);
    assert(error == 0);
    LIST_INSERT_HEAD(&f->connections, c, link);
    f->acceptor.count++;
    c->exchange = f->events.on_open(f->events.service, c);
    if (c->exchange == nullptr) {
        log_event("connection-refused", "text=\"no memory\"");
        close_connection(c);
        return;
    }
    arm(c, UV_READABLE | UV_DISCONNECT);
    /* Not received from yet, though it may all be there: the loop also tells who has hung up. */
}

int fastcgi_open(uv_loop_t *loop, int listen_fd, const struct fastcgi_events *events,
                 struct fastcgi **ret_fastcgi)
{
    if (!acceptor_is_listening(listen_fd))
        return -EINVAL;
    /* Should libfcgi close a descriptor after all, it must not wait for the peer to do so first. */
    if (setenv("LIBFCGI_OS_CLOSE_POLL_TIMEOUT", "0", 1) != 0 || FCGX_Init() != 0)
        return -ENOMEM;
    struct fastcgi *f = calloc(1, sizeof(*f));
    if (f == nullptr)
        return -ENOMEM;
    *f = (struct fastcgi){.loop = loop, .events = *events, .spool_fd = -1};
    f->acceptor = (struct acceptor){.fd = listen_fd, .on_accept = open_connection};
    int error = open_spool(f); /* now, because descriptors may run out later */
    error = error != 0 ? error : acceptor_start(&f->acceptor, loop);
    if (error != 0) {
        close(f->spool_fd);
        free(f);
        return error;
    }
    error = uv_timer_init(loop, &f->waiting_timer) | uv_timer_init(loop, &f->stop_grace);
    assert(error == 0);
    *ret_fastcgi = f;
    return 0;
}

/* --- stopping --------------------------------------------------------------------------------- */

static void on_stop_grace(uv_timer_t *timer)
{
    struct fastcgi *f = CONTAINER_OF(timer, struct fastcgi, stop_grace);
    for (struct connection *c = LIST_FIRST(&f->connections), *next; c != nullptr; c = next) {
        next = LIST_NEXT(c, link);
        if (c->state == CONNECTION_IDLE)
            close_connection(c);
    }
}

void fastcgi_stop(struct fastcgi *f)
{
    if (f->stopping)
        return;
    f->stopping = true;
    acceptor_stop(&f->acceptor);
    uv_timer_start(&f->stop_grace, on_stop_grace, STOP_GRACE_MS, 0);
    maybe_stopped(f);
}

/* --- for the request that is being served ----------------------------------------------------- */

char **fastcgi_environment(const struct connection *c)
{
    return c->request.envp;
}

int fastcgi_body(const struct connection *c, struct bytes *ret_body)
{
    if (c->too_big)
        return -EMSGSIZE;
    *ret_body = c->fastcgi->body;
    return 0;
}

bool fastcgi_body_is_unread(const struct connection *c)
{
    return c->too_big;
}

void fastcgi_load_body(struct connection *c)
{
    assert(c->state == CONNECTION_SERVING && c->too_big && c->part != nullptr);
    wait_for_peer(c, CONNECTION_QUEUED, STALL_MS);
    if (c->fastcgi->loading == nullptr && !c->fastcgi->lent)
        begin_loading(c->fastcgi);
}

bool fastcgi_write(struct connection *c, struct bytes bytes)
{
    assert(c->state == CONNECTION_SERVING && bytes.len <= FASTCGI_WRITE_BYTES_MAX);
    int len = (int)bytes.len;
    c->has_written = true;
    return FCGX_PutStr((const char *)bytes.at, len, c->request.out) == len;
}

bool fastcgi_has_written(const struct connection *c)
{
    return c->has_written;
}

bool fastcgi_has_room(const struct connection *c)
{
    /* For unix sockets POLLOUT means that at most a quarter of the send buffer is in use. */
    struct pollfd poll_fd = {.fd = c->fd, .events = POLLOUT};
    return poll(&poll_fd, 1, 0) == 1 && (poll_fd.revents & POLLOUT) != 0;
}

void fastcgi_await_room(struct connection *c)
{
    assert(c->state == CONNECTION_SERVING);
    wait_for_peer(c, CONNECTION_STALLED, STALL_MS);
    arm(c, UV_READABLE | UV_DISCONNECT | UV_WRITABLE);
}

void fastcgi_finish(struct connection *c)
{
    assert(c->state == CONNECTION_SERVING);
    bool wanted = c->request.keepConnection != 0;
    bool sent = FCGX_FClose(c->request.err) == 0;
    sent = FCGX_FClose(c->request.out) == 0 && sent;
    FCGX_Free(&c->request, 0);
    if (c->too_big && sent) {
        (void)shutdown(c->fd, SHUT_WR);
        arm(c, UV_READABLE);
        wait_for_peer(c, CONNECTION_DRAINING, DRAIN_MS);
    } else if (wanted && sent && !c->fastcgi->stopping) {
        arm(c, UV_READABLE | UV_DISCONNECT);
        set_state(c, CONNECTION_IDLE);
    } else {
        close_connection(c);
    }
}

void fastcgi_abort(struct connection *c)
{
    assert(c->state == CONNECTION_SERVING);
    (void)FCGX_FFlush(c->request.out);
    close_connection(c);
}

int fastcgi_release(struct connection *c, uint16_t *ret_request)
{
    assert(c->state == CONNECTION_SERVING);
    int fd = FCGX_FFlush(c->request.out) == 0 ? c->fd : -1;
    *ret_request = (uint16_t)c->request.requestId;
    if (fd >= 0)
        c->fd = -1;
    close_connection(c);
    return fd;
}
