/*
 * What the service manager hears of a program that it started, as sd_notify(3) has it: a datagram
 * to the socket that NOTIFY_SOCKET names. Without one nothing is sent, and nobody misses it.
 *
 *     notify_manager("READY=1\nSTATUS=leads in term %" PRIu64, term);
 */
#ifndef ROLLCALL_SYS_NOTIFY_H
#define ROLLCALL_SYS_NOTIFY_H

#include "raft/base/attr.h"

[[gnu::format(printf, 1, 2)]] void notify_manager(const char *format, ...);

/* How often notify_alive is to be called: three times in the span after which the manager takes the
 * program for stuck, and kills it (WatchdogSec=). 0: nobody watches. */
uint64_t notify_alive_every_ms(void);
void notify_alive(void);

#endif
