/* Lists of names and values, such as [{"Name":"email","Value":"ann@example.org"}]. */
#ifndef ROLLCALL_SHARED_READER_PAIRS_H
#define ROLLCALL_SHARED_READER_PAIRS_H

#include "raft/base/json.h"

/* Returns true if the valid JSON value is an array of pairs, of which at least one has a value. */
bool pairs_recognize(struct bytes value);
/* Reads the next pair of such an array, once it is open. Pairs without a value are skipped. */
bool pairs_next(struct reader *in, struct json_member *ret_pair);

#endif
