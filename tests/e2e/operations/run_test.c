/* tests/run, on this very program. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdlib.h>

/* The test runs itself once more, with E2E_SKIP, from a folder that takes the logs of that run.
 * BXFI_MAP would tell the program that it is one of Criterion's workers. */
Test(run, counts_skipped_tests_and_shows_their_reasons, .timeout = 120)
{
    if (getenv("E2E_SKIP") != NULL)
        cr_skip_test("it was asked to");
    struct stack stack = stack_prepare();
    char *self = realpath("/proc/self/exe", NULL);

    cr_assert(self != NULL && setenv("SELF", self, 1) == 0);
    free(self);
    operator_does(
        &stack, 0, "\n1 passed, 0 failed, 1 skipped\n",
        "set -o pipefail; ln -s \"$SELF\" \"${SELF%/*}/reap\" $D && env -u BXFI_MAP E2E_SKIP=yes "
        "\"$ROOT/tests/run\" --filter '@(run|runner)/*' $D/${SELF##*/} | tee $D/said");
    operator_does(&stack, 0,
                  "SKIP  run/counts_skipped_tests_and_shows_their_reasons: it was asked to\n",
                  "cat $D/said");
    operator_does(&stack, 0, "  OK    runner/gives_a_test_more_time", "cat $D/said");
    stack_stop(&stack);
}
