#include "app/ctl/wal/aof.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

/* A number of this many digits cannot overflow. */
#define DIGITS_MAX 18u

static void expect(struct reader *in, const char *text)
{
    if (!bytes_equal(get_raw(in, strlen(text)), bytes_of_text(text)))
        in->bad = true;
}

/* Reads a line such as "$12\r\n". */
static size_t get_number_line(struct reader *in, const char *prefix)
{
    size_t number = 0, digits = 0;
    expect(in, prefix);
    for (; !in->bad && digits < DIGITS_MAX && in->at < in->end && isdigit(*in->at); digits++)
        number = number * 10 + (size_t)(get_u8(in) - '0');
    if (digits == 0)
        in->bad = true;
    expect(in, "\r\n");
    return number;
}

static struct bytes get_argument(struct reader *in)
{
    struct bytes argument = get_raw(in, get_number_line(in, "$"));
    expect(in, "\r\n");
    return argument;
}

static bool is_name(struct bytes name)
{
    for (size_t i = 0; i < name.len; i++) {
        if (!isgraph(name.at[i]))
            return false;
    }
    return name.len > 0;
}

/* Reads a command, and returns its name. */
static struct bytes get_command(struct reader *in)
{
    size_t count = get_number_line(in, "*");
    struct bytes name = get_argument(in);
    if (count == 0 || !is_name(name))
        in->bad = true;
    for (size_t i = 1; i < count && !in->bad; i++)
        get_argument(in);
    return name;
}

static bool is_named(struct bytes name, const char *text)
{
    return name.len == strlen(text) && strncasecmp((const char *)name.at, text, name.len) == 0;
}

static bool contains_command(struct bytes bytes)
{
    for (size_t offset = 0; offset < bytes.len; offset++) {
        if (bytes.at[offset] != '*')
            continue;
        struct reader in = reader_of(bytes_from(bytes, offset));
        get_command(&in);
        if (!in.bad)
            return true;
    }
    return false;
}

struct aof_scan aof_scan(struct bytes file)
{
    size_t offset = 0, good_bytes = 0;
    bool in_transaction = false;
    while (offset < file.len) {
        struct bytes rest = bytes_from(file, offset), name = bytes_of_text("");
        struct reader in = reader_of(rest);
        if (bytes_begin(rest, "#"))
            get_number_line(&in, "#TS:"); /* The setting aof-timestamp-enabled adds these. */
        else
            name = get_command(&in);
        if (in.bad)
            return (struct aof_scan){contains_command(rest) ? AOF_DAMAGED : AOF_TORN, good_bytes};
        offset = file.len - reader_left(&in);
        in_transaction = in_transaction ? !is_named(name, "EXEC") : is_named(name, "MULTI");
        if (!in_transaction)
            good_bytes = offset;
    }
    return (struct aof_scan){in_transaction ? AOF_TORN : AOF_WHOLE, good_bytes};
}
