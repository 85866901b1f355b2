/* Endpoints and their lanes in the state, as the sender reads and saves them. */
#include "raft/directory/webhooks/backlog.h"

#include "tests/directory/history/events_support.h"

static uint64_t id; /* of the endpoint */

static void begin_acme(void)
{
    begin(WEBHOOK_FORMAT, 0);
}

TestSuite(backlog, .init = begin_acme, .fini = end, .timeout = 60);

static struct users_answer write_endpoint(struct users_webhook wanted)
{
    static const uint8_t secret[WEBHOOK_SECRET_BYTES];
    bool has_secret = wanted.verb == WEBHOOK_CREATE || wanted.verb == WEBHOOK_ROTATE;
    wanted.id = wanted.verb == WEBHOOK_CREATE ? 0 : id;
    wanted.secret = bytes_of(secret, has_secret ? sizeof(secret) : 0);
    struct users_answer answer =
        run(&s, (struct users_command){.kind = USERS_WEBHOOK, .webhook = wanted});
    id = answer.kind == USERS_WEBHOOK_DONE ? answer.webhook_done.id : id;
    return answer;
}

#define WRITE(...) write_endpoint((struct users_webhook){.verb = __VA_ARGS__}).kind
#define DO(...)    must(WRITE(__VA_ARGS__) == USERS_WEBHOOK_DONE)

static void add(unsigned users)
{
    while (users-- > 0)
        must(add_user(&s, "Ann", "").kind == USERS_CREATED);
}

/* Saves a position of `acme`. With a status, the event after it has failed. */
static void report(uint64_t basis, uint64_t position, uint32_t status)
{
    struct writer out = room(WEBHOOK_ITEM_BYTES_MAX);
    struct webhook_failure failure = {status != 0 ? position + 1 : 0, status, T("no"),
                                      .since_ms = s.time_ms};
    put_webhook_report(&out, (struct webhook_report){id, T("acme"), basis, position, failure});
    must(RUN(&s, USERS_DELIVERED, delivered, writer_bytes(&out)).kind == USERS_DELETED);
}

/* Returns what a sender would post that has read its position at `basis`, or has none if that is 0.
 * Events are their sequence numbers, and the rare ones also their types. */
static char *sent(const char *lane, uint64_t basis, uint64_t position)
{
    static uint8_t page[EVENT_BYTES_MAX];
    struct writer text = room(1024);
    for (bool last = false; !last; basis = s.view->index) {
        struct writer out = writer_of(page, sizeof(page));
        struct events_reader reader = {.choice.webhook = id,
                                       .place.step = {basis != 0 ? FEED_EVENT : 0, position, 0},
                                       .begin = basis,
                                       .limit = 2};
        must(backlog_read(s.view, T(lane), &reader, &out));
        for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
            struct event event = get_event(&in);
            put_text(&text, writer_len(&text) > 0 ? " " : "");
            if (event.type == EVENT_LOST) {
                put_decimal(&text, event.first);
                put_text(&text, "-");
            }
            put_decimal(&text, event.sequence);
            put_text(&text, event.type > EVENT_MEMBER_REMOVED ? event_type_name(event.type) : "");
        }
        position = reader.place.step.first;
        last = reader.last;
    }
    put_u8(&text, 0);
    return (char *)text.start;
}

#define expect_sent(lane, text) cr_assert(eq(str, sent(lane, 0, 0), text))

static struct listed {
    struct webhook_endpoint endpoint;
    struct webhook_lane lane; /* the last one */
    uint64_t lanes, waiting;
} listed(void)
{
    static uint8_t page[1u << 16];
    struct listed all = {.lanes = 0};
    struct writer out = writer_of(page, sizeof(page));
    for (struct backlog_walk walk = {id, .one = true}; !backlog_list(s.view, &walk, &out);)
        continue;
    for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
        struct webhook_item item;
        webhook_item_get(&in, &item);
        must(!in.bad);
        if (item.kind == WEBHOOK_ENDPOINT) {
            all.endpoint = item.endpoint;
            continue;
        }
        all.lane = item.lane;
        all.lanes++;
        all.waiting += item.lane.waiting;
    }
    return all;
}

Test(backlog, begins_now_or_at_a_cursor_which_may_lie_inside_an_entry)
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

Test(backlog, a_position_goes_back_only_by_a_seek_which_wins_over_a_late_report)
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

Test(backlog, a_410_pauses_unless_the_endpoint_has_changed_since)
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

Test(backlog, a_failure_keeps_its_first_time_and_loses_its_answer_at_an_erasure)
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

Test(backlog, a_restore_pauses_and_voids_what_the_old_sender_knew)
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
    must(listed().endpoint.paused == WEBHOOK_RUNS && listed().waiting == 3);
}

Test(backlog, only_the_chosen_types_and_directory_wait_but_others_are_to_be_passed_over)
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

Test(backlog, a_lane_goes_on_over_deletions_and_re_creations)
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

Test(backlog, what_expires_before_it_is_sent_becomes_events_lost_whatever_the_types)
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

Test(backlog, tests_have_a_lane_of_their_own)
{
    DO(WEBHOOK_CREATE);
    DO(WEBHOOK_TEST);
    DO(WEBHOOK_TEST);
    expect_sent(WEBHOOK_TEST_LANE, "1webhook.test 2webhook.test");
    expect_sent("acme", "");
}

Test(backlog, there_are_at_most_100_endpoints_and_a_deleted_one_leaves_no_rows)
{
    for (unsigned i = 0; i < WEBHOOKS_MAX; i++)
        DO(WEBHOOK_CREATE);
    must(WRITE(WEBHOOK_CREATE) == USERS_OVER_LIMIT);
    add(1);
    report(s.view->index, 1, 0);
    state_check(s.state);
    must(rows_in(&s, TABLE_POSITIONS) == 1 && WRITE(WEBHOOK_DELETE) == USERS_DELETED);
    report(s.view->index, 1, 0);
    must(rows_in(&s, TABLE_POSITIONS) == 0 && WRITE(WEBHOOK_TEST) == USERS_NOT_FOUND);
    DO(WEBHOOK_CREATE);
    must(id == WEBHOOKS_MAX + 1);
}
