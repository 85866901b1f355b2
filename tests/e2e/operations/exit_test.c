/* How the programs end when they cannot do their work: the exit code, and the message. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define SOCKET    " --socket $N/raft.sock"
#define NODE      "\"$ROLLCALL_BIN/rollcall-node\" --dir $N/wal --redis $N/redis.sock" SOCKET " "
#define STOP_NODE "kill $(cat $N/raft.pid); while [ -e $N/raft.pid ]; do sleep 0.02; done"
/* Opens descriptor 4 on a pipe without a reader. */
#define BROKEN_PIPE "rm -f $D/pipe; mkfifo $D/pipe; exec 3<>$D/pipe 4>$D/pipe 3<&-; "
/* A signal that the test's process ignores would be ignored by its children, too. */
#define SIGNALS "env --default-signal "

/* The command ends with this code and text, and the node's unit restarts it only after code 1. */
static void node_ends(const struct stack *stack, int code, const char *text, const char *command)
{
    char prevented[160];
    operator_does(stack, code, text, command);
    snprintf(prevented, sizeof prevented,
             "grep '^RestartPreventExitStatus=' \"$ROOT/deploy/units/rollcall-node.service\" | "
             "grep -qw %d",
             code);
    operator_does(stack, code == 1, nullptr, prevented);
}

Test(exit, a_node_is_restarted_only_if_that_can_help, .timeout = 120)
{
    struct stack stack = stack_start();

    operator_enrols(stack.port, 1, 3);
    node_ends(&stack, 1, "in use by another process", NODE);
    node_ends(&stack, 1, "another process listens there", NODE "--dir $D/other --id 2");
    operator_does(&stack, 0, nullptr, STOP_NODE "; echo text >$D/file");
    node_ends(&stack, 2, "--id", NODE "--id none");
    node_ends(&stack, 3, "belongs to another node", NODE "--id 2");
    node_ends(&stack, 3, "Not a directory", NODE "--dir $D/file");
    node_ends(&stack, 3, "does not hold a process id", NODE "--pid-file $D/file");
    node_ends(&stack, 3, "cannot be restored",
              "mkdir -m 700 $D/new; cp $D/file $D/new/restore; " NODE "--dir $D/new");
    node_ends(&stack, 3, "another file has this name", NODE "--socket $D/file");
    operator_does(&stack, 1, "file=\"a \\\"b\" dir=", CTL "recover 'a \"b' --dir $N/wal");
    node_ends(&stack, 3, "hardstate", "rm $N/wal/hardstate; " NODE);
    stack_stop(&stack);
}

/* A restored log begins after a snapshot. */
Test(exit, a_node_whose_snapshot_is_missing_is_not_restarted, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, nullptr,
                  CTL "backup $D/file" SOCKET " && " CTL
                      "restore $D/file --dir $D/new --cluster new");
    operator_does(&stack, 0, nullptr,
                  NODE "--dir $D/new --cluster new --socket $D/new.sock & until " CTL
                       "status --socket $D/new.sock; do sleep 0.05; done; kill $!; wait $! && "
                       "redis-cli -s $N/redis.sock flushall");
    node_ends(&stack, 3, "event=refused", NODE "--dir $D/new --cluster new --socket $D/new.sock");
    stack_stop(&stack);
}

Test(exit, a_file_size_limit_or_a_closed_pipe_is_an_error_and_no_signal, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();

    operator_enrols(stack.port, 1, 3);
    operator_does(&stack, 1, "File too large; nothing was written",
                  "set -o pipefail; mkdir $D/out; (ulimit -f 0; exec " SIGNALS CTL
                  "backup $D/out/file" SOCKET ") 2>&1 | cat");
    operator_does(&stack, 0, nullptr, "rmdir $D/out");
    operator_does(&stack, 1, "Broken pipe", BROKEN_PIPE SIGNALS CTL "backup -" SOCKET " >&4");
    operator_does(&stack, 1, "Broken pipe", BROKEN_PIPE SIGNALS CTL "export -" SOCKET " >&4");
    operator_does(&stack, 1, "standard output: Broken pipe",
                  BROKEN_PIPE SIGNALS CTL "status" SOCKET " >&4");
    operator_does(&stack, 2, nullptr,
                  BROKEN_PIPE SIGNALS "\"$ROLLCALL_BIN/rollcall-node\" --id none 2>&4");
    operator_does(&stack, 2, nullptr,
                  BROKEN_PIPE SIGNALS "\"$ROLLCALL_BIN/rollcall-app\" --unknown 2>&4");
    stack_stop(&stack);
}
