/* Changing resources and their history. It is for raft/directory only. */
#ifndef ROLLCALL_DIRECTORY_HISTORY_PRIVATE_H
#define ROLLCALL_DIRECTORY_HISTORY_PRIVATE_H

#include "raft/directory/history/mentions.h"
#include "raft/directory/history/open_refusals.h"

/*
 * Replaces a row of TABLE_USERS, TABLE_GROUPS or TABLE_MEMBERS. `old` is nullptr for a creation,
 * and `now` is nullptr for a deletion. The function sets the new row's version and modification
 * time. Both rows may borrow from the view.
 */
void change_apply(struct applying *entry, const struct row *old, struct row *now);
/* Returns what a user adds to the `bytes` of its directory. */
uint64_t change_user_bytes(const struct user_row *user);
/* Returns true if the entry erases a user, and the cluster's format is new enough to record in the
 * event user.deleted that this was an erasure. */
bool change_reports_erasure(const struct applying *entry);

uint64_t events_next_sequence(const struct applying *entry, const struct directory_row *directory);
/* Adds an event to the entry's directory, and fills in the fields that follow from the entry. */
void events_add(struct applying *entry, struct event_row event);
/* The first entry after a restore calls events_add_restored, which gives each directory an
 * EVENT_DIRECTORY_RESTORED. That entry carries no time, so the events would look old enough to
 * expire. The first request therefore calls events_date_restored, which gives them its time. From
 * FORMAT_ORDER on, that call also raises their sequence numbers (sequence.h). */
void events_add_restored(struct state_view *view);
void events_date_restored(struct state_view *view, uint64_t time_ms, uint64_t clock_ms);

/* Records the use of the note's token. Returns false if that is a `read` token. */
bool refusals_note_use(struct applying *entry, const struct note *note);
/* Records the note's request in its directory, and lists it if it failed. */
void refusals_take_note(struct applying *entry, struct directory_row *directory, struct note note,
                        struct note_facts facts, struct refusal_verdict verdict);
struct refusal refusals_of_row(const struct refusal_row *row);

/* Returns how many rows, other than the user's own row, may hold the user's attributes. */
uint64_t erasure_count(const struct state_view *view, uint64_t directory, uint64_t id);
/* Takes one step of erasing the user's attributes from the rows that erasure_count counts. Returns
 * false after the last step. */
bool erasure_next(struct applying *entry, uint64_t id, struct mentions *mentions);
/* Call this if a request was refused before an erasure, but reported after it. It removes the
 * refusal's texts, because they may name the erased user. */
void erasure_redact(const struct state_view *view, struct refusal *refusal);
/* Call this if the current entry carries personal data that was read at index `basis`. If a user of
 * the directory `name` has been erased since then, the entry may have put that user's data back
 * into the log. The function then treats the entry as another erasure, so that the nodes purge it
 * from disk too. */
void erasure_cover_entry(struct state_view *view, struct bytes name, uint64_t basis);

#endif
