#include "app/ctl/import/scim_row.h"

#include "app/shared/reader/entity.h"
#include "app/shared/reader/status.h"
#include "app/shared/scim/compile.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/store/person.h"

#include <stdlib.h>
#include <string.h>

/*
 * The limit for a resource in the file. It exceeds the stored limit, to allow for indentation and
 * escapes.
 */
#define BODY_BYTES_MAX (8 * RESOURCE_DOCUMENT_BYTES_MAX)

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
    bool is_foreign = row->kind == ROW_GROUP && entity_is_workos_group(row->resource);
    put_text(body, "{");
    for (bool open = json_open_object(&in); open && json_next_member(&in, &member);) {
        bool is_note =
            writer_len(body) == 1 && bytes_begin(row->resource, "{\"line\":") &&
            (entity_is_string(member.key, "line") || entity_is_string(member.key, "reason"));
        bool is_members = entity_is_string(member.key, "members");
        if (is_members && row->kind == ROW_GROUP && !check_members(row, member.value))
            return false;
        if (!is_foreign && !is_note && !is_members && !entity_is_string(member.key, "groups"))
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
        struct column column = entity_describe_field(member);
        uint32_t i =
            column.field == COLUMN_ACTIVE ? entity_find_status_field(row, &column) : UINT32_MAX;
        if (i < row->status_fields)
            column.meaning_of_t = row->status_field[i].meaning_of_t;
        status_survey(&column, member.value);
        if (column.rank == 0 || column.holds_status)
            status_add(&status, &column, member.value, row->why);
    }
    return status;
}

bool scim_row_compile(struct import_row *row, struct writer *out, struct users_scim *ret_create)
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
