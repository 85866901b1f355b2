#include "raft/directory/protocol/scope.h"

#include "raft/base/json.h"

bool directory_name_valid(struct bytes name)
{
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.at[i];
        if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c == '-' && i > 0)))
            return false;
    }
    return name.len > 0 && name.len <= DIRECTORY_NAME_BYTES_MAX;
}

bool directory_text_is_plain(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.at[i] < ' ' || text.at[i] == 0x7f)
            return false;
    return true;
}

bool directory_text_valid(struct bytes text)
{
    return directory_text_is_plain(text) && text.len <= DIRECTORY_TEXT_BYTES_MAX &&
           json_utf8_valid(text);
}

bool scope_is_empty(struct scope scope)
{
    return scope.directory.len == 0 && scope.token.len == 0;
}

bool scope_is_all(struct scope scope)
{
    return bytes_equal(scope.directory, bytes_of_text(DIRECTORY_ALL));
}

void put_scope(struct writer *out, struct scope scope)
{
    if (scope_is_empty(scope))
        return;
    put_bytes(out, scope.directory);
    put_bytes(out, scope.token);
}

struct scope get_scope(struct reader *in)
{
    struct scope scope = {0};
    if (reader_left(in) == 0)
        return scope;
    scope.directory = get_bytes(in);
    scope.token = get_bytes(in);
    if (scope_is_empty(scope) || scope.directory.len > DIRECTORY_NAME_BYTES_MAX ||
        (scope.token.len != 0 && scope.token.len != TOKEN_HASH_BYTES))
        in->bad = true;
    return scope;
}

void print_scope(struct writer *out, const char *name, struct scope scope)
{
    (void)name;
    if (scope.directory.len > 0)
        print_bytes(out, "directory", scope.directory);
    if (scope.token.len > 0)
        put_text(out, " token=yes");
}

/* If a directory_info includes DIRECTORY_DETAILS_FIELDS, its encoding begins with this byte and
 * those fields. Otherwise it begins with the length of the name, whose first byte never has this
 * value. */
#define MARK_DETAILS 0xfeu

void put_directory_info(struct writer *out, struct directory_info info)
{
    const struct directory_info *value = &info;
    if (info.history_days != 0) {
        put_u8(out, MARK_DETAILS);
        DIRECTORY_DETAILS_FIELDS(SCHEMA_PUT)
    }
    DIRECTORY_INFO_FIELDS(SCHEMA_PUT)
}

struct directory_info get_directory_info(struct reader *in)
{
    struct directory_info info = {.history_days = 0}, *value = &info;
    if (reader_left(in) > 0 && *in->at == MARK_DETAILS) {
        (void)get_u8(in);
        DIRECTORY_DETAILS_FIELDS(SCHEMA_GET)
        in->bad |= info.history_days == 0;
    }
    DIRECTORY_INFO_FIELDS(SCHEMA_GET)
    return info;
}

void print_directory_info(struct writer *out, const char *name, struct directory_info info)
{
    const struct directory_info *value = &info;
    (void)name;
    DIRECTORY_INFO_FIELDS(SCHEMA_PRINT)
}

/* Flags in the encoded role byte. MARK_USED says that `used_ms` follows, MARK_MAPS that `may_map`
 * is 1, and MARK_HELP that `return_url` and `contact` follow. */
#define MARK_USED 0x80u
#define MARK_MAPS 0x40u
#define MARK_HELP 0x20u

void put_token_info(struct writer *out, struct token_info info)
{
    const struct token_info *value = &info;
    info.role |= info.used_ms != 0 ? MARK_USED : 0;
    info.role |= info.may_map != 0 ? MARK_MAPS : 0;
    bool has_help = info.return_url.len + info.contact.len > 0;
    info.role |= has_help ? MARK_HELP : 0;
    TOKEN_INFO_FIELDS(SCHEMA_PUT)
    if (info.used_ms != 0)
        put_u64(out, info.used_ms);
    if (has_help) {
        put_bytes(out, info.return_url);
        put_bytes(out, info.contact);
    }
}

struct token_info get_token_info(struct reader *in)
{
    struct token_info info = {.used_ms = 0}, *value = &info;
    TOKEN_INFO_FIELDS(SCHEMA_GET)
    info.may_map = (info.role & MARK_MAPS) != 0;
    info.role &= (uint8_t)~MARK_MAPS;
    if ((info.role & MARK_USED) != 0) {
        info.role &= (uint8_t)~MARK_USED;
        info.used_ms = get_u64(in);
        in->bad |= info.used_ms == 0;
    }
    if ((info.role & MARK_HELP) != 0) {
        info.role &= (uint8_t)~MARK_HELP;
        info.return_url = get_bytes(in);
        info.contact = get_bytes(in);
        in->bad |= info.return_url.len + info.contact.len == 0;
    }
    return info;
}

void print_token_info(struct writer *out, const char *name, struct token_info info)
{
    const struct token_info *value = &info;
    (void)name;
    TOKEN_INFO_FIELDS(SCHEMA_PRINT)
}
