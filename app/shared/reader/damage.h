/* Detects a key (`externalId`) that a spreadsheet has reformatted as a number. */
#ifndef ROLLCALL_SHARED_READER_DAMAGE_H
#define ROLLCALL_SHARED_READER_DAMAGE_H

#include "raft/base/bytes.h"

/* Returns a phrase such as "has an exponent", or nullptr if the key looks sound. */
const char *damage_of_key(struct bytes key);

#endif
