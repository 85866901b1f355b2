#include "tests/unit/raft/directory/scim/programs.h"

#include <stdio.h>

static const char INES[] =
    "{'userName':'ÖRJAN Rene\xcc\x81','externalId':'Ab\\\\+\\'','title':'','active':false,"
    "'name':{'givenName':'Ines'},'blank':{'a':''},'tags':['Red','blue'],'n':-12.50,"
    "'emails':[{'type':'work','value':'A@x.org','primary':true},{'type':'home','value':'b@y.org'}],"
    "'urn:e':{'manager':{'value':'7'}}}";

static bool is_in_g3(const void *context, uint64_t resource, uint64_t ref)
{
    (void)context;
    return resource == ref_of(ITEM_USER, 9) && (ref == 0 || ref == ref_of(ITEM_GROUP, 3));
}

static bool matches(struct bytes filter)
{
    struct filter_subject subject = {
        .resource = {ref_of(ITEM_USER, 9), 40, 0, 1700000000000, quoted(INES)},
        .is_linked = is_in_g3};
    must(document_valid(subject.resource.document) && filter_valid(filter));
    return filter_matches(filter, &subject);
}

static bool text(const char *path, uint8_t kind, const char *operand)
{
    return matches(term(path, kind, FILTER_CASELESS, quoted(operand)));
}

static struct bytes meta(uint8_t source, uint8_t kind, uint8_t type, const char *operand)
{
    return compiled((struct filter_node){kind, type, source, .operand = quoted(operand)});
}

Test(filter, compares_texts_with_or_without_case)
{
    must(text("USERNAME", FILTER_EQ, "örjan rené") && !text("userName", FILTER_EQ, "örjan"));
    must(text("userName", FILTER_SW, "ör") && !text("userName", FILTER_SW, "rjan"));
    must(text("userName", FILTER_EW, "né") && !text("userName", FILTER_EW, "ren"));
    must(text("userName", FILTER_CO, "n r") && !text("userName", FILTER_CO, "rene"));
    must(text("title", FILTER_CO, "") && !text("title", FILTER_SW, "a"));
    must(text("name.givenName", FILTER_GT, "ine") && text("name.givenName", FILTER_LT, "inesa"));
    must(text("name.givenName", FILTER_GE, "ines") && !text("name.givenName", FILTER_GT, "ines"));
    must(text("name.givenName", FILTER_LE, "ines") && !text("name.givenName", FILTER_LE, "a"));
    must(matches(term("externalId", FILTER_EQ, FILTER_EXACT, quoted("Ab\\+'"))));
    must(!matches(term("externalId", FILTER_EQ, FILTER_EXACT, quoted("ab\\+'"))));
    must(!text("active", FILTER_EQ, "false"));
    must(matches(term("active", FILTER_EQ, FILTER_BOOLEAN, quoted("false"))));
}

Test(filter, treats_missing_and_empty_attributes_as_absent)
{
    must(text("nickName", FILTER_NE, "x") && text("urn:f/a.b", FILTER_NE, "x"));
    must(!text("name.givenName", FILTER_NE, "ines") && text("emails.type", FILTER_NE, "work"));
    must(!text("nickName", FILTER_LT, "x") && !text("nickName", FILTER_PR, ""));
    must(!text("title", FILTER_PR, "") && !text("blank", FILTER_PR, ""));
    must(text("name", FILTER_PR, "") && text("active", FILTER_PR, "") &&
         text("emails", FILTER_PR, ""));
}

Test(filter, compares_a_complex_attribute_by_its_value)
{
    must(text("urn:E/manager", FILTER_EQ, "7") && !text("manager", FILTER_EQ, "7"));
    must(text("emails", FILTER_EW, "y.org") && !text("emails", FILTER_EQ, "work"));
    must(text("tags", FILTER_EQ, "red") && text("tags.value", FILTER_EQ, "blue"));
}

Test(filter, asks_one_element_for_everything_in_brackets)
{
    struct bytes work = equals("type", "work");
    must(matches(
        term("emails", FILTER_ANY, 0, joined(FILTER_AND, work, equals("value", "a@x.org")))));
    must(!matches(
        term("emails", FILTER_ANY, 0, joined(FILTER_AND, work, equals("value", "b@y.org")))));
    must(matches(joined(FILTER_AND, equals("emails.type", "work"), equals("emails", "b@y.org"))));
    must(matches(term("tags", FILTER_ANY, 0, equals("value", "red"))));
    must(!matches(term("ims", FILTER_ANY, 0, term("", FILTER_NOT, 0, work))));
}

Test(filter, combines_terms)
{
    struct bytes both[] = {equals("tags", "green"), equals("tags", "red")};
    for (int a = 0; a < 2; a++) {
        must(matches(term("", FILTER_NOT, 0, both[a])) == !a);
        for (int b = 0; b < 2; b++) {
            must(matches(joined(FILTER_AND, both[a], both[b])) == (a && b));
            must(matches(joined(FILTER_OR, both[a], both[b])) == (a || b));
        }
    }
}

Test(filter, orders_numbers_by_their_value)
{
    const struct {
        const char *json;
        int rank;
    } numbers[] = {{"-1e400", 0},
                   {"-12.5", 1},
                   {"-125E-1", 1},
                   {"-0.0", 2},
                   {"0e9", 2},
                   {"0.001", 3},
                   {"1e-3", 3},
                   {"0.01", 4},
                   {"9.99", 5},
                   {"10", 6},
                   {"0.1e+2", 6},
                   {"10.00", 6},
                   {"9007199254740992", 7},
                   {"9007199254740993", 8},
                   {"1e99999999999999999999", 9}};
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        char json[64];
        (void)snprintf(json, sizeof(json), "{'n':%s}", numbers[i].json);
        struct filter_subject subject = {.resource.document = quoted(json)};
        for (size_t k = 0; k < ARRAY_LEN(numbers); k++) {
            struct bytes operand = quoted(numbers[k].json);
            must(filter_matches(term("n", FILTER_LT, FILTER_NUMBER, operand), &subject) ==
                 (numbers[i].rank < numbers[k].rank));
            must(filter_matches(term("n", FILTER_EQ, FILTER_NUMBER, operand), &subject) ==
                 (numbers[i].rank == numbers[k].rank));
        }
    }
}

Test(filter, reads_the_id_meta_and_links)
{
    must(matches(meta(FILTER_ID, FILTER_EQ, FILTER_EXACT, "9")));
    must(matches(meta(FILTER_RESOURCE_TYPE, FILTER_EQ, FILTER_EXACT, "User")));
    must(matches(meta(FILTER_RESOURCE_TYPE, FILTER_EQ, FILTER_CASELESS, "user")));
    must(matches(meta(FILTER_VERSION, FILTER_GT, FILTER_NUMBER, "5")));
    must(matches(meta(FILTER_MODIFIED, FILTER_GT, FILTER_TIME, "-1")));
    must(!matches(meta(FILTER_MODIFIED, FILTER_GT, FILTER_TIME, "1700000000000")));
    must(!matches(meta(FILTER_CREATED, FILTER_LT, FILTER_TIME, "1")));
    must(matches(meta(FILTER_GROUPS, FILTER_EQ, FILTER_EXACT, "g3")));
    must(!matches(meta(FILTER_GROUPS, FILTER_EQ, FILTER_EXACT, "no id")));
    must(matches(meta(FILTER_GROUPS, FILTER_PR, 0, "")));
    must(!matches(meta(FILTER_MEMBERS, FILTER_PR, 0, "")));
}

Test(filter, refuses_malformed_programs)
{
    struct bytes good = equals("a", "b"), deep = good;
    for (size_t len = 0; len < good.len; len++)
        must(!filter_valid(bytes_of(good.at, len)));
    must(!filter_valid(term("a", FILTER_LE + 1, 0, good)));
    must(!filter_valid(term("", FILTER_AND, 0, quoted(""))));
    must(!filter_valid(joined(FILTER_NOT, good, good)));
    must(!filter_valid(term("a", FILTER_EQ, FILTER_NUMBER, quoted("1."))));
    must(!filter_valid(meta(FILTER_MEMBERS, FILTER_CO, FILTER_EXACT, "7")));
    for (unsigned depth = 1; depth <= 5 * FILTER_DEPTH_MAX; depth++) {
        must(filter_valid(deep));
        deep = term("", FILTER_NOT, 0, deep);
    }
    must(!filter_valid(deep));
}

Test(filter, folds_the_longest_text_once)
{
    struct writer out = room(RESOURCE_DOCUMENT_BYTES_MAX);
    put_text(&out, "{\"a\":\"\\n");
    while (writer_room(&out) > 4)
        put_text(&out, "Ö");
    put_text(&out, "XY\"}");
    struct filter_subject subject = {.resource.document = writer_bytes(&out)};
    struct bytes filter = term("a", FILTER_EW, FILTER_CASELESS, quoted("öxy"));
    must(document_valid(subject.resource.document));
    uint64_t before = work_meter;
    must(filter_matches(filter, &subject));
    uint64_t one = work_meter - before;
    must(filter_matches(joined(FILTER_AND, filter, filter), &subject));
    uint64_t two = work_meter - before - one;
    must(two > one && two < one + one / 10);
}
