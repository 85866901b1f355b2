/* The five rules of schedule.h: each by an example, and all together in seeded plays. */
#include "app/sender/schedule.h"

#include "tests/directory/support.h"

#include <stdio.h>
#include <stdlib.h>

#define LANES 40u

static struct schedule s;
static uint64_t now_ms;
static struct chance chance;

static void begin(void)
{
    schedule_init(&s, 7);
    now_ms = 1000;
}

static void end(void)
{
    schedule_done(&s);
}

TestSuite(schedule, .init = begin, .fini = end, .timeout = 120);

/* Lanes are named by numbers. */
static void wake(unsigned first, unsigned count)
{
    for (char name[16]; count-- > 0; first++) {
        snprintf(name, sizeof(name), "%u", first);
        schedule_wake(&s, bytes_of_text(name));
    }
}

static unsigned number_of(const struct lane *lane)
{
    return (unsigned)strtoul(lane->name, NULL, 10);
}

static struct lane *next(void)
{
    return schedule_next(&s, now_ms);
}

/* Lets the time pass as the sender's timer would. */
static struct lane *await(void)
{
    struct lane *lane;
    while ((lane = next()) == NULL) {
        uint64_t due_ms = schedule_due_ms(&s, now_ms);
        must(due_ms > now_ms && due_ms != UINT64_MAX);
        now_ms = due_ms;
    }
    return lane;
}

static void finish(struct lane *lane, struct attempt_outcome outcome)
{
    must(lane != NULL);
    schedule_finish(&s, lane, &outcome, (struct schedule_time){now_ms, now_ms},
                    (uint32_t)chance_u64(&chance));
}

#define FINISH(lane, ...) \
    finish(lane, (struct attempt_outcome){.sequence = 1, .result = __VA_ARGS__})

static struct reader save(size_t room)
{
    static uint8_t packed[1u << 16];
    struct writer out = writer_of(packed, room);
    (void)schedule_save(&s, now_ms, &out);
    must(!out.bad);
    return reader_of(writer_bytes(&out));
}

static bool saves(void)
{
    struct reader in = save(4096);
    schedule_saved(&s, true);
    return reader_left(&in) > 0;
}

Test(schedule, sixteen_lanes_are_under_way_and_all_take_turns)
{
    struct lane *busy[SCHEDULE_BUSY_MAX];
    wake(0, LANES);
    for (unsigned turn = 0; turn < 5 * LANES; turn++) {
        struct lane **slot = &busy[turn % SCHEDULE_BUSY_MAX];
        if (turn >= SCHEDULE_BUSY_MAX) {
            must(next() == NULL);
            FINISH(*slot, ATTEMPT_DELIVERED, .more = true);
        }
        must(number_of(*slot = next()) == turn % LANES);
    }
}

Test(schedule, pauses_double_up_to_five_minutes_and_a_dead_endpoint_has_one_for_all_lanes)
{
    for (unsigned is_dead = 0; is_dead <= 1; is_dead++, end(), begin()) {
        wake(0, is_dead ? LANES : 1);
        struct lane *lane = next();
        for (uint64_t i = 0, ms = 1000; i < 100; i++, ms = ms < 150000 ? 2 * ms : 300000) {
            uint64_t failed_ms = now_ms;
            FINISH(lane, is_dead ? ATTEMPT_UNREACHED : ATTEMPT_FAILED);
            lane = await();
            must(next() == NULL);
            must(now_ms - failed_ms >= (ms < 300000 ? ms : 270000));
            must(now_ms - failed_ms <= (ms < 300000 ? ms + ms / 10 : ms));
        }
        FINISH(lane, ATTEMPT_DELIVERED);
        for (unsigned i = 0; i < is_dead * SCHEDULE_BUSY_MAX / 2; i++)
            must(next() != NULL);
    }
}

Test(schedule, retry_after_is_honoured_for_up_to_a_day)
{
    wake(0, 1);
    FINISH(next(), ATTEMPT_FAILED, .retry_after_ms = 600000);
    struct lane *lane = await();
    cr_assert(eq(u64, now_ms, 601000));
    FINISH(lane, ATTEMPT_FAILED, .retry_after_ms = UINT32_MAX);
    (void)await();
    cr_assert(eq(u64, now_ms, 601000 + SCHEDULE_RETRY_AFTER_MS));
}

Test(schedule, lanes_that_are_refused_delay_another_by_one_pause_at_most)
{
    wake(0, LANES);
    for (unsigned i = 0; i < 200; i++)
        FINISH(await(), ATTEMPT_FAILED);
    uint64_t woken_ms = now_ms;
    wake(LANES, 1);
    struct lane *lane = await();
    cr_assert(number_of(lane) == LANES && now_ms - woken_ms <= 1100);
    FINISH(lane, ATTEMPT_DELIVERED);
    schedule_retry(&s);
    for (unsigned i = 0; i < SCHEDULE_BUSY_MAX / 2; i++)
        must(next() != NULL);
    must(next() == NULL);
    wake(LANES, 1);
    cr_assert(next() == lane);
}

Test(schedule, a_change_ends_pauses_and_an_attempt_from_before_it_causes_none)
{
    wake(0, 1);
    FINISH(next(), ATTEMPT_UNREACHED);
    must(next() == NULL);
    schedule_retry(&s);
    FINISH(next(), ATTEMPT_UNREACHED, .is_outdated = true);
    FINISH(next(), ATTEMPT_FAILED, .status = 410, .is_outdated = true);
    cr_assert(next() != NULL);
}

Test(schedule, a_lane_that_only_passed_over_events_is_saved_late)
{
    wake(0, 1);
    FINISH(next(), ATTEMPT_EMPTY);
    must(s.by_name == NULL);
    wake(0, 1);
    FINISH(next(), ATTEMPT_EMPTY, .after = 5);
    now_ms += SCHEDULE_LAZY_MS - 1;
    must(!saves());
    now_ms++;
    cr_assert(saves() && !saves() && s.by_name == NULL);
}

Test(schedule, after_410_only_tests_are_sent_and_each_once)
{
    wake(0, 2);
    FINISH(next(), ATTEMPT_FAILED, .status = 410);
    schedule_wake(&s, bytes_of_text(WEBHOOK_TEST_LANE));
    struct lane *lane = next();
    cr_assert(eq(str, lane->name, WEBHOOK_TEST_LANE));
    FINISH(lane, ATTEMPT_FAILED, .status = 500, .after = 1);
    now_ms += SCHEDULE_PAUSE_MAX_MS;
    cr_assert(next() == NULL && lane->position == 1 && lane->failure.status == 500);
}

/* --- plays ------------------------------------------------------------------------------------ */

/* What node and receiver know. `reading` is what was written when the attempt began. */
static struct world {
    struct {
        uint64_t written, delivered, saved, in_save, reading, not_before_ms;
        struct lane *busy;
        bool has_failed;
    } at[LANES];
    unsigned busy;
    bool is_down, is_saving;
} w;

static void begin_attempts(void)
{
    for (struct lane *lane; (lane = next()) != NULL; w.busy++) {
        unsigned n = number_of(lane);
        must(w.at[n].busy == NULL && w.busy < SCHEDULE_BUSY_MAX);
        must(now_ms >= w.at[n].not_before_ms && !s.is_paused && (!w.is_down || w.busy == 0));
        must(lane->position == w.at[n].delivered || w.at[n].saved == w.at[n].delivered);
        must(lane->is_retry == w.at[n].has_failed && s.busy_retries <= SCHEDULE_BUSY_MAX / 2);
        w.at[n].busy = lane;
        w.at[n].reading = w.at[n].written;
    }
    must(schedule_due_ms(&s, now_ms) > now_ms);
}

static void end_attempt(unsigned n, enum attempt_result result)
{
    uint64_t at = w.at[n].delivered;
    if (w.at[n].busy == NULL)
        return;
    result = result != ATTEMPT_UNREAD && at == w.at[n].reading ? ATTEMPT_EMPTY : result;
    struct attempt_outcome outcome = {result,
                                      .before = at,
                                      .after = at + (result != ATTEMPT_EMPTY),
                                      .more = at + 1 < w.at[n].reading,
                                      .linger_ms = 20 * chance_below(&chance, 2),
                                      .sequence = at + 1,
                                      .retry_after_ms = 3000 * chance_below(&chance, 2)};
    finish(w.at[n].busy, outcome);
    w.at[n].busy = NULL;
    w.busy--;
    w.at[n].delivered += result == ATTEMPT_DELIVERED;
    w.is_down = result == ATTEMPT_UNREACHED || (w.is_down && result != ATTEMPT_DELIVERED);
    if (result != ATTEMPT_UNREAD)
        w.at[n].has_failed = result == ATTEMPT_FAILED || result == ATTEMPT_UNREACHED;
    if (result == ATTEMPT_FAILED)
        w.at[n].not_before_ms = now_ms + (outcome.retry_after_ms > 0 ? 3000 : SCHEDULE_PAUSE_MS);
}

/* Begins a save that has room for a few lanes, or ends the one that is under way. */
static void step_save(bool succeeds)
{
    w.is_saving = !w.is_saving;
    if (!w.is_saving) {
        schedule_saved(&s, succeeds);
        for (unsigned n = 0; n < LANES; n++)
            w.at[n].saved = w.at[n].in_save = succeeds ? w.at[n].in_save : w.at[n].saved;
        return;
    }
    for (struct reader in = save(WEBHOOK_ITEM_BYTES_MAX + 500); reader_left(&in) > 0;) {
        struct webhook_report report = get_webhook_report(&in);
        unsigned n = 0;
        for (size_t i = 0; i < report.directory.len; i++)
            n = 10 * n + report.directory.at[i] - '0';
        must(!in.bad && report.webhook == 7 && report.position == w.at[n].delivered);
        must((report.failure.sequence != 0) == w.at[n].has_failed);
        w.at[n].in_save = report.position;
    }
}

static void step(uint64_t failures_percent)
{
    static const enum attempt_result bad[] = {ATTEMPT_FAILED, ATTEMPT_FAILED, ATTEMPT_UNREAD,
                                              ATTEMPT_UNREACHED};
    unsigned n = (unsigned)chance_below(&chance, LANES);
    uint64_t dice = chance_below(&chance, 100);
    if (dice < 20) {
        w.at[n].written++;
        wake(n, 1);
    } else if (dice < 85) {
        bool fails = chance_below(&chance, 100) < failures_percent;
        end_attempt(n, fails ? bad[chance_below(&chance, ARRAY_LEN(bad))] : ATTEMPT_DELIVERED);
    } else if (dice < 92) {
        now_ms += chance_below(&chance, 1000);
    } else if (dice < 99) {
        step_save(n % 4 != 0);
    } else {
        s.is_paused = n < 8;
    }
    begin_attempts();
}

Test(schedule, keeps_its_rules_and_ends_with_everything_delivered_saved_and_freed)
{
    for (uint64_t seed = 0; seed < 200; seed++, end(), begin()) {
        chance = (struct chance){seed};
        w = (struct world){.busy = 0};
        for (unsigned i = 0; i < 3000; i++)
            step(seed % 5 * 25);
        s.is_paused = false;
        for (unsigned round = 0; s.by_name != NULL; round++) {
            must(round < 1000);
            begin_attempts();
            now_ms += w.busy == 0 ? SCHEDULE_PAUSE_MAX_MS : 1;
            for (unsigned n = 0; n < LANES; n++)
                end_attempt(n, ATTEMPT_DELIVERED);
            step_save(true);
        }
        for (unsigned n = 0; n < LANES; n++)
            must(w.at[n].saved == w.at[n].written);
    }
}
