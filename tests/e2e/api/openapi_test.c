/* The stacks of openapi_test.py, which judges what they answer by /openapi.json. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define JUDGE "\"$ROOT/tests/e2e/api/openapi_test.py\" "

Test(openapi, describes_what_is_answered_and_nothing_else, .timeout = 120)
{
    struct stack stack = stack_start(), guarded = stack_prepare();
    char headers[3][160], command[640];

    operator_draws(&guarded, "read", "read", headers[0]);
    operator_draws(&guarded, "write", "write", headers[1]);
    operator_draws(&guarded, "admin", "admin", headers[2]);
    stack_up(&guarded);
    snprintf(command, sizeof command, JUDGE "contract %d '%s' '%s' '%s'", guarded.port + 1,
             headers[0], headers[1], headers[2]);
    operator_does(&stack, 0, NULL, command);
    stack_stop(&guarded);
    stack_kill(stack_pid(&stack, "raft.pid"));
    operator_does(&stack, 0, NULL, JUDGE "outage");
    stack_stop(&stack);
}

Test(openapi, has_the_version_of_the_programs_and_a_page_for_each_problem, .timeout = 60)
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, NULL, JUDGE "pages");
    stack_stop(&stack);
}

Test(openapi, leads_a_client_through_the_life_of_a_user, .timeout = 60)
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, NULL, JUDGE "life");
    stack_stop(&stack);
}

Test(openapi, generates_a_typescript_client_that_compiles_and_works, .timeout = 180)
{
    struct stack stack = stack_prepare();

    if (stack_shell(&stack, "\"$ROOT/tests/console/setup\" --check", NULL, 0) != 0) {
        stack_stop(&stack);
        cr_skip_test("tests/console/setup has not installed the npm packages");
    }
    stack_up(&stack);
    operator_does(&stack, 0, "Ann Lee", "\"$ROOT/tests/client/run\" http://127.0.0.1:$P $D/client");
    stack_stop(&stack);
}
