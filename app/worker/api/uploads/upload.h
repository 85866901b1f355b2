/*
 * PUT /source/file and POST /source/preview. The worker does not parse a roster, and keeps none. It
 * passes the body and the caller's token to a child (upload_child.h), and relays the child's
 * answer.
 *
 * A child is costly, so it starts only after these steps. Each may refuse the request.
 *
 *  1. The token is checked. A large body is read only after that (http/serve.c).
 *  2. The worker checks its own settings, the headers and the query (upload_query.h).
 *  3. The upload takes one of the host's slots (upload_slots.h).
 *  4. The cluster admits it with ADMIN_ADMIT_FILE. That command needs a directory that is not
 *     frozen, and counts against the source's rate limit (directory/admin/sources.c).
 */
#ifndef ROLLCALL_APP_UPLOAD_H
#define ROLLCALL_APP_UPLOAD_H

#include "app/worker/api/uploads/upload_slots.h"

struct exchange;

/* The state of a request from step 3 on. */
struct upload {
    struct upload_child *child; /* NULL before the child starts, and after it has answered */
    bool is_waiting;            /* The request is in step 4, and owns `slot` and `file`. */
    struct upload_slot slot;
    int file; /* a copy of the body, in memory */
};

void upload_file(struct exchange *x);

#endif
