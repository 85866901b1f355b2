/*
 * GET /problems/{slug}, the page that the `type` of a problem document links to: what the problem
 * is, whether anything was executed, and what to do. GET /problems lists them. The pages are HTML
 * for people, and need no token, so that clients that were refused can read why.
 */
#ifndef ROLLCALL_APP_PROBLEMS_H
#define ROLLCALL_APP_PROBLEMS_H

#include "app/worker/http/exchange.h"

/* Is this the path of a problem's page? *ret_problem is left alone when not. */
[[nodiscard]] bool problems_find(struct bytes path, enum problem *ret_problem);

void problems_get_one(struct exchange *x);
void problems_get_all(struct exchange *x);

#endif
