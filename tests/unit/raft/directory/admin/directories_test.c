#include <stdio.h>

#include "tests/unit/raft/directory/script.h"

Test(directories, each_has_its_own_ids_emails_keys_and_etag)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    must(add_directory(&s, "acme").kind == USERS_DIRECTORY);
    must(add_directory(&s, "acme").kind == USERS_DIRECTORY_EXISTS);
    must(add_directory(&s, "default").kind == USERS_DIRECTORY_EXISTS);
    s.key = 1;
    must(is_created(add_user(&s, "Alice", "a@b"), 1));
    uint64_t changed = directory_of(&s, "").changed;
    s.directory = "acme";
    struct users_answer answer = add_user(&s, "Bob", "a@b");
    must(is_created(answer, 1) && !answer.replayed);
    s.key = 0;
    must(add_user(&s, "Carol", "A@B").kind == USERS_EMAIL_TAKEN);
    must(bytes_equal(rename_user(&s, 1, "Robert").patched.texts.name, T("Robert")));
    must(delete_user(&s, 1).kind == USERS_DONE && delete_user(&s, 1).kind == USERS_NOT_FOUND);
    struct user user;
    must(search_get(s.view, 0, 1, &user) && bytes_equal(user.name, T("Alice")));
    must(directory_of(&s, "").changed == changed);
    s.directory = "default";
    must(is_created(add_user(&s, "Dave", ""), 2));
    s.directory = "nowhere";
    must(is_denied(add_user(&s, "Eve", ""), DENIAL_DIRECTORY));
    script_end(&s);
}

Test(directories, the_quota_refuses_only_what_grows)
{
    const uint64_t alice = strlen("{\"id\":1,\"name\":\"A\\\"ice\",\"email\":\"a@b\"}");
    struct script s = script_begin(64, FORMAT_ROWS);
    RUN(&s, USERS_ADD_DIRECTORY, add_directory, T("acme"), alice);
    s.directory = "acme";
    must(is_created(add_user(&s, "A\"ice", "a@b"), 1) && directory_of(&s, "acme").bytes == alice);
    struct users_answer answer = add_user(&s, "", "");
    must(answer.kind == USERS_OVER_LIMIT && answer.over_limit.used == alice);
    must(rename_user(&s, 1, "Aliceee").kind == USERS_OVER_LIMIT);
    answer = RUN(&s, USERS_SET_QUOTA, set_quota, T("acme"), 1);
    must(answer.directory.info.quota_bytes == 1 && answer.directory.info.users == 1);
    must(rename_user(&s, 1, "Alicia").kind == USERS_PATCHED);
    must(rename_user(&s, 1, "Al").kind == USERS_PATCHED);
    must(delete_user(&s, 1).kind == USERS_DONE && directory_of(&s, "acme").bytes == 0);
    RUN(&s, USERS_SET_QUOTA, set_quota, T("acme"), 0);
    must(is_created(add_user(&s, "Bob", ""), 2));
    must(RUN(&s, USERS_SET_QUOTA, set_quota, T("nowhere"), 0).kind == USERS_NOT_FOUND);
    script_end(&s);
}

Test(directories, default_has_no_quota_until_one_is_set_and_cannot_be_removed)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    must(directory_of(&s, "").quota_bytes == 0);
    must(remove_directory(&s, "default").kind == USERS_REJECTED);
    s.key = 1; /* The key and the quota change the same row. */
    RUN(&s, USERS_SET_QUOTA, set_quota, T("default"), 5);
    must(directory_of(&s, "").quota_bytes == 5 && directory_of(&s, "").keys == 1);
    script_end(&s);
}

Test(directories, a_successor_is_empty_and_continues_the_ids)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    add_directory(&s, "acme");
    s.directory = "acme";
    s.key = 1;
    add_user(&s, "Alice", "a@b");
    s.key = 0;
    for (unsigned i = 0; i < 2; i++) {
        must(remove_directory(&s, "acme").kind == USERS_DONE);
        must(remove_directory(&s, "acme").kind == USERS_NOT_FOUND);
        must(is_denied(delete_user(&s, 1), DENIAL_DIRECTORY));
        must(directory_count(s.view) == 1 && directory_count_users(s.view) == 0);
        must(add_directory(&s, "acme").directory.info.users == 0);
    }
    must(directory_of(&s, "acme").floor == s.view->index);
    must(delete_user(&s, 1).kind == USERS_NOT_FOUND);
    s.key = 1;
    must(is_created(add_user(&s, "Alice", "a@b"), 2));
    script_end(&s);
}

Test(directories, sweeps_are_bounded_and_remove_all_rows_of_the_removed_alone)
{
    struct script s = script_begin(4096, FORMAT_ROWS);
    const char *names[] = {"before", "gone", "after", "lost"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        add_directory(&s, names[i]);
        s.directory = names[i];
        for (s.key = 1; s.key <= 600; s.key++)
            add_user(&s, "somebody", "");
        s.key = 0;
        delete_user(&s, 1);
    }
    must(!directory_has_garbage(s.view));
    remove_directory(&s, "gone");
    remove_directory(&s, "lost");
    unsigned sweeps = 0;
    for (; directory_has_garbage(s.view); sweeps++) {
        uint64_t rows = s.view->rows.count + 1; /* with the sweep's own answer */
        RUN(&s, USERS_SWEEP, sweep, sweeps == 0 ? 10 : UINT32_MAX);
        must(rows - s.view->rows.count <= (sweeps == 0 ? 10 : STATE_SWEEP_ROWS_MAX));
        must(directory_count_users(s.view) == 1198 && sweeps < 4);
        state_check(s.state);
    }
    must(rows_in(&s, TABLE_USERS) == 1198 && rows_in(&s, TABLE_KEYS) == 1200);
    must(rows_in(&s, TABLE_TOMBSTONES) == 2);
    script_end(&s);
}

Test(directories, a_busy_one_evicts_nothing_of_another_and_an_idle_one_expires)
{
    struct script s = script_begin(128, FORMAT_ROWS);
    const char *names[] = {"idle", "busy"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        add_directory(&s, names[i]);
        s.directory = names[i];
        for (uint64_t id = 1; id <= (i == 0 ? 70 : 300); id++) {
            s.key = id;
            add_user(&s, "somebody", "");
            s.key = 0;
            delete_user(&s, id);
        }
    }
    struct directory_row idle = directory_of(&s, "idle"), busy = directory_of(&s, "busy");
    must(idle.floor == idle.created && idle.keys_first == 0);
    must(busy.floor > busy.created && busy.keys_first == 192);
    s.time_ms += STATE_TOMBSTONES_MS;
    for (unsigned i = 0; i < 300; i++)
        delete_user(&s, 1);
    idle = directory_of(&s, "idle");
    must(rows_in(&s, TABLE_TOMBSTONES) == 0 && idle.floor == idle.changed && idle.keys_first == 64);
    script_end(&s);
}

Test(directories, ten_thousand_are_listed_by_name_in_pages, .description = "slow")
{
    struct script s = script_begin(64, FORMAT_ROWS);
    char name[16], after[16] = "";
    for (unsigned i = 0; i < 10000; i++) {
        (void)snprintf(name, sizeof(name), "c%u", i * 7919 % 10000);
        add_directory(&s, name);
        s.directory = name;
        must(is_created(add_user(&s, "Alice", "a@b"), 1));
    }
    must(directory_count(s.view) == 10001 && directory_count_users(s.view) == 10000);
    uint64_t listed = 0;
    struct admin_walk walk = {.like = admin_empty(ADMIN_DIRECTORY)};
    for (struct admin_object object; admin_next(s.view, &walk, &object); listed++) {
        struct admin_directory info = object.directory;
        (void)snprintf(name, sizeof(name), "%.*s", (int)info.name.len, info.name.at);
        must(strcmp(name, after) > 0 && info.users == (name[0] == 'c'));
        memcpy(after, name, sizeof(after));
    }
    must(listed == 10001);
    script_end(&s);
}
