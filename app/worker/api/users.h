/*
 * The handlers of /users and /users/{id}. A write is parsed into a command, which writes_submit
 * sends to the node. The client gets its answer when the cluster has committed and applied it.
 */
#ifndef ROLLCALL_APP_USERS_H
#define ROLLCALL_APP_USERS_H

#include "app/worker/http/exchange.h"

void api_users_list(struct exchange *x);
void api_users_get(struct exchange *x);
void api_users_post(struct exchange *x);
void api_users_put(struct exchange *x);
void api_users_patch(struct exchange *x);
void api_users_delete(struct exchange *x);

#endif
