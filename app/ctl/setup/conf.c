#include "app/ctl/setup/conf.h"

#include "raft/base/csv.h"
#include "raft/sys/embed.h"
#include "raft/sys/file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

EMBED(rollcall_conf, "deploy/rollcall.conf");

void conf_init(struct conf *conf)
{
    struct bytes text = embedded(rollcall_conf, rollcall_conf_end);
    assert(text.len <= sizeof(conf->text));
    memcpy(conf->text, text.at, text.len);
    conf->len = text.len;
}

int conf_read(struct conf *conf, const char *path)
{
    ssize_t len = file_read(path, conf->text, sizeof(conf->text));
    conf->len = len > 0 ? (size_t)len : 0;
    return len < 0 ? (int)len : conf->len == sizeof(conf->text) ? -EFBIG : 0;
}

static size_t end_of_line(const struct conf *conf, size_t at)
{
    while (at < conf->len && conf->text[at] != '\n' && conf->text[at] != '\r')
        at++;
    return at;
}

/* systemd removes only spaces and tabs, so other blanks stay. */
static struct bytes trim(struct bytes text)
{
    while (bytes_begin(text, " ") || bytes_begin(text, "\t"))
        text = bytes_from(text, 1);
    while (text.len > 0 && (text.at[text.len - 1] == ' ' || text.at[text.len - 1] == '\t'))
        text.len--;
    return text;
}

/* Returns false if the line has no `=`. */
static bool split(struct bytes line, struct bytes *ret_key, struct bytes *ret_value)
{
    const uint8_t *equals = memchr(line.at, '=', line.len);
    if (equals == nullptr)
        return false;
    size_t key_len = (size_t)(equals - line.at);
    *ret_key = trim(bytes_of(line.at, key_len));
    *ret_value = trim(bytes_from(line, key_len + 1));
    return true;
}

/* Where the line of this key begins: the last one that sets it, which counts, else one that says
 * the default. SIZE_MAX: there is none. */
static size_t find(const struct conf *conf, const char *key)
{
    size_t found = SIZE_MAX;
    bool is_set = false;
    for (size_t at = 0, end; at < conf->len; at = end + 1) {
        end = end_of_line(conf, at);
        struct bytes name, value;
        if (!split(bytes_of(conf->text + at, end - at), &name, &value))
            continue;
        bool sets = conf->text[at] != '#';
        if (!bytes_equal(bytes_from(name, sets ? 0 : 1), bytes_of_text(key)))
            continue;
        if (sets || !is_set)
            found = at;
        is_set = is_set || sets;
    }
    return found;
}

bool conf_set(struct conf *conf, const char *key, const char *value)
{
    char line[CONF_VALUE_MAX + 80];
    size_t at = find(conf, key), end = at != SIZE_MAX ? end_of_line(conf, at) : conf->len;
    if (value == nullptr && (at == SIZE_MAX || conf->text[at] == '#'))
        return true;
    int len = value != nullptr ? snprintf(line, sizeof(line), "%s=%s", key, value)
                               : snprintf(line, sizeof(line), "#%s=", key);
    if (at == SIZE_MAX) { /* a line of its own */
        at = end;
        len = snprintf(line, sizeof(line), "%s%s=%s\n",
                       at > 0 && conf->text[at - 1] != '\n' ? "\n" : "", key, value);
    }
    size_t rest = conf->len - end;
    if ((size_t)len >= sizeof(line) || at + (size_t)len + rest > sizeof(conf->text))
        return false;
    memmove(conf->text + at + len, conf->text + end, rest);
    memcpy(conf->text + at, line, (size_t)len);
    conf->len = at + (size_t)len + rest;
    return value != nullptr || conf_set(conf, key, nullptr); /* further lines that set it */
}

/* systemd removes one pair of quotes around a value. */
static struct bytes unquoted(struct bytes value)
{
    bool is_quoted = value.len >= 2 && (value.at[0] == '"' || value.at[0] == '\'') &&
                     value.at[value.len - 1] == value.at[0];
    return is_quoted ? bytes_of(value.at + 1, value.len - 2) : value;
}

/* systemd keeps a quote unless it begins the value, or is of the kind that encloses the value. */
static const char *validate_prose(struct bytes written, const char *value)
{
    bool begins_with_quote = bytes_begin(written, "\"") || bytes_begin(written, "'");
    if (strchr(value, '\\') != nullptr ||
        (begins_with_quote && strchr(value, written.at[0]) != nullptr))
        return "this text must not contain a backslash, or the kind of quote that it begins with";
    return nullptr;
}

static const char *read_line(struct bytes text, struct conf_line *line)
{
    static const char of_key[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    struct bytes key, written;
    if (!split(text, &key, &written) || key.len == 0 || key.len >= sizeof(line->key))
        return "expected KEY=value";
    if (csv_trim(key).len < key.len)
        return "systemd would ignore this key, because a byte order mark or another invisible "
               "character stands beside it: remove that";
    snprintf(line->key, sizeof(line->key), "%.*s", (int)key.len, (const char *)key.at);
    if (strspn(line->key, of_key) != key.len)
        return "expected KEY=value, with only capitals, digits and _ in the key";
    struct bytes value = unquoted(written);
    if (value.len >= sizeof(line->value))
        return "the value is too long";
    snprintf(line->value, sizeof(line->value), "%.*s", (int)value.len, (const char *)value.at);
    if (strcmp(line->key, "ROLLCALL_BRAND") == 0 || strcmp(line->key, "ROLLCALL_ATTRIBUTES") == 0)
        return validate_prose(written, line->value);
    if (strpbrk(line->value, "\"'\\") != nullptr)
        return "the value must not contain quotes, backslashes or carriage returns";
    return nullptr;
}

/* systemd passes over a line without a valid key, so invisible characters do no harm here. */
static bool sets_nothing(struct bytes text)
{
    text = csv_trim(text);
    return text.len == 0 || text.at[0] == '#' || text.at[0] == ';';
}

bool conf_get(const struct conf *conf, const char *key, char ret_value[CONF_VALUE_MAX])
{
    bool found = false;
    struct conf_line line = {.number = 0};
    while (conf_next(conf, &line)) {
        if (line.fault != nullptr || strcmp(line.key, key) != 0)
            continue;
        memcpy(ret_value, line.value, sizeof(line.value)); /* the last one counts, as for systemd */
        found = true;
    }
    return found;
}

bool conf_next(const struct conf *conf, struct conf_line *line)
{
    while (line->next < conf->len) {
        size_t end = end_of_line(conf, line->next);
        struct bytes text = bytes_of(conf->text + line->next, end - line->next);
        line->number++;
        line->next =
            end + (bytes_begin(bytes_of(conf->text + end, conf->len - end), "\r\n") ? 2 : 1);
        line->key[0] = line->value[0] = '\0';
        if (memchr(text.at, '\0', text.len) != nullptr) {
            line->fault = "it contains a NUL, as UTF-16 does: save the file as UTF-8";
            line->next = conf->len;
            return true;
        }
        if (sets_nothing(text))
            continue;
        line->fault = read_line(text, line);
        return true;
    }
    return false;
}
