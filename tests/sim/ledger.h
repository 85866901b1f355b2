/*
 * The ledger records which directories, tokens and versions of items exist after which entries.
 * The model (tests/unit/raft/directory/model/model.h) has only the newest state, but a node may
 * read any older one, so reads and feeds are compared with the ledger. It is filled from the
 * clients' commands and the model, and calls nothing of the product.
 *
 * Recording checks that the ids of one type rise under each directory name. That holds across a
 * removal of the directory, and across a restore that loses entries. Ids of tokens rise, too.
 *
 * A new type of item needs its answers in ledger_record, and its fields in struct ledger_version.
 */
#ifndef ROLLCALL_TESTS_SIM_LEDGER_H
#define ROLLCALL_TESTS_SIM_LEDGER_H

#include "raft/directory/admin/query.h"
#include "tests/unit/raft/directory/model/model.h"

/* The clients use this many names of directories. Name 0 is `default`. */
#define LEDGER_NAMES 4u
#define LEDGER_TYPES (ITEM_GROUP + 1u)
#define LEDGER_NONE  UINT32_MAX

/* A record is part of the states after the entries `since` to `until` - 1. */
struct ledger_span {
    uint64_t since, until;
};

/* Its position in the ledger is its number in the keys of rows (raft/directory/store/tables.h). */
struct ledger_directory {
    struct ledger_span span;
    uint32_t name;
};

/* A token has one record for each of its secrets. */
struct ledger_secret {
    struct ledger_span span;
    uint64_t request; /* that brought it; see ledger_hash */
    uint64_t token;
    enum token_role role;
    uint32_t name; /* of the directory that it is bound to, or LEDGER_NONE */
    uint64_t expires_ms;
};

struct ledger_version {
    struct ledger_span span; /* A removal of the directory does not end it. */
    uint32_t directory;
    uint32_t item; /* the position of the item's first version */
    enum item_type type;
    uint64_t id;
    bool deleted;
    /* Of a user. The texts are borrowed from the requests. */
    bool inactive;
    struct user_texts texts;
    struct bytes login;
    struct model_group group; /* The ledger owns its members. */
};

struct ledger_erasure {
    struct ledger_span span;
    uint32_t directory;
    uint64_t id;
};

/* Each array is sorted by `since`. */
struct ledger {
    uint32_t directories, secrets, versions, erasures;
    struct ledger_directory *directory;
    struct ledger_secret *secret;
    struct ledger_version *version;
    struct ledger_erasure *erasure;
    uint64_t last_id[LEDGER_NAMES][LEDGER_TYPES], last_token;
    uint64_t last_event[LEDGER_NAMES]; /* a sequence number; see replays.h */
};

struct world;

void ledger_init(struct ledger *ledger);
void ledger_done(struct ledger *ledger);

/* Records the first execution of a command. */
void ledger_record(struct world *world, const struct users_command *command,
                   const struct users_answer *answer);
/* Forgets the entries after this one, as a restore does, but not the ids that they gave. */
void ledger_rewind(struct ledger *ledger, uint64_t index);

struct bytes ledger_name(uint32_t name);
/* The reverse. The empty text is `default`. */
uint32_t ledger_name_of(struct bytes text);
/* Returns the hash of the secret that this request brings. `buffer` backs it. */
struct bytes ledger_hash(uint64_t request, uint8_t buffer[TOKEN_HASH_BYTES]);

static inline bool ledger_holds(struct ledger_span span, uint64_t index)
{
    return span.since <= index && index < span.until;
}

/* Returns the directory that has this name after entry `index`, or LEDGER_NONE. */
uint32_t ledger_directory(const struct ledger *ledger, uint32_t name, uint64_t index);
/* Returns true if this version is an item of this type and directory after entry `index`. */
bool ledger_shows(const struct ledger_version *version, enum item_type type, uint32_t directory,
                  uint64_t index);
/* Returns the version of an item that entry `index` wrote, or nullptr. */
const struct ledger_version *ledger_find(const struct ledger *ledger, enum item_type type,
                                         uint64_t id, uint64_t index);
bool ledger_is_erased(const struct ledger *ledger, uint32_t directory, uint64_t id, uint64_t index);
struct user ledger_user(const struct ledger_version *version);
bool ledger_is_user(const struct ledger_version *version, const struct user *user);

/* Returns how a request must be decided after entry `index`. Tokens expire by `now_ms`. */
enum denial ledger_denial(const struct ledger *ledger, struct scope scope, struct need need,
                          uint64_t index, uint64_t now_ms);
struct need ledger_need(const struct users_command *command);

#endif
