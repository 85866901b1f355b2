/*
 * What all handlers that write share: sending a command to the node, and answering. A request
 * becomes a command (body.h, preconditions.h, idempotency.h). The replicated state decides whether
 * it is possible, and whether its conditions hold, when it applies the command.
 */
#ifndef ROLLCALL_APP_WRITES_H
#define ROLLCALL_APP_WRITES_H

#include "app/worker/http/body.h"
#include "app/worker/http/exchange.h"

/* Validates all but the body's text, in the reference server's order (415, 413, 400), and calls
 * writes_read_fields. Returns false if it has answered the request. */
bool writes_read_head(struct exchange *x, bool patch, struct users_command *command);
/* Read the header fields into the command; the second also reads a JSON body (body_read_object).
 * They return false if they have answered the request. */
bool writes_read_fields(struct exchange *x, struct users_command *command);
bool writes_read_object(struct exchange *x, struct users_command *command,
                        const struct body_form *form, struct bytes *ret_values);

/* Copies the command, which may have any size, and sends it in the request's scope. `on_written`
 * sees the answer first, unless it is nullptr, and returns true if it has answered the request. */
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

/* Returns the words for an enum source_refusal. */
const char *writes_source_detail(unsigned refusal);

/* Returns the submitted command, which borrows from the exchange. */
struct users_command writes_command(const struct exchange *x);

#endif
