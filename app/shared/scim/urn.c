/*
 * A name such as urn:acme:hr:badge does not show where its URN ends. Resources, paths, values and
 * filters all take the first of these rules that fits:
 *
 *  1. A name that goes on after a known URN, or after `:User`, `:Group` or `:user:custom` in that
 *     case, is that URN and an attribute (urn:acme:2.0:User:Group).
 *  2. A name that ends with a version, or with a version and `:User` or `:Group`, is a URN.
 *  3. A `path` that ends like `:Type:name` or `:name.sub` is split at its last colon.
 *  4. A `path` that continues an extension which the resource has is that URN and an attribute.
 *  5. A name whose value is an object is a URN.
 *  6. Any other name is split at its last colon.
 *
 * If a PATCH operation has no `path`, the keys of its `value` follow a stricter rule 4. The key A:b
 * means the attribute b of the stored extension A only if A already has b, or if A ends with
 * `:user` or `:group`.
 *
 * In the body of a POST or PUT, a name with only one colon, such as custom:team, is not split. If
 * the body has both {"URN:name":1} and {"URN":{"name":2}} for an unknown attribute, no key of an
 * unknown attribute is split.
 *
 * The attribute A:B:c may be stored in three forms: normal {"A:B":{"c":…}}, flat {"A:B:c":…} or
 * nested {"A":{"B":{"c":…}}}. Filters, `attributes` and `remove` find all three. A PATCH keeps the
 * stored form, with two exceptions. A nested simple value or list moves to the normal form when it
 * is replaced. A flat object becomes an element of the list c in the normal form, if that list
 * exists or the operation gives a list.
 */
#include "app/shared/scim/urn.h"

#include "app/shared/scim/quirks.h"
#include "raft/base/json.h"

#include <ctype.h>
#include <string.h>

/* Returns what follows the last colon, or the whole name. */
static struct bytes last_part(struct bytes name)
{
    const uint8_t *colon = name.len > 0 ? memrchr(name.at, ':', name.len) : nullptr;
    return colon != nullptr ? bytes_from(name, (size_t)(colon - name.at) + 1) : name;
}

static int initial(struct bytes part)
{
    return part.len > 0 ? part.at[0] : 0;
}

static bool ends_with(struct bytes urn, const char *end)
{
    return urn.len >= strlen(end) && bytes_begin(bytes_from(urn, urn.len - strlen(end)), end);
}

/* Returns true if the URN is known to end here, so that whatever follows is an attribute. The
 * suffix `:User` is matched case-sensitively. Otherwise Okta's URNs, which end with `:user:custom`,
 * would be cut after `:user`. */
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
        return bytes_of(nullptr, 0);
    struct bytes before = bytes_of(name.at, name.len - last.len - 1);
    if (isdigit(initial(last)) && last_part(before).len < before.len)
        return name;
    const uint8_t *dot = memchr(last.at, '.', last.len);
    struct bytes whole = dot != nullptr ? bytes_of(name.at, (size_t)(dot - name.at)) : name;
    bool may_be_type = dot != nullptr || isdigit(initial(last_part(before)));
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
    return !is_path || (memchr(last.at, '.', last.len) == nullptr &&
                        !(isupper(initial(last_part(urn))) && islower(initial(last))));
}

bool urn_ends_with_type(struct bytes urn)
{
    return attribute_name_is(last_part(urn), "User") || attribute_name_is(last_part(urn), "Group");
}
