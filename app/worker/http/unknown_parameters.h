/*
 * Query parameters that an endpoint does not know. They are ignored (`?x=1`, `?_=1700000000`),
 * unless that would mislead the client, which might take a full list for a filtered one. So a
 * request is refused if it has:
 *
 *   1. a usual word for paging, filtering or sorting, in upper or lower case;
 *   2. a known name with different capitalization;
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
/*
 * Returns true if `name`, a field of a body, misspells the field `known`. Rules 2 and 3 apply, but
 * two edits count only if both concern separators. Clients add fields of their own to a body, and
 * `note` is only two edits away from `name`.
 */
bool unknown_parameters_misspell(struct bytes name, const char *known);

#endif
