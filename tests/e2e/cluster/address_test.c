/* Addresses of a node that are not there, or are not what they seem, when it starts. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>

#define NODE "ROLLCALL_OPEN_RAFT=yes \"$ROOT/deploy/node\" "

static bool says_why(void *stack)
{
    return stack_shell(stack,
                       "curl -s 127.0.0.1:$((P + 1))/readyz | grep -q '^.-.leader.*--raft is not "
                       "there' && curl -s 127.0.0.1:$((P + 1))/cluster | grep -q "
                       "'\"id\":1,.*\"reachable\":false,[^}]*},{\"id\":2'",
                       nullptr, 0) == 0;
}

Test(address, a_node_waits_for_a_name_that_nobody_knows_and_says_so_once, .timeout = 180,
     .description = "slow")
{
    struct stack stack = stack_prepare();

    operator_does(&stack, 0, nullptr,
                  NODE "up --id 1 --dir $N --http 127.0.0.1:$((P + 1)) --raft nobody.invalid:7000 "
                       "--cluster 1=nobody.invalid:7000,2=127.0.0.1:7000");
    cr_assert(wait_for(says_why, &stack, 60));
    operator_does(&stack, 0, "address_awaited address=nobody.invalid:7000",
                  "sleep 2; [ $(grep -c event=address_awaited $N/log/raft.log) = 1 ] && "
                  "grep event=address_awaited $N/log/raft.log");
    stack_stop(&stack);
}

static bool warns(void *stack)
{
    return stack_shell(stack, "grep event=address_is_loopback $N/log/raft.log", nullptr, 0) == 0;
}

Test(address, a_name_that_is_loopback_at_home_is_said_to_be_no_use_to_others, .timeout = 180,
     .description = "slow")
{
    struct stack stack = stack_prepare();

    operator_does(&stack, 0, nullptr,
                  NODE "up --id 1 --dir $N --http 127.0.0.1:$((P + 1)) --raft localhost:$((P + "
                       "101)) --cluster 1=localhost:$((P + 101)),2=other.invalid:7000");
    cr_expect(wait_for(warns, &stack, 30));
    stack_stop(&stack);
}

Test(address, a_port_that_is_taken_at_another_address_is_free, .timeout = 60, .description = "slow")
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "[]",
                  "at=[::1]; grep -qs ' lo$' /proc/net/if_inet6 || at=127.0.0.2; " NODE
                  "up --id 2 --dir $D/node-2 --http $at:$P && curl -gs $at:$P/users; " NODE
                  "down --dir $D/node-2");
    stack_stop(&stack);
}

/* Pairs of an address that is asked for and a listener, as /proc/net/tcp and tcp6 write it. */
#define ANY_4      "00000000"
#define LOOPBACK_4 "0100007F"
#define ANY_6      ANY_4 ANY_4 ANY_4 ANY_4
#define LOOPBACK_6 ANY_4 ANY_4 ANY_4 "01000000"
#define EACH_PAIR(pairs, command)                                             \
    "set -f; . \"$ROOT/deploy/parts.sh\"; for pair in " pairs "; do " command \
    " ${pair%=*} ${pair#*=} $P || { echo $pair; exit 1; }; done"

Test(address, a_port_is_called_taken_only_where_it_certainly_is, .timeout = 60,
     .description = "slow")
{
    struct stack stack = stack_prepare();

    operator_does(&stack, 0, nullptr,
                  EACH_PAIR("127.0.0.1=" LOOPBACK_4 " localhost=" LOOPBACK_4 " 0.0.0.0=" LOOPBACK_4
                            " 10.0.0.1=" ANY_4 " [::]=" LOOPBACK_6 " [::1]=" LOOPBACK_6
                            " [::1]=" ANY_6 " [2001:db8::1]=" ANY_6,
                            "same_host"));
    operator_does(&stack, 0, nullptr,
                  EACH_PAIR("10.0.0.1=" LOOPBACK_4 " a.example=" LOOPBACK_4 " 0.0.0.0=" LOOPBACK_6
                            " 127.0.0.1=" ANY_6 " [::]=" ANY_4 " [2001:db8::1]=" LOOPBACK_6,
                            "! same_host"));
    stack_up(&stack); /* now 127.0.0.1:P answers, as it does if [::] takes IPv4 */
    operator_does(&stack, 0, nullptr, EACH_PAIR("127.0.0.1=" ANY_6, "same_host"));
    stack_stop(&stack);
}

/* The limits' key, in hexadecimal digits, by an nginx that is told where a request comes from. */
#define CLIENT_OF(address) \
    "curl -s --unix-socket $D/probe.sock -H 'X-Real-IP: " address "' localhost | od -An -tx1"

Test(address, a_client_is_one_of_ipv4_or_a_subnet_of_ipv6, .timeout = 60)
{
    struct stack stack = stack_start();

    operator_does(
        &stack, 0, nullptr,
        "echo \"server { listen unix:$D/probe.sock; set_real_ip_from unix:; access_log off; "
        "return 200 \\$limited_client; }\" >>$N/guard.conf; kill -HUP $(cat $N/nginx.pid); "
        "until [ -S $D/probe.sock ]; do sleep 0.1; done");
    operator_does(&stack, 0, " 20 01 0d b8 00 0a 00 02\n", CLIENT_OF("2001:db8:a:2:3:4:5:a"));
    cr_expect_str_eq(operator_does(&stack, 0, nullptr, CLIENT_OF("::ffff:192.0.2.10")),
                     " c0 00 02 0a\n");
    cr_expect_str_eq(operator_does(&stack, 0, nullptr, CLIENT_OF("192.0.2.10")), " c0 00 02 0a\n");
    stack_stop(&stack);
}
