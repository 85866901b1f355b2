/* The routes that connect a customer, each resource in its file. */
#ifndef ROLLCALL_APP_ADMIN_H
#define ROLLCALL_APP_ADMIN_H

#include "app/worker/http/exchange.h"

/* These two are the functions of a struct listing_kind of objects. */
void objects_put(struct writer *out, const struct exchange *x, struct reader *in);
void objects_put_after(struct writer *out, const struct exchange *x, struct reader *in);
/* Makes the request's LIST one of the objects that match `like`, which it copies. */
void objects_select(struct exchange *x, struct admin_object like);
/* GET and HEAD of the object that the path names. */
void objects_get(struct exchange *x, const struct listing_kind *kind, enum admin_type type);
/* Sends the command, or answers 422 with its fault. */
void objects_submit(struct exchange *x, struct fields_request *request,
                    bool (*on_written)(struct exchange *x, const struct users_answer *answer));
/* Answers a USERS_OBJECT with what fields_put has begun. A POST has created it under `path`. */
void objects_answer(struct exchange *x, const struct users_answer *answer, const char *path,
                    struct writer *json);

/* Answers a list whose query asks for an overview. Returns false for any other query. */
bool overviews_get(struct exchange *x, enum admin_type type);

void directories_get_all(struct exchange *x);
void directories_post(struct exchange *x);
void directories_get(struct exchange *x);
void directories_patch(struct exchange *x);
void directories_delete(struct exchange *x);
void directories_release(struct exchange *x);
void warnings_delete(struct exchange *x);

void tokens_get_all(struct exchange *x);
void tokens_post(struct exchange *x);
void tokens_get(struct exchange *x);
void tokens_delete(struct exchange *x);
/* Writes a new secret to x->text, and gives the request an id of its own for it. */
#define TOKENS_SECRET_BYTES (sizeof(TOKEN_PREFIX) - 1 + 64)
void tokens_make_secret(struct exchange *x, uint8_t ret_hash[static TOKEN_HASH_BYTES]);

void roles_get_all(struct exchange *x);
void roles_post(struct exchange *x);
void roles_get(struct exchange *x);
void roles_patch(struct exchange *x);
void roles_delete(struct exchange *x);
/* Answers a USERS_ROLE_FAULT that this member of the body has caused. */
void roles_answer_fault(struct exchange *x, const struct users_answer *answer, const char *member);

void mappings_get_all(struct exchange *x);
void mappings_get(struct exchange *x);
void mappings_write(struct exchange *x);

void rules_get(struct exchange *x);
void rules_put(struct exchange *x);

void sources_get_one(struct exchange *x);
void sources_get_held(struct exchange *x);
void sources_write(struct exchange *x);
void sources_run(struct exchange *x);
void sources_pin(struct exchange *x);

void audit_get(struct exchange *x);
void refusals_get(struct exchange *x);
void sign_ins_get(struct exchange *x);
void sign_ins_add(struct writer *out, const char *label, const struct admin_directory *directory);
void summaries_get(struct exchange *x);
void oauth_post(struct exchange *x);

#endif
