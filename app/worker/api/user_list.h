/* The query parameters, output formats and cursors of GET /users. listing.h sends the list. */
#ifndef ROLLCALL_APP_USER_LIST_H
#define ROLLCALL_APP_USER_LIST_H

#include "app/worker/http/exchange.h"

/* Makes x->call.ask the LIST that the query asks for. Returns nullptr, or what is wrong with it. */
const char *user_list_begin(struct exchange *x);

#endif
