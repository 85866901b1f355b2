/* Start options that disagree with the log: after a lost disk, and after a move of all hosts. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

/* Shell functions: `up I OFFSET NODE…` starts node I with the raft ports P + OFFSET + NODE. */
#define SHELL                                                                                     \
    "down() { for i; do \"$ROOT/deploy/node\" down --dir $D/node-$i || return; done; }; "         \
    "up() { i=$1 at=$((P + $2)) list=; shift 2; "                                                 \
    "for n; do list=$list${list:+,}$n=$HOST:$((at + n)); done; \"$ROOT/deploy/node\" up --id $i " \
    "--dir $D/node-$i --http 127.0.0.1:$((P + i)) --raft $HOST:$((at + i)) --cluster $list; }; "  \
    "HOST=${HOST:-127.0.0.1}; "

struct line {
    const struct stack *stack;
    int node;
    const char *pattern;
};

static bool is_logged(void *context)
{
    const struct line *line = context;
    char command[256];
    snprintf(command, sizeof(command), "grep -q '%s' $D/node-%d/log/raft.log", line->pattern,
             line->node);
    return stack_shell(line->stack, command, nullptr, 0) == 0;
}

static void await_log(const struct stack *stack, int node, const char *pattern)
{
    struct line line = {stack, node, pattern};
    cr_assert(wait_for(is_logged, &line, 30), "node %d does not log %s", node, pattern);
}

/* An empty node 2 names only itself. On a busy machine the members may call it too late, so the
 * caller repeats this. */
static bool founds_nothing_alone(void *stack)
{
    return stack_shell(stack,
                       "cd $D; rm -rf alone; : >alone.log; \"$ROLLCALL_BIN/rollcall-node\" --id 2 "
                       "--dir alone --socket alone.sock --redis $D/none.sock --members "
                       "2=127.0.0.1:$((P + 102)) >alone.log 2>&1 & "
                       "until grep -E 'event=(founding_held|started)' alone.log; do "
                       "kill -0 $! || exit; sleep 0.05; done; sleep 1.5; kill $!; wait $! && "
                       "grep founding_held alone.log && ! grep cluster_id alone.log",
                       nullptr, 0) == 0;
}

Test(options, an_emptied_node_waits_for_the_members_that_its_options_leave_out, .timeout = 180,
     .description = "slow")
{
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, nullptr, SHELL "down 1");
    operator_enrols(stack.port + 2, 1, 1);
    char *users = operator_lists(stack.port + 2);
    operator_does(&stack, 0, nullptr,
                  SHELL "down 2 3; rm -r $D/node-2; up 1 100 1 2 3; up 2 100 1 2");
    await_log(&stack, 2, "event=voter_awaited.*waits for node 3");
    operator_does(&stack, 0, "although a majority runs",
                  CTL "member list --socket $N/raft.sock 2>&1 | tee $D/list && "
                      "grep -q '^ *2 .* yes' $D/list && grep -q '^ *3 .* no' $D/list");
    operator_does(&stack, 0, nullptr, SHELL "up 3 100 1 2 3");
    operator_expects(&stack, users);

    operator_does(&stack, 0, nullptr, SHELL "down 2");
    cr_expect(wait_for(founds_nothing_alone, &stack, 60));
    free(users);
    stack_stop(&stack);
}

Test(options, a_stopped_cluster_moves_to_new_addresses, .timeout = 180, .description = "slow")
{
    struct stack stack = stack_start_nodes(3);

    operator_enrols(stack.port, 1, 3);
    char *users = operator_lists(stack.port);
    setenv("HOST", "127.0.0.2", 1);
    operator_does(&stack, 0, "ROLLCALL_MOVED=yes",
                  SHELL "down 1 2 3; up 1 100 1 2 3 && grep addresses_differ $N/log/raft.log");
    operator_does(&stack, 0, nullptr,
                  SHELL "down 1; export ROLLCALL_MOVED=yes; up 1 100 1 2 3 && up 2 100 1 2 3");
    await_log(&stack, 1, "event=moved");
    await_log(&stack, 2, "event=moved");
    operator_does(&stack, 0, nullptr, SHELL "ROLLCALL_MOVED=yes up 3 100 1 2 3");
    await_log(&stack, 3, "event=moved");

    /* The log has the addresses now, and a setting that was left in place does nothing. */
    operator_does(&stack, 0, nullptr,
                  SHELL "down 1 2 3; up 1 100 1 && up 2 100 2 && ROLLCALL_MOVED=yes up 3 100 1 2 3 "
                        "&& [ $(grep -c event=move_begun $D/node-3/log/raft.log) = 1 ]");
    operator_expects(&stack, users);
    operator_does(&stack, 0, "3\n",
                  CTL "member list --socket $N/raft.sock | grep -c ' 127.0.0.2:'");
    free(users);
    stack_stop(&stack);
}

Test(options, a_node_listens_on_the_address_of_its_name_that_the_machine_has, .timeout = 60)
{
    struct stack stack = stack_prepare();

    if (stack_shell(&stack, "unshare -mn ip link set lo up", nullptr, 0) != 0) {
        stack_stop(&stack);
        cr_skip_test("this machine permits no namespaces, or lacks ip");
    }
    /* The namespace has only the second address. Both have routes, so their order is kept. */
    operator_does(
        &stack, 0, "192.0.2.130:7000",
        "printf '192.0.2.129 twice\\n192.0.2.130 twice\\n' >$D/hosts; "
        "printf 'multi on\\n' >$D/host.conf; unshare -mn sh -c '"
        "mount --bind $D/hosts /etc/hosts && export RESOLV_HOST_CONF=$D/host.conf && "
        "ip link set lo up && ip address add 192.0.2.130/32 dev lo && "
        "ip route add 192.0.2.128/30 dev lo && printf \"precedence ::ffff:192.0.2.129/128 "
        "99\\nprecedence ::/0 1\\n\" >$D/gai.conf && mount --bind $D/gai.conf /etc/gai.conf "
        "|| exit; \"$ROLLCALL_BIN/rollcall-node\" --dir $D/wal --socket $D/raft.sock "
        "--redis $D/none.sock --raft twice:7000 --open-raft yes >$D/log 2>&1 & "
        "until ss -Hltn | grep :7000 || grep address_awaited $D/log; do "
        "kill -0 $! || exit; sleep 0.05; done; kill $!; wait $!'");
    stack_stop(&stack);
}
