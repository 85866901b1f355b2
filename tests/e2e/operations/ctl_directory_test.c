/* rollcallctl directory, and import and export with --directory. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>

#define AT_NODE " --socket $N/raft.sock "
/* In shell: asks for the users with the two lines that `directory add` printed into the file $1. */
#define USERS_BY                                                                       \
    "users_by() { curl -s -H \"Authorization: Bearer $(sed -n 's/^Token: *//p' $1)\" " \
    "\"$(sed -n 's|^SCIM URL: \\(.*\\)/scim/v2$|\\1|p' $1)/users\"; }; "

Test(ctl_directory, has_texts_and_a_link, .timeout = 120)
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, "Token:    rcd_",
                  CTL "directory add acme --display-name 'Acmé' --customer-id c-1" AT_NODE);
    operator_does(&stack, 1, "has this customer id",
                  CTL "directory add other --customer-id c-1" AT_NODE);
    operator_does(&stack, 0,
                  "quota_bytes=1073741824 display_name=\"Acmé\" customer_id=\"c-1\" "
                  "match=externalId unclaimed_users=0\n"
                  "directory=default users=0 groups=0 bytes=0 quota_bytes=0\n",
                  CTL "directory list" AT_NODE);
    operator_does(&stack, 2, "is missing", CTL "directory set acme" AT_NODE);
    operator_does(&stack, 2, "control", CTL "directory set acme --display-name $'\\e[2J'" AT_NODE);
    operator_does(&stack, 1, "no such directory", CTL "directory set no --customer-id 2" AT_NODE);
    operator_does(&stack, 0, "quota_bytes=1073741824 display_name=\"\\\"\\u009b2J\" match=",
                  CTL "directory set acme --display-name $'\"\\xc2\\x9b2J' --customer-id ''" AT_NODE
                      "&& " CTL "directory list" AT_NODE);
    operator_does(
        &stack, 0, "\"role\":\"setup\",\"directory\":\"acme\"",
        "url=$(" CTL "directory link acme --days 2" AT_NODE ") && "
        "curl -s -H \"Authorization: Bearer ${url#http://*/setup/#}\" localhost:$P/whoami");
    operator_does(&stack, 0, "days=2",
                  "end=$(" CTL "directory list" AT_NODE "| sed -n 's/.*role=setup.*_ms=//p') && "
                  "echo days=$(((end / 1000 - $(date +%s) + 43200) / 86400))");
    operator_does(&stack, 0, "\"token_days\":731",
                  CTL "directory link acme --token-days 731" AT_NODE
                      "&& curl -s localhost:$P/tokens");
    operator_does(&stack, 0, nullptr,
                  "mkdir $D/far && ln -s $N/raft.sock $D/far && for at in 0.0.0.0 '[::]'; do "
                  "ROLLCALL_HTTP=$at:81 " CTL "directory link acme --socket $D/far/raft.sock | "
                  "grep ^http://localhost:81/setup/ || exit; done");
    stack_stop(&stack);
}

Test(ctl_directory, is_added_filled_rotated_and_removed, .timeout = 120)
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, "event=token_added", CTL "directory add acme" AT_NODE "2>&1 >$D/one");
    operator_does(&stack, 1, "this directory exists", CTL "directory add acme" AT_NODE);
    operator_does(&stack, 2, "lower case", CTL "directory add Acme" AT_NODE);
    operator_does(&stack, 2, "read or write", CTL "directory token acme --role admin" AT_NODE);
    operator_does(&stack, 1, "no such directory", CTL "directory token other" AT_NODE);

    operator_does(&stack, 1, "no such directory",
                  "printf 'name\\nAnn\\n' >$D/in.csv; " CTL
                  "import $D/in.csv --directory other" AT_NODE);
    operator_does(&stack, 1, "no such directory",
                  CTL "import $D/in.csv --directory other --dry-run" AT_NODE);
    operator_does(&stack, 0, "created=1", CTL "import $D/in.csv --directory acme" AT_NODE);
    operator_does(&stack, 1, "another cluster or directory", CTL "import $D/in.csv" AT_NODE);
    operator_does(&stack, 0, "{\"id\":1,\"name\":\"Ann\"}\n",
                  CTL "export - --directory acme" AT_NODE "| cat");
    operator_does(&stack, 0, "users=0", CTL "export $D/default" AT_NODE);
    operator_does(&stack, 0, "\nrollcall_limited_calls_total 0\n",
                  CTL "directory add big" AT_NODE
                      "&& seq 3000 | sed 's/.*/{\"name\":\"&\"}/' | " CTL
                      "import - --directory big" AT_NODE
                      "&& curl -s localhost:$((P + 1))/metrics | grep -B1 ^rollcall_limited");
    operator_does(&stack, 0, "[{\"id\":1,\"name\":\"Ann\"}]", USERS_BY "users_by $D/one");

    operator_does(&stack, 0, nullptr, CTL "directory token acme --role read" AT_NODE ">$D/two");
    operator_does(&stack, 0, "token=3 name=acme role=read directory=acme expires_ms=0\n",
                  CTL "directory list" AT_NODE);
    operator_does(&stack, 0, "\"status\":401",
                  USERS_BY CTL "directory revoke 1" AT_NODE "&& users_by $D/one");
    operator_does(&stack, 1, "no such token", CTL "directory revoke 1" AT_NODE);
    operator_does(&stack, 0, "\"name\":\"Ann\"", USERS_BY "users_by $D/two");

    operator_does(&stack, 2, "cannot be removed",
                  CTL "directory remove default" AT_NODE "</dev/null");
    operator_does(&stack, 0, "\"status\":401",
                  USERS_BY CTL "directory remove acme" AT_NODE "</dev/null && users_by $D/two");
    operator_does(&stack, 0,
                  "SCIM URL: https://example.org/id/directories/acme/scim/v2\nToken:    rcd_",
                  "ROLLCALL_PUBLIC_URL=https://example.org/id/ " CTL "directory add acme" AT_NODE);
    operator_does(&stack, 1, "another cluster or directory",
                  CTL "import $D/in.csv --directory acme" AT_NODE);
    stack_stop(&stack);
}
