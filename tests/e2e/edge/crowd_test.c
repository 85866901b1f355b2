/* nginx' places for requests under way (deploy/nginx/workers.conf), and the requests that find
 * none. */
#include "app/shared/node/node_limit.h"
#include "tests/e2e/http.h"
#include "tests/e2e/load.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define NO_PLACES "down"

/* A stack whose node has this parameter instead of its `max_conns`. */
static struct stack start_with(const char *places)
{
    struct stack stack = stack_start();
    char command[128];

    snprintf(command, sizeof(command), "sed -i s/max_conns=256/%s/ $N/workers.conf", places);
    operator_does(&stack, 0, nullptr, command);
    operator_reloads_nginx(&stack, "$N");
    return stack;
}

static bool was_refused_or_long_served(void *load)
{
    struct load_counts counts = load_counts(load);

    return counts.refused >= 20 || counts.created >= 50000;
}

/* With two places 32 clients are too many, which they never are by a worker's own count. */
Test(crowd, writes_beyond_the_places_of_nginx_are_refused_and_not_executed, .timeout = 120)
{
    struct stack stack = start_with("max_conns=2");
    struct load_counts counts;
    struct load *load;

    load = load_start(stack.port + 1, 32, true);
    cr_expect(wait_for(was_refused_or_long_served, load, 60));
    counts = load_stop(load);
    cr_expect_gt(counts.refused, 0);
    cr_expect_eq(counts.unknown + counts.other, 0);
    load_judge(load, stack.port);
    load_free(load);
    stack_stop(&stack);
}

/* The access log names the upstream of a request that has asked for a place and found none. */
Test(crowd, requests_that_a_client_can_prolong_take_no_place, .timeout = 120, .description = "slow")
{
    static const char *const paths[] = {"/users", "/users?limit=1", "/users/1?min_index=1",
                                        "/users/2"};
    struct stack stack = start_with(NO_PLACES);

    operator_enrols(stack.port, 1, 3);
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        struct answer answer = http_get(stack.port + 1, paths[i]);

        cr_expect_eq(answer.status, 200, "%s: %s", paths[i], answer.body);
        answer_done(&answer);
    }
    stack_down(&stack); /* flushes the log */
    cr_expect_str_eq(
        operator_does(&stack, 0, nullptr, "grep '\"limited' $N/log/access.log | jq -r .path"),
        "/users/2\n");
    stack_stop(&stack);
}

/* So few clients are never refused, even if nginx has lost all its places. */
Test(crowd, requests_without_a_place_outlive_their_worker, .timeout = 120, .description = "slow")
{
    struct stack stack = start_with(NO_PLACES);
    struct load *load = load_start(stack.port + 1, NODE_BUSY_CROWDED, true);
    pid_t workers[2];

    while (stack_workers(&stack, workers) < 2)
        sleep_ms(5);
    for (size_t i = 0; i < ARRAY_LEN(workers); i++) {
        load_await(load, 200);
        stack_kill(workers[i]);
    }
    load_await(load, 200);
    load_end_without_failure(load, stack.port);
    stack_stop(&stack);
}
