/* GET and HEAD of /access: may this person enter, and as what. */
#ifndef ROLLCALL_APP_LOGIN_H
#define ROLLCALL_APP_LOGIN_H

#include "app/http/exchange.h"

void login_get(struct exchange *x);

#endif
