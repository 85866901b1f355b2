/*
 * The memo is the state that the directory stores for its connector between runs. The scope is the
 * set of settings that select the source's entries. The last accepted scope is called pinned.
 *
 * The memo is a sequence of hashes, each written as 16 hexadecimal digits:
 *
 *  1. The hash of the pinned scope.
 *  2. One hash for each LDAP container whose entries are hidden, if that was approved.
 *  3. If the LDAP user filter excludes groups, a zero as separator, and then the hashes of each
 *     group's name and key, as far as there is room.
 */
#ifndef ROLLCALL_APP_CONNECTOR_MEMO_H
#define ROLLCALL_APP_CONNECTOR_MEMO_H

#include "raft/base/bytes.h"

#define MEMO_BYTES_MAX  1024u
#define MEMO_HIDDEN_MAX 63u
#define MEMO_GROUPS_MAX 31u

struct memo_group {
    uint64_t name, key;
};

struct memo_hashes {
    uint64_t scope; /* the hash of the scope's settings, or 0 if none were recorded */
    uint64_t hidden[MEMO_HIDDEN_MAX];
    uint32_t count;
    struct memo_group group[MEMO_GROUPS_MAX];
    uint32_t groups;
};

struct source_memo {
    struct memo_hashes stored, seen;
    /*
     * The reader sets this after a complete search for hidden containers. memo_put then drops the
     * stored containers that are visible again.
     */
    bool saw_all_hidden;
};

/*
 * Adds a setting, such as a base DN, to the hash of this run's scope. The caller normalises
 * `value`. The order of the calls does not affect the hash.
 */
void memo_add_scope(struct source_memo *memo, const char *setting, const char *value);
/* Records that a container's entries are hidden. Returns true if an earlier approval covers it. */
bool memo_note_hidden(struct source_memo *memo, const char *name);

/* Records a group's name and key, so that a later run can find the group after a rename. */
void memo_note_group(struct source_memo *memo, const char *name, const char *key);
/*
 * Carries a group's stored key over to the next memo, unless this run has already recorded a key
 * for that name. Returns false if no key is stored.
 */
bool memo_keep_group(struct source_memo *memo, const char *name);
/* Returns true if an earlier run saw this key under that name. */
bool memo_is_group(const struct source_memo *memo, const char *name, const char *key);

/* Parses the stored memo at the start of a run. A malformed memo counts as a different scope. */
void memo_init(struct source_memo *memo, struct bytes text);
bool memo_has_other_scope(const struct source_memo *memo);
/*
 * Returns a hash of the changed scope and the newly hidden containers, which an administrator has
 * yet to approve. Returns 0 if there are no such changes.
 */
uint64_t memo_hash_unapproved(const struct source_memo *memo);
/*
 * Writes a memo that stores this run's scope as the accepted one. Newly hidden containers are
 * included only if `approved` is true.
 */
void memo_put(struct writer *out, const struct source_memo *memo, bool approved);

#endif
