/*
 * The warnings of a directory (protocol/warning.h), from FORMAT_WARNINGS on. They are part of
 * its profile, and warnings_settle recomputes them at the end of each entry. A warning "stands"
 * while it is active. This table says what begins and ends each kind:
 *
 *   mass_removal  history/mass_removal.c begins it. It ends when the users are back.
 *   roles_lost    roles/losses.c begins and ends it.
 *   restored      A restore or a load begins it. Only a dismissal ends it, because it is unknown
 *                 which creations and changes of groups were lost. Meanwhile each user that is
 *                 written gets the profile's `restore_id`.
 *   unclaimed     It stands while a live directory that matches by externalId has users that
 *                 the provider has not sent.
 *   quota         It stands while the directory has more than 80 % of its quota.
 *   source        It stands while the source fails, is held or is overdue (sources.c). From
 *                 FORMAT_EVIDENCE on, also while it is unproven and a live directory has keys.
 *                 From FORMAT_CONNECTION on, also while the job that sends its files is blocked.
 *   keys          evidence.c begins and ends this warning, as well as `refused` and `sign_ins`.
 *   token         It stands from WARNINGS_TOKEN_MS before the last used `write` token expires.
 *                 If the token's whole lifetime is no longer than that, it stands from the expiry.
 *   delivery      It stands while a webhook receiver refuses an event of the directory.
 *                 From FORMAT_CAUSES on, only after WARNINGS_DELIVERY_MS, and not while paused.
 *   skipped       It stands while the last run that did not fail has left entries out (sources.c).
 *   roles_kept    rules.c begins and ends it.
 *   cut_off       cut_off.h has its rules.
 *   application   report.h has its rules.
 *   group_replaced  It stands while a mapping is marked or a group is held (roles/replaced.h).
 */
#ifndef ROLLCALL_DIRECTORY_WARNINGS_H
#define ROLLCALL_DIRECTORY_WARNINGS_H

#include "raft/directory/admin/query.h"
#include "raft/directory/protocol/warning.h"

/* The answer to a write is kept in the reply cache, so its list of lost roles is cut to this
 * size. */
#define WARNINGS_ANSWER_ROLES_BYTES 192u

#define WARNINGS_TOKEN_MS           (UINT64_C(14) * 24 * 3600 * 1000)
#define WARNINGS_DELIVERY_MS        (UINT64_C(15) * 60 * 1000)

struct applying;

/* Begins, updates or ends a warning. `values` holds its details, such as a count of users and a
 * cause. If they are all 0, the warning ends. Otherwise it begins at `now_ms`, unless it already
 * has a start time. `kind` must be WARNING_KEYS or later, because the earlier kinds have their own
 * fields in the profile. Rows that were borrowed from the view become invalid. */
void warnings_set(struct state_view *view, const struct directory_row *directory,
                  enum warning_kind kind, struct warning_values values, uint64_t now_ms);
/* Like warnings_set, but takes both the values and the start time from `state`. */
void warnings_store(struct state_view *view, const struct directory_row *directory,
                    enum warning_kind kind, struct warning_state state, uint64_t now_ms);
/* Ends a warning whose kind is WARNING_KEYS or later, by setting both values to 0. */
void warnings_clear(struct state_view *view, const struct directory_row *directory,
                    enum warning_kind kind, uint64_t now_ms);
/* These recompute the warnings `token` and `delivery`, for the named directory or for all
 * directories that the entry's command concerns. */
void warnings_follow_tokens(struct state_view *view, struct bytes name, uint64_t now_ms);
void warnings_follow_lanes(struct state_view *view, struct bytes name, uint64_t now_ms);
void warnings_follow_command(const struct applying *entry);

/* Returns true if the directory's warnings have a change that no event has reported yet, so that a
 * USERS_ANNOUNCE command at `now_ms` would add an event. */
bool warnings_have_news(const struct state_view *view, const struct directory_row *directory,
                        uint64_t now_ms);
struct users_answer warnings_announce(struct applying *entry);
/* Records that the end of this warning must be announced even if its beginning never is, because an
 * application may have read the warning in the meantime. */
void warnings_owe_end(struct state_view *view, uint64_t directory, unsigned kind,
                      uint64_t since_ms);
/* The warning `roles_lost` is announced a second time if the loss becomes large (rule 4 of
 * announcement.c). This function sets or clears the flag that says that this has been done. */
void warnings_set_known_large(struct state_view *view, uint64_t directory, bool is_large);

/* Recomputes the warnings after an entry was applied. If `answer` describes a directory, refreshes
 * it and returns true. */
bool warnings_settle(struct applying *entry, struct users_answer *answer);
/* Shortens the list of lost roles, if the answer is a directory. */
void warnings_fit_answer(struct users_answer *answer);
/* Recomputes the warnings of all directories, after a format upgrade or a restore. */
void warnings_settle_all(struct state_view *view, uint64_t now_ms, bool is_restore);
/* Call this when FORMAT_DEFAULTS begins, from which a file source can be overdue sooner. */
void warnings_reschedule_files(struct state_view *view);
/* Ends the warning that the command names. If the warning stood, adds an audit record. */
struct users_answer warnings_dismiss(struct applying *entry, const struct admin_object *before,
                                     uint64_t directory);

/* Returns the number of directories that have this warning at this time, in O(log n). */
uint64_t warnings_count(const struct state_view *view, enum warning_kind kind, uint64_t now_ms);
/* Given a directory's value in INDEX_WARNED, returns true if it has a warning at `now_ms`. */
bool warnings_any_stands(struct bytes indexed, uint64_t now_ms);
/* Continues a listing like admin_next, but finds only directories that have a warning. The walk's
 * field `like.directory.warnings` holds the time at which to judge that. `object` may be nullptr.
 */
bool warnings_next(const struct state_view *view, struct admin_walk *walk,
                   struct admin_object *object);

#endif
