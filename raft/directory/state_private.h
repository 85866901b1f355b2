/* struct state, and what the files that change it share. It is for raft/directory only. */
#ifndef ROLLCALL_DIRECTORY_STATE_PRIVATE_H
#define ROLLCALL_DIRECTORY_STATE_PRIVATE_H

#include "raft/directory/lookup.h"
#include "raft/directory/query.h"
#include "raft/directory/state.h"

/* Answers are evicted in pages of so many sequence numbers; before STATE_FORMAT_BOUNDS keys too. */
#define REPLIES_PAGE 64u

struct state {
    struct fsm fsm; /* It is first, because fsm.c casts. */
    struct state_view view;
    uint64_t answers_max;

    /* These are derived from TABLE_ANSWERS, whose sequence numbers have no gaps. */
    struct lookup answers; /* from the hash of a request id to its sequence number % capacity */
    uint64_t answers_first, answers_bytes;

    /* While an entry is unfinished, `work` is the rest of it. Between its slices, `view` is the
     * version before it and `aside` the one that it is making; during a slice they are swapped. */
    struct members_work *work;
    struct state_view aside;

    /* What load.c has seen so far. */
    struct {
        struct map tallies; /* by the number of a directory */
        uint64_t entries;   /* The state must have applied at least this many. */
        uint64_t ids;       /* the highest of a user or a group */
        uint64_t tokens, answers;
    } load;

    uint8_t answer[USERS_ANSWER_BYTES_MAX]; /* the last one, encoded */
};

/* An entry that is being applied. */
struct applying {
    struct state_view *view;
    const struct users_command *command;
    uint64_t time_ms; /* for the times of rows: 0 before STATE_FORMAT_ROWS */
    /* The command's directory. For a global one it is that of a set-up link, or else `default`.
     * apply.c stores it if it has changed. */
    struct directory_row directory;
    struct state *state;
    struct bytes actor; /* who sent it, for its events; it does not borrow from the view */
    uint64_t nonce;     /* of its events */
    bool is_of_link;    /* Its token is a set-up link. */
    uint64_t kept_id;   /* that a KEEP gives to the new user or group, or 0 */
};

#define ANSWER(KIND, arm, ...) ((struct users_answer){.kind = (KIND), .arm = {__VA_ARGS__}})
#define ROW(TABLE, arm, ...)   ((struct row){.table = (TABLE), .arm = {__VA_ARGS__}})

static inline uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Returns `max`, or the lower limit that a test has set. */
static inline uint64_t state_limit(const struct state *state, uint64_t max)
{
    return state->answers_max < max ? state->answers_max : max;
}

/* --- users.c, directories.c and tokens.c. Their answers may borrow from the view. ------------- */

struct users_answer users_create(struct applying *entry);
struct users_answer users_change(struct applying *entry, struct users_patch patch);
struct users_answer users_delete(struct applying *entry);
struct users_answer users_erase(struct applying *entry);
/* Reads the row of a user or a group, and checks the command's conditions. Like users_check_quota,
 * it returns false if the command is refused, and `ret_answer` then says why. */
bool users_find(const struct applying *entry, uint64_t id, struct row *row,
                struct users_answer *ret_answer);
bool users_check_email(const struct applying *entry, const struct user_row *user,
                       struct users_answer *ret_answer);
/* `old_bytes` is what the user added to its directory before, or 0 if it is new. */
bool users_check_quota(const struct applying *entry, const struct user_row *user,
                       uint64_t old_bytes, struct users_answer *ret_answer);

void directory_put(struct state_view *view, const struct directory_row *directory);
/* Returns the row for a new directory, which continues the ids of a removed one of its name. */
struct directory_row directory_successor(const struct applying *entry, struct bytes name,
                                         uint64_t number);
struct users_answer directory_configure(struct applying *entry, struct users_configure wanted);
struct users_answer directory_remove(struct applying *entry);
struct users_answer directory_sweep(struct applying *entry);

/* Does what tokens_authorize does by the log's time, and also holds a set-up link to its limits. */
enum denial tokens_authorize_command(const struct state_view *view,
                                     const struct users_command *command, struct grant *ret_grant);
struct users_answer tokens_add(struct applying *entry);
/* Gives the secret of an ADD_TOKEN to the token with this id. */
struct users_answer tokens_add_secret(struct applying *entry, uint64_t id);
struct users_answer tokens_exchange(struct applying *entry);
struct users_answer tokens_revoke(struct applying *entry);
void tokens_revoke_bound(struct state_view *view, struct bytes directory);

/* --- history/ --------------------------------------------------------------------------------- */

/*
 * Replaces a row of TABLE_USERS, TABLE_GROUPS or TABLE_MEMBERS. `old` is NULL if the row is new,
 * and `now` if it is deleted. `now` gets its version and time. Both may borrow from the view.
 */
void change_apply(struct applying *entry, const struct row *old, struct row *now);
/* Returns what a user adds to the `bytes` of its directory. */
uint64_t change_user_bytes(const struct user_row *user);

uint64_t events_next_sequence(const struct applying *entry, const struct directory_row *directory);
/* Adds an event to the entry's directory, and fills in the fields that follow from the entry. */
void events_add(struct applying *entry, struct event_row event);
/* Makes a directory's oldest event its EVENT_LOST. */
void events_expire(struct state_view *view, const struct event_row *oldest);

struct users_answer refusals_take_notes(struct applying *entry);
struct refusal refusals_of_row(const struct refusal_row *row);
/* Deletes the refusals that name a user by its id, or by a name that it has in this document. */
void refusals_erase(struct applying *entry, uint64_t id, struct bytes document);

/* Returns the number of rows, beside its own, that have attributes of a user. */
uint64_t erasure_count(const struct state_view *view, uint64_t directory, uint64_t id);
/* Removes the attributes from one such row. Returns false if there was none. */
bool erasure_next(struct applying *entry, uint64_t id);

/* --- webhooks/webhooks.c ---------------------------------------------------------------------- */

struct users_answer webhooks_write(struct applying *entry);
struct users_answer webhooks_save(struct applying *entry);
/* Heals all positions that are beyond their lanes (webhooks/backlog.h). */
void webhooks_heal(struct state_view *view);
bool webhooks_lane_valid(struct bytes name, struct bytes text);
/* Removes what receivers have answered to a directory's events, since they may have quoted them. */
void webhooks_forget_answers(struct state_view *view, struct bytes directory);

/* --- transfer.c, and the checks of load.c that it shares -------------------------------------- */

struct users_answer transfer_load(struct applying *entry);
struct users_answer transfer_take_rows(struct applying *entry);
bool load_is_user(const struct user_row *user);
bool load_is_guest(const struct guest_row *guest);

/* --- ids.c ------------------------------------------------------------------------------------ */

/* Returns the id for the user or group that the entry creates, or 0 if none is left. */
static inline uint64_t ids_next(const struct applying *entry, enum item_type type)
{
    uint64_t last = type == ITEM_USER ? entry->directory.last_id : entry->directory.last_group;
    return entry->kept_id != 0 ? entry->kept_id : view_next_id(entry->view, last);
}

struct users_answer ids_reserve(struct applying *entry);
struct users_answer ids_keep(struct applying *entry);

/* --- retention.c. Both raise the floors in `directory`, which the caller then stores. --------- */

/* Expires some rows of each of the directory's tables: `rounds` times as many as usual. */
void retention_expire(struct state *state, struct directory_row *directory, unsigned rounds);
/* Expires at most `rows` rows that are due, or beyond the bound about `bytes` if that is more. */
void retention_expire_table(struct state *state, struct directory_row *directory, enum table table,
                            unsigned rows, uint64_t bytes);

/* --- cost.c ----------------------------------------------------------------------------------- */

struct fsm_cost cost_of(const struct state_view *view, const struct users_command *command);

/* --- scim/write.c ----------------------------------------------------------------------------- */

/* Returns true if the document or the operations, and the change of members, are well formed. */
bool scim_command_valid(const struct users_scim *command);
/* Carries out a command of any size, or rejects it if it is invalid. */
struct users_answer scim_write(struct applying *entry, const struct users_scim *command);

/* --- scim/members.c and scim/groups.c ----------------------------------------------------------
 */

/*
 * These three begin a change of members, so each must be the last thing that a command does.
 * groups_store takes the group's row, with version 0 if it is new, its new document, and a valid
 * change of members. members_delete removes a user or a group from its groups, and deletes it. For
 * an ERASE it goes on with erasure_next.
 */
struct users_answer groups_store(struct applying *entry, struct group_row group,
                                 struct bytes document, struct bytes members);
struct users_answer groups_delete(struct applying *entry, const struct group_row *group);
void members_delete(struct applying *entry, uint64_t ref);
/* Continues that change, if there is one, for about `budget` of work. The first call takes the
 * command's answer. Returns true when nothing is left, and `answer` is then the final one. */
bool members_continue(struct applying *entry, uint64_t budget, struct users_answer *answer);
void members_work_free(struct members_work *work); /* It accepts NULL. */
/* Returns about the most work that the command's change of members can cost in this version. */
uint64_t members_cost(const struct state_view *view, const struct users_command *command);

/* Deletes at most `most` rows that deleted groups have left. */
void groups_sweep(struct state_view *view, uint32_t most);
/* Counts the rows of TABLE_MEMBERS that deleted groups have left in a directory. Returns false if
 * one of these groups also exists. */
bool groups_count_dead(const struct state_view *view, uint64_t directory, uint64_t *ret_members);
/* Asserts that a membership or departure agrees with the other rows. It ignores other tables. */
void groups_check(const struct state_view *view, const struct row *row);

/* --- scim/stages.c ---------------------------------------------------------------------------- */

struct users_answer stages_store(struct applying *entry);
struct users_answer stages_finish(struct applying *entry);
/* Deletes the parts of the entry's FINISH. */
void stages_drop(struct applying *entry);
/* Deletes at most `most` expired parts, and returns how many. */
uint32_t stages_sweep(struct state_view *view, uint32_t most);

/* --- replies.c. `answer` is encoded, and must not borrow from the view. ----------------------- */

/* Returns the bytes of users' texts in an encoded answer. */
uint64_t replies_text_bytes(struct bytes answer);
struct users_answer replies_decode(struct bytes answer);

bool replies_find(const struct state *state, struct bytes id, struct answer_row *ret_row);
/* Adds a row of TABLE_ANSWERS to what is derived from that table. */
void replies_count(struct state *state, const struct answer_row *row);
void replies_remember(struct state *state, uint64_t directory, struct bytes id, uint64_t command,
                      struct bytes answer);
/* After the first, each call of the second removes the texts from at most `most` answers that
 * precede STATE_FORMAT_BOUNDS. */
void replies_begin_scrub(struct state *state);
void replies_scrub(struct state *state, uint32_t most);
/* Gives a remembered answer its texts. If they have expired, it shows the user as it is now. */
void replies_add_texts(const struct state_view *view, const struct directory_row *directory,
                       struct users_answer *answer);

bool replies_find_key(const struct state_view *view, uint64_t directory, struct bytes key,
                      struct keyed_row *ret_row);
void replies_forget_key(struct state_view *view, struct directory_row *directory,
                        uint64_t sequence);
void replies_remember_key(struct state *state, struct directory_row *directory,
                          const struct users_key *key, struct bytes answer);
/* Before STATE_FORMAT_BOUNDS: evicts the oldest page of keys if all of it has expired. */
void replies_expire_keys(struct state_view *view, struct directory_row *directory);

#endif
