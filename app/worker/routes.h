/* Every path that the worker serves, with its handlers and the rights that they need. */
#ifndef ROLLCALL_APP_ROUTES_H
#define ROLLCALL_APP_ROUTES_H

#include "app/worker/http/route_table.h"

extern const struct route_table routes;

#endif
