/* /webhooks: requests (webhooks.c), and the endpoints with their backlogs (webhooks_json.c). */
#ifndef ROLLCALL_APP_WEBHOOKS_H
#define ROLLCALL_APP_WEBHOOKS_H

#include "app/worker/api/admin/fields.h"

#define WEBHOOKS_PATH   "/webhooks"
#define NO_SUCH_WEBHOOK "there is no endpoint with this id"
/* An answer lists so many failing directories of an endpoint. */
#define WEBHOOKS_FAILING_MAX 100u

struct exchange;

/* What an exchange keeps of it (exchange.h). */
struct webhooks_request {
    struct fields_request asked; /* It lasts while its cursor is checked. */
    struct users_answer written; /* of a write whose endpoint is being read; else its index is 0 */
    uint8_t secret[WEBHOOK_SECRET_BYTES];
    struct writer text; /* It owns its memory, and grows. */
    /* These are of the endpoint that is being written to `text`, if there is one. */
    bool is_open;
    uint64_t waiting, oldest_ms, failing, syncing;
};

void webhooks_get(struct exchange *x); /* of one endpoint, or of all */
void webhooks_post(struct exchange *x);
void webhooks_patch(struct exchange *x);
void webhooks_delete(struct exchange *x);
void webhooks_seek(struct exchange *x);
void webhooks_sync(struct exchange *x);
void webhooks_test(struct exchange *x);
void webhooks_rotate(struct exchange *x);

/* Answers a WEBHOOK_DONE with the endpoint, and with the secret if the answer has one. */
void webhooks_show_written(struct exchange *x, const struct users_answer *answer);

/* Returns NULL, or why no request can be sent to this URL. */
const char *webhooks_url_fault(struct bytes url);
/* Writes the JSON value of `headers` as lines to `out`, which is empty and has room for
 * WEBHOOK_HEADERS_BYTES_MAX. Returns false if it is refused. The fault quotes nothing of it. */
bool webhooks_read_headers(struct bytes value, struct writer *out, struct body_fault *ret_fault);

#endif
