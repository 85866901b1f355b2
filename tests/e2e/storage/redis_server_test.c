/* A real Redis as others run it: with a restricted user, or reconfigured while it serves. */
#include "raft/redis/snapshots.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#define CLI "redis-cli -s $N/redis.sock "

/* In shell: requests a snapshot, waits for its result in the node's log, and prints that line. */
#define REQUEST "seen=$(wc -l <$N/log/raft.log); kill -USR1 $(cat $N/raft.pid); "
#define RESULT(events)                                                                            \
    "until tail -n +$((seen + 1)) $N/log/raft.log | grep -m 1 -E 'event=snapshot_(" events ")'; " \
    "do sleep 0.05; done"
#define SNAPSHOT REQUEST RESULT("done|failed")

Test(redis_server, needs_only_the_acl_rules_that_the_node_names, .timeout = 120)
{
    struct stack stack = stack_start();
    char password_file[96];

    operator_does(&stack, 0, "OK",
                  "echo secret >$D/password; " CLI
                  "ACL SETUSER rollcall on '>secret' '~*' +@all -@dangerous");
    snprintf(password_file, sizeof password_file, "%s/password", stack.dir);
    setenv("ROLLCALL_REDIS_USER", "rollcall", 1);
    setenv("ROLLCALL_REDIS_PASSWORD_FILE", password_file, 1);
    stack_kill(stack_pid(&stack, "raft.pid"));
    stack_up(&stack);
    operator_enrols(stack.port, 1, 3);
    operator_does(&stack, 0, "needs " SNAPSHOTS_ACL "\"", SNAPSHOT);

    /* A complete snapshot, a difference with a deletion, a refused one, a dump, and a load. */
    setenv("RULES", SNAPSHOTS_ACL, 1);
    operator_does(&stack, 0, "snapshot_done kind=full",
                  "set -f; seen=$(wc -l <$N/log/raft.log); " CLI
                  "ACL SETUSER rollcall reset on '>secret' $RULES | grep OK && " RESULT("done"));
    operator_does(&stack, 0, "snapshot_done kind=incremental",
                  CLI "ACL LOG RESET; curl -fsX DELETE localhost:$P/users/2 && " SNAPSHOT);
    operator_does(&stack, 0, "OOM", CLI "CONFIG SET maxmemory 1; " SNAPSHOT);
    operator_does(&stack, 0, "snapshot_done",
                  "seen=$(wc -l <$N/log/raft.log); " CLI
                  "CONFIG SET appendonly no save '3600 1' maxmemory 0; " RESULT("done"));
    stack_kill(stack_pid(&stack, "raft.pid"));
    stack_up(&stack);
    operator_does(&stack, 0, "users=2",
                  "ls $N/redis/dump.rdb && grep snapshot_loaded $N/log/raft.log | tail -n 1");
    operator_does(&stack, 1, nullptr, CLI "ACL LOG | grep .");
    stack_stop(&stack);
}

#define KILL_REWRITE "kill -KILL $(pgrep -P $(cat $N/redis.pid)); "

Test(redis_server, holds_no_snapshot_that_counts_before_its_first_rewrite_ends, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();

    operator_enrols(stack.port, 1, 1);
    operator_does(&stack, 0, "snapshot_done", SNAPSHOT);
    operator_does(&stack, 0, "OK",
                  CLI "CONFIG SET appendonly no; rm -r $N/redis/appendonlydir; " CLI
                      "CONFIG SET rdb-key-save-delay 100000000 appendonly yes");
    operator_enrols(stack.port, 2, 2);
    operator_does(&stack, 0, "append-only file",
                  REQUEST "until " CLI "HGET rollcall:rollcall:1:meta users | grep -x 2; "
                          "do sleep 0.05; done; " KILL_REWRITE RESULT("done|failed"));
    operator_does(&stack, 0, "snapshot_done",
                  "seen=$(wc -l <$N/log/raft.log); " CLI
                  "CONFIG SET rdb-key-save-delay 0; " KILL_REWRITE RESULT("done"));
    stack_kill(stack_pid(&stack, "raft.pid"));
    stack_kill(stack_pid(&stack, "redis.pid"));
    stack_up(&stack);
    operator_does(&stack, 0, "users=2", "grep snapshot_loaded $N/log/raft.log");
    stack_stop(&stack);
}

/* USR1 ends the child as BGSAVE CANCEL does, which Redis 7 lacks. */
Test(redis_server, holds_no_snapshot_that_counts_if_its_dumps_are_cancelled, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();

    operator_enrols(stack.port, 1, 1);
    operator_does(&stack, 0, "snapshot_done",
                  CLI "CONFIG SET appendonly no save '3600 1'; " SNAPSHOT);
    operator_enrols(stack.port, 2, 2);
    operator_does(&stack, 0, "it was cancelled",
                  CLI "CONFIG SET rdb-key-save-delay 100000000; "
                      "while :; do child=$(pgrep -P $(cat $N/redis.pid)) && kill -USR1 $child; "
                      "sleep 0.05; done >/dev/null 2>&1 & " SNAPSHOT "; " CLI
                      "CONFIG SET rdb-key-save-delay 0; kill $!");
    stack_stop(&stack);
}

/* Redis takes the snapshot and returns it to a load, but cannot say that it is on its disk. */
Test(redis_server, must_confirm_a_restored_snapshot_before_the_backup_is_removed, .timeout = 120)
{
    struct stack stack = stack_prepare();

    setenv("ROLLCALL_CLUSTER", "restored", 1);
    operator_does(
        &stack, 0, "OK",
        CTL
        "restore \"$ROOT/tests/formats/0.2/backup\" --ignore-clock --dir $N/wal --cluster restored "
        "&& mkdir -p $N/redis $N/log && \"$ROOT/deploy/node\" redis --dir $N && " CLI
        "ACL SETUSER default -waitaof; " CLI "CONFIG SET appendfsync everysec");
    operator_does(
        &stack, 0, nullptr,
        "\"$ROOT/deploy/local\" up --nodes 1 --dir $D --port $P >$D/up.log 2>&1 & "
        "until grep -qs event=restored $N/log/raft.log || " CLI
        "INFO commandstats | grep -E 'exec:calls=([2-9]|[0-9]{2})'; do sleep 0.05; done; "
        "! grep event=restored $N/log/raft.log && " CLI
        "CONFIG SET appendfsync always && wait $! && grep event=restored $N/log/raft.log");
    stack_stop(&stack);
}
