/*
 * A view is one version of the state: its rows, and the indexes that are derived from them. A rank
 * is a row's position in key order.
 *
 * Each index row is derived from a single row, or is a sum over rows. The indexes have a map of
 * their own, which is neither saved nor part of the digest, so a new index changes no stored data.
 *
 * Rows that are read borrow from the view until it is changed or unpinned.
 */
#ifndef ROLLCALL_DIRECTORY_VIEW_H
#define ROLLCALL_DIRECTORY_VIEW_H

#include "raft/directory/store/tables.h"

struct state_view {
    uint64_t index; /* the log index of the last applied entry */
    struct counters_row counters;
    struct map rows, indexes;
};

/* Returns an unchanging copy of the view in O(1). Until it is unpinned, writes to the original copy
 * the pages that they touch. */
struct state_view view_pin(const struct state_view *view);
void view_unpin(struct state_view *view);

/* Looks up `row` by its table and key. If it exists, this fills in the rest and returns true. */
bool view_get(const struct state_view *view, struct row *row);
/* Returns the ranks of the rows that share the table and the first `fields` key fields. */
struct map_range view_range(const struct state_view *view, const struct row *like, unsigned fields);
/* Like view_range, but only for the rows whose key is greater than that of `row`. */
struct map_range view_range_after(const struct state_view *view, const struct row *row,
                                  unsigned fields);
/* Returns the number of rows of a table, in O(log n). */
uint64_t view_count(const struct state_view *view, enum table table);
/* Gives the next row of a cursor over `rows` (map_seek). The row borrows from the cursor, too. */
bool view_next(struct map_cursor *cursor, struct row *ret_row);
/* Returns the next id to assign after `last`, or 0 if the ids are exhausted. */
uint64_t view_next_id(const struct state_view *view, uint64_t last);
/* Reads the first row of a range, or returns false if it is empty. The row borrows from
 * `cursor`. */
bool view_first_row(const struct state_view *view, struct map_range range,
                    struct map_cursor *cursor, struct row *ret_row);
/* Replaces `row` with the first row at or after its key that has the same table and the same first
 * `fields` key fields. Returns false if there is none. Bytes in the key are valid until the next
 * call. */
bool view_find_from(const struct state_view *view, struct row *row, unsigned fields);

/* view_put inserts or replaces a row. view_delete removes the row with this key, or returns false
 * if there is none. Both update the indexes, and `row` may borrow from the view. */
void view_put(struct state_view *view, const struct row *row);
bool view_delete(struct state_view *view, const struct row *row);
/* Like view_put, but the row's key must be new, which saves one lookup. */
void view_add(struct state_view *view, const struct row *row);
/* Like view_put, but does not update the indexes. Use it if the row's index rows do not change. */
void view_store(struct state_view *view, const struct row *row);
/* Returns true if the row is small enough to be put. */
bool view_fits(const struct row *row);

struct view_buffer {
    uint8_t key[MAP_KEY_MAX], value[MAP_VALUE_MAX];
};
/* Encodes a row as a key and a value of the map. Returns false if the row is too large. */
bool view_encode(const struct row *row, struct view_buffer *buffer, struct map_row *ret_stored);
/* Adds the index rows of a valid row that a load has put into `rows`. */
void view_index(struct state_view *view, const struct row *row);

/*
 * The indexes. A key begins with one of these bytes, followed by parts encoded as in key.h. Each
 * comment lists the parts of the key, then the value after "→" if there is one, and after a colon
 * which rows are indexed.
 */
enum view_index {
    INDEX_NAMES = 1, /* directory, folded name, id: of every user */
    INDEX_EMAILS,    /* directory, folded email, id: of plain users (person.h) with an email */
    INDEX_CHANGES,   /* directory, version, item type, id: of every user */
    INDEX_KEYS,      /* directory, the 16 bytes of an Idempotency-Key → sequence number */
    INDEX_TOKENS,  /* length of the directory's name, the name, id: of tokens that are bound to one
                    */
    INDEX_SECRETS, /* token, the 32 bytes of the hash */
    INDEX_SHOWN_EMAILS,  /* as INDEX_EMAILS: of users with a document, by the email of /users */
    INDEX_VALUES,        /* directory, kind, hash, id: see store/value_index.h */
    INDEX_MEMBERSHIPS,   /* directory, member, group */
    INDEX_SUBGROUPS,     /* directory, group, id of a group in it */
    INDEX_DEPARTURES,    /* directory, version, group, member */
    INDEX_GROUP_CHANGES, /* directory, version, group, member or 0: of groups and memberships */
    INDEX_DELETED_USERS, /* as INDEX_CHANGES: of the tombstones of users */
    INDEX_ALL_CHANGES,   /* version, the three numbers of a feed_step, directory */
    INDEX_DIRECTORIES,   /* directory → its name */
    INDEX_RETAINED, /* directory, table → the bytes of its rows, in a table that LASTS; never 0 */
    INDEX_FLOORS,   /* log index up to which the directory's tombstones may be missing, directory */
    INDEX_ALL_EVENTS, /* version, sequence, directory + 1, or 0 for a row of TABLE_REMOVALS */
    INDEX_LOSSES,     /* as INDEX_ALL_EVENTS: of each EVENT_LOST */
    INDEX_TYPES,      /* directory, type, sequence: of events */
    INDEX_REMOVALS, /* length of the name, the name, sequence, version: of directories' deletions */
    INDEX_REFUSALS, /* directory, kind, time: of refused requests */
    INDEX_CUSTOMERS, /* length of the customer_id, the customer_id → directory */
    INDEX_ROLE_USES, /* length of a role's name, the name, directory + 1 → number of uses */
    INDEX_ACCESS,    /* token, expiry, the 32 bytes of the hash: of access tokens */
    INDEX_REVOKED,   /* 0, the 32 bytes of the hash, UINT64_MAX - version, directory */
    INDEX_EXPIRIES,  /* expiry, id: of tokens that were used, except set-up links */
    INDEX_INACTIVE,  /* directory, id: of inactive users */
    INDEX_WARNINGS,  /* kind, start time (or end time if warning_may_expire), directory + 1 */
    /* directory, reference of a user or group, table, the row's sequence number or version: of the
     * events about that user or group, and of other rows that hold the user's personal data */
    INDEX_TRACES,
    /* directory, manager's id, table, user id or event sequence number: of users and events whose
     * document includes the name of a manager */
    INDEX_MANAGERS,
    /* length of a directory's name, the name, sequence. Every audit record is also indexed under
     * the empty name. */
    INDEX_AUDIT,
    INDEX_BUDGETS,   /* two kinds of keys: budget → bytes of its audit records; budget, sequence */
    INDEX_UNCLAIMED, /* directory, id: of active users without an externalId */
    /* directory, item type, id: of inactive users without an externalId, and of groups with a
     * `mark` (scim/takeover.h) */
    INDEX_UNLISTED,
    INDEX_WAITING_KEYS,  /* directory, hash of the externalId, group: of TABLE_WAITING */
    INDEX_WAITING_TIMES, /* directory, time, group: of TABLE_WAITING */
    /* 0, the name of a directory → the start and the end of the period in which the directory has
     * no active warning */
    INDEX_WARNED,
    /* The bound `write` tokens that were used, the most recently used first. The key is the length
     * of the directory's name, the name, UINT64_MAX - used_ms and UINT64_MAX - id. */
    INDEX_USED_TOKENS,
    INDEX_HOLDERS,    /* directory, slot of a role → the number of users with that role */
    INDEX_OWN_SLOTS,  /* directory, slot → the name of the custom role */
    INDEX_OWN_BYTES,  /* directory → the total length of its custom roles' names */
    INDEX_LOST_ROLES, /* directory, lost_ms, id: of active users that have lost roles */
    INDEX_LINKS,      /* length of the directory's name, the name, expiry, id: of set-up links */
    /* endpoint, the later of `sought` and `woken`, directory name: of the rows of TABLE_POSITIONS
     * in which either field is set */
    INDEX_WOKEN,
    INDEX_RECENT,     /* directory, act, version: of the rows of TABLE_RECENT */
    INDEX_NAMED_KEYS, /* directory → the number of active users with person_key_is_name */
    INDEX_WORKSPACES, /* length of a Google Workspace's id, the id, directory + 1 */
    INDEX_RUNS,       /* as INDEX_WORKSPACES, but by the hash of a source run's token */
    INDEX_RULES,      /* See store/rule_index.h. */
    INDEX_DUE,        /* due time (0 if requested, 1 if running), directory: of Google sources */

    INDEX_WORKING_TOKENS, /* as INDEX_USED_TOKENS, by `worked_ms` → id */
    INDEX_KEPT_ROLES,     /* directory, kept_mark, id: of marked active users (roles/kept.h) */
    /* directory, slot of a role, lost_ms → the number of active users who lost that role and still
     * lack it. For a user loaded from a backup the lost roles are unknown, so ROLE_SLOTS is used as
     * the slot. */
    INDEX_LACKED_ROLES,
    INDEX_DOMAINS,  /* length of a domain's name, the name, directory + 1: of verified claims */
    INDEX_LOOKUPS,  /* domain_queue(), directory, name: of the claims that need a lookup */
    INDEX_REPLACED, /* directory, round, group, and 1 if it is held (roles/replaced.h) */
    INDEX_LEAVERS,  /* See store/leaver_index.h. */
    INDEX_WRITERS,  /* as INDEX_TOKENS: of bound `write` tokens */
    INDEX_AWAITED,  /* directory, target, time, kind: of refusals that have a `target` */

    INDEX_DELETIONS, /* See store/identifiers.h. */
};

/* view_store does not update the indexes, so a caller that changes roles with it must do that
 * itself. view_index_mask updates INDEX_HOLDERS, and view_index_loss updates INDEX_LOST_ROLES and
 * INDEX_LACKED_ROLES. */
void view_index_mask(struct map *indexes, bool add, uint64_t directory, uint64_t ref,
                     struct role_mask mask);
void view_index_loss(struct map *indexes, bool add, const struct user_row *user);

/* Begins the key of an index with its first number. `buffer` backs the writer. */
struct writer view_index_key(uint8_t buffer[MAP_KEY_MAX], enum view_index index, uint64_t first);

/* Among the index keys that begin with `key`, looks at the number that follows this prefix. Returns
 * the lowest such number above `after`, or 0 if there is none. */
uint64_t view_index_next(const struct state_view *view, struct writer key, uint64_t after);

/* Reads the first `count` numbers of the index key at this rank. */
void view_index_numbers(const struct state_view *view, uint64_t rank, uint64_t *ret_numbers,
                        size_t count);

/* Returns the sum of row_retained_bytes over a directory's rows in a table that LASTS. */
uint64_t view_retained_bytes(const struct state_view *view, uint64_t directory, enum table table);

/* Returns a bit mask (1 << table) of the tables for which view_retained_bytes is not 0. */
uint64_t view_retained_tables(const struct state_view *view, uint64_t directory);

/* Asserts that the indexes are exactly those of the rows. It walks over everything. */
void view_check(const struct state_view *view, uint32_t versions);

#endif
