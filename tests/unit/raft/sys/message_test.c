#include "raft/sys/message.h"

#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

[[gnu::format(printf, 2, 3)]] static void expect_printed(const char *wanted, const char *format,
                                                         ...)
{
    char *text;
    size_t len;
    FILE *stream = open_memstream(&text, &len);
    va_list arguments;
    va_start(arguments, format);
    message_print(stream, format, arguments);
    va_end(arguments);
    fclose(stream);
    cr_expect_str_eq(text, wanted);
    free(text);
}

Test(message, escapes_its_arguments_and_keeps_its_format)
{
    expect_printed("\na\\u000a\n\tb\\u0009 5% \\u000d\n\n", "\n%s\n\t%.2s %d%% %c\n\n", "a\n",
                   "b\tc", 5, '\r');
    expect_printed("\\ufeffé \"\\ \\ufffd", "%s", "\xef\xbb\xbfé \"\\ \x9b");
}

Test(message, may_be_longer_than_its_buffer)
{
    char value[6000] = "", wanted[6010];
    memset(value, 'a', sizeof(value) - 1);
    snprintf(wanted, sizeof(wanted), "%s: why\n", value);
    expect_printed(wanted, "%s: why\n", value);
}
