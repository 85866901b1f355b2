#include "app/shared/reader/row.h"

#include "app/shared/reader/damage.h"

#include <string.h>

void row_init(struct import_row *row, struct bytes raw, bool csv)
{
    row->kind = ROW_FLAT;
    row->raw = row->resource = raw;
    row->csv = csv;
    row->why[0] = '\0';
    row->fatal = row->torn = row->is_short = row->is_misaligned = row->is_footer = false;
    row->cells = 0;
}

bool row_holds_address(struct bytes text, const char *delimiters)
{
    if (text.len == 0 || memchr(text.at, '@', text.len) == nullptr)
        return false;
    for (size_t begin = 0, end = 0; end <= text.len; end++) {
        if (end < text.len && strchr(delimiters, text.at[end]) == nullptr)
            continue;
        struct bytes part = csv_trim(bytes_of(text.at + begin, end - begin));
        if (part.len > 0 && user_email_valid(part))
            return true;
        begin = end + 1;
    }
    return false;
}

static bool choose(struct import_row *row, struct cell cell, unsigned field, struct cell *best)
{
    const struct column *column = cell.column;
    if (field <= COLUMN_LOGIN && !cell.string)
        return WHY(row->why, "\"%s\": it must be a string", column->name);
    if (field <= COLUMN_LOGIN && column == best->column)
        return WHY(row->why, "\"%s\": it is repeated", column->name);
    if (!cell.string && field != COLUMN_ID && strchr("[{tf", cell.text.at[0]) != nullptr)
        return true; /* An array, an object or a Boolean is ignored. */
    if (field != COLUMN_NAME || (column->rank != 1 && csv_trim(cell.text).len == 0))
        cell.text = csv_trim(cell.text);
    if (best->text.len == 0 || (cell.text.len > 0 && column->rank < best->column->rank)) {
        *best = cell;
        return true;
    }
    if (field > COLUMN_FAMILY || cell.text.len == 0 || column->rank > best->column->rank ||
        user_text_compare(cell.text, best->text) == 0)
        return true;
    row->fatal = true;
    return WHY(row->why,
               "two columns, `%s` and `%s`, could be the same field, and they differ: remove one, "
               "or choose one%s",
               best->column->name, column->name, row->of_roster ? "" : " with --columns");
}

/*
 * Chooses the user's name: the full name, else the given and family names, else the login or the
 * email. Some exports put the email in place of an unknown full name, so the given and family names
 * are preferred in that case too.
 */
static bool find_name(struct import_row *row, const struct row_fields *fields,
                      struct bytes *ret_name)
{
    struct bytes given = fields->at[COLUMN_GIVEN].text, family = fields->at[COLUMN_FAMILY].text;
    struct bytes full = fields->at[COLUMN_NAME].text, login = fields->at[COLUMN_LOGIN].text;
    struct bytes email = fields->at[COLUMN_EMAIL].text;
    *ret_name = full;
    if (given.len + family.len > 0 && (full.len == 0 || user_text_compare(full, email) == 0)) {
        struct writer out = writer_of(row->name, sizeof(row->name));
        put_raw(&out, given);
        put_text(&out, given.len > 0 && family.len > 0 ? " " : "");
        put_raw(&out, family);
        *ret_name = writer_bytes(&out);
        return !out.bad || WHY(row->why, "name: longer than %u bytes", USER_NAME_BYTES_MAX);
    }
    /* If the row has `id` and `name`, as in Rollcall's own export, an empty name is kept. */
    const struct column *column = fields->at[COLUMN_NAME].column;
    bool has_id = fields->at[COLUMN_ID].text.len > 0;
    if (full.len == 0 && login.len > 0 && !row_holds_address(login, ""))
        *ret_name = login;
    else if (column == nullptr || (full.len == 0 && !(has_id && column->rank == 1)))
        *ret_name = email.len > 0 ? email : login;
    /* An empty name is accepted only if there is a name column and, in CSV, the row has an id. */
    return ret_name->len > 0 || (column != nullptr && (!row->csv || has_id)) ||
           WHY(row->why, "name: it is missing");
}

static bool check_texts(struct import_row *row, const struct user_texts *texts)
{
    if (texts->name.len > USER_NAME_BYTES_MAX)
        return WHY(row->why, "name: longer than %u bytes", USER_NAME_BYTES_MAX);
    if (!user_name_valid(texts->name))
        return WHY(row->why, "name: must be UTF-8");
    if (texts->email.len > USER_EMAIL_BYTES_MAX)
        return WHY(row->why, "email: longer than %u bytes", USER_EMAIL_BYTES_MAX);
    return user_texts_valid(texts) ||
           WHY(row->why, "email: %s",
               row->of_roster ? "this is not an email address" : USER_EMAIL_DEMAND);
}

/*
 * Refuses an email that is the principal name of a Microsoft guest (with `#EXT#@`), because it
 * receives no mail. A column that is called `email` is exempt.
 */
static bool check_guest(struct import_row *row, const struct cell *email)
{
    return email->text.len == 0 ||
           memmem(email->text.at, email->text.len, "#EXT#@", 6) == nullptr ||
           columns_same_name(bytes_of_text(email->column->name), bytes_of_text("email")) ||
           WHY(row->why, "email: this is the principal name of a guest: enter the guest's address");
}

/*
 * Refuses an externalId that a spreadsheet has damaged. The identity provider would not find the
 * user under the correct externalId. Nor could it be matched to the user in another way, because
 * only users without an externalId are open to matching.
 */
static bool check_key(struct import_row *row, struct bytes key)
{
    const char *damage = damage_of_key(key);
    return damage == nullptr ||
           WHY(row->why,
               "externalId: a spreadsheet seems to have damaged `%.*s`, which %s: export the file "
               "again with this column as text%s",
               (int)key.len, (const char *)key.at, damage,
               row->of_roster ? "" : ", or leave the keys out with --columns 'externalId='");
}

/*
 * Returns true if the cell shows that its row is a group. The types `OKTA_GROUP`, `top;group` and
 * `groupOfNames` do so, but `Group Leader` does not.
 */
static bool says_group(const struct cell *cell)
{
    char key[COLUMN_NAME_BYTES];
    if (!cell->column->is_type)
        return cell->column->is_of_groups && cell->text.len > 0;
    columns_put_key(cell->text, key);
    const char *word = strstr(key, "group");
    return word != nullptr && (strchr(" \",;|", word[strlen("group")]) != nullptr ||
                               strstr(word, "groupof") != nullptr);
}

struct user_texts row_user(struct import_row *row)
{
    struct row_fields fields = {0};
    bool good = row->why[0] == '\0' && row->kind == ROW_FLAT;
    for (const struct cell *cell = row->cell; cell < row->cell + row->cells && good; cell++) {
        good = !says_group(cell) || WHY(row->why, ROW_IS_GROUP, cell->column->name);
        for (unsigned field = 0; field <= COLUMN_ID && good; field++)
            good =
                !column_fills(cell->column, field) || choose(row, *cell, field, &fields.at[field]);
    }
    struct user_texts texts = {fields.at[COLUMN_NAME].text, fields.at[COLUMN_EMAIL].text};
    if (good && find_name(row, &fields, &texts.name) && check_texts(row, &texts) &&
        check_key(row, fields.at[COLUMN_EXTERNAL_ID].text))
        (void)check_guest(row, &fields.at[COLUMN_EMAIL]);
    row->fields = fields;
    return texts;
}
