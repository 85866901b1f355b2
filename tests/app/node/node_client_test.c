#include "app/node/node_client.h"

#include "tests/app/fake_node.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static unsigned refusals;

static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    (void)call;
    refusals += answer->kind == NODE_REFUSED;
}

/* Whoever drops a call may hold a rendered answer, in a buffer that the next answer reuses. */
Test(node_client, answers_no_call_from_within_the_drop_of_another, .timeout = 60)
{
    char folder[] = "/tmp/rollcall-client-XXXXXX", path[64];
    struct fake_node node;
    struct node_client *client;
    struct node_call call = {.ask.kind = CALL_STATUS, .elsewhere = true, .on_answer = on_answer};
    uv_loop_t *loop = uv_default_loop();
    cr_assert_not_null(mkdtemp(folder));
    snprintf(path, sizeof(path), "%s/node", folder);
    fake_node_init(&node, path);
    fake_node_start(&node);
    cr_assert_eq(node_client_open(loop, path, 60000, &client), 0);
    while (!node_client_connected(client))
        uv_run(loop, UV_RUN_ONCE);

    cr_assert_eq(node_client_ask(client, &call), 0);
    for (int i = 0; i < 20000; i++) /* These DROPs exceed the link's buffer. */
        node_client_unseat(client, node_client_seat(client));
    cr_expect_eq(refusals, 0);
    uv_run(loop, UV_RUN_NOWAIT);
    cr_expect_eq(refusals, 1, "the connection must end, so that the node forgets its calls");
    while (!node_client_connected(client))
        uv_run(loop, UV_RUN_ONCE);

    fake_node_stop(&node);
    fake_node_done(&node);
    unlink(path);
    rmdir(folder);
}
