/*
 * A JSON object is a SCIM resource if its `schemas` names a user or a group. It is validated like
 * the body of a POST. Without `schemas`, an object with `userName` counts as a SCIM user, and one
 * with `displayName` and `members` as a group. That guess is not made if the object has non-SCIM
 * fields such as `email`, or if --columns is given.
 *
 * Some exports embed the SCIM resource in a row's field `raw` or `raw_attributes`. The embedded
 * resource is then imported, unless --columns mentions that field. The status and groups of the
 * surrounding row apply too. The `idp_id` of a WorkOS group becomes its externalId.
 */
#include "app/ctl/import/entity.h"

#include "app/shared/scim/attributes.h"
#include "app/shared/scim/compile.h"
#include "app/ctl/import/status.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/store/person.h"

#include <stdlib.h>
#include <string.h>

/*
 * The limit for a resource in the file. It exceeds the stored limit, to allow for indentation and
 * escapes.
 */
#define BODY_BYTES_MAX (8 * RESOURCE_DOCUMENT_BYTES_MAX)

static bool is_string(struct bytes json, const char *text)
{
    return bytes_begin(json, "\"") && attribute_name_is(bytes_of(json.at + 1, json.len - 2), text);
}

struct bytes entity_member(struct bytes object, const char *name)
{
    struct reader in = reader_of(object);
    struct json_member member;
    for (bool open = object.len > 0 && json_open_object(&in);
         open && json_next_member(&in, &member);) {
        if (is_string(member.key, name))
            return member.value;
    }
    return (struct bytes){0};
}

static bool is_workos_group(struct bytes object)
{
    return is_string(entity_member(object, "object"), "directory_group");
}

static bool has_flat_columns(struct bytes object, const struct columns *columns)
{
    struct reader in = reader_of(object);
    struct json_member member;
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        struct bytes name = bytes_of(member.key.at + 1, member.key.len - 2);
        enum column_field field = columns_describe(columns, name).field;
        bool is_text = (field <= COLUMN_FAMILY || field == COLUMN_PRINCIPAL) &&
                       member.value.at[0] == '"' && !is_string(member.key, "displayName");
        if (is_text || is_string(member.key, "profile") || is_string(member.key, "human"))
            return true;
    }
    return false;
}

enum row_kind entity_kind(struct bytes value, const struct columns *columns)
{
    struct reader in = reader_of(value);
    struct json_member member;
    enum row_kind likely = ROW_FLAT;
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        if (json_key_is(member.key, "object") && is_workos_group(value) &&
            entity_member(entity_member(value, "raw_attributes"), "members").len <= strlen("null"))
            return ROW_GROUP;
        if (json_key_is(member.key, "userName"))
            likely = ROW_USER;
        else if (likely == ROW_FLAT && json_key_is(member.key, "members") &&
                 entity_member(value, "displayName").len > 0)
            likely = ROW_GROUP;
        if (!is_string(member.key, "schemas"))
            continue;
        struct reader list = reader_of(member.value);
        struct bytes urn;
        for (bool listed = json_open_array(&list); listed && json_next_element(&list, &urn);) {
            if (is_string(urn, URN_USER) || is_string(urn, URN_GROUP))
                return is_string(urn, URN_USER) ? ROW_USER : ROW_GROUP;
        }
    }
    bool flat =
        likely == ROW_FLAT || columns->chosen[0] != '\0' || has_flat_columns(value, columns);
    return flat ? ROW_FLAT : likely;
}

enum row_kind entity_kind_within(struct bytes name, struct bytes value,
                                 const struct columns *columns)
{
    struct json_error error;
    bool holds = bytes_begin(value, "{") && columns_is_among(name, " raw rawattributes rawdata ") &&
                 !columns_enter(columns, name) &&
                 columns_describe(columns, name).field == COLUMN_UNKNOWN &&
                 json_check(value, &error) == 0;
    return holds ? entity_kind(value, &columns_usual) : ROW_FLAT;
}

struct bytes entity_text(struct bytes json, struct writer *store)
{
    if (!bytes_begin(json, "\""))
        return json.len > 0 && strchr("-0123456789", json.at[0]) != NULL ? json : bytes_of("", 0);
    struct reader in = reader_of(json);
    size_t begin = writer_len(store);
    json_get_string(&in, store);
    return store->bad ? json : bytes_from(writer_bytes(store), begin);
}

struct bytes entity_link(struct bytes element)
{
    struct bytes id = bytes_begin(element, "{") ? entity_member(element, "value") : element;
    return id.len > 0 && strchr("\"0123456789", id.at[0]) != NULL ? id : (struct bytes){0};
}

struct entity_list entity_list_of(struct bytes json)
{
    bool is_empty = json.len == 0 || json.at[0] == 'n';
    struct entity_list list = {.in = reader_of(is_empty ? bytes_of("", 0) : json)};
    list.is_array = bytes_begin(json, "[") && json_open_array(&list.in);
    return list;
}

bool entity_next(struct entity_list *list, struct bytes *ret_element)
{
    if (list->is_array)
        return json_next_element(&list->in, ret_element);
    *ret_element = get_raw(&list->in, reader_left(&list->in));
    return ret_element->len > 0;
}

static bool check_members(struct import_row *row, struct bytes members)
{
    struct entity_list list = entity_list_of(members);
    for (struct bytes element; entity_next(&list, &element);) {
        if (entity_link(element).len == 0)
            return WHY(row->why, "`members` must be ids, or objects that have a `value`");
    }
    return true;
}

static void add_value(struct writer *body, struct bytes key, struct bytes value)
{
    if (value.len == 0)
        return;
    put_text(body, writer_len(body) > 1 ? "," : "");
    put_raw(body, key);
    put_text(body, ":");
    put_raw(body, value);
}

/*
 * Writes the body that creates the resource. It omits `members` and `groups`, which may have any
 * size, and the fields `line` and `reason` that FILE.refused adds.
 */
static bool put_body(struct import_row *row, struct writer *body)
{
    struct reader in = reader_of(row->resource);
    struct json_member member;
    bool is_foreign = row->kind == ROW_GROUP && is_workos_group(row->resource);
    put_text(body, "{");
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        bool is_note = writer_len(body) == 1 && bytes_begin(row->resource, "{\"line\":") &&
                       (is_string(member.key, "line") || is_string(member.key, "reason"));
        bool is_members = is_string(member.key, "members");
        if (is_members && row->kind == ROW_GROUP && !check_members(row, member.value))
            return false;
        if (!is_foreign && !is_note && !is_members && !is_string(member.key, "groups"))
            add_value(body, member.key, member.value);
    }
    if (is_foreign)
        add_value(body, bytes_of_text("\"displayName\""), entity_member(row->raw, "name"));
    if (row->kind == ROW_GROUP && !row->csv && entity_member(row->resource, "externalId").len == 0)
        add_value(body, bytes_of_text("\"externalId\""), entity_member(row->raw, "idp_id"));
    put_text(body, "}");
    return !body->bad ||
           WHY(row->why, "the resource exceeds %u bytes", RESOURCE_DOCUMENT_BYTES_MAX);
}

/*
 * Returns true if the userName is `user-ID`, where ID is the user's id in the file. Such a name
 * must change if the user gets a new id.
 */
static bool is_named_by_id(struct bytes raw, struct bytes document)
{
    struct bytes name = document_member(document, "userName");
    struct bytes id = entity_member(raw, "id");
    return bytes_begin(name, "\"" PERSON_NAME_PREFIX) && id.len > 2 &&
           bytes_equal(bytes_from(name, sizeof(PERSON_NAME_PREFIX)), bytes_from(id, 1)) &&
           ref_read(bytes_of(id.at + 1, id.len - 2)) != 0;
}

static struct column describe_field(struct json_member member)
{
    return columns_describe(&columns_usual, bytes_of(member.key.at + 1, member.key.len - 2));
}

/* Returns the index of this field in `row->status_field`, or the number of those fields. */
static uint32_t find_status_field(const struct import_row *row, const struct column *column)
{
    uint32_t i = 0;
    while (i < row->status_fields && !columns_same_name(bytes_of_text(row->status_field[i].name),
                                                        bytes_of_text(column->name)))
        i++;
    return i;
}

void entity_survey_letters(struct import_row *row)
{
    struct reader in = reader_of(row->resource);
    struct json_member member;
    struct bytes active = entity_member(row->resource, "active");
    if (row->kind != ROW_USER || bytes_begin(active, "t") || bytes_begin(active, "f"))
        return;
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        struct column column = describe_field(member);
        uint32_t i = column.field == COLUMN_ACTIVE ? find_status_field(row, &column) : UINT32_MAX;
        if (i >= ROW_STATUS_FIELDS_MAX)
            continue;
        if (i == row->status_fields)
            row->status_field[row->status_fields++] = column;
        status_survey_letter(&row->status_field[i], member.value);
        status_read_notes(&row->status_field[i], entity_member(row->resource, "reason"));
    }
}

/*
 * Looks for a SCIM user's status in places other than the attribute `active`. If the resource is
 * embedded in a row, the row's status cells are read, because they may be newer than the resource.
 * If the resource has no `active`, its non-standard fields such as `enabled` are read too.
 */
static enum import_status status_of(struct import_row *row, struct bytes document)
{
    struct reader in = reader_of(document);
    struct json_member member;
    enum import_status status = STATUS_SILENT;
    for (const struct cell *cell = row->cell; cell < row->cell + row->cells; cell++)
        status_add(&status, cell->column, cell->text, row->why);
    for (bool open = person_active(document).len == 0 && json_open_object(&in);
         open && json_next_member(&in, &member);) {
        struct column column = describe_field(member);
        uint32_t i = column.field == COLUMN_ACTIVE ? find_status_field(row, &column) : UINT32_MAX;
        if (i < row->status_fields)
            column.meaning_of_t = row->status_field[i].meaning_of_t;
        status_survey(&column, member.value);
        if (column.rank == 0 || column.holds_status)
            status_add(&status, &column, member.value, row->why);
    }
    return status;
}

bool entity_compile(struct import_row *row, struct writer *out, struct users_scim *ret_create)
{
    static uint8_t store[BODY_BYTES_MAX];
    struct writer body = writer_of(store, sizeof(store));
    struct users_scim create = {.verb = SCIM_CREATE,
                                .type = row->kind == ROW_USER ? ITEM_USER : ITEM_GROUP};
    struct compiled compiled;
    struct scim_fault fault;
    if (!put_body(row, &body))
        return false;
    if (!scim_compile(writer_bytes(&body), &create, &compiled, &fault))
        return WHY(row->why, "%s", fault.detail);
    enum import_status status =
        row->kind == ROW_USER ? status_of(row, create.change) : STATUS_SILENT;
    if (status == STATUS_DISABLED)
        (void)person_put_with(out, create.change, "active", bytes_of_text("false"));
    else
        put_raw(out, create.change);
    free(compiled.memory);
    if (status == STATUS_UNKNOWN || status == STATUS_MISSING)
        return false;
    if (out->bad)
        return WHY(row->why, "the resource exceeds %u bytes", RESOURCE_DOCUMENT_BYTES_MAX);
    *ret_create =
        (struct users_scim){.verb = SCIM_CREATE, .type = create.type, .change = writer_bytes(out)};
    if (row->kind == ROW_USER && is_named_by_id(row->resource, ret_create->change))
        ret_create->verb = SCIM_CREATE_NUMBERED;
    return true;
}
