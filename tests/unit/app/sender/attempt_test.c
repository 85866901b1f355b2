/* Attempts against a scripted node. The module is compiled here, so that its calls can be replaced
 * in a program that also has the real client. */
#define node_client_ask      fake_ask
#define node_client_cancel   fake_cancel
#define node_client_distrust fake_distrust
#define post_begin           fake_post_begin
#define post_cancel          fake_post_cancel
#define log_event            fake_log
#include "app/sender/attempt.c" // NOLINT(bugprone-suspicious-include)

#include "tests/unit/raft/directory/support.h"

static struct receiver endpoint;
static struct attempts shared;
static struct node_call *asked;
static struct post *posted;
static unsigned distrusts, logged, signatures_posted;

int fake_ask(struct node_client *client, struct node_call *call)
{
    (void)client;
    asked = call;
    return 0;
}

void fake_cancel(struct node_client *client, struct node_call *call)
{
    (void)client, (void)call;
}

void fake_distrust(struct node_client *client, const char *what)
{
    (void)client, (void)what;
    distrusts++;
}

bool fake_post_begin(struct post *post, const char *url, const char *const *headers,
                     struct bytes body)
{
    (void)url, (void)body;
    for (signatures_posted = 0; *headers != nullptr; headers++)
        for (const char *at = *headers; (at = strstr(at, " v1,")) != nullptr; at++)
            signatures_posted++;
    posted = post;
    return true;
}

void fake_post_cancel(struct post *post)
{
    (void)post;
}

void fake_log(const char *event, const char *format, ...)
{
    (void)event, (void)format;
    logged++;
}

static uint64_t zero(void *context)
{
    (void)context;
    return 0;
}

static void on_done(struct attempts *all, bool is_outdated)
{
    (void)all, (void)is_outdated;
}

static void set_up(void)
{
    static const struct sender_host host = {.random = zero};
    struct bytes text = bytes_of_text("a");
    shared = (struct attempts){.host = &host, .on_done = on_done};
    endpoint.settings = (struct webhook_endpoint){
        .batch = WEBHOOK_BATCH_MAX, .url = text, .secret = text, .headers = bytes_of_text("")};
    schedule_init(&endpoint.schedule, 1, 256);
}

static void tear_down(void)
{
    attempt_cancel_all(&endpoint);
    schedule_done(&endpoint.schedule);
}

TestSuite(attempt, .init = set_up, .fini = tear_down, .timeout = 60);

/* Each attempt begins an hour after the last, so no pause holds it up. */
static struct lane *begin(const char *name)
{
    static uint64_t hours;
    schedule_wake(&endpoint.schedule, bytes_of_text(name));
    struct lane *lane = schedule_next(&endpoint.schedule, clock_ms() + ++hours * 3600000);
    must(lane != nullptr && attempt_begin(&shared, &endpoint, lane));
    posted = nullptr;
    return lane;
}

/* Answers the read with one event of about 4 KiB. Without a directory it is a test. */
static void give(const char *directory, uint64_t sequence, bool is_last)
{
    uint8_t actor[4096], page[2 * sizeof(actor)];
    struct writer out = writer_of(page, sizeof(page));
    put_event(&out,
              (struct event){.type = *directory ? EVENT_DIRECTORY_DELETED : EVENT_WEBHOOK_TEST,
                             .sequence = sequence,
                             .directory = bytes_of_text(directory),
                             .actor = bytes_of(memset(actor, 'a', sizeof(actor)), sizeof(actor))});
    struct call_changes changes = {.result = CALL_FEED_GOOD,
                                   .index = 9,
                                   .last = is_last,
                                   .changes = writer_bytes(&out),
                                   .step = {FEED_EVENT, sequence, 0}};
    asked->on_answer(asked, &(struct node_answer){NODE_CHANGES, .changes = &changes});
}

static void reply(uint32_t status)
{
    must(posted != nullptr);
    posted->status = status;
    posted->on_done(posted);
}

Test(attempt, a_foreign_event_is_neither_posted_nor_saved)
{
    (void)begin("north");
    give("north", 1, false);
    give("south", 2, true);
    must(posted == nullptr && distrusts == 1);
    (void)begin("north");
    give("", 1, true);
    must(posted == nullptr && distrusts == 2);
    endpoint.settings.directory = bytes_of_text("south");
    struct lane *lane = begin("north");
    give("north", 1, true);
    must(posted == nullptr && distrusts == 3 && logged == 3);
    cr_assert(lane->position == 0 && lane->save == SAVE_DONE && shared.bytes == 0);
}

Test(attempt, a_foreign_page_without_events_moves_no_position)
{
    struct lane *lane = begin("north");
    struct call_changes page = {.last = 1,
                                .step = {FEED_EVENT, 9, webhook_lane_mark(bytes_of_text("south"))}};
    asked->on_answer(asked, &(struct node_answer){NODE_CHANGES, .changes = &page});
    cr_assert(distrusts == 1 && lane->position == 0);
}

Test(attempt, an_answer_shows_no_value_of_the_headers_that_were_sent)
{
    endpoint.settings.headers = bytes_of_text("Cookie: id=opensesame; a=b\nKey: Basic a/walnuts\n");
    struct lane *lane = begin("north");
    give("north", 1, true);
    endpoint.settings.headers = bytes_of_text("");
    posted->text = bytes_of_text("Cookie opensesame a%2Fwalnuts");
    reply(401);
    cr_assert(bytes_equal(lane->failure.text, bytes_of_text("Cookie ********** a%2F*******")));
}

Test(attempt, the_position_of_the_node_counts_even_if_it_is_lower)
{
    struct lane *lane = begin("north");
    give("north", 500, true);
    reply(200);
    must(begin("north") == lane && asked->ask.follow.step.first == 500);
    give("north", 7, true);
    reply(200);
    cr_assert(eq(u64, lane->position, 7));
}

Test(attempt, only_a_request_without_an_answer_is_repeated_on_a_new_connection)
{
    static const uint32_t statuses[] = {500, 0, 200, 200};
    for (size_t i = 0; i < ARRAY_LEN(statuses); i++) {
        (void)begin("north");
        give("north", 1, true);
        cr_assert(posted->is_fresh == (i == 2));
        reply(statuses[i]);
    }
}

Test(attempt, a_rotated_secret_signs_only_until_its_end)
{
    endpoint.settings.old_secret = bytes_of_text("b");
    for (unsigned ended = 0; ended < 2; ended++) {
        endpoint.settings.old_ms = ended ? clock_wall_ms() - 1000 : clock_wall_ms() + 600000;
        (void)begin("north");
        give("north", 1 + ended, true);
        reply(200);
        cr_assert(eq(uint, signatures_posted, 2 - ended));
    }
}

/* Delivers a batch, and returns how long its lane then holds back a new event. */
static uint64_t wait_after_batch_ms(uint64_t events)
{
    struct lane *lane = begin("north");
    for (uint64_t sequence = 1; sequence <= events; sequence++)
        give("north", sequence, sequence == events);
    reply(200);
    schedule_wake(&endpoint.schedule, bytes_of_text("north"));
    if (lane->events.state == FLOW_READY)
        return 0;
    return lane->events.backoff_until_ms - endpoint.schedule.answered_ms;
}

Test(attempt, a_lane_waits_in_proportion_to_its_last_batch)
{
    cr_assert(eq(u64, wait_after_batch_ms(2), 2));
    cr_assert(eq(u64, wait_after_batch_ms(6), 10));
    cr_assert(eq(u64, wait_after_batch_ms(99), 20));
    cr_assert(eq(u64, wait_after_batch_ms(1), 0));
}

Test(attempt, beyond_64_mib_of_bodies_a_batch_is_one_page, .description = "slow")
{
    for (unsigned i = 0; i < 100; i++) {
        char name[16];
        snprintf(name, sizeof(name), "d%u", i);
        (void)begin(name);
        for (uint64_t sequence = 1; posted == nullptr; sequence++)
            give(name, sequence, false);
    }
    cr_assert(eq(sz, shared.bytes >> 20, 64));
    attempt_cancel_all(&endpoint);
    cr_assert(eq(sz, shared.bytes, 0));
}
