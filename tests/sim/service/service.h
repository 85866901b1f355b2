/*
 * A run that reaches the receiver. Each machine also runs the node's handling of calls
 * (raft/node/calls) and a sender (app/sender), under the faults of any run. These parts are
 * simulated:
 *
 *   connections.c   the connections of a worker and of the sender to their node
 *   customers/      clients that send every command and read, each text with its directory's mark
 *   receivers.c     receivers that refuse, stall, limit bodies and vanish
 *   copies.c        the rows that those receivers keep
 *
 * deliveries.h, copies.h, people.h, identities.h and holders.h have the rules. Those of consensus
 * hold too (rules.h), but the state is not compared with the model, which knows neither expiry nor
 * loads.
 *
 * All clocks may jump by a day, so that events expire. After the faults, the customers go on beside
 * a healthy cluster while only receivers and senders fail. At last every receiver takes all.
 */
#ifndef ROLLCALL_TESTS_SIM_SERVICE_H
#define ROLLCALL_TESTS_SIM_SERVICE_H

#include "raft/node/calls/workers.h"

#define SERVICE_RESTORES_EVERY 6u  /* seeds */
#define SERVICE_TRIALS_EVERY   24u /* seeds */

struct world;
struct machine;
struct service;

void service_want(struct world *world);
void service_free(struct service *service);
void service_event(struct world *world, uint64_t number);

/* The replica of this machine has started, has had a turn, or is about to end. */
void service_start(struct machine *machine);
void service_turn(struct machine *machine);
void service_end(struct machine *machine);

/* An entry is applied for the first time. `request` is nullptr if it has none. */
void service_applied(struct world *world, const struct state_view *view,
                     const struct users_request *request, const struct users_answer *answer);
/* Runs the phases after the faults. */
void service_finish(struct world *world);
/* Makes each node of a restored world a trial, which must post no webhook and begin no run. */
void service_make_trial(struct world *world);

/* `world` will begin with a backup of `old`. The first call comes when that is taken, and the
 * second when `old` has gone on for a while. Its receivers keep their rows. */
void service_back_up(struct world *world, struct world *old);
void service_inherit(struct world *world, struct world *old);

#endif
