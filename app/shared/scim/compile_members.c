/* Combines a request's operations on a group's members into one list of additions and removals, in
 * the encoding of resource.h. */
#include "app/shared/scim/compile_private.h"
#include "app/shared/scim/quirks.h"

#include <stdlib.h>

struct listed_member {
    uint64_t ref;
    uint32_t order;
    bool remove;
};

bool compile_is_members(const struct compiler *c, const struct scim_path *path)
{
    return c->type == ITEM_GROUP && path->extension.len == 0 &&
           attribute_name_is(path->name, "members");
}

bool compile_is_reserved(const struct scim_path *path)
{
    return path->attribute == nullptr && path->extension.len == 0 &&
           (attribute_name_is(path->name, "members") || attribute_name_is(path->name, "groups"));
}

static bool list_member(struct compiler *c, struct bytes id, bool remove)
{
    struct member_list *list = &c->members;
    uint64_t ref = ref_read(id);
    if (++list->seen > RESOURCE_MEMBERS_MAX)
        return compile_exceed(c, "the request", RESOURCE_MEMBERS_MAX, "members");
    if (ref == 0) {
        list->skipped += !remove;
        return true;
    }
    if (list->count == list->capacity) {
        uint32_t capacity = list->capacity > 0 ? 2 * list->capacity : 16;
        struct listed_member *grown = realloc(list->at, capacity * sizeof(*grown));
        if (grown == nullptr)
            return compile_lack_memory(c);
        list->at = grown;
        list->capacity = capacity;
    }
    list->at[list->count++] = (struct listed_member){ref, list->seen, remove};
    return true;
}

static bool list_id(struct compiler *c, struct bytes id, bool remove)
{
    uint8_t *mark = c->texts.at;
    bool listed = list_member(c, compile_word(c, id), remove);
    c->texts.at = mark;
    return listed;
}

/* Records one element of `members`. Only its `value` is read, because that id determines `type`,
 * `$ref` and `display`. */
static bool list_element(struct compiler *c, struct bytes element, bool remove)
{
    static const char *const names[] = {"value"};
    struct bytes id;
    if (compile_is_empty(element))
        return compile_charge(c, COMPILE_VALUE_COST);
    if (quirk_is_text(element)) {
        c->members.has_bare = true;
        return list_id(c, element, remove);
    }
    if (element.at[0] != '{')
        return compile_refuse(c, "invalidValue",
                              "an element of `members` must be an object or an id, not %s",
                              json_kind(element));
    if (!compile_pick(c, element, names, 1, &id))
        return false;
    if (!quirk_is_text(id))
        return compile_refuse(c, "invalidValue", "`members.value` must be a string, but is %s",
                              id.len == 0 ? "missing" : json_kind(id));
    return list_id(c, id, remove);
}

static void list_value(struct compiler *c, struct bytes value, bool remove)
{
    /* Salesforce's manual wraps the list as {"members":[…]} (pond/scimitar#43). */
    static const char *const names[] = {"value", "members"};
    struct bytes element, found[ARRAY_LEN(names)];
    if (!compile_pick(c, value, names, ARRAY_LEN(names), found))
        return;
    if (found[0].len == 0 && found[1].len > 0)
        value = found[1];
    struct reader in = reader_of(value);
    if (value.at[0] == 'n' || quirk_lone_element(value))
        list_element(c, value, remove);
    else if (!json_open_array(&in))
        compile_refuse(c, "invalidValue", "`members` must be an array, not %s", json_kind(value));
    else
        while (json_next_element(&in, &element) && list_element(c, element, remove))
            continue;
}

/* Records each id in a filter such as `value eq "7" or value eq "8"` as added or removed. */
static void list_filters(struct compiler *c, struct bytes filters, bool remove)
{
    for (struct reader in = reader_of(filters); !c->failed && reader_left(&in) > 0;) {
        struct filter_node node = get_filter_node(&in);
        assert(!in.bad);
        if (node.kind == FILTER_OR)
            list_filters(c, node.operand, remove);
        else if (node.kind == FILTER_EQ && attribute_name_is(node.name, "value"))
            list_member(c, node.operand, remove);
        else
            compile_refuse(c, "invalidFilter",
                           "`members` can only be filtered by `value eq`, joined by `or`");
    }
}

void compile_members(struct compiler *c, enum patch_verb verb, const struct scim_path *path,
                     struct bytes value)
{
    struct member_list *list = &c->members;
    uint32_t count = list->count;
    if (path->sub.len > 0) {
        compile_refuse(c, "mutability", "`members.%.*s` is immutable; add or remove the member",
                       QUOTED(path->sub));
    } else if (quirk_adds_filtered(verb, path->filter, value)) {
        list_filters(c, path->filter, false);
        return;
    } else if (path->filter.len > 0) {
        list_filters(c, path->filter, true);
        if (verb == PATCH_REPLACE && list->count == count)
            compile_refuse(c, "noTarget", "the filter on `members` names no user or group");
        if (verb == PATCH_ADD)
            list->count = count;
    } else if (verb == PATCH_REMOVE && quirk_removes_listed(path->attribute, value)) {
        list_value(c, value, true);
    } else if (verb != PATCH_ADD) {
        list->replaces = true;
        list->count = list->skipped = 0;
    }
    if (verb == PATCH_REMOVE || c->failed)
        return;
    count = list->count;
    list->has_bare = false;
    list_value(c, value, false);
    /* A new member list that has plain strings but no valid id, such as ["1,2"], is refused,
     * because applying it would empty the group. */
    if ((verb == PATCH_REPLACE || c->position == 0) && list->has_bare && list->count == count)
        compile_refuse(c, "invalidValue", "`members` has only strings that are no ids");
}

void compile_groups(struct compiler *c, struct bytes value)
{
    struct reader in = reader_of(value);
    bool is_array = json_open_array(&in);
    for (bool more = !is_array || json_next_element(&in, &value);
         more && c->members.seen < COMPILE_GROUPS_MAX;
         more = is_array && json_next_element(&in, &value)) {
        struct reader object = reader_of(value);
        struct json_member member;
        for (bool open = json_open_object(&object); open && json_next_member(&object, &member);)
            if (attribute_name_is(member.key, "\"value\""))
                value = member.value;
        if (compile_is_empty(value) || bytes_equal(value, bytes_of_text("\"\"")))
            c->members.seen++;
        else
            list_id(c, value, false);
    }
}

static int compare_members(const void *left, const void *right)
{
    const struct listed_member *a = left, *b = right;
    if (a->ref != b->ref)
        return a->ref < b->ref ? -1 : 1;
    return (a->order > b->order) - (a->order < b->order);
}

void compile_members_put(struct member_list *members, struct writer *out)
{
    uint64_t previous = 0;
    if (members->count > 0)
        qsort(members->at, members->count, sizeof(*members->at), compare_members);
    if (members->count > 0 || members->replaces)
        put_u8(out, members->replaces ? MEMBERS_REPLACE : MEMBERS_AMEND);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct listed_member *member = &members->at[i];
        /* The last operation on a member decides. */
        if (i + 1 < members->count && member[1].ref == member->ref)
            continue;
        if (!member->remove || !members->replaces)
            member_change_put(out, &previous, (struct member_change){member->ref, member->remove});
    }
}
