/* The clocks of this machine. */
#ifndef ROLLCALL_SYS_CLOCK_H
#define ROLLCALL_SYS_CLOCK_H

#include "raft/base/attr.h"

/* Since some moment before this process, and never back: for durations and deadlines. */
uint64_t clock_ns(void);
uint64_t clock_ms(void);

/* Returns the processor time that this thread has used. It takes a system call. */
uint64_t clock_thread_ns(void);

/* Since 1970, UTC; an operator may set it, in either direction. */
uint64_t clock_wall_ms(void);

#endif
