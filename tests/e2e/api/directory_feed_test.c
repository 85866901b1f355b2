/* The feeds of directories: isolation, limits, and their end with a token, a directory or the
 * quorum. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>

/* In shell. `token` prints a new token of a directory. `stream NAME NODE PATH TOKEN` and `poll`
 * run in the background; they write D/NAME, and the status to D/NAME.end when they end. */
#define SHELL                                                                                    \
    "post() { curl -sf localhost:$P$1 -H 'Content-Type: application/json' -d \"$2\"; }; "        \
    "token() { post /tokens '{\"name\":\"t\",\"role\":\"read\",\"directory\":\"'$1'\"}' | "      \
    "jq -r .token; }; "                                                                          \
    "get() { O=$1 U=localhost:$((P + $2))$3 T=$4; shift 4; curl -sN -o $D/$O -w '%{http_code}' " \
    "${T:+-H \"Authorization: Bearer $T\"} \"$@\" \"$U\"; }; "                                   \
    "poll() { get \"$@\" >$D/$1.end 2>&1 & }; "                                                  \
    "stream() { poll \"$@\" -H 'Accept: text/event-stream'; }; "                                 \
    "ended() { until [ -s $D/$1.end ]; do sleep 0.05; done; cat $D/$1.end; }; "                  \
    "watchers() { until curl -s localhost:$((P + $1))/metrics | "                                \
    "grep -qx \"rollcall_watchers $2\"; do sleep 0.05; done; }; "                                \
    "names() { until grep -q $2 $D/$1; do sleep 0.05; done; "                                    \
    "sed -n 's/^data: //p' $D/$1 | jq -r .user.name; }; "                                        \
    "A=/directories/acme B=/directories/beta; "

#define DIRECTORIES \
    "post /directories '{\"name\":\"acme\"}' && post /directories '{\"name\":\"beta\"}'"

Test(directory_feed, is_isolated_and_ends_with_its_token_or_directory, .timeout = 180)
{
    struct stack stack = stack_start_nodes(3);
    operator_does(&stack, 0, nullptr, SHELL DIRECTORIES);
    operator_does(&stack, 0, "<Ann Bob Dan>",
                  SHELL "token acme >$D/t; stream a 2 $A/changes $(cat $D/t); "
                        "stream b 2 $B/changes ''; stream d 2 /changes $(token default); "
                        "watchers 2 3; post $A/users '{\"name\":\"Ann\"}'; "
                        "post $B/users '{\"name\":\"Bob\"}'; post /users '{\"name\":\"Dan\"}'; "
                        "echo \"<$(names a Ann) $(names b Bob) $(names d Dan)>\"");
    operator_does(&stack, 0, "200 410 410",
                  SHELL "C=$(curl -s localhost:$P$B/changes | jq -r .next | tee $D/cursor); "
                        "echo $(for I in $B $A ''; do get x 3 $I/changes?since=$C ''; echo; done)");
    /* Node 1 is asked to revoke, and the clients are at node 2. */
    operator_does(&stack, 0, "200 401",
                  SHELL "poll p 2 \"$A/changes?since=now&wait=60\" $(cat $D/t); watchers 2 4; "
                        "curl -sfX DELETE localhost:$((P + 1))/tokens/1; "
                        "echo $(ended a) $(ended p); watchers 2 2");
    operator_does(&stack, 0, "200 404 410",
                  SHELL
                  "poll q 2 \"$B/changes?since=now&wait=60\" ''; watchers 2 3; "
                  "curl -sfX DELETE \"localhost:$((P + 1))$B?confirm=beta\"; watchers 2 1; "
                  "post /directories '{\"name\":\"beta\"}' >$D/x; "
                  "echo $(ended b) $(ended q) $(get x 3 $B/changes?since=$(cat $D/cursor) '')");
    stack_stop(&stack);
}

/* `scim` writes with the token in D/w. `brief` prints one word for each change on its input, and
 * `pages PATH LIMIT` and `events NAME LAST` print those of a feed. */
#define SCIM_SHELL                                                                                \
    SHELL "scim() { get x 1 $2 $(cat $D/w) -fX $1 -H 'Content-Type: application/json' "           \
          "-d \"$3\" >$D/status || exit; }; V=changes?view=scim "                                 \
          "ALL=/directories/-/changes?view=scim; "                                                \
          "brief() { jq -j '\"\\(if .deleted then \"-\" else \"+\" end)\\(.directory)/\\(.type)/" \
          "\\(.group // \"\")\\(.id)\\(.externalId // .resource.userName // \"\") \"'; }; "       \
          "pages() { C=; while get x 1 \"$1&limit=$2$C\" '' -f >$D/status; do jq '.changes[]' "   \
          "$D/x | brief; C=\\&since=$(jq -r .next $D/x); $(jq .more $D/x) || break; done; }; "    \
          "events() { until grep -q $2 $D/$1; do sleep 0.05; done; "                              \
          "sed -n 's/^data: //p' $D/$1 | brief; }; "
#define ACME_FILLED \
    "+acme/User/1ann +acme/User/2bob +acme/Group/g1 +acme/Member/g11 +acme/Member/g12 "

Test(directory_feed, in_the_scim_view_carries_everything, .timeout = 180, .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, nullptr,
                  SHELL DIRECTORIES " && post /tokens '{\"name\":\"w\",\"role\":\"write\"}' | "
                                    "jq -r .token >$D/w");
    /* The names of Bob's extensions are also in `schemas`, so his event fills two records. */
    operator_does(
        &stack, 0, "<" ACME_FILLED "|" ACME_FILLED "|" ACME_FILLED "|" ACME_FILLED ">",
        SCIM_SHELL
        "stream a 1 $A/$V ''; stream all 1 $ALL $(cat $D/w); watchers 1 2; S=$A/scim/v2; "
        "scim POST $S/Users '{\"userName\":\"ann\",\"externalId\":\"e\"}'; "
        "scim POST $S/Users \"$(jq -nc '[range(10) | {\"urn:\\(.):\\(\"x\" * 3254)\": {a: 1}}] | "
        "add + {userName: \"bob\"}')\"; "
        "scim POST $S/Groups '{\"displayName\":\"g\",\"members\":[{\"value\":\"1\"},"
        "{\"value\":\"2\"}]}'; "
        "echo \"<$(events a Member.*2)|$(events all Member.*2)|$(pages $A/$V 1)|$(pages $ALL "
        "2)>\"");
    operator_does(&stack, 0, "<-acme/Member/g11 |+acme/Group/g1 -acme/Member/g11 -acme/User/1e >",
                  SCIM_SHELL
                  "N=$(curl -s localhost:$P$ALL | jq -r .next | tee $D/cursor); "
                  "poll p 1 \"$ALL&since=$N&wait=60&limit=1\" ''; watchers 1 3; "
                  "scim DELETE $A/scim/v2/Users/1; ended p >$D/status; "
                  "get x 1 \"$ALL&since=$(jq -r .next $D/p)&limit=1\" '' >$D/status; "
                  "echo \"<$(jq '.changes[]' $D/x | brief)|$(events a externalId.*deleted | "
                  "cut -d' ' -f6-)>\"");
    operator_does(&stack, 0, "<410 410 410 410 400 400 403 1 401 404>",
                  SCIM_SHELL "N=$(cat $D/cursor) M=$(curl -s localhost:$P/$V | jq -r .next); "
                             "echo \"<$(echo $(for I in \"/$V&since=$N\" \"$A/$V&since=$N\" "
                             "\"$ALL&since=$M\" /changes?since=$M /changes?view=all "
                             "/directories/-/changes; do get x 1 $I ''; echo; done) "
                             "$(get x 1 $ALL $(token acme)) $(grep -c 'bound to no' $D/x) "
                             "$(get x 1 $ALL '' -H 'Forwarded: a') "
                             "$(get x 1 /directories/-/users ''))>\"");
    /* The watchers of `default` share their calls to the node, but only within one view. */
    operator_does(&stack, 0,
                  "<-acme/Directory/acme +acme/User/3user-3 +default/User/1user-1 "
                  "|+default/User/1user-1 |Dan>",
                  SCIM_SHELL "stream d 1 /$V ''; stream s 1 /changes ''; watchers 1 4; "
                             "curl -sfX DELETE localhost:$P$A?confirm=acme; ended a; "
                             "post /directories '{\"name\":\"acme\"}'; "
                             "post $A/users '{\"name\":\"Cy\"}'; post /users '{\"name\":\"Dan\"}'; "
                             "get x 1 \"$ALL&since=$(cat $D/cursor)\" ''; "
                             "echo \"<$(jq '.changes[]' $D/x | brief)|$(events d Dan)|"
                             "$(names s Dan)>\"");
    stack_stop(&stack);
}

Test(directory_feed, has_64_streams_at_a_node, .timeout = 180, .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, nullptr, SHELL DIRECTORIES);
    operator_does(&stack, 0, "429 429 200 200 Retry-After: 1",
                  SHELL "for I in $(seq 64); do stream s$I 1 $A/changes ''; done; watchers 1 64; "
                        "stream over 1 $A/changes ''; "
                        "echo $(ended over) $(get x 1 $A/changes?wait=1 '' -D $D/head) "
                        "$(get x 1 $A/changes '') $(get x 1 $B/changes?wait=1 '') "
                        "$(grep Retry-After $D/head)");
    /* Both a stream that ends and a page that is answered give their seats back. */
    operator_does(&stack, 0, "<200>",
                  SHELL
                  "kill -HUP $(cat $N/app.pid); watchers 1 0; post $A/users '{\"name\":\"A\"}'; "
                  "echo \"<$(for I in $(seq 70); do get x 1 $A/changes?wait=1 ''; echo; done | "
                  "sort -u)>\"");
    stack_stop(&stack);
}

Test(directory_feed, without_a_quorum_a_token_ends_in_503, .timeout = 180, .description = "slow")
{
    struct stack stack = stack_start_nodes(3);
    operator_does(&stack, 0, nullptr, SHELL DIRECTORIES);
    operator_does(
        &stack, 0, "unknown 503 stream 200 poll 503 stale 503 without 200",
        SHELL "T=$(token acme); stream s 1 $A/changes $T; poll p 1 $A/changes?wait=60 $T; "
              "watchers 1 2; kill -9 $(cat $D/*[23]/raft.pid); Q=$A/users?consistency=stale; "
              "echo unknown $(get x 1 $Q rcd_$(printf %064d 0)) stream $(ended s) poll $(ended p) "
              "stale $(while S=$(get x 1 $Q $T); [ $S = 200 ]; do sleep 0.2; done; echo $S) "
              "without $(get x 1 $Q '')");
    stack_stop(&stack);
}
