/* After an erasure, no file of any node and no new backup has the person. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

/*
 * Shell functions. `holders WORD` lists the files that have the word, as text or in hexadecimal.
 * `renewed I…` waits until these nodes have applied all writes and report no pending erasure.
 */
#define FUNCTIONS                                                                                 \
    "curl() { command curl -H \"$TOKEN\" \"$@\"; }; "                                             \
    "ask() { m=$1 u=$2; shift 2; "                                                                \
    "  curl -fsS -X $m -H 'Content-Type: application/json' localhost:$P$u \"$@\"; }; "            \
    "holders() { grep -rlaiF -e $1 -e $(printf $1 | od -An -tx1 | tr -d ' \\n') $D; }; "          \
    "renewed() { for i; do "                                                                      \
    "  until curl -fs -o /dev/null localhost:$((P + i))/users; do sleep 0.1; done; "              \
    "  until curl -fs localhost:$((P + i))/metrics | grep -qx 'rollcall_erasure_pending 0'; "     \
    "  do sleep 0.1; done; done; }; "                                                             \
    "backup() { " CTL "backup $D/backup --socket $N/raft.sock; }; "                               \
    "plain() { for i; do redis-cli -s $D/node-$i/redis.sock CONFIG SET rdbcompression no; done; " \
    "}; "

static void run(const struct stack *stack, const char *script)
{
    char command[4096];
    cr_assert(snprintf(command, sizeof command, "%s%s", FUNCTIONS, script) < (int)sizeof command);
    operator_does(stack, 0, nullptr, command);
}

/* Writes Quixote by all ways that leave a trace, and Sancho, who stays, into the directory $AT. */
static struct stack start_with_a_person(const char *at)
{
    setenv("ROLLCALL_ERASE_S", "2", 1);
    setenv("AT", at, 1);
    struct stack stack = stack_prepare_nodes(3);
    char token[160];
    operator_draws(&stack, "admin", "root", token);
    setenv("TOKEN", token, 1);
    stack_up(&stack);
    run(&stack, "plain 1 2 3 && ask POST /directories -d '{\"name\":\"acme\"}' && "
                "ask POST /users -d '{\"name\":\"Sancho\",\"email\":\"sancho@example.org\"}'");
    run(&stack,
        "id=$(ask POST $AT/scim/v2/Users -d "
        "'{\"userName\":\"quixote\",\"externalId\":\"quixote-7\","
        "\"name\":{\"familyName\":\"Quixote\"},\"emails\":[{\"value\":\"quixote@example.org\"}]}' "
        "-D - | sed -n 's|^[Ll]ocation: .*/\\([0-9]*\\).*|\\1|p') && echo $id >$D/id && "
        "ask POST $AT/scim/v2/Groups -d '{\"displayName\":\"Knights\","
        "\"members\":[{\"value\":\"'$id'\"}]}' && "
        "ask PATCH $AT/users/$id -H 'Idempotency-Key: k1' -d '{\"name\":\"Don Quixote\"}' && "
        "ask PATCH $AT/users/$id -d '{\"email\":\"don.quixote@example.org\"}' && "
        "ask GET $AT/scim/v2/Users?filter=userName%20eq%20%22quixote%22 | grep quixote-7");
    /* One refusal has the name from its body, and one from the user that its path names. An
     * administrator's failures are not listed, so they are sent with a `write` token. */
    run(&stack, "secret=$(ask POST /tokens -d '{\"name\":\"idp\",\"role\":\"write\"}' | "
                "grep -o 'rcd_[0-9a-f]*') && TOKEN=\"Authorization: Bearer $secret\" && "
                "! ask POST $AT/scim/v2/Users -d '{\"userName\":\"QUIXOTE\"}' && "
                "! ask PATCH $AT/scim/v2/Users/$(cat $D/id) -d '{}' && "
                "until [ $(ask GET $AT/refusals | grep -oi quixote | wc -l) = 2 ]; do "
                "sleep 0.1; done");
    /* The search must find what is there: in each log, in each Redis, and in a backup. */
    run(&stack, "for i in 1 2 3; do until holders quixote | grep node-$i/redis/; do "
                "kill -USR1 $(cat $D/node-$i/raft.pid); sleep 0.2; done; "
                "holders quixote | grep node-$i/wal/ || exit; done; "
                "backup && holders quixote | grep /backup && rm $D/backup");
    return stack;
}

/* A restart of everything shows that the renewed files are enough. */
static void expect_gone(struct stack *stack)
{
    run(stack, "renewed 1 2 3; backup && ! holders quixote && "
               "[ $(holders sancho | grep -c /redis/) -ge 3 ]");
    stack_down(stack);
    stack_up(stack);
    run(stack, "renewed 1 2 3; for i in 1 2 3; do "
               "curl -fs localhost:$((P + i))/users | grep Sancho || exit; done");
    stack_stop(stack);
}

Test(erasure, leaves_a_user_in_no_file, .timeout = 120, .description = "slow")
{
    struct stack stack = start_with_a_person("");
    /* A node that died during a complete snapshot leaves such a key. */
    run(&stack, "key=$(redis-cli -s $N/redis.sock KEYS '*:meta'); "
                "redis-cli -s $N/redis.sock HSET ${key%meta}new:users 1 quixote && "
                "redis-cli -s $D/node-2/redis.sock SAVE && "
                "ask DELETE /users/$(cat $D/id)?erase=true");
    expect_gone(&stack);
}

Test(erasure, leaves_a_deleted_directory_in_no_file, .timeout = 120, .description = "slow")
{
    struct stack stack = start_with_a_person("/directories/acme");
    run(&stack, "ask DELETE $AT?confirm=acme && until backup && ! grep -qai quixote $D/backup; do "
                "sleep 0.1; done");
    expect_gone(&stack);
}

Test(erasure, reaches_a_node_that_was_down, .timeout = 120, .description = "slow")
{
    struct stack stack = start_with_a_person("");
    stack_kill(stack_pid(&stack, "../node-3/raft.pid"));
    run(&stack,
        "until ask DELETE /scim/v2/Users/$(cat $D/id)?erase=true; do sleep 0.1; done; "
        "renewed 1 2; holders quixote | grep node-3/ && ! holders quixote | grep -v node-3/");
    stack_up(&stack);
    expect_gone(&stack);
}

Test(erasure, is_overdue_while_redis_refuses_to_rewrite, .timeout = 120, .description = "slow")
{
    struct stack stack = start_with_a_person("");
    run(&stack, "redis-cli -s $N/redis.sock ACL SETUSER default -bgrewriteaof && "
                "ask DELETE /users/$(cat $D/id)?erase=true && "
                "until curl -fs localhost:$((P + 1))/metrics | "
                "grep '^rollcall_erasure_overdue_seconds [1-9]' && "
                "grep redis_not_renewed.*bgrewriteaof $N/log/raft.log && "
                "grep log_renewed $N/log/raft.log; do sleep 0.1; done; "
                "holders quixote | grep node-1/redis/ && ! holders quixote | grep node-1/wal/ && "
                "redis-cli -s $N/redis.sock ACL SETUSER default +bgrewriteaof");
    expect_gone(&stack);
}

Test(erasure, renews_the_dump_of_a_redis_without_an_append_only_file, .timeout = 120,
     .description = "slow")
{
    struct stack stack = start_with_a_person("");
    run(&stack, "redis-cli -s $N/redis.sock CONFIG SET appendonly no save '3600 1' && "
                "redis-cli -s $N/redis.sock SAVE && rm -r $N/redis/appendonlydir && "
                "holders quixote | grep dump.rdb && ask DELETE /users/$(cat $D/id)?erase=true && "
                "renewed 1 2 3 && ! holders quixote && holders sancho | grep dump.rdb");
    stack_stop(&stack);
}

Test(erasure, renews_a_dump_that_an_earlier_redis_has_left, .timeout = 120, .description = "slow")
{
    struct stack stack = start_with_a_person("");
    run(&stack, "redis-cli -s $N/redis.sock SAVE");
    stack_kill(stack_pid(&stack, "redis.pid"));
    stack_up(&stack);
    run(&stack, "plain 1 && holders quixote | grep dump.rdb && "
                "ask DELETE /users/$(cat $D/id)?erase=true && renewed 1 2 3 && "
                "! holders quixote && ! grep erasure_incomplete $D/node-*/log/raft.log");
    stack_stop(&stack);
}

Test(erasure, reports_the_copies_that_it_cannot_reach, .timeout = 120)
{
    struct stack stack = start_with_a_person("");
    run(&stack, "cli() { redis-cli -s $N/redis.sock \"$@\"; }; "
                "told() { grep erasure_incomplete $D/node-$1/log/raft.log | grep -F \"$2\"; }; "
                "own=$(cli KEYS '*:meta' | cut -d: -f2); "
                "cli EVAL 'for i = 1, 40000 do redis.call(\"SET\", i, i) end' 0; "
                "for key in old:1:users $own:11:new:users $own:2:users; do "
                "cli HSET rollcall:$key 1 quixote; done; "
                "redis-cli -s $D/node-2/redis.sock ACL SETUSER default -scan -bgsave && "
                "ask DELETE /users/$(cat $D/id)?erase=true && renewed 1 2 3 && "
                "told 1 rollcall:old:1: && told 1 rollcall:$own:11: && ! told 1 $own:2: && "
                "told 2 SCAN && told 2 BGSAVE && cli HGET rollcall:old:1:users 1 | grep quixote");
    stack_stop(&stack);
}
