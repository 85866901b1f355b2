/*
 * A role mask is a set of roles. Each role has one bit, whose number is called its slot. The first
 * word has the common roles, and the other words have a directory's custom roles.
 */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_ROLE_MASK_H
#define ROLLCALL_DIRECTORY_PROTOCOL_ROLE_MASK_H

#include "raft/directory/protocol/role.h"

#define ROLE_MASK_WORDS (ROLE_SLOTS / 64)
#define ROLE_MASK_NONE  ((struct role_mask){{0}})

struct role_mask {
    uint64_t words[ROLE_MASK_WORDS];
};

static inline struct role_mask role_mask_of(uint64_t slot)
{
    struct role_mask mask = {{0}};
    mask.words[slot / 64] = UINT64_C(1) << slot % 64;
    return mask;
}

static inline bool role_mask_has(struct role_mask mask, uint64_t slot)
{
    return (mask.words[slot / 64] >> slot % 64 & 1) != 0;
}

static inline struct role_mask role_mask_or(struct role_mask a, struct role_mask b)
{
    for (unsigned i = 0; i < ROLE_MASK_WORDS; i++)
        a.words[i] |= b.words[i];
    return a;
}

static inline struct role_mask role_mask_without(struct role_mask a, struct role_mask b)
{
    for (unsigned i = 0; i < ROLE_MASK_WORDS; i++)
        a.words[i] &= ~b.words[i];
    return a;
}

static inline struct role_mask role_mask_and(struct role_mask a, struct role_mask b)
{
    return role_mask_without(a, role_mask_without(a, b));
}

static inline bool role_mask_equal(struct role_mask a, struct role_mask b)
{
    uint64_t difference = 0;
    for (unsigned i = 0; i < ROLE_MASK_WORDS; i++)
        difference |= a.words[i] ^ b.words[i];
    return difference == 0;
}

static inline bool role_mask_any(struct role_mask mask)
{
    return !role_mask_equal(mask, ROLE_MASK_NONE);
}

/* Takes the lowest slot from the mask, or returns false if the mask is empty. */
static inline bool role_mask_next(struct role_mask *mask, unsigned *ret_slot)
{
    for (unsigned i = 0; i < ROLE_MASK_WORDS; i++) {
        if (mask->words[i] != 0) {
            *ret_slot = 64 * i + (unsigned)__builtin_ctzll(mask->words[i]);
            mask->words[i] &= mask->words[i] - 1;
            return true;
        }
    }
    return false;
}

#endif
