/* Who runs what when root brings a stack up: the owner of the folder, and root only when told so.
 */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <string.h>
#include <unistd.h>

#define LOCAL "\"$ROOT/deploy/local\" "

/* A folder in /tmp, since whoever it is for cannot enter the test's own; O is what it is called. */
#define ELSEWHERE "O=/tmp/rollcall-e2e-owner-$P; export O; "

static void need_root_and_others(const struct stack *stack)
{
    if (geteuid() != 0)
        cr_skip("only root can become somebody else");
    if (stack_shell(stack, "setpriv --reuid 65534 test -x \"$ROLLCALL_BIN/rollcall-node\"", nullptr,
                    0) != 0)
        cr_skip("others cannot enter this folder");
}

/* All that runs for O runs as this user. */
static void expect_all_run_as(const struct stack *stack, const char *user)
{
    setenv("EXPECTED", user, 1);
    operator_does(
        stack, 0, nullptr,
        ELSEWHERE
        "p=$(pgrep -f $O); [ $(echo $p | wc -w) -ge 6 ] || { echo only $p; exit 1; }; "
        "w=$(pgrep -P $(cat $O/nginx.pid),$(cat $O/node-1/nginx.pid)); [ \"$w\" ] || exit "
        "1; for p in $p $w; do u=$(stat -c %u /proc/$p) || continue; [ $u = $EXPECTED ] "
        "|| { ps -f $p; exit 1; }; done");
}

#define UNASKED "unset ROLLCALL_ALLOW_ROOT; "
#define NODE_UP "\"$ROOT/deploy/node\" up --id 1 --dir $N "

Test(owner, root_is_warned_on_loopback_and_refused_elsewhere_until_it_is_allowed, .timeout = 180)
{
    struct stack stack = stack_prepare();

    need_root_and_others(&stack);
    if (stack_shell(&stack, "id rollcall", nullptr, 0) == 0)
        cr_skip("there is a user rollcall");
    operator_does(&stack, 0, "warning: everything runs as root",
                  UNASKED LOCAL "up --nodes 1 --dir $D --port $P");
    operator_enrols(stack.port, 1, 2);
    stack_down(&stack);
    operator_does(&stack, 1, "would run as root", "ROLLCALL_ALLOW_ROOT=no " LOCAL "up --dir $D");
    operator_does(&stack, 1, "can reach 192.0.2.1:80", UNASKED NODE_UP "--http 192.0.2.1:80");
    operator_does(&stack, 1, "can reach 192.0.2.1:70",
                  UNASKED NODE_UP "--http 127.0.0.1:$P --cluster 1=192.0.2.1:70");
    operator_does(&stack, 1, "front  stopped", LOCAL "status --dir $D");
    stack_up(&stack);
    cr_expect_null(
        strstr(operator_does(&stack, 0, nullptr, UNASKED LOCAL "up --dir $D"), "warning"));
    stack_stop(&stack);
}

Test(owner, root_becomes_who_owns_the_folder, .timeout = 180)
{
    struct stack stack = stack_prepare();

    need_root_and_others(&stack);
    operator_does(&stack, 0, nullptr,
                  ELSEWHERE
                  "install -d -o 65534 -g 65534 -m 700 $O && unset ROLLCALL_ALLOW_ROOT && "
                  "cd / && " LOCAL "up --nodes 1 --dir $O --port $P");
    expect_all_run_as(&stack, "65534");
    operator_enrols(stack.port, 1, 2);
    operator_does(&stack, 0, nullptr, ELSEWHERE LOCAL "down --dir $O && rm -r $O");
    stack_stop(&stack);
}

#define WITH_ROLLCALL "unshare -m bash -c 'mount --bind $D/passwd /etc/passwd && cd / && "

Test(owner, a_new_folder_of_root_is_made_for_the_user_rollcall, .timeout = 180)
{
    struct stack stack = stack_prepare();

    need_root_and_others(&stack);
    if (stack_shell(&stack, "unshare -m true", nullptr, 0) != 0)
        cr_skip("no mount namespaces here");
    operator_does(
        &stack, 0, nullptr,
        ELSEWHERE
        "unset ROLLCALL_ALLOW_ROOT; cp /etc/passwd $D/passwd; "
        "echo rollcall:x:65533:65534::/nonexistent:/bin/false >>$D/passwd; " WITH_ROLLCALL LOCAL
        "up --nodes 1 --dir $O --port $P'");
    expect_all_run_as(&stack, "65533");
    operator_enrols(stack.port, 1, 2);
    operator_does(&stack, 0, nullptr, ELSEWHERE WITH_ROLLCALL LOCAL "down --dir $O' && rm -r $O");
    stack_stop(&stack);
}
