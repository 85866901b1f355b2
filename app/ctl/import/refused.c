#include "app/ctl/import/refused.h"

#include "app/shared/reader/marks.h"
#include "app/shared/reader/source.h"

#include <inttypes.h>
#include <string.h>

/* --- CSV -------------------------------------------------------------------------------------- */

/* Removes the fields `line` and `reason`, if an earlier import put them in front. */
static struct bytes behind_reason(const struct lines *lines, struct bytes raw)
{
    bool quoted = false;
    unsigned fields = 0;
    if (!lines->sheet.has_reasons)
        return raw;
    for (size_t i = 0; i < raw.len; i++) {
        quoted ^= raw.at[i] == '"';
        fields += !quoted && raw.at[i] == (uint8_t)lines->sheet.separator;
        if (fields == 2)
            return bytes_from(raw, i + 1);
    }
    return raw;
}

enum guard {
    GUARD_BARE, /* A formula gets an apostrophe unless it has one. */
    GUARD_ALL,  /* Every formula gets an apostrophe, so marks_unguard() can restore the text. */
};

/* Writes `text` with an apostrophe before formulas, and replaces each `"` with `quote`. */
static void put_guarded(FILE *out, const struct sheet *sheet, struct bytes text, enum guard guard,
                        const char *quote)
{
    size_t sign = marks_find_formula(text, 0, sheet->separator);
    for (size_t at = 0; at < text.len; at++) {
        if (at == sign) {
            if (guard == GUARD_ALL || !marks_is_guarded(text, sign))
                fputc('\'', out);
            sign = marks_find_formula(text, sign + 1, sheet->separator);
        }
        if (text.at[at] == '"')
            fputs(quote, out);
        else
            fputc(text.at[at], out);
    }
}

static bool has_bare_formula(const struct sheet *sheet, struct bytes text, size_t from)
{
    size_t sign = marks_find_formula(text, from, sheet->separator);
    while (sign < text.len && marks_is_guarded(text, sign))
        sign = marks_find_formula(text, sign + 1, sheet->separator);
    return sign < text.len;
}

/*
 * FILE.refused has an apostrophe before each formula, so that a spreadsheet does not run it.
 * Returns true if the next import must be told, by SHEET_GUARD_NOTE, to remove these apostrophes.
 * Without --exact, import removes one at the start of a cell, as in `'=1`, without being told.
 */
static bool needs_note(const struct sheet *sheet, const struct csv_record *record)
{
    for (uint32_t i = sheet->has_reasons ? 2 : 0; i < record->fields; i++) {
        struct bytes text = record->field[i];
        text = record->quoted[i] || sheet->verbatim ? text : csv_trim(text);
        bool is_usual =
            !sheet->exact && csv_begins_with_sign(text) && marks_unwrap(text).len == text.len;
        if (has_bare_formula(sheet, text, is_usual ? 1 : 0))
            return true;
    }
    return false;
}

static void put_fields(FILE *out, const struct sheet *sheet, struct bytes raw, enum guard guard)
{
    static uint8_t store[CSV_RECORD_BYTES_MAX];
    static struct csv_record record;
    csv_read(raw, sheet->separator, store, &record);
    for (uint32_t i = 0; i < record.fields; i++) {
        struct bytes text = record.field[i];
        bool quoted = record.quoted[i] || (sheet->verbatim && csv_trim(text).len < text.len);
        text = quoted ? text : csv_trim(text);
        fprintf(out, "%c%s", sheet->separator, quoted ? "\"" : "");
        put_guarded(out, sheet, text, guard, quoted ? "\"\"" : "\"");
        fputs(quoted ? "\"" : "", out);
    }
}

/* Writes a malformed line with its quotes unchanged, so that the operator can correct them. */
static void put_torn(FILE *out, const struct sheet *sheet, struct bytes raw, enum guard guard)
{
    fputc(sheet->separator, out);
    put_guarded(out, sheet, raw, guard, "\"");
}

void refused_put_head(FILE *out, const struct lines *lines, bool marked)
{
    if (!lines->csv)
        return;
    fprintf(out, "%sline%creason", marked ? SOURCE_MARK : "", lines->sheet.separator);
    put_fields(out, &lines->sheet, behind_reason(lines, lines->sheet.head),
               lines->sheet.has_reasons ? GUARD_BARE : GUARD_ALL);
    fputs("\r\n", out);
}

/* An oversized row is written without its fields: a truncated row could pass for a valid user. */
static void put_row(FILE *out, const struct lines *lines, const struct line *line, uint64_t number,
                    struct bytes raw)
{
    static uint8_t store[CSV_RECORD_BYTES_MAX];
    static struct csv_record record;
    const struct sheet *sheet = &lines->sheet;
    csv_read(raw, sheet->separator, store, &record);
    bool had_note = sheet_has_guard_note(sheet, &record);
    bool gets_note =
        !had_note && (line->torn ? has_bare_formula(sheet, raw, 0) : needs_note(sheet, &record));
    enum guard guard = gets_note ? GUARD_ALL : GUARD_BARE;

    fprintf(out, "%" PRIu64 "%c\"", number, sheet->separator);
    if (number != line->number)
        fprintf(out, "line %" PRIu64 ": ", line->number);
    put_guarded(out, sheet, bytes_of_text(line->why), GUARD_BARE, "'");
    fputs(had_note || gets_note ? SHEET_GUARD_NOTE : "", out);
    fputc('"', out);
    if (raw.len < CSV_RECORD_BYTES_MAX)
        (line->torn ? put_torn : put_fields)(out, sheet, behind_reason(lines, raw), guard);
    fputs("\r\n", out);
}

/*
 * Writes a refused CSV record, and returns the number of rows written. An unclosed quote can merge
 * several lines into one malformed record. Each of those lines gets its own `line` and `reason`, so
 * that all have the right columns once the operator has corrected the quote.
 */
static uint64_t put_rows(FILE *out, const struct lines *lines, const struct line *line)
{
    uint64_t rows = 0, number = line->number;
    for (struct bytes rest = line->raw; rest.len > 0;) {
        struct bytes raw = line->torn ? source_first_line(rest) : rest;
        size_t len = raw.len;
        while (len < rest.len && (rest.at[len] == '\r' || rest.at[len] == '\n'))
            len++;
        if (csv_trim(raw).len > 0 || len == line->raw.len) {
            put_row(out, lines, line, number, raw);
            rows++;
        }
        number += csv_count_line_ends(bytes_of(rest.at, len));
        rest = bytes_from(rest, len);
    }
    return rows;
}

/* --- NDJSON ----------------------------------------------------------------------------------- */

static void put_members(struct writer *out, struct reader *in)
{
    struct json_member member;
    while (json_next_member(in, &member)) {
        if (json_key_is(member.key, "line") || json_key_is(member.key, "reason"))
            continue; /* An earlier import added these. */
        put_text(out, ",");
        put_raw(out, member.key);
        put_text(out, ":");
        struct bytes value = csv_trim(member.value);
        for (size_t i = 0; i < value.len; i++)
            put_u8(out, value.at[i] < ' ' ? ' ' : value.at[i]);
    }
}

/*
 * Writes JSON so that a spreadsheet that opens FILE.refused finds no formula in it. Within a
 * string, a character that would begin a formula, such as `=`, is written as a Unicode escape.
 * Outside strings, such a character is the sign of a number and is kept.
 */
static void put_escaped(FILE *file, struct bytes json)
{
    bool in_string = false, is_escaped = false;
    size_t sign = marks_find_formula(json, 0, ',');
    for (size_t at = 0; at < json.len; at++) {
        uint8_t byte = json.at[at];
        if (at != sign || !in_string) {
            fputc(byte, file);
        } else if (byte < 0x80) {
            fprintf(file, "\\u%04x", byte);
        } else { /* A full-width sign, such as U+FF1D, is three bytes; only the last varies. */
            at += 2;
            fprintf(file, "\\uff%02x", json.at[at] & 0x3fu);
        }
        if (at >= sign)
            sign = marks_find_formula(json, at + 1, ',');
        in_string ^= byte == '"' && !is_escaped;
        is_escaped = byte == '\\' && !is_escaped;
    }
}

static void put_object(FILE *file, const struct line *line)
{
    static uint8_t store[JSON_STRING_BYTES_MAX(CSV_RECORD_BYTES_MAX + WHY_BYTES) + 128];
    struct writer out = writer_of(store, sizeof(store));
    struct json_error error;
    struct bytes raw = line->raw;
    if (raw.len > CSV_RECORD_BYTES_MAX) {
        for (raw.len = 1024; (raw.at[raw.len] & 0xc0) == 0x80;)
            raw.len--;
    }
    struct reader in = reader_of(raw);
    json_begin(&out, nullptr, '{');
    json_add_u64(&out, "line", line->number);
    json_add_string(&out, "reason", bytes_of_text(line->why));
    if (json_check(raw, &error) == 0 && json_open_object(&in))
        put_members(&out, &in);
    else
        json_add_string(&out, "text", raw);
    json_end(&out, '}');
    put_text(&out, "\n");
    put_escaped(file, writer_bytes(&out));
}

uint64_t refused_put(FILE *out, const struct lines *lines, const struct line *line)
{
    if (lines->csv)
        return put_rows(out, lines, line);
    put_object(out, line);
    return 1;
}
