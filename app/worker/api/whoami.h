#ifndef ROLLCALL_APP_WHOAMI_H
#define ROLLCALL_APP_WHOAMI_H

#include "app/worker/http/exchange.h"

void whoami_get(struct exchange *x);

#endif
