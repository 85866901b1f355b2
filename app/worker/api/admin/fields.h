/* Administrative objects as JSON, by their tables of fields (raft/directory/protocol/admin.h). */
#ifndef ROLLCALL_APP_ADMIN_FIELDS_H
#define ROLLCALL_APP_ADMIN_FIELDS_H

#include "app/worker/http/body.h"

struct exchange;

/* A USERS_ADMIN that is made of a request. */
struct fields_request {
    struct users_command command;    /* It borrows from `texts` and from the path. */
    struct bytes values[ADMIN_TAGS]; /* the JSON of the body's members, by tag */
    const char *fault;               /* NULL, or what is wrong with the first invalid one */
    struct body_fault detail;
    uint8_t texts[ADMIN_BYTES_MAX];
};

/* Returns the object that the path names, or one without fields if it names none. */
struct admin_object fields_of_path(const struct exchange *x, enum admin_type type);
/* Reads the path, the headers and, if the verb takes members, the body as a merge patch. Returns
 * false if it has answered the request. */
bool fields_read(struct exchange *x, enum admin_type type, enum admin_verb verb,
                 struct fields_request *request);
/* Reads null, or an array of strings without blanks, into `store` as a list of source.h. */
bool fields_read_words(struct bytes value, struct writer *store, struct bytes *ret_list);
/* Begins a JSON object with all fields that are shown. The caller ends it. */
void fields_put(struct writer *out, const struct exchange *x, const struct admin_object *object);
/* Adds those of these fields that have a name in JSON. */
void fields_add(struct writer *out, const struct exchange *x, const struct admin_object *object,
                uint64_t tags);
void fields_add_group(struct writer *out, const char *label, uint64_t id);

/* Writes a field of the form AS_WARNINGS (warnings.c). */
void warnings_add(struct writer *out, const char *label, const struct admin_directory *directory);

/* Reads an array of names of roles into a list of role.h, which is all of `list`. */
bool fields_read_roles(struct bytes value, struct writer *list);

#endif
