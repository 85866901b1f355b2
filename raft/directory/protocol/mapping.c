#include "raft/directory/protocol/mapping.h"

#include <string.h>

#include "raft/base/siphash.h"
#include "raft/directory/protocol/document.h"

/* Returns the text between the quotes of a JSON string, cut to at most `max` bytes. The cut never
 * splits a UTF-8 character or an escape sequence. */
static struct bytes shown(struct bytes json, size_t max)
{
    if (!bytes_begin(json, "\""))
        return (struct bytes){0};
    const uint8_t *at = json.at + 1;
    size_t whole = 0;
    for (size_t i = 0; i <= json.len - 2 && i <= max;) {
        whole = (at[i] & 0xc0) != 0x80 ? i : whole;
        i += at[i] != '\\' ? 1 : at[i + 1] == 'u' ? 6 : 2;
    }
    return bytes_of(at, whole);
}

struct bytes mapping_show(struct bytes document, const char *member, size_t max)
{
    return shown(document_member(document, member), max);
}

void mapping_name_group(struct admin_mapping *mapping, struct bytes document, uint64_t format)
{
    mapping->group_name = shown(document_member(document, "displayName"), MAPPING_NAME_BYTES_MAX);
    if (format >= FORMAT_SUPPORT)
        mapping->group_key = shown(document_member(document, "externalId"), GROUP_KEY_BYTES_SHOWN);
}

static bool is_among(uint8_t byte, const char *set)
{
    return byte != 0 && strchr(set, byte) != nullptr;
}

bool mapping_text_valid(struct bytes text)
{
    struct reader in = reader_of(text);
    while (!in.bad && reader_left(&in) > 0) {
        uint8_t byte = get_u8(&in), escape = byte == '\\' ? get_u8(&in) : '/';
        if (byte < ' ' || byte == '"' || !is_among(escape, "\"\\/bfnrtu"))
            return false;
        for (unsigned digit = 0; escape == 'u' && digit < 4; digit++)
            if (!is_among(get_u8(&in), "0123456789abcdefABCDEF"))
                return false;
    }
    return !in.bad;
}

uint64_t mapping_etag(struct bytes roles)
{
    return roles.len == 0 ? 0 : 1 + (siphash((struct siphash_key){0, 0}, roles) >> 12);
}

bool mapping_conditions_hold(const struct condition *if_match,
                             const struct condition *if_none_match, struct bytes roles)
{
    if (roles.len == 0)
        return if_match->kind == CONDITION_NONE;
    return conditions_hold(if_match, if_none_match, mapping_etag(roles));
}
