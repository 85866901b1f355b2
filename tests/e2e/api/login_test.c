#include "tests/e2e/operator.h"

#include <criterion/criterion.h>

Test(login, finds_people_and_groups_and_logs_no_query, .timeout = 300)
{
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, "10 passed", "\"$ROOT\"/tests/e2e/api/login_test.py");
    stack_down(&stack); /* nginx flushes its logs */
    operator_does(&stack, 0, NULL, "grep -rqa '\"path\":\"/directories/[a-z-]*/access\"' $D");
    operator_does(&stack, 1, NULL, "grep -rla juniper $D");
    stack_stop(&stack);
}
