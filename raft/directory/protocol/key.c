#include "raft/directory/protocol/key.h"

#include <endian.h>
#include <string.h>

#include "raft/directory/protocol/fold.h"

inline void key_put_number(struct writer *out, uint64_t number)
{
    if (number == 0) {
        put_u8(out, 0);
        return;
    }
    size_t digits = 8 - (size_t)__builtin_clzll(number) / 8;
    uint8_t *at = writer_reserve(out, 1 + digits);
    if (out->bad)
        return;
    for (at[0] = (uint8_t)digits; digits > 0; digits--, number >>= 8)
        at[digits] = (uint8_t)number;
}

uint64_t key_get_number(struct reader *in)
{
    const uint8_t *at = in->at;
    /* Most numbers are well-formed and far enough from the end to be read as one word. */
    if (__builtin_expect(!in->bad && in->end - at > 8 && at[0] - 1u < 8 && at[1] != 0, true)) {
        uint64_t word;
        memcpy(&word, at + 1, sizeof(word));
        in->at = at + 1 + at[0];
        return be64toh(word) >> (64 - 8 * at[0]);
    }
    uint8_t count = get_u8(in);
    if (count == 0)
        return 0;
    struct bytes digits = get_raw(in, count);
    if (in->bad || count > 8 || digits.at[0] == 0) {
        in->bad = true;
        return 0;
    }
    uint64_t number = digits.at[0];
    for (size_t i = 1; i < count; i++)
        number = number << 8 | digits.at[i];
    return number;
}

void key_put_text_prefix(struct writer *out, struct bytes text)
{
    uint8_t folded[KEY_TEXT_BYTES_MAX];
    struct writer to = writer_of(folded, sizeof(folded));
    fold_put(&to, text);
    size_t len = writer_len(&to);
    /* Each byte is incremented, so that 0 can end the text. A search may contain the invalid byte
     * 0xff, which stays as it is so that it does not wrap to 0. */
    for (size_t i = 0; i < len; i++)
        folded[i] = folded[i] == UINT8_MAX ? UINT8_MAX : (uint8_t)(folded[i] + 1);
    put_raw(out, bytes_of(folded, len));
}

void key_put_text(struct writer *out, struct bytes text)
{
    key_put_text_prefix(out, text);
    put_u8(out, 0);
}

void key_skip_text(struct reader *in)
{
    const uint8_t *end = memchr(in->at, 0, reader_left(in));
    assert(end != nullptr);
    in->at = end + 1;
}
