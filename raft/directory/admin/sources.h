/* The sources of directories (protocol/source.h), for the rest of the state machine. */
#ifndef ROLLCALL_DIRECTORY_ADMIN_SOURCES_H
#define ROLLCALL_DIRECTORY_ADMIN_SOURCES_H

#include "raft/directory/admin/query.h"

struct applying;

/* --- sources.c -------------------------------------------------------------------------------- */

struct users_answer sources_apply(struct applying *entry);
/* Call this when a directory's keys (externalIds) are removed by ADMIN_RELEASE. It ends the
 * source's current run, and deletes the source if the command asks for that. For
 * ADMIN_CLOSE, it always deletes the source. */
enum source_refusal sources_release(struct applying *entry);
/* Refuses a connector's write of users or groups if its run is no longer current, or its Workspace
 * is not verified. Returns SOURCE_ACCEPTED for every other write. */
enum source_refusal sources_fence(const struct applying *entry);
/* Counts a write of a file's current run as a sign of life. Returns true if that was stored. */
bool sources_renew(struct applying *entry);
/* Sets the warnings `source` and `skipped`. The profile may then point into the buffer `states`,
 * so keep that until the profile is stored. */
void sources_warn(const struct state_view *view, struct profile_row *profile, uint64_t now_ms,
                  uint8_t states[static WARNING_STATES_BYTES_MAX]);
/* When a directory is loaded from a backup, prepares a row of TABLE_SOURCES or TABLE_LAST_DAYS for
 * the new directory number `load`. The row is untrusted, so this returns false if it is invalid. */
bool sources_adopt(const struct state_view *view, uint64_t load, struct row *row);

/* --- sources_read.c --------------------------------------------------------------------------- */

/* Returns the directory's source, which borrows from the view. Its type is SOURCE_NONE if the
 * directory has no source. */
struct source_row sources_get(const struct state_view *view, uint64_t directory);
struct admin_object sources_describe(const struct state_view *view,
                                     const struct source_row *source);
bool sources_has_failed(const struct state_view *view, const struct source_row *source);
enum source_state sources_state(const struct state_view *view, const struct source_row *source);
bool sources_is_paused(const struct state_view *view, const struct source_row *source);
bool sources_is_current(const struct state_view *view, const struct source_row *source,
                        uint64_t run);
/* Returns true if a file's run has given a sign of life within SOURCE_FILE_SILENCE_MS. */
bool sources_is_alive(const struct source_row *source, uint64_t now_ms);
/* Returns true if a file source is overdue whatever its schedule says (rule 11 of sources.c). */
bool sources_is_owed_file(const struct state_view *view, const struct source_row *source);
/* Returns true if a file was refused before a run could begin, and no request has passed since. */
bool sources_is_kept_out(const struct state_view *view, const struct source_row *source);
/* Returns true if the expiry of this token does not endanger the source. The set-up page creates a
 * short-lived token for each upload, and leaves it behind if the browser is closed. */
bool sources_ignores_token(const struct source_row *source, const struct token_row *token);
/* Returns when the source becomes overdue, or 0 if it has no schedule yet. */
uint64_t sources_overdue_ms(const struct state_view *view, const struct source_row *source);
/* Returns true if a run of this Google source is so late that a follower's host may begin it
 * instead of the leader's host. */
bool sources_is_late(const struct source_row *source, uint64_t now_ms);
/* Returns why the source cannot have a run, or SOURCE_ACCEPTED. */
enum source_refusal sources_obstacle(const struct state_view *view,
                                     const struct source_row *source);
/* Returns true if the source of an existing directory is already tied to this Google Workspace. */
bool sources_is_pinned(const struct state_view *view, struct bytes workspace);
/* Each Google run has a temporary token. Finds the token whose secret has this hash, and returns
 * false if no current run has it. */
bool sources_find_token(const struct state_view *view, struct bytes hash,
                        struct token_info *ret_token);
bool sources_row_valid(const struct row *row);
/* Finds the next object of a listing, like admin_next, for ADMIN_SOURCE, ADMIN_DUE, ADMIN_HELD
 * and ADMIN_LAST_DAYS. */
bool sources_next(const struct state_view *view, struct admin_walk *walk,
                  struct admin_object *object);

#endif
