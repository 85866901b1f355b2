/*
 * Search as clients see it: whoever's name or email begins so, in pages, at any node, as fresh as
 * is asked.
 */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>

/* In shell: a search at node $1; who is on a page; what its Link says of the next. */
#define SEARCH                                                                        \
    "add() { curl -sf localhost:$P/users -H 'Content-Type: application/json' "        \
    "-d \"{\\\"name\\\":\\\"$1\\\"${2:+,\\\"email\\\":\\\"$2\\\"}}\" >/dev/null; }; " \
    "search() { curl -si \"localhost:$((P + $1))$2\" >$D/page; "                      \
    "tail -n 1 $D/page | jq -r .[].id | paste -sd' '; }; "                            \
    "next() { sed -n 's/^Link: <\\(.*\\)>.*/\\1/p' $D/page; }; "

Test(search, finds_names_and_emails_by_their_beginnings_at_any_node, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start_nodes(3);
    operator_does(&stack, 0, "",
                  SEARCH "add 'Alan Turing' turing@example.org; add 'alice' z@example.org; "
                         "add Bob ALBERT@example.org; add Carl; add 'Ål'; add Al");
    operator_does(&stack, 0, "6 1 3 2\n", SEARCH "search 1 '/users?prefix=AL'");
    operator_does(&stack, 0, "1\n", SEARCH "search 2 '/users?prefix=turing@'");
    operator_does(&stack, 0, "5\n", SEARCH "search 3 '/users?prefix=%C3%85'");
    operator_does(&stack, 0, "6 1 2 3 4 5\n", SEARCH "search 3 '/users?prefix='");
    /* Page by page, each at another node, while those who were found go. */
    operator_does(&stack, 0, "6,1,3,2,.",
                  SEARCH "U='/users?prefix=al&limit=1'; for i in 1 2 3 1; do "
                         "echo -n $(search $i \"$U\"),; U=$(next); "
                         "curl -sX DELETE localhost:$P/users/6 >/dev/null; done; echo \"$U.\"");
    operator_does(&stack, 0, "Rollcall-Total: 3",
                  SEARCH "search 2 '/users?prefix=al&limit=1&count=true' >/dev/null; cat $D/page");
    operator_does(&stack, 0, "Rollcall-Total: 5",
                  SEARCH "search 2 '/users?count=true' >/dev/null; cat $D/page");
    /* A write is found at once, or by its index at a node that is asked for what it has. */
    operator_does(&stack, 0, "7\n7\n",
                  SEARCH "I=$(curl -si localhost:$P/users -H 'Content-Type: application/json' "
                         "-d '{\"name\":\"Zoe\"}' | sed -n 's/^Raft-Index: \\([0-9]*\\).*/\\1/p'); "
                         "search 2 '/users?prefix=zo'; "
                         "search 3 \"/users?prefix=zo&consistency=stale&min_index=$I\"");
    /* Case, width and normalisation are ignored, also in the link from a page that ends at a name
     * or at an email. */
    operator_does(&stack, 0, "11,9,10,8,.",
                  SEARCH "add '\u00C9va' a@example.org; add Zed '\u00E9mile@example.org'; "
                         "add '\uFF25\u0301ric' z2@example.org; add 'E\u0301LISE'; add Eve; "
                         "U='/users?prefix=%C3%89&limit=1'; for i in 1 2 3 1; do "
                         "echo -n $(search $i \"$U\"),; U=$(next); done; echo \"$U.\"");
    stack_stop(&stack);
}
