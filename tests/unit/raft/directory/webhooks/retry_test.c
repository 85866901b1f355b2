/* Typed failures and the retry epoch in the state. */
#include "raft/directory/webhooks/backlog.h"

#include "tests/unit/raft/directory/history/events_support.h"

TestSuite(webhook_retry, .fini = end, .timeout = 60);

static struct webhook_endpoint endpoint;
static struct webhook_lane lane;

static void run_and_list(struct users_command command)
{
    (void)run(&s, command);
    struct writer out = room(1u << 15);
    struct webhook_item item;
    must(backlog_list(s.view, &(struct backlog_walk){0}, &out));
    for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
        webhook_item_get(&in, &item);
        must(!in.bad);
        if (item.kind == WEBHOOK_LANE)
            lane = item.lane;
        else
            endpoint = item.endpoint;
    }
}

#define DO(...) \
    run_and_list((struct users_command){.kind = USERS_WEBHOOK, .webhook = {.verb = __VA_ARGS__}})

static void begin_endpoint(uint32_t format)
{
    static const uint8_t secret[WEBHOOK_SECRET_BYTES];
    begin(format, 0);
    DO(WEBHOOK_CREATE, .secret = bytes_of(secret, sizeof(secret)));
    must(add_user(&s, "Ann", "").kind == USERS_CREATED);
}

static void save_failure(uint64_t basis)
{
    struct writer out = room(512);
    struct webhook_failure failure = {1, 500, .kind = WEBHOOK_SILENT, .attempts = 3,
                                      .retry_after_until_ms = 7};
    put_webhook_report(&out, (struct webhook_report){1, T("acme"), basis, .failure = failure});
    must(webhook_reports_format(writer_bytes(&out)) == FORMAT_RETRY);
    run_and_list(
        (struct users_command){.kind = USERS_DELIVERED, .delivered = {writer_bytes(&out)}});
}

Test(webhook_retry, only_a_patch_ends_a_saved_retry_after_and_a_late_report_does_not_renew_it)
{
    begin_endpoint(FORMAT_RETRY);
    uint64_t created = endpoint.version;
    save_failure(created);
    DO(WEBHOOK_TEST, .id = 1);
    must(endpoint.retry_epoch == created && lane.failure.retry_after_until_ms == 7);
    DO(WEBHOOK_CHANGE, .id = 1);
    must(endpoint.retry_epoch == s.view->index && lane.failure.retry_after_until_ms == 0);
    save_failure(created);
    must(lane.failure.retry_after_until_ms == 0);
    must(lane.failure.kind == WEBHOOK_SILENT && lane.failure.attempts == 3);
    DO(WEBHOOK_SEEK, .id = 1, .directory = T("acme"), .sequence = 1);
    must(lane.sought == s.view->index && endpoint.retry_epoch < lane.sought);
}

Test(webhook_retry, format_6_has_none_of_the_new_fields)
{
    begin_endpoint(FORMAT_LANES);
    DO(WEBHOOK_CHANGE, .id = 1);
    DO(WEBHOOK_SEEK, .id = 1, .directory = T("acme"), .sequence = 1);
    must(endpoint.version == s.view->index && endpoint.retry_epoch == 0);
}
