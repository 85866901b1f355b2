/* The group's name and externalId, as a role mapping and its audit record show them. */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_MAPPING_H
#define ROLLCALL_DIRECTORY_PROTOCOL_MAPPING_H

#include "raft/directory/protocol/admin.h"

/* Sets the mapping's `group_name` and `group_key` from the group's displayName and externalId. Both
 * point into `document`. */
void mapping_name_group(struct admin_mapping *mapping, struct bytes document, uint64_t format);
/* Returns at most `max` bytes of a string field of the document, escaped but without quotes. */
struct bytes mapping_show(struct bytes document, const char *member, size_t max);
/* Returns true if the text can stand between the quotes of a JSON string. */
bool mapping_text_valid(struct bytes text);

#endif
