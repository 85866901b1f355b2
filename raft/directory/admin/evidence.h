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
/* Dismisses the warning `keys`, whatever its cause. The cause KEYS_ARE_NAMES (most externalIds are
 * names rather than stable ids) stays suppressed until that condition has ended and begun again. */
void evidence_dismiss_keys(struct state_view *view, uint64_t directory);

#endif
