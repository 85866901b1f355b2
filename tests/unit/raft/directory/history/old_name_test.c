/* A user whose displayName repeats the email keeps that name from format 11 until it changes. */
#include "raft/directory/store/person.h"
#include "raft/directory/store/store_private.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define ANN(more)                                                                           \
    "{'userName':'ann','displayName':'ann@a.example','emails':[{'value':'ann@a.example'}]," \
    "'name':{'givenName':'Ann','familyName':'Lee'}" more "}"

static void upgrade_with_ann(void)
{
    begin(FORMAT_FULL_NAMES - 1, 0);
    (void)post_user(&s, ANN(",'title':'new'"));
    (void)put_user(&s, 1, ANN(""));
    state_skip(s.state, s.view->index + 1, FORMAT_FULL_NAMES);
}

TestSuite(old_name, .init = upgrade_with_ann, .fini = end, .timeout = 60);

/* Takes the first letter of each event's name: `a` for the email, and `A` for "Ann Lee". */
static void expect_names(const char *letters)
{
    struct row row = ROW(TABLE_USERS, user, directory_of(&s, "acme").number, .id = 1);
    cr_assert(eq(u64, directory_of(&s, "acme").last_event, strlen(letters)));
    for (size_t i = 0; i < strlen(letters); i++)
        cr_assert(eq(chr, (char)event_at(i + 1).name.at[0], letters[i]), "event %zu", i + 1);
    if (!view_get(s.view, &row))
        return;
    must(person_valid(&row.user));
    cr_assert(eq(chr, (char)row.user.name.at[0], letters[strlen(letters) - 1]));
}

Test(old_name, stays_at_the_upgrade_and_in_the_event_of_a_deletion)
{
    expect_names("aa");
    (void)delete_user(&s, 1);
    expect_names("aaa");
}

Test(old_name, changes_with_one_event_even_if_no_attribute_does)
{
    (void)put_user(&s, 1, ANN(""));
    expect_names("aaA");
    (void)put_user(&s, 1, ANN(""));
    expect_names("aaA");
    (void)delete_user(&s, 1);
    expect_names("aaAA");
}

Test(old_name, stays_from_format_13_until_an_attribute_changes)
{
    state_skip(s.state, s.view->index + 1, FORMAT_KEPT_NAMES);
    (void)put_user(&s, 1, ANN(""));
    expect_names("aa");
    (void)put_user(&s, 1, ANN(",'title':'chief'"));
    expect_names("aaA");
}

Test(old_name, is_marked_only_in_events_from_format_12_on)
{
    struct row row = ROW(TABLE_EVENTS, event, directory_of(&s, "acme").number, .sequence = 2);
    must(view_get(s.view, &row) && row.event.type == EVENT_USER_UPDATED && row.event.old_name == 0);
    (void)delete_user(&s, 1);
    row.event.sequence = 3;
    must(view_get(s.view, &row) && row.event.old_name == 1);
}
