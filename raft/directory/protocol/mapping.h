/* What a role mapping shows besides its roles: the group's name and externalId, and an ETag. */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_MAPPING_H
#define ROLLCALL_DIRECTORY_PROTOCOL_MAPPING_H

#include "raft/directory/protocol/admin.h"
#include "raft/directory/protocol/condition.h"

/* Sets the mapping's `group_name` and `group_key` from the group's displayName and externalId. Both
 * point into `document`. */
void mapping_name_group(struct admin_mapping *mapping, struct bytes document, uint64_t format);
/* Returns at most `max` bytes of a string field of the document, escaped but without quotes. */
struct bytes mapping_show(struct bytes document, const char *member, size_t max);
/* Returns true if the text can stand between the quotes of a JSON string. */
bool mapping_text_valid(struct bytes text);

/* Returns the ETag of a mapping with these roles, or 0 if there are none, and so no mapping. */
uint64_t mapping_etag(struct bytes roles);
/* Returns false if a write must get 412 while the group's mapping has these roles, or none. */
bool mapping_conditions_hold(const struct condition *if_match,
                             const struct condition *if_none_match, struct bytes roles);

#endif
