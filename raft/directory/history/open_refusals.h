/*
 * From FORMAT_CONNECTION on, a refusal of the provider's request is "open" until it is settled.
 *
 *  1. A refusal whose cause blocks is open until a later request passes.
 *  2. A refused change is a write that names a user or group, or got 400 or 413. The provider's
 *     next accepted write of that user or group settles it, or it ends after OPEN_REFUSALS_MS.
 *     A creation is matched by its name, unless its clue is current (clues.h).
 *  3. Any other refusal ends with the provider's next accepted write, or after the same time.
 *  4. A refusal of a user or group that is unsettled (unsettled.h) is open for as long as that.
 *  5. A source reports its own failures, so in a directory with a source only rule 1 applies.
 *  6. A dismissal settles all but those of rule 1.
 *
 * While a row awaits a write, its `target` is the reference of the user or group, or a hash of the
 * name. INDEX_AWAITED lists those rows, so that a write need not read the others.
 */
#ifndef ROLLCALL_DIRECTORY_OPEN_REFUSALS_H
#define ROLLCALL_DIRECTORY_OPEN_REFUSALS_H

#include "raft/directory/store/store_private.h"

#define OPEN_REFUSALS_MS (UINT64_C(3) * 24 * 3600 * 1000) /* This outlasts a weekend. */

/* Which rule can keep a row open, besides rule 4. The numbers are stored. */
enum refusal_standing {
    STANDING_NONE,
    STANDING_BLOCK,   /* only rule 1 */
    STANDING_OTHER,   /* rule 3 */
    STANDING_CHANGE,  /* rule 2, and rule 1 if its cause blocks */
    STANDING_REMOVAL, /* the same, but it outlasts a write that leaves its user unsettled */
};

/* What is known about the request of a note. */
struct refusal_verdict {
    bool is_of_provider; /* The provider sent it, with a token that is not superseded. */
    bool has_source;
    enum refusal_cause cause;
    uint64_t unmatched; /* the user whom a refused creation would have matched by email, or 0 */
};

/* Sets `standing` and `target` in the row of the provider's refusal, which `note` reports. */
void open_refusals_begin(const struct applying *entry, const struct directory_row *directory,
                         const struct note *note, struct note_facts facts, bool has_source,
                         struct refusal_row *row);
/* Settles the refused changes of this user or group of the entry's directory. */
void open_refusals_settle(struct applying *entry, uint64_t ref);
/* Call this after the provider's write of `ref` was accepted. It also settles refused creations. */
void open_refusals_follow_write(struct applying *entry, uint64_t ref);
void open_refusals_dismiss(struct state_view *view, uint64_t directory);
/* After an upgrade, opens the refusals of the users and groups that are unsettled. */
void open_refusals_adopt(struct state_view *view, uint64_t directory);

bool open_refusals_has(const struct state_view *view, const struct directory_row *directory,
                       const struct refusal_row *row, uint64_t now_ms);
bool open_refusals_any(const struct state_view *view, const struct directory_row *directory,
                       uint64_t now_ms);
/* Returns true if the row is a refused creation of a user that awaits the provider's retry. */
bool open_refusals_is_creation(const struct refusal_row *row, uint64_t now_ms);

#endif
