/* What the files of this folder share. */
#ifndef ROLLCALL_TESTS_SIM_CAUSES_MODELS_H
#define ROLLCALL_TESTS_SIM_CAUSES_MODELS_H

#include "raft/directory/protocol/note.h"
#include "raft/directory/protocol/program.h"
#include "raft/directory/protocol/warning.h"
#include "tests/sim/service/causes/causes.h"
#include "tests/sim/service/people.h"

#define MINUTE_MS   UINT64_C(60000)
#define COUNT(what) (world_now->counts.identities[what])

/* What one entry is to one directory. */
struct step {
    const struct state_view *before, *view;
    uint32_t name;
    struct directory_row directory;
    struct profile_row profile;
    uint64_t clock_ms, now_ms; /* the leader's clock, and the later of that and the log's time */

    const struct users_command *command; /* nullptr unless it is for this directory */
    const struct users_answer *answer;

    bool is_admin, releases, closes, is_of_google;
    bool is_of_provider;          /* The command has a bound `write` token, or that of a run. */
    unsigned dismissed;           /* a kind of warning, or WARNING_KINDS */
    struct token_row token;       /* of the command; zeros unless it had a replicated one */
    uint64_t written;             /* the user or group that it has written, or 0 */
    struct users_scim scim;       /* that has succeeded, also in stages; otherwise its verb is 0 */
    struct users_scim refused;    /* the same, if it got SCIM_REFUSED with all of its stages */
    struct patch_operation patch; /* A simulated PATCH has one operation. */
    bool sets_active;             /* It is a write at /users that names `active`. */
    bool has_note;                /* A simulated worker's entry has one. */
    struct note note;
    struct note_facts facts;
};

/* What the models remember of a user or a group. Roles are sets, as in people.h. */
struct item {
    bool is_refused, is_removal, is_marked, is_replaced, is_held;
    uint64_t last_key; /* of a mapped group, as a hash */
    enum announcer announcer;
    uint64_t written; /* the last entry that wrote or changed it */
    bool is_active;
    uint64_t given;                          /* by groups and rules */
    uint64_t may_lack, must_lack, lacked_ms; /* See lost_roles.c. */
    uint64_t gained, gained_ms;              /* what a provider has given lately */
    bool is_excused;                         /* That gain has not made up for any loss yet. */
};

struct cause_model {
    uint64_t number;     /* of the directory */
    struct facts places; /* of each reference in `item` */
    size_t items;
    struct item *item;

    uint64_t delivery_ms;        /* when `delivery` begins, or 0 */
    uint64_t refusals_dismissed; /* an entry */
    uint64_t taken_ms;           /* when a provider last took a role */
    bool may_be_large;           /* The present loss has had enough users. */

    struct facts worked;  /* by token: the time of its last success */
    struct facts revoked; /* by the hash of a secret: its token */
    uint64_t writer;      /* the newest token that has written */
    uint64_t rotated;     /* the last entry that changed `writer`, or revoked a token */
    bool has_worked, is_cut_dismissed;
    uint64_t cut_ms, cut_cause; /* when `cut_off` begins, or 0 */

    struct report_row report; /* zeros without one */
};

/* The result lasts until the next call. */
struct item *causes_item(struct cause_model *model, uint64_t ref);
bool causes_is_active(const struct row *user);

void causes_check_delivery(const struct step *step, struct cause_model *model);
void causes_check_cut_off(const struct step *step, struct cause_model *model);
/* Returns true if the step's note is of a revoked token that a newer one has superseded. */
bool causes_is_superseded(const struct step *step, const struct cause_model *model);
/* Returns true if the step's note is of the provider's request, with a token that still counts. */
bool causes_is_provider_note(const struct step *step, const struct cause_model *model);
/* Call this after causes_check_refused. */
void causes_check_connection(const struct step *step, const struct cause_model *model);
void causes_check_refused(const struct step *step, struct cause_model *model);
void causes_check_kept_roles(const struct step *step, struct cause_model *model);
void causes_check_lost_roles(const struct step *step, struct cause_model *model);
void causes_check_replaced_groups(const struct step *step, struct cause_model *model);
void causes_check_application(const struct step *step, struct cause_model *model);
/* The step must have a command. */
void causes_check_withdrawals(const struct step *step, struct cause_model *model);

#endif
