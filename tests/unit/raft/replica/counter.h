/* A second state machine (raft/map/fsm.h): a command adds its 64-bit number to a total. */
#ifndef ROLLCALL_TESTS_REPLICA_COUNTER_H
#define ROLLCALL_TESTS_REPLICA_COUNTER_H

#include "raft/map/fsm.h"

extern const struct fsm_ops counter_ops;

/* So much work an entry claims to do, and is expected to. */
extern uint64_t counter_work, counter_expected;
/* While this is set, an entry takes one slice after another without an end. */
extern bool counter_is_slow;
/* The entry that counts as an erasure once it is applied, or 0. */
extern uint64_t counter_erased;

struct fsm *counter_new(void);
uint64_t counter_total(const struct fsm *fsm);

#endif
