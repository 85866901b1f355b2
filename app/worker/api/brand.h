/* GET /brand: the vendor's name (ROLLCALL_BRAND) and logo (ROLLCALL_LOGO), which the set-up page
 * shows even without a valid link. They are set once, before the workers start. */
#ifndef ROLLCALL_APP_BRAND_H
#define ROLLCALL_APP_BRAND_H

#include "app/worker/http/exchange.h"

/* Each argument is nullptr or was validated by options_read(). The strings are not copied, so they
 * must stay valid. */
void brand_set(const char *name, const char *logo_url);

void brand_get(struct exchange *x);

#endif
