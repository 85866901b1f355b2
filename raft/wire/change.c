#include "raft/wire/change.h"

#include <errno.h>

SCHEMA_CODEC(change, CHANGE_FIELDS)
SCHEMA_CODEC(change_response, CHANGE_RESPONSE_FIELDS)
SCHEMA_CODEC(change_member, CHANGE_MEMBER_FIELDS)

#define TEXT_ROW(name, number, text) [number] = (text),

const char *change_state_text(uint8_t state)
{
    static const char *const texts[] = {CHANGE_STATES(TEXT_ROW)};
    return state < ARRAY_LEN(texts) ? texts[state] : nullptr;
}

void change_encode(struct writer *out, const struct change *change)
{
    change_put(out, change);
}

int change_decode(struct bytes bytes, struct change *ret_change)
{
    struct reader in = reader_of(bytes);
    struct change change;
    change_get(&in, &change);
    if (!reader_done(&in) || change.kind < CHANGE_LIST || change.kind > CHANGE_UNDRAIN ||
        change.learner > 1 || !member_address_valid(change.address))
        return -EBADMSG;
    *ret_change = change;
    return 0;
}

void change_response_encode(struct writer *out, const struct change_response *response)
{
    change_response_put(out, response);
}

int change_response_decode(struct bytes bytes, struct change_response *ret_response)
{
    struct reader in = reader_of(bytes);
    struct change_response response;
    change_response_get(&in, &response);
    if (!reader_done(&in) || response.outcome < CHANGE_DONE || response.outcome > CHANGE_LATER)
        return -EBADMSG;
    *ret_response = response;
    return 0;
}

void change_member_encode(struct writer *out, const struct change_member *member)
{
    change_member_put(out, member);
}

struct change_member change_member_read(struct reader *in)
{
    struct change_member member;
    change_member_get(in, &member);
    return member;
}
