#include "app/shared/daemon_options.h"

#define AT(member) offsetof(struct daemon_options, member)

static const struct setting rows[] = {
    {"node", "PATH", "ROLLCALL_NODE", "/run/rollcall/raft.sock", SETTING_TEXT, AT(node), 1,
     SETTINGS_SOCKET_BYTES_MAX, "the node's unix socket"},
    {"edge", "PATH", nullptr, "/run/rollcall-edge/front.sock", SETTING_TEXT, AT(edge), 1,
     SETTINGS_SOCKET_BYTES_MAX, "the unix socket of this host's nginx"},
    {"key-file", "FILE", "ROLLCALL_GOOGLE_KEY_FILE", nullptr, SETTING_TEXT, AT(key_file), 1, 4000,
     "the JSON key of the installation's service account"},
    {"api", "URL", "ROLLCALL_GOOGLE_API", nullptr, SETTING_TEXT, AT(api), 1, 200,
     "replaces https://admin.googleapis.com"},
    {"runs", "N", "ROLLCALL_GOOGLE_RUNS", "64", SETTING_U32, AT(runs), 2, DAEMON_RUNS_MAX,
     "the most runs at once; scheduled runs take at most half"},
    {"run-s", "SECONDS", "ROLLCALL_GOOGLE_RUN_S", "3600", SETTING_U32, AT(run_s), 1, 86400,
     "a run fails if it takes longer"},
    {"run-mb", "MIB", "ROLLCALL_GOOGLE_RUN_MB", "1024", SETTING_U32, AT(run_mb), 16, 65536,
     "a run fails if it needs more memory"},
    {"off", nullptr, nullptr, nullptr, SETTING_YES_NO, AT(off), 0, 0,
     "only tell the cluster that its hosts have no key any more"},
};

const struct settings daemon_options_settings = {
    .program = "rollcall-connector",
    .usage = "rollcall-connector: reads all connected Google Workspaces while the local "
             "rollcall-node leads,\nand otherwise those whose run is a minute late\n\n"
             "usage: rollcall-connector google [OPTION]…\n",
    .notes = "Each run is a process of its own. On SIGTERM, SIGINT and SIGQUIT all of them end.\n",
    .row = rows,
    .rows = ARRAY_LEN(rows),
};
