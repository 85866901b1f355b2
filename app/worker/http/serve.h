/* Takes a request to its handler: finds the route, checks the token, and waits for its turn. */
#ifndef ROLLCALL_APP_SERVE_H
#define ROLLCALL_APP_SERVE_H

#include "app/worker/http/exchange.h"

/* These are the callbacks on_request and on_body of struct fastcgi_events. */
void serve_request(struct exchange *x);
void serve_large_body(struct exchange *x, struct bytes body, bool too_big);

#endif
