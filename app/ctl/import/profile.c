/*
 * A row with just a name, and perhaps an email, becomes a plain user, which has no SCIM document. A
 * row with further attributes, or with only an email, becomes a SCIM user in one write.
 *
 * If the row has no user name, or one of the reserved form user-N, the email becomes the userName.
 * If that userName is taken, it is user-ID, with the new user's id.
 *
 * A missing full name is derived from the given and family name, or else the user name, or else the
 * email. It is not stored as displayName, so that it follows later changes of those attributes. An
 * empty name counts as missing, unless the row has `name` and `id`, as in Rollcall's export.
 */
#include "app/ctl/import/profile.h"

#include "app/shared/scim/attributes.h"
#include "app/shared/reader/status.h"
#include "raft/directory/store/person.h"

/*
 * Returns the userName: the login, or else the principal name. A nickname is not used, because it
 * need not be unique, and neither is `user-N`, which is reserved for the user with id N.
 */
static struct bytes user_name(const struct cell *at)
{
    const struct cell *login = &at[COLUMN_LOGIN];
    bool has_login = login->text.len > 0 && login->column->rank == 0;
    struct bytes name = has_login ? login->text : at[COLUMN_PRINCIPAL].text;
    return person_reserved_for(name) != 0 ? (struct bytes){0} : name;
}

static void add_text(struct writer *out, const char *name, struct bytes text)
{
    if (text.len > 0)
        json_add_string(out, name, text);
}

static void add_element(struct writer *out, struct bytes value, const char *type, bool primary)
{
    if (value.len == 0)
        return;
    json_begin(out, nullptr, '{');
    json_add_string(out, "value", value);
    json_add_string(out, "type", bytes_of_text(type));
    if (primary)
        json_add_bool(out, "primary", true);
    json_end(out, '}');
}

/* Returns false if there is no attribute to add. */
static bool add_attributes(struct writer *out, const struct cell *at)
{
    size_t before = writer_len(out);
    add_text(out, "userName", user_name(at));
    add_text(out, "externalId", at[COLUMN_EXTERNAL_ID].text);
    if (at[COLUMN_GIVEN].text.len + at[COLUMN_FAMILY].text.len > 0) {
        json_begin(out, "name", '{');
        add_text(out, "givenName", at[COLUMN_GIVEN].text);
        add_text(out, "familyName", at[COLUMN_FAMILY].text);
        json_end(out, '}');
    }
    add_text(out, "title", at[COLUMN_TITLE].text);
    if (at[COLUMN_PHONE].text.len + at[COLUMN_MOBILE].text.len > 0) {
        json_begin(out, "phoneNumbers", '[');
        add_element(out, at[COLUMN_PHONE].text, "work", false);
        add_element(out, at[COLUMN_MOBILE].text, "mobile", false);
        json_end(out, ']');
    }
    if (at[COLUMN_DEPARTMENT].text.len + at[COLUMN_EMPLOYEE_NUMBER].text.len > 0) {
        json_begin(out, URN_ENTERPRISE, '{');
        add_text(out, "department", at[COLUMN_DEPARTMENT].text);
        add_text(out, "employeeNumber", at[COLUMN_EMPLOYEE_NUMBER].text);
        json_end(out, '}');
    }
    return writer_len(out) > before || out->bad;
}

/* Returns true if the node can derive the name from other attributes, without a displayName. */
static bool is_derived(const struct import_row *row, struct user_texts texts)
{
    const struct cell *at = row->fields.at;
    return texts.name.at == row->name ||
           (at[COLUMN_NAME].text.len == 0 && texts.name.len > 0 &&
            (bytes_equal(texts.name, user_name(at)) || bytes_equal(texts.name, texts.email)));
}

struct profile profile_of(const struct import_row *row, struct user_texts texts, struct writer *out)
{
    struct profile profile = {0};
    for (const struct cell *cell = row->cell; cell < row->cell + row->cells; cell++)
        profile.inactive |= status_read_for_import(cell->column, cell->text) == STATUS_DISABLED;
    json_begin(out, nullptr, '{');
    if (!add_attributes(out, row->fields.at) && !profile.inactive && !is_derived(row, texts))
        return profile;
    if (!is_derived(row, texts))
        json_add_string(out, "displayName", texts.name);
    if (texts.email.len > 0) {
        json_begin(out, "emails", '[');
        add_element(out, texts.email, "work", true);
        json_end(out, ']');
    }
    json_add_bool(out, "active", !profile.inactive);
    json_end(out, '}');
    profile.document = writer_bytes(out);
    return profile;
}
