/*
 * A record set: the users, groups and memberships of a source or of a directory.
 *
 * Records are numbered from 0 in the order in which they were added, and are found by kind and key.
 * The set copies all texts. Its error is sticky, so a source adds what it reads and need only look
 * at `fault` to stop early. The run fails if there is one.
 */
#ifndef ROLLCALL_APP_CONNECTOR_RECORD_H
#define ROLLCALL_APP_CONNECTOR_RECORD_H

#include "raft/base/siphash.h"

#define RECORDS_MAX            1000000u
#define RECORDS_EDGES_MAX      10000000u
#define RECORDS_TEXT_BYTES_MAX (256u << 20)
#define RECORD_KEY_BYTES_MAX   255u
#define RECORD_FIELD_BYTES_MAX 1024u
#define RECORD_NONE            UINT32_MAX

enum record_class { RECORD_USER, RECORD_GROUP };

enum record_field {
    RECORD_NAME, /* a user's userName or a group's displayName, which is all that a group has */
    RECORD_DISPLAY_NAME,
    RECORD_GIVEN_NAME,
    RECORD_FAMILY_NAME,
    RECORD_EMAIL,
    RECORD_TITLE,
    RECORD_DEPARTMENT,
    RECORD_FIELDS
};

/* What a source says of a user or group. The fields may hold any bytes; empty means absent. */
struct record_input {
    enum record_class kind;
    struct bytes key;
    struct bytes field[RECORD_FIELDS];
    bool disabled;    /* suspended, archived, disabled or expired */
    bool lacks_login; /* Its address or its full name stands in for a user name. */
};

struct record_item {
    const char *key;                  /* "" in a directory's record that has no externalId */
    const char *field[RECORD_FIELDS]; /* UTF-8; "" if absent or unusable */
    const char *flaw;                 /* NULL, or why the fields cannot be copied */
    const char *doubt;                /* NULL, or the reason given to records_doubt */
    uint64_t id;                      /* the number in Rollcall's id; 0 in a source */
    enum record_class kind;
    bool disabled, lacks_login;
    bool has_closing_mark; /* A directory's user has STEP_CLOSING_MARK. */
};

/* A membership, as two numbers of records. */
struct record_edge {
    uint32_t group, member;
};

/* It begins as zeros, with a random `seed` if others choose the keys. */
struct records {
    struct record_item *at;
    struct record_edge *edge;
    uint32_t count, users, groups, edges;
    const char *fault; /* NULL, or a clause such as "it has over 1,000,000 users and groups" */
    uint32_t skipped;
    const char *first_skip;  /* the first reason given to records_skip */
    const char *admits_none; /* NULL, or the first reason given to records_admit_none */
    struct records *keyless; /* NULL, or the entries given to records_note_keyless */

    struct siphash_key seed;
    uint32_t *slot; /* a hash table of numbers plus one, twice as large as `capacity` */
    uint32_t capacity, edge_capacity;
    struct record_chunk *chunk;
    size_t text_bytes;
};

void records_done(struct records *records);

/*
 * Adds a source's record and returns its number, or RECORD_NONE after a fault. An unusable key is a
 * fault. An unusable field or an empty name is only that record's flaw. A repeated key returns the
 * first record, which is disabled if either is.
 */
uint32_t records_add(struct records *records, const struct record_input *input);
/* Adds a directory's record, whose key may be empty or repeated. */
uint32_t records_add_stored(struct records *records, const struct record_input *input, uint64_t id);
/* Returns the number of the first record with that key, or RECORD_NONE. */
uint32_t records_find(const struct records *records, enum record_class kind, struct bytes key);

/*
 * Notes that a user's status, or some of a group's members, could not be read. Such a user gains
 * nothing, and is deactivated only if `disabled` is set. Such a group loses no member. `why` is a
 * sentence, and is copied. RECORD_NONE is ignored.
 */
void records_doubt(struct records *records, uint32_t number, const char *why);
/*
 * Notes that the list may have people whom the scope should exclude. The run then puts every user
 * in doubt who is not yet active in the directory under that key.
 */
void records_admit_none(struct records *records, const char *why);
/* Counts an entry that has no usable key, or has left its expected place. The sentence names it. */
void records_skip(struct records *records, const char *why);
/* Keeps a skipped entry's name and address, so that no other entry claims an account with them. */
void records_note_keyless(struct records *records, const struct record_input *input);

/* Adds a membership. It does nothing if a number is RECORD_NONE, or the two are equal. */
void records_join(struct records *records, uint32_t group, uint32_t member);
/* Sorts the memberships by group and member, and drops repetitions. The run calls it. */
void records_sort(struct records *records);
/* Returns the position of a membership in a sorted set, or RECORD_NONE. */
uint32_t records_find_edge(const struct records *records, uint32_t group, uint32_t member);

/* Writes user-ID, the name that only this user can have. */
void record_put_reserved_name(struct writer *out, uint64_t id);

#endif
