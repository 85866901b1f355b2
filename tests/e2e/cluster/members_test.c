/* Hosts that come and go, as an operator has them do it; the runbook's sections of these names. */
#include "tests/e2e/load.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#define NODE   "\"$ROOT/deploy/node\" "
#define SOCKET " --socket $N/raft.sock"
/* Node I of this machine: at the ports that deploy/local would give it. */
#define NEW(i)                                                             \
    NODE "up --id " #i " --dir $D/node-" #i " --http 127.0.0.1:$((P + " #i \
         ")) --raft 127.0.0.1:$((P + 100 + " #i                            \
         ")) --join 127.0.0.1:$((P + 101)),127.0.0.1:$((P + 102)) "
#define AT(i) "127.0.0.1:$((P + 100 + " #i "))"
/* A new host is started first, and asks until it is named. */
#define JOINS(i, command) "(" NEW(i) " >$D/up-" #i " 2>&1 &) ; " CTL command SOCKET

/* A node that is slow to answer counts as away. */
#define MAY_FAIL(hosts) \
    "until " CTL "member list" SOCKET " | grep '" hosts " may fail now'; do sleep 0.2; done"

static void must_have(const struct stack *stack, int node, const char *users)
{
    char *seen = operator_lists(stack->port + node);
    cr_assert_str_eq(seen, users);
    free(seen);
}

static void is_ready(const struct stack *stack, int node)
{
    char command[160];
    snprintf(command, sizeof command,
             "until curl -sf localhost:$((P + %d))/readyz >/dev/null; do sleep 0.1; done", node);
    operator_does(stack, 0, nullptr, command);
}

Test(members, a_host_is_lost, .timeout = 300, .description = "slow")
{
    struct stack stack = stack_start_nodes(3);
    struct load *load = load_start(stack.port, 8, true);
    char *users;

    operator_does(&stack, 0, nullptr, MAY_FAIL("1 host"));
    operator_does(&stack, 0, nullptr, "kill -9 $(cat $D/node-3/raft.pid)");
    /* The one that is well is not to go instead. */
    operator_does(&stack, 1, "`rollcallctl member replace 3 ID ADDR:PORT` is allowed",
                  CTL "member remove 2" SOCKET);
    operator_does(&stack, 0, nullptr, JOINS(4, "member replace 3 4 " AT(4)));
    operator_does(&stack, 0, nullptr, MAY_FAIL("1 host"));
    is_ready(&stack, 4);
    cr_expect_eq(load_stop(load).other, 0);
    load_judge(load, stack.port);
    load_free(load);
    users = operator_lists(stack.port);
    must_have(&stack, 4, users);
    /* What was removed is told so, and stays out. */
    operator_does(
        &stack, 0, "event=stopped exit=4",
        NODE "up --id 3 --dir $D/node-3 --http 127.0.0.1:$((P + 3)) --raft " AT(
            3) "; until grep 'event=stopped exit=4' $D/node-3/log/raft.log; do sleep 0.1; "
               "done");
    operator_does(&stack, 1, "its id is never reused",
                  NODE "up --id 3 --dir $D/node-3 --http 127.0.0.1:$((P + 3)) --raft " AT(3));
    operator_does(&stack, 1, "ids are never reused: use 5", CTL "member add 3 " AT(3) SOCKET);
    operator_does(&stack, 0, nullptr, NODE "down --dir $D/node-4");
    free(users);
    stack_stop(&stack);
}

Test(members, from_three_to_five_and_back, .timeout = 300)
{
    struct stack stack = stack_start_nodes(3);
    char *users;

    operator_enrols(stack.port, 1, 50);
    operator_does(&stack, 0, "not finished: node 4 has not yet joined from 127.0.0.1:",
                  CTL "member add 4 " AT(4) " --no-wait" SOCKET);
    operator_does(&stack, 0, "after this change, 4 nodes vote: 1 may fail, no more than with 3",
                  JOINS(4, "member add 4 " AT(4)));
    operator_does(&stack, 0, nullptr, JOINS(5, "member add 5 " AT(5)));
    operator_does(&stack, 0, nullptr, MAY_FAIL("2 hosts"));
    operator_does(&stack, 0, nullptr, CTL "lead 5" SOCKET);
    is_ready(&stack, 5);
    /* The leader goes, and hands over first; it is the one that is asked. */
    operator_does(&stack, 0, nullptr, CTL "member remove 5 --socket $D/node-5/raft.sock");
    operator_enrols(stack.port, 51, 60);
    operator_does(&stack, 0, "event=stopped exit=4",
                  "until grep 'event=stopped' $D/node-5/log/raft.log; do sleep 0.1; done");
    /* A read replica: it has all, and its failure costs nothing. */
    operator_does(&stack, 0, nullptr, CTL "member demote 4" SOCKET);
    operator_does(&stack, 0, "\"role\":\"learner\",\"state\":\"ready\"",
                  "until " CTL "member list --json" SOCKET " | grep '\"state\":\"ready\"'; "
                  "do sleep 0.1; done");
    users = operator_lists(stack.port);
    must_have(&stack, 4, users);
    operator_does(&stack, 0, "does not vote", CTL "drain --socket $D/node-4/raft.sock");
    operator_does(&stack, 0, nullptr, NODE "down --dir $D/node-4; " NODE "down --dir $D/node-5");
    operator_enrols(stack.port, 61, 70);
    free(users);
    stack_stop(&stack);
}

#define LOCAL(words) "\"$ROOT/deploy/local\" " words " --dir $D"

/* On one machine it takes a word each, and `up` knows who is left. */
Test(members, a_local_cluster_grows_and_shrinks, .timeout = 300, .description = "slow")
{
    struct stack stack = stack_start();
    struct load *load = load_start(stack.port, 2, true);

    operator_does(&stack, 1, "runs on port", LOCAL("member add --port 9"));
    operator_does(&stack, 0, "learner", LOCAL("member add --learner"));
    operator_does(&stack, 0, "2 nodes vote", LOCAL("member promote 2"));
    operator_does(&stack, 0, "may fail now", LOCAL("member add"));
    operator_does(&stack, 0, nullptr, MAY_FAIL("1 host"));
    operator_does(&stack, 0, "4    127.0.0.1", LOCAL("member replace 1"));
    operator_does(&stack, 1, "there is no node 9", LOCAL("member remove 9"));
    operator_does(&stack, 0, "0 hosts may fail", LOCAL("member remove 3"));
    load_end_without_failure(load, stack.port);
    operator_does(&stack, 0, nullptr, LOCAL("down") "; " LOCAL("up"));
    operator_does(&stack, 1, nullptr, LOCAL("status") " | grep -e stopped -e 'node [13]:'");
    operator_enrols(stack.port, 1, 5);
    stack_stop(&stack);
}

/* nginx reads its files some time after SIGHUP, when the next command may be writing them. A hard
 * link stands for a file that nginx has opened. */
Test(members, the_front_never_reads_a_file_that_is_being_written, .timeout = 60,
     .description = "slow")
{
    struct stack stack = stack_prepare();

    operator_does(&stack, 0, nullptr, LOCAL("config --nodes 3 --port $P"));
    operator_does(&stack, 0, nullptr, "cd $D; mkdir open was; ln *.conf open; cp *.conf was");
    operator_does(&stack, 0, nullptr, LOCAL("config --nodes 2 --port $P"));
    operator_does(&stack, 0, nullptr, "cd $D; diff -r open was && ! grep node-3 workers.conf");
    stack_stop(&stack);
}

/* What the new node needs is in the folder, or is asked for; and the front asks it in the end. */
Test(members, a_local_cluster_with_a_name_and_certificates_of_its_own_grows, .timeout = 120)
{
    struct stack stack = stack_prepare();

    operator_does(&stack, 0, nullptr,
                  "umask 077; " CTL "tls init --dir $D/ca --cluster own; for i in 1 2; do " CTL
                  "tls issue $i --dir $D/ca; done; mkdir $N && mv $D/ca/node-1 $N/peer-tls && "
                  "ROLLCALL_CLUSTER=own " LOCAL("up --nodes 1 --port $P"));
    operator_does(&stack, 1, "node-2/peer-tls first", LOCAL("member add"));
    operator_does(
        &stack, 0, "0 hosts may fail",
        "mkdir -m 700 $D/node-2 && mv $D/ca/node-2 $D/node-2/peer-tls && " LOCAL("member add"));
    /* As a command leaves it that was cut off at its end. */
    operator_does(&stack, 0, "node-2/app.sock",
                  "sed -i /node-2/d $D/workers.conf; " LOCAL("up") "; cat $D/workers.conf");
    stack_stop(&stack);
}

Test(members, a_local_cluster_asks_a_node_that_runs, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 1, "no leader is known",
                  "kill -9 $(cat $D/node-[23]/raft.pid); " LOCAL("member remove 3"));
    stack_stop(&stack);
}

Test(members, a_new_host_that_asked_at_a_wrong_address_asks_at_the_right_one, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start_nodes(3);

    operator_does(
        &stack, 0, nullptr,
        "for i in 1 2; do " NEW(
            4) "--join 127.0.0.1:9 & pid=$!; until [ $(grep -c "
               "event=join_waits $D/node-4/log/raft.log) = $i ]; do sleep 0.1; done 2>/dev/null; "
               "kill $pid; wait $pid; done; true");
    operator_does(&stack, 0, nullptr, JOINS(4, "member add 4 " AT(4)));
    is_ready(&stack, 4);
    stack_stop(&stack);
}

Test(members, who_dies_unanswered_is_not_said_to_be_removed, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start_nodes(3);
    operator_does(
        &stack, 1, "it is not known whether",
        CTL "lead 2" SOCKET
            " && kill -9 $(cat $D/node-[23]/raft.pid); (sleep 1; kill -9 $(cat $N/raft.pid)) & " CTL
            "member remove 1" SOCKET);
    stack_stop(&stack);
}

/* The node refuses to be drained, and is not drained at any of the moments at which it is asked. */
#define REFUSES_DRAIN(i)                                                                      \
    CTL "drain --socket $D/node-" #i "/raft.sock & while kill -0 $! 2>/dev/null; do curl -s " \
        "localhost:$((P + " #i "))/readyz | grep drained && exit 9; done; wait $!"

Test(members, a_host_is_drained, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, nullptr, CTL "lead 1" SOCKET);
    operator_does(&stack, 0, "node 1 is drained and may be stopped",
                  "until " CTL "drain" SOCKET "; do sleep 0.2; done");
    operator_does(&stack, 0, "503",
                  "curl -s -o /dev/null -w '%{http_code}' localhost:$((P + 1))/readyz");
    operator_does(&stack, 0, "the node is drained", "curl -s localhost:$((P + 1))/readyz");
    operator_enrols(stack.port, 1, 10);
    operator_does(&stack, 0, nullptr,
                  "until " CTL "member list" SOCKET
                  " | grep drained; do sleep 0.1; done"); /* and does not count for others */
    operator_does(&stack, 1, "not a majority", REFUSES_DRAIN(2));
    operator_does(&stack, 0, "\"draining\":false",
                  CTL "status --json --socket $D/node-2/raft.sock");
    operator_does(&stack, 1, "node 1 is drained", CTL "lead 1" SOCKET);
    operator_does(&stack, 0, "node 1 is not drained", CTL "drain --undo" SOCKET);
    is_ready(&stack, 1);
    /* Of two drains at once at most one succeeds, and only that one leaves its node drained. */
    operator_does(&stack, 0, nullptr,
                  "for i in 1 2; do (" CTL "drain --socket $D/node-$i/raft.sock && echo true || "
                  "echo false) >$D/drained-$i & done; wait; grep false $D/drained-[12] && "
                  "for i in 1 2; do export ROLLCALL_SOCKET=$D/node-$i/raft.sock; " CTL
                  "status --json | grep \"draining.:$(cat $D/drained-$i)\" && " CTL
                  "drain --undo || exit; done");
    /* With another one away it would cost the majority. */
    operator_does(&stack, 0, nullptr, "kill -9 $(cat $D/node-3/raft.pid)");
    operator_does(&stack, 1, "not a majority", REFUSES_DRAIN(1));
    is_ready(&stack, 1);
    stack_stop(&stack);
}

Test(members, who_joins_says_what_keeps_it, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, "no node", /* the edge is none */
                  "exec 3< <(exec timeout -s INT 20 $ROLLCALL_BIN/rollcall-node --id 9 "
                  "--dir $D/nine --socket $D/nine.sock --raft 127.0.0.1:$((P + 109)) "
                  "--join 127.0.0.1:$((P + 1)) --redis $N/redis.sock 2>&1); "
                  "grep -m 1 'event=join_waits .*no node' <&3; found=$?; "
                  "kill -INT $!; cat <&3 >/dev/null; exit $found");
    stack_stop(&stack);
}

Test(members, commands_that_make_no_sense_say_so, .timeout = 120, .description = "slow")
{
    static const struct {
        int code;
        const char *text, *command;
    } rows[] = {
        {2, "member needs one of: list, add, ", CTL "member" SOCKET},
        {2, "member ad is not a command; member needs", CTL "member ad 4 " AT(4) SOCKET},
        {2, "wal needs one of: verify, dump, migrate;", CTL "wal check $N/wal"},
        {2, "membre is not a command", CTL "membre list"},
        {2, "4x", CTL "member add 4x " AT(4) SOCKET},
        {2, "", CTL "member add 4" SOCKET},
        {2, "", CTL "member add 4 nowhere" SOCKET},
        {2, "no other node can call it", CTL "member add 4 0.0.0.0:7000" SOCKET},
        {2, "the path of a socket", CTL "recover $D/lost --dir $N/wal --redis redis.sock"},
        {2, "", CTL "member remove" SOCKET},
        {2, "", CTL "lead" SOCKET},
        {1, "there is no node 9", CTL "member remove 9" SOCKET},
        {1, "there is no node 9", CTL "lead 9" SOCKET},
        {1, "each node needs its own", CTL "member add 4 " AT(2) SOCKET},
        {1, "No such file", CTL "member list --socket $D/none"},
        {1, "no node listens on this socket", CTL "status --socket $D/none"},
        {1, "/a \\\"b\" text=", CTL "status --socket $D/'a \"b'"},
        {0, "{\"node\":1,\"cluster\":\"rollcall\",", CTL "status --json" SOCKET},
    };
    struct stack stack = stack_start_nodes(3);

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        operator_does(&stack, rows[i].code, rows[i].text, rows[i].command);
    operator_does(&stack, 0, nullptr, MAY_FAIL("1 host"));
    stack_stop(&stack);
}
