/* Warnings as JSON, for directories, events and syncs. */
#ifndef ROLLCALL_APP_WARNING_JSON_H
#define ROLLCALL_APP_WARNING_JSON_H

#include "raft/directory/protocol/warning.h"

/* Adds one warning. If it has ended, it has no details. */
void warning_json_add(struct writer *out, const char *label, struct warning warning,
                      bool has_ended);
/* Adds packed warnings as an array. The writer becomes bad if they are invalid. */
void warning_json_add_all(struct writer *out, const char *label, struct bytes packed);

#endif
