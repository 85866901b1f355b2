#include "app/shared/node/node_client.h"

#include "tests/unit/app/fake_node.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static char folder[] = "/tmp/rollcall-client-XXXXXX", path[64];
static struct fake_node node;
static struct node_client *client;
static uv_loop_t *loop;
static unsigned refusals;

static void start(void)
{
    loop = uv_default_loop();
    cr_assert_not_null(mkdtemp(folder));
    snprintf(path, sizeof(path), "%s/node", folder);
    fake_node_init(&node, path);
    fake_node_start(&node);
    cr_assert_eq(node_client_open(loop, path, 60000, &client), 0);
    while (!node_client_connected(client))
        uv_run(loop, UV_RUN_ONCE);
}

static void stop(void)
{
    fake_node_stop(&node);
    fake_node_done(&node);
    unlink(path);
    rmdir(folder);
}

TestSuite(node_client, .init = start, .fini = stop);

static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    (void)call;
    refusals += answer->kind == NODE_REFUSED;
}

/* Whoever drops a call may hold a rendered answer, in a buffer that the next answer reuses. */
Test(node_client, answers_no_call_from_within_the_drop_of_another, .timeout = 60)
{
    struct node_call call = {.ask.kind = CALL_STATUS, .elsewhere = true, .on_answer = on_answer};
    cr_assert_eq(node_client_ask(client, &call), 0);
    for (int i = 0; i < 20000; i++) /* These DROPs exceed the link's buffer. */
        node_client_unseat(client, node_client_seat(client));
    cr_expect_eq(refusals, 0);
    uv_run(loop, UV_RUN_NOWAIT);
    cr_expect_eq(refusals, 1, "the connection must end, so that the node forgets its calls");
    while (!node_client_connected(client))
        uv_run(loop, UV_RUN_ONCE);
}

static struct node_call calls[3];

static void cancel_all(struct node_call *call, const struct node_answer *answer)
{
    on_answer(call, answer);
    for (size_t i = 0; i < ARRAY_LEN(calls); i++)
        node_client_cancel(client, &calls[i]);
}

/* The sender ends all of its attempts when it learns that its node is gone. */
Test(node_client, a_call_that_fails_with_its_connection_may_cancel_the_others, .timeout = 60)
{
    for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
        calls[i] =
            (struct node_call){.ask.kind = CALL_STATUS, .elsewhere = true, .on_answer = cancel_all};
        cr_assert_eq(node_client_ask(client, &calls[i]), 0);
    }
    node_client_distrust(client, "the test ends the connection");
    cr_expect_eq(refusals, 1);
}
