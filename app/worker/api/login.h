/* GET and HEAD of /access, which says whether a person may sign in, and with which roles. */
#ifndef ROLLCALL_APP_LOGIN_H
#define ROLLCALL_APP_LOGIN_H

#include "app/worker/http/exchange.h"

void login_get(struct exchange *x);

/* Empties x->page, and has it freed when the request ends. */
void login_begin_page(struct exchange *x);
/* Renders a chunk of the node's answer about one user as JSON, and appends it to `page`. Returns
 * nullptr, or an error message. */
const char *login_gather(struct page *page, const struct call_users *chunk, bool is_first);
/* Answers 200 with x->page. */
void login_respond(struct exchange *x, uint64_t index);

#endif
