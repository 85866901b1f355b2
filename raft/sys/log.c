#include "raft/sys/log.h"

#include "raft/sys/message.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LINE_BYTES 2048u
/* A field is begun only if this much room is left after its key: two quotes and an escape. */
#define VALUE_BYTES_MIN 8u

/* Writes whole characters, and leaves a byte for a closing quote. Returns false if `text` is cut.
 */
static bool put_escaped(struct writer *out, struct bytes text, bool in_value)
{
    char store[8];
    while (text.len > 0) {
        struct bytes written = message_take_character(&text, in_value, store);
        if (written.len >= writer_room(out))
            return false;
        put_raw(out, written);
    }
    return true;
}

static bool needs_quotes(struct bytes value)
{
    char store[8];
    while (value.len > 0) {
        uint8_t first = message_take_character(&value, true, store).at[0];
        if (first == '\\' || first == ' ' || first == '=')
            return true;
    }
    return false;
}

/* `key` is all that stands between the last value and this one. Returns false if the line is full.
 */
static bool put_field(struct writer *out, struct bytes key, struct bytes value, bool quoted)
{
    if (key.len + VALUE_BYTES_MIN > writer_room(out) || !put_escaped(out, key, false))
        return false;
    const char *quote = quoted || needs_quotes(value) ? "\"" : "";
    put_text(out, quote);
    bool whole = put_escaped(out, value, true);
    put_text(out, writer_room(out) > 0 ? quote : "");
    return whole;
}

/*
 * Prints the format up to `end` into `text`, and returns the length. This is how the bounds of a
 * value are found without looking at its bytes, and without a second parser of conversions.
 */
static size_t print_until(char text[static LINE_BYTES], const char *format, const char *end,
                          va_list arguments)
{
    char part[LINE_BYTES];
    va_list copy;
    snprintf(part, sizeof(part), "%.*s", (int)(end - format), format);
    va_copy(copy, arguments);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* the whole format was checked at the call \
                                                      */
    int len = vsnprintf(text, LINE_BYTES, part, copy);
#pragma GCC diagnostic pop
    va_end(copy);
    assert(len >= 0);
    return (size_t)len < LINE_BYTES ? (size_t)len : LINE_BYTES - 1;
}

static void put_fields(struct writer *out, const char *format, va_list arguments)
{
    char text[LINE_BYTES];
    size_t done = 0;
    for (const char *at = strchr(format, '='); at != nullptr; at = strchr(at, '=')) {
        bool quoted = *++at == '"';
        size_t key_end = print_until(text, format, at, arguments);
        at += quoted;
        size_t begin = print_until(text, format, at, arguments);
        at += strcspn(at, quoted ? "\"" : " ");
        size_t end = print_until(text, format, at, arguments);
        if (!put_field(out, bytes_of(text + done, key_end - done),
                       bytes_of(text + begin, end - begin), quoted))
            return;
        at += *at == '"';
        done = print_until(text, format, at, arguments);
    }
    size_t end = print_until(text, format, format + strlen(format), arguments);
    (void)put_escaped(out, bytes_of(text + done, end - done), false);
}

void log_fields(char *ret_fields, size_t size, const char *format, ...)
{
    struct writer out = writer_of(ret_fields, size - 1);
    va_list arguments;
    va_start(arguments, format);
    put_fields(&out, format, arguments);
    va_end(arguments);
    ret_fields[writer_len(&out)] = '\0';
}

void log_event(const char *event, const char *format, ...)
{
    char line[LINE_BYTES];
    struct timespec now;
    struct tm utc;
    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &utc);
    size_t used = strftime(line, sizeof(line), "time=%Y-%m-%dT%H:%M:%S", &utc);
    int more = snprintf(line + used, sizeof(line) - used, ".%03ldZ pid=%d event=%s ",
                        now.tv_nsec / 1000000, (int)getpid(), event);
    used += (size_t)more;

    struct writer out = writer_of(line + used, sizeof(line) - used - 1);
    va_list arguments;
    va_start(arguments, format);
    put_fields(&out, format, arguments);
    va_end(arguments);
    used += writer_len(&out);
    line[used++] = '\n';
    if (write(STDERR_FILENO, line, used) < 0)
        return; /* nowhere left to say so */
}
