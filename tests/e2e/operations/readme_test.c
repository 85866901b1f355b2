/* Types the examples of the documentation, and compares the answers that it promises. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>

/* Runs functions of readme_test.sh at a new cluster. Their output must contain the text. */
static void type(int nodes, const char *text, const char *commands)
{
    struct stack stack = stack_start_nodes(nodes);
    char script[512];

    snprintf(script, sizeof script, ". \"$ROOT/tests/e2e/operations/readme_test.sh\"; %s",
             commands);
    operator_does(&stack, 0, text, script);
    stack_stop(&stack);
}

Test(readme, its_tour_and_the_tutorial_work_when_typed_in_order, .timeout = 120)
{
    type(3, "user.deactivated", "follow_the_tour; paste_page docs/start/tutorial.md");
}

Test(readme, the_tour_of_the_api_has_the_answers_that_it_says, .timeout = 60)
{
    type(3, "rel=\"next\"",
         "follow docs/reference/api.md 'A tour'; [ $(grep -c '^expect ' requests) -gt 9 ]");
}

Test(readme, the_example_of_directories_has_the_answers_that_it_says, .timeout = 60)
{
    type(1, "no such directory", "follow docs/reference/api.md 'Directories'");
}

Test(readme, the_example_of_events_has_the_answers_that_it_says, .timeout = 60)
{
    type(1, "user.updated", "follow docs/reference/events.md 'An example'");
}

Test(readme, the_example_of_scim_has_the_answers_that_it_says, .timeout = 60)
{
    type(1, "\"name\":\"Ann Lee\"", "follow docs/reference/scim.md 'An example'");
}

Test(guides, work_one_after_another_in_the_cluster_of_the_tutorial, .timeout = 300,
     .description = "slow")
{
    type(1, "lee@fir.example",
         "for page in start/tutorial guides/{connect,roles,webhooks,migrate}; do "
         "follow docs/$page.md; done; "
         "follow deploy/examples/app/README.md 'A provider in your CI'");
}

Test(guides, a_customer_with_ldap_is_connected, .timeout = 300, .description = "slow")
{
    type(1, "\"state\":\"ok\"", "follow_the_sources");
}

Test(guides, an_existing_customer_is_connected_to_the_example_application, .timeout = 300,
     .description = "slow")
{
    struct stack stack = stack_prepare();

    stack_need(&stack, "browser");
    stack_stop(&stack);
    type(1, "Ann Novak", "follow_the_example");
}
