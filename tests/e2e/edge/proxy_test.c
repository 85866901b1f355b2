/* Whose address counts behind a proxy. The proxies are 127.0.0.8 and the front 127.0.0.9. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

static void expect_status(const struct stack *stack, const char *from, const char *forwarded_for,
                          const char *status)
{
    char command[256];

    snprintf(command, sizeof command,
             "curl -s -o /dev/null -w '%%{http_code}' --interface %s -H 'X-Forwarded-For: %s' "
             "127.0.0.1:$((P + 1))/problems",
             from, forwarded_for);
    operator_does(stack, 0, status, command);
}

Test(proxy, gives_each_client_its_own_limits_by_the_last_forwarded_address, .timeout = 60)
{
    struct stack stack;

    setenv("ROLLCALL_PROXIES", "2001:db8::5 127.0.0.8/31 198.51.100.0/24", 1);
    setenv("ROLLCALL_FRONTS", "127.0.0.9", 1);
    stack = stack_start();
    /* All but 127.0.0.1 get one request a minute. */
    operator_does(&stack, 0, nullptr,
                  "sed -i 's|127.0.0.0/8|127.0.0.1|; s|=200r/s|=1r/m|; s| burst=400 nodelay||' "
                  "$N/guard.conf");
    operator_reloads_nginx(&stack, "$N");

    expect_status(&stack, "127.0.0.8", "192.0.2.1", "200");
    expect_status(&stack, "127.0.0.8", "192.0.2.1", "429");
    expect_status(&stack, "127.0.0.8", "192.0.2.2", "200");

    /* What a client sent does not count, with the proxy or without. */
    expect_status(&stack, "127.0.0.8", "127.0.0.1, 192.0.2.1", "429");
    expect_status(&stack, "127.0.0.2", "192.0.2.3", "200");
    expect_status(&stack, "127.0.0.2", "192.0.2.4", "429");

    /* A platform may append its own address. Listed addresses are skipped, and no others. */
    expect_status(&stack, "127.0.0.8", "192.0.2.5, 2001:db8::5", "200");
    expect_status(&stack, "127.0.0.8", "192.0.2.6, 2001:db8::5", "200");
    expect_status(&stack, "127.0.0.8", "127.0.0.1, 192.0.2.6, 2001:db8::5", "429");

    /* Caddy replaces the header, so a client in a listed network keeps its own address. */
    expect_status(&stack, "127.0.0.8", "198.51.100.1", "200");
    expect_status(&stack, "127.0.0.8", "198.51.100.2", "200");
    expect_status(&stack, "127.0.0.8", "198.51.100.1", "429");

    /* A front is not limited, and no header makes or unmakes one. */
    expect_status(&stack, "127.0.0.9", "192.0.2.1", "200");
    expect_status(&stack, "127.0.0.8", "127.0.0.9", "200");
    expect_status(&stack, "127.0.0.8", "127.0.0.9", "429");
    stack_stop(&stack);
}
