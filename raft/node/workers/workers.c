/* The socket, its connections, and the frames that come and go; workers_calls.c knows what they
 * say. */
#include "raft/node/workers/workers_state.h"

#include "raft/directory/scim/program.h"

#include "raft/sys/log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* A call of a worker is small: what claims to be larger than this is no call. */
#define CALL_BYTES_MAX CALL_FRAME_BYTES_MAX(2 * USERS_ENTRY_BYTES_MAX)
_Static_assert(USERS_ENTRY_BYTES_MAX == RAFT_ENTRY_BYTES_MAX, "a write fits");
_Static_assert(FILTER_BYTES_MAX + SCOPE_BYTES_MAX < USERS_ENTRY_BYTES_MAX, "two filters fit");
_Static_assert(CALL_BYTES_MAX < WORKERS_IN_BYTES, "a call fits the buffer");
/* With so much unsent a connection is not read from. */
#define OUT_BYTES_PAUSE (4u << 20)
#define BACKLOG         128

/* --- receiving -------------------------------------------------------------------------------- */

static struct worker_connection *connection_of(struct channel *channel)
{
    return CONTAINER_OF(channel, struct worker_connection, channel);
}

/* `why` is NULL when the worker left by itself. */
static void end_connection(struct worker_connection *connection, const char *why)
{
    if (connection->closing)
        return;
    if (why != NULL)
        log_event("worker_dropped", "connection=%" PRIu32 " text=\"%s\"", connection->place, why);
    connection->closing = true;
    workers_close_calls(connection);
    channel_close(&connection->channel);
}

static bool has_too_much_unsent(const struct worker_connection *connection)
{
    return channel_unsent(&connection->channel) > OUT_BYTES_PAUSE;
}

/*
 * Takes whole frames off the buffer, as long as the worker takes its answers; the rest waits until
 * it does. False when what is there is no frame.
 */
static bool take_frames(struct worker_connection *connection)
{
    while (!connection->closing && !has_too_much_unsent(connection)) {
        struct frame frame;
        int result = frames_next(&connection->channel.in, &frame);
        if (result == 0)
            return frames_left(&connection->channel.in) < CALL_BYTES_MAX;
        if (result < 0 || !workers_receive(connection, frame))
            return false;
    }
    return true;
}

static void on_received(struct channel *channel)
{
    struct worker_connection *connection = connection_of(channel);
    if (!take_frames(connection))
        end_connection(connection, "it sent an invalid call, or one out of turn");
    else if (!connection->closing && has_too_much_unsent(connection))
        channel_pause(channel);
    else if (!connection->closing && channel->paused)
        channel_resume(channel);
}

/* A paused connection goes on with what was read before the pause. */
static void on_sent(struct channel *channel)
{
    if (channel->paused)
        on_received(channel);
}

/* --- connections ------------------------------------------------------------------------------ */

static void on_ended(struct channel *channel, int error)
{
    end_connection(connection_of(channel), error == UV_EOF ? NULL : uv_strerror(error));
}

static void on_closed(struct channel *channel)
{
    struct worker_connection *connection = connection_of(channel);
    workers_forget_reads(connection);
    connection->open = false;
}

static const struct channel_hooks hooks = {
    .received = on_received,
    .ended = on_ended,
    .broken = on_ended,
    .sent = on_sent,
    .closed = on_closed,
};

/* A place for a new connection, kept for later ones. NULL: all are taken. */
static struct worker_connection *new_connection(struct workers *workers)
{
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        struct worker_connection *connection = workers->connection[i];
        if (connection == NULL)
            connection = workers->connection[i] = calloc(1, sizeof(*connection));
        if (connection == NULL)
            return NULL;
        if (connection->open)
            continue;
        uint32_t generation = connection->generation + 1;
        memset(connection, 0, offsetof(struct worker_connection, by_call));
        connection->workers = workers;
        connection->place = i;
        connection->generation = generation;
        return connection;
    }
    return NULL;
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct workers *workers = listener->data;
    if (status != 0)
        return;
    struct worker_connection *connection = new_connection(workers);
    if (connection == NULL) {
        channel_turn_away(listener);
        log_event("worker_refused", "limit=%u text=\"too many connections, or no memory\"",
                  WORKERS_MAX);
        return;
    }
    channel_open(&connection->channel, listener->loop, UV_NAMED_PIPE, connection->in,
                 sizeof(connection->in), &hooks);
    connection->open = true;
    int result = uv_accept(listener, &connection->channel.stream);
    if (result == 0)
        result = channel_start(&connection->channel);
    if (result != 0)
        end_connection(connection, uv_strerror(result));
}

/* A socket file that nobody listens on is left from a crash. Whatever else there is stays. */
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

struct workers *workers_new(const struct workers_options *options)
{
    struct workers *workers = calloc(1, sizeof(*workers));
    if (workers == NULL)
        return NULL;
    workers->options = *options;
    TAILQ_INIT(&workers->turns);
    TAILQ_INIT(&workers->resting);
    if (uv_timer_init(options->loop, &workers->wake) != 0 ||
        uv_idle_init(options->loop, &workers->busy) != 0)
        UNREACHABLE();
    return workers;
}

/* For this user alone; but a folder that hands its group on (g+s) was made for somebody of that
 * group to call here: workers that run as another user. */
static mode_t mode_of_socket(const char *path)
{
    char folder[sizeof((struct sockaddr_un){0}.sun_path)];
    struct stat stat;
    const char *slash = strrchr(path, '/');
    snprintf(folder, sizeof(folder), "%.*s", slash != NULL ? (int)(slash - path) + 1 : 2,
             slash != NULL ? path : "./");
    return lstat(folder, &stat) == 0 && (stat.st_mode & S_ISGID) != 0 ? 0660 : 0600;
}

int workers_listen(struct workers *workers, const char *path)
{
    if (strlen(path) >= sizeof(workers->path))
        return -ENAMETOOLONG;
    int result = remove_stale(path);
    if (result != 0)
        return result;
    memcpy(workers->path, path, strlen(path) + 1);
    result = uv_pipe_init(workers->options.loop, &workers->listener, 0);
    if (result != 0)
        return result;
    workers->listening = true;
    workers->listener.data = workers;
    result = uv_pipe_bind(&workers->listener, path);
    if (result == 0 && chmod(path, mode_of_socket(path)) != 0)
        result = -errno;
    if (result == 0)
        result = uv_listen((uv_stream_t *)&workers->listener, BACKLOG, on_connection);
    return result;
}

void workers_flush(struct workers *workers)
{
    workers_turn(workers);
    for (uint32_t i = 0; i < WORKERS_MAX && workers->connection[i] != NULL; i++) {
        struct worker_connection *connection = workers->connection[i];
        if (!connection->open || connection->closing)
            continue;
        if (connection->broken)
            end_connection(connection, "no memory");
        else
            channel_flush(&connection->channel);
    }
}

uint32_t workers_connected(const struct workers *workers)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < WORKERS_MAX && workers->connection[i] != NULL; i++)
        count += workers->connection[i]->open && !workers->connection[i]->closing;
    return count;
}

struct workers_measures workers_measures(const struct workers *workers)
{
    return workers->measures;
}

bool workers_idle(const struct workers *workers)
{
    for (uint32_t i = 0; i < WORKERS_MAX && workers->connection[i] != NULL; i++) {
        const struct worker_connection *connection = workers->connection[i];
        if (connection->open &&
            (channel_unsent(&connection->channel) > 0 || connection->calls[false] > 0))
            return false;
    }
    return true;
}

void workers_stop_listening(struct workers *workers)
{
    if (!workers->listening)
        return;
    workers->listening = false;
    uv_close((uv_handle_t *)&workers->listener, NULL); /* libuv removes the file */
}

void workers_close(struct workers *workers)
{
    workers_stop_listening(workers);
    workers_end_rests(workers, UINT64_MAX);
    uv_close((uv_handle_t *)&workers->wake, NULL);
    uv_close((uv_handle_t *)&workers->busy, NULL);
    for (uint32_t i = 0; i < WORKERS_MAX && workers->connection[i] != NULL; i++) {
        if (workers->connection[i]->open)
            end_connection(workers->connection[i], NULL);
    }
}

void workers_free(struct workers *workers)
{
    if (workers == NULL)
        return;
    for (uint32_t i = 0; i < WORKERS_MAX && workers->connection[i] != NULL; i++)
        free(workers->connection[i]);
    free(workers);
}
