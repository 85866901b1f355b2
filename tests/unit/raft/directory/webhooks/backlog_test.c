/* Endpoints and their lanes in the state, as the sender reads and saves them. */
#include "tests/unit/raft/directory/webhooks/backlog_support.h"

Test(backlog, begins_now_or_at_a_cursor_which_may_lie_inside_an_entry, IN_FORMAT_6)
{
    add(3);
    uint64_t before = s.view->index;
    write_group(SCIM_CREATE, 1, users_between(MEMBERS_REPLACE, 1, 3, false));
    s.directory = "";
    add(1);
    DO(WEBHOOK_CREATE, .sets = WEBHOOK_SINCE, .since = before);
    expect_sent("acme", "4 5 6 7");
    DO(WEBHOOK_CREATE, .sets = WEBHOOK_SINCE, .since = before, .sequence = 5);
    expect_sent("acme", "6 7");
    expect_sent("default", "1");
    must(listed().waiting == 3);
    must(WRITE(WEBHOOK_CREATE, .sets = WEBHOOK_SINCE, .since = s.view->index + 2) ==
         USERS_REJECTED);
    DO(WEBHOOK_CREATE);
    must(listed().lanes == 0);
    add(1);
    (void)add_directory(&s, "zeta");
    s.directory = "zeta";
    add(1);
    expect_sent("acme", "");
    expect_sent("default", "2");
    expect_sent("zeta", "1");
}

Test(backlog, a_position_goes_back_only_by_a_seek_which_wins_over_a_late_report, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE);
    add(4);
    uint64_t basis = s.view->index;
    report(basis, 2, 0);
    report(basis, 1, 0);
    expect_sent("acme", "3 4");
    cr_assert(eq(str, sent("acme", basis, 3), "4"));
    DO(WEBHOOK_SEEK, .directory = T("acme"), .sequence = 2);
    report(basis, 4, 0);
    cr_assert(eq(str, sent("acme", basis, 4), "2 3 4"));
    report(s.view->index, 3, 0);
    expect_sent("acme", "4");
    must(WRITE(WEBHOOK_SEEK, .directory = T("acme"), .sequence = 6) == USERS_OVER_LIMIT);
    must(WRITE(WEBHOOK_SEEK, .directory = T("none"), .sequence = 1) == USERS_NOT_FOUND);
    DO(WEBHOOK_SEEK, .directory = T("acme"), .sequence = 5);
    must(listed().lanes == 0);
}

Test(backlog, a_410_pauses_unless_the_endpoint_has_changed_since, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE);
    add(2);
    uint64_t basis = s.view->index;
    DO(WEBHOOK_CHANGE, .sets = WEBHOOK_URL, .url = T("https://app.example"));
    report(basis, 0, 410);
    must(listed().endpoint.paused == WEBHOOK_RUNS && listed().lane.failure.status == 410);
    report(basis, 1, 0);
    report(s.view->index, 0, 410);
    must(listed().endpoint.paused == WEBHOOK_BY_410);
    must(s.view->counters.webhooks_changed == s.view->index);
    DO(WEBHOOK_CHANGE, .sets = WEBHOOK_PAUSED);
    must(listed().endpoint.paused == WEBHOOK_RUNS);
    expect_sent("acme", "2");
}

Test(backlog, a_restore_pauses_and_voids_what_the_old_sender_knew, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE);
    add(2);
    uint64_t basis = s.view->index;
    must(state_begin_life(s.state, 1));
    report(basis, 2, 0);
    DO(WEBHOOK_ROTATE);
    must(listed().endpoint.paused == WEBHOOK_BY_RESTORE);
    DO(WEBHOOK_CHANGE, .sets = WEBHOOK_PAUSED);
    add(1);
    must(listed().endpoint.paused == WEBHOOK_RUNS && listed().waiting == 3 + 2);
}

Test(backlog, only_the_chosen_types_and_directory_wait_but_others_are_to_be_passed_over,
     IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE, .sets = WEBHOOK_TYPES, .types = 1u << EVENT_USER_DELETED,
       .directory = T("acme"));
    add(2);
    must(listed().lanes == 1 && listed().waiting == 0);
    s.time_ms = 2000;
    (void)delete_user(&s, 1);
    add(1);
    (void)delete_user(&s, 2);
    s.directory = "";
    add(1);
    (void)delete_user(&s, 1);
    expect_sent("acme", "3 5");
    must(listed().waiting == 2 && listed().lane.oldest_ms == 2000);
    must(WRITE(WEBHOOK_SEEK, .directory = T("default"), .sequence = 1) == USERS_NOT_FOUND);
    DO(WEBHOOK_CHANGE, .sets = WEBHOOK_TYPES);
    must(listed().waiting == 5);
}

Test(backlog, a_lane_goes_on_over_deletions_and_re_creations, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE);
    add(2);
    (void)remove_directory(&s, "acme");
    expect_sent("acme", "3directory.deleted");
    must(listed().waiting == 1);
    (void)add_directory(&s, "acme");
    add(1);
    expect_sent("acme", "3directory.deleted 4");
    must(listed().lanes == 1 && listed().waiting == 2);
    (void)remove_directory(&s, "acme");
    expect_sent("acme", "3directory.deleted 5directory.deleted");
    must(listed().waiting == 2);
    DO(WEBHOOK_SEEK, .directory = T("acme"), .sequence = 4);
    expect_sent("acme", "5directory.deleted");
    report(s.view->index, 5, 0);
    must(listed().lanes == 0);
    DO(WEBHOOK_CREATE);
    (void)add_directory(&s, "acme");
    add(1);
    expect_sent("acme", "6");
}

Test(backlog, a_bound_endpoint_gets_its_deletion_and_nothing_of_a_successor_until_it_is_resumed,
     IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE, .directory = T("acme"));
    for (int round = 0; round < 2; round++) {
        (void)remove_directory(&s, "acme");
        (void)add_directory(&s, "acme");
        add(1);
        expect_sent("acme", "1directory.deleted");
    }
    DO(WEBHOOK_CHANGE, .sets = WEBHOOK_PAUSED, .paused = 1);
    DO(WEBHOOK_CHANGE, .sets = WEBHOOK_PAUSED);
    DO(WEBHOOK_CHANGE);
    must(listed().endpoint.paused == WEBHOOK_BY_SUCCESSOR);
    DO(WEBHOOK_CHANGE, .sets = WEBHOOK_PAUSED);
    expect_sent("acme", "1directory.deleted 3directory.deleted 4");
}

Test(backlog, a_bound_endpoint_follows_the_load_of_its_own_directory_only, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE, .directory = T("acme"));
    for (uint64_t other = 0; other < 2; other++) {
        struct users_load file = {
            .info = {.name = T("acme"), .created_ms = directory_of(&s, "acme").created_ms + other}};
        s.directory = "";
        (void)remove_directory(&s, "acme");
        file.load = run(&s, (struct users_command){.kind = USERS_LOAD, .load = file}).scim_done.ref;
        file.finishes = true;
        (void)run(&s, (struct users_command){.kind = USERS_LOAD, .load = file});
        must(listed().endpoint.paused == (other ? WEBHOOK_BY_SUCCESSOR : WEBHOOK_RUNS));
    }
}

Test(backlog_5, a_bound_endpoint_passes_to_a_successor, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE, .directory = T("acme"));
    (void)remove_directory(&s, "acme");
    (void)add_directory(&s, "acme");
    must(listed().endpoint.paused == WEBHOOK_RUNS);
}

Test(backlog, what_expires_before_it_is_sent_becomes_events_lost_whatever_the_types, IN_FORMAT_6)
{
    add(1);
    DO(WEBHOOK_CREATE, .sets = WEBHOOK_TYPES, .types = 1u << EVENT_USER_CREATED);
    add(3);
    s.time_ms += 31 * DAY_MS;
    add(1);
    (void)RUN(&s, USERS_EXPIRE, expire, STATE_EXPIRE_ROUNDS);
    expect_sent("acme", "2-4events.lost 5");
    report(s.view->index, 2, 0);
    expect_sent("acme", "3-4events.lost 5");
    must(listed().waiting == 2);
    report(s.view->index, 4, 0);
    expect_sent("acme", "5");
}

Test(backlog, tests_have_a_lane_of_their_own, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE);
    DO(WEBHOOK_TEST);
    DO(WEBHOOK_TEST);
    expect_sent(WEBHOOK_TEST_LANE, "1webhook.test 2webhook.test");
    expect_sent("acme", "");
}

Test(backlog, there_are_at_most_100_endpoints_and_a_deleted_one_leaves_no_rows, IN_FORMAT_6)
{
    for (unsigned i = 0; i < WEBHOOKS_MAX; i++)
        DO(WEBHOOK_CREATE);
    must(WRITE(WEBHOOK_CREATE) == USERS_OVER_LIMIT);
    add(1);
    report(s.view->index, 1, 0);
    state_check(s.state);
    must(rows_in(&s, TABLE_POSITIONS) == 1 && WRITE(WEBHOOK_DELETE) == USERS_DONE);
    report(s.view->index, 1, 0);
    must(rows_in(&s, TABLE_POSITIONS) == 0 && WRITE(WEBHOOK_TEST) == USERS_NOT_FOUND);
    DO(WEBHOOK_CREATE);
    must(id == WEBHOOKS_MAX + 1);
}

/* --- what every endpoint is told -------------------------------------------------------------- */

Test(backlog_5, a_restore_is_each_directorys_next_event_however_old_the_backup_is, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE, .sets = WEBHOOK_TYPES, .types = 1u << EVENT_GROUP_CREATED);
    (void)add_directory(&s, "quiet");
    must(state_begin_life(s.state, 1));
    state_move_to_base(s.state, 2);
    raise_format();
    s.time_ms += 40 * DAY_MS;
    add(1);
    state_skip(s.state, s.view->index + 1, FORMAT_LANES);
    for (unsigned order = EVENTS_ASCENDING; order <= EVENTS_HEADS; order++)
        must(count_events((struct follower){.reader = {.choice.order = order, .limit = 1}}) == 4);
    struct event event = event_at(s.view->counters.id_base + 1);
    must(event.type == EVENT_DIRECTORY_RESTORED && event.time_ms == s.time_ms);
    struct follower quiet = {.name = "quiet"};
    struct event other;
    must(next_event(&quiet, &other) && other.nonce != event.nonce);
    must(listed().waiting == 3 && strstr(sent("quiet", 0, 0), "directory.restored") != nullptr);
}

Test(backlog_5, a_deletion_is_sent_whatever_the_types_once_the_format_rises, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE, .sets = WEBHOOK_TYPES, .types = 1u << EVENT_GROUP_CREATED);
    (void)remove_directory(&s, "acme");
    expect_sent("acme", "");
    raise_format();
    expect_sent("acme", "1directory.deleted");
    must(listed().waiting == 1 && s.view->counters.webhooks_changed == s.view->index);
}

Test(backlog_5, an_erasure_has_a_marked_event_once_the_format_rises, IN_FORMAT_5)
{
    add(3);
    (void)RUN(&s, USERS_ERASE, erase, 1);
    (void)RUN(&s, USERS_ERASE, erase, 1);
    raise_format();
    (void)delete_user(&s, 2);
    for (uint64_t user = 2; user <= 4; user++)
        (void)RUN(&s, USERS_ERASE, erase, user);
    struct follower f = {"acme", .reader.choice.types = 1u << EVENT_USER_DELETED};
    expect_told(&f, "4 user.deleted u1, 5 user.deleted u2, 6 user.deleted u2, 7 user.deleted u3");
    for (uint64_t i = 4; i <= 7; i++)
        must(event_at(i).first == (i >= 6) && event_at(i).subject.document.len == 0);
}
