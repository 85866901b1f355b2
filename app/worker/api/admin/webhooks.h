/* The /webhooks routes. webhooks.c handles writes, and webhooks_json.c renders endpoints. */
#ifndef ROLLCALL_APP_WEBHOOKS_H
#define ROLLCALL_APP_WEBHOOKS_H

#include "app/worker/api/admin/fields.h"

#define WEBHOOKS_PATH   "/webhooks"
#define NO_SUCH_WEBHOOK "there is no endpoint with this id"
/* A response lists at most this many failing directories per endpoint. */
#define WEBHOOKS_FAILING_MAX 100u

struct exchange;

/* The state of one /webhooks request, which is part of its exchange (exchange.h). */
struct webhooks_request {
    struct fields_request asked; /* kept while the node validates the `since` cursor */
    struct users_answer written; /* the result of the write; its index is 0 in a GET */
    uint8_t secret[WEBHOOK_SECRET_BYTES];
    struct writer text; /* the response body, in a growing buffer that this struct owns */
    /* `is_open` is true once an endpoint's JSON object has been started in `text`. The numbers
     * summarize the delivery queues of that endpoint that have been read so far. */
    bool is_open;
    uint64_t waiting, oldest_ms, failing, syncing;
};

struct webhooks_delay {
    bool is_waiting, is_failing;
    uint64_t oldest_ms;
};

/* The state of one /delivery request: the sums of the delivery queues that were read so far. */
struct webhooks_delivery {
    bool is_relevant, is_running; /* These describe the endpoint whose queues are being read. */
    bool is_served;               /* A running endpoint gets the directory's changes. */
    struct webhooks_delay of_running, of_all;
};

void webhooks_get_delivery(struct exchange *x);
void webhooks_get(struct exchange *x); /* Returns one endpoint, or lists all endpoints. */
void webhooks_post(struct exchange *x);
void webhooks_patch(struct exchange *x);
void webhooks_delete(struct exchange *x);
void webhooks_seek(struct exchange *x);
void webhooks_sync(struct exchange *x);
void webhooks_test(struct exchange *x);
void webhooks_rotate(struct exchange *x);

/* After a successful write, reads the endpoint back and sends it, with the new secret if any. */
void webhooks_show_written(struct exchange *x, const struct users_answer *answer);

/* Returns nullptr, or why no request can be sent to this URL. */
const char *webhooks_url_fault(struct bytes url);
/* Converts the JSON value of `headers` to "Name: value" lines in `out`, which is empty and has room
 * for WEBHOOK_HEADERS_BYTES_MAX. Returns false if the value is invalid. The error never quotes the
 * value, which may hold a secret. */
bool webhooks_read_headers(struct bytes value, struct writer *out, struct body_fault *ret_fault);

#endif
