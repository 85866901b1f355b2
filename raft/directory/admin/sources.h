/* The sources of directories (protocol/source.h), for the rest of the state machine. */
#ifndef ROLLCALL_DIRECTORY_ADMIN_SOURCES_H
#define ROLLCALL_DIRECTORY_ADMIN_SOURCES_H

#include "raft/directory/admin/query.h"

struct applying;

/* --- sources.c -------------------------------------------------------------------------------- */

struct users_answer sources_apply(struct applying *entry);
/* When a directory's keys are released, ends its source's run, or deletes the source. */
enum source_refusal sources_release(struct applying *entry);
/* Returns why a write of users or groups may not be carried out, or SOURCE_ACCEPTED. */
enum source_refusal sources_fence(const struct applying *entry);
/* Sets the warnings `source` and `skipped`. The profile may then borrow from `states`. */
void sources_warn(const struct state_view *view, struct profile_row *profile, uint64_t now_ms,
                  uint8_t states[static WARNING_STATES_BYTES_MAX]);
/* Assigns an untrusted row of a backup to the given load. Returns false if the row is invalid. */
bool sources_adopt(const struct state_view *view, uint64_t load, struct row *row);

/* --- sources_read.c --------------------------------------------------------------------------- */

/* The row borrows from the view. Its type is SOURCE_NONE if the directory has no source. */
struct source_row sources_get(const struct state_view *view, uint64_t directory);
struct admin_object sources_describe(const struct state_view *view,
                                     const struct source_row *source);
bool sources_has_failed(const struct state_view *view, const struct source_row *source);
enum source_state sources_state(const struct state_view *view, const struct source_row *source);
bool sources_is_paused(const struct state_view *view, const struct source_row *source);
/* Returns when the source becomes overdue, or 0 if it has no schedule yet. */
uint64_t sources_overdue_ms(const struct state_view *view, const struct source_row *source);
/* Returns true if any host may begin the next run of this Google source. */
bool sources_is_late(const struct source_row *source, uint64_t now_ms);
/* Returns why the source cannot have a run, or SOURCE_ACCEPTED. */
enum source_refusal sources_obstacle(const struct state_view *view,
                                     const struct source_row *source);
/* Returns true if a directory that exists has pinned this Workspace. */
bool sources_is_pinned(const struct state_view *view, struct bytes workspace);
/* Gives the token of the current Google run whose secret has this hash. */
bool sources_find_token(const struct state_view *view, struct bytes hash,
                        struct token_info *ret_token);
bool sources_row_valid(const struct row *row);
/* Finds the next object of a listing, like admin_next, for ADMIN_SOURCE, ADMIN_DUE and
 * ADMIN_HELD. */
bool sources_next(const struct state_view *view, struct admin_walk *walk,
                  struct admin_object *object);

#endif
