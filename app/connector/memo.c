#include "app/connector/memo.h"

#include "raft/base/siphash.h"

#define DIGITS 16u

static_assert((1 + MEMO_HIDDEN_MAX) * DIGITS == MEMO_BYTES_MAX, "the hashes fill the memo");

static uint64_t hash_text(uint64_t seed, const char *text)
{
    return siphash((struct siphash_key){seed, 0}, bytes_of_text(text));
}

static bool has_hidden(const struct memo_hashes *hashes, uint64_t hash)
{
    for (uint32_t i = 0; i < hashes->count; i++) {
        if (hashes->hidden[i] == hash)
            return true;
    }
    return false;
}

static void add_hidden(struct memo_hashes *hashes, uint64_t hash)
{
    if (hashes->count < MEMO_HIDDEN_MAX && !has_hidden(hashes, hash))
        hashes->hidden[hashes->count++] = hash;
}

void memo_add_scope(struct source_memo *memo, const char *setting, const char *value)
{
    memo->seen.scope += hash_text(hash_text(0, setting), value);
}

bool memo_note_hidden(struct source_memo *memo, const char *name)
{
    uint64_t hash = hash_text(0, name);
    add_hidden(&memo->seen, hash);
    return has_hidden(&memo->stored, hash);
}

static const struct memo_group *find_group(const struct memo_hashes *hashes, uint64_t name)
{
    for (uint32_t i = 0; i < hashes->groups; i++) {
        if (hashes->group[i].name == name)
            return &hashes->group[i];
    }
    return nullptr;
}

static void add_group(struct memo_hashes *hashes, struct memo_group group)
{
    if (hashes->groups < MEMO_GROUPS_MAX && find_group(hashes, group.name) == nullptr)
        hashes->group[hashes->groups++] = group;
}

void memo_note_group(struct source_memo *memo, const char *name, const char *key)
{
    add_group(&memo->seen, (struct memo_group){hash_text(0, name), hash_text(0, key)});
}

bool memo_keep_group(struct source_memo *memo, const char *name)
{
    const struct memo_group *stored = find_group(&memo->stored, hash_text(0, name));
    if (stored != nullptr)
        add_group(&memo->seen, *stored);
    return stored != nullptr;
}

bool memo_is_group(const struct source_memo *memo, const char *name, const char *key)
{
    const struct memo_group *stored = find_group(&memo->stored, hash_text(0, name));
    return stored != nullptr && stored->key == hash_text(0, key);
}

void memo_init(struct source_memo *memo, struct bytes text)
{
    uint64_t hash[MEMO_BYTES_MAX / DIGITS] = {0};
    bool valid = text.len % DIGITS == 0 && text.len <= MEMO_BYTES_MAX;
    for (size_t i = 0; valid && i < text.len; i++) {
        unsigned c = text.at[i];
        valid = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
        hash[i / DIGITS] = hash[i / DIGITS] << 4 | (c <= '9' ? c - '0' : c - 'a' + 10);
    }
    *memo = (struct source_memo){.stored.scope = valid ? hash[0] : UINT64_MAX};
    if (!valid)
        return;

    size_t count = text.len / DIGITS, at = 1;
    for (; at < count && hash[at] != 0; at++)
        add_hidden(&memo->stored, hash[at]);
    for (at++; at + 1 < count; at += 2)
        add_group(&memo->stored, (struct memo_group){hash[at], hash[at + 1]});
}

bool memo_has_other_scope(const struct source_memo *memo)
{
    return memo->stored.scope != 0 && memo->stored.scope != memo->seen.scope;
}

uint64_t memo_hash_unapproved(const struct source_memo *memo)
{
    uint64_t sum = memo_has_other_scope(memo) ? memo->seen.scope : 0;
    for (uint32_t i = 0; i < memo->seen.count; i++)
        sum += has_hidden(&memo->stored, memo->seen.hidden[i]) ? 0 : memo->seen.hidden[i];
    return sum;
}

void memo_put(struct writer *out, const struct source_memo *memo, bool approved)
{
    struct memo_hashes next = approved ? memo->seen : (struct memo_hashes){0};
    for (uint32_t i = 0; i < memo->stored.count; i++) {
        if (!memo->saw_all_hidden || has_hidden(&memo->seen, memo->stored.hidden[i]))
            add_hidden(&next, memo->stored.hidden[i]);
    }
    put_hex(out, memo->seen.scope, DIGITS);
    for (uint32_t i = 0; i < next.count; i++)
        put_hex(out, next.hidden[i], DIGITS);

    /*
     * Groups get the space that the hidden containers leave in the memo. A separator takes the
     * space of one hash, and each group takes two hashes.
     */
    uint32_t room = next.count < MEMO_HIDDEN_MAX ? (MEMO_HIDDEN_MAX - next.count - 1) / 2 : 0;
    for (uint32_t i = 0; i < memo->seen.groups && i < room; i++) {
        if (i == 0)
            put_hex(out, 0, DIGITS);
        put_hex(out, memo->seen.group[i].name, DIGITS);
        put_hex(out, memo->seen.group[i].key, DIGITS);
    }
}
