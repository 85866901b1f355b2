/*
 * The endpoints under /scim/v2 (RFC 7644 §3 and §4). Each serves users, groups or both, as its
 * route says. respond() gives every error under these paths the form of §3.12.
 */
#ifndef ROLLCALL_APP_SCIM_ENDPOINTS_H
#define ROLLCALL_APP_SCIM_ENDPOINTS_H

#include "app/worker/http/exchange.h"

/* GET of one resource; GET of a list, and POST to .search. */
void endpoints_get(struct exchange *x);
void endpoints_list(struct exchange *x);
/* POST, PUT, PATCH and DELETE. */
void endpoints_write(struct exchange *x);
/* /ServiceProviderConfig, /Schemas and /ResourceTypes. */
void endpoints_discover(struct exchange *x);
/* Answers 501 at /Bulk and /Me, and 404 at any other path. */
void endpoints_other(struct exchange *x);

#endif
