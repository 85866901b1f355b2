/*
 * Decides whether rows would load, without keeping them. They must come in the order of their keys.
 *
 * Each row is validated by the rules of state_load.c, and counts for the digest. The rules that
 * compare rows keep each directory and group, the members whose group is deleted, and
 * the ids of remembered requests. Beyond `kept_max` kept rows and ids, these comparisons are given
 * up. Only the numbers of deleted directories that are still to be swept are kept regardless.
 */
#ifndef ROLLCALL_DIRECTORY_VERIFY_H
#define ROLLCALL_DIRECTORY_VERIFY_H

#include "raft/directory/state.h"

struct verifier {
    struct fsm fsm; /* It has only `load` and `loaded`. It is first, because verify.c casts. */
    struct fsm *kept;
    uint64_t kept_max;
    bool compares;

    uint64_t digest;                                /* of all rows as they came */
    uint64_t passed[FSM_TABLES_MAX], passed_digest; /* of the rows that are not in `kept` */
    uint64_t users;                                 /* as directory_count_users counts them */
    struct map groups;
    struct map ids;     /* of the answers, or of one directory's Idempotency-Keys */
    uint64_t ids_owner; /* that directory, or UINT64_MAX */
    uint8_t last_key[MAP_KEY_MAX];
    size_t last_key_bytes;
};

/* `kept` is a new state, and stays the caller's. It gets at least the counters and `default`, and
 * is afterwards only good for reading these. */
void verifier_init(struct verifier *verifier, struct fsm *kept, uint64_t kept_max);
void verifier_done(struct verifier *verifier);

#endif
