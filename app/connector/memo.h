/*
 * What the directory remembers for its connector: a hash of the pinned scope, followed by one of
 * each hidden container that was approved. If the filter excludes groups, a zero follows, and then
 * the hashes of each group's name and key, as far as there is room. An older connector takes these
 * for containers, and forgets them. As text, each hash has 16 hexadecimal digits.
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
    uint64_t scope; /* 0 if there is none */
    uint64_t hidden[MEMO_HIDDEN_MAX];
    uint32_t count;
    struct memo_group group[MEMO_GROUPS_MAX];
    uint32_t groups;
};

struct source_memo {
    struct memo_hashes stored, seen;
    bool saw_all_hidden; /* The reader sets it. A container that is visible again is forgotten. */
};

/* Adds a setting that selects entries, in its normal form. The order of the calls is ignored. */
void memo_add_scope(struct source_memo *memo, const char *setting, const char *value);
/* Notes a container whose entries are hidden. Returns true if that was approved. */
bool memo_note_hidden(struct source_memo *memo, const char *name);

/* Notes the key of the group that has this name now. */
void memo_note_group(struct source_memo *memo, const char *name, const char *key);
/* Keeps this name's stored key, unless a key was noted. Returns false if none is stored. */
bool memo_keep_group(struct source_memo *memo, const char *name);
/* Returns true if an earlier run saw this key under that name. */
bool memo_is_group(const struct source_memo *memo, const char *name, const char *key);

/* Begins a run. A text of another form counts as another scope. */
void memo_init(struct source_memo *memo, struct bytes text);
bool memo_has_other_scope(const struct source_memo *memo);
/* Returns a hash of what an approval would add to the memo, or 0 if it would add nothing. */
uint64_t memo_hash_unapproved(const struct source_memo *memo);
/* Writes the text that pins this run's scope, and after an approval its hidden containers. */
void memo_put(struct writer *out, const struct source_memo *memo, bool approved);

#endif
