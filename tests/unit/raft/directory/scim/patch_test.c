#include "tests/unit/raft/directory/scim/programs.h"

#include <stdio.h>

#define ADD     .verb = PATCH_ADD
#define REPLACE .verb = PATCH_REPLACE
#define REMOVE  .verb = PATCH_REMOVE
#define LIST    (PATCH_PLURAL | PATCH_COMPLEX)
#define WORK    equals("type", "work"), "{'type':'work'}"

static uint8_t patched[RESOURCE_DOCUMENT_BYTES_MAX], program[2 << 20];
static struct writer result;
static uint16_t position;
static bool merges = true;

static enum patch_result apply(struct bytes document, struct bytes operations)
{
    must(document_valid(document) && patch_valid(operations));
    result = writer_of(patched, sizeof(patched));
    enum patch_result outcome = patch_apply(
        document, operations, merges ? PATCH_RULES_5 : PATCH_RULES_4, &result, &position);
    must(outcome != PATCH_DONE || document_valid(writer_bytes(&result)));
    return outcome;
}

static enum patch_result apply_edits(const char *document, const struct edit *edits)
{
    struct writer out = writer_of(program, sizeof(program));
    for (uint16_t i = 0; edits[i].verb != 0; i++)
        put_edit(&out, i + 1, &edits[i]);
    return apply(quoted(document), writer_bytes(&out));
}

static void check(const char *before, const char *after, const struct edit *edits)
{
    cr_assert(apply_edits(before, edits) == PATCH_DONE, "%s", before);
    cr_assert(bytes_equal(writer_bytes(&result), quoted(after)), "%.*s is not %s",
              (int)writer_len(&result), patched, after);
}

#define EDITS(...)                  ((const struct edit[]){__VA_ARGS__, {0}})
#define BECOMES(before, after, ...) check(before, after, EDITS(__VA_ARGS__))
#define STAYS(document, ...)        check(document, document, EDITS(__VA_ARGS__))

Test(patch, sets_and_merges_attributes)
{
    BECOMES("{'title':'a','active':true}", "{'title':'b','active':false,'x':1}",
            {ADD, "TITLE", 0, "'b'"}, {REPLACE, "active", 0, "false"}, {REPLACE, "x", 0, "1"});
    BECOMES("{'name':{'givenName':'a','familyName':'b','middleName':'c'}}",
            "{'name':{'givenName':'d','familyName':'b'}}",
            {REPLACE, "name", PATCH_COMPLEX, "{'GIVENNAME':'d','middleName':null}"});
    BECOMES("{}", "{'x':{'a':2,'c':[1]},'q\\'\\n':1}",
            {ADD, "x", 0, "{'a':1,'A':2,'b':{'n':null},'c':[null,[],1]}"}, {ADD, "q\"\n", 0, "1"});
}

Test(patch, creates_parents_and_removes_empty_ones)
{
    const char *full = "{'urn:e':{'manager':{'value':'7'},'department':'Tugs'}}";
    BECOMES("{}", full, {ADD, "urn:e/manager.value", PATCH_COMPLEX, "'7'"},
            {REPLACE, "urn:e/department", 0, "'Tugs'"});
    BECOMES(full, "{'urn:e':{'department':'Tugs'}}",
            {REMOVE, "urn:e/manager", PATCH_COMPLEX, "'8'"});
    BECOMES(full, "{}", {REMOVE, "urn:e/manager.value"}, {REPLACE, "urn:e/department", 0, "null"});
    BECOMES(full, "{}", {REMOVE, "urn/e"});
    BECOMES("{'emails':[{'value':'a'}]}", "{}", {REPLACE, "emails", LIST, "[]"});
    BECOMES("{}", "{'emails':[{'value':'a'}]}", {ADD, "emails.value", LIST, "'a'"});
    STAYS("{'a':1}", {REMOVE, "urn:e/b.c"}, {REMOVE, "a.c"},
          {REMOVE, "emails", LIST, nullptr, WORK}, {ADD, "emails.value", LIST, "null", WORK});
}

Test(patch, edits_the_elements_that_a_filter_selects)
{
    const char *two = "{'emails':[{'type':'home','value':'a'},{'type':'Work','value':'b','x':1}]}";
    BECOMES(two, "{'emails':[{'type':'home','value':'a'},{'type':'Work','value':'c','x':1}]}",
            {REPLACE, "emails.Value", LIST, "'c'", WORK});
    BECOMES(two, "{'emails':[{'type':'home','value':'a'},{'type':'Work','value':'c','x':1}]}",
            {ADD, "emails", LIST, "{'value':'c'}", WORK});
    BECOMES(two, "{'emails':[{'type':'home','value':'a'},{'type':'work','value':'c'}]}",
            {REPLACE, "emails", LIST, "[{'value':'c'}]", WORK});
    BECOMES(two, "{'emails':[{'type':'home','value':'a'}]}",
            {REMOVE, "emails", LIST, nullptr, WORK});
    BECOMES("{'addresses':[{'type':'home'}]}",
            "{'addresses':[{'type':'home'},{'type':'work','street':'a','postalCode':'1'}]}",
            {ADD, "addresses.street", LIST, "'a'", WORK},
            {ADD, "addresses.postalCode", LIST, "'1'", WORK});
    BECOMES("{'roles':[{'value':'a','primary':true}]}", "{'roles':[{'value':'b','primary':true}]}",
            {REPLACE, "roles.value", LIST, "'b'",
             term("primary", FILTER_EQ, FILTER_BOOLEAN, quoted("true"))});
    BECOMES("{'tags':['a','b']}", "{'tags':['c']}",
            {REMOVE, "tags", 0, nullptr, equals("value", "a")},
            {REPLACE, "tags.value", 0, "'c'", equals("value", "b")});
    BECOMES("{'m':{'type':'work','a':1}}", "{'m':{'type':'work','a':2}}",
            {REPLACE, "m.a", 0, "2", WORK});
}

Test(patch, adds_only_what_is_missing)
{
    const char *one = "{'emails':[{'type':'work','value':'a'}],'title':'t'}";
    STAYS(one, {ADD, "emails", LIST, "[{'VALUE':'a','x':null,'type':'work'}]"},
          {ADD, "emails", LIST, "[]"});
    STAYS(one, {REPLACE, "emails", LIST, "[{'value':'a','type':'work'}]"});
    STAYS(one, {REMOVE, "emails", LIST}, {ADD, "emails.value", LIST, "'a'", WORK});
    BECOMES(one, "{'emails':[{'type':'work','value':'a'},{'type':'a','value':'work'}],'title':'t'}",
            {ADD, "emails", LIST, "[{'type':'a','value':'work'},{'value':'a','type':'work'}]"});
    BECOMES("{'tags':['a']}", "{'tags':['a','b','c']}", {ADD, "tags", 0, "['b','a','b']"},
            {ADD, "tags", 0, "'c'"});
}

Test(patch, ends_the_old_primary)
{
    const char *one = "{'emails':[{'value':'a','primary':true}]}";
    BECOMES(one, "{'emails':[{'value':'a','primary':false},{'value':'b','primary':true}]}",
            {ADD, "emails", LIST, "[{'value':'b','primary':true}]"});
    BECOMES(one, "{'emails':[{'value':'a','primary':false},{'type':'work','primary':true}]}",
            {ADD, "emails.primary", LIST, "true", WORK});
    BECOMES("{'emails':[{'type':'work'},{'primary':true}]}",
            "{'emails':[{'type':'work','primary':true},{'primary':false}]}",
            {REPLACE, "emails.primary", LIST, "true", WORK});
    STAYS(one, {ADD, "emails", LIST, "[{'primary':true,'value':'a'}]"});
}

Test(patch, removes_only_the_listed_elements)
{
    const char *two = "{'roles':[{'value':'a','type':'t'},{'value':'b'}]}";
    BECOMES(two, "{'roles':[{'value':'b'}]}",
            {REMOVE, "roles", LIST, "[{'$ref':null,'value':'a'}]"});
    BECOMES(two, "{}", {REMOVE, "roles", LIST, "['b',{'type':'t'}]"});
    STAYS(two, {REMOVE, "roles", LIST, "[{},{'value':null},{'value':'a','type':'u'}]"},
          {REMOVE, "roles", LIST, "[]"});
}

Test(patch, identifies_an_element_by_its_value_and_its_type)
{
    const char *ann = "{'emails':[{'value':'Änn@x','type':'work','primary':true}]}";
    STAYS(ann, {ADD, "emails", LIST, "[{'value':'änn@X'},{'value':'Änn@x','type':'WORK'}]"});
    STAYS(ann, {REMOVE, "emails", LIST, "[{'value':'Änn@x','type':'home'}]"});
    BECOMES(ann, "{}",
            {REMOVE, "emails", LIST, "[{'value':'änn@x','display':'d','primary':false}]"});
    BECOMES(ann, "{'emails':[{'value':'Änn@x','type':'work','primary':false,'display':'d'}]}",
            {ADD, "emails", LIST, "[{'value':'änn@x','primary':false,'display':'d'}]"});
    BECOMES("{'roles':[{'value':'A','primary':true}]}",
            "{'roles':[{'value':'A','primary':true},{'value':'B','primary':false}]}",
            {ADD, "roles", LIST, "[{'value':'B','primary':true}]"},
            {ADD, "roles", LIST, "[{'value':'A','primary':true}]"});
    BECOMES("{'photos':[{'value':'a'}]}", "{'photos':[{'value':'A'}]}",
            {ADD, "photos", LIST, "[{'value':'A'}]"}, {REMOVE, "photos", LIST, "[{'value':'a'}]"});
    BECOMES("{'roles':[{'value':'a'},{'value':'b'},{'value':'a'}]}", "{'roles':[{'value':'b'}]}",
            {REMOVE, "roles", LIST, "[{'value':'A'}]"});
}

Test(patch, keeps_custom_elements_that_only_share_a_value)
{
    const char *pairs = "{'urn:e':{'x':[{'name':'a','value':1},{'name':'b','value':1}]}}";
    BECOMES("{}", pairs, {ADD, "urn:e/x", 0, "[{'name':'a','value':1},{'name':'b','value':1}]"});
    BECOMES("{}", "{'urn:e':{'x':[{'value':1}]}}",
            {ADD, "urn:e", 0, "{'x':[{'value':1},{'value':'1'}]}"});
}

Test(patch, adds_and_removes_a_whole_document_of_elements_again)
{
    struct writer list = room(RESOURCE_DOCUMENT_BYTES_MAX),
                  document = room(RESOURCE_DOCUMENT_BYTES_MAX);
    for (uint64_t i = 0; writer_room(&list) > 100; i++) {
        put_text(&list, i == 0 ? "[{'value':'" : ",{'value':'");
        put_decimal(&list, i);
        put_text(&list, "'}");
    }
    put_text(&list, "]");
    put_text(&document, "{'roles':");
    put_raw(&document, writer_bytes(&list));
    put_raw(&document, bytes_of("}", 2));
    put_u8(&list, 0);
    STAYS((char *)document.start, {ADD, "roles", LIST, (char *)list.start});
    BECOMES((char *)document.start, "{}", {REMOVE, "roles", LIST, (char *)list.start});
}

Test(patch, names_the_operation_that_fails)
{
    must(apply_edits("{'a':1}", EDITS({ADD, "b", 0, "1"}, {REPLACE, "emails.value", LIST, "'a'",
                                                           equals("type", "x")})) ==
         PATCH_NO_TARGET);
    must(position == 2 && writer_len(&result) == 0);
    must(apply_edits("{'a':1}", EDITS({ADD, "a.b", 0, "1"})) == PATCH_BAD_VALUE);
    must(apply_edits("{}", EDITS({ADD, "name", PATCH_COMPLEX, "1"})) == PATCH_BAD_VALUE);
    const char *deep = "[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]";
    must(apply_edits("{}", EDITS({ADD, "a", 0, deep})) == PATCH_DONE);
    must(apply_edits("{}", EDITS({ADD, "a.b", 0, deep})) == PATCH_BAD_VALUE);
}

Test(patch, fills_a_document_to_its_last_byte)
{
    static char value[3 * RESOURCE_DOCUMENT_BYTES_MAX];
    const size_t fits = RESOURCE_DOCUMENT_BYTES_MAX - 6;
    const size_t lengths[] = {fits, fits + 1, sizeof(value) - 1};
    for (size_t i = 0; i < ARRAY_LEN(lengths); i++) {
        memset(value, '7', lengths[i]);
        must(apply_edits("{}", EDITS({ADD, "a", 0, value})) ==
             (i == 0 ? PATCH_DONE : PATCH_TOO_LARGE));
    }
}

/* Applies operations that each add another email, or replace a title behind the emails. */
static enum patch_result apply_many(uint16_t emails, uint16_t titles)
{
    struct writer out = writer_of(program, sizeof(program));
    for (int i = 1; i <= emails + titles; i++) {
        char value[64];
        (void)snprintf(value, sizeof(value), i <= emails ? "[{'value':'u%d@example.org'}]" : "'%d'",
                       i);
        put_edit(&out, i,
                 i <= emails ? &(struct edit){ADD, "emails", LIST, value}
                             : &(struct edit){REPLACE, "title", 0, value});
    }
    return apply(quoted("{}"), writer_bytes(&out));
}

static void check_work(uint16_t last_position)
{
    must(apply_many(1000, 0) == PATCH_DONE);
    must(apply_many(50, RESOURCE_OPERATIONS_MAX - 50) == PATCH_DONE);
    must(apply_many(1000, RESOURCE_OPERATIONS_MAX - 1000) == PATCH_TOO_COSTLY);
    /* Nodes of two versions diverge if this number changes within a cluster format. */
    cr_assert(position == last_position, "%u", position);
}

Test(patch, bounds_its_work_alike_on_every_node)
{
    check_work(2192);
    merges = false;
    check_work(1326);
}

Test(patch, refuses_malformed_programs)
{
    const struct edit bad[] = {{.verb = 0, "a", 0, "1"},
                               {ADD, "", 0, "1"},
                               {ADD, "a", 4, "1"},
                               {ADD, "a"},
                               {ADD, "\xff", 0, "1"},
                               {ADD, "a", 0, "[1, 2]"},
                               {ADD, "a", 0, "1", quoted("x")},
                               {ADD, "a", 0, "1", {0}, "[1]"}};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        struct writer out = room(64);
        put_edit(&out, 1, &bad[i]);
        cr_assert(not(patch_valid(writer_bytes(&out))), "%zu", i);
    }
}
