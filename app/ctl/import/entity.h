/* A row that is a SCIM user or group: how it is recognized, and the command that creates it. */
#ifndef ROLLCALL_CTL_IMPORT_ENTITY_H
#define ROLLCALL_CTL_IMPORT_ENTITY_H

#include "app/ctl/import/row.h"
#include "raft/directory/protocol/command.h"

/* Returns the value of a field of a valid JSON object, ignoring ASCII case, or nothing. */
struct bytes entity_member(struct bytes object, const char *name);
/*
 * Classifies a valid JSON value as a SCIM user, a SCIM group or a flat row. An object without
 * `schemas` is flat if it has columns such as `email`.
 */
enum row_kind entity_kind(struct bytes value, const struct columns *columns);
/*
 * Some exports embed a SCIM resource in a field such as `raw`. Returns ROW_USER or ROW_GROUP if the
 * field `name` holds such a resource, and otherwise ROW_FLAT.
 */
enum row_kind entity_kind_within(struct bytes name, struct bytes value,
                                 const struct columns *columns);
/* Returns the text of a JSON string, which `store` then holds, or the digits of a number. */
struct bytes entity_text(struct bytes json, struct writer *store);
/*
 * Returns the id, still JSON-encoded, from a reference such as "7" or {"value":"7"} to a member,
 * group or manager. The result is empty if there is no id.
 */
struct bytes entity_link(struct bytes element);
/* Iterates over a JSON array. Null counts as an empty list, any other value as a list of one. */
struct entity_list {
    struct reader in;
    bool is_array;
};
struct entity_list entity_list_of(struct bytes json);
bool entity_next(struct entity_list *list, struct bytes *ret_element);
/*
 * Builds the command that creates the row's SCIM resource, without group members. The command's
 * document is written to `out`. A failure sets `row->why`.
 */
NODISCARD bool entity_compile(struct import_row *row, struct writer *out,
                              struct users_scim *ret_create);

/* Notes the letters in fields such as `status`, if the row is a SCIM user without `active`. */
void entity_survey_letters(struct import_row *row);

#endif
