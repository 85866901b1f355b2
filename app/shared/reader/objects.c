#include "app/shared/reader/objects.h"

#include "app/shared/reader/entity.h"
#include "app/shared/reader/pairs.h"
#include "app/shared/reader/source.h"
#include "app/shared/reader/status.h"
#include "raft/directory/protocol/resource.h"

#include <inttypes.h>
#include <string.h>

/* The fields under which directories and APIs put their list of users, the likeliest first. */
static const char *const lists[] = {"users",   "value",   "Resources", "data",     "items",
                                    "results", "records", "members",   "contacts", "people",
                                    "entries", "rows",    "result",    "nodes"};
/* The names of JSON objects in which the list of users may be nested. */
#define WRAPPERS " embedded data result results response body payload d users "
/* The lists of names and values that describe the user itself, unlike `tags`. */
#define OWN_PAIRS \
    " attributes userattributes customattributes attrs properties fields customfields claims "

/* The fields that give the number of rows on all pages. */
#define TOTALS                                                                    \
    " totalresults total totalcount @odatacount totalresult totalsize totalitems" \
    " totalelements totalrecords totalentries count "
/* The fields that point to the next page, or say that there is one. */
#define CURSORS                                                                              \
    " after next nextlink @odatanextlink odatanextlink nexturl nexturi nextpage nextpageurl" \
    " nextpageuri nextpagetoken nexttoken nextcursor nextmarker nextoffset nextrecordsurl"   \
    " aftercursor cursor pagetoken paginationtoken continuationtoken skiptoken more hasmore" \
    " hasnext hasnextpage istruncated "

/* Returns the offset of the next byte that is neither a blank nor the character `also`. */
static size_t skip_blanks(struct bytes text, size_t at, char also)
{
    while (at < text.len) {
        size_t len = text.at[at] == (uint8_t)also ? 1 : csv_blank_len(bytes_from(text, at));
        if (len == 0)
            break;
        at += len;
    }
    return at;
}

static uint8_t next_byte(struct bytes text, size_t at)
{
    at = skip_blanks(text, at, ' ');
    return at < text.len ? text.at[at] : 0;
}

bool objects_recognize(struct bytes text)
{
    size_t at = skip_blanks(text, 0, ' ');
    return at == text.len || text.at[at] == '{' ||
           (text.at[at] == '[' && strchr("{[]\"", next_byte(text, at + 1)) != nullptr);
}

/* --- fields ----------------------------------------------------------------------------------- */

static struct column *column_of(struct columns *columns, struct bytes path, uint32_t likely)
{
    for (uint32_t i = 0; i < columns->count; i++) {
        struct column *column = &columns->at[(likely + i) % columns->count];
        if (bytes_equal(path, bytes_of_text(column->name)))
            return column;
    }
    struct column column = columns_describe(columns, path);
    /* If the column table is filling up, further fields share one column named "...". */
    if (columns->count >=
        (column.field == COLUMN_UNKNOWN ? CSV_FIELDS_MAX / 2 : CSV_FIELDS_MAX - 1))
        column = (struct column){.name = "...", .field = COLUMN_UNKNOWN};
    for (uint32_t i = 0; i < columns->count; i++) {
        if (strcmp(columns->at[i].name, column.name) == 0)
            return &columns->at[i];
    }
    columns->at[columns->count] = column;
    return &columns->at[columns->count++];
}

static void add_cell(struct columns *columns, struct import_row *row, struct bytes path,
                     struct bytes value, struct writer *store)
{
    struct cell cell = {column_of(columns, path, row->cells), value, value.at[0] == '"'};
    bool is_null = value.at[0] == 'n' && !status_needs_value(cell.column);
    if ((is_null && cell.column->field != COLUMN_EMAIL) ||
        (row->cells >= CSV_FIELDS_MAX / 2 && strcmp(cell.column->name, "...") == 0)) {
        status_survey(cell.column, value);
        return;
    }
    if (row->cells == CSV_FIELDS_MAX) {
        (void)WHY(row->why, "it has more than %u members", CSV_FIELDS_MAX);
        return;
    }
    if (is_null) {
        cell = (struct cell){.column = cell.column, .string = true};
    } else if (cell.string) {
        struct reader in = reader_of(value);
        size_t begin = writer_len(store);
        json_get_string(&in, store);
        cell.text = bytes_from(writer_bytes(store), begin);
    }
    row->cell[row->cells++] = cell;
}

static void put_name(struct writer *path, struct bytes key)
{
    struct reader in = reader_of(key);
    json_get_string(&in, path);
}

/*
 * Returns true if a nested value is split into columns such as `profile.email`. An embedded SCIM
 * resource stays whole. So does an object in a status column, because a part such as `status.code`
 * would not be recognized as a status. An array is split only if --columns names a part of it.
 */
static bool has_columns(const struct columns *columns, struct bytes path, struct bytes value)
{
    if (value.at[0] == '[')
        return columns_enter(columns, path);
    if (value.at[0] != '{' || entity_kind_within(path, value, columns) != ROW_FLAT)
        return false;
    struct column column = columns_describe(columns, path);
    return column.rank > 0 || (!column_is_status(column.field) && column.field != COLUMN_IGNORED);
}

/* Returns true if the object has an email column outside its arrays. */
static bool has_email(const struct columns *columns, struct bytes around, struct bytes object)
{
    struct reader in = reader_of(object);
    struct json_member member;
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        uint8_t name[COLUMN_NAME_BYTES - 1];
        struct writer path = writer_of(name, sizeof(name));
        put_raw(&path, around);
        put_name(&path, member.key);
        struct column column = columns_describe(columns, writer_bytes(&path));
        put_text(&path, ".");
        if (column_fills(&column, COLUMN_EMAIL) || column.field == COLUMN_PRINCIPAL ||
            has_email(columns, writer_bytes(&path), member.value))
            return true;
    }
    return false;
}

/*
 * Adds a cell for each entry of a list of names and values, or returns false if the value is not
 * read in that way. A row without an email column keeps its attributes in such a list, so there
 * `email` in `Attributes` becomes the column `email`. Beside an email column, the list is read only
 * if --columns names an entry, as in `title=Attributes.job`.
 */
static bool take_pairs(struct columns *columns, struct import_row *row, struct writer around,
                       struct bytes value, struct writer *store)
{
    struct bytes list = writer_bytes(&around);
    if (value.at[0] != '[' || !pairs_recognize(value) || columns_index(columns, list) ||
        columns_describe(columns, list).field != COLUMN_UNKNOWN)
        return false;
    bool is_needed = !has_email(columns, bytes_of_text(""), row->raw);
    if (!is_needed && !columns_enter(columns, list))
        return false;

    bool is_own = is_needed && columns_is_among(list, OWN_PAIRS);
    struct reader in = reader_of(value);
    struct json_member pair;
    put_text(&around, ".");
    for (bool open = json_open_array(&in); open && pairs_next(&in, &pair);) {
        struct writer path = around;
        put_name(&path, pair.key);
        struct bytes name = writer_bytes(&path);
        if (is_own && columns_describe(columns, name).field == COLUMN_UNKNOWN)
            name = bytes_from(name, writer_len(&around));
        add_cell(columns, row, name, pair.value, store);
    }
    return true;
}

/*
 * Adds a cell for each nested value, under a column name such as `profile.email` or
 * `emails.0.value`. The recursion is at most JSON_DEPTH_MAX deep.
 */
static void take_nested(struct columns *columns, struct import_row *row, struct writer around,
                        struct bytes value, struct writer *store)
{
    struct reader in = reader_of(value);
    struct json_member member = {0};
    bool is_array = value.at[0] == '[';
    bool open = is_array ? json_open_array(&in) : json_open_object(&in);
    for (uint64_t i = 0; open && (is_array ? json_next_element(&in, &member.value)
                                           : json_next_member(&in, &member));
         i++) {
        struct writer path = around;
        if (is_array)
            put_decimal(&path, i);
        else
            put_name(&path, member.key);
        if (take_pairs(columns, row, path, member.value, store))
            continue;
        if (has_columns(columns, writer_bytes(&path), member.value)) {
            put_text(&path, ".");
            take_nested(columns, row, path, member.value, store);
        } else {
            add_cell(columns, row, writer_bytes(&path), member.value, store);
        }
    }
}

static void take_members(struct columns *columns, struct import_row *row)
{
    uint8_t path[COLUMN_NAME_BYTES - 1];
    struct writer store = writer_of(row->store, sizeof(row->store));
    if (bytes_begin(row->raw, "{"))
        take_nested(columns, row, writer_of(path, sizeof(path)), row->raw, &store);
    else
        (void)WHY(row->why, "it is not a JSON object");
}

/* --- lists ------------------------------------------------------------------------------------ */

/*
 * Finds the array of users in a valid JSON value such as {"users":[...]}. Returns its `[`, or
 * nullptr if the value is itself a row. `within` is true if the value lies inside another one,
 * which makes the search stricter: the array must have a name from `lists`, and the fields beside
 * it must not look like those of a user.
 */
static const uint8_t *find_list(struct bytes value, const struct columns *columns, bool within,
                                struct import_row *row)
{
    struct reader in = reader_of(value);
    struct json_member member;
    const uint8_t *list = nullptr, *inner = nullptr;
    size_t best = ARRAY_LEN(lists) + !within;
    bool named = false, realm = false, is_user = false;
    if (value.at[0] == '[')
        return value.at;
    if (memchr(value.at, '[', value.len) == nullptr || !json_open_object(&in))
        return nullptr;
    while (json_next_member(&in, &member)) {
        struct bytes name = bytes_of(member.key.at + 1, member.key.len - 2);
        enum column_field field = columns_describe(columns, name).field;
        if (field == COLUMN_EMAIL)
            return nullptr;
        named |= field <= COLUMN_LOGIN || columns_same_name(name, bytes_of_text("profile"));
        is_user |= named || field == COLUMN_PRINCIPAL ||
                   columns_is_among(name, " user human traits ") || columns_enter(columns, name);
        if (inner == nullptr && member.value.at[0] == '{' && columns_is_among(name, WRAPPERS))
            inner = find_list(member.value, columns, true, row);
        realm |= json_key_is(member.key, "realm");
        size_t rank = 0;
        while (rank < ARRAY_LEN(lists) && !columns_same_name(name, bytes_of_text(lists[rank])))
            rank++;
        uint8_t first = member.value.at[0] == '[' ? next_byte(member.value, 1) : 0;
        if (first != '{' && (first != ']' || rank == ARRAY_LEN(lists)))
            continue;
        if (columns_is_among(name, OWN_PAIRS) && pairs_recognize(member.value))
            continue;
        if (rank <= best) /* If two arrays have the same rank, neither is used. */
            list = rank < best ? member.value.at : nullptr;
        best = rank < best ? rank : best;
    }
    inner = is_user ? nullptr : best < ARRAY_LEN(lists) ? list : inner;
    if (within || (inner != nullptr && !realm))
        return inner;
    row->fatal = realm && best > 0;
    if (row->fatal)
        (void)WHY(row->why, "this Keycloak realm has no `users`: import its files of users");
    return best == 0 || (!named && !realm) ? list : nullptr;
}

static void read_page(struct objects_page *page, struct bytes object, const uint8_t *list)
{
    struct reader in = reader_of(object);
    struct json_member member;
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        struct bytes name = bytes_of(member.key.at + 1, member.key.len - 2), value = member.value;
        struct reader digits = reader_of(bytes_from(value, value.at[0] == '"'));
        uint64_t total = columns_is_among(name, TOTALS) ? json_get_u64(&digits) : 0;
        page->total = total > page->total ? total : page->total;
        page->is_first |= columns_is_among(name, " before previous ") && value.at[0] == 'n';
        page->of_groups |= (value.at == list && columns_has_stem(name, "groups teams ")) ||
                           (columns_is_among(name, " @odatacontext ") &&
                            columns_has_stem(value, "#groups ") && !columns_has_stem(value, ")/ "));
        if (columns_is_among(name, CURSORS)) {
            page->has_next |= !columns_is_among(value, " null false 0 \"\" {} ");
            page->is_last |= value.at[0] == 'f';
        } else if (value.at[0] == '{') {
            read_page(page, value, list);
        }
    }
}

/*
 * A file may be one page of an API's list of users or groups. Records whether this page points to a
 * next one or is the last, so that report_pages() in batch.c can warn of missing pages. An empty
 * last page does not show whether it lists users or groups, so it counts as the last of both.
 */
static void note_page(struct objects *objects, struct bytes around, const uint8_t *list,
                      const struct columns *columns)
{
    struct objects_page *page = &objects->page;
    struct entity_list rows = entity_list_of(bytes_from(around, (size_t)(list - around.at)));
    struct bytes first;
    *page = (struct objects_page){0};
    if (around.at == list)
        return;
    read_page(page, around, list);
    bool *seen = page->has_next && !page->is_last ? objects->continued : objects->ended;
    if (entity_next(&rows, &first))
        seen[page->of_groups || entity_kind(first, columns) == ROW_GROUP] = true;
    else if (seen == objects->continued)
        seen[page->of_groups] = true;
    else if (!page->is_first)
        seen[ITEM_USER] = seen[ITEM_GROUP] = true;
}

static void refuse_malformed(struct objects *objects, const struct json_error *error,
                             struct import_row *row)
{
    struct bytes rest = bytes_from(objects->text, objects->at);
    struct json_error in_line = *error;
    row->raw = source_first_line(rest);
    struct bytes line = csv_trim(row->raw);
    uint8_t last = line.at[line.len - 1], next = next_byte(rest, row->raw.len);
    bool continued = next == '"' || (next != 0 && (last == '[' || last == '{'));
    row->fatal = (rest.at[0] == '{' && continued) ||
                 (rest.at[0] == '[' && objects->at == skip_blanks(objects->text, 0, ' '));
    if (row->fatal)
        (void)WHY(row->why,
                  "the JSON that begins here is malformed: %s at line %" PRIu64 ", column %u",
                  error->what, source_line_at(objects->text, objects->at) + error->line - 1,
                  error->column);
    else if (json_check(row->raw, &in_line) != 0)
        (void)WHY(row->why, "%s at column %u", in_line.what, in_line.column);
    else
        (void)WHY(row->why, "it is not a JSON object");
    objects->at += row->raw.len;
}

/* Returns true if the JSON value is followed by the end of its line, an object or an array. */
static bool ends_well(struct bytes value, struct bytes rest)
{
    size_t at = value.len;
    bool bracketed = value.at[0] == '{' || value.at[0] == '[';
    if (!bracketed && at < rest.len && rest.at[at] > ' ' && rest.at[at] != ',')
        return false;
    while (at < rest.len && (rest.at[at] == ' ' || rest.at[at] == '\t' || rest.at[at] == ','))
        at++;
    return at == rest.len || rest.at[at] == '{' || rest.at[at] == '[' ||
           csv_blank_len(bytes_from(rest, at)) > 0;
}

static bool holds_pages(struct bytes value, const struct columns *columns, struct import_row *row)
{
    struct entity_list pages = entity_list_of(value);
    return pages.is_array && entity_next(&pages, &value) &&
           entity_kind(value, columns) == ROW_FLAT &&
           find_list(value, columns, true, row) != nullptr;
}

bool objects_next(struct objects *objects, struct columns *columns, struct import_row *row)
{
    while ((objects->at = skip_blanks(objects->text, objects->at, ',')) < objects->text.len) {
        struct bytes rest = bytes_from(objects->text, objects->at);
        bool outermost = objects->after_array == 0, at_top = outermost && !objects->in_pages;
        if ((!outermost || objects->in_pages) && rest.at[0] == ']') {
            objects->at = outermost ? objects->at + 1 : objects->after_array;
            objects->in_pages &= !outermost;
            objects->after_array = 0;
            continue;
        }
        struct json_error error = {"trailing characters", 1, 1};
        struct reader in = reader_of(rest);
        struct bytes value = json_get_value(&in);
        row_init(row, value, false);
        if (in.bad ? json_check(rest, &error) != 0 : at_top && !ends_well(value, rest)) {
            refuse_malformed(objects, &error, row);
            return true;
        }
        row->kind = entity_kind(value, columns);
        if (row->kind != ROW_FLAT) {
            objects->at += value.len;
            return true;
        }
        if (at_top && holds_pages(value, columns, row)) {
            objects->in_pages = true;
            objects->at++;
            continue;
        }
        const uint8_t *list = outermost ? find_list(value, columns, false, row) : nullptr;
        if (list != nullptr) {
            objects->after_array = objects->at + value.len;
            objects->at += (size_t)(list - value.at) + 1;
            objects->had_array = true;
            note_page(objects, value, list, columns);
            continue;
        }
        objects->at += value.len;
        if (!row->fatal && value.len > CSV_RECORD_BYTES_MAX)
            (void)WHY(row->why, "it is longer than %u bytes", CSV_RECORD_BYTES_MAX);
        else if (!row->fatal)
            take_members(columns, row);
        return true;
    }
    return false;
}
