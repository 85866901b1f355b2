#include "raft/sys/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <criterion/criterion.h>

static FILE *captured;

static void capture(void)
{
    captured = tmpfile();
    cr_assert(captured != nullptr && dup2(fileno(captured), STDERR_FILENO) == STDERR_FILENO);
}

TestSuite(logger, .init = capture);

/* Returns what was logged since the last call, from "event=" on. */
static const char *logged(void)
{
    static char line[8192];
    ssize_t len = pread(STDERR_FILENO, line, sizeof(line) - 1, 0);
    cr_assert(len > 0 && len <= 2048, "%zd bytes", len);
    cr_assert(ftruncate(STDERR_FILENO, 0) == 0 && lseek(STDERR_FILENO, 0, SEEK_SET) == 0);
    line[len] = '\0';
    const char *event = strstr(line, "event=");
    cr_assert_not_null(event);
    return event;
}

Test(logger, leaves_plain_values_as_they_are)
{
    log_event("e", "n=%" PRIu64 " at=%s:%u none=%s text=\"%.*s: a=b é 😀, 5%%\" last=%03d",
              UINT64_MAX, "[::1]", 7u, "", 2, "abc", 4);
    cr_expect_str_eq(logged(), "event=e n=18446744073709551615 at=[::1]:7 none= "
                               "text=\"ab: a=b é 😀, 5%\" last=004\n");
}

Test(logger, quotes_and_escapes_every_value_that_needs_it)
{
    static const char *const rows[][2] = {
        {"a b", "a b"},
        {"a=b", "a=b"},
        {"\" event=\"x", "\\\" event=\\\"x"},
        {"a\\", "a\\\\"},
        {"a\n\x1b\x7f", "a\\u000a\\u001b\\u007f"},
        {"\xc2\x9b\xe2\x80\xa8\xe2\x80\xa9", "\\u009b\\u2028\\u2029"},
        {"\xff\xc0\x80é\xe2\x82", "\\ufffd\\ufffd\\ufffdé\\ufffd\\ufffd"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char expected[256];
        log_event("e", "file=%s/x n=%d text=\"%s\"", rows[i][0], 1, rows[i][0]);
        snprintf(expected, sizeof(expected), "event=e file=\"%s/x\" n=1 text=\"%s\"\n", rows[i][1],
                 rows[i][1]);
        cr_expect_str_eq(logged(), expected);
    }
}

Test(logger, cuts_a_long_line_between_characters_and_closes_its_quote)
{
    static char plain[3000], quotes[3000];
    memset(quotes, '"', sizeof(quotes) - 1);
    for (size_t len = 1900; len < 2100; len++) {
        memset(plain, 'x', len);
        log_event("e", "file=%s text=\"%s\" n=%d", plain, quotes, 1);
        const char *rest = logged() + strlen("event=e file=");
        rest += strspn(rest, "x");
        if (strcmp(rest, "\n") == 0)
            continue;
        cr_assert(strncmp(rest, " text=\"", 7) == 0, "%zu: %s", len, rest);
        for (rest += 7; strncmp(rest, "\\\"", 2) == 0;)
            rest += 2;
        cr_assert_str_eq(rest, "\"\n", "%zu: %s", len, rest);
    }
}
