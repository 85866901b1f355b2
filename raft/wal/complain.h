/* Builds the message that tells operators what log recovery found. Only raft/wal includes this. */
#ifndef ROLLCALL_WAL_COMPLAIN_H
#define ROLLCALL_WAL_COMPLAIN_H

#include "raft/wal/wal.h"

/* Appends a message to `recovered->text`. */
[[gnu::format(printf, 2, 3)]] void wal_complain(struct wal_recovered *recovered, const char *format,
                                                ...);
/* Says that `what` has format `found` instead of `known`, and what to do. Returns -EBADMSG. */
int wal_refuse_format(struct wal_recovered *recovered, const char *what, uint32_t found,
                      uint32_t known);

#endif
