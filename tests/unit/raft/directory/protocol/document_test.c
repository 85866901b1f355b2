#include "raft/directory/protocol/document_private.h"
#include "tests/unit/raft/directory/scim/programs.h"

Test(document, accepts_only_compact_objects)
{
    must(document_valid(quoted("{}")));
    must(document_valid(quoted("{'a b':['\\\\/','\\'','\\u001f\\n','ö',-1.5e3,{'c':true}]}")));
    const char *bad[] = {"",
                         "[1]",
                         "'a'",
                         " {}",
                         "{'a': 1}",
                         "{'a':1",
                         "{'a':'\\/'}",
                         "{'\\u0061':1}",
                         "{'a':'\\u000a'}",
                         "{'a':'\\u001F'}",
                         "{'a':'\xff'}"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        cr_assert(not(document_valid(quoted(bad[i]))), "%s", bad[i]);
    must(document_valid(quoted("{'a':[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]}")));
    must(!document_valid(quoted("{'a':[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]}")));
}

Test(document, accepts_every_escape_that_the_writer_makes)
{
    for (uint8_t byte = 0; byte < 0x80; byte++) {
        struct writer out = room(32), texts = room(1);
        json_begin(&out, nullptr, '{');
        json_add_string(&out, "a", bytes_of(&byte, 1));
        json_end(&out, '}');
        must(document_valid(writer_bytes(&out)));
        struct bytes value = document_member(writer_bytes(&out), "A");
        must(bytes_equal(document_text(value, &texts), bytes_of(&byte, 1)));
    }
}

Test(document, finds_members_behind_strings_that_look_like_structure)
{
    struct bytes json = quoted("{'a':'\\',\\'b\\':1}\\\\','n':{'b':2},'bb':[']'],'B':3}");
    must(bytes_equal(document_member(json, "b"), quoted("3")));
    must(bytes_equal(document_member(json, "bb"), quoted("[']']")));
    must(document_member(json, "c").len == 0);
    must(document_member(quoted("{}"), "c").len == 0);
    must(document_member(quoted("['c']"), "c").len == 0);
}

Test(document, counts_a_single_value_as_one_element)
{
    const char *cases[][2] = {{"", ""},
                              {"[]", ""},
                              {"7", "7|"},
                              {"{'a':1}", "{'a':1}|"},
                              {"[1,[2,3],',']", "1|[2,3]|','|"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct bytes json = quoted(cases[i][0]), element;
        struct writer out = room(32);
        for (struct reader in = reader_of(json); document_next_element(&in, json, &element);) {
            put_raw(&out, element);
            put_u8(&out, '|');
        }
        cr_assert(bytes_equal(writer_bytes(&out), quoted(cases[i][1])), "%s", cases[i][0]);
    }
}

Test(document, a_string_counts_the_same_work_alone_and_as_an_element)
{
    struct bytes array = quoted("['more than 32 bytes, with \\'quotes\\' and \\\\',1]");
    struct reader in = reader_of(array);
    struct json_member item;
    uint64_t alone = 0, inside = 0;
    must(document_next_item(&in, &item, &inside));
    must(bytes_equal(item.value, document_first_value(bytes_from(array, 1), &alone)));
    must(alone == inside);
}

Test(document, a_string_ends_and_counts_alike_wherever_its_escapes_stand)
{
    for (size_t len = 6; len < 70; len++) {
        for (size_t offset = 1; offset + 4 < len; offset++) {
            uint8_t text[70];
            memset(text, 'a', len);
            memset(text + offset, '\\', 3);
            text[0] = text[offset + 3] = text[len - 1] = '"';
            uint64_t work = 0;
            must(document_first_value(bytes_of(text, len), &work).len == len);
            must(work == 19 + len / 32);
        }
    }
}

Test(document, a_selection_has_the_fields_that_a_lookup_finds)
{
    const struct bytes names[] = {bytes_of_text("ab"), bytes_of_text("c")};
    const char *cases[][2] = {
        {"{}", "{}"},
        {"{'a':1,'abc':2,'x':{'ab':3},'y':'\\'c\\':4'}", "{}"},
        {"{'c':[1,{'d':'}'}],'x':0,'AB':'\\\\'}", "{'c':[1,{'d':'}'}],'AB':'\\\\'}"},
        {"{'Ab':null,'ab':2}", "{'Ab':null}"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        uint8_t buffer[64];
        struct writer out = writer_of(buffer, sizeof(buffer));
        struct bytes got = document_put_only(&out, quoted(cases[i][0]), names, ARRAY_LEN(names));
        cr_assert(bytes_equal(got, quoted(cases[i][1])), "case %zu", i);
    }
}
