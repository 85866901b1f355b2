#include "raft/directory/protocol/rule.h"

#include <string.h>

#include "raft/base/siphash.h"
#include "raft/directory/protocol/document_private.h"
#include "raft/directory/protocol/fold.h"
#include "raft/directory/protocol/scope.h"

SCHEMA_FIELD_CODEC(role_rule, RULE_FIELDS)

/* --- attributes ------------------------------------------------------------------------------- */

static bool begins(struct bytes name, struct bytes prefix)
{
    return name.len >= prefix.len && document_same_name(bytes_of(name.at, prefix.len), prefix);
}

/* Returns the length of an attribute path without its ".sub" part. Dots before the last colon
 * belong to the URN, and are ignored. */
static size_t name_length(struct bytes attribute)
{
    size_t len = attribute.len;
    for (size_t i = len; i > 0 && attribute.at[i - 1] != ':'; i--)
        len = attribute.at[i - 1] == '.' ? i - 1 : len;
    return len;
}

bool rule_attribute_valid(struct bytes attribute)
{
    static const char *const core[] = {"roles.value", "entitlements.value", "userType", "title"};
    for (size_t i = 0; i < ARRAY_LEN(core); i++)
        if (document_same_name(attribute, bytes_of_text(core[i])))
            return true;
    if (attribute.len > RULE_ATTRIBUTE_BYTES_MAX || !begins(attribute, NAME_OF("urn:")) ||
        begins(attribute, NAME_OF("urn:ietf:params:scim:schemas:core:")))
        return false;
    size_t len = name_length(attribute), colons = 0;
    for (size_t i = 0; i < attribute.len; i++) {
        uint8_t c = attribute.at[i];
        if (c <= ' ' || c > '~' || strchr("\"\\[]()", c) != nullptr || (c == '.' && i > len))
            return false;
        colons += c == ':';
    }
    return colons > 1 && attribute.at[len - 1] != ':' && len + 1 != attribute.len;
}

unsigned rule_attributes_add(struct rule_attributes *attributes, struct bytes name)
{
    unsigned number = 0;
    while (number < attributes->count && !document_same_name(attributes->names[number], name))
        number++;
    if (number == attributes->count && number < RULES_ATTRIBUTES_MAX)
        attributes->names[attributes->count++] = name;
    return number;
}

struct rule_visitor {
    void (*visit)(void *context, struct bytes text);
    void *context;
    struct bytes sub;
};

/* Visits the strings in the JSON `value`. For an array, it visits every element. For an object, it
 * visits the field that `sub` names. If that field holds another object, it visits that object's
 * field "value". */
static void visit_value(const struct rule_visitor *visitor, struct bytes value, struct bytes sub)
{
    static uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer texts = writer_of(buffer, sizeof(buffer));
    struct json_member item;
    if (value.len <= 2)
        return;
    if (value.at[0] == '[')
        for (struct reader in = reader_of(value); document_next_item(&in, &item, &work_meter);)
            visit_value(visitor, item.value, sub);
    else if (value.at[0] == '{')
        visit_value(visitor, document_lookup(value, sub, &work_meter), NAME_OF("value"));
    else if (value.at[0] == '"' && document_same_name(sub, NAME_OF("value")))
        visitor->visit(visitor->context, document_text(value, &texts));
}

/* Finds an attribute whose name has colons. Each colon may be part of a JSON key, as in a URN, or
 * separate the keys of nested objects. For example, urn:x:team matches both {"urn:x:team":"a"} and
 * {"urn:x":{"team":"a"}}. */
static void visit_name(const struct rule_visitor *visitor, struct bytes object, struct bytes name)
{
    struct json_member item;
    for (struct reader in = reader_of(object); document_next_item(&in, &item, &work_meter);) {
        size_t len = item.key.len;
        if (document_same_name(name, item.key))
            visit_value(visitor, item.value, visitor->sub);
        else if (len < name.len && name.at[len] == ':' && item.value.at[0] == '{' &&
                 begins(name, item.key))
            visit_name(visitor, item.value, bytes_from(name, len + 1));
    }
}

void rule_visit_values(struct bytes document, struct bytes attribute,
                       void (*visit)(void *context, struct bytes text), void *context)
{
    size_t len = name_length(attribute);
    struct rule_visitor visitor = {
        visit, context, len < attribute.len ? bytes_from(attribute, len + 1) : NAME_OF("value")};
    if (document.len > 0)
        visit_name(&visitor, document, bytes_of(attribute.at, len));
}

/* --- lists ------------------------------------------------------------------------------------ */

bool rule_list_next(struct bytes *list, struct role_rule *ret_rule)
{
    if (list->len == 0)
        return false;
    struct reader in = reader_of(*list);
    struct role_rule rule = get_role_rule(&in);
    if (in.bad)
        return false;
    *list = bytes_of(in.at, reader_left(&in));
    *ret_rule = rule;
    return true;
}

static uint64_t condition_hash(unsigned attribute, struct bytes value)
{
    uint8_t buffer[FOLD_GROWTH * RULE_VALUE_BYTES_MAX];
    struct writer folded = writer_of(buffer, sizeof(buffer));
    fold_put(&folded, value);
    return siphash((struct siphash_key){attribute, 0}, writer_bytes(&folded));
}

/* Two rules with the same attribute and value are refused, so that each of a user's values matches
 * at most one rule. */
const char *rule_list_fault(struct bytes list, unsigned *position)
{
    struct rule_attributes attributes = {.count = 0};
    uint64_t hashes[RULES_MAX];
    size_t len = list.len;
    *position = 0;
    for (struct role_rule rule; rule_list_next(&list, &rule); ++*position) {
        if (*position == RULES_MAX)
            return "a directory has at most 256 rules";
        if (len - list.len > RULES_BYTES_MAX)
            return "the rules of a directory have at most 32768 bytes";
        if (!rule_attribute_valid(rule.attribute))
            return "`attribute` must be roles.value, entitlements.value, userType, title, or "
                   "an extension's URN, a colon and a name, with at most 255 bytes";
        if (rule.value.len == 0 || !json_utf8_fits(rule.value, RULE_VALUE_BYTES_MAX) ||
            !directory_text_is_plain(rule.value))
            return "`value` must be a string of 1 to 255 bytes without control characters";
        if (rule.roles.len == 0 || !role_list_valid(rule.roles))
            return "`roles` must be an array of 1 to 64 names of roles";
        unsigned number = rule_attributes_add(&attributes, rule.attribute);
        if (number == RULES_ATTRIBUTES_MAX)
            return "the rules of a directory read at most 4 attributes";
        hashes[*position] = condition_hash(number, rule.value);
        for (unsigned i = 0; i < *position; i++)
            if (hashes[i] == hashes[*position])
                return "an earlier rule has this attribute and value; give all roles in one rule";
    }
    return list.len == 0 ? nullptr : "the rule is cut short";
}

bool rule_list_valid(struct bytes list)
{
    unsigned position;
    return rule_list_fault(list, &position) == nullptr;
}

uint64_t rule_list_etag(struct bytes list)
{
    return list.len == 0 ? 1 : 2 + (siphash((struct siphash_key){0, 0}, list) >> 12);
}

void rule_list_json(struct writer *out, const char *member, struct bytes list)
{
    json_begin(out, member, '[');
    for (struct role_rule rule; rule_list_next(&list, &rule);) {
        json_begin(out, nullptr, '{');
        json_add_string(out, "attribute", rule.attribute);
        json_add_string(out, "value", rule.value);
        role_list_json(out, "roles", rule.roles);
        json_end(out, '}');
    }
    json_end(out, ']');
}
