#include "app/connector/file/identity.h"

#include <criterion/criterion.h>

static void gives(const char *cell, const char *wanted)
{
    uint8_t store[RECORD_KEY_BYTES_MAX];
    cr_expect(bytes_equal(identity_read_id(bytes_of_text(cell), store), bytes_of_text(wanted)),
              "%s", cell);
}

static bool are_alike(const char *first, const char *second)
{
    struct record_item a = {
        .field = {[RECORD_DISPLAY_NAME] = first, [RECORD_EMAIL] = "a@x.example"}};
    struct record_item b = {
        .field = {[RECORD_DISPLAY_NAME] = second, [RECORD_EMAIL] = "b@x.example"}};
    return identity_same_name(&a, &b);
}

Test(file_identity, an_id_survives_a_spreadsheet)
{
    gives(" 0042 ", "42");
    gives("000", "0");
    gives("００４２", "42");
    gives("0A42", "0A42");
    gives("Ann@X.example", "ann@x.example");
}

Test(file_identity, a_damaged_id_or_one_with_a_generation_is_none)
{
    static const char *const cells[] = {"", "-", "NULL", "#N/A", "1.16E+20", "42.0", "7~2", "7\n8"};
    for (size_t i = 0; i < ARRAY_LEN(cells); i++)
        gives(cells[i], "");
}

Test(file_identity, a_key_has_its_generation_from_the_second_on)
{
    struct bytes id;
    cr_expect_eq(identity_split_key(bytes_of_text("7~12"), &id), 12);
    cr_expect(bytes_equal(id, bytes_of_text("7")));
    cr_expect_eq(identity_split_key(bytes_of_text("7~1"), &id), 1);
    cr_expect(bytes_equal(id, bytes_of_text("7~1")));
}

Test(file_identity, names_differ_in_anything_but_case_accents_and_blanks)
{
    cr_expect(are_alike("Jörg  Dvořák", " JORG\u00a0dvorak"));
    cr_expect(are_alike("Zoe\u0308 Strauß", "ZOË STRAUSS"));
    cr_expect(!are_alike("Ann Lee", "Annlee"));
    cr_expect(!are_alike("Ann Lee", "Lee Ann"));
    cr_expect(!are_alike("राम", "रमा"), "these marks are vowels");
    cr_expect(!are_alike("", ""), "without names, the emails decide");
}
