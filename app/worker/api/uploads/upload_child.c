#include "app/worker/api/uploads/upload_child.h"

#include "app/worker/api/uploads/upload_report.h"
#include "app/worker/http/exchange.h"
#include "raft/base/json.h"
#include "raft/sys/file.h"
#include "raft/sys/log.h"
#include "raft/sys/settings.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STATUS_DIGITS      3u
#define OUTPUT_BYTES_FIRST (16u << 10)
#define OUTPUT_BYTES_MAX   ((4u << 20) + 64u) /* the object, its status and the line of the run */
/* A child gives itself an hour to write. This ends one whose own alarm has failed. */
#define WRITING_MS_MAX (UINT64_C(62) * 60 * 1000)

struct upload_child {
    LIST_ENTRY(upload_child) link;
    struct service *service;
    char directory[DIRECTORY_NAME_BYTES_MAX + 1]; /* empty for `default` */
    struct upload_slot slot;
    bool is_unattended;
    struct exchange *exchange; /* nullptr if nobody waits for the answer any more */
    void (*on_answer)(struct exchange *x, unsigned status, struct bytes object);

    uv_process_t process;
    uv_pipe_t pipe;
    uv_timer_t deadline;
    unsigned open_handles; /* The child is freed when the last of these three is closed. */
    bool has_exited, has_output_ended;

    uint8_t *output; /* owned: what the child has printed so far */
    size_t output_len, output_capacity;

    /* These are set when the output has ended. */
    uint64_t run;        /* 0 if the child has begun none */
    unsigned status;     /* 0 if it gave no valid answer */
    struct bytes object; /* in `output` */
};

static struct {
    const char *connector, *edge_socket;
    LIST_HEAD(, upload_child) living;
    void (*on_stopped)(struct service *service); /* not nullptr once the worker is stopping */
} children;

void upload_child_configure(const char *connector, const char *edge_socket)
{
    children.connector = connector;
    children.edge_socket = edge_socket;
}

bool upload_child_is_configured(void)
{
    return children.connector != nullptr && children.edge_socket != nullptr;
}

bool upload_child_is_stopping(void)
{
    return children.on_stopped != nullptr;
}

/* --- the end of a child ----------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle)
{
    struct upload_child *child = handle->data;
    if (--child->open_handles > 0)
        return;
    free(child->output);
    free(child);
}

static void close_handles(struct upload_child *child)
{
    child->process.data = child->pipe.data = child->deadline.data = child;
    child->open_handles = 3;
    uv_close((uv_handle_t *)&child->process, on_closed);
    uv_close((uv_handle_t *)&child->pipe, on_closed);
    uv_close((uv_handle_t *)&child->deadline, on_closed);
}

static void pass_answer_on(struct upload_child *child)
{
    struct exchange *x = child->exchange;
    child->exchange = nullptr;
    if (x != nullptr)
        child->on_answer(x, child->status, child->object);
}

static void finish(void *context, bool is_reported)
{
    struct upload_child *child = context;
    /* A refusal has raised no warning then, so the job gets a 504, after which it tries again. */
    if (!is_reported && child->run == 0)
        child->status = 0;
    upload_slots_give_back(child->slot);
    pass_answer_on(child);
    LIST_REMOVE(child, link);
    close_handles(child);
    if (children.on_stopped != nullptr && LIST_EMPTY(&children.living))
        children.on_stopped(child->service);
}

/* The exit and the end of the output may be noticed in either order. */
static void finish_if_ended(struct upload_child *child)
{
    if (!child->has_exited || !child->has_output_ended)
        return;
    (void)uv_timer_stop(&child->deadline);
    struct bytes directory = bytes_of_text(child->directory);
    struct upload_listener listener = {finish, child};
    if (child->run != 0) {
        if (upload_report_failure(child->service, directory, child->run, listener) == nullptr)
            finish(child, false);
    } else if (child->is_unattended && child->status != 429 && child->status != 503) {
        if (upload_report_refusal(child->service, directory, child->status, listener) == nullptr)
            finish(child, false);
    } else {
        finish(child, true);
    }
}

static void on_process_exit(uv_process_t *process, int64_t status, int signal)
{
    struct upload_child *child = CONTAINER_OF(process, struct upload_child, process);
    log_event("upload-ended", "directory=%s child=%d status=%" PRId64 " signal=%d",
              child->directory[0] != '\0' ? child->directory : DIRECTORY_DEFAULT, process->pid,
              status, signal);
    child->has_exited = true;
    finish_if_ended(child);
}

static void kill_child(struct upload_child *child, const char *why)
{
    if (child->has_exited) /* Its process id may belong to another process by now. */
        return;
    log_event("upload-killed", "child=%d text=\"%s\"", child->process.pid, why);
    (void)uv_process_kill(&child->process, SIGKILL);
}

/* --- its output ------------------------------------------------------------------------------- */

static bool is_object_with_fields(struct bytes text)
{
    struct reader in = reader_of(text);
    struct json_member first;
    return bytes_begin(text, "{") && json_check(text, &(struct json_error){0}) == 0 &&
           json_open_object(&in) && json_next_member(&in, &first);
}

static void parse_output(struct upload_child *child)
{
    struct bytes rest = bytes_of(child->output, child->output_len);
    const uint8_t *line_end = memchr(rest.at, '\n', rest.len);
    if (bytes_begin(rest, "run ") && line_end != nullptr) {
        struct bytes line = bytes_of(rest.at, (size_t)(line_end - rest.at));
        struct reader number = reader_of(bytes_from(line, strlen("run ")));
        child->run = json_get_u64(&number);
        rest = bytes_from(rest, line.len + 1);
    }
    if (rest.len < STATUS_DIGITS)
        return;
    struct reader digits = reader_of(bytes_of(rest.at, STATUS_DIGITS));
    uint64_t status = json_get_u64(&digits);
    child->object = bytes_from(rest, STATUS_DIGITS);
    if (reader_done(&digits) && is_object_with_fields(child->object))
        child->status = (unsigned)status;
}

static void on_deadline(uv_timer_t *timer);

static void end_output(struct upload_child *child)
{
    (void)uv_read_stop((uv_stream_t *)&child->pipe);
    child->has_output_ended = true;
    parse_output(child);
    if (child->status == 202) {
        (void)uv_timer_start(&child->deadline, on_deadline, WRITING_MS_MAX, 0);
        pass_answer_on(child);
    }
    finish_if_ended(child);
}

static void on_deadline(uv_timer_t *timer)
{
    struct upload_child *child = CONTAINER_OF(timer, struct upload_child, deadline);
    kill_child(child, "it took too long");
    if (!child->has_output_ended)
        end_output(child);
}

/* If the buffer cannot grow, it offers no room, and libuv calls on_output with UV_ENOBUFS. */
static void on_room_wanted(uv_handle_t *pipe, size_t wanted, uv_buf_t *ret_buffer)
{
    struct upload_child *child = CONTAINER_OF((uv_pipe_t *)pipe, struct upload_child, pipe);
    (void)wanted;
    if (child->output_len == child->output_capacity) {
        size_t capacity = 2 * child->output_capacity;
        capacity = capacity < OUTPUT_BYTES_MAX ? capacity : OUTPUT_BYTES_MAX;
        uint8_t *grown = realloc(child->output, capacity);
        if (grown != nullptr) {
            child->output = grown;
            child->output_capacity = capacity;
        }
    }
    *ret_buffer = uv_buf_init((char *)child->output + child->output_len,
                              (unsigned)(child->output_capacity - child->output_len));
}

static void on_output(uv_stream_t *pipe, ssize_t got, const uv_buf_t *buffer)
{
    struct upload_child *child = CONTAINER_OF((uv_pipe_t *)pipe, struct upload_child, pipe);
    (void)buffer;
    if (got >= 0) {
        child->output_len += (size_t)got;
        return;
    }
    if (got != UV_EOF)
        kill_child(child, "its output is too long, or cannot be read");
    end_output(child);
}

/* --- its start -------------------------------------------------------------------------------- */

/* Returns the reading end of a pipe that holds the token and then ends, or -errno. */
static int pipe_of_token(struct bytes token)
{
    int ends[2];
    if (token.len > PIPE_BUF) /* A longer write could block. */
        return -E2BIG;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return -errno;
    int error = file_write(ends[1], token);
    close(ends[1]);
    if (error != 0)
        close(ends[0]);
    return error != 0 ? error : ends[0];
}

static int spawn(struct upload_child *child, const struct upload_order *order, int token_pipe)
{
    char to[64 + DIRECTORY_NAME_BYTES_MAX], socket[16 + SETTINGS_SOCKET_BYTES_MAX];
    snprintf(to, sizeof(to), "--to=http://localhost%s%s/scim/v2",
             child->directory[0] != '\0' ? "/directories/" : "", child->directory);
    snprintf(socket, sizeof(socket), "--socket=%s", children.edge_socket);
    char *arguments[4 + 1 + UPLOAD_QUERY_PARAMETERS_MAX + 1] = {(char *)children.connector,
                                                                (char *)"file", to, socket};
    size_t count = 4;
    if (order->is_preview)
        arguments[count++] = (char *)"--preview";
    for (unsigned i = 0; i < order->query->count; i++)
        arguments[count++] = order->query->options[i];

    char *environment[] = {nullptr};
    uv_stdio_container_t streams[] = {
        {UV_INHERIT_FD, .data.fd = order->file},
        {UV_CREATE_PIPE | UV_WRITABLE_PIPE, .data.stream = (uv_stream_t *)&child->pipe},
        {UV_INHERIT_FD, .data.fd = STDERR_FILENO},
        {UV_INHERIT_FD, .data.fd = token_pipe},
    };
    const uv_process_options_t options = {.exit_cb = on_process_exit,
                                          .file = children.connector,
                                          .args = arguments,
                                          .env = environment,
                                          .stdio_count = ARRAY_LEN(streams),
                                          .stdio = streams};
    return uv_spawn(child->service->loop, &child->process, &options);
}

/* Returns nullptr if there is no memory. */
static struct upload_child *child_new(struct service *service, const struct upload_order *order)
{
    struct upload_child *child = malloc(sizeof(*child));
    uint8_t *output = malloc(OUTPUT_BYTES_FIRST);
    if (child == nullptr || output == nullptr) {
        free(child);
        free(output);
        return nullptr;
    }
    *child = (struct upload_child){.service = service,
                                   .slot = order->slot,
                                   .is_unattended = exchange_is_unattended_file(order->exchange),
                                   .exchange = order->exchange,
                                   .on_answer = order->on_answer,
                                   .output = output,
                                   .output_capacity = OUTPUT_BYTES_FIRST};
    struct writer name = writer_of(child->directory, DIRECTORY_NAME_BYTES_MAX);
    put_raw(&name, order->directory);
    (void)uv_pipe_init(service->loop, &child->pipe, 0);
    (void)uv_timer_init(service->loop, &child->deadline);
    return child;
}

int upload_child_start(struct service *service, const struct upload_order *order,
                       struct upload_child **ret_child)
{
    if (upload_child_is_stopping())
        return -ECANCELED;
    int token_pipe = pipe_of_token(order->token);
    if (token_pipe < 0)
        return token_pipe;
    struct upload_child *child = child_new(service, order);
    int error = child != nullptr ? spawn(child, order, token_pipe) : -ENOMEM;
    close(token_pipe);
    if (error != 0) {
        log_event("upload-not-started", "program=%s text=\"%s\"", children.connector,
                  uv_strerror(error));
        if (child != nullptr)
            close_handles(child);
        return error;
    }
    uint64_t now_ms = uv_now(service->loop);
    (void)uv_timer_start(&child->deadline, on_deadline,
                         order->answer_by_ms > now_ms ? order->answer_by_ms - now_ms : 0, 0);
    (void)uv_read_start((uv_stream_t *)&child->pipe, on_room_wanted, on_output);
    LIST_INSERT_HEAD(&children.living, child, link);
    *ret_child = child;
    return 0;
}

void upload_child_abandon(struct upload_child *child)
{
    child->exchange = nullptr;
}

void upload_child_stop_all(struct service *service, void (*on_stopped)(struct service *service))
{
    children.on_stopped = on_stopped;
    if (LIST_EMPTY(&children.living))
        on_stopped(service);
    for (struct upload_child *child = LIST_FIRST(&children.living); child != nullptr;
         child = LIST_NEXT(child, link))
        kill_child(child, "the worker is stopping");
}
