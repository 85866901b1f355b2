/* How many calls may wait for the node, by a clock that the test sets. */
#include "app/shared/node/node_limit.h"

#include <criterion/criterion.h>

#define NOW 1000u

Test(node_limit, is_high_while_the_node_is_silent)
{
    struct node_limit limit = {0};
    cr_expect_eq(node_limit_asked(&limit, false, 0), NODE_WAITING_MAX);
    node_limit_answered(&limit, NOW);
    cr_expect_eq(node_limit_asked(&limit, false, NOW + NODE_ANSWERS_MS - 1), NODE_BUSY);
    cr_expect_eq(node_limit_asked(&limit, true, NOW + NODE_ANSWERS_MS - 1), NODE_BUSY_CROWDED);
    cr_expect_eq(node_limit_asked(&limit, false, NOW + NODE_ANSWERS_MS), NODE_WAITING_MAX);
    cr_expect_eq(node_limit_asked(&limit, true, NOW + NODE_ANSWERS_MS), NODE_WAITING_MAX);
}

Test(node_limit, is_low_for_a_while_after_a_crowded_call)
{
    struct node_limit limit = {0};
    node_limit_answered(&limit, NOW);
    cr_expect_eq(node_limit_asked(&limit, true, NOW), NODE_BUSY_CROWDED);
    cr_expect_eq(node_limit_asked(&limit, false, NOW + NODE_DRAINING_MS - 1), NODE_BUSY_DRAINING);
    cr_expect_eq(node_limit_asked(&limit, false, NOW + NODE_DRAINING_MS), NODE_BUSY);
}

Test(node_limit, is_not_low_after_the_crowd_of_an_election)
{
    struct node_limit limit = {0};
    cr_expect_eq(node_limit_asked(&limit, true, NOW), NODE_WAITING_MAX);
    node_limit_answered(&limit, NOW);
    cr_expect_eq(node_limit_asked(&limit, false, NOW), NODE_BUSY);
}
