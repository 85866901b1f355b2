/* Estimates the work of a command, so that the leader can schedule commands fairly. */
#ifndef ROLLCALL_DIRECTORY_COST_H
#define ROLLCALL_DIRECTORY_COST_H

#include "raft/directory/protocol/command.h"
#include "raft/directory/store/view.h"
#include "raft/map/fsm.h"

struct fsm_cost cost_of(const struct state_view *view, const struct users_command *command);

#endif
