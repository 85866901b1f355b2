/* Groups and users with large bodies, through nginx. */
#include "tests/e2e/http.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

/*
 * Shell functions. `ask` prints the status and the bytes that were sent, and keeps the answer in
 * D/answer. `group` writes a body with the users from 1 on.
 */
#define SHELL                                                                                    \
    "cd $D; G=localhost:$P/scim/v2/Groups; ask() { curl -so answer --expect100-timeout 60 "      \
    "-w '%{http_code} sent=%{size_upload}.' -H 'Content-Type: application/scim+json' "           \
    "-H \"${AUTH-$ADMIN}\" \"$@\"; }; group() { echo '{\"displayName\":\"all\",\"members\":['; " \
    "seq $1 | sed 's/.*/{\"value\":\"&\",\"display\":\"the member number &\"},/; $s/,$//'; "     \
    "echo ']}'; }; members() { ask $G/g1 >/dev/null; grep -o '\"value\"' answer | wc -l; }; "

static struct stack start(void)
{
    char token[160];
    struct stack stack = stack_prepare_nodes(3);
    operator_draws(&stack, "admin", "anna", token);
    setenv("ADMIN", token, 1);
    stack_up(&stack);
    operator_does(&stack, 0, "201 ", SHELL "ask $G -d '{\"displayName\":\"all\"}'");
    return stack;
}

Test(large, a_body_is_refused_before_it_is_sent, .timeout = 120)
{
    struct stack stack = start();
    operator_does(&stack, 0, nullptr,
                  SHELL "group 30000 >body; head -c 16777217 /dev/zero >huge; "
                        "ask localhost:$P/directories -d '{\"name\":\"acme\"}'");
    static const char *const rows[][2] = {
        {"AUTH=X: ask $G -T body -X POST", "401 sent=0."},
        {"AUTH='Authorization: Bearer rcd_1' ask $G/g1 -T body", "401 sent=0."},
        {"ask localhost:$P/directories/nobody/scim/v2/Groups/g1 -T body", "404 sent=0."},
        {"AUTH=X: ask localhost:$P/scim/v2/Users/1 -T body", "401 sent=0."},
        {"ask localhost:$P/scim/v2/Users/1 -T body -X PATCH", "413 sent=0."},
        {"ask localhost:$P/scim/v2/Users/1 -T huge", "413 sent=0."},
        {"ask $G/.search -T body -X POST", "413 sent=0."},
        {"ask $G/g1 -T huge", "413 sent=0."},
        {"ask $G/g1 -T - <huge", "413 "},
        {"AUTH=X: ask $G/g1 -T - <body", "401 "},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char command[1024];
        (void)snprintf(command, sizeof(command), "%s%s; grep -q :2.0:Error answer", SHELL,
                       rows[i][0]);
        operator_does(&stack, 0, rows[i][1], command);
    }
    operator_does(&stack, 0, "200 ", SHELL "ask $G/g1 -T - <body");

    /* No worker is left to judge the token. */
    stack_kill(stack_pid(&stack, "app-master.pid"));
    operator_does(&stack, 0, "503 sent=0.",
                  SHELL
                  "kill -KILL $(cat $N/app.pid); "
                  "while curl -sfo /dev/null localhost:$((P + 1))/livez; do sleep 0.05; done; "
                  "ask localhost:$((P + 1))/scim/v2/Groups/g1 -T body; grep -q :2.0:Error answer");
    stack_stop(&stack);
}

Test(large, bodies_of_one_basic_password_have_three_keys_whatever_the_user_name, .timeout = 60,
     .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, nullptr,
                  "echo \"server { listen 127.0.0.1:$((P + 50)); access_log off; "
                  "return 200 \\$sender; }\" >>$N/guard.conf");
    operator_reloads_nginx(&stack, "$N");
    operator_does(&stack, 0, nullptr,
                  "\"$ROOT\"/tests/e2e/edge/overload.py basic_keys $((P + 50))");
    stack_stop(&stack);
}

Test(large, a_group_of_250000_arrives_whole_also_if_the_leader_dies, .timeout = 600,
     .description = "slow")
{
    struct stack stack = start();
    operator_does(&stack, 0, "created=250000",
                  SHELL "group 250000 >body; seq 250000 | sed 's/.*/{\"name\":\"&\"}/' >users; " CTL
                        "import users --socket $N/raft.sock 2>&1");

    /* The leader dies once its log has a part. No read may see some of the members only. A read
     * waits for the entry that is being applied, so on a busy machine it may be refused. The reads
     * go on until one was answered. */
    operator_does(
        &stack, 0, "200 sent=",
        SHELL
        "state() { curl -sH \"$ADMIN\" localhost:$((P + $1))/cluster | "
        "grep -o \"\\\"$2\\\":[0-9]*\" | head -n 1 | cut -d: -f2; }; "
        "leader=$(state 1 leader); before=$(state $leader last); "
        "ask \"$G/g1?excludedAttributes=members\" -T body & put=$!; "
        "while [ $(state $leader last) = $before ]; do kill -0 $put || exit 1; done; "
        "kill -KILL $(cat node-$leader/raft.pid); "
        "answered=; while [ -z \"$answered\" ] || kill -0 $put 2>/dev/null; do "
        "curl -sGH \"$ADMIN\" $G -d attributes=id "
        "--data-urlencode 'filter=members[value eq \"1\"] and not "
        "(members[value eq \"250000\"])' >read; "
        "if grep -q '\"totalResults\":0' read; then answered=yes; "
        "else grep -q '\"503\"\\|\"429\"' read || { cat read; exit 1; }; fi; done; wait $put");
    operator_does(&stack, 0, "250000", SHELL "members");
    stack_up(&stack);
    operator_does(&stack, 0, "100000", SHELL "group 100000 | ask $G/g1 -T - >/dev/null; members");

#ifndef __SANITIZE_ADDRESS__
    /* Eight bodies of 14 MB arrive at two workers at once. The leader admits one large write at a
     * time, so on a busy machine one may get 429, and is sent again. */
    operator_does(&stack, 0, "served=8",
                  SHELL "put() { while said=$(ask -T body "
                        "\"localhost:$((P + 1))/scim/v2/Groups/g1?attributes=id\"); "
                        "[ ${said%% *} = 429 ]; do sleep 1; done; echo $said; }; "
                        "for i in $(seq 8); do put & done | cat >said; cat said; "
                        "echo served=$(grep -c '^200 sent' said)");
    operator_does(&stack, 0, nullptr,
                  "for pid in $(cat $D/node-*/app.pid); do awk '/^VmHWM/ && $2 > 49152 "
                  "{ print; exit 1 }' /proc/$pid/status || exit 1; done");
#endif
    stack_stop(&stack);
}
