/*
 * The child process that carries out one run. It has limited memory and no connection to the node,
 * and is killed when the daemon exits.
 */
#ifndef ROLLCALL_APP_CONNECTOR_DAEMON_CHILD_H
#define ROLLCALL_APP_CONNECTOR_DAEMON_CHILD_H

#include "app/shared/daemon_options.h"
#include "app/connector/google/google.h"

#include <sys/types.h>

/* Returns the child's pid, or 0 if fork fails. The caller reaps the child. */
pid_t daemon_child_start(const struct daemon_options *options, struct google_job job);

#endif
