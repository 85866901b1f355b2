/* Converts administrative objects to and from JSON, driven by the tables of fields in
 * raft/directory/protocol/admin.h. */
#ifndef ROLLCALL_APP_ADMIN_FIELDS_H
#define ROLLCALL_APP_ADMIN_FIELDS_H

#include "app/worker/http/body.h"

struct exchange;

/* An HTTP request, parsed into a USERS_ADMIN command. */
struct fields_request {
    struct users_command command;    /* Its strings point into `texts` and the request's path. */
    struct bytes values[ADMIN_TAGS]; /* the raw JSON of the body's fields, by tag */
    const char *fault;               /* nullptr, or the error message for the first invalid field */
    struct body_fault detail;
    uint8_t texts[ADMIN_BYTES_MAX + SOURCE_FILE_MEMO_BYTES_MAX];
};

/* Returns an object in which only the key (the name or id in the request's path) is set. If the
 * path has no key, the object is empty. */
struct admin_object fields_of_path(const struct exchange *x, enum admin_type type);
/* Reads the path, the headers and, if the verb takes fields, the body as a merge patch. Returns
 * false if it has already sent an error response. */
bool fields_read(struct exchange *x, enum admin_type type, enum admin_verb verb,
                 struct fields_request *request);
/* Reads null, or an array of strings without spaces, into `store` as a space-separated list. */
bool fields_read_words(struct bytes value, struct writer *store, struct bytes *ret_list);
/* Opens a JSON object and writes all fields that are not hidden. The caller closes the object. */
void fields_put(struct writer *out, const struct exchange *x, const struct admin_object *object);
/* Writes the fields whose bits are set in `tags`. Fields without a JSON name are skipped. */
void fields_add(struct writer *out, const struct exchange *x, const struct admin_object *object,
                uint64_t tags);
void fields_add_group(struct writer *out, const char *label, uint64_t id);

/* Writes the directory's warnings as the JSON field `label`. It is defined in warnings.c. */
void warnings_add(struct writer *out, const char *label, const struct admin_directory *directory);

/* Reads a JSON array of role names into the empty writer `list`, in the format of role.h. */
bool fields_read_roles(struct bytes value, struct writer *list);

/* Returns the JSON value of a field of the body that fields_read has accepted, or nothing. */
struct bytes fields_find(const struct exchange *x, const char *quoted_label);

#endif
