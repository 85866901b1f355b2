#include "raft/directory/protocol/warning_state.h"

#include <string.h>

#include "raft/base/json.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/protocol/mapping.h"

union all_states {
    uint64_t numbers[WARNING_STATES_MAX * WARNING_STATE_NUMBERS];
    struct warning_state of[WARNING_STATES_MAX];
};

static bool unpack(struct bytes states, union all_states *all)
{
    struct reader in = reader_of(states);
    memset(all, 0, sizeof(*all));
    for (size_t i = 0; i < ARRAY_LEN(all->numbers) && reader_left(&in) > 0; i++)
        all->numbers[i] = key_get_number(&in);
    return reader_done(&in);
}

bool warning_states_valid(struct bytes states)
{
    union all_states all;
    return unpack(states, &all);
}

static bool is_empty_at(struct bytes states, size_t offset)
{
    static const uint8_t empty[WARNING_STATE_NUMBERS] = {0};
    return states.len - offset >= sizeof(empty) &&
           memcmp(states.at + offset, empty, sizeof(empty)) == 0;
}

/* Returns the offset after the state at `offset`. Most states are empty, and take a single step. */
static size_t skip_state(struct bytes states, size_t offset)
{
    if (is_empty_at(states, offset))
        return offset + WARNING_STATE_NUMBERS;
    for (size_t i = 0; i < WARNING_STATE_NUMBERS && offset < states.len; i++)
        offset += 1u + states.at[offset];
    return offset;
}

/* Decodes only the wanted state, because every write of a user reads several. */
struct warning_state warning_states_get(struct bytes states, unsigned kind)
{
    union {
        uint64_t numbers[WARNING_STATE_NUMBERS];
        struct warning_state state;
    } one = {{0}};
    size_t offset = 0;
    for (; kind > 0 && offset < states.len; kind--)
        offset = skip_state(states, offset);
    if (offset >= states.len || is_empty_at(states, offset))
        return one.state;
    struct reader in = reader_of(bytes_from(states, offset));
    for (size_t i = 0; i < WARNING_STATE_NUMBERS && reader_left(&in) > 0; i++)
        one.numbers[i] = key_get_number(&in);
    return one.state;
}

struct bytes warning_states_set(struct bytes states, unsigned kind, struct warning_state state,
                                uint8_t buffer[static WARNING_STATES_BYTES_MAX])
{
    union all_states all;
    struct writer out = writer_of(buffer, WARNING_STATES_BYTES_MAX);
    size_t count = ARRAY_LEN(all.numbers);
    (void)unpack(states, &all);
    all.of[kind] = state;
    while (count > 0 && all.numbers[count - 1] == 0)
        count--;
    for (size_t i = 0; i < count; i++)
        key_put_number(&out, all.numbers[i]);
    return writer_bytes(&out);
}

struct bytes warning_replacement_pack(struct warning_replacement replacement,
                                      uint8_t buffer[static WARNING_REPLACEMENT_BYTES_MAX])
{
    struct writer out = writer_of(buffer, WARNING_REPLACEMENT_BYTES_MAX);
    if (replacement.round != 0) {
        put_u64(&out, replacement.round);
        put_bytes(&out, replacement.roles);
        put_bytes(&out, replacement.group_name);
    }
    assert(!out.bad);
    return writer_bytes(&out);
}

struct warning_replacement warning_replacement_get(struct bytes packed)
{
    struct reader in = reader_of(packed);
    struct warning_replacement replacement = {.round = get_u64(&in)};
    replacement.roles = get_bytes(&in);
    replacement.group_name = get_bytes(&in);
    return reader_done(&in) ? replacement : (struct warning_replacement){0};
}

bool warning_replacement_valid(struct bytes packed)
{
    struct warning_replacement replacement = warning_replacement_get(packed);
    return (replacement.round != 0 || packed.len == 0) && role_list_valid(replacement.roles) &&
           mapping_text_valid(replacement.group_name) && json_utf8_valid(replacement.group_name);
}
