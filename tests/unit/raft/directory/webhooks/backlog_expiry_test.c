/* Events that expire before they are delivered, and the room that delays this. */
#include "tests/unit/raft/directory/webhooks/backlog_support.h"

/* --- losses of other types -------------------------------------------------------------------- */

#define ONLY_DELETIONS .sets = WEBHOOK_TYPES, .types = 1u << EVENT_USER_DELETED

Test(backlog, expired_events_of_other_types_are_no_loss, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE, ONLY_DELETIONS);
    add(2);
    expire_all();
    must(listed().waiting == 0);
    (void)delete_user(&s, 1);
    expect_sent("acme", "3");
    add(1);
    expire_all();
    expect_sent("acme", "1-4events.lost");
    must(listed().waiting == 1);
    report(s.view->index, 3, 0);
    expect_sent("acme", "");
    DO(WEBHOOK_CHANGE, .sets = WEBHOOK_TYPES);
    expect_sent("acme", "4-4events.lost");
    state_check(s.state);
}

Test(backlog, an_event_from_before_the_endpoint_is_no_loss_unless_a_seek_asks_for_it, IN_FORMAT_6)
{
    add(1);
    (void)delete_user(&s, 1);
    DO(WEBHOOK_CREATE, ONLY_DELETIONS);
    add(EVENTS_EXPIRED_MAX + 1);
    expire_all();
    expect_sent("acme", "");
    must(rows_in(&s, TABLE_LOST_TYPES) == 2);
    DO(WEBHOOK_SEEK, .directory = T("acme"), .sequence = 2);
    expect_sent("acme", "2-4099events.lost");
}

Test(backlog_5, what_expired_before_the_rise_may_have_had_any_type, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE, ONLY_DELETIONS);
    add(2);
    expire_all();
    must(rows_in(&s, TABLE_LOST_TYPES) == 0);
    raise_format();
    expect_sent("acme", "1-2events.lost");
    add(2);
    expire_all();
    expect_sent("acme", "1-4events.lost");
    report(s.view->index, 2, 0);
    expect_sent("acme", "");
}

/* --- room for undelivered events -------------------------------------------------------------- */

TestSuite(backlog_room, .fini = end, .timeout = 60);

static uint64_t history_bytes(void)
{
    return view_retained_bytes(s.view, directory_of(&s, "acme").number, TABLE_EVENTS);
}

/* Adds a little more than so many MiB of events. */
static void churn(unsigned mib)
{
    add(1);
    for (unsigned i = 0; i <= 64 * mib; i++)
        must(put_user(&s, 1, padded("{'userName':'u','title':'", MIB / 64, "ab"[i % 2])).kind ==
             USERS_SCIM_DONE);
}

static bool is_expiry_due(void)
{
    struct directory_row directory = directory_of(&s, "acme");
    return retention_is_due(s.view, &directory, s.time_ms);
}

Test(backlog_room, is_the_unused_quota_until_the_slowest_endpoint_has_them)
{
    begin(FORMAT_LANES, 4 * MIB);
    DO(WEBHOOK_CREATE);
    DO(WEBHOOK_CREATE);
    churn(4);
    uint64_t last = directory_of(&s, "acme").last_event;
    report(s.view->index, last, 0);
    must(history_bytes() > 4 * MIB && !is_expiry_due());
    id--;
    report(s.view->index, 100, 0);
    must(is_expiry_due());
    (void)RUN(&s, USERS_EXPIRE, expire, STATE_EXPIRE_ROUNDS);
    must(event_at(100).type == EVENT_LOST && !is_expiry_due());
    report(s.view->index, last, 0);
    (void)RUN(&s, USERS_EXPIRE, expire, STATE_EXPIRE_ROUNDS);
    must(history_bytes() <= MIB && s.view->counters.lost_ms == 0);
}

Test(backlog_room, goes_back_to_users_and_that_loss_is_noted)
{
    begin(FORMAT_LANES, 4 * MIB);
    DO(WEBHOOK_CREATE);
    add(2000);
    churn(4);
    must(s.view->counters.lost_ms == 0);
    for (unsigned user = 2; user < 100; user++) {
        char start[64];
        snprintf(start, sizeof(start), "{'userName':'u%u','title':'", user);
        must(post_user(&s, padded(start, MIB / 64, 'a')).kind == USERS_SCIM_DONE);
        must(history_bytes() + directory_of(&s, "acme").bytes <= 5 * MIB);
    }
    must(s.view->counters.lost_ms == s.time_ms && s.time_ms != 0);
}

Test(backlog_room, is_not_given_in_format_5_or_for_another_directory)
{
    begin(FORMAT_WEBHOOKS, 4 * MIB);
    DO(WEBHOOK_CREATE, .directory = T("default"));
    DO(WEBHOOK_CREATE);
    churn(2);
    must(history_bytes() <= MIB && WRITE(WEBHOOK_DELETE) == USERS_DONE);
    raise_format();
    churn(1);
    must(history_bytes() <= MIB && s.view->counters.lost_ms == 0);
}

Test(backlog, only_the_loss_of_a_wanted_event_is_noted, IN_FORMAT_6)
{
    DO(WEBHOOK_CREATE, .sets = WEBHOOK_TYPES, .types = 1u << EVENT_USER_DELETED);
    add(1);
    expire_all();
    must(s.view->counters.lost_ms == 0);
    (void)delete_user(&s, 1);
    expire_all();
    must(s.view->counters.lost_ms == s.time_ms);
}

Test(backlog, an_entry_reads_the_lanes_once_however_many_events_it_expires, IN_FORMAT_6)
{
    uint64_t work[2];
    for (unsigned round = 0; round < 2; round++) {
        add(250);
        uint64_t before = work_meter;
        expire_all();
        work[round] = work_meter - before;
        while (WRITE(WEBHOOK_CREATE) == USERS_WEBHOOK_DONE)
            continue;
    }
    must(work[1] < 2 * work[0]);
}
