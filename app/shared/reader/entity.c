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
#include "app/shared/reader/entity.h"

#include "app/shared/scim/attributes.h"
#include "app/shared/reader/status.h"

#include <string.h>

bool entity_is_string(struct bytes json, const char *text)
{
    return bytes_begin(json, "\"") && attribute_name_is(bytes_of(json.at + 1, json.len - 2), text);
}

struct bytes entity_member(struct bytes object, const char *name)
{
    struct reader in = reader_of(object);
    struct json_member member;
    for (bool open = object.len > 0 && json_open_object(&in);
         open && json_next_member(&in, &member);) {
        if (entity_is_string(member.key, name))
            return member.value;
    }
    return (struct bytes){0};
}

bool entity_is_workos_group(struct bytes object)
{
    return entity_is_string(entity_member(object, "object"), "directory_group");
}

static bool has_flat_columns(struct bytes object, const struct columns *columns)
{
    struct reader in = reader_of(object);
    struct json_member member;
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        struct bytes name = bytes_of(member.key.at + 1, member.key.len - 2);
        enum column_field field = columns_describe(columns, name).field;
        bool is_text = (field <= COLUMN_FAMILY || field == COLUMN_PRINCIPAL) &&
                       member.value.at[0] == '"' && !entity_is_string(member.key, "displayName");
        if (is_text || entity_is_string(member.key, "profile") ||
            entity_is_string(member.key, "human"))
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
        if (json_key_is(member.key, "object") && entity_is_workos_group(value) &&
            entity_member(entity_member(value, "raw_attributes"), "members").len <= strlen("null"))
            return ROW_GROUP;
        if (json_key_is(member.key, "userName"))
            likely = ROW_USER;
        else if (likely == ROW_FLAT && json_key_is(member.key, "members") &&
                 entity_member(value, "displayName").len > 0)
            likely = ROW_GROUP;
        if (!entity_is_string(member.key, "schemas"))
            continue;
        struct reader list = reader_of(member.value);
        struct bytes urn;
        for (bool listed = json_open_array(&list); listed && json_next_element(&list, &urn);) {
            if (entity_is_string(urn, URN_USER) || entity_is_string(urn, URN_GROUP))
                return entity_is_string(urn, URN_USER) ? ROW_USER : ROW_GROUP;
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
        return json.len > 0 && strchr("-0123456789", json.at[0]) != nullptr ? json
                                                                            : bytes_of("", 0);
    struct reader in = reader_of(json);
    size_t begin = writer_len(store);
    json_get_string(&in, store);
    return store->bad ? json : bytes_from(writer_bytes(store), begin);
}

struct bytes entity_link(struct bytes element)
{
    struct bytes id = bytes_begin(element, "{") ? entity_member(element, "value") : element;
    return id.len > 0 && strchr("\"0123456789", id.at[0]) != nullptr ? id : (struct bytes){0};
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

struct column entity_describe_field(struct json_member member)
{
    return columns_describe(&columns_usual, bytes_of(member.key.at + 1, member.key.len - 2));
}

uint32_t entity_find_status_field(const struct import_row *row, const struct column *column)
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
        struct column column = entity_describe_field(member);
        uint32_t i =
            column.field == COLUMN_ACTIVE ? entity_find_status_field(row, &column) : UINT32_MAX;
        if (i >= ROW_STATUS_FIELDS_MAX)
            continue;
        if (i == row->status_fields)
            row->status_field[row->status_fields++] = column;
        status_survey_letter(&row->status_field[i], member.value);
        status_read_notes(&row->status_field[i], entity_member(row->resource, "reason"));
    }
}
