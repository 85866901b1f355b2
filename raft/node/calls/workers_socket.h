/*
 * The Unix socket on which the node accepts the workers' calls. It passes frames to workers.h, and
 * sends the answers once per turn of the event loop. Reading pauses while a worker does not read
 * its answers. A worker that breaks the protocol is disconnected.
 */
#ifndef ROLLCALL_NODE_WORKERS_SOCKET_H
#define ROLLCALL_NODE_WORKERS_SOCKET_H

#include "raft/node/calls/workers.h"

#include <sys/queue.h>
#include <uv.h>

struct workers_socket {
    struct workers *workers;
    uv_pipe_t listener;
    bool listening;
    uv_idle_t busy;  /* keeps the loop turning while there is work */
    uv_timer_t wake; /* wakes the loop when work is due */
    LIST_HEAD(, worker_stream) streams;
};

void workers_socket_open(struct workers_socket *server, uv_loop_t *loop, struct workers *workers);
/* Listens on `path`, replacing a socket file that a dead process left. Returns 0 or -errno. */
[[nodiscard]] int workers_socket_listen(struct workers_socket *server, const char *path);
/* Runs workers_turn, and sends the buffered answers. */
void workers_socket_flush(struct workers_socket *server);
/* Returns true if workers_idle() is true, and nothing waits to be sent. */
bool workers_socket_idle(const struct workers_socket *server);
/* Takes no more connections, and removes the socket's file. */
void workers_socket_stop(struct workers_socket *server);
/* Ends all connections. The struct must stay allocated until the event loop has ended. */
void workers_socket_close(struct workers_socket *server);

#endif
