#include "app/ctl/ctl.h"

#include "raft/base/json.h"
#include "raft/sys/message.h"

#include <stdarg.h>
#include <stdio.h>

enum ctl_exit ctl_report(enum ctl_exit code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fputs("rollcallctl: ", stderr);
    message_print(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    return code;
}

uint32_t ctl_node_id(const char *text)
{
    struct reader in = reader_of(bytes_of_text(text));
    uint64_t id = json_get_u64(&in);
    return reader_done(&in) && id <= UINT32_MAX ? (uint32_t)id : 0;
}
