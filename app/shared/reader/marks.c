/*
 * A spreadsheet may run a cell as a formula if it begins with =, +, -, @, a tab or CR. Rollcall's
 * export guards such a cell with a leading apostrophe, even if blanks or apostrophes precede that
 * character. Import removes the guard. It also removes leading apostrophes if every name and email
 * has one, as in Auth0's export.
 *
 * A spreadsheet may also split a cell at a semicolon, tab or line end, so export guards a formula
 * there too: `a;=1` becomes `a;'=1`. Export flags such a row by quoting its `id`, and import
 * removes these inner apostrophes only from flagged rows. The flag is unreliable once another
 * program has saved the file, because that may change the quotes.
 */
#include "app/shared/reader/marks.h"

#include <ctype.h>
#include <string.h>

/* --- formulas --------------------------------------------------------------------------------- */

size_t marks_find_formula(struct bytes text, size_t from, char separator)
{
    const char ends[] = {',', ';', '\t', '\r', '\n', separator};
    bool begins_cell = from == 0;
    for (size_t at = from; at < text.len;) {
        struct bytes rest = bytes_from(text, at);
        size_t blanks = csv_blank_len(rest);
        if (memchr(ends, rest.at[0], sizeof(ends)) != nullptr)
            begins_cell = true;
        else if (begins_cell && csv_begins_with_sign(rest))
            return at;
        else if (blanks == 0 && rest.at[0] != '"' && rest.at[0] != '\'')
            begins_cell = false;
        at += blanks > 0 ? blanks : 1;
    }
    return text.len;
}

bool marks_is_guarded(struct bytes text, size_t sign)
{
    return sign > 0 && text.at[sign - 1] == '\'';
}

struct bytes marks_unguard(struct bytes text, char separator, struct writer *store)
{
    size_t begin = writer_len(store), copied = 0;
    for (size_t sign = marks_find_formula(text, 0, separator); sign < text.len;
         sign = marks_find_formula(text, sign + 1, separator)) {
        put_raw(store, bytes_of(text.at + copied, sign - copied - marks_is_guarded(text, sign)));
        copied = sign;
    }
    put_raw(store, bytes_from(text, copied));
    return bytes_from(writer_bytes(store), begin);
}

/* --- numbers ---------------------------------------------------------------------------------- */

struct bytes marks_unwrap(struct bytes text)
{
    struct bytes cell = csv_trim(text);
    if (!bytes_begin(cell, "=\"") ||
        memchr(cell.at + 2, '"', cell.len - 2) != cell.at + cell.len - 1)
        return text;
    return bytes_of(cell.at + 2, cell.len - 3);
}

/* Returns the length of a leading apostrophe, which autocorrection may have made a curly one. */
static size_t apostrophe_len(struct bytes text)
{
    if (bytes_begin(text, "\u2018") || bytes_begin(text, "\u2019"))
        return strlen("\u2019");
    return bytes_begin(text, "'") ? 1 : 0;
}

/* Returns true for a Boolean, number, date or time, such as 1E5 or 2024-01-02T03:04Z. */
static bool looks_like_value(struct bytes text)
{
    bool has_digit = false;
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.at[i];
        if (byte >= 0x80 || (isalpha(byte) && !(has_digit && strchr("eETZ", byte) != nullptr)))
            return columns_is_among(text, " true false ");
        has_digit |= isdigit(byte) != 0;
    }
    return has_digit;
}

/*
 * Returns true for a column of ids or phone numbers. In such a column, a leading apostrophe only
 * tells a spreadsheet that the cell is text. In a name such as 't Hart, it is part of the value.
 */
static bool holds_codes(const struct column *column)
{
    return column_fills(column, COLUMN_EXTERNAL_ID) || column_fills(column, COLUMN_ID) ||
           column_fills(column, COLUMN_EMPLOYEE_NUMBER) || column_fills(column, COLUMN_PHONE) ||
           column_fills(column, COLUMN_MOBILE);
}

struct bytes marks_remove(struct bytes text, const struct column *column)
{
    struct bytes cell = csv_trim(text), rest = bytes_from(cell, apostrophe_len(cell));
    if (rest.len == cell.len)
        return marks_unwrap(text);
    bool is_quotation = rest.len > 0 && rest.at[rest.len - 1] == '\'';
    if (csv_needs_guard(text) || is_quotation)
        return csv_unguard(text);
    return holds_codes(column) || looks_like_value(rest) ? rest : text;
}
