/* The endpoints under /scim/v2 (RFC 7644 §3 and §4). The route determines whether a handler serves
 * users, groups or both. respond() formats all errors under these paths as SCIM errors (§3.12). */
#ifndef ROLLCALL_APP_SCIM_ENDPOINTS_H
#define ROLLCALL_APP_SCIM_ENDPOINTS_H

#include "app/worker/http/exchange.h"

/* endpoints_get serves one resource. endpoints_list serves a GET of a list, or a POST to
 * .search. */
void endpoints_get(struct exchange *x);
void endpoints_list(struct exchange *x);
/* Serves POST, PUT, PATCH and DELETE of a user or a group. */
void endpoints_write(struct exchange *x);
/* /ServiceProviderConfig, /Schemas and /ResourceTypes. */
void endpoints_discover(struct exchange *x);
/* Answers 501 at /Bulk and /Me, and 404 at any other path. */
void endpoints_other(struct exchange *x);

#endif
