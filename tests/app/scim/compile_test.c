/* In the bodies and results of this file, ' stands for " and @ for the enterprise URN. */
#include "app/scim/compile.h"

#include "app/scim/parse.h"
#include "raft/directory/scim/document.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

#define BODY_BYTES   (17u << 20)
#define SLOW_TO_FOLD "\xe1\xbe\x82" /* U+1F82, which decomposes into four code points */

static char body[BODY_BYTES], result[3u << 20];
static struct writer sent;
static unsigned counter; /* what # stands for */

static void put_spelled(struct writer *out, const char *text)
{
    for (; *text != '\0'; text++)
        if (*text == '@')
            put_text(out, URN_ENTERPRISE);
        else if (*text == '#')
            put_decimal(out, counter);
        else
            put_u8(out, *text == '\'' ? '"' : (uint8_t)*text);
}

static void begin(const char *text)
{
    sent = writer_of(body, sizeof(body));
    put_spelled(&sent, text);
}

/* Appends the text `count` times. */
static void repeat(unsigned count, const char *text)
{
    for (counter = 1; counter <= count; counter++)
        put_spelled(&sent, text);
}

static void put_members(struct writer *out, struct bytes members)
{
    struct reader in = reader_of(members);
    if (members.len > 0 && get_u8(&in) == MEMBERS_REPLACE)
        put_text(out, " =");
    for (uint64_t previous = 0; reader_left(&in) > 0;) {
        struct member_change change = member_change_get(&in, &previous);
        cr_assert(!in.bad);
        put_text(out, change.remove ? " -" : " +");
        ref_put(out, change.ref);
    }
}

/*
 * Compiles what was sent for the resource with id 5; with `stored`, as a PATCH of that document.
 * Returns the new document and the change of members, or the refusal.
 */
static const char *outcome(enum item_type type, const char *stored)
{
    struct users_scim write = {.verb = stored ? SCIM_PATCH : SCIM_REPLACE, .type = type, .id = 5};
    struct compiled compiled;
    struct scim_fault fault;
    cr_assert(!sent.bad);
    if (!scim_compile(writer_bytes(&sent), &write, &compiled, &fault)) {
        snprintf(result, sizeof(result), "%u %s: %s", fault.status, fault.type ? fault.type : "-",
                 fault.detail);
        cr_assert(strstr(result, "secret") == NULL, "%s", result);
        return result;
    }
    cr_assert(memmem(write.change.at, write.change.len, "secret", 6) == NULL);
    struct writer out = writer_of(result, sizeof(result));
    if (stored == NULL) {
        cr_assert(document_valid(write.change));
        put_raw(&out, write.change);
    } else {
        char memory[1024];
        struct writer document = writer_of(memory, sizeof(memory));
        uint16_t position = 0;
        put_spelled(&document, stored);
        cr_assert(patch_valid(write.change));
        enum patch_result done =
            patch_apply(writer_bytes(&document), write.change, &out, &position);
        if (done != PATCH_DONE) {
            put_text(&out, done == PATCH_NO_TARGET ? "no target in " : "refused in ");
            put_decimal(&out, position);
        }
    }
    put_members(&out, write.members);
    if (compiled.skipped > 0) {
        put_text(&out, " skipped ");
        put_decimal(&out, compiled.skipped);
    }
    put_u8(&out, 0);
    cr_assert(!out.bad);
    free(compiled.memory);
    return result;
}

/* A `wanted` that ends with * need only begin the outcome. */
static void expect(enum item_type type, const char *stored, const char *wanted)
{
    char text[1024];
    struct writer out = writer_of(text, sizeof(text));
    put_spelled(&out, wanted);
    put_u8(&out, 0);
    size_t len = strlen(text);
    const char *found = outcome(type, stored);
    cr_expect(strncmp(found, text, text[len - 1] == '*' ? len - 1 : len + 1) == 0,
              "\n sent   %.*s\n wanted %s\n found  %.400s",
              writer_len(&sent) < 300 ? (int)writer_len(&sent) : 300, body, text, found);
}

static void user(const char *json, const char *wanted)
{
    begin(json);
    expect(ITEM_USER, NULL, wanted);
}

static void group(const char *json, const char *wanted)
{
    begin(json);
    expect(ITEM_GROUP, NULL, wanted);
}

static void patch_as(enum item_type type, const char *stored, const char *operations,
                     const char *wanted)
{
    begin("{'Operations':[");
    put_spelled(&sent, operations);
    put_text(&sent, "]}");
    expect(type, stored, wanted);
}

static void patch(const char *stored, const char *operations, const char *wanted)
{
    patch_as(ITEM_USER, stored, operations, wanted);
}

static void patch_group(const char *operations, const char *wanted)
{
    patch_as(ITEM_GROUP, "{}", operations, wanted);
}

#define OP(op, path, value) "{'op':'" op "','path':'" path "','value':" value "}"
#define REMOVE(path)        "{'op':'remove','path':'" path "'}"
#define MERGE(value)        "{'op':'replace','value':" value "}"
#define U                   "{'userName':'u'"

/* --- resources -------------------------------------------------------------------------------- */

Test(compile, names_get_the_spelling_of_the_table)
{
    user(" { 'USERNAME' : 'u' , 'n\\u0041me' : { 'GIVENNAME' : 'I' } } ",
         U ",'name':{'givenName':'I'}}");
    user("{'" URN_USER ":username':'u','name.familyname':'V','name':{'givenName':'I'}}",
         U ",'name':{'familyName':'V','givenName':'I'}}");
    user("{'" URN_USER "':{'userName':'u'},'@:DEPARTMENT':'d','@':{'Division':'e'}}",
         U ",'@':{'department':'d','division':'e'}}");
    user(U ",'URN:IETF:params:scim:schemas:extension:enterprise:2.0:user':{'division':'e'}}",
         U ",'@':{'division':'e'}}");
}

Test(compile, unknown_attributes_stay_as_they_were_sent)
{
    const char *same =
        U ",'N':[1.50,-0,1E300,123456789012345678901234567890,[true]],'':'/',"
          "'urn:acme:2.0:User':{'Badge':'\\u0000\\n'},'a b':1,'x[y]':2,'name':{'Z':1}}";
    user(same, same);
    user(U ",'x':'\\ud836\\udc00\\/\\u00f6'}", U ",'x':'\xf0\x9d\xa0\x80/ö'}");
}

Test(compile, empty_values_and_read_only_attributes_are_absent)
{
    user(U ",'title':null,'emails':[ ],'name':{ },'roles':[null,{},{'type':null}],'manager':null,"
           "'x':{'y':[[],{}]},'@':{},'nickName':[],'ims':null}",
         U "}");
    user(U ",'ID':1,'meta':{'location':'x'},'groups':[{'value':'g1'}],'schemas':['urn:other'],"
           "'members':[1],'@':{'manager':{'value':'7','displayName':'M'}}}",
         U ",'@':{'manager':{'value':'7'}}}");
}

Test(compile, types_are_checked_and_formats_are_not)
{
    const char *same = U ",'emails':[{'value':'none','type':'odd'}],'profileUrl':'?','title':''}";
    user(same, same);
    user("{'userName':7}", "400 invalidValue: `userName` must be a string, not a number");
    user("{'userName':['u']}", "400 invalidValue: `userName` must be a string, not an array");
    user("{'userName':' '}", "400 invalidValue: `userName` must have a value*");
    user("{'userName':null}", "400 invalidValue: `userName` is required");
    group("{}", "400 invalidValue: `displayName` is required");
    user(U ",'active':'yes'}", "400 invalidValue: `active` must be true or false, not a string");
    user(U ",'active':1}", "400 invalidValue: `active`*");
    user(U ",'name':'I'}", "400 invalidValue: `name` must be an object, not a string");
    user(U ",'emails':'a'}", "400 invalidValue: `emails` must be an array, not a string");
    user(U ",'emails':['a']}", "400 invalidValue: `emails` must hold objects, not a string");
    user(U ",'emails':[{'value':{'a':1}}]}", "400 invalidValue: `emails.value` must be a string*");
    user(U ",'@':'x'}", "400 invalidValue: `@` must be an object, not a string");
    user(U ",'emails':[{'primary':true},{'PRIMARY':'True'}]}",
         "400 invalidValue: `emails` must have at most one primary*");
}

Test(compile, resources_of_providers_are_normalised)
{
    user(U ",'active':'False','emails':{'value':'a','primary':'True'}}",
         U ",'active':false,'emails':[{'value':'a','primary':true}]}");
    user(U ",'manager':'7'}", U ",'@':{'manager':{'value':'7'}}}");
    user(U ",'@':{'manager':[{'value':'7'}]}}", U ",'@':{'manager':{'value':'7'}}}");
    user(U ",'@':{'manager':{'value':''}}}", U "}");
    user(U ",'manager.value':''}", U "}");
}

Test(compile, a_password_is_dropped_wherever_it_stands)
{
    user(U ",'PassWord':'secret','password':['secret'],'" URN_USER ":password':'secret',"
           "'password.new':'secret','urn:acme:2.0:User':{'p\\u0061ssword':'secret'},"
           "'x':[{'password':{'a':'secret','a':1}}],'passwordHint':'h'}",
         U ",'passwordHint':'h'}");
    user("{'password':secret}", "400 invalidSyntax: the body is not JSON*");
    patch("{}", OP("replace", "PASSWORD", "'secret'"), "{}");
    patch("{}", OP("add", URN_USER ":password", "'secret'"), "{}");
    patch("{}", OP("add", "emails[type eq work].password", "'secret'"), "{}");
    patch("{}", OP("add", "password[secret", "1"), "{}");
    patch("{}", MERGE("{'password':'secret','@':{'Password':'secret'},'title':'t'}"),
          "{'title':'t'}");
}

Test(compile, malformed_bodies_have_defined_answers)
{
    user("\xef\xbb\xbf" U "}", U "}");
    user("", "400 invalidSyntax: the body is not JSON*");
    user(" [1]", "400 invalidSyntax: the body must be an object, not an array");
    user(U ",'USERNAME':null}", "400 invalidSyntax: `USERNAME` is given twice*");
    user(U ",'" URN_USER ":userName':'v'}", "400 invalidSyntax: `userName` is given twice");
    user(U ",'x':[{'a':1,'\\u0041':2}]}", "400 invalidSyntax: `A` is given twice*");
    user("{'userName\\u0000x':'u'}", "400 invalidSyntax: a name has a NUL after `userName`");
}

Test(compile, a_group_has_exactly_the_members_of_its_body)
{
    group("{'displayName':'d'}", "{'displayName':'d'} =");
    group("{'MEMBERS':[{'value':'9','$ref':null},{'Value':'g2'},{'value':'9'},null,{'value':'x'},"
          "{'value':'07'}],'displayName':'d'}",
          "{'displayName':'d'} = +g2 +9 skipped 2");
    group("{'displayName':'d','members':'7'}", "400 invalidValue: `members` must be an array*");
    group("{'displayName':'d','members':['7']}", "400 invalidValue: an element of `members`*");
    group("{'displayName':'d','members':[{'display':'I'}]}", "400 invalidValue: `members.value`*");
    group("{'displayName':'d','members':[{'value':7}]}", "400 invalidValue: `members.value`*");
    group("{'members':[{'value':'7','VALUE':'8'}]}", "400 invalidSyntax: `value` is given twice");
}

/* --- PATCH ------------------------------------------------------------------------------------ */

Test(compile, a_malformed_patch_is_refused_with_its_operation)
{
    patch("{}", "", "400 invalidSyntax: `Operations` must be an array*");
    patch("{}", "7", "400 invalidSyntax: operation 1: it must be an object*");
    patch("{}", REMOVE("title") ",{'op':'remove'}", "400 noTarget: operation 2: *");
    patch("{}", OP("move", "title", "'t'"), "400 invalidSyntax: operation 1: `op`*");
    patch("{}", "{'op':'add','OP':'add'}", "400 invalidSyntax: operation 1: `op` is given twice");
    patch("{}", "{'op':'add','path':'title'}", "400 invalidValue: operation 1: *");
    patch("{}", "{'op':'add','path':7,'value':1}", "400 invalidPath: operation 1: *");
    patch("{}", MERGE("'t'"), "400 invalidValue: operation 1: *");
    patch("{}", MERGE("{'title.x':1}"), "400 invalidPath: operation 1: *");
    patch("{}", MERGE("{'" URN_USER "':{'" URN_USER "':{}}}"), "400 invalidPath: operation 1: *");
    patch("{}", OP("add", "a b", "1"), "400 invalidPath: operation 1: *");
    patch("{}", OP("add", "members", "[]"), "400 invalidPath: operation 1: a user has no*");
    patch("{}", REMOVE("emails[type like 1]"), "400 invalidFilter: operation 1: *");
    patch("{}", OP("add", "name.givenName", "1"), "400 invalidValue: operation 1: `name.given*");
    patch("{}", REMOVE("username"), "400 mutability: operation 1: `userName` is required*");
    patch("{}", MERGE("{'userName':null}"), "400 mutability: operation 1: `userName`*");
}

Test(compile, a_read_only_attribute_may_only_be_repeated)
{
    patch_group(MERGE("{'schemas':['x'],'id':'g5','meta':{'version':'1'},'displayName':'d'}"),
                "{'displayName':'d'}");
    patch("{}", MERGE("{'id':'5','groups':[]}"), "{}");
    patch_group(MERGE("{'id':'5'}"), "400 mutability: operation 1: `id` is read-only");
    patch("{}", OP("replace", "id", "'6'"), "400 mutability*");
    patch("{}", REMOVE("id"), "400 mutability*");
    patch("{}", OP("replace", "meta.created", "'x'"), "400 mutability: operation 1: `meta.cr*");
    patch("{}", OP("replace", "groups", "[]"), "400 mutability*");
    patch("{}", MERGE("{'groups':[{'value':'g1'}]}"), "400 mutability*");
    patch("{}", OP("add", "manager.displayName", "'M'"), "400 mutability*");
}

Test(compile, each_name_of_a_value_without_path_is_a_path)
{
    patch("{'name':{'familyName':'V'}}",
          "{'OP':'Replace','Path':null,'Value':{'name.givenName':'I','@:employeeNumber':'4',"
          "'@':{'DIVISION':'e'},'active':'False'}}",
          "{'name':{'familyName':'V','givenName':'I'},'@':{'employeeNumber':'4','division':'e'},"
          "'active':false}");
    patch("{}", MERGE("{'urn:acme:hr':{'a':1},'urn:acme:2.0:User:boss':{'b':2},'http://a.b/c':3}"),
          "{'urn:acme:hr':{'a':1},'urn:acme:2.0:User':{'boss':{'b':2}},'http://a.b/c':3}");
}

Test(compile, replacing_by_nothing_removes)
{
    const char *stored = "{'name':{'a':1,'b':2},'emails':[{'value':'x'}],'@':{'division':'e'}}";
    patch(stored, MERGE("{'name':{'a':null},'emails':[],'@':null}"), "{'name':{'b':2}}");
    patch(stored, MERGE("{'name':null,'emails':{}}") "," REMOVE("@"), "{}");
    patch(stored, MERGE("{'name':{},'@':{}}") "," OP("add", "emails", "[]"), stored);
}

Test(compile, a_manager_is_taken_in_each_form)
{
    const char *set = "{'@':{'manager':{'value':'7'}}}";
    patch("{}", OP("Add", "@:manager", "'7'"), set);
    patch("{}", OP("Add", "manager", "[{'$ref':null,'value':'7'}]"), set);
    patch("{}", OP("Replace", "@:manager.value", "'7'"), set);
    patch(set, OP("Add", "@:manager", "''"), "{}");
    patch(set, OP("Replace", "@:manager.value", "''"), "{}");
    patch(set, OP("Remove", "manager", "[{'value':'7'}]"), "{}");
}

Test(compile, a_filter_of_equalities_describes_the_element_to_create)
{
    patch("{}", OP("Add", "roles[TYPE eq \\'Type\\' and (primary eq \\'True\\')].Value", "'r'"),
          "{'roles':[{'type':'Type','primary':true,'value':'r'}]}");
    patch("{}", OP("Add", "x[n eq 1.0 and s eq Öl].v", "2"), "{'x':[{'n':1.0,'s':'Öl','v':2}]}");
    patch("{}", OP("Replace", "phoneNumbers[type eq \\'mobile\\'].value", "'1'"),
          "{'phoneNumbers':[{'type':'mobile','value':'1'}]}");
    patch("{}", OP("Add", "eq[eq eq A].v", "2"), "{'eq':[{'eq':'A','v':2}]}");
    patch("{}", OP("Replace", "ims[type eq XMPP].value", "'i'"),
          "{'ims':[{'type':'XMPP','value':'i'}]}");
    patch("{}", OP("Replace", "photos[value eq external].type", "'photo'"), "no target in 1");
    patch("{}", OP("Replace", "roles[primary eq true]", "{'value':'r'}"),
          "{'roles':[{'primary':true,'value':'r'}]}");
    patch("{}", OP("Replace", "emails[type eq \\'wor\\'].value", "'a'"), "no target in 1");
    patch("{}", OP("Replace", "emails[value eq \\'a\\'].type", "'work'"), "no target in 1");
    patch("{}", OP("Add", "emails[type sw w].value", "'a'"), "no target in 1");
    patch("{}", OP("Add", "emails[type eq a and type eq b].value", "'a'"), "no target in 1");
}

Test(compile, remove_with_a_value_removes_only_what_it_lists)
{
    const char *stored = "{'roles':[{'value':'a'},{'value':'b'}]}";
    patch(stored, OP("remove", "roles", "[{'Value':'a'}]"), "{'roles':[{'value':'b'}]}");
    patch(stored, OP("remove", "roles", "[]"), stored);
    patch_group(OP("Remove", "members", "[{'$ref':null,'value':'2'},{'value':'x'}]"), "{} -2");
    patch_group(OP("remove", "members", "{'value':'2'}"), "{} -2");
    patch_group(OP("remove", "members", "[]"), "{}");
    patch_group(OP("remove", "members", "null"), "{} =");
    patch_group(REMOVE("members"), "{} =");
}

Test(compile, a_bare_id_adds_a_member_but_never_replaces_all)
{
    patch_group(OP("add", "members", "'2'"), "{} +2");
    patch_group(OP("replace", "members", "'2'"), "400 invalidValue*");
}

#define ADD_1_2 OP("add", "members", "[{'value':'2'},{'value':'1'}]")

Test(compile, operations_on_members_keep_the_meaning_of_their_order)
{
    patch_group(ADD_1_2 "," REMOVE("members[value eq \\'1\\']"), "{} -1 +2");
    patch_group(REMOVE("members[value eq 1 or (value eq g3 or value eq x)]") "," ADD_1_2,
                "{} +1 +2 -g3");
    patch_group(ADD_1_2 "," OP("replace", "members", "[{'value':'3'}]"), "{} = +3");
    patch_group(MERGE("{'members':[{'value':'3'}]}") "," ADD_1_2 "," REMOVE("members[value eq 3]"),
                "{} = +1 +2");
    patch_group(ADD_1_2 "," REMOVE(URN_GROUP ":members"), "{} =");
    patch_group(OP("replace", "members", "[]"), "{} =");
    patch_group(OP("replace", "members[value eq 1]", "{'value':'2'}"), "{} -1 +2");
    patch_group(OP("replace", "members[value eq x]", "{'value':'2'}"), "400 noTarget*");
    patch_group(REMOVE("members[type eq User]"), "400 invalidFilter: operation 1: `members`*");
    patch_group(REMOVE("members[value ne 1]"), "400 invalidFilter*");
    patch_group(OP("replace", "members[value eq 1].value", "'2'"), "400 mutability*");
}

/* --- where a URN ends ------------------------------------------------------------------------- */

static bool finds(const char *stored, const char *filter)
{
    static uint8_t program[FILTER_BYTES_MAX];
    char document[1024], text[512];
    struct writer json = writer_of(document, sizeof(document)), in = writer_of(text, sizeof(text));
    struct writer out = writer_of(program, sizeof(program));
    struct scim_fault fault;
    put_spelled(&json, stored);
    put_spelled(&in, filter);
    cr_assert(scim_parse_filter(ITEM_USER, writer_bytes(&in), &out, &fault), "%s", fault.detail);
    cr_assert(filter_valid(writer_bytes(&out)));
    struct filter_subject subject = {.resource.document = writer_bytes(&json)};
    return filter_matches(writer_bytes(&out), &subject);
}

/* Returns the format with each $ and ^ replaced. The text lasts for seven more calls. */
static const char *with(const char *format, const char *dollar, const char *caret)
{
    static char texts[8][1024];
    static unsigned next;
    char *text = texts[next++ % ARRAY_LEN(texts)];
    struct writer out = writer_of(text, sizeof(texts[0]));
    for (; *format != '\0'; format++)
        if (*format == '$' || *format == '^')
            put_text(&out, *format == '$' ? dollar : caret);
        else
            put_u8(&out, (uint8_t)*format);
    put_u8(&out, 0);
    cr_assert(!out.bad);
    return text;
}

Test(compile, every_way_to_write_an_extension_stores_it_where_its_name_finds_it)
{
    static const char *const urns[] = {"urn:x:custom:Space", "urn:x:1.0:user:custom", "urn:x:hr",
                                       "urn:x:2.0:User",     "urn:x:2.0:user",        "urn:x:Group",
                                       "urn:x:Oig:User",     "urn:x:crew:1.0",        "@"};
    static const char *const names[] = {"badge", "Badge", "Group", "User", "user"};
    static const char *const operations[] = {
        OP("add", "$", "{'^':'7'}"), OP("replace", "$", "{'^':'7'}"), OP("replace", "$:^", "'7'"),
        MERGE("{'$':{'^':'7'}}"), MERGE("{'$:^':'7'}")};
    for (size_t i = 0; i < ARRAY_LEN(urns) * ARRAY_LEN(names); i++) {
        const char *urn = urns[i / ARRAY_LEN(names)], *name = names[i % ARRAY_LEN(names)];
        if (strcmp(urn, "urn:x:crew:1.0") == 0 && (name[0] == 'G' || name[0] == 'U'))
            continue; /* After a version, that is the end of the URN. */
        char stored[256];
        snprintf(stored, sizeof(stored), "%s", with(U ",'$':{'^':'7'}}", urn, name));
        user(stored, stored);
        user(with(U ",'$:^':'7'}", urn, name), stored);
        for (size_t k = 0; k < ARRAY_LEN(operations); k++)
            patch(U "}", with(operations[k], urn, name), stored);
        cr_expect(finds(stored, with("$:^ eq '7' and $ pr and $[^ pr]", urn, name)), "%s", stored);
        cr_expect_not(finds(stored, with("$:^ ne '7'", urn, name)), "%s", stored);
        patch(stored, with(REMOVE("$:^"), urn, name), U "}");
        patch(stored, with(REMOVE("$"), urn, name), U "}");
        patch(stored, with(MERGE("{'$':null}"), urn, name), U "}");
    }
}

Test(compile, an_object_after_a_resource_type_is_an_attribute)
{
    const char *stored = U ",'urn:x:2.0:User':{'Group':{'a':1}}}";
    user(U ",'urn:x:2.0:User:Group':{'a':1}}", stored);
    user(U ",'urn:x:2.0:User:Group.a':1}", stored);
    patch(U "}", OP("add", "urn:x:2.0:User:Group", "{'a':1}"), stored);
    patch("{}", OP("add", "urn:x:Space:home", "{'a':1}"), "{'urn:x:Space':{'home':{'a':1}}}");
    patch("{}", OP("add", "urn:x:hr:home.a", "{'b':1}"), "{'urn:x:hr':{'home':{'a':{'b':1}}}}");
}

Test(compile, the_attributes_of_one_extension_merge_in_any_case)
{
    user(U ",'urn:x:hr:a':1,'URN:X:HR':{'b':2},'urn:X:hr:c':[3],'" URN_USER ":d':4}",
         U ",'urn:x:hr':{'a':1,'b':2,'c':[3]},'d':4}");
    user(U ",'urn:x:hr:a':1,'urn:x:hr':{'A':2}}", "400 invalidSyntax: `A` is given twice");
    const char *same = U ",'custom:team':1,'urn:x:2.0:User:a:b':2,'urn:x:password:a':3}";
    user(same, same);
}

Test(compile, an_extension_that_a_release_misplaced_is_found_changed_and_removed)
{
    const char *shortened = "{'urn:x:custom':{'Space':{'badge':'7','tags':['a','b']}}}";
    const char *flat = "{'urn:x:custom:Space:badge':'6'}";
    const char *both = "{'urn:x:custom:Space:badge':'6','urn:x:custom':{'Space':{'badge':'7'}}}";
    cr_expect(finds(shortened, "urn:x:custom:space:BADGE eq '7' and urn:x:custom:Space pr"));
    cr_expect(finds(shortened, "urn:x:custom:Space:tags[value eq 'b']"));
    cr_expect(finds(both, "urn:x:custom:Space:badge eq '6' and urn:x:custom:Space:badge eq '7'"));
    cr_expect_not(finds(shortened, "urn:x:custom:Space:badge ne '7'"));
    cr_expect_not(finds(flat, "urn:x:custom:Space:badge ne '6'"));
    cr_expect(finds("{}", "urn:x:custom:Space:badge ne '6'"));
    patch(shortened, OP("replace", "urn:x:custom:Space", "{'badge':'8','tags':['c']}"),
          "{'urn:x:custom:Space':{'badge':'8','tags':['c']}}");
    patch(shortened, OP("remove", "urn:x:custom:Space:tags", "['a']"),
          "{'urn:x:custom':{'Space':{'badge':'7','tags':['b']}}}");
    patch(shortened, REMOVE("urn:x:custom:Space"), "{}");
    patch(shortened, OP("remove", "urn:x:custom:Space", "{}"), "{}");
    patch(both, OP("add", "urn:x:custom:Space:badge", "'8'"), "{'urn:x:custom:Space:badge':'8'}");
    patch(both, REMOVE("urn:x:custom:Space:badge"), "{}");
    patch("{'urn:x:hr:a':1,'urn:x:hr':{'a':2}}", REMOVE("urn:x:hr:a"), "{}");
    user(U ",'urn:x:custom:Space:badge':'6','urn:x:custom':{'Space':{'badge':'7'}}}",
         U ",'urn:x:custom:Space':{'badge':'6'},'urn:x:custom':{'Space':{'badge':'7'}}}");
}

/* --- limits ----------------------------------------------------------------------------------- */

Test(compile, a_document_has_at_most_32_kib)
{
    for (unsigned over = 0; over <= 1; over++) {
        begin(U ",'x':'");
        repeat(RESOURCE_DOCUMENT_BYTES_MAX - (unsigned)writer_len(&sent) - 2 + over, "\\u0061");
        put_spelled(&sent, "'}");
        expect(ITEM_USER, NULL, over ? "413 -: the resource exceeds 32768 bytes*" : U "*");
        cr_assert(over || strlen(result) == RESOURCE_DOCUMENT_BYTES_MAX);
    }
    begin("{'Operations':[{'op':'add','path':'x','value':[");
    repeat(20000, "1,");
    put_text(&sent, "1]}]}");
    expect(ITEM_USER, "{}", "413 -: operation 1: the resource exceeds 32768 bytes at `x`");
}

Test(compile, a_document_has_at_most_16_levels)
{
    const unsigned depths[] = {15, 16, 64};
    const char *wanted[] = {U "*", "400 invalidValue: `x` is nested deeper than 16 levels",
                            "400 invalidSyntax*"};
    for (size_t i = 0; i < ARRAY_LEN(depths) * 2; i++) {
        begin(U ",'x':");
        repeat(depths[i / 2], i % 2 ? "[" : "{'a':");
        put_text(&sent, "1");
        repeat(depths[i / 2], i % 2 ? "]" : "}");
        put_text(&sent, "}");
        expect(ITEM_USER, NULL, wanted[i / 2]);
    }
}

Test(compile, a_request_has_at_most_250000_members_and_10000_operations)
{
    for (unsigned over = 0; over <= 1; over++) {
        begin("{'displayName':'d','members':[");
        repeat(RESOURCE_MEMBERS_MAX + over, "{'value':'#','type':'User'},");
        put_text(&sent, "null]}");
        expect(ITEM_GROUP, NULL,
               over ? "413 -: the request exceeds 250000 members*"
                    : "{'displayName':'d'} = +1 +2*");
        cr_assert(over || strcmp(strrchr(result, ' '), " +250000") == 0);

        begin("{'Operations':[");
        repeat(RESOURCE_OPERATIONS_MAX - 1 + over, OP("add", "members", "[{'value':'#'}]") ",");
        put_spelled(&sent, REMOVE("members[value eq 1]") "]}");
        expect(ITEM_GROUP, "{}",
               over ? "413 -: operation 10001: `Operations` exceeds*" : "{} -1 +2*");
    }
}

Test(compile, the_work_for_other_attributes_is_bounded)
{
    begin("{'displayName':'d',");
    repeat(70000, "'a#':null,");
    put_spelled(&sent, "'z':1}");
    expect(ITEM_GROUP, NULL, "413 -: the work for paths and attributes exceeds*");
    begin("{'Operations':[");
    repeat(9000, OP("add", "x", "'@@'") ",");
    put_spelled(&sent, REMOVE("x") "]}");
    expect(ITEM_GROUP, "{}", "413 -: operation *");
    cr_assert(strstr(result, "the patch, without members, exceeds 1048576 bytes") != NULL);
}

/* Values at the greatest depth cost the most for their bytes. */
Test(compile, no_body_of_64_kib_is_too_much_work)
{
    begin(U ",'x':");
    repeat(15, "[");
    repeat(21800, "[],");
    put_text(&sent, "1");
    repeat(15, "]");
    put_text(&sent, "}");
    expect(ITEM_USER, NULL, U ",'x':[[*");
}

Test(compile, no_path_of_64_kib_is_too_much_work)
{
    begin("{'Operations':[");
    for (unsigned i = 0; i < 16; i++) {
        put_spelled(&sent, "{'op':'remove','path':'members[value eq ");
        repeat(1350, SLOW_TO_FOLD);
        put_spelled(&sent, "]'},");
    }
    put_spelled(&sent, REMOVE("members[value eq 1]") "]}");
    cr_assert(writer_len(&sent) > 65000);
    expect(ITEM_GROUP, "{}", "{} -1");
}

Test(compile, the_work_for_paths_and_empty_members_is_bounded)
{
    static const struct {
        const char *before, *piece, *after;
        unsigned pieces, operations;
    } rows[] = {
        {"'remove','path':'members[value eq ", SLOW_TO_FOLD, "]'", 1300, 40},
        {"'remove','path':'members[", "((((((((value eq 1)))))))) or ", "value eq 1]'", 20000, 1},
        {"'remove','path':'members[", "a pr or ", "a pr]'", 1100000, 1},
        {"'add','value':null,'path':'x[", "a pr or ", "a pr]'", 500, 1000},
        {"'remove','path':'password[", "a pr or ", "a pr]'", 500, 1000},
        {"'add','path':'members','value':[", "{},", "{}]", 70000, 1},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        begin("{'Operations':[");
        for (unsigned k = 0; k < rows[i].operations; k++) {
            put_spelled(&sent, k > 0 ? ",{'op':" : "{'op':");
            put_spelled(&sent, rows[i].before);
            repeat(rows[i].pieces, rows[i].piece);
            put_spelled(&sent, rows[i].after);
            put_text(&sent, "}");
        }
        put_text(&sent, "]}");
        const char *found = outcome(ITEM_GROUP, "{}");
        cr_expect(strncmp(found, "413", 3) == 0 && strstr(found, "the work for paths") != NULL,
                  "row %zu: %.200s", i, found);
    }
}

Test(compile, the_most_members_are_not_too_much_work_in_any_form)
{
    begin("{'Operations':[{'op':'add','value':{'members':[");
    repeat(RESOURCE_MEMBERS_MAX, "{'value':'#','display':'Zo\xc3\xab #','$ref':'Users/#'},");
    put_text(&sent, "null]}}]}");
    expect(ITEM_GROUP, "{}", "{} +1 +2*");
    begin("{'Operations':[{'op':'remove','path':'members[");
    repeat(RESOURCE_MEMBERS_MAX - 1, "value eq \\'#\\' or ");
    put_spelled(&sent, "value eq 1]'}]}");
    expect(ITEM_GROUP, "{}", "{} -1 -2*");
    begin("{'Operations':[");
    repeat(RESOURCE_OPERATIONS_MAX - 1,
           REMOVE("members[value eq \\'2819c223-7f76-453a-919d-413861904646\\']") ",");
    put_spelled(&sent, REMOVE("members[value eq 1]") "]}");
    expect(ITEM_GROUP, "{}", "{} -1");
}

Test(compile, brackets_and_quotes_in_a_string_do_not_end_its_value)
{
    begin(U ",'x':[{'a':']}\\\\','b':'\\']}'},'\\\\\\'[{'],'y':1}");
    expect(ITEM_USER, NULL, U ",'x':[{'a':']}\\\\','b':'\\']}'},'\\\\\\'[{'],'y':1}");
}

Test(compile, a_number_must_fit_a_double)
{
    static const struct {
        const char *before, *after;
        unsigned zeros;
        bool fits;
    } rows[] = {
        {"1.7976931348623157e308", "", 0, true},
        {"-5e-324", "", 0, true},
        {"0e999", "", 0, true},
        {"1", "", 308, true},
        {"1e999", "", 0, false},
        {"-1.8E308", "", 0, false},
        {"1e-999", "", 0, false},
        {"1", "", 309, false},
        {"1.", "1", 5000, false},
        {"1e", "1", 5000, false},
    };
    static const char *const forms[][2] = {
        {U ",'x':[{'n':", "}]}"},
        {"{'Operations':[{'op':'add','path':'x','value':", "}]}"},
        {"{'Operations':[{'op':'replace','value':{'x':{'n':", "}}}]}"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        for (size_t k = 0; k < ARRAY_LEN(forms); k++) {
            begin(forms[k][0]);
            put_text(&sent, rows[i].before);
            repeat(rows[i].zeros, "0");
            put_text(&sent, rows[i].after);
            put_text(&sent, forms[k][1]);
            expect(ITEM_USER, k > 0 ? "{}" : NULL, rows[i].fits ? "{*" : "400 invalidValue*");
        }
    }
}

Test(compile, a_stored_number_that_no_double_holds_can_be_kept_and_removed)
{
    const char *stored = "{'x':[1e999,2]}";
    begin("{'Operations':[" OP("add", "y", "1") "]}");
    expect(ITEM_USER, stored, "{'x':[1e999,2],'y':1}");
    begin("{'Operations':[" OP("remove", "x", "[1e999]") "]}");
    expect(ITEM_USER, stored, "{'x':[2]}");
    begin("{'Operations':[" REMOVE("x") "]}");
    expect(ITEM_USER, stored, "{}");
}
