#include "tests/unit/app/shared/scim/compile_support.h"

#define SLOW_TO_FOLD "\xe1\xbe\x82" /* U+1F82, which decomposes into four code points */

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
         U ",'@':{'manager':{'value':'7','displayName':'M'}}}");
}

Test(compile, types_are_checked_and_formats_are_not)
{
    const char *same = U ",'emails':[{'value':'none','type':'odd'}],'profileUrl':'?','title':''}";
    user(same, same);
    user("{'userName':7.5}", "400 invalidValue: `userName` must be a string, not a number");
    user("{'userName':['u','v']}", "400 invalidValue: `userName` must be a string, not an array");
    user("{'userName':' '}", "400 invalidValue: `userName` must have a value*");
    user("{'userName':null}", "400 invalidValue: `userName` is required");
    group("{}", "400 invalidValue: `displayName` is required");
    user(U ",'active':'yes'}", "400 invalidValue: `active` must be true or false, not a string");
    user(U ",'active':1}", "400 invalidValue: `active`*");
    user(U ",'name':'I'}", "400 invalidValue: `name` must be an object, not a string");
    user(U ",'emails':true}", "400 invalidValue: `emails` must be an array*");
    user(U ",'emails':[1e3]}", "400 invalidValue: `emails` must hold objects, not a number");
    user(U ",'addresses':['a']}", "400 invalidValue: `addresses` must hold objects, not a string");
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
    group("{'displayName':'d','members':true}", "400 invalidValue: `members` must be an array*");
    group("{'displayName':'d','members':[['7']]}", "400 invalidValue: an element of `members`*");
    group("{'displayName':'d','members':[{'display':'I'}]}", "400 invalidValue: `members.value`*");
    group("{'displayName':'d','members':[{'value':7.5}]}", "400 invalidValue: `members.value`*");
    group("{'members':[{'value':'7','VALUE':'8'}]}", "400 invalidSyntax: `value` is given twice");
}

/* --- PATCH ------------------------------------------------------------------------------------ */

Test(compile, a_malformed_patch_is_refused_with_its_operation)
{
    patch("{}", "", "{}");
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
    patch("{}", OP("add", "name.givenName", "[1,2]"),
          "400 invalidValue: operation 1: `name.given*");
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
    patch("{}", OP("add", "groups", "[{'value':'g1'}]"), "400 mutability*");
    patch("{}", MERGE("{'groups':[{'value':'g1'}],'active':false}"), "{'active':false}");
    patch_group(MERGE("{'groups':[{'value':'g1'}]}"), "400 invalidPath*");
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
    patch("{}", OP("Replace", "roles[TYPE eq App and primary eq false].value", "'r'"),
          "{'roles':[{'type':'App','primary':false,'value':'r'}]}");
    patch("{}", MERGE("{'urn:x:hr:keys[type eq door].value':'7'}"),
          "{'urn:x:hr':{'keys':[{'type':'door','value':'7'}]}}");
    patch("{}", OP("Replace", "roles[primary eq false].value", "'r'"), "no target in 1");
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

/* --- limits ----------------------------------------------------------------------------------- */

Test(compile, a_document_has_at_most_32_kib)
{
    for (unsigned over = 0; over <= 1; over++) {
        begin(U ",'x':'");
        repeat(RESOURCE_DOCUMENT_BYTES_MAX - (unsigned)writer_len(&sent) - 2 + over, "\\u0061");
        put_spelled(&sent, "'}");
        expect(ITEM_USER, nullptr, over ? "413 -: the resource exceeds 32768 bytes*" : U "*");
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
        expect(ITEM_USER, nullptr, wanted[i / 2]);
    }
}

Test(compile, a_request_has_at_most_250000_members_and_10000_operations, .description = "slow")
{
    for (unsigned over = 0; over <= 1; over++) {
        begin("{'displayName':'d','members':[");
        repeat(RESOURCE_MEMBERS_MAX + over, "{'value':'#','type':'User'},");
        put_text(&sent, "null]}");
        expect(ITEM_GROUP, nullptr,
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
    expect(ITEM_GROUP, nullptr, "413 -: the work for paths and attributes exceeds*");
    begin("{'Operations':[");
    repeat(9000, OP("add", "x", "'@@'") ",");
    put_spelled(&sent, REMOVE("x") "]}");
    expect(ITEM_GROUP, "{}", "413 -: operation *");
    cr_assert(strstr(result, "the patch, without members, exceeds 1048576 bytes") != nullptr);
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
    expect(ITEM_USER, nullptr, U ",'x':[[*");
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

Test(compile, the_work_for_paths_and_empty_members_is_bounded, .description = "slow")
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
        cr_expect(strncmp(found, "413", 3) == 0 && strstr(found, "the work for paths") != nullptr,
                  "row %zu: %.200s", i, found);
    }
}

Test(compile, the_most_members_are_not_too_much_work_in_any_form, .description = "slow")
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
    expect(ITEM_USER, nullptr, U ",'x':[{'a':']}\\\\','b':'\\']}'},'\\\\\\'[{'],'y':1}");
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
            expect(ITEM_USER, k > 0 ? "{}" : nullptr, rows[i].fits ? "{*" : "400 invalidValue*");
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

Test(compile, a_repeated_name_is_found_at_every_place_among_many)
{
    for (unsigned place = 1; place <= 41; place++) {
        begin(U);
        repeat(40, ",'a#':null");
        counter = place;
        put_spelled(&sent, ",'A#':null}");
        expect(ITEM_USER, nullptr, place <= 40 ? "400 invalidSyntax: `A#` is given twice*" : U "}");
    }
}
