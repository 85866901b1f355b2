/*
 * Requests that change users: POST /users, and PUT, PATCH and DELETE of /users/{id}. A request
 * becomes a command (body.h, preconditions.h, idempotency.h). The replicated state decides whether
 * it is possible, and whether its conditions hold, when it applies the command.
 */
#ifndef ROLLCALL_APP_WRITES_H
#define ROLLCALL_APP_WRITES_H

#include "app/exchange.h"

void writes_post(struct exchange *x);
void writes_put(struct exchange *x);
void writes_patch(struct exchange *x);
void writes_delete(struct exchange *x);

#endif
