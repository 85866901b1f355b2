/*
 * Requests that change users: POST /users, and PUT, PATCH and DELETE of /users/{id}. A request
 * becomes a command (body.h, preconditions.h, idempotency.h). The replicated state decides whether
 * it is possible, and whether its conditions hold, when it applies the command.
 */
#ifndef ROLLCALL_APP_WRITES_H
#define ROLLCALL_APP_WRITES_H

#include "app/worker/http/body.h"
#include "app/worker/http/exchange.h"

void writes_post(struct exchange *x);
void writes_put(struct exchange *x);
void writes_patch(struct exchange *x);
void writes_delete(struct exchange *x);

/* --- for other endpoints that write ----------------------------------------------------------- */

/* Read the header fields into the command; the second also reads a JSON body (body_read_object).
 * They return false if they have answered the request. */
bool writes_read_fields(struct exchange *x, struct users_command *command);
bool writes_read_object(struct exchange *x, struct users_command *command,
                        const struct body_form *form, struct bytes *ret_values);

/* Copies the command, which may have any size, and sends it in the request's scope. `on_written`
 * sees the answer first, unless it is NULL, and returns true if it has answered the request. */
void writes_submit(struct exchange *x, struct users_command *command,
                   bool (*on_written)(struct exchange *x, const struct users_answer *answer));
/* The same with the `shows` and `links` of `write`. If the node then sends a resource, x->call is
 * still open in `on_written`, which takes it over. */
void writes_submit_showing(struct exchange *x, struct users_command *command,
                           struct call_write write,
                           bool (*on_written)(struct exchange *x,
                                              const struct users_answer *answer));

/* Answers 201, or 200 if `location` is empty. */
void writes_answer_json(struct exchange *x, const struct users_answer *answer, struct bytes body,
                        struct bytes location);
void writes_answer_problem(struct exchange *x, const struct users_answer *answer,
                           enum problem problem, const char *detail);

/* Returns the submitted command, which borrows from the exchange. */
struct users_command writes_command(const struct exchange *x);

#endif
