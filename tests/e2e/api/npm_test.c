/* The tests that are written for Node, apart from those of the console. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>

static void run(struct stack stack, const char *expected, const char *command)
{
    stack_need(&stack, "browser");
    operator_does(&stack, 0, expected, command);
    stack_stop(&stack);
}

Test(connection, gives_access_tokens_to_openid_client, .timeout = 120)
{
    run(stack_start(), "granted", "node \"$ROOT/tests/console/oauth.js\" http://127.0.0.1:$P");
}

Test(openapi, generates_a_typescript_client_that_compiles_and_works, .timeout = 180,
     .description = "slow")
{
    run(stack_start(), "Ann Lee",
        "\"$ROOT/tests/openapi-client/run\" http://127.0.0.1:$P $D/client");
}

Test(example, the_demo_does_what_it_prints_and_cleans_up, .timeout = 300, .description = "slow")
{
    run(stack_prepare(), nullptr, "node \"$ROOT/tests/stories/demo.js\" $P");
}
