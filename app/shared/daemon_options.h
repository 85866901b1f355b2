/* The settings of `rollcall-connector google`, shared with `rollcallctl setup --check`. */
#ifndef ROLLCALL_SHARED_DAEMON_OPTIONS_H
#define ROLLCALL_SHARED_DAEMON_OPTIONS_H

#include "raft/sys/settings.h"

#define DAEMON_RUNS_MAX 256u

struct daemon_options {
    const char *node, *edge;
    /* These have no default, so settings_read leaves them unchanged if they are not given. */
    const char *key_file, *api;
    uint32_t runs, run_s, run_mb;
    bool off;
};

extern const struct settings daemon_options_settings;

#endif
