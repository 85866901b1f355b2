/*
 * The parameters of a SCIM request (RFC 7644 §3.4.2, §3.4.3, §3.9; RFC 9865), from its query and
 * from the body of a search. Unknown parameters are ignored, as are empty ones except `cursor`.
 */
#ifndef ROLLCALL_APP_SCIM_PARAMETERS_H
#define ROLLCALL_APP_SCIM_PARAMETERS_H

#include "app/worker/api/scim/reply.h"

/* Reads `attributes` and `excludedAttributes` into x->scim. Here and below, `search` is the
 * validated JSON body of a POST to .search, and is empty for other requests. */
[[nodiscard]] bool parameters_read_projection(struct exchange *x, struct bytes search,
                                              struct scim_fault *ret_fault);
/* Reads the filter and the pagination parameters into x->scim and x->call.ask.query. The query's
 * `types` must be set already. */
[[nodiscard]] bool parameters_read_list(struct exchange *x, struct bytes search,
                                        struct scim_fault *ret_fault);

#endif
