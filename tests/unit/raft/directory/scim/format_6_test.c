/* The rules for SCIM writes that begin with format 6, and their absence before it. */
#include "raft/directory/store/person.h"
#include "tests/unit/raft/directory/scim/people_support.h"

static struct script s;

static void begin(void)
{
    s = script_begin(64, FORMAT_BOUNDS);
}

static void end(void)
{
    script_end(&s);
}

TestSuite(scim_format_6, .init = begin, .fini = end);

static void rise(void)
{
    state_skip(s.state, s.view->index + 1, 6);
}

/* Returns the first user, which a snapshot must be able to load. */
static struct user_row stored(void)
{
    struct row row = {.table = TABLE_USERS, .user = {.id = 1}};
    must(view_get(s.view, &row) && person_valid(&row.user));
    return row.user;
}

#define USER(members) "{'userName':'u','active':true," members "}"

Test(scim_format_6, extras_keep_roles_apart)
{
    const char *both = USER("'roles':[{'value':'a','site':1},{'value':'a','site':2}]");
    (void)post_user(&s, both);
    must(bytes_equal(stored().document, quoted(USER("'roles':[{'value':'a','site':2}]"))));
    rise();
    (void)put_user(&s, 1, both);
    must(bytes_equal(stored().document, quoted(both)));
}

Test(scim_format_6, the_document_tells_where_a_urn_ends)
{
    struct writer out = room(256);
    put_patch_operation(&out, (struct patch_operation){.verb = PATCH_ADD,
                                                       .name = T("u:e:x"),
                                                       .value = quoted("{'a':2}")});
    const char *before = USER("'u:e':{'x':[{'a':1}]}");
    (void)post_user(&s, before);
    (void)RUN(&s, USERS_SCIM, scim, SCIM_PATCH, ITEM_USER, 1, .change = writer_bytes(&out));
    must(bytes_equal(stored().document, quoted(USER("'u:e':{'x':[{'a':1}]},'u:e:x':{'a':2}"))));
    rise();
    (void)put_user(&s, 1, before);
    (void)RUN(&s, USERS_SCIM, scim, SCIM_PATCH, ITEM_USER, 1, .change = writer_bytes(&out));
    must(bytes_equal(stored().document, quoted(USER("'u:e':{'x':[{'a':1},{'a':2}]}"))));
}

Test(scim_format_6, a_row_keeps_its_email_until_a_scim_write)
{
    (void)post_user(&s, USER("'emails':[{'value':'h@x'},{'value':'w@x','type':'work'}]"));
    rise();
    must(bytes_equal(stored().email, T("h@x")));
    (void)set_email(&s, 1, "i@x");
    must(bytes_equal(stored().email, T("i@x")));
    (void)patch_user(&s, 1, "title", nullptr);
    must(bytes_equal(stored().email, T("w@x")));
    (void)set_email(&s, 1, "g#EXT#@x");
    must(bytes_equal(stored().email, T("i@x")));
}

Test(scim_format_6, a_blank_name_stays_until_format_7_writes_it_again)
{
    rise();
    (void)post_user(&s, USER("'displayName':''"));
    state_skip(s.state, s.view->index + 1, FORMAT_NAMES);
    (void)patch_user(&s, 1, "title", "'Chef'");
    must(stored().name.len == 0);
    (void)put_user(&s, 1, USER("'displayName':''"));
    must(bytes_equal(stored().name, T("u")));
}

Test(scim_format_6, an_imported_leaver_shares_no_email_before_format_7)
{
    const char *leaver = "{'userName':'old','emails':[{'value':'a@x'}],'active':false}";
    (void)add_user(&s, "Ann", "a@x");
    for (uint32_t format = FORMAT_NAMES - 1; format <= FORMAT_NAMES; format++) {
        state_skip(s.state, s.view->index + 1, format);
        struct users_answer answer =
            RUN(&s, USERS_SCIM, scim, SCIM_CREATE_SIMPLE, ITEM_USER, .change = quoted(leaver));
        must(answer.kind == (format < FORMAT_NAMES ? USERS_EMAIL_TAKEN : USERS_SCIM_DONE));
    }
}

Test(scim_format_6, adoption_needs_room)
{
    (void)add_user(&s, "Ann", "a@x");
    (void)add_user(&s, "Bo", "b@x");
    (void)RUN(&s, USERS_SET_QUOTA, set_quota, T("default"), 10);
    must(patch_user(&s, 1, "title", nullptr).kind == USERS_SCIM_DONE);
    rise();
    must(patch_user(&s, 2, "title", nullptr).kind == USERS_OVER_LIMIT);
}

Test(scim_format_6, the_principal_name_of_a_guest_is_no_email)
{
    (void)post_user(&s, USER("'emails':[{'value':'g#EXT#@x'}]"));
    must(bytes_equal(stored().email, T("g#EXT#@x")));
    rise();
    (void)put_user(&s, 1, USER("'emails':[{'value':'g#EXT#@x'}],'title':'t'"));
    must(stored().email.len == 0);
}
