#include "app/shared/reader/sheet.h"

#include "app/shared/reader/marks.h"
#include "app/shared/reader/source.h"
#include "raft/directory/protocol/user_csv.h"

#include <string.h>

#define SEPARATORS ",;\t|"
#define UNWRAP     "export the file again, or split it with a spreadsheet's Text to Columns"
/* The header is searched in this many lines that are not blank. */
#define TITLE_LINES_MAX 100u
/* So many titles may have an email address, each in up to so many cells. */
#define TITLE_ADDRESSES_MAX 3u
#define TITLE_CELLS_MAX     3u

static struct bytes without_end(struct bytes line)
{
    while (line.len > 0 && (line.at[line.len - 1] == '\n' || line.at[line.len - 1] == '\r'))
        line.len--;
    return line;
}

/* Returns the separator that a line such as `sep=;` declares, or 0. */
static char declared_separator(struct bytes line)
{
    line = bytes_from(line, bytes_begin(line, "\"") ? 1 : 0);
    bool declares = line.len > 4 && line.at[4] < 0x80 && line.at[4] != '"' &&
                    user_text_compare(bytes_of(line.at, 4), bytes_of_text("sep=")) == 0;
    for (size_t i = 5; i < line.len && declares; i++)
        declares = strchr(SEPARATORS "\" ", line.at[i]) != nullptr;
    return declares ? (char)line.at[4] : '\0';
}

static void unguard_record(struct sheet *sheet, char separator)
{
    struct writer store = writer_of(sheet->unguarded, sizeof(sheet->unguarded));
    for (uint32_t i = 0; i < sheet->record.fields; i++)
        sheet->record.field[i] = marks_unguard(sheet->record.field[i], separator, &store);
}

/* --- the header ------------------------------------------------------------------------------- */

/*
 * Returns how many different user fields, such as name and email, the record would provide if it
 * were the header.
 */
static unsigned count_fields(const struct csv_record *record, const struct columns *columns)
{
    unsigned seen = 0;
    for (uint32_t i = 0; i < record->fields && record->wrong == nullptr; i++) {
        struct column column = columns_describe(columns, record->field[i]);
        seen |= (1u << column.field | column.also) & COLUMNS_PERSON_FIELDS;
    }
    return (unsigned)__builtin_popcount(seen);
}

static void read_header(struct sheet *sheet, const struct columns *columns, struct bytes text,
                        char separator)
{
    static uint8_t store[CSV_RECORD_BYTES_MAX];
    struct csv_record *record = &sheet->record;
    csv_read(text, separator, store, record);
    sheet->has_reasons = record->wrong == nullptr && record->fields > 2 &&
                         columns_describe(columns, record->field[0]).field == COLUMN_NOTE &&
                         columns_describe(columns, record->field[1]).field == COLUMN_NOTE;
    if (sheet->has_reasons)
        unguard_record(sheet, separator);
    for (uint32_t i = 0; i < record->fields; i++)
        record->field[i] = marks_unwrap(record->field[i]);
}

/*
 * Detects a wrapped header: a program that expects another separator reads each line as one cell,
 * and saves it in quotes. Returns count_fields() for the contents of that cell, or 0 if the record
 * is not a single quoted cell.
 */
static unsigned count_wrapped_fields(const struct csv_record *record, const struct columns *columns)
{
    static uint8_t store[CSV_RECORD_BYTES_MAX];
    static struct csv_record inner;
    if (record->wrong != nullptr || !record->quoted[0])
        return 0;
    for (uint32_t i = 1; i < record->fields; i++) {
        if (record->field[i].len > 0)
            return 0;
    }
    unsigned most = 0;
    for (const char *separator = SEPARATORS; *separator != '\0'; separator++) {
        csv_read(record->field[0], *separator, store, &inner);
        unsigned fields = inner.fields > 1 || inner.quoted[0] ? count_fields(&inner, columns) : 0;
        most = fields > most ? fields : most;
    }
    return most;
}

struct header_candidate {
    size_t at;
    char separator;
    unsigned fields; /* how many fields of a user the line names */
    uint32_t columns;
    bool is_wrapped;  /* The header is within one quoted cell. */
    bool is_too_wide; /* A line so far has more than CSV_FIELDS_MAX cells. */
};

static uint32_t count_names(const struct csv_record *record)
{
    uint32_t names = 0;
    for (uint32_t i = 0; i < record->fields && record->wrong == nullptr; i++)
        names += csv_trim(record->field[i]).len > 0;
    return names;
}

/* Updates `best`, and `widest`, whose `columns` counts the cells that are not empty. */
static void try_header(struct sheet *sheet, const struct columns *columns, const char *separators,
                       struct header_candidate *best, struct header_candidate *widest)
{
    struct bytes rest = bytes_from(sheet->text, sheet->at);
    rest.len = rest.len <= CSV_RECORD_BYTES_MAX ? rest.len : CSV_RECORD_BYTES_MAX + 1;
    for (; *separators != '\0'; separators++) {
        read_header(sheet, columns, rest, *separators);
        unsigned fields = count_fields(&sheet->record, columns);
        uint32_t names = count_names(&sheet->record);
        if (names > widest->columns)
            *widest = (struct header_candidate){
                .at = sheet->at, .separator = *separators, .columns = names};
        bool wider = best->at == sheet->at && sheet->record.fields > best->columns;
        if (fields > best->fields || (fields > 0 && fields == best->fields && wider))
            *best = (struct header_candidate){.at = sheet->at,
                                              .separator = *separators,
                                              .fields = fields,
                                              .columns = sheet->record.fields};
        best->is_too_wide |=
            sheet->record.wrong != nullptr && sheet->record.fields == CSV_FIELDS_MAX;
        /*
         * A wrapped header may pass for a header of one column: the cell `Name [Required],Email` is
         * recognized as `Name`, because all from `[` on is ignored. So the line counts as wrapped
         * whenever splitting the cell finds more user fields.
         */
        if (best->fields == 0 || (best->at == sheet->at && columns->chosen[0] == '\0'))
            best->is_wrapped |= count_wrapped_fields(&sheet->record, columns) > best->fields;
    }
}

/*
 * The header of FILE.refused is exempt, because a column name such as `'@odata.type` looks like an
 * email address.
 */
static bool has_address(struct bytes line)
{
    bool is_ours = bytes_begin(line, "line") && line.len > strlen("line,") &&
                   bytes_begin(bytes_from(line, strlen("line,")), "reason");
    return !is_ours && row_holds_address(line, SEPARATORS "\"");
}

/* Moves past empty lines. A file may have millions of them, so this must be cheap. */
static void skip_line_ends(struct sheet *sheet)
{
    const uint8_t *text = sheet->text.at;
    while (sheet->at < sheet->text.len && (text[sheet->at] == '\n' || text[sheet->at] == '\r'))
        sheet->at++;
}

/*
 * Finds the header, which title lines may precede. It is the first line that names at least two
 * user fields, such as name and email. A line that names only one is used if no better line
 * follows, because it may be a title such as `Name,Staff list`. The search ends at a line with an
 * email address, so that no user is skipped as a title. `passes_addresses` lets it go on while it
 * has found nothing.
 *
 * A roster's columns may all have unknown names. Its widest line is then the header, because the
 * administrator needs the columns in order to choose their fields.
 */
static struct header_candidate search_header(struct sheet *sheet, const struct columns *columns,
                                             bool passes_addresses)
{
    struct header_candidate best = {0}, widest = {0};
    char declared[2] = "";
    sheet->at = 0;
    for (unsigned lines = 0; lines < TITLE_LINES_MAX && best.fields < 2; lines++) {
        skip_line_ends(sheet);
        struct bytes line = source_first_line(bytes_from(sheet->text, sheet->at));
        bool may_be_user = has_address(line);
        if (line.len == 0 || (may_be_user && (!passes_addresses || best.fields > 0)))
            break;
        if (declared_separator(line) != '\0')
            declared[0] = declared_separator(line);
        else if (!may_be_user)
            try_header(sheet, columns, declared[0] != '\0' ? declared : SEPARATORS, &best, &widest);
        sheet->at += line.len;
    }
    bool is_unknown = best.fields == 0 && !best.is_wrapped && !best.is_too_wide;
    return is_unknown && columns->roster != nullptr && widest.columns > 1 ? widest : best;
}

/*
 * Returns true if the lines with an address above the header are titles, such as `Generated
 * by,hr@example.com`. A title has fewer filled cells than the header. If empty cells pad it to the
 * header's width, its address is not in the column of emails.
 */
static bool has_only_titles_above(struct sheet *sheet, const struct columns *columns,
                                  struct header_candidate header)
{
    const struct csv_record *record = &sheet->record;
    read_header(sheet, columns, bytes_from(sheet->text, header.at), header.separator);
    uint32_t names = count_names(record), fields = record->fields, email = 0, titles = 0;
    while (email < fields &&
           !(columns_person_fields(columns, record->field[email]) & 1u << COLUMN_EMAIL))
        email++;
    for (sheet->at = 0; sheet->at < header.at; skip_line_ends(sheet)) {
        struct bytes line = source_first_line(bytes_from(sheet->text, sheet->at));
        sheet->at += line.len;
        if (!has_address(line))
            continue;
        read_header(sheet, columns, line, header.separator);
        bool is_user = email < fields && record->fields >= fields &&
                       row_holds_address(record->field[email], "");
        if (is_user || count_names(record) >= names || count_names(record) > TITLE_CELLS_MAX ||
            ++titles > TITLE_ADDRESSES_MAX)
            return false;
    }
    return true;
}

static struct header_candidate find_header(struct sheet *sheet, const struct columns *columns)
{
    struct header_candidate first = search_header(sheet, columns, false);
    size_t end = sheet->at;
    if (first.fields > 0 || first.is_wrapped || first.is_too_wide ||
        !has_address(source_first_line(bytes_from(sheet->text, end))))
        return first;
    struct header_candidate later = search_header(sheet, columns, true);
    return later.at > end && has_only_titles_above(sheet, columns, later) ? later : first;
}

static bool refuse_header(struct sheet *sheet, const struct columns *columns,
                          char why[static WHY_BYTES])
{
    static uint8_t store[CSV_RECORD_BYTES_MAX];
    if (columns->roster != nullptr)
        return WHY(why, "no header was found above the people: add a line that names the columns, "
                        "such as `Employee ID,Name,Email`");
    struct bytes first = source_first_line(csv_trim(sheet->text));
    csv_read(first, ',', store, &sheet->record);
    const char *wrong = sheet->record.wrong;
    return WHY(why,
               "no header was found above the users; the file begins with `%.*s`%s%s. Add a line "
               "such as `name,email`, or name the columns with --columns "
               "'name=COLUMN,email=COLUMN'",
               (int)(first.len < 120 ? first.len : 120), (const char *)first.at,
               wrong != nullptr ? ": " : "", wrong != nullptr ? wrong : "");
}

/* Notes whether `head`, which includes its line end, is this header of Rollcall's own exports. */
static void recognize_export(struct sheet *sheet, struct bytes head, const char *own)
{
    const char *notes = sheet->has_reasons ? "line,reason," : "";
    sheet->verbatim |= bytes_equal(head, bytes_of_text(own));
    sheet->is_export |=
        bytes_begin(head, notes) &&
        bytes_equal(bytes_from(sheet->head, strlen(notes)), without_end(bytes_of_text(own)));
}

bool sheet_open(struct sheet *sheet, struct bytes text, bool exact, struct columns *columns,
                char why[static WHY_BYTES])
{
    *sheet = (struct sheet){.text = text, .exact = exact};
    struct header_candidate header = find_header(sheet, columns);
    if (header.is_wrapped)
        return WHY(why, "each line is in quotes, so it is a single cell: " UNWRAP);
    if (header.is_too_wide && header.fields < 2)
        return WHY(why, "it has over %u columns: leave out unused columns", CSV_FIELDS_MAX);
    if (header.columns == 0)
        return refuse_header(sheet, columns, why);
    read_header(sheet, columns, bytes_from(text, header.at), header.separator);
    for (uint32_t i = 0; i < sheet->record.fields; i++)
        columns->at[i] = columns_describe(columns, sheet->record.field[i]);
    columns->count = sheet->record.fields;
    struct bytes head = bytes_of(text.at + header.at, sheet->record.len);
    sheet->head = without_end(head);
    sheet->separator = header.separator;
    sheet->verbatim = exact;
    recognize_export(sheet, head, USER_CSV_HEAD);
    /* A roster with these usual names comes from an HR system, and may have blanks and marks. */
    if (columns->roster == nullptr)
        recognize_export(sheet, head, USER_CSV_HEAD_WITH_STATUS);
    sheet->at = header.at + head.len;
    return true;
}

/* --- rows ------------------------------------------------------------------------------------- */

/*
 * Returns true if the record has no content. A line such as `;;;` in a comma-separated file is
 * blank too, because it may be an empty row of an appended file with another separator.
 */
static bool is_blank(const struct csv_record *record)
{
    for (uint32_t i = 0; i < record->fields; i++) {
        struct bytes text = csv_trim(record->field[i]);
        while (text.len > 0 && strchr(record->fields == 1 ? SEPARATORS : "", text.at[0]) != nullptr)
            text = csv_trim(bytes_from(text, 1));
        if (text.len > 0)
            return false;
    }
    return true;
}

/* Each cell of a roster without emails is tested, so the test must be cheap. */
static bool names_fields(const struct csv_record *record, const struct columns *columns)
{
    if (columns->roster == nullptr)
        return count_fields(record, columns) > 1;
    unsigned seen = 0;
    for (uint32_t i = 0; i < record->fields; i++)
        seen |= columns_person_fields(columns, record->field[i]);
    return __builtin_popcount(seen) > 1;
}

/* Returns true if the record repeats the header. If it is another header, sets `row->fatal`. */
static bool is_header(const struct sheet *sheet, const struct columns *columns,
                      struct import_row *row)
{
    const struct csv_record *record = &sheet->record;
    if (memchr(row->raw.at, '@', row->raw.len) != nullptr)
        return false;
    bool same = record->fields == columns->count;
    for (uint32_t i = 0; i < record->fields && same; i++)
        same =
            columns_same_name(marks_unwrap(record->field[i]), bytes_of_text(columns->at[i].name));
    row->fatal =
        !same && !sheet->is_surveyed && record->fields > 1 && names_fields(record, columns);
    if (row->fatal)
        (void)WHY(row->why, "a second header names other columns: %s",
                  row->of_roster ? "export everybody in one list" : "import the two lists apart");
    return same;
}

static struct bytes text_of(const struct sheet *sheet, const struct columns *columns, uint32_t i)
{
    struct bytes text = sheet->record.field[i];
    if (!sheet->record.quoted[i] && !sheet->verbatim)
        text = csv_trim(text);
    if (sheet->prefixed && bytes_begin(text, "'"))
        return bytes_from(text, 1);
    if (sheet->exact)
        return text;
    return sheet->is_export ? csv_unguard(text) : marks_remove(text, &columns->at[i]);
}

bool sheet_has_guard_note(const struct sheet *sheet, const struct csv_record *record)
{
    return sheet->has_reasons && record->fields > 1 &&
           memmem(record->field[1].at, record->field[1].len, SHEET_GUARD_NOTE,
                  strlen(SHEET_GUARD_NOTE)) != nullptr;
}

/*
 * Returns true if the row's `id` is in quotes. Rollcall's export quotes the id when it has added
 * apostrophes before formulas inside the row's cells (user_csv.h).
 */
static bool has_quoted_id(const struct sheet *sheet, const struct columns *columns)
{
    for (uint32_t i = 0; i < sheet->record.fields && i < columns->count; i++) {
        if (sheet->record.quoted[i] && strcmp(columns->at[i].name, "id") == 0)
            return true;
    }
    return false;
}

static void take_cells(const struct sheet *sheet, struct columns *columns, struct import_row *row)
{
    uint32_t fields = sheet->record.fields;
    while (fields > columns->count && csv_trim(sheet->record.field[fields - 1]).len == 0)
        fields--;
    if (fields > columns->count) {
        (void)WHY(row->why, "it has %u fields, but the header has %u", sheet->record.fields,
                  columns->count);
        row->is_misaligned = true;
        return;
    }
    row->is_short = fields < columns->count;
    bool has_inner_guards = !sheet->exact && has_quoted_id(sheet, columns);
    /* Write to the second half of `row->store`, because csv_read() uses the first half. */
    struct writer store = writer_of(row->store + CSV_RECORD_BYTES_MAX, CSV_RECORD_BYTES_MAX);
    for (; row->cells < fields; row->cells++) {
        struct bytes text = text_of(sheet, columns, row->cells);
        if (has_inner_guards)
            text = csv_unguard_inner(text, &store);
        row->cell[row->cells] = (struct cell){&columns->at[row->cells], text, true};
    }
}

/* Moves past lines of only blanks and separators, at a fraction of the cost of reading them. */
static void skip_blank_lines(struct sheet *sheet)
{
    const uint8_t *text = sheet->text.at;
    for (size_t i = sheet->at;
         i < sheet->text.len && (text[i] <= ' ' || text[i] == (uint8_t)sheet->separator); i++) {
        if (text[i] == '\n' || text[i] == '\r')
            sheet->at = i + 1;
    }
}

bool sheet_next(struct sheet *sheet, struct columns *columns, struct import_row *row)
{
    const struct csv_record *record = &sheet->record;
    for (skip_blank_lines(sheet); sheet->at < sheet->text.len; skip_blank_lines(sheet)) {
        struct bytes rest = bytes_from(sheet->text, sheet->at);
        if (bytes_begin(rest, SOURCE_MARK)) {
            sheet->at += strlen(SOURCE_MARK);
            continue;
        }
        csv_read(rest, sheet->separator, row->store, &sheet->record);
        sheet->at += record->len;
        row_init(row, without_end(bytes_of(rest.at, record->len)), true);
        row->is_misaligned = row->torn = record->wrong != nullptr;
        if (row->torn)
            return !WHY(row->why, "%s", record->wrong);
        if (is_blank(record) || declared_separator(row->raw) != '\0' ||
            is_header(sheet, columns, row))
            continue;
        if (!row->of_roster && columns->count > 1 && count_wrapped_fields(record, columns) > 1)
            return !WHY(row->why, "it is a header whose whole line is in quotes: " UNWRAP);
        if (sheet_has_guard_note(sheet, record))
            unguard_record(sheet, sheet->separator);
        if (!row->fatal)
            take_cells(sheet, columns, row);
        return true;
    }
    return false;
}

/* --- rows that are not users ------------------------------------------------------------------ */

static bool is_total(struct bytes name)
{
    static const char *const words[] = {"total", "totals", "subtotal", "grand total", "summe"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        size_t len = strlen(words[i]);
        if (name.len >= len &&
            user_text_compare(bytes_of(name.at, len), bytes_of_text(words[i])) == 0 &&
            (name.len == len || name.at[len] == ':' ||
             (name.len > len + 1 && name.at[len] == ' ' && name.at[len + 1] <= '9')))
            return true;
    }
    return false;
}

static bool is_remark(struct bytes name)
{
    static const char *const starts[] = {"#", "(", "--", "==", "**", "//", "```"};
    for (size_t i = 0; i < ARRAY_LEN(starts); i++) {
        if (bytes_begin(name, starts[i]))
            return true;
    }
    return memmem(name.at, name.len, ": ", 2) != nullptr;
}

static bool holds_any(struct bytes text, const char *bytes, char except)
{
    for (; *bytes != '\0'; bytes++) {
        if (*bytes != except && memchr(text.at, *bytes, text.len) != nullptr)
            return true;
    }
    return false;
}

/* A roster's first column is usually the id, so its footer is not found in the column of names. */
static bool is_footer_of_roster(const struct import_row *row)
{
    uint32_t filled = 0;
    for (uint32_t i = 0; i < row->cells; i++)
        filled += row->cell[i].text.len > 0;
    if (filled == 0 || memchr(row->raw.at, '@', row->raw.len) != nullptr)
        return false;
    struct bytes first = row->cell[0].text;
    bool is_label = first.len > 0 && first.at[first.len - 1] == ':';
    return (filled <= 2 && (is_total(first) || is_label)) || (filled == 1 && is_remark(first));
}

static bool has_only_first_cell(const struct import_row *row)
{
    for (uint32_t i = 1; i < row->cells; i++) {
        if (row->cell[i].text.len > 0)
            return false;
    }
    return row->cells > 0;
}

/* Returns true for one word with a digit or an `@`, unlike `Confidential` or `12 employees`. */
static bool looks_like_id(struct bytes text)
{
    return !holds_any(text, " ", '\0') && holds_any(text, "0123456789@", '\0');
}

bool sheet_may_begin_person(const struct import_row *row)
{
    return has_only_first_cell(row) && (!column_fills(row->cell[0].column, COLUMN_EXTERNAL_ID) ||
                                        looks_like_id(row->cell[0].text));
}

/* A person's row is one cell if it has another separator, or is in quotes as a whole. */
static bool holds_row(struct bytes cell, uint32_t columns)
{
    for (const char *separator = SEPARATORS; *separator != '\0'; separator++) {
        uint32_t fields = 1;
        for (size_t i = 0; i < cell.len; i++)
            fields += cell.at[i] == (uint8_t)*separator;
        if (fields >= columns || (fields > 2 && row_holds_address(cell, SEPARATORS "\"")))
            return true;
    }
    return false;
}

bool sheet_may_be_footer(const struct sheet *sheet, const struct columns *columns,
                         const struct import_row *row)
{
    if (columns->count < 3 || !has_only_first_cell(row))
        return is_footer_of_roster(row);
    struct bytes text = row->cell[0].text;
    /* A spreadsheet pads a footer with empty cells, but an id that is so padded is a bad row. */
    bool is_padded = !row->is_short && !looks_like_id(text);
    if (sheet->record.fields > 1 && !is_padded)
        return is_footer_of_roster(row);
    return !holds_row(text, columns->count);
}

/* Returns true if each line of `raw` that is not empty has as many separators as the header. */
static bool has_only_whole_rows(struct bytes raw, char separator, uint32_t columns)
{
    while (raw.len > 0) {
        struct bytes line = source_first_line(raw);
        uint32_t fields = 1;
        for (size_t i = 0; i < line.len; i++)
            fields += line.at[i] == (uint8_t)separator;
        if (line.len > 0 && fields < columns)
            return false;
        raw = bytes_from(raw, line.len + (line.len < raw.len));
    }
    return true;
}

/*
 * Two stray quotes make one cell of the rows between them. Their people would seem to be missing,
 * and their unused cells could be stored as a title or a group. An unused cell may be a postal
 * address with several lines and commas, so it must also hold an email.
 */
static bool encloses_rows(const struct sheet *sheet, const struct columns *columns,
                          const struct import_row *row)
{
    for (const struct cell *cell = row->cell; cell < row->cell + row->cells; cell++) {
        if (holds_any(cell->text, "\r\n", '\0') &&
            (cell->column->field < COLUMN_IGNORED ||
             row_holds_address(cell->text, SEPARATORS "\r\n")))
            return has_only_whole_rows(row->raw, sheet->separator, columns->count);
    }
    return false;
}

void sheet_check_user(const struct sheet *sheet, const struct columns *columns,
                      const struct user_texts *texts, struct import_row *row)
{
    struct bytes name = texts->name;
    const struct column *id = columns_find(columns, COLUMN_ID);
    bool identified =
        id != nullptr && id - columns->at < row->cells && row->cell[id - columns->at].text.len > 0;
    bool plausible = row->why[0] == '\0' && !sheet->exact && !identified && name.len > 0;
    bool joined = plausible && holds_any(name, SEPARATORS "\n", '\0') &&
                  row_holds_address(name, SEPARATORS "\r\n\"");
    bool foreign = row->cells == 1 && (holds_any(row->cell[0].text, SEPARATORS, sheet->separator) ||
                                       row_holds_address(row->cell[0].text, ROW_WORD_DELIMITERS));
    bool bare = plausible && texts->email.len == 0;
    bool lacks_separators =
        row->is_short && (foreign || (bare && row_holds_address(name, ROW_WORD_DELIMITERS)));
    bool has_inner_rows = row->of_roster && encloses_rows(sheet, columns, row);
    row->is_misaligned |= lacks_separators || joined || has_inner_rows;
    row->is_footer = row->of_roster && !row->is_misaligned && is_footer_of_roster(row);
    if (row->is_short && foreign && joined && sheet->record.quoted[0])
        (void)WHY(row->why, "it has 1 field, because the whole line is in quotes: " UNWRAP);
    else if (lacks_separators)
        (void)WHY(row->why, "it has %u field%s, but the header has %u: check its separators",
                  row->cells, row->cells == 1 ? "" : "s", columns->count);
    else if (joined)
        (void)WHY(row->why,
                  "name: it holds a separator and an address: check the row's "
                  "separators and quotes%s",
                  row->of_roster ? "" : ", or add --exact");
    else if (has_inner_rows)
        (void)WHY(row->why, "a quote in it ends only in a later row: check the quotes");
    else if (row->of_roster)
        return;
    else if (bare && row->is_short && is_remark(name))
        (void)WHY(row->why, "it has fewer fields than the header, and looks like a comment");
    else if (bare && columns->count > 1 && is_total(name))
        (void)WHY(row->why, "it looks like a total: if it is a user, add --exact");
}
