#include "raft/directory/protocol/fold.h"

#include "tests/unit/raft/directory/support.h"

#include <stdlib.h>
#include <utf8proc.h>

static struct bytes folded(struct bytes text)
{
    static uint8_t at[4096];
    struct writer out = writer_of(at, sizeof(at));
    fold_put(&out, text);
    must(!out.bad && writer_len(&out) <= FOLD_GROWTH * text.len);
    return writer_bytes(&out);
}

static bool folds_to(const char *text, const char *expected)
{
    return bytes_equal(folded(bytes_of_text(text)), bytes_of_text(expected));
}

static bool begins(const char *text, const char *prefix)
{
    return fold_begins(bytes_of_text(text), bytes_of_text(prefix));
}

Test(fold, accepts_the_installed_library)
{
    cr_assert(fold_library_fits(), "utf8proc %s", utf8proc_version());
}

Test(fold, ignores_case_width_and_normalisation_in_every_script)
{
    static const char *const cases[][2] = {
        {"", ""},
        {"@AZ[`az{ 09", "@az[`az{ 09"},
        {"ИВАН", "иван"},
        {"ԱՐԱՄ", "արամ"},
        {"ᲜᲘᲜᲝ", "ნინო"},
        {"\U0001E900", "\U0001E922"}, /* Adlam */
        {"山田 محمد", "山田 محمد"},
        {"JOS\u00C9", "jos\u00E9"},
        {"JOSE\u0301", "jos\u00E9"},
        {"\u212B\u00C5", "\u00E5\u00E5"},
        {"\u1EC6", "\u1EC7"},
        {"\u00CA\u0323x", "\u1EC7x"},
        {"\u1100\u1175\u11B7", "\uAE40"},
        {"\uAC00\u11A7", "\uAC00\u11A7"},
        {"Weiß WEI\u1E9E", "weiss weiss"},
        {"ΟΔΥΣΣΕΥΣ οδυσσευς", "οδυσσευσ οδυσσευσ"},
        {"\u1FB3\u0301", "\u03ACι"}, /* The iota subscript is ordered before it becomes a letter. */
        {"\u0130I\u0131", "i\u0307i\u0131"},
        {"\uFB01", "fi"},
        {"Ａｎｎ\u3000１", "ann 1"},
        {"ﾔﾏﾀﾞ ヤマダ", "ヤマ\u30C0 ヤマ\u30C0"},
        {"\uFFA1\u3131", "\u1100\u1100"},
        {"²①", "²①"}, /* Other compatibility forms stay distinct. */
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        cr_expect(folds_to(cases[i][0], cases[i][1]), "%s", cases[i][0]);
}

Test(fold, passes_later_code_points_and_invalid_bytes_unchanged)
{
    /* Unicode 16 has capitals at the first three, a composed letter, and a combining mark. */
    static const char *const later[] = {"\uA7CB", "\u1C89", "\U00010D50", "\U000105C9",
                                        "\u0897\u0323"};
    static const char *const invalid[] = {
        "\x80", "\xff", "\xc3", "\xe2\x82", "\xc1\x81", "\xed\xa0\x80", "\xf4\x90\x80\x80"};
    for (size_t i = 0; i < ARRAY_LEN(later); i++)
        cr_expect(folds_to(later[i], later[i]), "later %zu", i);
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
        cr_expect(folds_to(invalid[i], invalid[i]), "invalid %zu", i);
    cr_assert(folds_to("\xc3Z\xe2\x82Ж", "\xc3z\xe2\x82ж"));
    cr_assert(bytes_equal(folded(bytes_of("A\0B", 3)), bytes_of("a\0b", 3)));
}

Test(fold, writes_as_much_as_fits)
{
    struct bytes text = bytes_of_text("A\u1EC6\u0316ß\uAE40\xffZ"), whole = folded(text);
    for (size_t room = 0; room <= whole.len; room++) {
        uint8_t at[64];
        struct writer out = writer_of(at, room);
        fold_put(&out, text);
        must(!out.bad && bytes_equal(writer_bytes(&out), bytes_of(whole.at, room)));
    }
}

Test(fold, orders_a_long_run_of_marks_in_groups)
{
    uint8_t text[2 * 3 * FOLD_MARKS_MAX], expected[sizeof(text)];
    struct writer in = writer_of(text, sizeof(text)), out = writer_of(expected, sizeof(expected));
    for (unsigned i = 0; i < 3 * FOLD_MARKS_MAX; i++) {
        put_text(&in, i % 2 == 0 ? "\u0301" : "\u0323");
        put_text(&out, i % FOLD_MARKS_MAX < FOLD_MARKS_MAX / 2 ? "\u0323" : "\u0301");
    }
    cr_assert(bytes_equal(folded(writer_bytes(&in)), writer_bytes(&out)));
}

Test(fold, compares_beginnings)
{
    must(begins("Straße", "STRAS") && begins("ΟΔΥΣΣΕΥΣ", "οδυς") && begins("", ""));
    must(begins("\u00C9mile", "e\u0301m"));
    must(!begins("E\u0301mile", "e") && !begins("Emile", "\u00E9") && !begins("An", "ann"));
}

/* Replaces the text by what utf8proc maps it to. */
static void map_text(uint8_t **text, utf8proc_option_t options)
{
    uint8_t *mapped;
    must(utf8proc_map(*text, 0, &mapped, UTF8PROC_NULLTERM | options) >= 0);
    free(*text);
    *text = mapped;
}

/* Compares with the definition, in three passes of the library over the whole text. */
static void expect_definition(const int32_t *points, size_t count, utf8proc_option_t first_pass)
{
    uint8_t text[64] = {0};
    size_t len = 0;
    for (size_t i = 0; i < count; i++)
        len += (size_t)utf8proc_encode_char(points[i], text + len);
    uint8_t *expected = (uint8_t *)strdup((char *)text);
    map_text(&expected, UTF8PROC_DECOMPOSE | first_pass);
    char *decomposed = strdup((char *)expected);
    map_text(&expected, UTF8PROC_CASEFOLD);
    map_text(&expected, UTF8PROC_COMPOSE | UTF8PROC_STABLE);
    if (!folds_to((char *)text, (char *)expected) || !folds_to(decomposed, (char *)expected))
        cr_fatal("U+%04X U+%04X U+%04X ...", points[0], points[1], points[2]);
    free(decomposed);
    free(expected);
}

/* This fails if the table of fold.c lacks a code point. */
Test(fold, follows_its_definition_for_all_of_unicode_15, .description = "slow")
{
    if (strcmp(utf8proc_unicode_version(), "15.0.0") != 0)
        cr_skip_test("utf8proc has Unicode %s", utf8proc_unicode_version());
    for (int32_t point = 1; point < 0x30000; point++) {
        int type = utf8proc_get_property(point)->decomp_type;
        bool width = type == UTF8PROC_DECOMP_TYPE_WIDE || type == UTF8PROC_DECOMP_TYPE_NARROW ||
                     point == 0xAF || (point >= 0x3131 && point <= 0x3164);
        if (!utf8proc_codepoint_valid(point))
            continue;
        expect_definition((int32_t[]){'A', point, 'B'}, 3, width ? UTF8PROC_COMPAT : 0);
        expect_definition((int32_t[]){0x345, point, 0x334}, 3, width ? UTF8PROC_COMPAT : 0);
    }
}

Test(fold, follows_its_definition_for_random_texts)
{
    static const int32_t blocks[] = {0x20, 0xC0, 0x300, 0x300, 0x310, 0xF40, 0x1E80, 0x1F80};
    struct chance chance = {1};
    for (unsigned round = 0; round < 20000; round++) {
        int32_t points[6];
        for (size_t i = 0; i < ARRAY_LEN(points); i++)
            points[i] = blocks[chance_below(&chance, ARRAY_LEN(blocks))] +
                        (int32_t)chance_below(&chance, 0x48);
        expect_definition(points, ARRAY_LEN(points), 0);
    }
}

Test(fold, treats_ascii_and_a_following_mark_alike_at_each_offset)
{
    for (uint8_t byte = 0; byte < 0x80; byte++) {
        for (size_t len = 0; len < 20; len++) {
            uint8_t text[24], expected[24], got[24];
            memset(text, byte, len);
            memset(expected, byte >= 'A' && byte <= 'Z' ? byte + 32 : byte, len);
            memcpy(text + len, "O\u0308", 4);
            memcpy(expected + len, "\u00f6", 3);
            struct writer out = writer_of(got, sizeof(got));
            fold_put(&out, bytes_of(text, len + 3));
            if (!bytes_equal(writer_bytes(&out), bytes_of(expected, len + 2)))
                cr_fatal("%zu times byte %u", len, byte);
        }
    }
}
