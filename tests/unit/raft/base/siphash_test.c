#include "raft/base/siphash.h"

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

/* Key 00 01 … 0f, messages of 0 to 63 bytes 00 01 …: the reference vectors of the authors. */
static const uint64_t vectors[64] = {
    0x726fdb47dd0e0e31, 0x74f839c593dc67fd, 0x0d6c8009d9a94f5a, 0x85676696d7fb7e2d,
    0xcf2794e0277187b7, 0x18765564cd99a68d, 0xcbc9466e58fee3ce, 0xab0200f58b01d137,
    0x93f5f5799a932462, 0x9e0082df0ba9e4b0, 0x7a5dbbc594ddb9f3, 0xf4b32f46226bada7,
    0x751e8fbc860ee5fb, 0x14ea5627c0843d90, 0xf723ca908e7af2ee, 0xa129ca6149be45e5,
    0x3f2acc7f57c29bdb, 0x699ae9f52cbe4794, 0x4bc1b3f0968dd39c, 0xbb6dc91da77961bd,
    0xbed65cf21aa2ee98, 0xd0f2cbb02e3b67c7, 0x93536795e3a33e88, 0xa80c038ccd5ccec8,
    0xb8ad50c6f649af94, 0xbce192de8a85b8ea, 0x17d835b85bbb15f3, 0x2f2e6163076bcfad,
    0xde4daaaca71dc9a5, 0xa6a2506687956571, 0xad87a3535c49ef28, 0x32d892fad841c342,
    0x7127512f72f27cce, 0xa7f32346f95978e3, 0x12e0b01abb051238, 0x15e034d40fa197ae,
    0x314dffbe0815a3b4, 0x027990f029623981, 0xcadcd4e59ef40c4d, 0x9abfd8766a33735c,
    0x0e3ea96b5304a7d0, 0xad0c42d6fc585992, 0x187306c89bc215a9, 0xd4a60abcf3792b95,
    0xf935451de4f21df2, 0xa9538f0419755787, 0xdb9acddff56ca510, 0xd06c98cd5c0975eb,
    0xe612a3cb9ecba951, 0xc766e62cfcadaf96, 0xee64435a9752fe72, 0xa192d576b245165a,
    0x0a8787bf8ecb74b2, 0x81b3e73d20b49b6f, 0x7fa8220ba3b2ecea, 0x245731c13ca42499,
    0xb78dbfaf3a8d83bd, 0xea1ad565322a1a0b, 0x60e61c23a3795013, 0x6606d7e446282b93,
    0x6ca4ecb15c5f91e1, 0x9f626da15c9625f3, 0xe51b38608ef25f57, 0x958a324ceb064572,
};

static const struct siphash_key key = {.low = 0x0706050403020100, .high = 0x0f0e0d0c0b0a0908};

Test(siphash, gives_the_reference_vectors)
{
    uint8_t message[64];
    for (uint8_t len = 0; len < 64; len++) {
        message[len] = len;
        cr_assert(eq(u64, siphash(key, bytes_of(message, len)), vectors[len]), "%u bytes", len);
    }
    cr_assert(eq(u64, siphash(key, bytes_of(nullptr, 0)), vectors[0]));
}

Test(siphash, reads_from_any_address)
{
    uint8_t at[64 + 8];
    for (size_t shift = 0; shift < 8; shift++) {
        for (uint8_t i = 0; i < 63; i++)
            at[shift + i] = i;
        cr_assert(eq(u64, siphash(key, bytes_of(at + shift, 63)), vectors[63]));
    }
}

Test(siphash, depends_on_every_bit_of_key_and_message)
{
    uint8_t message[20] = {0};
    uint64_t plain = siphash(key, bytes_of(message, sizeof(message)));
    for (unsigned bit = 0; bit < 8 * sizeof(message); bit++) {
        message[bit / 8] ^= (uint8_t)(1u << bit % 8);
        cr_assert(ne(u64, siphash(key, bytes_of(message, sizeof(message))), plain));
        message[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    for (unsigned bit = 0; bit < 64; bit++) {
        struct siphash_key low = key, high = key;
        low.low ^= UINT64_C(1) << bit;
        high.high ^= UINT64_C(1) << bit;
        cr_assert(ne(u64, siphash(low, bytes_of(message, sizeof(message))), plain));
        cr_assert(ne(u64, siphash(high, bytes_of(message, sizeof(message))), plain));
    }
}
