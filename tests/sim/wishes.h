/*
 * What the clients ask for. They add, limit, remove and re-create directories, and add and revoke
 * tokens. They write and read users in any directory, without a token or with one that may be
 * unknown, revoked, expired, too weak or bound to another directory. Writes may have conditions,
 * emails that others have, and keys; a keyed write may come again under another request id.
 *
 * In most runs they also create, replace, patch and delete SCIM users and groups. Names come from
 * small sets, and members mostly from a few users, so that concurrent requests meet.
 *
 * A request is drawn from its number and the run's seed, not from the world's generator, so it has
 * no influence on the faults.
 */
#ifndef ROLLCALL_TESTS_SIM_WISHES_H
#define ROLLCALL_TESTS_SIM_WISHES_H

#include "raft/directory/admin/query.h"

struct world;

/* Each returns an encoded command, which the caller frees. A plain write creates a user without an
 * email in `default`. */
struct bytes wishes_command(struct world *world, uint64_t number, bool plain);
struct bytes wishes_sweep(uint32_t rows);
/* Returns the number of STAGEs into which this request is cut, or 0. */
uint32_t wishes_parts(struct bytes command, uint64_t number);
/* Returns one of these STAGEs, or after the last the FINISH. The caller frees it. */
struct bytes wishes_part(struct bytes command, uint64_t number, uint32_t part);

struct wish_read {
    struct scope scope;
    struct need need;     /* A global one is for /tokens or /cluster. */
    struct search search; /* It lacks the directory's number. */
    bool scim;            /* It reads a resource, too, */
    uint64_t ref;         /* or if this is 0, all groups. */
    uint8_t hash[TOKEN_HASH_BYTES];
};
void wishes_read(struct world *world, uint64_t number, struct wish_read *ret_read);

#endif
