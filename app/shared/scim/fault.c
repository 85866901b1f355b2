#include "app/shared/scim/fault.h"

#include "raft/base/json.h"

#include <stdarg.h>
#include <stdio.h>

bool scim_refuse(struct scim_fault *ret_fault, const char *type, const char *format, ...)
{
    struct scim_fault fault = {.status = 400, .type = type};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(fault.detail, sizeof(fault.detail), format, arguments);
    va_end(arguments);
    /* Bytes that are not valid UTF-8 become `?`. They occur if quoted input was malformed, or was
     * truncated inside a character. */
    for (char *at = fault.detail; *at != '\0';) {
        size_t len = 1;
        while (len < 4 && at[len] != '\0' && !json_utf8_valid(bytes_of(at, len)))
            len++;
        if (json_utf8_valid(bytes_of(at, len)))
            at += len;
        else
            *at++ = '?';
    }
    *ret_fault = fault;
    return false;
}
