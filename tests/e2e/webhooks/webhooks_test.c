/* The clusters of the tests of webhooks, which are written in Python with webhooks.py. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#define TESTS "\"$ROOT\"/tests/e2e/webhooks/"

Test(webhooks, are_delivered_as_asked_and_to_the_example, .timeout = 400)
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "2 passed", TESTS "alerts_test.py");
    operator_does(&stack, 0, "9 passed", TESTS "webhooks_test.py");
    stack_stop(&stack);
}

Test(webhooks, with_sync_make_the_example_equal_to_the_server, .timeout = 400)
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "7 passed", TESTS "webhooks_sync_test.py");
    stack_stop(&stack);
}

/* The sender starts again with proxy variables. They name the front, which is no proxy. */
Test(webhooks, of_bad_receivers_harm_nobody_else, .timeout = 600)
{
    struct stack stack = stack_start();

    operator_does(
        &stack, 0, NULL,
        "cd $D && issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
        "-nodes -subj /CN=$1 -keyout $1.key -out $1.pem \"${@:2}\" 2>&1; } && issue ca && "
        "issue good -addext subjectAltName=IP:127.0.0.1 -CA ca.pem -CAkey ca.key && "
        "issue other -addext subjectAltName=DNS:a.example -CA ca.pem -CAkey ca.key && "
        "issue unknown -addext subjectAltName=IP:127.0.0.1 && chmod 644 ca.pem && "
        "pid=$(cat $N/sender.pid) && kill $pid && "
        "while grep -qs sender /proc/$pid/cmdline; do sleep 0.05; done && "
        "export {http,https,all}_proxy=http://127.0.0.1:$P && "
        "ROLLCALL_WEBHOOK_CA=$D/ca.pem $ROOT/deploy/local up --dir $D");
    operator_does(&stack, 0, "21 passed", TESTS "webhooks_receivers_test.py");
    stack_stop(&stack);
}

Test(webhooks, in_batches_of_1000_reach_express_at_its_default_limit, .timeout = 300)
{
    struct stack stack = stack_start();

    if (stack_shell(&stack, "\"$ROOT/tests/console/setup\" --check", NULL, 0) != 0) {
        stack_stop(&stack);
        cr_skip_test("tests/console/setup has not installed Express");
    }
    operator_does(&stack, 0, "1 passed", TESTS "webhooks_express_test.py");
    stack_stop(&stack);
}

Test(webhooks, arrive_in_order_while_leader_sender_and_receiver_are_killed, .timeout = 600)
{
    struct stack stack = stack_start_nodes(3);

    if (stack_shell(&stack, "\"$ROOT/tests/console/setup\" --check", NULL, 0) != 0) {
        stack_stop(&stack);
        fprintf(stderr, "skipped: tests/console/setup has not installed standardwebhooks\n");
        cr_skip_test("tests/console/setup has not installed standardwebhooks");
    }
    operator_does(&stack, 0, "1 passed", TESTS "webhooks_provider_test.py");
    stack_stop(&stack);
}
