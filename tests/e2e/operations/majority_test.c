/* Hosts that cannot serve say so: after a majority came back empty, and after a removal. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#define LOCAL "\"$ROOT/deploy/local\" "
#define NODE  "\"$ROOT/deploy/node\" "
#define POST(node)                                                                    \
    "curl -si 127.0.0.1:$((P + " node "))/users -H 'Content-Type: application/json' " \
    "-d '{\"name\":\"New\",\"email\":\"new@example.org\"}'"

/* Node 1 misses five users. Nodes 2 and 3 then start empty, with `option`. */
static void lose_majority_and_recover(const char *option, const char *reporters)
{
    struct stack stack = stack_start_nodes(3);
    operator_enrols(stack.port, 1, 5);
    char *users = operator_lists(stack.port);
    operator_expects(&stack, users);
    operator_does(&stack, 0, nullptr,
                  "tr '\\0' '\\n' </proc/$(cat $N/raft.pid)/cmdline | grep ^1= >$D/list && " NODE
                  "down --dir $N");
    operator_enrols(stack.port + 2, 6, 10);
    setenv("OPTION", option, 1);
    setenv("REPORTERS", reporters, 1);
    operator_does(&stack, 0, nullptr,
                  LOCAL
                  "down --dir $D && rm -rf $D/node-[23] && for I in 1 2 3; do "
                  "set -- --cluster $(cat $D/list); "
                  "[ $I = 1 ] || [ $OPTION = $1 ] || set -- --join $(sed 's/.=//g' $D/list); " NODE
                  "up --id $I --dir $D/node-$I --http 127.0.0.1:$((P + I)) "
                  "--raft $(cut -d, -f$I $D/list | cut -c3-) \"$@\" >$D/up-$I 2>&1 & done");
    operator_does(&stack, 0, nullptr,
                  "for I in $REPORTERS; do H=127.0.0.1:$((P + I)); "
                  "until curl -s $H/readyz | grep 'voters came back empty' && "
                  "curl -s $H/metrics | grep '^rollcall_raft_majority_empty 1' && "
                  "grep event=majority_empty $D/node-$I/log/raft.log; do sleep 0.1; done; done");
    operator_does(&stack, 0, "HTTP/1.1 503", POST("1"));
    operator_does(&stack, 0, nullptr,
                  CTL "member list --socket $N/raft.sock 2>&1 | grep 'came back empty'");
    if (strcmp(option, "--cluster") == 0) /* With --join, deploy/node still holds its lock. */
        operator_does(&stack, 0, nullptr,
                      "until ROLLCALL_UP_SECONDS=2 " LOCAL "up --dir $D 2>&1 | "
                      "grep 'cluster waits: a majority'; do sleep 0.1; done");

    operator_does(&stack, 0, nullptr,
                  "pid=$(cat $N/raft.pid); kill $pid $(cat $D/node-[23]/raft.pid); "
                  "while kill -0 $pid 2>/dev/null; do sleep 0.1; done; " CTL
                  "recover $D/file --dir $N/wal --redis $N/redis.sock --accept-loss");
    /* The new cluster has two empty nodes as well, and must form. */
    struct stack second = stack_prepare_nodes(3);
    setenv("FROM", stack.dir, 1);
    operator_does(&second, 0, nullptr,
                  CTL "restore $FROM/file --dir $N/wal --cluster two && "
                      "ROLLCALL_CLUSTER=two " LOCAL "up --nodes 3 --dir $D --port $P");
    operator_expects(&second, users);
    operator_does(&second, 0, nullptr, POST("2") " | grep -E '\"id\":\"?[0-9]{13}'");
    free(users);
    stack_stop(&second);
    stack_stop(&stack);
}

Test(majority, that_starts_empty_with_members_waits_for_a_recovery, .timeout = 180,
     .description = "slow")
{
    lose_majority_and_recover("--cluster", "1 2 3");
}

Test(majority, that_joins_empty_waits_for_a_recovery, .timeout = 180, .description = "slow")
{
    lose_majority_and_recover("--join", "1"); /* The others still wait to be let in. */
}

Test(majority, a_removed_host_does_not_hold_requests_for_its_node, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start_nodes(3);
    operator_enrols(stack.port + 3, 1, 5);
    /* A worker holds a request for 5 s if it expects its node back. */
    operator_does(&stack, 0, "HTTP/1.1 503",
                  CTL "member remove 3 --socket $N/raft.sock && "
                      "until grep event=stopped $D/node-3/log/raft.log; do sleep 0.1; done; " POST(
                          "3") " --max-time 4");
    stack_stop(&stack);
}
