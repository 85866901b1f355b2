/* Reading the requests that a directory has refused. */
#ifndef ROLLCALL_DIRECTORY_REFUSALS_H
#define ROLLCALL_DIRECTORY_REFUSALS_H

#include "raft/directory/store/view.h"

/* Packs a directory's refusals (put_refusal), newest first, after the `*given` ones, which it
 * raises. Returns true if none is left. A packed `ref` is 0 unless the refusal's user or group has
 * changed since. */
bool refusals_list(const struct state_view *view, uint64_t directory, uint64_t *given,
                   struct writer *out);

#endif
