/* GET /brand: the vendor's name (ROLLCALL_BRAND), which the set-up page shows even without a valid
 * link. It is set once, before the workers start. */
#ifndef ROLLCALL_APP_BRAND_H
#define ROLLCALL_APP_BRAND_H

#include "app/worker/http/exchange.h"

/* Sets the vendor's name, which is NULL or was validated by options_read(). The string is not
 * copied, so it must stay valid. */
void brand_set(const char *name);

void brand_get(struct exchange *x);

#endif
