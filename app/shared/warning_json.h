/* Warnings as JSON, for directories, events and syncs. */
#ifndef ROLLCALL_APP_WARNING_JSON_H
#define ROLLCALL_APP_WARNING_JSON_H

#include "raft/directory/protocol/warning.h"

/* Adds a warning as a JSON object. An ended warning has only `kind`, `since` and `message`. */
void warning_json_add(struct writer *out, const char *label, struct warning warning,
                      bool has_ended);
/* Adds a list of encoded warnings as a JSON array. Sets `out->bad` if the list is invalid. */
void warning_json_add_all(struct writer *out, const char *label, struct bytes packed);

#endif
