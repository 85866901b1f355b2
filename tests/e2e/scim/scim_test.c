/* The clusters of the SCIM tests that are written in Python, with the client of scim.py. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#define TESTS    "\"$ROOT\"/tests/e2e/scim/"
#define PASSWORD "caraway-and-fennel"

Test(scim, answers_what_providers_send_and_stores_no_password, .timeout = 120)
{
    setenv("ROLLCALL_SNAPSHOT_ENTRIES", "100", 1);
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, "81 passed", TESTS "scim_cases_test.py");
    operator_does(&stack, 0, "20 passed", TESTS "scim_reports_test.py");
    operator_does(&stack, 0, "13 passed", TESTS "scim_values_test.py");
    operator_does(&stack, 0, NULL, "PASSWORD=" PASSWORD " " TESTS "scim_choices_test.py");
    stack_down(&stack); /* nginx flushes its logs */
    operator_does(&stack, 1, NULL, "grep -rl " PASSWORD " $D");
    stack_stop(&stack);
}

Test(scim, tells_what_happened_as_events, .timeout = 300)
{
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, "10 passed", TESTS "events_test.py");
    stack_stop(&stack);
}

Test(scim, fills_large_groups_and_takes_back_large_users, .timeout = 300)
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "4 passed", TESTS "scim_large_test.py");
    stack_stop(&stack);
}

Test(scim, loses_no_request_or_member_of_a_provider_when_leaders_die, .timeout = 300)
{
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, NULL, TESTS "scim_provider_test.py");
    stack_stop(&stack);
}

Test(scim, shows_a_write_whole_or_visibly_cut, .timeout = 300)
{
    setenv("ROLLCALL_ELECTION_MS", "2000", 1);
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, "3 passed", TESTS "answers_test.py");
    stack_stop(&stack);
}

/* No busy machine is silent for two seconds, but these requests would stall a node for longer. */
Test(scim, lets_no_directory_hurt_the_cluster_or_its_neighbour, .timeout = 600)
{
    setenv("ROLLCALL_ELECTION_MS", "2000", 1);
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, "9 passed", TESTS "neighbour_test.py");
    stack_stop(&stack);
}

Test(scim, is_copied_by_the_example_follower_while_it_and_the_leader_are_killed, .timeout = 300)
{
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, "1 passed", TESTS "follower_test.py");
    stack_stop(&stack);
}

Test(scim, is_copied_by_the_example_follower_whatever_json_is_stored, .timeout = 60)
{
    struct stack stack = stack_prepare();

    operator_does(&stack, 0, NULL, TESTS "follower_json_test.py");
    stack_stop(&stack);
}

Test(scim, is_spread_over_two_clusters_by_the_example_of_an_nginx_map, .timeout = 120)
{
    struct stack one = stack_start_nodes(3), two = stack_start();
    char command[128];

    snprintf(command, sizeof command, TESTS "clusters_test.py %d", two.port);
    operator_does(&one, 0, "each directory is in its own cluster", command);
    stack_stop(&two);
    stack_stop(&one);
}
