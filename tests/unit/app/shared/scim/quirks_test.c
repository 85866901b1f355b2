/* Each spelling of a name or a value, in each kind of request, must give the same result. */
#include "tests/unit/app/shared/scim/compile_support.h"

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

Test(quirks, every_way_to_write_an_extension_stores_it_where_its_name_finds_it)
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

Test(quirks, an_object_after_a_resource_type_is_an_attribute)
{
    const char *stored = U ",'urn:x:2.0:User':{'Group':{'a':1}}}";
    user(U ",'urn:x:2.0:User:Group':{'a':1}}", stored);
    user(U ",'urn:x:2.0:User:Group.a':1}", stored);
    patch(U "}", OP("add", "urn:x:2.0:User:Group", "{'a':1}"), stored);
    patch("{'urn:x:1.0:user:custom':{'home':{'a':1}}}",
          OP("add", "urn:x:1.0:user:custom:home", "{'a':2}"),
          "{'urn:x:1.0:user:custom':{'home':{'a':2}}}");
    patch("{}", OP("add", "urn:x:Space:home", "{'a':1}"), "{'urn:x:Space':{'home':{'a':1}}}");
    patch("{}", OP("add", "urn:x:hr:home.a", "{'b':1}"), "{'urn:x:hr':{'home':{'a':{'b':1}}}}");
}

Test(quirks, the_attributes_of_one_extension_merge_in_any_case)
{
    user(U ",'urn:x:hr:a':1,'URN:X:HR':{'b':2},'urn:X:hr:c':[3],'" URN_USER ":d':4}",
         U ",'urn:x:hr':{'a':1,'b':2,'c':[3]},'d':4}");
    user(U ",'urn:x:hr:a':1,'urn:x:hr':{'A':2}}", U ",'urn:x:hr:a':1,'urn:x:hr':{'A':2}}");
    const char *same = U ",'custom:team':1,'urn:x:2.0:User:a:b':2,'urn:x:password:a':3}";
    user(same, same);
}

Test(quirks, an_extension_that_a_release_misplaced_is_found_changed_and_removed)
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
    patch(shortened, MERGE("{'urn:x:custom:Space:badge':'8','urn:x:custom:Space:tags':['c']}"),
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

/* --- lenient forms ---------------------------------------------------------------------------- */

/* A role in JSON text, inside a JSON string and inside a string of a path. */
#define ROLE "'{\\'id\\':\\'r\\',\\'value\\':\\'7\\',\\'displayName\\':\\'D\\'}'"
#define ROLE_IN_PATH                                                            \
    "\\'{\\\\\\'id\\\\\\':\\\\\\'r\\\\\\',\\\\\\'value\\\\\\':\\\\\\'7\\\\\\'," \
    "\\\\\\'displayName\\\\\\':\\\\\\'D\\\\\\'}\\'"

static const char *const FORMS_OF_7[] = {"'7'", "7",           "['7']",
                                         "[7]", "{'VALUE':7}", "[{'value':7}]"};

Test(quirks, every_form_of_an_element_means_the_same_in_every_operation)
{
    static const char *const names[] = {"emails",       "phoneNumbers",    "ims", "photos", "roles",
                                        "entitlements", "x509Certificates"};
    static const char *const operations[] = {OP("add", "$", "^"), OP("replace", "$", "^"),
                                             MERGE("{'$':^}"), MERGE("{'" URN_USER ":$':^}")};
    for (size_t i = 0; i < ARRAY_LEN(names) * ARRAY_LEN(FORMS_OF_7); i++) {
        const char *name = names[i % ARRAY_LEN(names)], *form = FORMS_OF_7[i / ARRAY_LEN(names)];
        char stored[128];
        snprintf(stored, sizeof(stored), "%s", with(U ",'$':[{'value':'7'}]}", name, ""));
        user(with(U ",'$':^}", name, form), stored);
        for (size_t k = 0; k < ARRAY_LEN(operations); k++)
            patch(U "}", with(operations[k], name, form), stored);
        patch(with(U ",'$':[{'value':'7'},{'value':'8'}]}", name, ""),
              with(OP("remove", "$", "^"), name, form), with(U ",'$':[{'value':'8'}]}", name, ""));
        patch("{}", with(OP("replace", "$[type eq t]", "^"), name, form),
              with("{'$':[{'type':'t','value':'7'}]}", name, ""));
        cr_expect(finds(stored, with("$ eq 7 and $[value eq 7]", name, "")));
    }
    user("{'userName':-7,'externalId':12345678901234567890,'manager':3,'x':4,'roles':['']}",
         "{'userName':'-7','externalId':'12345678901234567890','@':{'manager':{'value':'3'}},'x':"
         "4}");
    patch("{'x':['a','b']}", OP("remove", "x", "'a'") "," MERGE("{'id':5}"), "{'x':['b']}");
    begin(U ",'title':1");
    repeat(400, "0");
    put_text(&sent, "}");
    expect(ITEM_USER, nullptr, "400 invalidValue*");
}

Test(quirks, members_have_the_same_forms_in_every_operation)
{
    for (size_t i = 0; i < 2 * ARRAY_LEN(FORMS_OF_7); i++) {
        char form[64];
        snprintf(form, sizeof(form), i % 2 ? "{'Members':%s}" : "%s", FORMS_OF_7[i / 2]);
        group(with("{'displayName':'d','members':$}", form, ""), "{'displayName':'d'} = +7");
        patch_group(with(OP("add", "members", "$"), form, ""), "{} +7");
        patch_group(with(OP("replace", "members", "$"), form, ""), "{} = +7");
        patch_group(with(MERGE("{'members':$}"), form, ""), "{} = +7");
        patch_group(with(OP("remove", "members", "$"), form, ""), "{} -7");
    }
    patch_group(OP("replace", "members", "['g1',2,'x']"), "{} = +g1 +2 skipped 1");
}

Test(quirks, a_form_that_is_not_understood_never_empties_a_group)
{
    static const char *const forms[] = {"''",
                                        "'1,2'",
                                        "['ann']",
                                        "'[1]'",
                                        "1.0",
                                        "false",
                                        "[[1]]",
                                        "{'id':'1'}",
                                        "{'value':['1']}",
                                        "{'users':['1']}",
                                        "{'members':'1 2'}",
                                        "{'members':{'members':[1]}}"};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        group(with("{'displayName':'d','members':$}", forms[i], ""), "400 invalidValue*");
        patch_group(with(OP("replace", "members", "$"), forms[i], ""), "400 invalidValue*");
        begin(with("{'Operations':[" OP("remove", "members", "$") "]}", forms[i], ""));
        const char *found = outcome(ITEM_GROUP, "{}");
        cr_expect(strcmp(found, "{}") == 0 || strncmp(found, "400", 3) == 0, "%s", forms[i]);
    }
}

Test(quirks, a_role_in_json_text_stands_for_that_role)
{
    static const char *const names[] = {"roles", "entitlements"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        char role[128], both[256];
        snprintf(role, sizeof(role), "%s",
                 with(U ",'$':[{'value':'7','display':'D'}]}", names[i], ""));
        snprintf(both, sizeof(both), "%s",
                 with(U ",'$':[{'value':^},{'value':'7'}]}", names[i], ROLE));
        user(with(U ",'$':[{'value':^}]}", names[i], ROLE), role);
        user(with(U ",'$':^}", names[i], ROLE), role);
        patch(U "}", with(OP("add", "$", "[{'value':^}]"), names[i], ROLE), role);
        patch(both, with(MERGE("{'$':[^]}"), names[i], ROLE), role);
        patch(with(U ",'$':[{'value':^}]}", names[i], ROLE),
              with(OP("add", "$", "^"), names[i], ROLE), role);
        patch(both, with(OP("remove", "$", "[{'value':^}]"), names[i], ROLE), U "}");
        patch(both, with(REMOVE("$[value eq ^]"), names[i], ROLE_IN_PATH), U "}");
        cr_expect(finds(role, with("$ eq ^ and $.value eq ^ and $[value eq ^]", names[i], ROLE)));
        cr_expect(
            finds(with("{'$':[{'value':^}]}", names[i], ROLE), with("$ eq ^", names[i], ROLE)));
        cr_expect_not(finds(both, with("$[value ne ^]", names[i], ROLE)));
    }
    patch("{'roles':[{'value':'a','type':'t','primary':true}]}",
          OP("replace", "roles[primary eq true].value", ROLE),
          "{'roles':[{'value':'7','type':'t','primary':true,'display':'D'}]}");
    patch("{}", OP("replace", "roles[type eq t].value", ROLE),
          "{'roles':[{'type':'t','value':'7','display':'D'}]}");
    patch("{}", OP("add", "roles.value", ROLE), "{'roles':[{'value':'7'}]}");
    user(U ",'roles':[{'display':'own','value':" ROLE "}]}",
         U ",'roles':[{'display':'own','value':'7'}]}");
    const char *same =
        U ",'ims':[{'value':" ROLE "}],'roles':[{'value':'{\\'id\\':1}'},{'value':'{'}]}";
    user(same, same);
}

Test(quirks, active_cannot_be_removed)
{
    static const char *const operations[] = {REMOVE("ACTIVE"),
                                             REMOVE(URN_USER ":active"),
                                             OP("remove", "active", "false"),
                                             OP("replace", "active", "null"),
                                             OP("replace", "active", "[]"),
                                             MERGE("{'active':null}"),
                                             MERGE("{'" URN_USER "':{'Active':null}}")};
    for (size_t i = 0; i < ARRAY_LEN(operations); i++)
        patch("{'active':false}", with("$," OP("add", "title", "'t'"), operations[i], ""),
              "{'active':false,'title':'t'}");
}

Test(quirks, a_missing_primary_is_false)
{
    static const char *const tests[] = {"primary eq false", "PRIMARY eq False", "primary ne true"};
    for (size_t i = 0; i < 2 * ARRAY_LEN(tests); i++) {
        const char *name = i % 2 ? "emails" : "keys", *test = tests[i / 2];
        char first[64], both[96];
        snprintf(first, sizeof(first), "{'%s':[{'value':'a','primary':true}]}", name);
        snprintf(both, sizeof(both), "{'%s':[{'value':'a','primary':true},{'value':'b'}]}", name);
        cr_expect(finds(both, with("$[^ and value eq b] and $.^", name, test)), "%s", test);
        cr_expect_not(finds(first, with("$[^] or $.^", name, test)), "%s", test);
        patch(both, with(REMOVE("$[^]"), name, test), first);
    }
    cr_expect_not(finds("{}", "emails.primary eq false or primary eq false"));
    cr_expect_not(finds("{'emails':[{'value':'b'}]}", "emails[primary ne false]"));
}

Test(quirks, what_describes_a_manager_goes_when_another_comes)
{
    static const char *const operations[] = {
        OP("replace", "manager", "$"), OP("add", "@:manager.value", "$"),
        MERGE("{'@':{'manager':{'value':$}}}"), OP("add", "manager", "[{'value':$}]")};
    const char *stored = "{'@':{'manager':{'value':'2','$ref':'U/2','displayName':'Old'}}}";
    const char *named = "{'@':{'manager':{'value':'3','displayName':'New'}}}";
    for (size_t i = 0; i < ARRAY_LEN(operations); i++) {
        patch(stored, with(operations[i], "'3'", ""), "{'@':{'manager':{'value':'3'}}}");
        patch(stored, with(operations[i], "2", ""), stored);
    }
    patch(stored, OP("replace", "manager", "{'displayName':'New','value':'3'}"), named);
    patch(stored, MERGE("{'manager.displayName':'New','manager.value':'3'}"), named);
    patch(stored, OP("add", "manager", "'3'") "," OP("add", "manager.displayName", "'New'"), named);
    patch("{'@':{'manager':{'displayName':'New'}}}", OP("add", "manager", "'3'"),
          "{'@':{'manager':{'displayName':'New','value':'3'}}}");
    patch(stored, REMOVE("manager.value"), "{}");
    patch(stored, MERGE("{'manager':{'value':null}}"), "{}");
}

Test(quirks, a_single_value_may_come_in_an_array)
{
    static const char *const cases[][3] = {
        {"active", "false", U ",'active':false}"},
        {"active", "'False'", U ",'active':false}"},
        {"userName", "'v'", "{'userName':'v'}"},
        {"externalId", "7", U ",'externalId':'7'}"},
        {"name", "{'givenName':['A']}", U ",'name':{'givenName':'A'}}"},
        {"name.givenName", "'A'", U ",'name':{'givenName':'A'}}"},
        {"emails[type eq work].value", "'a'", U ",'emails':[{'type':'work','value':'a'}]}"},
        {"@:department", "'d'", U ",'@':{'department':'d'}}"},
        {"@", "{'department':'d'}", U ",'@':{'department':'d'}}"},
        {"id", "'5'", U "}"},
    };
    static const char *const forms[] = {OP("add", "$", "[^]"), OP("replace", "$", "[ ^ ]"),
                                        MERGE("{'$':[^]}"), MERGE("[{'$':^}]")};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        for (size_t k = 0; k < ARRAY_LEN(forms); k++)
            patch(U "}", with(forms[k], cases[i][0], cases[i][1]), cases[i][2]);
        patch(U "}", with(OP("replace", "$", "[^,^]"), cases[i][0], cases[i][1]), "400 *");
        patch(U "}", with(OP("replace", "$", "[[^]]"), cases[i][0], cases[i][1]), "400 *");
    }
    user("{'userName':['u'],'active':[false],'tags':['a']}", U ",'active':false,'tags':['a']}");
    patch("{'name':{'givenName':'A'}}", OP("replace", "name", "[{}]"),
          "{'name':{'givenName':'A'}}");
}

Test(quirks, an_add_without_a_value_adds_the_members_that_its_filter_names)
{
    patch_group("{'op':'add','path':'members[ value eq \\'1\\' ]'}", "{} +1");
    patch_group(OP("Add", "members[value eq 1 or value eq g2 or value eq x]", "null"),
                "{} +1 +g2 skipped 1");
    patch_group("{'op':'add','path':'members[value ne 1]'}", "400 invalidFilter*");
    patch_group("{'op':'add','path':'members[value eq 1].value'}", "400 mutability*");
    patch_group("{'op':'add','path':'members'}", "400 invalidValue*");
    patch_group("{'op':'replace','path':'members[value eq 1]'}", "400 invalidValue*");
    patch(U "}", "{'op':'add','path':'emails[value eq a]'}", "400 invalidValue*");
}
