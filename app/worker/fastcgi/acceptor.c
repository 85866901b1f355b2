#include "app/worker/fastcgi/acceptor.h"

#include "app/worker/fastcgi/fastcgi.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

/* A worker accepts at most this many connections per iteration of its event loop, so that idle
 * workers get the others. */
#define ACCEPTS_PER_TURN 4
/* If the process runs out of file descriptors, it accepts no connections for this long. */
#define ACCEPT_PAUSE_MS 100u

static void pause_accepting(struct acceptor *a)
{
    a->paused = true;
    uv_poll_stop(&a->poll);
}

static void on_accept_pause(uv_timer_t *timer)
{
    acceptor_resume(CONTAINER_OF(timer, struct acceptor, pause));
}

/* Returns true if this error of accept(2) is transient, so that the call can be retried at once. */
static bool is_passing(int error)
{
    return error == ECONNABORTED || error == EINTR || error == EPROTO;
}

static void on_listener(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    struct acceptor *a = CONTAINER_OF(poll, struct acceptor, poll);
    for (unsigned i = 0; i < ACCEPTS_PER_TURN; i++) {
        if (a->count >= FASTCGI_CONNECTIONS_MAX) {
            log_event("connections-full", "count=%u", a->count);
            pause_accepting(a);
            return;
        }
        int fd = accept4(a->fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0) {
            a->on_accept(a, fd);
        } else if (errno == EAGAIN) {
            return;
        } else if (!is_passing(errno)) {
            /* EMFILE, ENFILE, ENOBUFS, ENOMEM: wait for open connections to free resources. */
            log_event("accept-failed", "count=%u text=\"%s\"", a->count, strerror(errno));
            pause_accepting(a);
            uv_timer_start(&a->pause, on_accept_pause, ACCEPT_PAUSE_MS, 0);
            return;
        }
    }
}

void acceptor_resume(struct acceptor *a)
{
    if (!a->paused || a->stopped || uv_is_active((uv_handle_t *)&a->pause))
        return;
    a->paused = false;
    int error = uv_poll_start(&a->poll, UV_READABLE, on_listener);
    assert(error == 0);
}

bool acceptor_is_listening(int fd)
{
    int listening = 0;
    socklen_t size = sizeof(listening);
    return getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listening, &size) == 0 && listening != 0;
}

int acceptor_start(struct acceptor *a, uv_loop_t *loop)
{
    int error = uv_poll_init(loop, &a->poll, a->fd);
    if (error != 0)
        return error;
    error = uv_timer_init(loop, &a->pause);
    assert(error == 0);
    a->paused = true;
    acceptor_resume(a);
    return 0;
}

void acceptor_stop(struct acceptor *a)
{
    a->stopped = true;
    uv_timer_stop(&a->pause);
    uv_close((uv_handle_t *)&a->poll, nullptr);
}
