/* Recognizes a row that is a SCIM user or group, and reads its fields. */
#ifndef ROLLCALL_SHARED_READER_ENTITY_H
#define ROLLCALL_SHARED_READER_ENTITY_H

#include "app/shared/reader/row.h"
#include "raft/base/json.h"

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

/* Returns true if a JSON value is this string, ignoring ASCII case. */
bool entity_is_string(struct bytes json, const char *text);
bool entity_is_workos_group(struct bytes object);
/* Maps a field of a resource as if it were a column. */
struct column entity_describe_field(struct json_member member);
/* Returns the index of this field in `row->status_field`, or the number of those fields. */
uint32_t entity_find_status_field(const struct import_row *row, const struct column *column);
/* Notes the letters in fields such as `status`, if the row is a SCIM user without `active`. */
void entity_survey_letters(struct import_row *row);

#endif
