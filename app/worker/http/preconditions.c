#include "app/worker/http/preconditions.h"

#include "raft/base/json.h"

#include <errno.h>
#include <string.h>

static const char *after_blanks(const char *at)
{
    return at + strspn(at, " \t");
}

/* Reads one tag, and adds it to `tags` if it is an index in decimal, as it is written in ETag.
 * Returns the text after it, or nullptr if there is no tag. */
static const char *read_tag(const char *at, bool weakly, struct writer *tags)
{
    bool weak = strncmp(at, "W/", 2) == 0;
    const char *quote = weak ? at + 2 : at, *end = quote + 1;
    if (*quote != '"')
        return nullptr;
    while ((uint8_t)*end > ' ' && *end != '"' && *end != 0x7f)
        end++;
    struct reader opaque = reader_of(bytes_of(quote + 1, (size_t)(end - quote - 1)));
    uint64_t index = json_get_u64(&opaque);
    if (reader_left(&opaque) > 0 && *opaque.at == '-') { /* Only reading.c compares the digest. */
        (void)get_u8(&opaque);
        (void)get_hex(&opaque, 16);
    }
    if (reader_done(&opaque) && (weakly || !weak))
        put_u64(tags, index);
    return *end == '"' ? after_blanks(end + 1) : nullptr;
}

/* A line of a list; empty elements are allowed (RFC 9110 §5.6.1.2). */
static bool read_line(const char *at, bool weakly, struct writer *tags)
{
    for (at += strspn(at, " \t,"); *at != '\0'; at += strspn(at, " \t,")) {
        at = read_tag(at, weakly, tags);
        if (at == nullptr || (*at != ',' && *at != '\0'))
            return false;
    }
    return true;
}

static bool is_any(const struct request_lines *lines)
{
    const char *at = after_blanks(lines->line[0]);
    return lines->count == 1 && *at == '*' && *after_blanks(at + 1) == '\0';
}

/* -EBADMSG: no list of tags; -E2BIG: too many. */
static int read_condition(const struct request_lines *lines, bool weakly, uint8_t *store,
                          struct condition *ret_condition)
{
    *ret_condition = (struct condition){.kind = CONDITION_NONE};
    if (lines->count == 0)
        return 0;
    if (is_any(lines)) {
        ret_condition->kind = CONDITION_ANY;
        return 0;
    }
    struct writer tags = writer_of(store, CONDITION_BYTES_MAX);
    for (uint32_t i = 0; i < lines->count; i++)
        if (!read_line(lines->line[i], weakly, &tags))
            return -EBADMSG;
    *ret_condition = (struct condition){.kind = CONDITION_LIST, .tags = writer_bytes(&tags)};
    return tags.bad ? -E2BIG : 0;
}

const char *preconditions_read(const struct request *request,
                               uint8_t store[static PRECONDITIONS_BYTES],
                               struct preconditions *ret_conditions)
{
    int match =
        read_condition(&request->if_match, request->route.scim, store, &ret_conditions->if_match);
    int none_match = read_condition(&request->if_none_match, true, store + CONDITION_BYTES_MAX,
                                    &ret_conditions->if_none_match);
    if (match == -EBADMSG)
        return "`If-Match` must be `*` or a list of entity tags in double quotes";
    if (none_match == -EBADMSG)
        return "`If-None-Match` must be `*` or a list of entity tags in double quotes";
    if (match != 0 || none_match != 0)
        return "`If-Match` and `If-None-Match` may have at most 64 entity tags each";
    return nullptr;
}
