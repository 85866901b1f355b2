#include "raft/directory/protocol/warning_state.h"

#include <criterion/criterion.h>
#include <string.h>

Test(warning_state, each_kind_keeps_its_own_state_and_none_takes_no_bytes)
{
    uint8_t buffer[WARNING_STATES_BYTES_MAX];
    struct bytes states = {0};
    struct warning_state state = {
        UINT64_MAX, {.amount = UINT64_MAX - 1, .detail = UINT64_MAX - 2}, UINT64_MAX - 3, 0};
    for (unsigned kind = 0; kind < WARNING_STATES_MAX; kind++) {
        cr_assert(warning_states_get(states, kind).since_ms == 0);
        state.announced_ms = UINT64_MAX - kind;
        states = warning_states_set(states, kind, state, buffer);
    }
    cr_assert(states.len == sizeof(buffer) && warning_states_valid(states));
    cr_assert(!warning_states_valid(bytes_of(states.at, states.len - 1)));
    for (unsigned kind = 0; kind < WARNING_STATES_MAX; kind++) {
        struct warning_state found = warning_states_get(states, kind);
        state.announced_ms = UINT64_MAX - kind;
        cr_assert(memcmp(&found, &state, sizeof(state)) == 0);
        states = warning_states_set(states, kind, (struct warning_state){0}, buffer);
    }
    cr_assert(states.len == 0);
}
