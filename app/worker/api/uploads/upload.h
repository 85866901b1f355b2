/*
 * PUT /source/file and POST /source/preview. The worker does not parse a roster, and keeps none. It
 * passes the body and the caller's token to a child (upload_child.h), and relays the child's
 * answer.
 *
 * A child is costly, so it starts only after these steps. Each may refuse the request.
 *
 *  1. The token is checked. A large body is read only after that (http/serve.c).
 *  2. The worker checks its own settings, the headers and the query (upload_query.h).
 *  3. The upload waits for one of the host's slots (upload_queue.h).
 *  4. The cluster admits it with ADMIN_ADMIT_FILE. That command needs a directory that is not
 *     frozen, and counts against the source's rate limit (directory/admin/sources.c).
 *
 * Nobody reads the answer to an unattended file. Its job tries again after 429, 503 and 504. Any
 * other refusal must raise the source's warning, so it is answered only after the node has been
 * told (upload_report.h). For 401 and 413, a note does that (http/notes.c).
 */
#ifndef ROLLCALL_APP_UPLOAD_H
#define ROLLCALL_APP_UPLOAD_H

#include "app/worker/api/uploads/upload_queue.h"
#include "app/worker/http/response.h"

struct exchange;

struct upload_refusal {
    enum problem problem;
    const char *reason;          /* or nullptr */
    const char *accept_encoding; /* or nullptr */
    char detail[256];
};

/* The state of a request that waits for something. */
struct upload {
    enum { UPLOAD_QUEUED, UPLOAD_ADMITTING, UPLOAD_READING, UPLOAD_REFUSING, UPLOAD_ENDED } stage;
    union {
        struct { /* This is for the stages queued and admitting. It owns the claim and the file. */
            struct upload_waiter waiter;
            int file; /* a copy of the body, in memory */
        } waiting;
        struct upload_child *reading;
        struct {
            struct upload_report *report;
            struct upload_refusal refusal;
        } refusing;
    };
};

void upload_file(struct exchange *x);

#endif
