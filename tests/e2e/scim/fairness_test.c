#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdlib.h>

Test(fairness, holds_back_only_the_directory_that_delays_others, .timeout = 600)
{
    setenv("ROLLCALL_WORKERS", "1", 1);
    setenv("ROLLCALL_WEBHOOK_NETWORKS", "127.0.0.1", 1);
    struct stack stack = stack_start_nodes(1);

    operator_does(&stack, 0, "9 passed", "\"$ROOT\"/tests/e2e/scim/fairness_test.py");
    stack_stop(&stack);
}
