#include "raft/sys/message.h"

#include "raft/base/json.h"

#include <errno.h>
#include <string.h>

/* A message has room for a few paths or settings of 4 KiB. A longer one is cut. */
#define TEXT_BYTES 16384u

struct bytes message_take_character(struct bytes *text, bool in_value, char store[static 8])
{
    size_t len = 1;
    while (len <= 4 && len <= text->len && !json_utf8_valid(bytes_of(text->at, len)))
        len++;
    bool valid = len <= 4 && len <= text->len;
    struct bytes character = bytes_of(text->at, valid ? len : 1);
    *text = bytes_of(text->at + character.len, text->len - character.len);

    unsigned code = character.at[0] & (character.len == 1 ? 0x7fu : 0x7fu >> character.len);
    for (size_t i = 1; i < character.len; i++)
        code = code << 6 | (character.at[i] & 0x3fu);
    bool control = code < ' ' || (code >= 0x7f && code < 0xa0) || code == 0x2028 ||
                   code == 0x2029 || code == 0xfeff;
    if (!valid || control)
        snprintf(store, 8, "\\u%04x", valid ? code : 0xfffdu);
    else if (in_value && (code == '"' || code == '\\'))
        snprintf(store, 8, "\\%c", (char)code);
    else
        return character;
    return bytes_of_text(store);
}

/* Prints the first `len` bytes of the format into `text`, and returns the length of the result. */
static size_t print_start(char text[static TEXT_BYTES], const char *format, size_t len,
                          va_list arguments)
{
    char part[TEXT_BYTES];
    va_list copy;
    snprintf(part, sizeof(part), "%.*s", (int)len, format);
    va_copy(copy, arguments);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* The whole format was checked at the call. \
                                                      */
    int printed = vsnprintf(text, TEXT_BYTES, part, copy);
#pragma GCC diagnostic pop
    va_end(copy);
    return printed < 0 ? 0 : (size_t)printed < TEXT_BYTES ? (size_t)printed : TEXT_BYTES - 1;
}

/* stderr has no buffer, so characters are gathered, and a usual message takes one write. */
static void gather(FILE *stream, struct writer *out, struct bytes text)
{
    if (text.len > writer_room(out)) {
        struct bytes full = writer_bytes(out);
        fwrite(full.at, 1, full.len, stream);
        out->at -= full.len;
    }
    put_raw(out, text);
}

void message_print(FILE *stream, const char *format, va_list arguments)
{
    char text[TEXT_BYTES], escape[8];
    uint8_t store[4096];
    struct writer out = writer_of(store, sizeof(store));
    int error = errno;
    for (size_t at = 0, done = 0; format[at] != '\0';) {
        at += strcspn(format + at, "\n\t");
        size_t end = print_start(text, format, at, arguments);
        for (struct bytes rest = bytes_from(bytes_of(text, end), done < end ? done : end);
             rest.len > 0;)
            gather(stream, &out, message_take_character(&rest, false, escape));
        if (format[at] != '\0')
            gather(stream, &out, bytes_of(&format[at++], 1));
        done = end + 1;
    }
    fwrite(store, 1, writer_len(&out), stream);
    errno = error;
}

void message_error(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    message_print(stderr, format, arguments);
    va_end(arguments);
}

void message_output(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    message_print(stdout, format, arguments);
    va_end(arguments);
}
