/* One endpoint, and helpers that read and save its lanes as the sender does. */
#ifndef ROLLCALL_TESTS_DIRECTORY_WEBHOOKS_BACKLOG_SUPPORT_H
#define ROLLCALL_TESTS_DIRECTORY_WEBHOOKS_BACKLOG_SUPPORT_H

#include "raft/directory/webhooks/backlog.h"
#include "tests/unit/raft/directory/history/events_support.h"

static uint64_t id; /* of the endpoint */

static inline void begin_in_format_6(void)
{
    begin(FORMAT_LANES, 0);
}

static inline void begin_in_format_5(void)
{
    begin(FORMAT_WEBHOOKS, 0);
}

/* Each file has its own script, so a fixture belongs to the test and not to the suite. */
#define IN_FORMAT_5 .init = begin_in_format_5, .fini = end, .timeout = 60
#define IN_FORMAT_6 .init = begin_in_format_6, .fini = end, .timeout = 60

static inline struct users_answer write_endpoint(struct users_webhook wanted)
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

static inline void add(unsigned users)
{
    while (users-- > 0)
        must(add_user(&s, "Ann", "").kind == USERS_CREATED);
}

static inline struct users_command delivered(struct webhook_report report)
{
    struct writer out = room(512);
    put_webhook_report(&out, report);
    return (struct users_command){.kind = USERS_DELIVERED, .delivered = {writer_bytes(&out)}};
}

static inline void save(const char *lane, uint64_t position, struct webhook_failure failure)
{
    (void)run(&s, delivered((struct webhook_report){id, T(lane), s.view->index, position,
                                                    .failure = failure}));
}

static inline void raise_format(void)
{
    must(s.view->counters.fence_6 == 0);
    state_skip(s.state, s.view->index + 1, FORMAT_LANES);
    must(s.view->counters.fence_6 == 1);
}

static inline void expire_all(void)
{
    s.time_ms += 31 * DAY_MS;
    while (view_retained_bytes(s.view, directory_of(&s, "acme").number, TABLE_EVENTS) > 0)
        (void)RUN(&s, USERS_EXPIRE, expire, STATE_EXPIRE_ROUNDS);
}

/* Saves a position of `acme`. With a status, the event after it has failed. */
static inline void report(uint64_t basis, uint64_t position, uint32_t status)
{
    struct writer out = room(WEBHOOK_ITEM_BYTES_MAX);
    struct webhook_failure failure = {status != 0 ? position + 1 : 0, status, T("no"),
                                      .since_ms = s.time_ms};
    put_webhook_report(&out,
                       (struct webhook_report){id, T("acme"), basis, position, .failure = failure});
    must(RUN(&s, USERS_DELIVERED, delivered, writer_bytes(&out)).kind == USERS_DONE);
}

/* Returns what a sender would post that has read its position at `basis`, or has none if that is 0.
 * Events are their sequence numbers, and the rare ones also their types. */
static inline char *sent(const char *lane, uint64_t basis, uint64_t position)
{
    static uint8_t page[EVENT_BYTES_MAX];
    struct writer text = room(1024);
    for (bool last = false; !last; basis = s.view->index) {
        struct writer out = writer_of(page, sizeof(page));
        struct events_reader reader = {.choice.webhook = id,
                                       .cursor.step = {basis != 0 ? FEED_EVENT : 0, position, 0},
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
        position = reader.cursor.step.first;
        last = reader.last;
    }
    put_u8(&text, 0);
    return (char *)text.start;
}

#define expect_sent(lane, text) cr_assert(eq(str, sent(lane, 0, 0), text))

struct listed {
    struct webhook_endpoint endpoint;
    struct webhook_lane lane; /* the last one */
    uint64_t lanes, waiting;
};

static inline struct listed listed(void)
{
    static uint8_t page[1u << 16];
    struct listed all = {.lanes = 0};
    struct writer out = writer_of(page, sizeof(page));
    for (struct backlog_walk walk = {id, .one = true, .wall_ms = s.time_ms};
         !backlog_list(s.view, &walk, &out);)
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

#endif
