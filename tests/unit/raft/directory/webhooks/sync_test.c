/* The fences of a sync, one by one. The simulator checks the rows that receivers end with. */
#include "raft/directory/webhooks/sync.h"

#include "raft/directory/protocol/warning.h"
#include "raft/directory/webhooks/backlog.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define ADMIN(verb, ...) (void)RUN(&s, USERS_ADMIN, admin, verb, {__VA_ARGS__})

static struct webhook_report sender; /* what it knows of its lane */

static void begin_with_two_users(void)
{
    static const uint8_t secret[WEBHOOK_SECRET_BYTES];
    begin(FORMAT_LANES, 0);
    must(add_user(&s, "Ann", "").kind == USERS_CREATED);
    must(add_user(&s, "Bob", "").kind == USERS_CREATED);
    ADMIN(ADMIN_CREATE, ADMIN_WEBHOOK,
          .webhook = {.url = T("https://app.example"),
                      .sync = 1,
                      .secret = bytes_of(secret, sizeof(secret))});
    sender = (struct webhook_report){1, .directory = T("acme")};
}

TestSuite(sync, .init = begin_with_two_users, .fini = end, .timeout = 60);

/* Delivers the lane's events and one item of its sync, and returns them as text. */
static char *deliver(bool is_linearizable)
{
    static uint8_t page[EVENT_BYTES_MAX];
    struct writer text = room(256), out = writer_of(page, sizeof(page));
    struct events_reader reader = {
        .choice.webhook = sender.webhook,
        .cursor.step = {sender.basis != 0 ? FEED_EVENT : 0, sender.position, 0},
        .begin = sender.basis,
        .scan = sender.scan,
        .is_linearizable = is_linearizable};
    must(backlog_read(s.view, sender.directory, &reader, &out));
    sender.basis = s.view->index;
    sender.position = reader.cursor.step.first;
    sender.scan = reader.scan;
    for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
        struct event item = get_event(&in);
        bool is_sync = sync_type_name(item.type) != nullptr;
        put_text(&text, writer_len(&text) > 0 ? ", " : "");
        put_text(&text, is_sync ? sync_type_name(item.type) : event_type_name(item.type));
        put_ref(&text, item.subject.ref);
        if (is_sync) {
            sender.scan.stage = item.step.kind;
            sender.scan.first = item.step.first;
            break;
        }
    }
    put_u8(&text, 0);
    return (char *)text.start;
}

#define expect_next(text) cr_assert(eq(str, deliver(true), text))

/* The sender saves its lane, and another one takes over. */
static void hand_over(void)
{
    struct writer out = room(512);
    put_webhook_report(&out, sender);
    must(RUN(&s, USERS_DELIVERED, delivered, writer_bytes(&out)).kind == USERS_DONE);
    sender = (struct webhook_report){1, .directory = T("acme")};
}

static void expect_both_pages(void)
{
    expect_next("sync.page u1");
    expect_next("sync.page u2");
}

Test(sync, a_scan_goes_on_after_writes_and_from_its_saved_place)
{
    expect_next("sync.page u1");
    must(add_user(&s, "Cy", "").kind == USERS_CREATED);
    expect_next("user.created u3, sync.page u2");
    hand_over();
    expect_next("sync.page u3");
    expect_next("sync.finished");
    hand_over();
    expect_next("");
}

Test(sync, a_page_from_before_a_new_leader_does_not_count)
{
    expect_next("sync.page u1");
    state_skip(s.state, s.view->index + 1, 0);
    expect_next("sync.page u1");
    state_skip(s.state, s.view->index + 1, 0);
    hand_over();
    expect_both_pages();
}

Test(sync, only_a_linearizable_read_finishes)
{
    expect_both_pages();
    cr_assert(eq(str, deliver(false), ""));
    expect_next("sync.finished");
}

Test(sync, a_frozen_directory_finishes_after_the_thaw)
{
    ADMIN(ADMIN_CHANGE, ADMIN_DIRECTORY, .directory = {.name = T("acme"), .frozen = 1});
    expect_both_pages();
    expect_next("");
    ADMIN(ADMIN_CHANGE, ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_frozen),
          .directory.name = T("acme"));
    cr_assert(eq(u64, s.view->counters.webhooks_changed, s.view->index));
    expect_next("sync.finished");
}

Test(sync, a_loss_begins_the_scan_again)
{
    expect_both_pages();
    must(RUN(&s, USERS_DELETE, delete, 2).kind == USERS_DONE);
    s.time_ms += 31 * DAY_MS;
    (void)RUN(&s, USERS_EXPIRE, expire, STATE_EXPIRE_ROUNDS);
    expect_next("events.lost, sync.page u1");
    cr_assert(eq(u64, sender.scan.from, 3));
}

Test(sync, a_directory_is_synced_if_the_deletion_of_its_predecessor_was_skipped)
{
    expect_both_pages();
    expect_next("sync.finished");
    hand_over();
    ADMIN(ADMIN_DELETE, ADMIN_DIRECTORY, .directory.name = T("acme"));
    ADMIN(ADMIN_SEEK, ADMIN_WEBHOOK, .webhook = {.id = 1, .lane = T("acme"), .sequence = 4});
    ADMIN(ADMIN_CREATE, ADMIN_DIRECTORY, .directory.name = T("acme"));
    expect_next("sync.finished");
}

static void delete_after_the_sync(void)
{
    expect_both_pages();
    expect_next("sync.finished");
    hand_over();
    ADMIN(ADMIN_DELETE, ADMIN_DIRECTORY, .directory.name = T("acme"));
}

/* Each deletion of a directory expires earlier ones. */
static void delete_another(void)
{
    ADMIN(ADMIN_CREATE, ADMIN_DIRECTORY, .directory.name = T("other"));
    ADMIN(ADMIN_DELETE, ADMIN_DIRECTORY, .directory.name = T("other"));
}

Test(sync, a_deletion_does_not_expire_by_age_until_it_is_delivered)
{
    delete_after_the_sync();
    s.time_ms += STATE_TOMBSTONES_MS + DAY_MS;
    delete_another();
    expect_next("directory.deleted");
    hand_over();
    delete_another();
    cr_assert(s.view->counters.removals_floor != 0 && s.view->counters.lost_ms == 0);
}

static void switch_sync(uint64_t on)
{
    ADMIN(ADMIN_CHANGE, ADMIN_WEBHOOK, ADMIN_BIT(ADMIN_WEBHOOK_sync),
          .webhook = {.id = 1, .sync = on});
}

Test(sync, a_directory_is_synced_if_the_deletion_of_its_predecessor_has_expired)
{
    delete_after_the_sync();
    switch_sync(0);
    s.time_ms += STATE_TOMBSTONES_MS + DAY_MS;
    delete_another();
    switch_sync(1);
    ADMIN(ADMIN_CREATE, ADMIN_DIRECTORY, .directory.name = T("acme"));
    expect_next("sync.finished");
    cr_assert(s.view->counters.lost_ms != 0);
}

static void restore_and_send_names(void)
{
    must(state_begin_life(s.state, 1));
    ADMIN(ADMIN_CHANGE, ADMIN_WEBHOOK, ADMIN_BIT(ADMIN_WEBHOOK_paused), .webhook.id = 1);
    expect_next("");
    sender = (struct webhook_report){1, .directory = T(SYNC_NAMES_LANE)};
    while (sender.scan.stage != SYNC_DONE)
        expect_next("sync.directories");
    hand_over();
}

Test(sync, after_a_restore_the_names_come_first)
{
    restore_and_send_names();
    cr_assert(strstr(deliver(true), "sync.page u1") != nullptr);
}

static void dismiss_after_the_sync_of_a_restore(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_CAUSES);
    restore_and_send_names();
    while (sender.scan.stage != SYNC_DONE)
        must(*deliver(true) != 0);
    hand_over();
    ADMIN(ADMIN_CHANGE, ADMIN_DIRECTORY,
          .directory = {.name = T("acme"), .warning = WARNING_RESTORED + 1});
    expect_next("");
    (void)RUN(&s, USERS_ANNOUNCE, announce, .now_ms = s.time_ms);
}

Test(sync, the_end_of_restored_begins_one_scan_although_senders_change)
{
    dismiss_after_the_sync_of_a_restore();
    expect_next("directory.warning_ended, sync.page u1");
    sender = (struct webhook_report){1, .directory = T("acme")};
    expect_next("directory.warning_ended, sync.page u1");
    state_skip(s.state, s.view->index + 1, 0);
    hand_over();
    expect_both_pages();
    expect_next("sync.finished");
    hand_over();
    expect_next("");
}

Test(sync, an_endpoint_that_selects_types_gets_only_the_end_of_restored)
{
    dismiss_after_the_sync_of_a_restore();
    ADMIN(ADMIN_CHANGE, ADMIN_WEBHOOK, ADMIN_BIT(ADMIN_WEBHOOK_sync),
          .webhook = {.id = 1, .types = UINT64_C(1) << EVENT_WARNING_ENDED});
    expect_next("directory.warning_ended");
    expect_next("");
}

/* Returns the number of lanes that a sender with the list of this index is told of. */
static unsigned lanes_since(uint64_t since)
{
    static uint8_t chunk[2 * WEBHOOK_ITEM_BYTES_MAX];
    struct backlog_walk walk = {.since = since};
    unsigned lanes = 0;
    for (bool is_last = false; !is_last;) {
        struct writer out = writer_of(chunk, sizeof(chunk));
        struct webhook_item item;
        is_last = backlog_list(s.view, &walk, &out);
        for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
            webhook_item_get(&in, &item);
            lanes += item.kind == WEBHOOK_LANE;
        }
    }
    return lanes;
}

static void expect_one_lane(uint64_t since)
{
    uint64_t before = work_meter;
    cr_assert(eq(uint, lanes_since(since), 1));
    cr_assert(lt(u64, work_meter - before, 30 * WORK_US));
}

Test(sync, a_request_about_one_directory_lists_one_lane)
{
    char name[16];
    state_skip(s.state, s.view->index + 1, FORMAT_WOKEN);
    for (unsigned i = 2; i < 300; i++) {
        snprintf(name, sizeof(name), "d%u", i);
        (void)RUN(&s, USERS_ADD_DIRECTORY, add_directory, T(name), 0);
    }
    ADMIN(ADMIN_SYNC, ADMIN_WEBHOOK, .webhook.id = 1);
    must(lanes_since(s.view->index - 1) == 300);
    ADMIN(ADMIN_CHANGE, ADMIN_WEBHOOK, .webhook.id = 1);
    must(lanes_since(s.view->index - 1) == 300);
    state_skip(s.state, s.view->index + 1, 0);
    must(lanes_since(s.view->index - 1) == 300);

    ADMIN(ADMIN_SYNC, ADMIN_WEBHOOK, .webhook = {.id = 1, .sync_lane = T("acme")});
    expect_one_lane(s.view->index - 1);
    expect_next("sync.page u1");
    hand_over();
    expect_one_lane(s.view->index - 2);
    ADMIN(ADMIN_CHANGE, ADMIN_DIRECTORY, .directory = {.name = T("d7"), .frozen = 1});
    ADMIN(ADMIN_CHANGE, ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_frozen),
          .directory.name = T("d7"));
    expect_one_lane(s.view->index - 1);
    ADMIN(ADMIN_CHANGE, ADMIN_WEBHOOK, ADMIN_BIT(ADMIN_WEBHOOK_sync), .webhook.id = 1);
    ADMIN(ADMIN_SEEK, ADMIN_WEBHOOK, .webhook = {.id = 1, .lane = T("d8"), .sequence = 1});
    expect_one_lane(s.view->index - 1);
    ADMIN(ADMIN_TEST, ADMIN_WEBHOOK, .webhook.id = 1);
    expect_one_lane(s.view->index - 1);
}
