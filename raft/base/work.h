/*
 * A counter of estimated processor time. The map, case folding and the readers of documents add
 * their work to it, in units of about a nanosecond. Code that has a budget compares the meter
 * before and after a step, so the code that does the work need not know about budgets.
 *
 * The meter is not replicated: no result of an entry may depend on it. It reads no clock, so a seed
 * of the simulator still gives the same run. Each thread has its own meter.
 */
#ifndef ROLLCALL_BASE_WORK_H
#define ROLLCALL_BASE_WORK_H

#include "raft/base/attr.h"

#define WORK_US UINT64_C(1000)
#define WORK_MS UINT64_C(1000000)

extern thread_local uint64_t work_meter;

#endif
