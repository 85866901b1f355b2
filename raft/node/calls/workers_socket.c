#include "raft/node/calls/workers_socket.h"

#include "raft/directory/protocol/program.h"
#include "raft/node/peers/channel.h"
#include "raft/node/calls/workers_state.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define WORKERS_IN_BYTES 262144u

/* The largest valid call. An incomplete frame of this size is a protocol error. */
#define CALL_BYTES_MAX CALL_FRAME_BYTES_MAX(2 * USERS_ENTRY_BYTES_MAX)
static_assert(USERS_ENTRY_BYTES_MAX == RAFT_ENTRY_BYTES_MAX, "a write fits");
static_assert(FILTER_BYTES_MAX + SCOPE_BYTES_MAX < USERS_ENTRY_BYTES_MAX, "two filters fit");
static_assert(CALL_BYTES_MAX < WORKERS_IN_BYTES, "a call fits the buffer");
/* Reading from a connection pauses while it has more unsent bytes than this. */
#define OUT_BYTES_PAUSE (4u << 20)
#define BACKLOG         128

struct worker_stream {
    LIST_ENTRY(worker_stream) link;
    struct worker_connection *calls;
    bool closing;
    bool broken; /* Allocating an answer failed, so the next flush closes the connection. */
    struct channel channel;
    uint8_t in[WORKERS_IN_BYTES];
};

/* --- receiving -------------------------------------------------------------------------------- */

static struct worker_stream *connection_of(struct channel *channel)
{
    return CONTAINER_OF(channel, struct worker_stream, channel);
}

/* Closes a worker's connection, and logs `why`. For a normal close, `why` is nullptr. */
static void end_connection(struct worker_stream *connection, const char *why)
{
    if (connection->closing)
        return;
    if (why != nullptr)
        log_event("worker_dropped", "connection=%u text=\"%s\"", connection->calls->slot, why);
    connection->closing = true;
    workers_disconnect(connection->calls);
    channel_close(&connection->channel);
}

static bool has_too_much_unsent(const struct worker_stream *connection)
{
    return channel_unsent(&connection->channel) > OUT_BYTES_PAUSE;
}

/*
 * Handles the complete frames in the buffer, and stops while too many answers are unsent. Returns
 * false if the input is invalid.
 */
static bool take_frames(struct worker_stream *connection)
{
    while (!connection->closing && !has_too_much_unsent(connection)) {
        struct frame frame;
        int result = frames_next(&connection->channel.in, &frame);
        if (result == 0)
            return frames_left(&connection->channel.in) < CALL_BYTES_MAX;
        if (result < 0 || !workers_receive(connection->calls, frame))
            return false;
    }
    return true;
}

static void on_received(struct channel *channel)
{
    struct worker_stream *connection = connection_of(channel);
    if (!take_frames(connection))
        end_connection(connection, "it sent an invalid call, or one out of turn");
    else if (!connection->closing && has_too_much_unsent(connection))
        channel_pause(channel);
    else if (!connection->closing && channel->paused)
        channel_resume(channel);
}

/* When answers have been sent, a paused connection continues with its buffered frames. */
static void on_sent(struct channel *channel)
{
    if (channel->paused)
        on_received(channel);
}

/* --- connections ------------------------------------------------------------------------------ */

static void on_ended(struct channel *channel, int error)
{
    end_connection(connection_of(channel), error == UV_EOF ? nullptr : uv_strerror(error));
}

static void on_closed(struct channel *channel)
{
    struct worker_stream *connection = connection_of(channel);
    LIST_REMOVE(connection, link);
    free(connection);
}

static const struct channel_hooks hooks = {
    .received = on_received,
    .ended = on_ended,
    .broken = on_ended,
    .sent = on_sent,
    .closed = on_closed,
};

static void gather(void *context, const struct call *call, size_t bytes_max)
{
    struct worker_stream *connection = context;
    struct writer out;
    if (connection->broken || channel_writer(&connection->channel, bytes_max, &out) != 0) {
        connection->broken = true;
        return;
    }
    call_put(&out, call);
    channel_put(&connection->channel, &out);
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct workers_socket *server = listener->data;
    if (status != 0)
        return;
    struct worker_stream *connection = calloc(1, sizeof(*connection));
    if (connection == nullptr ||
        (connection->calls = workers_connect(server->workers, gather, connection)) == nullptr) {
        free(connection);
        channel_turn_away(listener);
        log_event("worker_refused", "limit=%u text=\"too many connections, or no memory\"",
                  WORKERS_MAX);
        return;
    }
    channel_open(&connection->channel, listener->loop, UV_NAMED_PIPE, connection->in,
                 sizeof(connection->in), &hooks);
    LIST_INSERT_HEAD(&server->streams, connection, link);
    int result = uv_accept(listener, &connection->channel.stream);
    if (result == 0)
        result = channel_start(&connection->channel);
    if (result != 0)
        end_connection(connection, uv_strerror(result));
}

/* Removes a socket file that a crash left behind. A live socket or any other file is an error. */
static int remove_stale(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat stat;
    if (lstat(path, &stat) != 0)
        return errno == ENOENT ? 0 : -errno;
    if (!S_ISSOCK(stat.st_mode))
        return -ENOTSOCK;
    memcpy(address.sun_path, path, strlen(path) + 1);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    int result = connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 ? 0 : -errno;
    close(fd);
    if (result == 0)
        return -EADDRINUSE;
    if (result == -ECONNREFUSED)
        return unlink(path) == 0 ? 0 : -errno;
    return result == -ENOENT ? 0 : result;
}

void workers_socket_open(struct workers_socket *server, uv_loop_t *loop, struct workers *workers)
{
    *server = (struct workers_socket){.workers = workers};
    if (uv_timer_init(loop, &server->wake) != 0 || uv_idle_init(loop, &server->busy) != 0)
        UNREACHABLE();
}

/*
 * The socket is normally for its owner only. In a setgid folder (g+s) the group may connect too, so
 * that the workers can run as another user.
 */
static mode_t mode_of_socket(const char *path)
{
    char folder[sizeof((struct sockaddr_un){0}.sun_path)];
    struct stat stat;
    const char *slash = strrchr(path, '/');
    snprintf(folder, sizeof(folder), "%.*s", slash != nullptr ? (int)(slash - path) + 1 : 2,
             slash != nullptr ? path : "./");
    return lstat(folder, &stat) == 0 && (stat.st_mode & S_ISGID) != 0 ? 0660 : 0600;
}

int workers_socket_listen(struct workers_socket *server, const char *path)
{
    if (strlen(path) >= sizeof((struct sockaddr_un){0}.sun_path))
        return -ENAMETOOLONG;
    int result = remove_stale(path);
    if (result != 0)
        return result;
    result = uv_pipe_init(server->wake.loop, &server->listener, 0);
    if (result != 0)
        return result;
    server->listening = true;
    server->listener.data = server;
    result = uv_pipe_bind(&server->listener, path);
    if (result == 0 && chmod(path, mode_of_socket(path)) != 0)
        result = -errno;
    if (result == 0)
        result = uv_listen((uv_stream_t *)&server->listener, BACKLOG, on_connection);
    return result;
}

static void on_wake(uv_timer_t *timer)
{
    (void)timer;
}

static void on_busy(uv_idle_t *idle)
{
    (void)idle;
}

void workers_socket_flush(struct workers_socket *server)
{
    uint64_t pause_ms = workers_turn(server->workers);
    if (uv_is_closing((uv_handle_t *)&server->busy))
        return;
    /*
     * If work is due now, an idle handle keeps the loop running. A timer of 0 ms cannot do that: it
     * would fire before the loop polls, and the poll would then block.
     */
    (void)(pause_ms == 0 ? uv_idle_start(&server->busy, on_busy) : uv_idle_stop(&server->busy));
    if (pause_ms != 0 && pause_ms != UINT64_MAX)
        (void)uv_timer_start(&server->wake, on_wake, pause_ms, 0);
    for (struct worker_stream *s = LIST_FIRST(&server->streams); s; s = LIST_NEXT(s, link)) {
        if (s->broken)
            end_connection(s, "no memory");
        else if (!s->closing)
            channel_flush(&s->channel);
    }
}

bool workers_socket_idle(const struct workers_socket *server)
{
    for (struct worker_stream *s = LIST_FIRST(&server->streams); s; s = LIST_NEXT(s, link))
        if (channel_unsent(&s->channel) > 0)
            return false;
    return workers_idle(server->workers);
}

void workers_socket_stop(struct workers_socket *server)
{
    if (!server->listening)
        return;
    server->listening = false;
    uv_close((uv_handle_t *)&server->listener, nullptr); /* libuv removes the file */
}

void workers_socket_close(struct workers_socket *server)
{
    workers_socket_stop(server);
    uv_close((uv_handle_t *)&server->wake, nullptr);
    uv_close((uv_handle_t *)&server->busy, nullptr);
    for (struct worker_stream *s = LIST_FIRST(&server->streams); s; s = LIST_NEXT(s, link))
        end_connection(s, nullptr);
}
