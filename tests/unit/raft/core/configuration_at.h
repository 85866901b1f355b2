#ifndef ROLLCALL_TESTS_CORE_CONFIGURATION_AT_H
#define ROLLCALL_TESTS_CORE_CONFIGURATION_AT_H

#include "raft/core/state.h"

/* The configuration as of a committed entry: what a snapshot at `index` carries. */
static inline const struct raft_configuration *raft_configuration_at(const struct raft *raft,
                                                                     raft_index index)
{
    assert(!index_less(index, raft->configured[0].index) && !index_less(raft->commit, index));
    uint32_t i = raft->configurations - 1;
    while (i > 0 && index_less(index, raft->configured[i].index))
        i--;
    return &raft->configured[i].configuration;
}

#endif
