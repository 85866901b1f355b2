/*
 * GET /metrics, for Prometheus. The workers' metrics are added up over all workers (counts.h), so
 * that any of them can answer; the rest is the node's text. While the node is down there are only
 * the workers' metrics, and rollcall_node_up is 0.
 */
#ifndef ROLLCALL_APP_METRICS_H
#define ROLLCALL_APP_METRICS_H

#include "app/worker/http/exchange.h"

void metrics_get(struct exchange *x);

#endif
