/* Adapts the state (state.h) to the interface that the Raft driver calls (map/fsm.h). */
#ifndef ROLLCALL_DIRECTORY_FSM_H
#define ROLLCALL_DIRECTORY_FSM_H

#include "raft/directory/state.h"

/* Returns the state as a state machine. `legacy` reads earlier formats (legacy/legacy.h); it may be
 * nullptr. */
struct fsm *state_fsm(struct state *state, const struct fsm_legacy_ops *legacy);
/* Returns the state behind a result of state_fsm. It accepts nullptr. */
struct state *state_of(struct fsm *fsm);

#endif
