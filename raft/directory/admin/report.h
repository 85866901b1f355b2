/*
 * The report in which a vendor's application confirms that a directory's leavers have lost their
 * access. This header is private to raft/directory.
 *
 *  1. A connected report stores `needed`, the sequence number that the application has to reach.
 *     At first that is the directory's, because earlier leavers were not tracked.
 *  2. A leaver's event raises `needed`, and sets `unconfirmed_ms` if that is 0.
 *  3. A report with `remaining` leavers also sets that time if it is 0. Any other report clears it
 *     if it reaches `needed`. Otherwise it restarts the time if its sequence number has risen, so
 *     that a steady flow of leavers raises no warning while the application keeps up.
 *  4. A sequence number cannot fall, or exceed the directory's. One that is too high would confirm
 *     future leavers.
 *  5. The warning `application` stands from REPORT_GRACE_MS after `unconfirmed_ms`.
 *  6. A disconnected report stores only its time, and leavers do not change it.
 *  7. A dismissal deletes the report. So do a restore, a load and a reclaim, after which it would
 *     describe another history.
 *  8. From FORMAT_DEFAULTS on, a connected report belongs to the name of its token, the `reporter`.
 *     Every other sender is refused, so that a healthy application cannot confirm the removals of a
 *     broken one. A report without a token, as in a trial, belongs to nobody.
 *  9. From FORMAT_DEFAULTS on, a connected report may have `people` and `totals`
 *     (protocol/report.h). They raise no warning, and their ids need not be those of users. Each
 *     report replaces both.
 */
#ifndef ROLLCALL_DIRECTORY_ADMIN_REPORT_H
#define ROLLCALL_DIRECTORY_ADMIN_REPORT_H

#include "raft/directory/admin/admin_private.h"

#define REPORT_GRACE_MS (UINT64_C(3600) * 1000)

/* Returns the directory's report. Its `received_ms` is 0 if there is none. */
struct report_row report_of(const struct state_view *view, uint64_t directory);
/* Like admin_next. From FORMAT_APPLICATION on, it finds one object, even without a report. */
bool report_next(const struct state_view *view, struct admin_walk *walk,
                 struct admin_object *object);
bool report_row_valid(const struct row *row);

/* Stores the entry's report. If that breaks rule 4, the answer is OVER_LIMIT, with the report's
 * sequence number and the bound that it has passed. If it breaks rule 8, it is REPORT_TAKEN. */
struct users_answer report_apply(struct applying *entry);
/* Applies rule 2 to the events that the entry has added to this directory. */
void report_follow_leavers(const struct applying *entry, const struct directory_row *directory);
/* Deletes the report if there is one, and ends its warning. */
void report_delete(struct state_view *view, const struct directory_row *directory, uint64_t now_ms);

#endif
