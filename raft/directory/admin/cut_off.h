/*
 * The warning `cut_off`, from FORMAT_CAUSES on: a provider that once worked no longer gets through.
 *
 *  1. A success is a SCIM write by the provider, or a read that a worker reports. It clears the
 *     cause and any dismissal. A token that is bound to the directory records it in `worked_ms`.
 *  2. The profile's `writer` is the newest token that has written. Older revoked tokens count as
 *     superseded, and requests with them are ignored.
 *  3. Revoking the last working token, or disconnecting the source, raises the warning an hour
 *     later.
 *  4. A request with a revoked token or to a wrong URL raises the warning at once, unless a valid
 *     token has just succeeded. From FORMAT_CONNECTION on, the revoked token then raises it after
 *     an hour without a success.
 *  5. The warning's values are the time and the kind of the cause. It has a `since_ms` only while
 *     the directory is unfrozen, and is or was live. Connecting a source clears the cause.
 *
 * Functions that take an entry or a writable view may invalidate rows borrowed from the view.
 */
#ifndef ROLLCALL_DIRECTORY_CUT_OFF_H
#define ROLLCALL_DIRECTORY_CUT_OFF_H

#include "raft/directory/store/store_private.h"

#define CUT_OFF_WAIT_MS (UINT64_C(3600) * 1000)
/* After a token has succeeded, it counts as in use for this long. */
#define CUT_OFF_TRUST_MS (UINT64_C(300) * 1000)

/* Call this after the entry's SCIM write has succeeded. */
void cut_off_follow_write(const struct applying *entry);
/* Applies a worker's note about a request of the provider, whose token is not superseded. `cause`
 * is that of a refusal, from FORMAT_CONNECTION on. */
void cut_off_follow_note(const struct applying *entry, const struct directory_row *directory,
                         const struct note *note, struct note_facts facts,
                         enum refusal_cause cause);
/* Call this after a token's row was deleted. `token` must not borrow from the entry's view. */
void cut_off_follow_revocation(const struct applying *entry, const struct token_row *token);
/* Call this after the source of the entry's directory was disconnected. */
void cut_off_follow_disconnection(const struct applying *entry, const struct source_row *source);
/* Ends the warning, and makes all tokens that exist or existed count as superseded. */
void cut_off_close(const struct applying *entry, const struct directory_row *directory);
/* Call this when a directory gets a bound `write` token or a source. It is then not closed. */
void cut_off_reopen(struct state_view *view, uint64_t directory);
void cut_off_dismiss(const struct applying *entry, const struct directory_row *directory);
/* After an administrator's change, updates the warning for the directory's new state: for example,
 * a frozen directory does not show it (rule 5). */
void cut_off_settle(const struct applying *entry, const struct directory_row *directory);
/* Formats before FORMAT_CAUSES recorded when a token was used, but not whether it succeeded. After
 * an upgrade or a load, this counts those uses as successes. */
void cut_off_adopt(struct state_view *view, const struct directory_row *directory);

/* Returns true if a request with this secret must not cause a warning: its token is revoked, and
 * either was read-only or has been replaced by a newer token. */
bool cut_off_ignores(const struct applying *entry, const struct directory_row *directory,
                     struct bytes secret);
/* A worker reports a request with a delay. From FORMAT_CONNECTION on, this returns true if the
 * token was revoked or superseded only after the note's request, which therefore still counts. */
bool cut_off_was_current(const struct state_view *view, uint64_t directory,
                         const struct revoked_row *revoked, const struct note *note);

#endif
