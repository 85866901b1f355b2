/* What connects a customer: /directories, /tokens, /refusals and /oauth/token, each in its file. */
#ifndef ROLLCALL_APP_ADMIN_H
#define ROLLCALL_APP_ADMIN_H

#include "app/http/exchange.h"

void directories_get_all(struct exchange *x);
void directories_post(struct exchange *x);
void directories_get(struct exchange *x);
void directories_patch(struct exchange *x);
void directories_delete(struct exchange *x);

void tokens_get_all(struct exchange *x);
void tokens_post(struct exchange *x);
void tokens_get(struct exchange *x);
void tokens_delete(struct exchange *x);
/* Writes a new secret to x->text, and gives the request an id of its own for it. */
#define TOKENS_SECRET_BYTES (sizeof(TOKEN_PREFIX) - 1 + 64)
void tokens_make_secret(struct exchange *x, uint8_t ret_hash[static TOKEN_HASH_BYTES]);

void refusals_get(struct exchange *x);
void oauth_post(struct exchange *x);

#endif
