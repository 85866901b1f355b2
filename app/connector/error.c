#include "app/connector/error.h"

#include "raft/base/json.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/*
 * Returns the length in bytes of the first UTF-8 character. Returns 0 if it is invalid, a control
 * character, a line separator or a change of text direction.
 */
static size_t printable_len(const uint8_t *at, size_t left)
{
    size_t len = at[0] < 0x80 ? 1 : at[0] < 0xe0 ? 2 : at[0] < 0xf0 ? 3 : 4;
    if (len > left || !json_utf8_valid(bytes_of(at, len)))
        return 0;
    uint32_t point = len == 1 ? at[0] : at[0] & (0x7fu >> len);
    for (size_t i = 1; i < len; i++)
        point = point << 6 | (at[i] & 0x3fu);
    bool control = point < 0x20 || (point >= 0x7f && point < 0xa0) ||
                   (point >= 0x2028 && point <= 0x202e) || (point >= 0x2066 && point <= 0x2069);
    return control ? 0 : len;
}

int error_set(struct error_text *error, const char *format, ...)
{
    struct error_text next = {{0}};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(next.text, sizeof next.text, format, arguments);
    va_end(arguments);
    size_t end = strlen(next.text);
    for (size_t i = 0; i < end;) {
        size_t len = printable_len((const uint8_t *)next.text + i, end - i);
        if (len == 0)
            next.text[i++] = '?';
        i += len;
    }
    *error = next;
    return -EIO;
}

void error_append(struct error_text *text, const char *sentence)
{
    if (sentence[0] && (!text->text[0] || strlen(text->text) + strlen(sentence) < ERROR_BYTES_MAX))
        error_set(text, "%s%s%s", text->text, text->text[0] ? " " : "", sentence);
}
