/*
 * The warning `cut_off`, from FORMAT_CAUSES on: a provider that once worked no longer gets through.
 *
 *  1. A provider succeeds by a SCIM write, or by a read that a worker notes. That removes the cause
 *     and a dismissal. A bound token keeps the time as `worked_ms`.
 *  2. The profile's `writer` is the newest token that has written. It supersedes older
 *     revoked ones.
 *  3. Revoking the last working token, or disconnecting the source, is a cause after an hour.
 *  4. A request with a revoked token or to a wrong URL is a cause at once, unless a valid token has
 *     just succeeded.
 *  5. The warning's values are the time and the kind of the cause. It has a `since_ms` only while
 *     the directory is unfrozen, and is or was live. A source removes the cause.
 *
 * The functions that take an entry or a changeable view may move the rows.
 */
#ifndef ROLLCALL_DIRECTORY_CUT_OFF_H
#define ROLLCALL_DIRECTORY_CUT_OFF_H

#include "raft/directory/store/store_private.h"

#define CUT_OFF_WAIT_MS (UINT64_C(3600) * 1000)
/* This must exceed the time between two notes of a worker about one token's success. */
#define CUT_OFF_TRUST_MS (UINT64_C(300) * 1000)

/* The entry's SCIM write has succeeded. */
void cut_off_follow_write(const struct applying *entry);
/* Takes a note unless cut_off_ignores its secret, which the caller checks. */
void cut_off_follow_note(const struct applying *entry, const struct directory_row *directory,
                         const struct note *note, struct note_facts facts);
/* The token's row was deleted. `token` must not borrow from the entry's view. */
void cut_off_follow_revocation(const struct applying *entry, const struct token_row *token);
/* The source of the entry's directory was disconnected. */
void cut_off_follow_disconnection(const struct applying *entry, const struct source_row *source);
void cut_off_dismiss(const struct applying *entry, const struct directory_row *directory);
/* Applies rule 5 after an administrator's change. */
void cut_off_settle(const struct applying *entry, const struct directory_row *directory);
/* Earlier formats kept only the uses of tokens. This takes them for successes. */
void cut_off_adopt(struct state_view *view, const struct directory_row *directory);

/* Returns true if the secret is revoked, and its token is superseded or could only read. */
bool cut_off_ignores(const struct applying *entry, const struct directory_row *directory,
                     struct bytes secret);

#endif
