/* After an erasure, no row has an attribute of the person. */
#include <stdio.h>

#include "tests/unit/raft/directory/history/events_support.h"

TestSuite(erasure, .fini = end, .timeout = 120);

/* Returns the set of tables whose stored bytes have this text, with the bit 1 << table for each. */
static uint64_t tables_with(const char *text)
{
    struct map_cursor cursor;
    uint64_t tables = 0;
    map_seek(&cursor, &s.view->rows, (struct map_range){0, s.view->rows.count});
    for (struct map_row row; map_next(&cursor, &row);)
        if (row.value.len > 0 && memmem(row.value.at, row.value.len, text, strlen(text)) != nullptr)
            tables |= UINT64_C(1) << row.key.at[0];
    return tables;
}

/* Every attribute of user 1 has "zora" in it, and every one of user 2 has "bert". */
static void write_people(void)
{
    (void)post_user(&s, "{'userName':'zora','externalId':'zora-1','title':'zora'}");
    (void)post_user(&s, "{'userName':'bert','externalId':'bert-2'}");
    write_group(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, 2, false));
    s.id = s.key = 1;
    (void)set_email(&s, 1, "zora@x.org");
    (void)set_email(&s, 1, "zora@x.org"); /* The key's answer is remembered under a second id. */
    s.id = s.key = 2;
    (void)rename_user(&s, 2, "bert 2");
    s.key = 0;
    (void)rename_user(&s, 1, "zora z");
}

static void erase(uint64_t id)
{
    must(RUN(&s, USERS_ERASE, erase, id).kind == USERS_DONE);
    must(s.view->counters.erased == s.view->index);
}

#define REMEMBERED (1u << TABLE_EVENTS | 1u << TABLE_KEYS | 1u << TABLE_TEXTS)

Test(erasure, a_user_is_deleted_and_its_events_keep_only_ids)
{
    begin(FORMAT_BOUNDS, 0);
    write_people();
    cr_assert(eq(u64, tables_with("zora"), REMEMBERED | 1u << TABLE_USERS));
    erase(1);
    cr_assert(eq(u64, tables_with("zora"), 0));
    cr_assert(eq(u64, tables_with("bert"), REMEMBERED | 1u << TABLE_USERS));
    struct follower f = {"acme", .reader.choice.user = USER(1)}, again = f;
    expect_told(&f, "1 user.created u1, 4 group.member_added g1 u1, 6 user.updated u1, "
                    "8 user.updated u1, 9 group.member_removed g1 u1, 10 user.deleted u1");
    for (struct event event; next_event(&again, &event);)
        must(event.subject.document.len + event.name.len + event.email.len == 0 &&
             (event.other.len > 0) == (event.group != 0));
    s.id = s.key = 1;
    for (unsigned try = 0; try < 2; try++) /* The first has the same id, and the second the key. */
        must(set_email(&s, 1, "zora@x.org").kind == USERS_NOT_FOUND);
    cr_assert(eq(u64, tables_with("zora"), 0));
}

Test(erasure, a_deleted_user_is_erased_without_another_event)
{
    begin(FORMAT_BOUNDS, 0);
    write_people();
    (void)delete_user(&s, 1);
    cr_assert(eq(u64, tables_with("zora"), REMEMBERED | 1u << TABLE_TOMBSTONES));
    struct follower f = {"acme", .reader.cursor.after = s.view->index};
    erase(1);
    cr_assert(eq(u64, tables_with("zora"), 0));
    erase(1);
    must(RUN(&s, USERS_ERASE, erase, 3).kind == USERS_NOT_FOUND);
    expect_told(&f, "");
    must(rows_in(&s, TABLE_TOMBSTONES) == 1);
}

Test(erasure, the_same_id_in_another_directory_stays)
{
    begin(FORMAT_BOUNDS, 0);
    write_people();
    s.directory = "";
    (void)add_user(&s, "", "");
    erase(1);
    cr_assert(eq(u64, tables_with("zora"), REMEMBERED | 1u << TABLE_USERS));
}

Test(erasure, a_sweep_removes_the_texts_of_answers_from_before_format_5)
{
    begin(FORMAT_ROWS, 0);
    write_people();
    for (unsigned i = 0; i < 5000; i++)
        (void)rename_user(&s, 1, "zora");
    (void)delete_user(&s, 1);
    state_skip(s.state, s.view->index + 1, FORMAT_BOUNDS);
    erase(1);
    cr_assert(eq(u64, tables_with("zora"), 1u << TABLE_ANSWERS));
    while (directory_has_garbage(s.view)) {
        state_check(s.state);
        (void)RUN(&s, USERS_SWEEP, sweep, 1);
    }
    must(tables_with("zora") == 0 && s.view->counters.erased == s.view->index);
    s.id = s.key = 2;
    must(bytes_equal(rename_user(&s, 2, "bert 2").patched.texts.name, T("bert 2")));
}

Test(erasure, a_removed_directory_leaves_nobody)
{
    begin(FORMAT_BOUNDS, 0);
    write_people();
    (void)delete_user(&s, 1);
    (void)remove_directory(&s, "acme");
    while (directory_has_garbage(s.view))
        (void)RUN(&s, USERS_SWEEP, sweep, 3);
    must((tables_with("zora") | tables_with("bert")) == 0);
    must(s.view->counters.erased == s.view->index);
}

Test(erasure, slices_are_bounded_and_give_the_same_state, .description = "slow")
{
    uint64_t digests[2], slices = 0;
    struct users_command command = {.kind = USERS_ERASE, .erase = {1}};
    for (unsigned sliced = 0; sliced < 2; sliced++) {
        state_free(s.state);
        begin(FORMAT_BOUNDS, 0);
        write_people();
        (void)put_user(&s, 1, padded("{'userName':'zora','title':'", 30000, 'z'));
        for (s.key = 10; s.key < 1010; s.key++)
            (void)rename_user(&s, 1, s.key % 2 == 0 ? "zora 1" : "zora 2");
        s.key = 0;
        if (sliced)
            cr_assert(lt(u64, run_in_slices(command, &slices), 2 * WORK_MS));
        else
            erase(1);
        must(tables_with("zora") == 0);
        digests[sliced] = s.view->rows.digest;
    }
    must(digests[0] == digests[1] && slices > 3);
}

Test(erasure, the_tables_that_hold_a_deleted_user_are_those_that_declare_a_trace)
{
    begin(FORMAT_MENTIONS, 0);
    write_people();
    (void)delete_user(&s, 1);
    for (enum table table = TABLE_COUNTERS; table_name(table) != nullptr; table++)
        cr_assert(
            eq(u64, tables_with("zora") >> table & 1, table_erasure(table) == ERASURE_BY_TRACE),
            "%s", table_name(table));
}

static const char *managed(unsigned number, const char *manager)
{
    static char document[256];
    snprintf(document, sizeof(document),
             "{'userName':'kim%u','urn:ietf:params:scim:schemas:extension:enterprise:2.0:User':"
             "{'manager':%s},'active':true}",
             number, manager);
    return document;
}

#define ZORA "{'displayName':'zora','value':'1'}"

Test(erasure, a_manager_loses_its_name_in_users_and_events_from_format_6)
{
    begin(FORMAT_BOUNDS, 0);
    for (unsigned id = 1; id <= 4; id++)
        (void)post_user(&s, managed(id, ZORA));
    (void)put_user(&s, 3, managed(3, "{'value':'11','displayName':'bert'}"));
    (void)delete_user(&s, 4);
    erase(1);
    cr_assert(eq(u64, tables_with("zora"), 1u << TABLE_USERS | 1u << TABLE_EVENTS));
    state_skip(s.state, s.view->index + 1, FORMAT_MENTIONS);
    struct follower f = {"acme", .reader.cursor.after = s.view->index};
    erase(1);
    cr_assert(eq(u64, tables_with("zora"), 0));
    cr_assert(eq(u64, tables_with("bert"), 1u << TABLE_USERS));
    expect_told(&f, "8 user.deleted u1, 9 user.updated u2");
    (void)put_user(&s, 2, managed(2, "{'value':'1'}")); /* Nothing else has changed. */
    expect_told(&f, "");
    state_check(s.state);
}

Test(erasure, a_manager_of_many_is_erased_in_bounded_slices)
{
    uint64_t slices;
    begin(FORMAT_MENTIONS, 0);
    for (unsigned id = 1; id <= 2000; id++)
        (void)post_user(&s, managed(id, ZORA));
    struct users_command command = {.kind = USERS_ERASE, .erase = {1}};
    cr_assert(lt(u64, run_in_slices(command, &slices), 2 * WORK_MS));
    must(tables_with("zora") == 0 && slices > 3);
}
