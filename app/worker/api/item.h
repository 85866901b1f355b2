/* Reads the user that the request's path names from the node, as a list of one. */
#ifndef ROLLCALL_APP_ITEM_H
#define ROLLCALL_APP_ITEM_H

#include "app/worker/http/exchange.h"

/* Narrows the list in x->call to the user of the path, and asks as reading_ask does. */
void item_ask(struct exchange *x, const char *fault,
              void (*on_users)(struct exchange *x, const struct call_users *users));
/* Takes the user from the answer to that. Returns false if the request has got an error. */
bool item_take(struct exchange *x, const struct call_users *users, struct user *ret_user);

#endif
