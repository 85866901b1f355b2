#include "raft/directory/protocol/fold.h"

#include "raft/base/crc32c.h"
#include "raft/base/work.h"

#include <string.h>
#include <utf8proc.h>

/*
 * Outside ASCII, only the code points in these ranges are passed to utf8proc. Each range contains
 * only code points that Unicode 15.0 assigns, and begins and ends with a code point that folding
 * changes, reorders or composes. U+11A7 is left out, because utf8proc 2.8 drops it after a Hangul
 * syllable. The table must never change. tests/unit/raft/directory/protocol/fold_test.c checks it
 * against Unicode 15.0.
 */
/* clang-format off */
static const struct { int32_t first, last; } ranges[] = {
    {0xA8, 0x376}, {0x37E, 0x37F}, {0x385, 0x38A}, {0x38C, 0x38C}, {0x38E, 0x3A1}, {0x3A3, 0x52E},
    {0x531, 0x556}, {0x587, 0x587}, {0x591, 0x5C7}, {0x5D0, 0x5EA}, {0x5F2, 0x5F2}, {0x610, 0x6ED},
    {0x711, 0x74A}, {0x7EB, 0x7F3}, {0x7FD, 0x82D}, {0x859, 0x85B}, {0x898, 0x95F}, {0x9A1, 0x9A2},
    {0x9AF, 0x9AF}, {0x9BC, 0x9BE}, {0x9C7, 0x9C7}, {0x9CB, 0x9CD}, {0x9D7, 0x9D7}, {0x9DC, 0x9DD},
    {0x9DF, 0x9DF}, {0x9FE, 0x9FE}, {0xA16, 0xA1C}, {0xA2B, 0xA2B}, {0xA32, 0xA33}, {0xA36, 0xA36},
    {0xA38, 0xA38}, {0xA3C, 0xA3C}, {0xA4D, 0xA4D}, {0xA59, 0xA5B}, {0xA5E, 0xA5E}, {0xABC, 0xABC},
    {0xACD, 0xACD}, {0xB21, 0xB22}, {0xB3C, 0xB3E}, {0xB47, 0xB48}, {0xB4B, 0xB4D}, {0xB56, 0xB57},
    {0xB5C, 0xB5D}, {0xB92, 0xB94}, {0xBBE, 0xBBE}, {0xBC6, 0xBC7}, {0xBCA, 0xBCD}, {0xBD7, 0xBD7},
    {0xC3C, 0xC3C}, {0xC46, 0xC48}, {0xC4D, 0xC4D}, {0xC55, 0xC56}, {0xCBC, 0xCC2}, {0xCC6, 0xCC8},
    {0xCCA, 0xCCD}, {0xCD5, 0xCD6}, {0xD3B, 0xD3E}, {0xD46, 0xD47}, {0xD4A, 0xD4D}, {0xD57, 0xD57},
    {0xDCA, 0xDCA}, {0xDCF, 0xDCF}, {0xDD9, 0xDDF}, {0xE38, 0xE3A}, {0xE48, 0xE4B}, {0xEB8, 0xEBA},
    {0xEC8, 0xECB}, {0xF18, 0xF43}, {0xF4C, 0xF69}, {0xF71, 0xF93}, {0xF9C, 0xFB9}, {0xFC6, 0xFC6},
    {0x1025, 0x10C5}, {0x10C7, 0x10C7}, {0x10CD, 0x10CD}, {0x1100, 0x1175}, {0x11A8, 0x11C2},
    {0x135D, 0x135F}, {0x13F8, 0x13FD}, {0x1714, 0x1715}, {0x1734, 0x1734}, {0x17D2, 0x17DD},
    {0x18A9, 0x18A9}, {0x1939, 0x193B}, {0x1A17, 0x1A18}, {0x1A60, 0x1A7C}, {0x1A7F, 0x1A7F},
    {0x1AB0, 0x1ACE}, {0x1B05, 0x1B44}, {0x1B6B, 0x1B73}, {0x1BAA, 0x1BF3}, {0x1C37, 0x1C37},
    {0x1C80, 0x1C88}, {0x1C90, 0x1CBA}, {0x1CBD, 0x1CBF}, {0x1CD0, 0x1CF9}, {0x1DC0, 0x1F15},
    {0x1F18, 0x1F1D}, {0x1F20, 0x1F45}, {0x1F48, 0x1F4D}, {0x1F50, 0x1F57}, {0x1F59, 0x1F59},
    {0x1F5B, 0x1F5B}, {0x1F5D, 0x1F5D}, {0x1F5F, 0x1F7D}, {0x1F80, 0x1FB4}, {0x1FB6, 0x1FC4},
    {0x1FC6, 0x1FD3}, {0x1FD6, 0x1FDB}, {0x1FDD, 0x1FEF}, {0x1FF2, 0x1FF4}, {0x1FF6, 0x1FFE},
    {0x2000, 0x2001}, {0x20D0, 0x20F0}, {0x2126, 0x2183}, {0x2190, 0x232A}, {0x24B6, 0x2ADD},
    {0x2C00, 0x2CF2}, {0x2D7F, 0x2D7F}, {0x2DE0, 0x2DFF}, {0x3000, 0x302F}, {0x3046, 0x3094},
    {0x3099, 0x30FE}, {0x3131, 0x3164}, {0xA640, 0xA6F1}, {0xA722, 0xA7C9}, {0xA7D0, 0xA7D0},
    {0xA7D6, 0xA7D8}, {0xA7F5, 0xA82C}, {0xA8C4, 0xA8C4}, {0xA8E0, 0xA953}, {0xA9B3, 0xA9C0},
    {0xAAB0, 0xAAC1}, {0xAAF6, 0xAAF6}, {0xAB70, 0xABED}, {0xAC00, 0xD7A3}, {0xF900, 0xFA6D},
    {0xFA70, 0xFAD9}, {0xFB00, 0xFB06}, {0xFB13, 0xFB17}, {0xFB1D, 0xFB36}, {0xFB38, 0xFB3C},
    {0xFB3E, 0xFB3E}, {0xFB40, 0xFB41}, {0xFB43, 0xFB44}, {0xFB46, 0xFB4E}, {0xFE20, 0xFE2F},
    {0xFF01, 0xFFBE}, {0xFFC2, 0xFFC7}, {0xFFCA, 0xFFCF}, {0xFFD2, 0xFFD7}, {0xFFDA, 0xFFDC},
    {0xFFE0, 0xFFE6}, {0xFFE8, 0xFFEE}, {0x101FD, 0x101FD}, {0x102E0, 0x102E0}, {0x10376, 0x1037A},
    {0x10400, 0x10427}, {0x104B0, 0x104D3}, {0x10570, 0x1057A}, {0x1057C, 0x1058A},
    {0x1058C, 0x10592}, {0x10594, 0x10595}, {0x10A0D, 0x10A0F}, {0x10A38, 0x10A3A},
    {0x10A3F, 0x10A3F}, {0x10AE5, 0x10AE6}, {0x10C80, 0x10CB2}, {0x10D24, 0x10D27},
    {0x10EAB, 0x10EAC}, {0x10EFD, 0x10EFF}, {0x10F46, 0x10F50}, {0x10F82, 0x10F85},
    {0x11046, 0x11046}, {0x11070, 0x11070}, {0x1107F, 0x110BA}, {0x11100, 0x11134},
    {0x11173, 0x11173}, {0x111C0, 0x111CA}, {0x11235, 0x11236}, {0x112E9, 0x112EA},
    {0x1133B, 0x1133E}, {0x11347, 0x11347}, {0x1134B, 0x1134D}, {0x11357, 0x11357},
    {0x11366, 0x1136C}, {0x11370, 0x11374}, {0x11442, 0x11446}, {0x1145E, 0x1145E},
    {0x114B0, 0x114C3}, {0x115AF, 0x115AF}, {0x115B8, 0x115C0}, {0x1163F, 0x1163F},
    {0x116B6, 0x116B7}, {0x1172B, 0x1172B}, {0x11839, 0x1183A}, {0x118A0, 0x118BF},
    {0x11930, 0x11935}, {0x11938, 0x11938}, {0x1193D, 0x11943}, {0x119E0, 0x119E0},
    {0x11A34, 0x11A47}, {0x11A99, 0x11A99}, {0x11C3F, 0x11C3F}, {0x11D42, 0x11D45},
    {0x11D97, 0x11D97}, {0x11F41, 0x11F42}, {0x16AF0, 0x16AF4}, {0x16B30, 0x16B36},
    {0x16E40, 0x16E5F}, {0x16FF0, 0x16FF1}, {0x1BC9E, 0x1BC9E}, {0x1D157, 0x1D1C0},
    {0x1D242, 0x1D244}, {0x1E000, 0x1E006}, {0x1E008, 0x1E018}, {0x1E01B, 0x1E021},
    {0x1E023, 0x1E024}, {0x1E026, 0x1E02A}, {0x1E08F, 0x1E08F}, {0x1E130, 0x1E136},
    {0x1E2AE, 0x1E2AE}, {0x1E2EC, 0x1E2EF}, {0x1E4EC, 0x1E4EF}, {0x1E8D0, 0x1E8D6},
    {0x1E900, 0x1E94A}, {0x2F800, 0x2FA1D},
};
/* clang-format on */

/* The checksum of the folded form and the combining class of every code point above. */
#define LIBRARY_DIGEST 0x37FF6FD9u

#define PIECES_MAX     8 /* room for a decomposed code point; the longest has 4 pieces */

static bool is_in_ranges(int32_t point)
{
    size_t low = 0, high = ARRAY_LEN(ranges);
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (point > ranges[middle].last)
            low = middle + 1;
        else
            high = middle;
    }
    return low < ARRAY_LEN(ranges) && point >= ranges[low].first;
}

/* Returns true if the code point needs compatibility decomposition, as full-width and half-width
 * forms do. The macron (U+00AF) and the Hangul letters U+3131 to U+3164 need it too. utf8proc maps
 * their width variants to these characters, and then decomposes the result further. A character and
 * its variant therefore match only if both are decomposed. */
static bool has_width_forms(int32_t point)
{
    int type = utf8proc_get_property(point)->decomp_type;
    return type == UTF8PROC_DECOMP_TYPE_WIDE || type == UTF8PROC_DECOMP_TYPE_NARROW ||
           point == 0xAF || (point >= 0x3131 && point <= 0x3164);
}

static int decompose(int32_t point, utf8proc_option_t options, int32_t ret_pieces[PIECES_MAX])
{
    utf8proc_ssize_t count =
        utf8proc_decompose_char(point, ret_pieces, PIECES_MAX, options, nullptr);
    assert(count >= 1 && count <= PIECES_MAX);
    return (int)count;
}

static int class_of(int32_t point)
{
    return utf8proc_get_property(point)->combining_class;
}

static void put_cut(struct writer *out, const uint8_t *at, size_t len)
{
    put_raw(out, bytes_of(at, len < writer_room(out) ? len : writer_room(out)));
}

/* Folding has two stages, each with a buffer: it sorts combining marks, and then composes. */
struct folding {
    struct writer *out;
    unsigned marks, held;
    int32_t mark[FOLD_MARKS_MAX]; /* the combining marks since the last starter, in order */
    int32_t hold[FOLD_MARKS_MAX]; /* a folded starter, and the marks that did not compose with it */
};

static void put_held(struct folding *f)
{
    uint8_t utf8[4];
    for (unsigned i = 0; i < f->held; i++)
        put_cut(f->out, utf8, (size_t)utf8proc_encode_char(f->hold[i], utf8));
    f->held = 0;
}

static void compose(struct folding *f, int32_t point)
{
    if (f->held == 1 || (f->held > 1 && class_of(f->hold[f->held - 1]) < class_of(point))) {
        int32_t pair[2] = {f->hold[0], point};
        if (utf8proc_normalize_utf32(pair, 2, UTF8PROC_COMPOSE | UTF8PROC_STABLE) == 1) {
            f->hold[0] = pair[0];
            return;
        }
    }
    if (class_of(point) == 0 || f->held == FOLD_MARKS_MAX)
        put_held(f);
    f->hold[f->held++] = point;
}

/* Case-folds one decomposed code point, and passes the result to compose(). No second decomposition
 * is needed, because case folding yields only base characters (starters) that do not decompose. */
static void fold_case(struct folding *f, int32_t point)
{
    int32_t pieces[PIECES_MAX];
    for (int i = 0, count = decompose(point, UTF8PROC_CASEFOLD, pieces); i < count; i++)
        compose(f, pieces[i]);
}

static void end_marks(struct folding *f)
{
    for (unsigned i = 0; i < f->marks; i++)
        fold_case(f, f->mark[i]);
    f->marks = 0;
}

static void order(struct folding *f, int32_t piece)
{
    int class = class_of(piece);
    if (class == 0 || f->marks == FOLD_MARKS_MAX)
        end_marks(f);
    if (class == 0) {
        fold_case(f, piece);
        return;
    }
    unsigned i = f->marks++;
    for (; i > 0 && class_of(f->mark[i - 1]) > class; i--)
        f->mark[i] = f->mark[i - 1];
    f->mark[i] = piece;
}

static void put_all(struct folding *f)
{
    end_marks(f);
    put_held(f);
}

/* Folds the code point or the invalid byte that begins `text`, and returns its length. */
static size_t fold_next(struct folding *f, struct bytes text)
{
    int32_t point, pieces[PIECES_MAX];
    utf8proc_ssize_t read = utf8proc_iterate(text.at, (utf8proc_ssize_t)text.len, &point);
    size_t len = read > 0 ? (size_t)read : 1;
    if (read <= 0 || (point >= 0x80 && !is_in_ranges(point))) {
        put_all(f);
        put_cut(f->out, text.at, len);
        return len;
    }
    utf8proc_option_t options = UTF8PROC_DECOMPOSE | (has_width_forms(point) ? UTF8PROC_COMPAT : 0);
    int count = decompose(point, options, pieces);
    for (int i = 0; i < count; i++)
        order(f, pieces[i]);
    work_meter += 100 * (uint64_t)count;
    return len;
}

/* Folds the leading ASCII bytes of `text`, as far as they fit, and returns their number. It leaves
 * the last byte before a non-ASCII character, because that character may be a combining mark. */
static size_t fold_ascii(struct writer *out, struct bytes text)
{
    uint8_t *to = out->at;
    size_t len = 0, most = text.len < writer_room(out) ? text.len : writer_room(out);
    const uint64_t each = UINT64_C(0x0101010101010101);
    for (uint64_t word; len + 8 < most; len += 8) {
        memcpy(&word, text.at + len, sizeof(word));
        if (((word | text.at[len + 8]) & each * 0x80) != 0)
            break;
        /* Converts 8 bytes to lower case at once. The first sum sets a byte's top bit if the byte
         * is at least 'A', and the second if it is above 'Z'. So only capitals keep that bit, which
         * the shift turns into 0x20. */
        word |= ((word + each * (0x80 - 'A')) & ~(word + each * (0x7f - 'Z')) & each * 0x80) >> 2;
        memcpy(to + len, &word, sizeof(word));
    }
    for (; len < most && (len + 1 == text.len || text.at[len + 1] < 0x80); len++)
        to[len] = (uint8_t)(text.at[len] | ((uint8_t)(text.at[len] - 'A') < 26) << 5);
    out->at += len;
    return len;
}

void fold_put(struct writer *out, struct bytes text)
{
    struct folding f;
    f.out = out;
    f.marks = f.held = 0;
    work_meter += 2 * text.len;
    for (size_t i = 0; i < text.len && out->at < out->end && !out->bad;) {
        uint8_t byte = text.at[i];
        if (byte >= 0x80 || (i + 1 < text.len && text.at[i + 1] >= 0x80)) {
            i += fold_next(&f, bytes_of(text.at + i, text.len - i));
        } else if (f.marks + f.held > 0) {
            put_all(&f);
        } else {
            i += fold_ascii(out, bytes_of(text.at + i, text.len - i));
        }
    }
    put_all(&f);
}

bool fold_begins(struct bytes text, struct bytes prefix)
{
    uint8_t sought[FOLD_PREFIX_BYTES_MAX], found[FOLD_PREFIX_BYTES_MAX];
    struct writer folded_prefix = writer_of(sought, sizeof(sought));
    fold_put(&folded_prefix, prefix);
    struct writer folded_text = writer_of(found, writer_len(&folded_prefix));
    fold_put(&folded_text, text);
    return bytes_equal(writer_bytes(&folded_text), writer_bytes(&folded_prefix));
}

bool fold_has_capital(struct bytes text)
{
    while (text.len > 0) {
        int32_t point;
        utf8proc_ssize_t read = utf8proc_iterate(text.at, (utf8proc_ssize_t)text.len, &point);
        if (read > 0 && utf8proc_get_property(point)->category == UTF8PROC_CATEGORY_LU)
            return true;
        text = bytes_from(text, read > 0 ? (size_t)read : 1);
    }
    return false;
}

bool fold_library_fits(void)
{
    uint32_t digest = 0;
    for (size_t i = 0; i < ARRAY_LEN(ranges); i++) {
        for (int32_t point = ranges[i].first; point <= ranges[i].last; point++) {
            uint8_t utf8[4], folded[4 * FOLD_GROWTH + 1];
            struct writer out = writer_of(folded, sizeof(folded));
            fold_put(&out, bytes_of(utf8, (size_t)utf8proc_encode_char(point, utf8)));
            put_u8(&out, (uint8_t)class_of(point));
            digest = crc32c(digest, writer_bytes(&out));
        }
    }
    return digest == LIBRARY_DIGEST;
}
