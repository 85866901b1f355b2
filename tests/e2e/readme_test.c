/* Types the examples of the documentation, and compares the answers that it promises. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdlib.h>

/* Writes the commands under a heading into $D/requests, with this stack's ports and folder.
 * "curl … # 201 text" must answer 201 and contain the text. */
#define REQUESTS(page, heading)                                                          \
    "awk '/^## /{ on = $0 == \"## " heading "\" } on && sub(/^    /, \"\")' $ROOT/" page \
    " | sed -E \"/^make /d; s|^(curl .*[^ ]) +# (.*)|expect '\\2' \\1|; "                \
    "s|build/state|$D|; s|^deploy/local up|& --dir $D|; s|^deploy/|$ROOT/&|; "           \
    "s/localhost:8080/localhost:$P/; s/localhost:8082/localhost:$((P + 2))/\" >$D/requests; "

#define EXPECT                                                                       \
    "expect() { wants=$1; shift; said=$(\"$@\"); echo \"$said\"; "                   \
    "[[ $said == \"HTTP/1.1 ${wants%% *} \"* && $said == *\"${wants#* }\"* ]] || { " \
    "echo \"does not answer '$wants': $*\"; exit 1; }; }; "

Test(readme, its_examples_work_when_typed_in_order, .timeout = 60)
{
    struct stack stack = stack_start_nodes(3);

    operator_does(&stack, 0, "\"name\":\"Bob\"",
                  REQUESTS("README.md", "Run, try, test") EXPECT "set -e; . $D/requests");
    stack_stop(&stack);
}

Test(readme, the_tour_of_the_api_has_the_answers_that_it_says, .timeout = 60)
{
    struct stack stack = stack_start_nodes(3);
    const char *count;

    operator_does(&stack, 0, "rel=\"next\"",
                  REQUESTS("docs/api.md", "A tour") EXPECT "set -e; . $D/requests");
    count = operator_does(&stack, 0, NULL, "grep -c '^expect ' $D/requests");
    cr_expect_gt(strtol(count, NULL, 10), 9, "%s", count);
    stack_stop(&stack);
}

Test(readme, the_example_of_directories_has_the_answers_that_it_says, .timeout = 60)
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "no such directory",
                  REQUESTS("docs/directories.md", "An example") EXPECT "set -e; . $D/requests");
    stack_stop(&stack);
}

Test(readme, the_example_of_events_has_the_answers_that_it_says, .timeout = 60)
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "user.updated",
                  REQUESTS("docs/events.md", "An example") EXPECT "set -e; . $D/requests");
    stack_stop(&stack);
}

Test(readme, the_example_of_scim_has_the_answers_that_it_says, .timeout = 60)
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "\"name\":\"Ann Lee\"",
                  REQUESTS("docs/scim.md", "An example") EXPECT "set -e; . $D/requests");
    stack_stop(&stack);
}
