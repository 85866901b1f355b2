/* What a directory can take of memory and work is bounded, from FORMAT_BOUNDS on. */
#include "tests/unit/raft/directory/scim/members_support.h"
#include "tests/unit/raft/directory/scim/people_support.h"

#define MIB (UINT64_C(1) << 20)

static struct script s;

static void begin(uint32_t format, uint64_t quota_bytes)
{
    s = script_begin(1u << 16, format);
    (void)RUN(&s, USERS_ADD_DIRECTORY, add_directory, T("acme"), quota_bytes);
    s.directory = "acme";
}

static void end(void)
{
    script_end(&s);
}

TestSuite(bounds, .fini = end, .timeout = 120);

static uint64_t retained(enum table table)
{
    return view_retained_bytes(s.view, directory_of(&s, "acme").number, table);
}

/* Returns a user with an attribute of so many bytes. The next call overwrites it. */
static const char *user_with(const char *name, const char *attribute, size_t bytes, bool active)
{
    static char document[RESOURCE_DOCUMENT_BYTES_MAX];
    (void)snprintf(document, sizeof(document), "{'userName':'%s','%s':'%0*d','active':%s}", name,
                   attribute, (int)bytes, 0, active ? "true" : "false");
    return document;
}

static void leave_tombstones(unsigned count, size_t bytes)
{
    while (count-- > 0) {
        struct users_answer made = post_user(&s, user_with("u", "externalId", bytes, true));
        must(delete_user(&s, ref_id(made.scim_done.ref)).kind == USERS_DONE);
    }
}

static void set_quota(uint64_t bytes)
{
    (void)RUN(&s, USERS_SET_QUOTA, set_quota, T("acme"), bytes);
}

Test(bounds, tombstones_take_a_quarter_of_the_quota_but_at_least_a_mebibyte, .description = "slow")
{
    begin(FORMAT_BOUNDS, 8 * MIB);
    leave_tombstones(100, 32000);
    cr_assert(retained(TABLE_TOMBSTONES) > 2 * MIB - 33000);
    cr_assert(lt(u64, retained(TABLE_TOMBSTONES), 2 * MIB + 33000));
    cr_assert(gt(u64, directory_of(&s, "acme").floor, 2));
    set_quota(100000);
    leave_tombstones(20000, 1); /* Small rows must not slow down the expiry beside large ones. */
    for (unsigned i = 0; i < 100; i++) {
        leave_tombstones(1, 32000);
        must(retained(TABLE_TOMBSTONES) < MIB + 33000 && retained(TABLE_TOMBSTONES) > MIB / 2);
    }
}

Test(bounds, entries_of_format_4_keep_all_tombstones_until_it_rises)
{
    begin(FORMAT_ROWS, 100000);
    leave_tombstones(100, 32000);
    cr_assert(eq(u64, rows_in(&s, TABLE_TOMBSTONES), 100));
    state_skip(s.state, s.view->index + 1, FORMAT_BOUNDS);
    leave_tombstones(30, 1);
    cr_assert(le(u64, retained(TABLE_TOMBSTONES), MIB + 100));
}

Test(bounds, keys_and_the_texts_of_answers_are_bounded_and_requests_still_happen_once)
{
    char name[1001] = {0};
    begin(FORMAT_BOUNDS, 100000);
    (void)add_user(&s, "Ann", "");
    s.id = 7;
    (void)rename_user(&s, 1, "first");
    for (s.key = 1; s.key <= 3000; s.key++)
        (void)rename_user(&s, 1, memset(name, 'a' + (int)(s.key % 26), 1000));
    cr_assert(retained(TABLE_KEYS) < MIB + 2000 && retained(TABLE_KEYS) > MIB - 2000);
    cr_assert(retained(TABLE_TEXTS) < MIB + 2000 && retained(TABLE_TEXTS) > MIB - 2000);
    s.key = 0;
    s.id = 7;
    struct users_answer again = rename_user(&s, 1, "first");
    cr_assert(again.kind == USERS_PATCHED && bytes_equal(again.patched.texts.name, T(name)));
}

Test(bounds, a_retry_gets_its_first_texts_for_a_day_and_then_they_are_gone)
{
    begin(FORMAT_BOUNDS, 0);
    (void)add_user(&s, "Ann", "");
    s.id = s.key = 7;
    (void)rename_user(&s, 1, "first");
    s.key = 0;
    (void)delete_user(&s, 1);
    s.id = s.key = 7;
    must(bytes_equal(rename_user(&s, 1, "first").patched.texts.name, T("first")));
    s.time_ms += STATE_KEYS_MS;
    s.id = 7;
    must(rename_user(&s, 1, "first").kind == USERS_NOT_FOUND);
    cr_assert(eq(u64, rows_in(&s, TABLE_TEXTS) + rows_in(&s, TABLE_KEYS), 0));
}

Test(bounds, departures_are_bounded_and_a_deleted_group_leaves_no_memberships,
     .description = "slow")
{
    enum { USERS = 6000 };
    begin(FORMAT_BOUNDS, MIB);
    for (unsigned i = 0; i < USERS; i++)
        (void)add_user(&s, "", "");
    for (uint64_t id = 1; id <= 4; id++) {
        (void)run(&s, group_command(SCIM_CREATE, id, users_between(MEMBERS_AMEND, 1, USERS, 0)));
        must(rows_in(&s, TABLE_MEMBERS) == USERS);
        (void)run(&s, group_command(SCIM_PATCH, id, users_between(MEMBERS_REPLACE, 1, 0, 0)));
    }
    cr_assert(eq(u64, retained(TABLE_DEPARTURES), MIB));
    (void)run(&s, group_command(SCIM_PATCH, 1, users_between(MEMBERS_AMEND, 1, USERS, false)));
    (void)run(&s, group_command(SCIM_DELETE, 1, T("")));
    cr_assert(eq(u64, rows_in(&s, TABLE_MEMBERS), 0));
}

Test(bounds, a_sweep_takes_few_large_documents)
{
    char name[8];
    begin(FORMAT_BOUNDS, 0);
    for (unsigned i = 0; i < 20; i++) {
        (void)snprintf(name, sizeof(name), "%u", i);
        (void)post_user(&s, user_with(name, "title", 32000, true));
    }
    (void)remove_directory(&s, "acme");
    (void)RUN(&s, USERS_SWEEP, sweep, 512);
    cr_assert(eq(u64, rows_in(&s, TABLE_USERS), 17));
    while (directory_has_garbage(s.view))
        (void)RUN(&s, USERS_SWEEP, sweep, 512);
    cr_assert(eq(u64, rows_in(&s, TABLE_USERS), 0));
}

static enum users_answer_kind put_ann(size_t bytes, bool active)
{
    return put_user(&s, 1, user_with("ann", "title", bytes, active)).kind;
}

Test(bounds, disabling_passes_the_quota_by_a_kibibyte_but_not_again_and_again)
{
    begin(FORMAT_ROWS, 0);
    (void)post_user(&s, user_with("ann", "title", 1, true));
    set_quota(directory_of(&s, "acme").bytes);
    must(put_ann(33, false) == USERS_OVER_LIMIT);
    state_skip(s.state, s.view->index + 1, FORMAT_BOUNDS);
    must(put_ann(2, true) == USERS_OVER_LIMIT && put_ann(1026, false) == USERS_OVER_LIMIT);
    must(put_ann(1025, false) == USERS_SCIM_DONE && put_ann(1026, false) == USERS_OVER_LIMIT);
    must(put_ann(1025, true) == USERS_SCIM_DONE && put_ann(2049, false) == USERS_SCIM_DONE);
    must(put_ann(2049, true) == USERS_OVER_LIMIT && put_ann(1, true) == USERS_SCIM_DONE);
    must(post_user(&s, user_with("bob", "title", 1, false)).kind == USERS_OVER_LIMIT);
}

Test(bounds, a_search_fails_at_a_resource_that_takes_too_much_work)
{
    static char document[RESOURCE_DOCUMENT_BYTES_MAX];
    static uint8_t chunk[SELECT_ITEM_BYTES_MAX];
    struct writer text = writer_of(document, sizeof(document) - 1), terms = room(16384);
    put_text(&text, "{'userName':'u','x':[[[[[[[[[[[[[['',");
    while (writer_room(&text) > 100)
        put_text(&text, "'',");
    put_text(&text, "'']]]]]]]]]]]]]]}");
    begin(FORMAT_BOUNDS, 0);
    must(post_user(&s, document).kind == USERS_SCIM_DONE);
    for (unsigned count = 1; count <= 512; count++) {
        put_raw(&terms, term("x", FILTER_PR, 0, T("")));
        if (count > 1 && count < 512)
            continue;
        struct selection q = {.directory = 1, .types = 1, .limit = 1};
        struct writer out = writer_of(chunk, sizeof(chunk));
        q.filters[ITEM_USER] = term("", FILTER_OR, 0, writer_bytes(&terms));
        uint64_t before = work_meter;
        while (!select_next(s.view, &q, &out))
            continue;
        cr_assert(q.is_too_costly == (count > 1) && work_meter - before < 2 * FILTER_WORK_MAX);
    }
}

Test(bounds, a_search_by_email_takes_steps_over_large_users)
{
    static char document[RESOURCE_DOCUMENT_BYTES_MAX];
    begin(FORMAT_BOUNDS, 0);
    for (uint64_t id = 1; id <= 100; id++) {
        struct writer text = writer_of(document, sizeof(document) - 1);
        put_text(&text, "{'userName':'");
        put_decimal(&text, id + 100);
        put_text(&text, "','emails':[");
        while (writer_room(&text) > 100)
            put_text(&text, "{'value':'a'},");
        put_text(&text, "{'value':'z@x'}]}");
        must(post_user(&s, document).kind == USERS_SCIM_DONE);
    }
    struct search search = {.kind = SEARCH_EMAIL, .directory = 1, .sought = T("z@x")};
    uint64_t found = 0;
    for (bool last = false; !last;) {
        uint64_t before = work_meter;
        found += search_next(s.view, &search, 0, nullptr, &last);
        must(work_meter - before < 2 * SEARCH_WORK);
    }
    cr_assert(eq(u64, found, 100));
}
