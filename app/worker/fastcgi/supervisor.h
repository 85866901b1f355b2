/*
 * The parent of the workers. It restarts workers that die, which spawn-fcgi does not do. The parent
 * keeps the listening socket open, so that connections wait in its backlog while a worker is being
 * replaced, and none is refused.
 *
 *   - A dead worker is replaced at once. If it keeps dying soon after its start, there is a pause
 *     first, which doubles up to two seconds.
 *   - SIGTERM, SIGINT or SIGQUIT: the workers are asked to stop. They are killed if they still run
 *     a second and a half after their own deadline.
 *   - SIGHUP: the parent reads the tokens again, and tells the workers to do the same.
 *   - Other signals that would end it are ignored, and logged.
 *   - The workers die with their parent, however it dies.
 *   - If a service manager watches (raft/sys/notify.h), the parent reports to it. A worker whose
 *     loop does not run for that time is killed and replaced.
 */
#ifndef ROLLCALL_APP_SUPERVISOR_H
#define ROLLCALL_APP_SUPERVISOR_H

#include "app/worker/fastcgi/counts.h"
#include "app/shared/options.h"

#include <signal.h>

/*
 * What the processes do. `run`: the whole life of a worker; returns the exit status of the process.
 * It continues the counts of its predecessor in `slot`. `reload`: called on SIGHUP, first in the
 * parent; 0 if the workers should reload, too.
 */
struct supervised {
    int (*run)(const struct options *options, struct counts *counts, unsigned slot);
    int (*reload)(void);
};

/*
 * Runs `worker` in options->workers processes, or in this one if that is 0. Returns the exit status
 * of the process; children exit without returning. The pid file names the
 * workers; it is replaced atomically, and removed at the end. A worker begins with the signals of
 * supervisor_signals blocked, and unblocks them when it is ready.
 */
int supervisor_run(const struct options *options, const struct supervised *worker);

/* All signals that end a process by default, and SIGCHLD. */
void supervisor_signals(sigset_t *ret_signals);
/* Logs that this signal is ignored. */
void supervisor_ignored(int signal);

#endif
