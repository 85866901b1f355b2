/*
 * Query parameters that an endpoint does not know. They are ignored (`?x=1`, `?_=1700000000`),
 * unless the client would then take the response for something that it is not. That is so for:
 *
 *   1. a usual word for paging, filtering or sorting, in any case;
 *   2. a known name in another case;
 *   3. a name of four letters or more that is one or two edits away from a known one. An edit
 *      inserts, deletes or replaces a letter, or swaps two neighbours.
 */
#ifndef ROLLCALL_APP_UNKNOWN_PARAMETERS_H
#define ROLLCALL_APP_UNKNOWN_PARAMETERS_H

#include "app/worker/http/request.h"

#define UNKNOWN_PARAMETERS_DETAIL_BYTES 256u

/*
 * Returns true if the query has a parameter that must not be ignored. `ret_detail` then names the
 * first one, and what to use instead. `known` lists the endpoint's parameters, separated by blanks.
 */
bool unknown_parameters_mislead(const struct request *request, const char *known,
                                char ret_detail[static UNKNOWN_PARAMETERS_DETAIL_BYTES]);
/* Returns true if `name` is `known` in another case, or a misspelling of it (rules 2 and 3). */
bool unknown_parameters_misspell(struct bytes name, const char *known);

#endif
