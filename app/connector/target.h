/* The connection to one of Rollcall's directories. */
#ifndef ROLLCALL_APP_CONNECTOR_TARGET_H
#define ROLLCALL_APP_CONNECTOR_TARGET_H

#include "app/connector/http.h"

/* The caller sets these fields, and calls http_close(&target->http) when it has finished. */
struct scim_target {
    struct http_client http;
    const char *url; /* ends with /scim/v2 */
    const char *token;
    uint64_t run;         /* the number of the current run, or 0 */
    bool is_preview;      /* The requests tell the server that they are not those of a provider. */
    uint32_t patience_ms; /* how long a request is retried; 0 means a minute */

    uint32_t last_status; /* target_send stores the last HTTP status, or 0 without a response */
};

/* Returns why the URL cannot be used, or NULL. */
const char *target_fault(const struct scim_target *target);

/*
 * Sends a request to a path of the directory, such as "/source" or "/scim/v2/Users". While Rollcall
 * is busy or unreachable, it retries for a bounded time with the same Idempotency-Key. It returns 0
 * for a response of any status, whose body is then empty or valid JSON.
 */
NODISCARD int target_send(struct scim_target *target, const char *method, const char *path,
                          struct bytes body, struct http_answer *ret_answer,
                          struct error_text *ret_error);
/* Describes an unexpected answer, and returns -EIO. */
int target_explain(const struct http_answer *answer, struct error_text *ret_error);

#endif
