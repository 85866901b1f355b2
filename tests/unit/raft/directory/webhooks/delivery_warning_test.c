/* When the warning `delivery` begins and ends. */
#include "tests/unit/raft/directory/admin/warnings_support.h"
#include "tests/unit/raft/directory/webhooks/backlog_support.h"

static void begin_with_events(uint32_t format)
{
    begin(format, 0);
    DO(WEBHOOK_CREATE);
    add(2);
}

static void setup(void)
{
    begin_with_events(FORMAT_CAUSES);
}

TestSuite(delivery_warning, .init = setup, .fini = end);

Test(delivery_warning, a_short_deploy_leaves_no_trace)
{
    report(s.view->index, 0, 502);
    must(announced_after(MINUTE_MS) == 0);
    report(s.view->index, 2, 0);
    must(announced_after(HOUR_MS) == 0);
}

Test(delivery_warning, begins_after_15_minutes_and_ends_with_a_pause)
{
    report(s.view->index, 0, 502);
    must(!stands_after(15 * MINUTE_MS - 1, WARNING_DELIVERY));
    report(s.view->index, 0, 500);
    must(stands_after(1, WARNING_DELIVERY));
    (void)run(&s, ADMIN(ADMIN_CHANGE, {ADMIN_WEBHOOK, .webhook = {id, .paused = 1}}));
    must(announced_after(0) == EVENT_WARNING_ENDED);
}

static void fail_and_get_410_in_another_lane(void)
{
    report(s.view->index, 0, 502);
    s.directory = "default";
    add(1);
    save("default", 0, (struct webhook_failure){1, .status = 410});
}

Test(delivery_warning, a_410_in_another_lane_ends_the_wait)
{
    fail_and_get_410_in_another_lane();
    must(!stands_after(HOUR_MS, WARNING_DELIVERY));
}

Test(delivery_warning, in_format_8_a_410_ends_no_warning_and_begins_its_own)
{
    end();
    begin_with_events(FORMAT_EVIDENCE);
    fail_and_get_410_in_another_lane();
    must(warnings_count(s.view, WARNING_DELIVERY, s.time_ms) == 2);
}

Test(delivery_warning, a_batch_counts_only_if_it_waits)
{
    struct webhook_failure failure = {1, 500, .through = 2, .kind = WEBHOOK_REFUSED};
    save("acme", 0, failure);
    must(!stands_after(HOUR_MS, WARNING_DELIVERY));
    failure.retry_after_until_ms = s.time_ms + DAY_MS;
    save("acme", 0, failure);
    must(stands_after(HOUR_MS, WARNING_DELIVERY));
}
