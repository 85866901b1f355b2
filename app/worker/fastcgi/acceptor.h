/* Accepts connections, and pauses while there are too many or descriptors have run out. */
#ifndef ROLLCALL_APP_ACCEPTOR_H
#define ROLLCALL_APP_ACCEPTOR_H

#include "raft/base/attr.h"

#include <uv.h>

struct acceptor {
    /* The caller sets the next three fields. `on_accept` takes ownership of the new socket. */
    int fd;
    void (*on_accept)(struct acceptor *acceptor, int fd);
    unsigned count; /* the number of open connections */

    uv_poll_t poll;
    uv_timer_t pause;
    bool paused, stopped;
};

bool acceptor_is_listening(int fd);
[[nodiscard]] int acceptor_start(struct acceptor *acceptor, uv_loop_t *loop);
/* Call this when a connection has closed. Accepting resumes, unless the acceptor is stopped or is
 * backing off after a failed accept. */
void acceptor_resume(struct acceptor *acceptor);
void acceptor_stop(struct acceptor *acceptor);

#endif
