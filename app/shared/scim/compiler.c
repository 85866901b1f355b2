/* Helpers for all parts of scim_compile: they record errors and decode JSON strings. */
#include "app/shared/scim/compile_private.h"

#include <stdarg.h>
#include <stdio.h>

bool compile_refuse(struct compiler *c, const char *type, const char *format, ...)
{
    if (c->failed)
        return false;
    char detail[sizeof(c->fault.detail)];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(detail, sizeof(detail), format, arguments);
    va_end(arguments);
    c->failed = true;
    return c->position == 0 ? scim_refuse(&c->fault, type, "%s", detail)
                            : scim_refuse(&c->fault, type, "operation %u: %s", c->position, detail);
}

bool compile_exceed(struct compiler *c, const char *what, unsigned limit, const char *unit)
{
    if (c->failed)
        return false;
    if (c->attribute.len > 0)
        compile_refuse(c, nullptr, "%s exceeds %u %s at `%.*s`", what, limit, unit,
                       QUOTED(c->attribute));
    else
        compile_refuse(c, nullptr, "%s exceeds %u %s", what, limit, unit);
    c->fault.status = 413;
    return false;
}

bool compile_lack_memory(struct compiler *c)
{
    if (c->failed)
        return false;
    compile_refuse(c, nullptr, "there is not enough memory to read the body; try again later");
    c->fault.status = 503;
    return false;
}

bool compile_charge(struct compiler *c, size_t cost)
{
    c->cost += cost;
    if (c->cost > COMPILE_COST_MAX)
        compile_exceed(c, "the work for paths and attributes", COMPILE_COST_MAX, "bytes");
    return !c->failed;
}

bool compile_is_empty(struct bytes value)
{
    if (value.at[0] != '[' && value.at[0] != '{')
        return value.at[0] == 'n';
    size_t end = 1;
    while (value.at[end] <= ' ')
        end++;
    return end + 1 == value.len;
}

struct bytes compile_text(struct compiler *c, struct bytes string)
{
    const uint8_t *start = c->texts.at;
    struct reader in = reader_of(string);
    json_get_string(&in, &c->texts);
    struct bytes text = writer_since(&c->texts, start);
    put_u8(&c->texts, 0);
    /* `texts` cannot overflow: it is as large as the body, a decoded string with its NUL is shorter
     * than its JSON form, and no string is stored twice. */
    assert(!in.bad && !c->texts.bad);
    return text;
}

struct bytes compile_word(struct compiler *c, struct bytes string)
{
    if (string.at[0] != '"')
        return string;
    return string.len <= 256 ? compile_text(c, string) : bytes_of_text("");
}

bool compile_pick(struct compiler *c, struct bytes object, const char *const *names, size_t count,
                  struct bytes *ret_values)
{
    struct reader in = reader_of(object);
    struct json_member member;
    for (size_t i = 0; i < count; i++)
        ret_values[i] = (struct bytes){0};
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        uint8_t *mark = c->texts.at;
        struct bytes name = compile_word(c, member.key);
        for (size_t i = 0; i < count; i++) {
            if (!attribute_name_is(name, names[i]))
                continue;
            if (ret_values[i].len > 0)
                return compile_refuse(c, "invalidSyntax", "`%s` is given twice", names[i]);
            ret_values[i] = member.value;
        }
        c->texts.at = mark;
    }
    return true;
}
