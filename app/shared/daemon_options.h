/* The settings of `rollcall-connector google`. `rollcallctl setup --check` knows them too. */
#ifndef ROLLCALL_SHARED_DAEMON_OPTIONS_H
#define ROLLCALL_SHARED_DAEMON_OPTIONS_H

#include "raft/sys/settings.h"

#define DAEMON_RUNS_MAX 256u

struct daemon_options {
    const char *node, *edge;
    const char *key_file, *api; /* If these options are not given, the caller's values stay. */
    uint32_t runs, run_s, run_mb;
    bool off;
};

extern const struct settings daemon_options_settings;

#endif
