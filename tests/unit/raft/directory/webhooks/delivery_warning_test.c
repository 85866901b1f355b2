/* When the warning `delivery` begins and ends. */
#include "tests/unit/raft/directory/admin/warnings_support.h"
#include "tests/unit/raft/directory/webhooks/backlog_support.h"

static void setup(void)
{
    begin(FORMAT_CAUSES, 0);
    DO(WEBHOOK_CREATE);
    add(2);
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

Test(delivery_warning, a_410_in_another_lane_ends_the_wait)
{
    report(s.view->index, 0, 502);
    s.directory = "default";
    add(1);
    save("default", 0, (struct webhook_failure){1, .status = 410});
    must(!stands_after(HOUR_MS, WARNING_DELIVERY));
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
