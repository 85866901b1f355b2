/* Types the trial of docs/operate/restore.md that needs no container. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#define BACKUP_BETWEEN_WRITES                                                                 \
    "add() { curl -fsS localhost:$P/users -H 'Content-Type: application/json' -d \"$1\"; }; " \
    "add '{\"name\":\"Saved\"}' && "                                                          \
    "\"$ROLLCALL_BIN\"/rollcallctl backup $D/rollcall.backup --socket $N/raft.sock && "       \
    "add '{\"name\":\"Unsaved\"}'"

/* Writes the commands into $D/commands, with the folders and ports of the two stacks. */
#define COMMANDS                                                                     \
    "awk -v RS= '/^    build.release/' \"$ROOT/docs/operate/restore.md\" | sed -E '" \
    "s|build/release|\"$ROLLCALL_BIN\"|; s|deploy/|\"$ROOT\"/&|; "                   \
    "s|rollcall.backup|$D/&|; s|rm -r build/trial|&/node-1|; "                       \
    "s|build/trial|$TRIAL_DIR|g; s|8280|$TRIAL_PORT|' >$D/commands; "

Test(restore_guide, its_trial_brings_back_what_the_backup_holds, .timeout = 120)
{
    struct stack first = stack_start(), trial = stack_prepare_nodes(1);
    char port[16];

    snprintf(port, sizeof port, "%d", trial.port);
    setenv("TRIAL_PORT", port, 1);
    setenv("TRIAL_DIR", trial.dir, 1);
    operator_does(&first, 0, "\"name\":\"Unsaved\"", BACKUP_BETWEEN_WRITES);
    operator_does(&first, 0, "\"name\":\"Saved\"",
                  COMMANDS "bash -e $D/commands >$D/said && cat $D/said && ! grep Unsaved $D/said");
    operator_does(&trial, 1, "front  stopped", "\"$ROOT/deploy/local\" status --dir $D");
    operator_does(&first, 0, "\"name\":\"Unsaved\"", "curl -s localhost:$P/users");
    stack_stop(&trial);
    stack_stop(&first);
}
