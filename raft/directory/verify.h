/*
 * Checks whether a state's rows would load, without keeping all of them in memory. The rows must
 * arrive in key order.
 *
 * Each row is validated by the rules of state_load.c, and added to the digest. Some rules compare
 * rows, so the verifier keeps each directory and group, the memberships of deleted groups, and the
 * ids of remembered requests. Once it holds more than `kept_max` of these, it gives up the
 * comparisons. It always keeps the numbers of deleted directories that are still to be swept.
 */
#ifndef ROLLCALL_DIRECTORY_VERIFY_H
#define ROLLCALL_DIRECTORY_VERIFY_H

#include "raft/directory/state.h"

struct verifier {
    /* Only `load` and `loaded` are implemented. This field must be first, because verify.c casts
     * its address to struct verifier. */
    struct fsm fsm;
    struct fsm *kept;
    uint64_t kept_max;
    bool compares;

    uint64_t digest; /* of all rows received */
    /* For the rows that were checked but not stored in `kept`: their count per table, and their
     * digest. */
    uint64_t passed[FSM_TABLES_MAX], passed_digest;
    uint64_t users; /* the number of users, except in directories of TABLE_GARBAGE */
    struct map groups;
    /* Detects duplicates among request ids, or one directory's Idempotency-Keys. */
    struct map ids;
    uint64_t ids_owner; /* that directory's number, or UINT64_MAX for request ids */
    uint8_t last_key[MAP_KEY_MAX];
    size_t last_key_bytes;
};

/* `kept` must be a new state, which the caller still owns. Afterwards only its counters and its
 * directory `default` can be relied on. */
void verifier_init(struct verifier *verifier, struct fsm *kept, uint64_t kept_max);
void verifier_done(struct verifier *verifier);

#endif
