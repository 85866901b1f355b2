/* The warnings `keys`, `sign_ins` and `refused`. They follow from notes, in which workers report
 * the requests and sign-ins that they have seen. */
#ifndef ROLLCALL_DIRECTORY_EVIDENCE_H
#define ROLLCALL_DIRECTORY_EVIDENCE_H

#include "raft/directory/store/store_private.h"

/* Applies packed notes (put_note) and packed sign-ins (put_sign_in). */
struct users_answer evidence_take(struct applying *entry, struct bytes notes,
                                  struct bytes sign_ins);
/* Recomputes the warnings `keys`, `sign_ins` and `refused`. Rows that were borrowed from the view
 * become invalid. */
void evidence_settle(struct state_view *view, const struct directory_row *directory,
                     uint64_t now_ms);
/* Dismisses both causes of `keys`. KEYS_ARE_NAMES can return only after a time in which at most
 * half of the keys were names. */
void evidence_dismiss_keys(struct state_view *view, uint64_t directory);

#endif
