/* The parameter `person` of /users and /directories, and the users that it finds. See
 * raft/directory/protocol/found.h. */
#ifndef ROLLCALL_APP_PERSON_SEARCH_H
#define ROLLCALL_APP_PERSON_SEARCH_H

#include "raft/base/json.h"
#include "raft/directory/protocol/found.h"

#define PERSON_SEARCH_JSON_BYTES_MAX (160u + JSON_STRING_BYTES_MAX(FOUND_TEXTS_BYTES_MAX))

struct exchange;

/* Reads the parameter into x->text. Returns nullptr, or what is wrong. */
const char *person_search_read(struct exchange *x, struct bytes *ret_text);
/* Writes the next packed user as a JSON object, without a comma before it. */
void person_search_put(struct writer *out, const struct exchange *x, struct reader *in);

/* Serves GET /users?person=TEXT. */
void person_search_get(struct exchange *x);

#endif
