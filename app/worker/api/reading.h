/* What all reads of users share: consistency parameters and conditions. */
#ifndef ROLLCALL_APP_READING_H
#define ROLLCALL_APP_READING_H

#include "app/worker/http/exchange.h"

/* Reads a decimal number from `min` to `max`. Returns 1, 0 if the parameter is missing, or -EINVAL.
 */
[[nodiscard]] int reading_number(const struct request *request, const char *name, uint64_t min,
                                 uint64_t max, uint64_t *ret_value);

/* Returns 1 for `other`, 0 for `usual` or a missing parameter, -EINVAL for anything else. */
[[nodiscard]] int reading_choice(const struct request *request, const char *name, const char *usual,
                                 const char *other);

/* Reads `consistency` and `min_index`. Returns nullptr, or what is wrong with the query. */
const char *reading_freshness(const struct request *request, uint8_t *ret_consistency,
                              uint64_t *ret_min_index);

/* Makes call.ask a LIST of all users that is as fresh as the query asks. Returns the same. */
const char *reading_begin(struct exchange *x);

/*
 * Reads the request's conditions and sends call.ask to the node; answers 400 if they are invalid,
 * or if there is a `query_fault`. Then `on_users` is called with each chunk, or `on_refused`.
 */
void reading_ask(struct exchange *x, const char *query_fault,
                 void (*on_users)(struct exchange *x, const struct call_users *users),
                 void (*on_refused)(struct exchange *x, struct node_refusal refusal));

/* The common part of every answer 200. */
struct response reading_response(const struct exchange *x, uint64_t index, uint64_t etag);

/*
 * Checks the conditions against the tag of what was read (RFC 9110 §13.2.2). True if that answered
 * the request, with 412 or 304, so that the node need not send more.
 */
bool reading_answers(struct exchange *x, const struct response *response);

#endif
