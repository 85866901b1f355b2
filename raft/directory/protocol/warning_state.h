/*
 * What a directory stores about its warnings from FORMAT_EVIDENCE on. It is one field of the
 * directory, `warning_states`, so a new kind takes no tag, and moves with the directory.
 *
 * The field has a state for each kind in turn, as numbers of key.h. Trailing zeros are left out.
 */
#ifndef ROLLCALL_DIRECTORY_WARNING_STATE_H
#define ROLLCALL_DIRECTORY_WARNING_STATE_H

#include "raft/base/bytes.h"

struct warning_state {
    uint64_t since_ms;   /* when the warning begins, or 0 if it has no cause */
    uint64_t numbers[2]; /* Its kind gives them their meaning. */
    /* Whether, and when, an event last said that it began. */
    uint64_t announced, announced_ms;
};

#define WARNING_STATES_MAX       16u
#define WARNING_STATE_NUMBERS    (sizeof(struct warning_state) / sizeof(uint64_t))
#define WARNING_STATES_BYTES_MAX (WARNING_STATES_MAX * WARNING_STATE_NUMBERS * 9)

struct warning_state warning_states_get(struct bytes states, unsigned kind);
/* Returns the states with that of one kind replaced. `states` may already be in `buffer`. */
struct bytes warning_states_set(struct bytes states, unsigned kind, struct warning_state state,
                                uint8_t buffer[static WARNING_STATES_BYTES_MAX]);
bool warning_states_valid(struct bytes states);

#endif
