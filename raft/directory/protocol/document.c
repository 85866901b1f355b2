#include "raft/directory/protocol/document_private.h"

#include "raft/base/siphash.h"
#include "raft/base/work.h"
#include "raft/directory/protocol/user.h"

#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

static bool is_opening(uint8_t byte)
{
    return byte == '{' || byte == '[';
}

static bool is_closing(uint8_t byte)
{
    return byte == '}' || byte == ']';
}

/* Returns true if json_put_string would write the escape that begins at this backslash. */
static bool is_usual_escape(const uint8_t *at)
{
    if (at[1] != 'u')
        return at[1] != '/';
    if (memcmp(at + 2, "000", 3) == 0)
        return at[5] <= '7' || at[5] == 'b' || at[5] >= 'e';
    return memcmp(at + 2, "001", 3) == 0 && (at[5] <= '9' || at[5] >= 'a');
}

/* Returns the first quote at or after `at`. With SSE2 the search is inlined, because a call of
 * memchr costs more than scanning a typical short string. */
static inline const uint8_t *next_quote(const uint8_t *at, const uint8_t *end)
{
#ifdef __SSE2__
    for (; end - at >= 16; at += 16) {
        __m128i block = _mm_loadu_si128((const void *)at);
        int quotes = _mm_movemask_epi8(_mm_cmpeq_epi8(block, _mm_set1_epi8('"')));
        if (quotes != 0)
            return at + __builtin_ctz((unsigned)quotes);
    }
    while (at < end && *at != '"')
        at++;
#else
    at = memchr(at, '"', (size_t)(end - at));
#endif
    assert(at != nullptr && at < end);
    return at;
}

/* Returns the closing quote of the string that begins at `at`. */
static inline const uint8_t *closing_quote(const uint8_t *at, const uint8_t *end, uint64_t *work)
{
    for (;;) {
        at = next_quote(at + 1, end);
        size_t backslashes = 0;
        while (*(at - backslashes - 1) == '\\')
            backslashes++;
        *work += 5 + backslashes;
        if (backslashes % 2 == 0)
            return at;
    }
}

bool document_value_valid(struct bytes json)
{
    struct json_error error;
    if (json_check(json, &error) != 0)
        return false;
    const uint8_t *end = json.at + json.len;
    for (const uint8_t *at = json.at; (at = memchr(at, '\\', (size_t)(end - at))) != nullptr;
         at += 2)
        if (!is_usual_escape(at))
            return false;
    unsigned depth = 0;
    work_meter += 4 * json.len;
    for (const uint8_t *at = json.at; at < end; at++) {
        if (*at == '"')
            at = closing_quote(at, end, &work_meter);
        else if (*at <= ' ' || (is_opening(*at) && ++depth > RESOURCE_DEPTH_MAX))
            return false;
        else if (is_closing(*at))
            depth--;
    }
    return true;
}

bool document_valid(struct bytes json)
{
    return json.len <= RESOURCE_DOCUMENT_BYTES_MAX && document_value_valid(json) &&
           json.at[0] == '{';
}

struct bytes document_first_value(struct bytes json, uint64_t *work)
{
    const uint8_t *at = json.at, *end = json.at + json.len;
    uint64_t cost = 4;
    unsigned depth = 0;
    do {
        if (*at == '"')
            at = closing_quote(at, end, &cost);
        else if (is_opening(*at))
            depth++;
        else if (is_closing(*at))
            depth--;
        at++;
        cost += 2;
    } while (at < end && (depth > 0 || !(*at == ',' || *at == ':' || is_closing(*at))));
    *work += cost + (size_t)(at - json.at) / 32;
    return (struct bytes){json.at, (size_t)(at - json.at)};
}

/* A faster document_first_value for strings. It must count exactly the same work, because a PATCH
 * is refused above PATCH_WORK_MAX, and nodes of all releases must refuse the same ones. */
static inline struct bytes first_string(struct bytes json, uint64_t *work)
{
    size_t len = (size_t)(closing_quote(json.at, json.at + json.len, work) + 1 - json.at);
    *work += 4 + 2 + len / 32;
    return (struct bytes){json.at, len};
}

/* Reads a bracket, comma or colon, and the value after it. */
static inline struct bytes take_value(struct reader *in, uint64_t *work)
{
    struct bytes rest = {in->at + 1, (size_t)(in->end - in->at - 1)};
    struct bytes value =
        *rest.at == '"' ? first_string(rest, work) : document_first_value(rest, work);
    in->at = value.at + value.len;
    return value;
}

static bool has_item(const struct reader *in)
{
    return !is_closing(in->at[0]) && !is_closing(in->at[1]);
}

bool document_next_item(struct reader *in, struct json_member *ret_item, uint64_t *work)
{
    if (!has_item(in))
        return false;
    struct bytes first = take_value(in, work);
    if (*in->at == ':')
        *ret_item = (struct json_member){{first.at + 1, first.len - 2}, take_value(in, work)};
    else
        *ret_item = (struct json_member){.value = first};
    return true;
}

bool document_same_name(struct bytes a, struct bytes b)
{
    if (a.len != b.len || (a.len > 0 && (a.at[0] | 0x20) != (b.at[0] | 0x20)))
        return false;
    return bytes_equal(a, b) || user_text_compare(a, b) == 0;
}

[[gnu::flatten]] size_t document_find(struct bytes json, struct bytes name, uint64_t *work)
{
    struct reader in = {.at = json.at, .end = json.at + json.len};
    while (has_item(&in)) {
        struct bytes key = take_value(&in, work);
        *work += key.len - 2 == name.len ? name.len : 0;
        if (document_same_name((struct bytes){key.at + 1, key.len - 2}, name))
            return (size_t)(key.at - json.at);
        (void)take_value(&in, work);
    }
    return in.at == json.at ? 1 : (size_t)(in.at - json.at);
}

struct bytes document_lookup(struct bytes json, struct bytes name, uint64_t *work)
{
    if (json.len == 0 || json.at[0] != '{')
        return (struct bytes){0};
    size_t offset = document_find(json, name, work);
    if (json.at[offset] == '}')
        return (struct bytes){0};
    return document_first_value(bytes_from(json, offset + name.len + 3), work);
}

struct bytes document_member(struct bytes json, const char *name)
{
    return document_lookup(json, bytes_of_text(name), &work_meter);
}

[[gnu::flatten]] struct bytes document_put_only(struct writer *out, struct bytes json,
                                                const struct bytes *names, unsigned count)
{
    const uint8_t *start = out->at;
    unsigned all = (1u << count) - 1, found = 0;
    uint64_t work = 0;
    put_u8(out, '{');
    for (struct reader in = reader_of(json); found != all && has_item(&in);) {
        struct bytes key = take_value(&in, &work);
        (void)take_value(&in, &work);
        for (unsigned i = 0; i < count; i++) {
            if (key.len - 2 != names[i].len || (found & 1u << i) != 0 ||
                !document_same_name(bytes_of(key.at + 1, key.len - 2), names[i]))
                continue;
            if (found != 0)
                put_u8(out, ',');
            put_raw(out, bytes_of(key.at, (size_t)(in.at - key.at)));
            found |= 1u << i;
        }
    }
    put_u8(out, '}');
    work_meter += work;
    return writer_since(out, start);
}

bool document_next_element(struct reader *in, struct bytes json, struct bytes *ret_element)
{
    if (in->at == in->end || (json.at[0] == '[' && !has_item(in)))
        return false;
    *ret_element = json.at[0] == '[' ? take_value(in, &work_meter) : get_raw(in, json.len);
    return true;
}

struct bytes document_text(struct bytes json, struct writer *texts)
{
    if (json.len == 0 || json.at[0] != '"')
        return (struct bytes){0};
    if (memchr(json.at, '\\', json.len) == nullptr)
        return bytes_of(json.at + 1, json.len - 2);
    struct reader in = reader_of(json);
    const uint8_t *start = texts->at;
    work_meter += 4 * json.len;
    json_get_string(&in, texts);
    return bytes_of(start, in.bad ? 0 : (size_t)(texts->at - start));
}

/* Hashes the next value in one pass. The hashes of an object's fields are summed, so that their
 * order does not matter. */
static uint64_t hash_next(struct reader *in, uint64_t seed)
{
    uint8_t open = *in->at;
    if (!is_opening(open)) {
        struct bytes value = document_first_value(bytes_of(in->at, reader_left(in)), &work_meter);
        work_meter += 20 + value.len;
        return siphash((struct siphash_key){seed, 0}, get_raw(in, value.len));
    }
    uint64_t hash = open;
    while (has_item(in)) {
        in->at++;
        uint64_t name = open == '{' ? hash_next(in, seed) : hash;
        in->at += open == '{';
        uint64_t value = hash_next(in, seed);
        hash += siphash((struct siphash_key){name ^ seed, value}, bytes_of_text(""));
        work_meter += 20;
    }
    in->at += is_closing(*in->at) ? 1 : 2;
    return hash;
}

bool document_same(struct bytes a, struct bytes b, uint64_t seed)
{
    struct reader first = reader_of(a), second = reader_of(b);
    return bytes_equal(a, b) ||
           (a.len == b.len && hash_next(&first, seed) == hash_next(&second, seed));
}
