/*
 * The identity of the elements of a multi-valued attribute (RFC 7643 §2.4). Two elements are the
 * same if they have the same `value` and the same `type`. A missing `type` matches any. From data
 * format 6 on, their fields outside the schema, called extras, must be equal too. Elements are
 * compared by 64-bit hashes, in a static hash table that is reset for each array.
 *
 * Values are compared without regard to case, except in `photos` and `x509Certificates`. In an
 * attribute outside the schemas, `value` identifies an element only if its other fields are among
 * `type`, `display`, `primary` and `$ref`. Adding an element that is there keeps the stored
 * spelling of `value` and `type`.
 */
#include "raft/base/siphash.h"
#include "raft/directory/protocol/document_private.h"
#include "raft/directory/protocol/fold.h"

#include <string.h>

#define SLOTS_MAX (4 * ELEMENTS_MAX)

/* A key of the hash table combines the hashes of an element's `value` and `type`. An element
 * without a `type` matches every type, so it must also be possible to search by `value` alone. Such
 * keys have one of these constants in place of the type's hash. ANY_TYPE: the entry matches this
 * value with every type. SOME_TYPE: the value was listed with at least one type. */
enum { ANY_TYPE = 1, SOME_TYPE };

static struct {
    size_t size;              /* a power of two */
    uint64_t keys[SLOTS_MAX]; /* 0: the slot is free */
    uint16_t numbers[SLOTS_MAX];
    bool has_type[ELEMENTS_MAX]; /* indexed by an element's number */
} table;

static bool is_among(struct bytes name, const char *const *names)
{
    while (*names != nullptr && !document_same_name(name, bytes_of_text(*names)))
        names++;
    return *names != nullptr;
}

enum element_rule element_rule_of(struct bytes extension, struct bytes name)
{
    static const char *const exact[] = {"photos", "x509Certificates", nullptr};
    static const char *const caseless[] = {"emails",       "phoneNumbers", "ims",
                                           "entitlements", "roles",        nullptr};
    return extension.len > 0          ? ELEMENTS_CUSTOM
           : is_among(name, exact)    ? ELEMENTS_EXACT
           : is_among(name, caseless) ? ELEMENTS_CASELESS
                                      : ELEMENTS_CUSTOM;
}

/* Hashes a JSON string, or the digits of a number. Returns 0 for any other value. */
static uint64_t hash_of(struct bytes json, bool folds, uint64_t *work)
{
    static uint8_t plain[RESOURCE_DOCUMENT_BYTES_MAX], folded[FOLD_GROWTH * sizeof(plain)];
    struct writer texts = writer_of(plain, sizeof(plain)), out = writer_of(folded, sizeof(folded));
    if (json.len == 0 || json.len > sizeof(plain) || json.at[0] > '9')
        return 0;
    struct bytes text = json.at[0] == '"' ? document_text(json, &texts) : json;
    *work += 20 + 3 * text.len;
    for (size_t i = 0; folds && i < text.len; i++)
        *work += text.at[i] >= 0x80 ? 100 : 0;
    if (folds)
        fold_put(&out, text);
    return siphash((struct siphash_key){0}, folds ? writer_bytes(&out) : text) | UINT64_C(1) << 63;
}

/* Hashes a field or an array element, ignoring the order of fields and the case of their names. */
static uint64_t hash_of_item(struct json_member item, uint64_t *work)
{
    bool is_array = item.value.at[0] == '[', has_items = is_array || item.value.at[0] == '{';
    uint64_t sum = 0;
    struct json_member inner = {0};
    for (struct reader in = reader_of(item.value);
         has_items && document_next_item(&in, &inner, work);)
        sum = sum * (is_array ? 31 : 1) + hash_of_item(inner, work);
    uint64_t name = 0;
    for (size_t i = 0; i < item.key.len; i++)
        name = name * 257 +
               (item.key.at[i] | (item.key.at[i] >= 'A' && item.key.at[i] <= 'Z' ? 0x20u : 0));
    *work += 20 + item.key.len + item.value.len;
    return siphash((struct siphash_key){name, sum},
                   bytes_of(item.value.at, has_items ? 1 : item.value.len));
}

bool element_is_described_by(struct bytes name)
{
    static const char *const usual[] = {"display", "primary", "$ref", nullptr};
    return is_among(name, usual);
}

struct element_id element_id_of(enum element_rule rule, enum patch_rules rules,
                                struct bytes element, uint64_t *work)
{
    uint64_t extras = 0;
    struct bytes value = element.at[0] != '{' ? element : (struct bytes){0}, type = {0};
    struct json_member member;
    for (struct reader in = reader_of(element);
         element.at[0] == '{' && document_next_item(&in, &member, work);) {
        if (document_same_name(member.key, NAME_OF("value")))
            value = member.value;
        else if (document_same_name(member.key, NAME_OF("type")))
            type = member.value;
        else if (rule == ELEMENTS_CUSTOM && !element_is_described_by(member.key))
            return (struct element_id){0};
        else if (rules >= PATCH_RULES_6 && !element_is_described_by(member.key))
            extras ^= hash_of_item(member, work) >> 1;
    }
    uint64_t hash = hash_of(value, rule != ELEMENTS_EXACT, work);
    return (struct element_id){hash != 0 ? hash ^ extras : 0, hash_of(type, true, work), extras};
}

/* --- the table -------------------------------------------------------------------------------- */

void elements_begin(size_t bytes, uint64_t *work)
{
    for (table.size = 16; table.size < bytes && table.size < SLOTS_MAX;)
        table.size *= 2;
    memset(table.keys, 0, table.size * sizeof(*table.keys));
    *work += table.size / 4;
}

/* Looks up the hashes of a value and a type, and returns the element number stored for them. If
 * they are absent, it inserts and returns `number`. Pass ELEMENTS_MAX to look up without
 * inserting. */
static size_t find(uint64_t value, uint64_t type, size_t number, uint64_t *work)
{
    uint64_t key = (value ^ type * UINT64_C(0x9e3779b97f4a7c15)) | UINT64_C(1) << 63;
    size_t slot = key & (table.size - 1);
    for (; table.keys[slot] != 0; slot = (slot + 1) & (table.size - 1), *work += 2)
        if (table.keys[slot] == key)
            return table.numbers[slot];
    if (number < ELEMENTS_MAX) {
        table.keys[slot] = key;
        table.numbers[slot] = (uint16_t)number;
    }
    return number;
}

size_t elements_first_like(struct element_id id, size_t number, uint64_t *work)
{
    assert(number < ELEMENTS_MAX);
    table.has_type[number] = false;
    size_t first = find(id.value, ANY_TYPE, number, work);
    if (id.type == 0)
        return first;
    first = find(id.value, id.type, table.has_type[first] ? number : first, work);
    table.has_type[first] = true;
    return first;
}

void elements_list(struct element_id id, uint64_t *work)
{
    (void)find(id.value, id.type != 0 ? id.type : ANY_TYPE, 0, work);
    if (id.type != 0)
        (void)find(id.value, SOME_TYPE, 0, work);
}

bool elements_is_listed(struct element_id id, uint64_t *work)
{
    return find(id.value, ANY_TYPE, ELEMENTS_MAX, work) == 0 ||
           find(id.value, id.type != 0 ? id.type : SOME_TYPE, ELEMENTS_MAX, work) == 0;
}
