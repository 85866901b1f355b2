/* A lane's saved failure and pause, and the headers of an endpoint. */
#include "tests/unit/raft/directory/webhooks/backlog_support.h"

#include <errno.h>

#include "raft/directory/fsm.h"

Test(backlog, a_failure_keeps_its_first_time_and_loses_its_answer_at_an_erasure, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE);
    add(1);
    report(s.view->index, 0, 500);
    s.time_ms += 5000;
    report(s.view->index, 0, 503);
    struct webhook_failure failure = listed().lane.failure;
    must(failure.status == 503 && failure.since_ms == 1000 && failure.text.len == 2);
    (void)RUN(&s, USERS_ERASE, erase, 1);
    must(listed().lane.failure.text.len == 0);
}

/* Reports a failure, and returns true if the receiver's answer is stored with it. */
static bool keeps_answer(uint64_t basis, uint32_t status)
{
    struct row lane = {.table = TABLE_POSITIONS, .position = {id, .name = T("acme")}};
    report(basis, 0, status);
    must(view_get(s.view, &lane) && lane.position.status == status);
    return lane.position.text.len > 0;
}

Test(backlog_5, an_answer_to_what_was_read_before_an_erasure_is_dropped_from_format_6, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE);
    add(1);
    uint64_t basis = s.view->index;
    (void)RUN(&s, USERS_ERASE, erase, 1);
    must(keeps_answer(basis, 500));
    raise_format();
    must(!keeps_answer(basis, 501) && keeps_answer(basis + 1, 502));
    basis = s.view->index;
    (void)remove_directory(&s, "acme");
    must(!keeps_answer(basis, 503) && keeps_answer(basis + 1, 504));
    (void)add_directory(&s, "acme");
    must(!keeps_answer(basis, 410));
}

static bool renews_files(uint64_t basis)
{
    report(basis, 0, 500);
    return s.view->counters.erased == s.view->index;
}

Test(backlog_5, a_late_answer_renews_the_files_from_format_6, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE);
    add(1);
    uint64_t basis = s.view->index;
    (void)RUN(&s, USERS_ERASE, erase, 1);
    must(!renews_files(basis));
    raise_format();
    must(renews_files(basis) && !renews_files(basis + 1));
    must(WRITE(WEBHOOK_DELETE, .id = id) == USERS_DONE);
    must(renews_files(basis));
    basis = s.view->index;
    (void)remove_directory(&s, "acme");
    while (directory_has_garbage(s.view))
        (void)RUN(&s, USERS_SWEEP, sweep, 100);
    must(renews_files(basis) && !renews_files(s.view->index));
}

Test(backlog, a_failure_says_which_event_it_is, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE);
    add(2);
    write_group(SCIM_CREATE, 1, users_between(MEMBERS_REPLACE, 1, 2, false));
    save("acme", 3, (struct webhook_failure){4, 413, .through = 5});
    struct webhook_failure failure = listed().lane.failure;
    must(failure.status == 413 && failure.through == 5 && failure.type == EVENT_MEMBER_ADDED);
    must(failure.subject == ref_of(ITEM_USER, 1) && failure.group == ref_of(ITEM_GROUP, 1));
    expire_all();
    must(listed().lane.failure.type == EVENT_LOST);
    (void)remove_directory(&s, "acme");
    must(listed().lane.failure.type == EVENT_DIRECTORY_DELETED);
}

Test(backlog_5, a_change_ends_a_saved_pause_from_format_6, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE);
    add(1);
    save("acme", 0, (struct webhook_failure){1, 429, .next_ms = DAY_MS});
    DO(WEBHOOK_CHANGE);
    must(listed().lane.failure.next_ms == DAY_MS);
    raise_format();
    DO(WEBHOOK_CHANGE);
    must(listed().lane.failure.next_ms == s.time_ms);
}

Test(backlog, a_change_ends_a_saved_pause_after_the_clock_was_set_back, IN_FORMAT_6)
{
    s.time_ms += DAY_MS;
    DO(WEBHOOK_CREATE);
    add(1);
    save("acme", 0, (struct webhook_failure){1, 429, .next_ms = 9 * DAY_MS});
    s.time_ms -= DAY_MS;
    must(listed().lane.failure.next_ms == 9 * DAY_MS);
    DO(WEBHOOK_CHANGE);
    must(listed().lane.failure.next_ms == s.time_ms);
}

Test(backlog, a_list_has_the_time_of_an_ended_pause_for_a_later_endpoint_too, IN_FORMAT_6)
{
    struct writer out = room(1u << 16);
    struct webhook_item item = {0};
    s.time_ms += DAY_MS;
    DO(WEBHOOK_CREATE);
    DO(WEBHOOK_CREATE);
    add(1);
    save("acme", 0, (struct webhook_failure){1, 500, .next_ms = 7});
    for (struct backlog_walk walk = {.wall_ms = s.time_ms}; !backlog_list(s.view, &walk, &out);)
        continue;
    for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;)
        webhook_item_get(&in, &item);
    must(id == 2 && item.kind == WEBHOOK_LANE && item.lane.failure.next_ms == 7);
}

static struct users_command set_headers(const char *lines)
{
    struct admin_object wanted = {ADMIN_WEBHOOK, ADMIN_BIT(ADMIN_WEBHOOK_headers),
                                  .webhook = {id, .headers = T(lines)}};
    struct users_command command = {.kind = USERS_ADMIN, .admin = {ADMIN_CHANGE, wanted}};
    released_downgrade(&command);
    return command;
}

Test(backlog, headers_stay_until_they_are_set_and_their_values_are_not_shown, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE);
    struct users_command hook = set_headers("Key: Bearer opensesame\n");
    struct writer out = room(1024);
    users_command_print(&out, &hook);
    put_u8(&out, 0);
    must(strstr((char *)out.start, "headers") != nullptr &&
         strstr((char *)out.start, "sesame") == nullptr);
    (void)run(&s, hook);
    DO(WEBHOOK_ROTATE);
    must(bytes_equal(listed().endpoint.headers, hook.admin.wanted.webhook.headers));
    must(run(&s, set_headers("A: b\r\n")).kind == USERS_REJECTED);
    (void)run(&s, set_headers(""));
    must(listed().endpoint.headers.len == 0);
}

static void expect_format(struct users_command command, uint32_t format, size_t bytes)
{
    const struct fsm_ops *ops = state_fsm(s.state, nullptr)->ops;
    struct writer out = room(256);
    users_command_put(&out, &command);
    cr_assert(eq(sz, writer_len(&out), bytes));
    must(ops->check(writer_bytes(&out), format) == 0);
    must(ops->check(writer_bytes(&out), format - 1) == -EPROTONOSUPPORT);
}

Test(backlog_5, only_commands_with_headers_or_details_have_new_bytes_and_need_format_6, IN_FORMAT_5)
{
    struct users_command change = {.kind = USERS_WEBHOOK, .webhook = {.verb = WEBHOOK_CHANGE}};
    expect_format(change, 5, 53);
    expect_format(set_headers("A: b\n"), 6, 21);
    expect_format(delivered((struct webhook_report){.failure.sequence = 1}), 5, 66);
    expect_format(delivered((struct webhook_report){.failure.through = 2}), 6, 91);
}
