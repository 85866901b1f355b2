/*
 * The end of a node, however it came to it: nobody new may call, what waits is answered, and then
 * all handles are closed, which ends the loop.
 */
#include "raft/node/node.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"
#include "raft/sys/message.h"
#include "raft/sys/notify.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

/* How long a stop waits for what is under way. */
#define STOP_WAIT_MS 5000u
/*
 * How long it waits for lists and backups to be read. Their readers set the pace, and meanwhile the
 * workers hold all new requests for the next start, which must come within their deadline of 5 s.
 */
#define STOP_READERS_MS 1000u
/* How long it waits for a snapshot (replica_stop). The same deadline applies. */
#define STOP_SAVE_MS 3000u

void node_stop(struct node *node, int status)
{
    if (node->phase == NODE_STOPPING)
        return;
    log_event("stopping", "exit=%d", status);
    notify_manager("STOPPING=1\nSTATUS=stopping");
    node->phase = NODE_STOPPING;
    node->exit_code = status;
    node->stop_ms = clock_ms();
    if (node->workers != nullptr)
        workers_socket_stop(&node->socket);
    if (node->replica != nullptr)
        replica_stop(node->replica);
}

static void close_handles(struct node *node)
{
    if (node->workers != nullptr)
        workers_socket_close(&node->socket);
    peers_close(node->peers);
    join_stop(node->join);
    if (node->redis != nullptr)
        redis_close(node->redis);
    runner_threads_close(&node->runner);
    uv_close((uv_handle_t *)&node->prepare, nullptr);
    uv_close((uv_handle_t *)&node->check, nullptr);
    uv_close((uv_handle_t *)&node->timer, nullptr);
    for (int number = 1; number < SIGNALS_MAX; number++) {
        if (node->signals[number].data != nullptr)
            uv_close((uv_handle_t *)&node->signals[number], nullptr);
    }
}

void node_stop_when_idle(struct node *node)
{
    bool started = node->replica != nullptr && replica_fsm(node->replica) != nullptr;
    uint64_t waited_ms = clock_ms() - node->stop_ms;
    bool busy = runner_threads_busy(&node->runner) || (started && replica_busy(node->replica)) ||
                (node->workers != nullptr && !workers_socket_idle(&node->socket) &&
                 waited_ms < STOP_READERS_MS);
    bool saving = started && replica_awaits_save(node->replica) && redis_connected(node->redis) &&
                  waited_ms < STOP_SAVE_MS;
    if ((busy || saving) && waited_ms < STOP_WAIT_MS)
        return;
    if (!uv_is_closing((uv_handle_t *)&node->check))
        close_handles(node);
}

int node_exit_code(int error)
{
    static const int lasting[] = {
        EBADMSG,  EPROTONOSUPPORT, ESTALE,       EXDEV,   ENOBUFS, /* the log, snapshot or backup */
        EINVAL,   EACCES,          EPERM,        ENOTDIR, EISDIR,
        ENOTSOCK, ELOOP,           ENAMETOOLONG, /* options, paths */
    };
    for (size_t i = 0; i < ARRAY_LEN(lasting); i++) {
        if (error == -lasting[i])
            return NODE_EXIT_REFUSED;
    }
    return 1;
}

void node_fail_start(struct node *node, int error, const char *format, ...)
{
    char text[700];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    log_event("refused", "text=\"%s\"", text);
    message_error("rollcall-node: cannot start: %s\n", text);
    node_stop(node, node_exit_code(error));
}
