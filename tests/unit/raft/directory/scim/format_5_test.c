/* The rules for SCIM writes that begin with FORMAT_BOUNDS, and their absence before it. */
#include "app/shared/scim/attributes.h"
#include "raft/directory/protocol/document_private.h"
#include "tests/unit/raft/directory/scim/people_support.h"

static struct script s;

static void begin(void)
{
    s = script_begin(64, FORMAT_ROWS);
}

static void end(void)
{
    script_end(&s);
}

TestSuite(scim_format_5, .init = begin, .fini = end);

static void rise(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_BOUNDS);
}

static bool user_is(uint64_t id, const char *document)
{
    struct row row = {.table = TABLE_USERS, .user = {.id = id}};
    return view_get(s.view, &row) && bytes_equal(row.user.document, quoted(document));
}

Test(scim_format_5, no_write_stores_an_element_twice)
{
    const char *twice =
        "{'userName':'u','roles':[{'value':'a'},{'value':'A','type':'t'}],"
        "'urn:e':{'x':[{'value':'b','primary':true},{'value':'b','primary':false}]},"
        "'active':true}";
    (void)post_user(&s, twice);
    must(user_is(1, twice));
    rise();
    (void)put_user(&s, 1, twice);
    must(user_is(1, "{'userName':'u','roles':[{'value':'a','type':'t'}],"
                    "'urn:e':{'x':[{'value':'b','primary':true}]},'active':true}"));
    (void)post_user(&s,
                    "{'userName':'v','emails':[{'value':'a@x'},{'value':'b@x','primary':true}]}");
    must(set_email(&s, 2, "A@x").kind == USERS_PATCHED);
    must(user_is(2, "{'userName':'v','emails':[{'value':'a@x','primary':true}],'active':true}"));
}

Test(scim_format_5, active_cannot_be_removed)
{
    (void)post_user(&s, "{'userName':'u','active':false}");
    (void)post_user(&s, "{'userName':'v','active':false}");
    (void)patch_user(&s, 1, "active", nullptr);
    must(user_is(1, "{'userName':'u'}"));
    rise();
    (void)patch_user(&s, 1, "title", "'t'");
    (void)patch_user(&s, 2, "active", nullptr);
    (void)patch_user(&s, 2, "active", "null");
    must(user_is(1, "{'userName':'u','title':'t','active':true}"));
    must(user_is(2, "{'userName':'v','active':false}"));
}

/* Creates a group, or replaces that with this id. Returns the id of the group in its way, or 0. */
static uint64_t rival_of(uint64_t id, const char *document)
{
    struct users_answer answer =
        RUN(&s, USERS_SCIM, scim, .verb = id == 0 ? SCIM_CREATE : SCIM_REPLACE, ITEM_GROUP, id,
            quoted(document));
    return answer.kind == USERS_SCIM_DONE ? 0 : ref_id(answer.scim_refused.other);
}

Test(scim_format_5, groups_share_a_name_if_their_external_ids_differ)
{
    must(rival_of(0, "{'displayName':'Ops','externalId':'a'}") == 0);
    must(rival_of(0, "{'displayName':'ops','externalId':'b'}") == 1);
    rise();
    must(rival_of(0, "{'displayName':'ops','externalId':'b'}") == 0);
    must(rival_of(0, "{'displayName':'OPS','externalId':'B'}") == 0);
    must(rival_of(0, "{'displayName':'OPS','externalId':'b'}") == 2);
    must(rival_of(0, "{'displayName':'Ops'}") == 1 && rival_of(1, "{'displayName':'Ops'}") == 2);
    must(rival_of(1, "{'displayName':'OPS','externalId':'a'}") == 0);
    must(rival_of(1, "{'displayName':'Ops','externalId':'B'}") == 3);
    must(rival_of(0, "{'displayName':'Dev'}") == 0 && rival_of(4, "{'displayName':'dev'}") == 0);
    must(rival_of(2, "{'displayName':'Dev','externalId':'b'}") == 4);
}

/* The node has no schema, so it lists these attributes itself. */
Test(scim_format_5, the_node_compares_values_as_the_attribute_table_says)
{
    for (const struct attribute *a = scim_schemas[ITEM_USER].attributes; a->name != nullptr; a++) {
        const struct attribute *value = attribute_find(a->sub, T("value"));
        bool has = value != nullptr &&
                   (a->flags & (ATTRIBUTE_PLURAL | ATTRIBUTE_READ_ONLY)) == ATTRIBUTE_PLURAL;
        cr_expect(element_rule_of(T(""), T(a->name)) == (!has ? ELEMENTS_CUSTOM
                                                         : value->flags & ATTRIBUTE_CASE_EXACT
                                                             ? ELEMENTS_EXACT
                                                             : ELEMENTS_CASELESS),
                  "%s", a->name);
    }
}

Test(scim_format_5, a_new_email_merges_with_an_equal_element)
{
    const char *document = "{'userName':'u','emails':[{'value':'a@x'},{'value':'b@x'}]}";
    (void)post_user(&s, document);
    (void)set_email(&s, 1, "b@x");
    must(user_is(1, "{'userName':'u','emails':[{'value':'b@x'},{'value':'b@x'}],'active':true}"));
    rise();
    (void)put_user(&s, 1, document);
    (void)set_email(&s, 1, "b@x");
    must(user_is(1, "{'userName':'u','emails':[{'value':'b@x'}],'active':true}"));
}
