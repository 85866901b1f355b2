#include "raft/base/csv.h"

#include <string.h>

/* --- blanks and formulas ---------------------------------------------------------------------- */

size_t csv_blank_len(struct bytes text)
{
    const uint8_t *at = text.at;
    if (text.len >= 1 && at[0] <= ' ')
        return 1;
    if (text.len >= 2 && at[0] == 0xc2 && at[1] == 0xa0)
        return 2;
    if (text.len < 3 || (at[0] & 0xf0) != 0xe0)
        return 0;
    unsigned point = (at[0] & 0x0fu) << 12 | (at[1] & 0x3fu) << 6 | (at[2] & 0x3fu);
    bool blank = (point >= 0x2000 && point <= 0x200b) || point == 0x202f || point == 0x205f ||
                 point == 0x3000 || point == 0xfeff;
    return blank ? 3 : 0;
}

struct bytes csv_trim(struct bytes text)
{
    while (csv_blank_len(text) > 0)
        text = bytes_from(text, csv_blank_len(text));
    for (size_t len = 1; len <= 3 && len <= text.len; len++) {
        if (csv_blank_len(bytes_from(text, text.len - len)) == len) {
            text.len -= len;
            len = 0;
        }
    }
    return text;
}

bool csv_begins_with_sign(struct bytes text)
{
    /* The last four are the full-width signs, which East Asian spreadsheets accept. */
    static const char *const signs[] = {
        "=", "+", "-", "@", "\xef\xbc\x9d", "\xef\xbc\x8b", "\xef\xbc\x8d", "\xef\xbc\xa0"};
    for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
        if (bytes_begin(text, signs[i]))
            return true;
    }
    return false;
}

/* Blanks are skipped because spreadsheets may trim a cell; apostrophes, so that a text that looks
 * guarded is guarded again and csv_unguard() can be exact. */
bool csv_needs_guard(struct bytes text)
{
    while (text.len > 0) {
        if (csv_begins_with_sign(text) || text.at[0] == '\t' || text.at[0] == '\r')
            return true;
        size_t len = text.at[0] == '\'' ? 1 : csv_blank_len(text);
        if (len == 0)
            break;
        text = bytes_from(text, len);
    }
    return false;
}

struct bytes csv_unguard(struct bytes field)
{
    return csv_needs_guard(field) && field.at[0] == '\'' ? bytes_from(field, 1) : field;
}

/* A spreadsheet that expects another separator ignores our quotes, and ends a cell at these. */
static bool may_end_cell(uint8_t byte)
{
    return byte == ';' || byte == '\t' || byte == '\r' || byte == '\n';
}

/* Returns true if a cell may begin at this offset, and would be a formula. Quotes are skipped too,
 * because they would open that cell. */
static bool is_inner_formula(struct bytes text, size_t at)
{
    if (at == 0 || !may_end_cell(text.at[at - 1]))
        return false;
    text = bytes_from(text, at);
    while (text.len > 0 && !may_end_cell(text.at[0])) {
        size_t len = text.at[0] == '\'' || text.at[0] == '"' ? 1 : csv_blank_len(text);
        if (len == 0)
            break;
        text = bytes_from(text, len);
    }
    return csv_begins_with_sign(text);
}

bool csv_needs_inner_guard(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (is_inner_formula(text, i))
            return true;
    }
    return false;
}

struct bytes csv_unguard_inner(struct bytes field, struct writer *store)
{
    size_t begin = writer_len(store);
    for (size_t i = 0; i < field.len; i++) {
        if (field.at[i] != '\'' || !is_inner_formula(field, i))
            put_u8(store, field.at[i]);
    }
    return bytes_from(writer_bytes(store), begin);
}

/* --- writing ---------------------------------------------------------------------------------- */

/* Spreadsheets also split at semicolons and tabs, and a formula could begin behind one. */
static bool needs_quotes(struct bytes text)
{
    static const char special[] = {',', ';', '\t', '"', '\r', '\n'};
    for (size_t i = 0; i < text.len; i++) {
        if (memchr(special, text.at[i], sizeof(special)) != nullptr)
            return true;
    }
    return csv_trim(text).len < text.len;
}

void csv_put_field(struct writer *out, struct bytes text, enum csv_mode mode)
{
    const char *guard = mode == CSV_GUARDED && csv_needs_guard(text) ? "'" : "";
    if (!needs_quotes(text)) {
        put_text(out, guard);
        put_raw(out, text);
        return;
    }
    put_u8(out, '"');
    put_text(out, guard);
    for (size_t i = 0; i < text.len; i++) {
        if (mode == CSV_GUARDED && is_inner_formula(text, i))
            put_u8(out, '\'');
        if (text.at[i] == '"')
            put_u8(out, '"');
        put_u8(out, text.at[i]);
    }
    put_u8(out, '"');
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Returns the length of the line end at the start of the text, or 0. */
static size_t line_end(struct bytes text)
{
    size_t returns = 0;
    while (returns < 2 && returns < text.len && text.at[returns] == '\r')
        returns++;
    if (returns < text.len && text.at[returns] == '\n')
        return returns + 1;
    return returns > 0 ? 1 : 0;
}

uint64_t csv_count_line_ends(struct bytes text)
{
    uint64_t count = 0;
    for (size_t at = 0; at < text.len; at++) {
        if (text.at[at] == '\n' || text.at[at] == '\r') {
            at += line_end(bytes_from(text, at)) - 1;
            count++;
        }
    }
    return count;
}

static bool ends_field(uint8_t byte, char separator)
{
    return byte == (uint8_t)separator || byte == '\n' || byte == '\r';
}

/* Returns the text up to the next separator or line end. */
static struct bytes plain_field(struct bytes text, char separator)
{
    size_t len = 0;
    while (len < text.len && !ends_field(text.at[len], separator))
        len++;
    return bytes_of(text.at, len);
}

/* Reads from behind the opening quote. Returns the offset of the closing quote, or the length of
 * the text. Only a field with doubled quotes is copied. */
static size_t read_quoted(struct bytes text, struct writer *store, struct bytes *ret_field)
{
    size_t at = 0, copied = 0, begin = writer_len(store);
    for (; at < text.len; at++) {
        if (text.at[at] != '"')
            continue;
        if (at + 1 == text.len || text.at[at + 1] != '"')
            break;
        at++;
        put_raw(store, bytes_of(text.at + copied, at - copied));
        copied = at + 1;
    }
    if (copied > 0)
        put_raw(store, bytes_of(text.at + copied, at - copied));
    *ret_field = copied > 0 ? bytes_from(writer_bytes(store), begin) : bytes_of(text.at, at);
    return at;
}

/* Reads the field at `record->len`, and moves that to the field's end. */
static struct bytes read_field(struct bytes text, char separator, struct writer *store,
                               struct csv_record *record, bool *ret_quoted)
{
    struct bytes plain = plain_field(bytes_from(text, record->len), separator), field = plain;
    struct bytes trimmed = csv_trim(plain);
    *ret_quoted = trimmed.len > 0 && trimmed.at[0] == '"';
    if (!*ret_quoted) {
        record->len += plain.len;
        return plain;
    }
    size_t open = (size_t)(trimmed.at - text.at) + 1;
    size_t close = open + read_quoted(bytes_from(text, open), store, &field);
    if (close == text.len) {
        record->wrong = "a quote is opened here and not closed";
        record->len = text.len;
        return field;
    }
    struct bytes behind = plain_field(bytes_from(text, close + 1), separator);
    bool within_plain = close < record->len + plain.len;
    record->len = close + 1 + behind.len;
    if (csv_trim(behind).len == 0)
        return field;
    /* A text such as `"Bob" Stone` only begins with a quotation. */
    *ret_quoted = false;
    if (!within_plain || memchr(behind.at, '"', behind.len) != nullptr)
        record->wrong = "text stands behind a quote that closes a field";
    return plain;
}

void csv_read(struct bytes text, char separator, uint8_t store[static CSV_RECORD_BYTES_MAX],
              struct csv_record *ret_record)
{
    struct writer copies = writer_of(store, CSV_RECORD_BYTES_MAX);
    ret_record->len = ret_record->fields = 0;
    ret_record->wrong = nullptr;
    for (;; ret_record->len++) {
        bool quoted;
        struct bytes field = read_field(text, separator, &copies, ret_record, &quoted);
        if (ret_record->fields < CSV_FIELDS_MAX) {
            ret_record->quoted[ret_record->fields] = quoted;
            ret_record->field[ret_record->fields++] = field;
        } else if (field.len > 0 && ret_record->wrong == nullptr) {
            ret_record->wrong = "it has more than 512 fields";
        }
        if (ret_record->len == text.len || text.at[ret_record->len] != (uint8_t)separator)
            break;
    }
    struct bytes body = bytes_of(text.at, ret_record->len);
    ret_record->len += line_end(bytes_from(text, body.len));
    if (ret_record->len > CSV_RECORD_BYTES_MAX && ret_record->wrong == nullptr)
        ret_record->wrong = csv_count_line_ends(body) > 0
                                ? "a quote is opened here and not closed within 65536 bytes"
                                : "it is longer than 65536 bytes";
}
