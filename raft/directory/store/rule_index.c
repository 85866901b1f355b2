#include "raft/directory/store/rule_index.h"

#include "raft/directory/protocol/fold.h"
#include "raft/directory/protocol/key.h"

static_assert(32 + FOLD_GROWTH * RULE_VALUE_BYTES_MAX < MAP_KEY_MAX, "no rule has a cut key");
static_assert(RULES_MAX <= 256, "a position is one byte");

static struct writer directory_key(uint8_t buffer[MAP_KEY_MAX], uint64_t directory)
{
    struct writer key = writer_of(buffer, MAP_KEY_MAX);
    put_u8(&key, INDEX_RULES);
    key_put_number(&key, directory);
    return key;
}

static struct bytes rule_key(struct writer key, unsigned attribute, struct bytes value)
{
    put_u8(&key, (uint8_t)attribute);
    fold_put(&key, value);
    return writer_bytes(&key);
}

static void index_row(struct map *indexes, bool add, struct bytes key, const struct writer *value)
{
    (void)(add ? map_put(indexes, key, writer_bytes(value)) : map_delete(indexes, key));
}

void rule_index(struct map *indexes, bool add, const struct rules_row *row)
{
    uint8_t buffer[MAP_KEY_MAX], store[ADMIN_BYTES_MAX];
    struct writer key = directory_key(buffer, row->directory), value;
    struct rule_attributes attributes = {.count = 0};
    struct bytes list = row->list;
    struct role_rule rule;
    for (uint8_t position = 0; rule_list_next(&list, &rule); position++) {
        unsigned number = rule_attributes_add(&attributes, rule.attribute);
        value = writer_of(store, sizeof(store));
        put_u8(&value, position);
        put_role_rule(&value, rule);
        index_row(indexes, add, rule_key(key, number, rule.value), &value);
    }
    value = writer_of(store, sizeof(store));
    for (unsigned i = 0; i < attributes.count; i++)
        put_bytes(&value, attributes.names[i]);
    index_row(indexes, add, writer_bytes(&key), &value);
}

struct rule_attributes rule_index_attributes(const struct state_view *view, uint64_t directory)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = directory_key(buffer, directory);
    struct rule_attributes attributes = {.count = 0};
    struct bytes stored;
    if (map_get(&view->indexes, writer_bytes(&key), &stored))
        for (struct reader in = reader_of(stored); reader_left(&in) > 0;)
            attributes.names[attributes.count++] = get_bytes(&in);
    return attributes;
}

struct rule_search {
    const struct map *indexes;
    struct writer key;
    unsigned attribute;
    uint64_t found[RULES_MAX / 64]; /* Bit N is set if rule N matched, and is in `rules[N]`. */
    struct bytes *rules;
};

static void look_up(void *context, struct bytes text)
{
    struct rule_search *search = context;
    struct bytes stored;
    if (!map_get(search->indexes, rule_key(search->key, search->attribute, text), &stored))
        return;
    search->found[stored.at[0] / 64] |= UINT64_C(1) << stored.at[0] % 64;
    search->rules[stored.at[0]] = bytes_from(stored, 1);
}

struct bytes rule_index_match(const struct state_view *view, const struct user_row *user,
                              uint8_t buffer[static RULES_BYTES_MAX])
{
    uint8_t key[MAP_KEY_MAX];
    struct bytes rules[RULES_MAX];
    struct writer out = writer_of(buffer, RULES_BYTES_MAX);
    struct rule_attributes attributes = rule_index_attributes(view, user->directory);
    struct rule_search search = {&view->indexes, directory_key(key, user->directory),
                                 .rules = rules};
    for (; search.attribute < attributes.count; search.attribute++)
        rule_visit_values(user->document, attributes.names[search.attribute], look_up, &search);
    for (size_t word = 0; word < ARRAY_LEN(search.found); word++)
        for (uint64_t bits = search.found[word]; bits != 0; bits &= bits - 1)
            put_raw(&out, rules[64 * word + (size_t)__builtin_ctzll(bits)]);
    return writer_bytes(&out);
}
