/* Turns the query of an upload into options for its child. The child judges their values. */
#ifndef ROLLCALL_APP_UPLOAD_QUERY_H
#define ROLLCALL_APP_UPLOAD_QUERY_H

#include "app/worker/http/request.h"

#define UPLOAD_QUERY_PARAMETERS_MAX  9u
#define UPLOAD_QUERY_VALUE_BYTES_MAX 4000u /* after percent-decoding */

struct upload_query {
    unsigned count;
    /* Each is "--NAME=VALUE". */
    char options[UPLOAD_QUERY_PARAMETERS_MAX]
                [sizeof("--=") + REQUEST_NAME_BYTES_MAX + UPLOAD_QUERY_VALUE_BYTES_MAX];
    char fault[256];
};

/*
 * Returns nullptr, or the detail of a 400, which borrows from `query`. Other routes ignore an
 * unknown parameter. These refuse it, because a misspelt setting would change who loses access.
 */
const char *upload_query_read(const struct request *request, struct upload_query *query);

#endif
