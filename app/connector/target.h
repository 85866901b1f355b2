/* The connection to one of Rollcall's directories. */
#ifndef ROLLCALL_APP_CONNECTOR_TARGET_H
#define ROLLCALL_APP_CONNECTOR_TARGET_H

#include "app/connector/http.h"

#define TARGET_URL_BYTES_MAX 1024u

enum target_stage { TARGET_SENDING, TARGET_PAUSING, TARGET_ENDED };

/* A request with its retries. It can be used again after target_await. */
struct target_request {
    struct http_transfer *transfer; /* The caller sets this. The answer's body stays in it. */
    bool gives_up; /* The caller may set this after target_start, so that no further try begins. */
    uint32_t tries;

    /* These fields are private. */
    struct target_request *next;
    enum target_stage stage;
    struct http_call call;
    char url[3 * TARGET_URL_BYTES_MAX], key[64], run[48];
    uint64_t began_ms, backoff_ms, retry_at_ms;
    int result; /* that of the last try, with its answer or the cause of its failure */
    struct http_answer answer;
    struct error_text cause;
};

/* The caller sets these fields, and calls http_close(&target->http) when it has finished. */
struct scim_target {
    struct http_client http;
    const char *url; /* ends with /scim/v2 */
    const char *token;
    uint64_t run;         /* the number of the current run, or 0 */
    bool is_preview;      /* The requests tell the server that they are not those of a provider. */
    uint32_t patience_ms; /* how long a request is retried; 0 means a minute */

    /* The status of the last try or the last awaited request, or 0 if it had no response. */
    uint32_t last_status;
    struct target_request *started; /* private: a list of the requests that were not yet awaited */
};

/* Returns why the URL cannot be used, or nullptr. */
const char *target_fault(const struct scim_target *target);

/*
 * Sends a request to a path of the directory, such as "/source" or "/scim/v2/Users". While Rollcall
 * is busy or unreachable, it retries for a bounded time with the same Idempotency-Key. It returns 0
 * for a response of any status, whose body is then empty or valid JSON.
 */
[[nodiscard]] int target_send(struct scim_target *target, const char *method, const char *path,
                              struct bytes body, struct http_answer *ret_answer,
                              struct error_text *ret_error);
/*
 * These are the two halves of target_send. While one request is awaited or sent, all started ones
 * make progress. `method` and `body` are borrowed until target_await returns.
 */
void target_start(struct scim_target *target, struct target_request *request, const char *method,
                  const char *path, struct bytes body);
[[nodiscard]] int target_await(struct scim_target *target, struct target_request *request,
                               struct http_answer *ret_answer, struct error_text *ret_error);
/* Describes an unexpected answer, and returns -EIO. */
int target_explain(const struct http_answer *answer, struct error_text *ret_error);

#endif
