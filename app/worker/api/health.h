/*
 * The endpoints about the worker and its node: whether it is alive, whether it can take requests,
 * and the state of the cluster. See exchange.h.
 */
#ifndef ROLLCALL_APP_HEALTH_H
#define ROLLCALL_APP_HEALTH_H

#include "app/worker/http/exchange.h"

/* Needs nothing but this process. */
void health_get_livez(struct exchange *x);
/* Needs the node, and a leader that the node has caught up with. ?exclude=CHECK skips a check. */
void health_get_readyz(struct exchange *x);
/* Tells anybody whether the node reports a problem (node/doctor.h), but not which. */
void health_get_doctor(struct exchange *x);
void health_get_cluster(struct exchange *x);

#endif
