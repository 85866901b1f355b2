/* A user of release 0.4.0 shows its first address, until an event announces the work address. */
#include "raft/directory/protocol/login.h"
#include "raft/directory/scim/ancestry.h"
#include "raft/directory/store/store_private.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define ANN(more)                                             \
    "{'userName':'ann','emails':[{'value':'home@a.example'}," \
    "{'value':'work@a.example','type':'work'}]" more "}"

static void upgrade_with_ann(void)
{
    begin(FORMAT_WORK_EMAIL - 1, 0);
    (void)post_user(&s, ANN(",'title':'new'"));
    (void)put_user(&s, 1, ANN(""));
    state_skip(s.state, s.view->index + 1, FORMAT_PAST);
}

TestSuite(old_email, .init = upgrade_with_ann, .fini = end, .timeout = 60);

/* Takes the first letter of each event's email. */
static void expect_emails(const char *letters)
{
    cr_assert(eq(u64, directory_of(&s, "acme").last_event, strlen(letters)));
    for (size_t i = 0; i < strlen(letters); i++)
        cr_assert(eq(chr, (char)event_at(i + 1).email.at[0], letters[i]), "event %zu", i + 1);
}

static bool shows_home(const struct writer *out)
{
    struct reader in = reader_of(writer_bytes(out));
    return bytes_equal(get_event(&in).email, T("home@a.example"));
}

Test(old_email, stays_at_login_and_in_a_sync)
{
    static uint8_t page[EVENT_BYTES_MAX];
    const uint8_t question[] = {LOGIN_ID, '1'};
    struct writer out = writer_of(page, sizeof(page));
    struct ancestry walk = {0};
    must(ancestry_begin(s.view, &walk, 1, bytes_of(question, 2), &out) == 1 && shows_home(&out));
    ancestry_done(&walk);
    (void)RUN(&s, USERS_ADMIN, admin, ADMIN_CREATE,
              {ADMIN_WEBHOOK,
               .webhook = {.url = T("https://app.example"), .sync = 1, .secret = hash_of(1)}});
    out.at = page;
    must(backlog_read(s.view, T("acme"), &(struct events_reader){.choice.webhook = 1}, &out));
    must(shows_home(&out));
}

Test(old_email, stays_in_the_events_of_a_leaver)
{
    expect_emails("hh");
    (void)put_user(&s, 1, ANN(",'active':false"));
    (void)delete_user(&s, 1);
    expect_emails("hhhh");
}

Test(old_email, changes_with_an_event_even_if_no_attribute_does)
{
    (void)put_user(&s, 1, ANN(""));
    (void)put_user(&s, 1, ANN(""));
    (void)delete_user(&s, 1);
    expect_emails("hhww");
}

static void upgrade_to_format_6(void)
{
    begin(FORMAT_WORK_EMAIL - 1, 0);
    (void)post_user(&s, ANN(""));
    state_skip(s.state, s.view->index + 1, FORMAT_WORK_EMAIL);
}

TestSuite(old_email_in_format_6, .init = upgrade_to_format_6, .fini = end, .timeout = 60);

Test(old_email_in_format_6, changes_with_a_deactivation)
{
    struct row row = ROW(TABLE_USERS, user, directory_of(&s, "acme").number, .id = 1);
    (void)put_user(&s, 1, ANN(",'active':false"));
    must(view_get(s.view, &row) && bytes_equal(row.user.email, T("work@a.example")));
}

Test(old_email_in_format_6, is_not_marked_in_the_event_of_a_deletion)
{
    struct row row = ROW(TABLE_EVENTS, event, directory_of(&s, "acme").number, .sequence = 2);
    (void)delete_user(&s, 1);
    must(view_get(s.view, &row) && row.event.type == EVENT_USER_DELETED);
    must(row.event.old_email == 0);
}
