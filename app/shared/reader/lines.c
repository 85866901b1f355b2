/*
 * Import accepts these variants of CSV and JSON:
 *
 *  - The encoding is UTF-8, UTF-16 or UTF-32. With --encoding, it is any of `iconv -l`.
 *  - Lines end with LF, CR LF, CR or CR CR LF. Blank rows are skipped, also if they hold
 *    separators, quotes or Ctrl-Z.
 *  - The separator is a comma, semicolon, tab or bar, or the one that a line `sep=X` names.
 *  - The header is in the first 100 lines, has up to 512 columns, and may be repeated. Titles
 *    above it may have an email, unless they look like its rows.
 *  - Quotes follow RFC 4180. Inside an unquoted field they are text.
 *  - Blanks around emails and unquoted fields are removed, except in Rollcall's export.
 *  - Short rows are imported, and counted in import_short_rows.
 *  - JSON holds objects, arrays, or pages with an array such as `users` or `value`, also within
 *    `_embedded` or `data`. The fields of `profile`, `user`, `human`, `traits` and `name` are
 *    columns.
 *
 * A whole file is refused in these cases:
 *
 *  - It has no header above the first user, or a second header that differs.
 *  - Two columns for one field differ, or names or emails are only in unknown columns.
 *  - Each line is one quoted cell, or a line has over 16 MiB.
 *  - Its JSON begins with a comment or a Markdown fence.
 *
 * A row is refused in these cases:
 *
 *  - It has another separator than the header, more values, or lies within an unclosed quote.
 *  - It has over 65,536 bytes and is no SCIM resource. FILE.refused then omits its fields.
 *  - It has no name, or its email would be a guest's #EXT# name.
 *  - It is short, and has an email as its name or ends before its `active` column.
 *  - It looks like a comment or footer, or a used column has a terminal's escape codes. --exact
 *    accepts these rows.
 *  - Its `kind`, `objectClass` or `members` shows a group that is neither SCIM's nor WorkOS's.
 */
#include "app/shared/reader/lines.h"

#include "app/shared/reader/entity.h"
#include "app/shared/reader/source.h"
#include "app/shared/reader/status.h"

#include <inttypes.h>
#include <string.h>

#define KEY_ROW (UINT64_C(1) << 32)

static bool next_row(struct lines *lines)
{
    struct import_row *row = &lines->row;
    if (!(lines->csv ? sheet_next(&lines->sheet, &lines->columns, row)
                     : objects_next(&lines->objects, &lines->columns, row)))
        return false;
    if (row->of_roster)
        return true;
    for (const struct cell *cell = row->cell;
         cell < row->cell + row->cells && row->kind == ROW_FLAT; cell++) {
        row->kind =
            entity_kind_within(bytes_of_text(cell->column->name), cell->text, &lines->columns);
        row->resource = cell->text;
    }
    if (row->kind == ROW_FLAT && lines->objects.after_array != 0 && lines->objects.page.of_groups)
        (void)WHY(row->why, ROW_IS_GROUP, "groups");
    return true;
}

void lines_rewind(struct lines *lines)
{
    lines->sheet.at = lines->first;
    lines->objects.at = lines->at = lines->taken = 0;
    lines->number = lines->key = lines->rank = 1;
}

/* --- the first pass --------------------------------------------------------------------------- */

struct survey {
    bool prefixed_email; /* an email begins with an apostrophe */
    bool unprefixed;     /* a name or an email does not */
    size_t page;         /* the end of the list of the last row */
    bool of_groups;      /* That list begins with a group. */
    uint64_t cells;      /* of a roster's rows so far */
};

/* `written` is the cell with its marks. */
static void survey_cell(struct survey *survey, const struct cell *cell, struct bytes written)
{
    struct column *column = cell->column;
    column->holds_objects |= !cell->string && bytes_begin(cell->text, "[") &&
                             memchr(cell->text.at, '{', cell->text.len) != nullptr;
    for (size_t i = 0; column->field == COLUMN_GROUPS && cell->string && i < cell->text.len; i++)
        column->holds_lists |= strchr(LINES_GROUP_SEPARATORS, cell->text.at[i]) != nullptr;
    if (column->field <= COLUMN_FAMILY && cell->text.len > 0) {
        survey->unprefixed |= !bytes_begin(csv_trim(written), "'");
        survey->prefixed_email |= cell->text.at[0] == '\'' && column->field == COLUMN_EMAIL;
    } else if (column->field == COLUMN_UNKNOWN || column->field == COLUMN_LOGIN ||
               column_is_attribute(column->field)) {
        column->holds_addresses =
            column->holds_addresses || row_holds_address(cell->text, ROW_WORD_DELIMITERS);
    }
}

static void survey_page(struct survey *survey, struct lines *lines)
{
    const struct objects *objects = &lines->objects;
    if (objects->after_array == 0)
        return;
    if (survey->page != objects->after_array)
        survey->of_groups = lines->row.kind == ROW_GROUP;
    survey->page = objects->after_array;
    lines->paged[survey->of_groups]++;
    if (lines->total[survey->of_groups] < objects->page.total)
        lines->total[survey->of_groups] = objects->page.total;
}

/* A row that `T` disables stops nothing, but only the whole column shows what `T` means. */
static void settle_letters(struct lines *lines)
{
    struct import_row *row = &lines->row;
    bool is_roster = lines->columns.roster != nullptr;
    (void)status_settle_letters(row->status_field, row->status_fields, is_roster);
    if (!status_settle_letters(lines->columns.at, lines->columns.count, is_roster))
        return;
    while (next_row(lines))
        status_survey_row(row);
    lines_rewind(lines);
}

/* Counts the current row against a roster's limits. */
static bool fits_limits(struct survey *survey, const struct lines *lines,
                        char why[static WHY_BYTES])
{
    const struct columns_roster *roster = lines->columns.roster;
    survey->cells += lines->sheet.record.fields;
    if (lines->rows >= roster->rows_max)
        return WHY(why, "it has over %" PRIu32 " rows: leave out people who left long ago",
                   roster->rows_max);
    return survey->cells <= roster->cells_max ||
           WHY(why, "it has over %" PRIu32 " cells: leave out unused columns", roster->cells_max);
}

static bool survey_rows(struct lines *lines, char why[static WHY_BYTES])
{
    struct survey survey = {0};
    struct import_row *row = &lines->row;
    lines->first = lines->sheet.at;
    lines->short_rows = lines->rows_above_footer = 0;
    for (lines->rows = lines->entities = 0; next_row(lines); lines->rows++) {
        if (row->of_roster && !fits_limits(&survey, lines, why))
            return false;
        if (row->of_roster && !sheet_may_be_footer(&lines->sheet, &lines->columns, row))
            lines->rows_above_footer = lines->rows + 1;
        lines->entities += row->kind != ROW_FLAT;
        lines->short_rows += row->is_short && row->cells > 2;
        lines->has_groups |= row->kind == ROW_GROUP;
        survey_page(&survey, lines);
        status_survey_row(row);
        status_survey_letters(row);
        entity_survey_letters(row);
        for (uint32_t i = row->cells; row->is_short && i < lines->columns.count; i++) {
            struct column *cut = &lines->columns.at[i];
            cut->is_unclear |= cut->is_secondary && cut->field == COLUMN_ACTIVE;
        }
        for (uint32_t i = 0; i < row->cells; i++)
            survey_cell(&survey, &row->cell[i],
                        lines->csv ? lines->sheet.record.field[i] : row->cell[i].text);
        (void)row_user(row);
        if (row->fatal)
            return WHY(why, "line %" PRIu64 ": %.480s",
                       source_line_at(lines->text, (size_t)(row->raw.at - lines->text.at)),
                       row->why);
    }
    lines->sheet.is_surveyed = true;
    lines_rewind(lines);
    settle_letters(lines);
    lines->sheet.prefixed = survey.prefixed_email && !survey.unprefixed && !lines->sheet.verbatim;
    return true;
}

/* Text without a CSV header may be JSON below a comment or a Markdown fence. */
static bool open_sheet(struct lines *lines, bool exact, char why[static WHY_BYTES])
{
    if (sheet_open(&lines->sheet, lines->text, exact, &lines->columns, why))
        return true;
    if (lines->row.of_roster)
        return false;
    struct bytes rest = csv_trim(lines->text), first = source_first_line(rest);
    while (rest.len > 0 && !objects_recognize(rest))
        rest = csv_trim(bytes_from(rest, source_first_line(rest).len));
    struct reader in = reader_of(rest);
    (void)json_get_value(&in);
    return !in.bad &&
           WHY(why,
               "the JSON in line %" PRIu64 " follows other text, `%.*s`: JSON has no comments, so "
               "remove them and any Markdown fences",
               source_line_at(lines->text, (size_t)(rest.at - lines->text.at)),
               (int)(first.len < 120 ? first.len : 120), (const char *)first.at);
}

bool lines_open(struct lines *lines, struct bytes text, const char *chosen, bool exact,
                char why[static WHY_BYTES])
{
    lines->text = text;
    lines->exact = exact;
    lines->has_groups = false;
    lines->row.status_fields = 0;
    lines->row.of_roster = lines->columns.roster != nullptr;
    lines->paged[0] = lines->paged[1] = lines->total[0] = lines->total[1] = 0;
    lines->csv = !objects_recognize(text);
    lines->objects = (struct objects){.text = text};
    if (!columns_init(&lines->columns, chosen, why))
        return false;
    if (lines->row.of_roster && !lines->csv)
        return WHY(why, "it is JSON: export the people as CSV");
    /* Among SCIM resources, a stray object costs only its own line. */
    return (!lines->csv || open_sheet(lines, exact, why)) && survey_rows(lines, why) &&
           (columns_settle(&lines->columns, lines->csv, why) || lines->entities > 0) &&
           status_settle(&lines->columns, why);
}

/* --- the second pass -------------------------------------------------------------------------- */

static void advance(struct lines *lines, size_t to)
{
    struct bytes passed = bytes_of(lines->text.at + lines->at, to - lines->at);
    uint64_t feeds = 0;
    for (size_t i = 0; i < passed.len; i++)
        feeds += passed.at[i] == '\n';
    lines->number += csv_count_line_ends(passed);
    lines->rank += feeds;
    lines->key = feeds > 0 ? lines->key % KEY_ROW + feeds : lines->key;
    lines->at = to;
}

/* Objects may differ in their members, so one of them may have its email under another name. */
static void check_members(const struct columns *columns, struct import_row *row)
{
    const struct cell *address = nullptr;
    for (uint32_t i = 0; i < row->cells; i++) {
        const struct cell *cell = &row->cell[i];
        if (cell->column->field == COLUMN_EMAIL)
            return;
        if (cell->column->field == COLUMN_UNKNOWN && row_holds_address(cell->text, "\""))
            address = cell;
    }
    if (address != nullptr && columns->chosen[0] == '\0' && row->why[0] == '\0')
        (void)WHY(row->why, "it has no email, but \"%s\" holds an address: rename or remove it",
                  address->column->name);
}

/* A name may hold anything if its row has an id, as in an export. A cell of a sheet is looked at
 * as it was read, because trimming takes an escape for a blank. */
static void check_escapes(const struct lines *lines, struct import_row *row)
{
    for (uint32_t i = 0; i < row->cells; i++) {
        const struct column *column = row->cell[i].column;
        struct bytes text = lines->csv ? lines->sheet.record.field[i] : row->cell[i].text;
        const char *escape = row->cell[i].string ? "\033" : "\\u001";
        if (column->field > COLUMN_ID || text.len == 0 ||
            (column->field == COLUMN_NAME && row->fields.at[COLUMN_ID].text.len > 0))
            continue;
        if (memmem(text.at, text.len, escape, strlen(escape)) != nullptr)
            (void)WHY(row->why, "%s: it holds a terminal's escape codes: remove them",
                      column->name);
    }
}

/* An id with a lost letter is emptied, because it may stand for several. */
static void check_letters(struct import_row *row)
{
    for (struct cell *cell = row->cell; cell < row->cell + row->cells; cell++) {
        if (cell->column->field >= COLUMN_IGNORED || !source_lacks_letters(cell->text))
            continue;
        (void)WHY(row->why,
                  "%s: it has letters in an unknown encoding: choose the encoding in the preview, "
                  "or save the file as CSV UTF-8",
                  cell->column->name);
        if (column_fills(cell->column, COLUMN_EXTERNAL_ID))
            cell->text.len = 0;
    }
}

/* A row that was cut off may have lost the word that disables it. */
static void check_status(const struct columns *columns, struct import_row *row)
{
    enum import_status status = STATUS_SILENT;
    for (const struct cell *cell = row->cell; cell < row->cell + row->cells; cell++)
        status_add(&status, cell->column, cell->text, row->why);
    for (uint32_t i = row->cells; row->is_short && i < columns->count; i++) {
        if (status != STATUS_DISABLED && columns->at[i].field == COLUMN_ACTIVE &&
            !columns->at[i].is_secondary)
            (void)WHY(row->why,
                      "its status is unknown, because it ends before `%s`: complete the row",
                      columns->at[i].name);
    }
}

bool lines_next(struct lines *lines, struct line *ret_line, struct user_texts *ret_texts)
{
    struct import_row *row = &lines->row;
    if (!next_row(lines)) {
        advance(lines, lines->text.len);
        return false;
    }
    *ret_texts = row_user(row);
    if (row->kind == ROW_FLAT && lines->csv)
        sheet_check_user(&lines->sheet, &lines->columns, ret_texts, row);
    else if (row->kind == ROW_FLAT)
        check_members(&lines->columns, row);
    if (row->kind == ROW_FLAT && !lines->exact)
        check_escapes(lines, row);
    if (lines->has_lost_letters && !row->is_misaligned)
        check_letters(row);
    if (row->of_roster && lines->taken >= lines->rows_above_footer)
        row->is_footer = true;
    if (row->kind == ROW_FLAT && row->why[0] == '\0' && !row->of_roster)
        check_status(&lines->columns, row);
    advance(lines, (size_t)(row->raw.at - lines->text.at));
    lines->rank += lines->key >= KEY_ROW;
    *ret_line = (struct line){.offset = lines->at,
                              .number = lines->number,
                              .key = lines->key,
                              .rank = lines->rank,
                              .row = lines->taken++,
                              .kind = row->kind,
                              .raw = row->raw,
                              .torn = row->torn,
                              .is_short = row->is_short};
    memcpy(ret_line->why, row->why, strlen(row->why));
    lines->key += KEY_ROW;
    advance(lines, lines->at + row->raw.len);
    return true;
}
