/*
 * What may be asked of the directory, and what it answers: the language of the replicated state.
 *
 * A request is a command with the id under which its answer is remembered and the leader's clock;
 * its bytes are the payload of a log entry. Tags are on disks: never reused, never changed.
 */
#ifndef ROLLCALL_DIRECTORY_COMMAND_H
#define ROLLCALL_DIRECTORY_COMMAND_H

#include "raft/directory/protocol/condition.h"
#include "raft/directory/protocol/released.h"
#include "raft/directory/protocol/resource.h"
#include "raft/directory/protocol/scope.h"
#include "raft/directory/protocol/user.h"
#include "raft/directory/protocol/webhook.h"

/* Largest encoded command, and largest request: the command, its id and time. SCIM commands and
 * their stages are limited only by the size of a log entry. The object of an ADMIN comes on top. */
#define USERS_ENTRY_BYTES_MAX (64u << 10)
#define USERS_COMMAND_BYTES_MAX \
    (USER_TEXTS_PUT_BYTES_MAX + 2 * CONDITION_BYTES_MAX + SCOPE_BYTES_MAX + TOKEN_NAME_MAX + 92u)
#define USERS_REQUEST_BYTES_MAX (USERS_COMMAND_BYTES_MAX + 32u)

/* clang-format off */
/*
 * CREATE: a new user. REPLACE: PUT. PATCH: the texts that `sets` says, a bit 1 << enum user_text
 * each; the others stay. Tag 1 was CREATE before users had an email. From FORMAT_ACTIVE on, a
 * REPLACE can also deactivate the user, and `sets` can have one bit of USERS_SETS_STATE.
 *
 * ADMIN does an enum admin_verb to an administrative object (admin.h). Its traits depend on
 * the type. SWEEP removes some rows of deleted directories; the leader proposes it.
 *
 * SCIM writes a user or a group (protocol/resource.h); `verb` is an enum scim_verb. `change` is the
 * document, or for a PATCH the operations (protocol/program.h); `members` is a change of members. A
 * SCIM command that is too large for one entry is cut into STAGEs, and FINISH then carries it out.
 *
 * RESERVE and KEEP let an import keep ids (ids.c). RESERVE gives up all ids of a type up to `ref`,
 * and its SCIM_DONE has the last one that was given before. KEEP carries out the encoded creation
 * `create` under `id`; it gets CONDITION_FAILED if that id is in use.
 *
 * ERASE deletes a user if it exists, and removes its attributes from all rows. EXPIRE removes rows
 * of a directory that are too old; the leader proposes it for directories that nobody writes to.
 *
 * WITHDRAW deletes a user that its sender has announced (scim/announced.h), or gets NOT_FOUND.
 *
 * ANNOUNCE adds the events of the warnings that have begun or ended by `now_ms`.
 *
 * LAST_DAY deactivates a user whose last day has ended by `now_ms`, or whose removal was approved
 * (admin/last_days.h). The leader proposes it.
 *
 * DELIVERED has packed reports (put_webhook_report) of the sender.
 *
 * NOTES has packed notes (put_note) of a worker. EXCHANGE gives the scope's token, whose id must be
 * `client`, an access token with this hash. EVIDENCE is NOTES with sign-ins (put_sign_in).
 *
 * LOAD_ROWS has packed rows (map/fsm.h) of a directory that is being loaded.
 *
 * The columns after the tag are those of struct users_traits: the role, whether the command is
 * global, its first format, the reads that it concerns, its usual work, the answer to success,
 * and whether it is audited.
 */
#define USERS_COMMANDS(M) \
    RELEASED_COMMANDS(M) \
    M(USERS_CREATE, users_create, create, 2, \
        WRITE, false, 1, LISTS,         10, CREATED,   NEVER) \
    M(USERS_REPLACE, users_replace, replace, 3, \
        WRITE, false, 1, DIRECTORY,     10, REPLACED,  NEVER) \
    M(USERS_PATCH, users_patch, patch, 4, \
        WRITE, false, 1, DIRECTORY,     10, PATCHED,   NEVER) \
    M(USERS_DELETE, users_delete, delete, 5, \
        WRITE, false, 1, DIRECTORY,     10, DONE,      NEVER) \
    M(USERS_SWEEP, users_sweep, sweep, 11, \
        ADMIN, true,  4, NOTHING,     1000, DONE,      NEVER) \
    M(USERS_SCIM, users_scim, scim, 12, \
        WRITE, false, 4, DIRECTORY,     10, SCIM_DONE, AS_WRITE) \
    M(USERS_STAGE, users_stage, stage, 13, \
        WRITE, false, 4, NOTHING,      500, SCIM_DONE, NEVER) \
    M(USERS_FINISH, users_finish, finish, 14, \
        WRITE, false, 4, DIRECTORY, 100000, SCIM_DONE, AS_WRITE) \
    M(USERS_RESERVE, users_reserve, reserve, 15, \
        ADMIN, false, 5, LISTS,         10, SCIM_DONE, NEVER) \
    M(USERS_KEEP, users_keep, keep, 16, \
        ADMIN, false, 5, LISTS,         10, SCIM_DONE, NEVER) \
    M(USERS_ERASE, users_erase, erase, 18, \
        WRITE, false, 5, DIRECTORY,     10, DONE,      AS_WRITE) \
    M(USERS_EXPIRE, users_expire, expire, 19, \
        ADMIN, false, 5, NOTHING,     1000, DONE,      NEVER) \
    M(USERS_DELIVERED, users_delivered, delivered, 21, \
        ADMIN, true,  5, NOTHING,     1000, DONE,      AS_ADMIN) \
    M(USERS_NOTES, users_notes, notes, 22, \
        ADMIN, true,  5, NOTHING,     1000, DONE,      NEVER) \
    M(USERS_EVIDENCE, users_evidence, evidence, 28, \
        ADMIN, true,  8, NOTHING,     1000, DONE,      NEVER) \
    M(USERS_EXCHANGE, users_exchange, exchange, 23, \
        NONE,  true,  5, ALL,           10, TOKEN,     NEVER) \
    M(USERS_LOAD_ROWS, users_load_rows, load_rows, 25, \
        ADMIN, true,  5, NOTHING,      200, SCIM_DONE, NEVER) \
    M(USERS_ADMIN, users_admin, admin, 26, \
        ADMIN, true,  6, ALL,           10, DONE,      AS_ADMIN) \
    M(USERS_ANNOUNCE, users_announce, announce, 27, \
        ADMIN, false, 8, DIRECTORY,     10, DONE,      NEVER) \
    M(USERS_WITHDRAW, users_withdraw, withdraw, 29, \
        ADMIN, false, 11, DIRECTORY,    10, DONE,      NEVER) \
    M(USERS_LAST_DAY, users_last_day, last_day, 30, \
        ADMIN, false, 15, DIRECTORY,    50, DONE,      NEVER)

#define USERS_CREATE_FIELDS(F)  F(texts, texts)
#define USERS_REPLACE_FIELDS(F) F(u64, id) F(texts, texts) F(mark, deactivates)
#define USERS_PATCH_FIELDS(F)   F(u64, id) F(u8, sets) F(texts, texts)
#define USERS_DELETE_FIELDS(F)  F(u64, id)
#define USERS_SWEEP_FIELDS(F)            F(u32, rows)
#define USERS_SCIM_FIELDS(F)   F(u8, verb) F(u8, type) F(u64, id) F(bytes, change) F(bytes, members)
#define USERS_STAGE_FIELDS(F)  F(request_id, stage) F(u32, part) F(bytes, bytes)
#define USERS_FINISH_FIELDS(F) F(request_id, stage) F(u32, parts) F(u64, digest)
#define USERS_RESERVE_FIELDS(F) F(u64, ref)
#define USERS_KEEP_FIELDS(F)    F(u64, id) F(bytes, create)
#define USERS_ERASE_FIELDS(F)   F(u64, id)
#define USERS_EXPIRE_FIELDS(F)  F(u32, rounds)
#define USERS_ANNOUNCE_FIELDS(F)  F(u64, now_ms)
#define USERS_WITHDRAW_FIELDS(F)  F(u64, id)
#define USERS_LAST_DAY_FIELDS(F)  F(u64, id) F(u64, now_ms) F(u8, is_approved)
#define USERS_DELIVERED_FIELDS(F) F(bytes, reports)
#define USERS_NOTES_FIELDS(F)     F(bytes, notes)
#define USERS_EVIDENCE_FIELDS(F)  F(bytes, notes) F(bytes, sign_ins)
#define USERS_EXCHANGE_FIELDS(F)  F(u64, client) F(bytes, hash)
#define USERS_ADMIN_FIELDS(F)     F(u8, verb) F(admin_object, wanted)
#define USERS_LOAD_ROWS_FIELDS(F) F(u64, load) F(bytes, rows)
#define USERS_LOAD_ROWS_MAX       48u

/* The highest id that can be reserved. The upper half is left for later creations and restores. */
#define USERS_KEPT_ID_MAX (USER_ID_MAX / 2)

#define USERS_SETS(text) ((uint8_t)(1u << (text)))
#define USERS_SETS_ALL   ((1u << USER_TEXTS_COUNT) - 1)

#define USERS_SETS_INACTIVE 0x40u
#define USERS_SETS_ACTIVE   0x80u
#define USERS_SETS_STATE    (USERS_SETS_INACTIVE | USERS_SETS_ACTIVE)

/*
 * `etag` is the index of the last change of what the answer speaks of. CREATED, REPLACED, PATCHED,
 * DONE: success. NOT_FOUND: no user has that id. CONDITION_FAILED: the user (or with id 0 the
 * directory) is not as the request demands. EMAIL_TAKEN: by user `id`. KEY_REUSED: the request of
 * entry `first` came under the same key and was another one; ID_REUSED: under the same request id,
 * which is never remembered. REJECTED: what the state does not take
 * (too long a name, an email that is none, no id left); a worker that checks its input never sees
 * it. Nothing was changed but by the first four, and by OBJECT, DIRECTORY and TOKEN.
 *
 * DENIED has an enum denial. A command that names a directory which does not exist gets NOT_FOUND
 * with id 0. An ADMIN gets OBJECT. DONE has the id of what was deleted, if it had one.
 * OVER_LIMIT: the directory would exceed its quota of bytes, or its number of tokens. For a report
 * or a seek, `used` and `limit` are sequence numbers: the one sent, and the bound that it breaks.
 * A domain that the directory has claimed already gets 1 in both.
 *
 * A SCIM command gets SCIM_DONE, SCIM_REFUSED (an enum scim_refusal), NOT_FOUND, CONDITION_FAILED
 * or OVER_LIMIT. `skipped` counts the members that it did not add, because they do not exist.
 *
 * An endpoint gets WEBHOOK_DONE with the new secret if there is one, or DONE. OVER_LIMIT: there
 * are too many endpoints, or a SEEK goes beyond the next event.
 *
 * FROZEN: the directory takes no writes now. ROLE_FAULT has an enum role_fault, and SOURCE_FAULT
 * an enum source_refusal. REPORT_TAKEN has the name of the token to which the report belongs.
 *
 * A change that takes a directory live may have an `if_match` with one tag: the log index at which
 * its sender saw the unmatched users. From FORMAT_CONNECTION on, it can then get CONDITION_FAILED:
 * with the id of a user whose creation was refused, or with 0 if that list has changed.
 */
#define USERS_ANSWERS(M) \
    M(USERS_CREATED,          users_created,          created,           1) \
    M(USERS_REJECTED,         users_rejected,         rejected,          2) \
    M(USERS_REPLACED,         users_replaced,         replaced,          3) \
    M(USERS_PATCHED,          users_patched,          patched,           4) \
    M(USERS_DONE,             users_done,             done,              5) \
    M(USERS_NOT_FOUND,        users_not_found,        not_found,         6) \
    M(USERS_CONDITION_FAILED, users_condition_failed, condition_failed,  7) \
    M(USERS_EMAIL_TAKEN,      users_email_taken,      email_taken,       8) \
    M(USERS_KEY_REUSED,       users_key_reused,       key_reused,        9) \
    M(USERS_ID_REUSED,        users_id_reused,        id_reused,        10) \
    M(USERS_DENIED,           users_denied,           denied,           11) \
    M(USERS_OVER_LIMIT,       users_over_limit,       over_limit,       12) \
    M(USERS_DIRECTORY,        users_directory,        directory,        13) \
    M(USERS_DIRECTORY_EXISTS, users_directory_exists, directory_exists, 14) \
    M(USERS_TOKEN,            users_token,            token,            15) \
    M(USERS_SCIM_DONE,        users_scim_done,        scim_done,        16) \
    M(USERS_SCIM_REFUSED,     users_scim_refused,     scim_refused,     17) \
    M(USERS_WEBHOOK_DONE,     users_webhook_done,     webhook_done,     18) \
    M(USERS_CUSTOMER_TAKEN,   users_customer_taken,   customer_taken,   19) \
    M(USERS_FROZEN,           users_frozen,           frozen,           20) \
    M(USERS_OBJECT,           users_object,           object,           21) \
    M(USERS_ROLE_FAULT,       users_role_fault,       role_fault,       22) \
    M(USERS_SOURCE_FAULT,     users_source_fault,     source_fault,     23) \
    M(USERS_REPORT_TAKEN,     users_report_taken,     report_taken,     24)

#define USERS_CREATED_FIELDS(F)          F(u64, id) F(u64, etag)
#define USERS_REJECTED_FIELDS(F)         F(u64, id)
#define USERS_REPLACED_FIELDS(F)         F(u64, id) F(u64, etag) F(mark, inactive)
#define USERS_PATCHED_FIELDS(F)          F(u64, id) F(u64, etag) F(texts, texts) F(mark, inactive)
#define USERS_DONE_FIELDS(F)             F(u64, id)
#define USERS_NOT_FOUND_FIELDS(F)        F(u64, id)
#define USERS_CONDITION_FAILED_FIELDS(F) F(u64, id) F(u64, etag)
#define USERS_EMAIL_TAKEN_FIELDS(F)      F(u64, id)
#define USERS_KEY_REUSED_FIELDS(F)       F(u64, first)
#define USERS_ID_REUSED_FIELDS(F)        F(u64, first)
#define USERS_DENIED_FIELDS(F)           F(u8, denial)
#define USERS_OVER_LIMIT_FIELDS(F)       F(u64, used) F(u64, limit)
#define USERS_DIRECTORY_FIELDS(F)        F(directory_info, info)
#define USERS_DIRECTORY_EXISTS_FIELDS(F) F(u64, created_ms)
#define USERS_TOKEN_FIELDS(F)            F(token_info, info)
#define USERS_SCIM_DONE_FIELDS(F)        F(u64, ref) F(u64, etag) F(u32, skipped)
#define USERS_SCIM_REFUSED_FIELDS(F)     F(u8, refusal) F(u16, position) F(u64, other)
#define USERS_WEBHOOK_DONE_FIELDS(F)     F(u64, id) F(bytes, secret)
#define USERS_CUSTOMER_TAKEN_FIELDS(F)   F(bytes, directory)
#define USERS_FROZEN_FIELDS(F)           F(u64, id)
#define USERS_OBJECT_FIELDS(F)           F(admin_object, now)
#define USERS_ROLE_FAULT_FIELDS(F)       F(u8, fault) F(bytes, name)
#define USERS_SOURCE_FAULT_FIELDS(F)     F(u8, refusal)
#define USERS_REPORT_TAKEN_FIELDS(F)     F(bytes, reporter)
/* clang-format on */

/* A last field that takes no bytes if it is false, so that released readers still decode it. */
#define SCHEMA_TYPE_mark bool

/* The last two create a user for an import. The numbers are stored. */
enum scim_verb {
    SCIM_CREATE = 1,
    SCIM_REPLACE,
    SCIM_PATCH,
    SCIM_DELETE,
    SCIM_CREATE_SIMPLE,   /* As at /users: EMAIL_TAKEN, and a missing userName is made up. */
    SCIM_CREATE_NUMBERED, /* Its userName becomes user-ID. */
};

/* `position` is that of the operation, or 0. The numbers are stored. */
enum scim_refusal {
    SCIM_NAME_TAKEN = 1, /* by the resource whose reference is `other` */
    SCIM_NAME_RESERVED,  /* user-N belongs to user N */
    SCIM_NAME_MISSING,   /* The result would have no userName, or no displayName of a group. */
    SCIM_NO_TARGET,
    SCIM_BAD_VALUE,
    SCIM_TOO_LARGE,
    SCIM_TOO_COSTLY,
    SCIM_PARTS_MISSING, /* of a FINISH: nothing was executed */
    SCIM_KEY_MISSING,   /* These four concern the externalId of a user (scim/matching.h). */
    SCIM_KEY_TAKEN,     /* by the user whose reference is `other` */
    SCIM_KEY_CHANGED,
    SCIM_KEY_TOO_LATE,
    SCIM_OTHER_PROVIDER, /* has written the group `other` (scim/takeover.h) */
    SCIM_GROUP_REPLACED, /* These two concern the group `other` (roles/replaced.h). */
    SCIM_GROUP_HELD,
};

USERS_COMMANDS(SCHEMA_FAMILY_STRUCT)
USERS_ANSWERS(SCHEMA_FAMILY_STRUCT)

enum users_command_kind { USERS_COMMANDS(SCHEMA_FAMILY_ENUM) };
enum users_answer_kind { USERS_ANSWERS(SCHEMA_FAMILY_ENUM) };

/* The reads whose answer a command may change. */
enum users_concern {
    CONCERNS_NOTHING,
    CONCERNS_LISTS,     /* those of its directory, but none of one user or group that exists */
    CONCERNS_DIRECTORY, /* all of its directory */
    CONCERNS_ALL,       /* It may change who can read at all. */
};

/* Whether a command leaves audit records of its erasures and its changes to administrative objects,
 * and against which budget (store/audit.h). */
enum users_audit { AUDITED_NEVER, AUDITED_AS_WRITE, AUDITED_AS_ADMIN };

/* What holds for all commands of one kind. */
struct users_traits {
    unsigned role;   /* that its sender needs: an enum token_role, and see OR_LINKS */
    bool global;     /* It belongs to no single directory, so a bound token cannot send it. */
    uint32_t format; /* of the cluster, from which on it may be proposed; a scope needs 4 */
    enum users_concern concerns;
    uint32_t work_us;            /* what it takes apart from the documents and members it touches */
    enum users_answer_kind done; /* its answer if it succeeds */
    enum users_audit audit;
};
struct users_traits users_command_traits(enum users_command_kind kind);

/*
 * A client's Idempotency-Key: `id` is a digest of the key and of who sent it, `fingerprint` one of
 * the whole request, so that another request under the same key is told apart.
 */
struct users_key {
    struct request_id id;
    struct request_id fingerprint;
};

struct users_command {
    struct scope scope;
    /* For events: who sends it, unless the scope has a token. It needs format 5. */
    struct bytes actor;
    bool is_of_support; /* That actor has the role `support` in the token file. */
    uint64_t run;       /* If it is not 0, it must be the current run of the source. */
    bool keyed;
    struct users_key key; /* where it is keyed */
    /* RFC 9110 §13.1: what the user, or for CREATE the directory, must be like. */
    struct condition if_match, if_none_match;
    enum users_command_kind kind;
    union {
        USERS_COMMANDS(SCHEMA_FAMILY_ARM)
    };
};

struct users_answer {
    uint64_t index; /* of the log entry that was so answered */
    bool replayed;  /* the answer to an earlier request under the same key: nothing happened now */
    enum users_answer_kind kind;
    union {
        USERS_ANSWERS(SCHEMA_FAMILY_ARM)
    };
};

/* Largest encoded answer. A test checks that a directory fits. */
#define USERS_ANSWER_BYTES_MAX 2560u

/* The payload of a log entry, as struct fsm_request describes it. Times count from 1970. */
struct users_request {
    struct request_id id;
    uint64_t time_ms;
    struct users_command command;
    uint64_t lag_ms;
};

/*
 * The top byte of `time_ms` in an entry that was migrated from release f6ed74a. The snapshots of
 * that release have no digests of commands, so a node that replays such an entry keeps none either.
 */
#define USERS_TIME_MIGRATED 0xf6u

void users_command_put(struct writer *out, const struct users_command *value);
void users_answer_put(struct writer *out, const struct users_answer *value);
void users_request_put(struct writer *out, const struct users_request *value);

/* Decode all of `bytes`; -EBADMSG when it is not exactly one. Slices point into `bytes`. */
[[nodiscard]] int users_command_decode(struct bytes bytes, struct users_command *ret_command);
[[nodiscard]] int users_answer_decode(struct bytes bytes, struct users_answer *ret_answer);
[[nodiscard]] int users_request_decode(struct bytes bytes, struct users_request *ret_request);

/* What tells one command from another under the same request id. Part of the replicated state.
 * The actor does not count, because a try before format 5 has none. Nor does the secret of an
 * endpoint, because each try brings its own. A command counts in its released form if it has one,
 * because the format may rise between two tries. */
uint64_t users_command_digest(const struct users_command *command);

/* Returns the traits of its kind, or for an ADMIN those of its type, verb and fields. */
struct users_traits users_traits_of(const struct users_command *command);
/* Returns true if a frozen directory accepts the command, because it changes nothing that moves. */
bool users_ignores_freeze(const struct users_command *command);
/* Returns a REPLACE, a PATCH or a LAST_DAY as a patch. For other commands, it sets nothing. */
struct users_patch users_patch_of(const struct users_command *command);
/* Returns true if a PATCH may have these `sets`. */
bool users_sets_valid(unsigned sets);
/* Returns the command that the same request gave before FORMAT_ACTIVE. */
struct users_command users_without_active(struct users_command command);
/* Returns the name of the directory that is the command's object, or else that of its scope. */
struct bytes users_directory_of(const struct users_command *command);

/* One line for people: "USERS_CREATE name="Alice"". */
void users_command_print(struct writer *out, const struct users_command *value);

/*
 * May this be proposed? What it sets is valid, and it is about a possible user. Who takes commands
 * from others asks; applying refuses the same with REJECTED.
 */
bool users_command_valid(const struct users_command *command);

#endif
