/*
 * The parameters of a SCIM request (RFC 7644 §3.4.2, §3.4.3, §3.9; RFC 9865), from its query and
 * from the body of a search. Unknown parameters are ignored, as are empty ones except `cursor`.
 */
#ifndef ROLLCALL_APP_SCIM_PARAMETERS_H
#define ROLLCALL_APP_SCIM_PARAMETERS_H

#include "app/worker/api/scim/reply.h"

/* `search` is the validated JSON body of a POST to .search, or empty. Both functions fill in
 * x->scim. This one reads `attributes` and `excludedAttributes`. */
NODISCARD bool parameters_read_projection(struct exchange *x, struct bytes search,
                                          struct scim_fault *ret_fault);
/* Adds the filter and the page to x->call.ask.query, whose `types` must be set already. */
NODISCARD bool parameters_read_list(struct exchange *x, struct bytes search,
                                    struct scim_fault *ret_fault);

#endif
