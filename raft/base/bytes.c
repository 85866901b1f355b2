#include "raft/base/bytes.h"

#include <endian.h>
#include <string.h>

/* The functions marked `inline` shrink to a few instructions where a length is constant. */

struct bytes bytes_of(const void *at, size_t len)
{
    return (struct bytes){.at = at, .len = len};
}

struct bytes bytes_of_text(const char *text)
{
    return bytes_of(text, strlen(text));
}

inline bool bytes_equal(struct bytes a, struct bytes b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.at, b.at, a.len) == 0);
}

inline bool bytes_begin(struct bytes bytes, const char *prefix)
{
    return bytes.len >= strlen(prefix) && memcmp(bytes.at, prefix, strlen(prefix)) == 0;
}

struct bytes bytes_from(struct bytes bytes, size_t offset)
{
    return bytes_of(bytes.at + offset, bytes.len - offset);
}

bool request_id_equal(const struct request_id *a, const struct request_id *b)
{
    return memcmp(a->at, b->at, sizeof(a->at)) == 0;
}

struct reader reader_of(struct bytes bytes)
{
    static const uint8_t nothing[1];
    const uint8_t *at = bytes.len > 0 ? bytes.at : nothing;
    return (struct reader){.at = at, .end = at + bytes.len, .bad = false};
}

size_t reader_left(const struct reader *in)
{
    return (size_t)(in->end - in->at);
}

bool reader_done(const struct reader *in)
{
    return !in->bad && in->at == in->end;
}

/* The next `len` bytes, or nullptr and a bad cursor. */
static const uint8_t *take(struct reader *in, size_t len)
{
    if (in->bad || len > reader_left(in)) {
        in->bad = true;
        return nullptr;
    }
    const uint8_t *at = in->at;
    in->at += len;
    return at;
}

uint8_t get_u8(struct reader *in)
{
    const uint8_t *at = take(in, 1);
    return at != nullptr ? at[0] : 0;
}

uint16_t get_u16(struct reader *in)
{
    const uint8_t *at = take(in, 2);
    return at != nullptr ? (uint16_t)(at[0] + 256u * at[1]) : 0;
}

uint32_t get_u32(struct reader *in)
{
    uint32_t value = 0;
    const uint8_t *at = take(in, sizeof(value));
    if (at != nullptr)
        memcpy(&value, at, sizeof(value));
    return le32toh(value);
}

uint64_t get_u64(struct reader *in)
{
    uint64_t value = 0;
    const uint8_t *at = take(in, sizeof(value));
    if (at != nullptr)
        memcpy(&value, at, sizeof(value));
    return le64toh(value);
}

struct request_id get_request_id(struct reader *in)
{
    struct request_id id = {{0}};
    const uint8_t *at = take(in, sizeof(id.at));
    if (at != nullptr)
        memcpy(id.at, at, sizeof(id.at));
    return id;
}

struct bytes get_raw(struct reader *in, size_t len)
{
    const uint8_t *at = take(in, len);
    return at != nullptr ? bytes_of(at, len) : bytes_of(nullptr, 0);
}

struct bytes get_bytes(struct reader *in)
{
    uint32_t len = get_u32(in);
    return get_raw(in, len);
}

uint64_t get_hex(struct reader *in, uint32_t digits)
{
    uint64_t value = 0;
    struct bytes text = get_raw(in, digits);
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.at[i];
        in->bad = in->bad || !((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'));
        value = value << 4 | (uint64_t)(c <= '9' ? c - '0' : c - 'a' + 10);
    }
    return in->bad ? 0 : value;
}

struct writer writer_of(void *at, size_t capacity)
{
    uint8_t *start = at;
    return (struct writer){.at = start, .start = start, .end = start + capacity, .bad = false};
}

size_t writer_len(const struct writer *out)
{
    return (size_t)(out->at - out->start);
}

size_t writer_room(const struct writer *out)
{
    return (size_t)(out->end - out->at);
}

struct bytes writer_bytes(const struct writer *out)
{
    return bytes_of(out->start, writer_len(out));
}

inline uint8_t *writer_reserve(struct writer *out, size_t len)
{
    if (out->bad || len > writer_room(out)) {
        out->bad = true;
        return nullptr;
    }
    uint8_t *at = out->at;
    out->at += len;
    return at;
}

struct bytes writer_since(const struct writer *out, const uint8_t *at)
{
    return bytes_of(at, (size_t)(out->at - at));
}

inline void put_u8(struct writer *out, uint8_t value)
{
    uint8_t *at = writer_reserve(out, 1);
    if (!out->bad)
        at[0] = value;
}

void put_u16(struct writer *out, uint16_t value)
{
    value = htole16(value);
    put_raw(out, bytes_of(&value, sizeof(value)));
}

void put_u32(struct writer *out, uint32_t value)
{
    value = htole32(value);
    put_raw(out, bytes_of(&value, sizeof(value)));
}

void put_u64(struct writer *out, uint64_t value)
{
    value = htole64(value);
    put_raw(out, bytes_of(&value, sizeof(value)));
}

void put_request_id(struct writer *out, struct request_id value)
{
    put_raw(out, bytes_of(value.at, sizeof(value.at)));
}

inline void put_raw(struct writer *out, struct bytes value)
{
    uint8_t *at = writer_reserve(out, value.len);
    if (!out->bad && value.len > 0)
        memcpy(at, value.at, value.len);
}

void put_bytes(struct writer *out, struct bytes value)
{
    if (value.len > UINT32_MAX) {
        out->bad = true;
        return;
    }
    put_u32(out, (uint32_t)value.len);
    put_raw(out, value);
}

inline void put_text(struct writer *out, const char *text)
{
    put_raw(out, bytes_of_text(text));
}

void put_decimal(struct writer *out, uint64_t value)
{
    uint8_t digits[20]; /* 2^64 - 1 has 20 */
    size_t first = sizeof(digits);
    do {
        digits[--first] = (uint8_t)('0' + value % 10);
        value /= 10;
    } while (value > 0);
    put_raw(out, bytes_of(digits + first, sizeof(digits) - first));
}

void put_hex(struct writer *out, uint64_t value, uint32_t digits)
{
    uint8_t text[16];
    assert(digits <= sizeof(text));
    for (uint32_t i = digits; i-- > 0; value >>= 4)
        text[i] = (uint8_t)"0123456789abcdef"[value & 15];
    put_raw(out, bytes_of(text, digits));
}

void put_hex_bytes(struct writer *out, struct bytes value)
{
    uint8_t *at = writer_reserve(out, 2 * value.len);
    for (size_t i = 0; at != nullptr && i < value.len; i++) {
        at[2 * i] = (uint8_t)"0123456789abcdef"[value.at[i] >> 4];
        at[2 * i + 1] = (uint8_t)"0123456789abcdef"[value.at[i] & 15];
    }
}
