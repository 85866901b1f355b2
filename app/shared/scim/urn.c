#include "app/shared/scim/urn.h"

#include "app/shared/scim/quirks.h"
#include "raft/base/json.h"

#include <ctype.h>
#include <string.h>

/* Returns what follows the last colon, or the whole name. */
static struct bytes last_part(struct bytes name)
{
    const uint8_t *colon = name.len > 0 ? memrchr(name.at, ':', name.len) : NULL;
    return colon != NULL ? bytes_from(name, (size_t)(colon - name.at) + 1) : name;
}

static int initial(struct bytes part)
{
    return part.len > 0 ? part.at[0] : 0;
}

static bool ends_with(struct bytes urn, const char *end)
{
    return urn.len >= strlen(end) && bytes_begin(bytes_from(urn, urn.len - strlen(end)), end);
}

/* Returns true if the URN is known to end here, so that whatever follows is an attribute. Suffixes
 * are matched case-sensitively, because Okta's URNs continue after `:user` with `:custom`. */
static bool is_complete(struct bytes urn)
{
    return ends_with(urn, ":User") || ends_with(urn, ":Group") || ends_with(urn, ":user:custom") ||
           attribute_name_is(urn, URN_USER) || attribute_name_is(urn, URN_GROUP) ||
           attribute_name_is(urn, URN_ENTERPRISE);
}

struct bytes urn_of(struct bytes name)
{
    struct bytes last = last_part(name);
    if (last.len == name.len || !isalpha(name.at[0]) || !json_utf8_valid(name))
        return bytes_of(NULL, 0);
    struct bytes before = bytes_of(name.at, name.len - last.len - 1);
    if (isdigit(initial(last)) && last_part(before).len < before.len)
        return name;
    const uint8_t *dot = memchr(last.at, '.', last.len);
    struct bytes whole = dot != NULL ? bytes_of(name.at, (size_t)(dot - name.at)) : name;
    bool may_be_type = dot != NULL || isdigit(initial(last_part(before)));
    return may_be_type && is_complete(whole) && !is_complete(before) ? whole : before;
}

bool urn_is_whole(struct bytes name, bool is_path)
{
    struct bytes urn = urn_of(name), last = last_part(name);
    if (urn.len == name.len)
        return urn.len > 0;
    if (urn.len == 0 || is_complete(urn) || quirk_unquoted(name) < name.len)
        return false;
    /* A path usually names an attribute, so one that ends like `Type:name` or `a.b` is no URN. */
    return !is_path || (memchr(last.at, '.', last.len) == NULL &&
                        !(isupper(initial(last_part(urn))) && islower(initial(last))));
}

bool urn_ends_with_type(struct bytes urn)
{
    return attribute_name_is(last_part(urn), "User") || attribute_name_is(last_part(urn), "Group");
}
