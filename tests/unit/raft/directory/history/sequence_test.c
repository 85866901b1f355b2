/* Restores, loads and reclaims are ordered by the clock, in states that do not know each other. */
#include "raft/directory/history/sequence.h"

#include "tests/unit/raft/directory/history/events_support.h"

#define ADMIN(verb, ...) \
    RUN(&s, USERS_ADMIN, admin, verb, {ADMIN_DIRECTORY, .directory = {__VA_ARGS__}})
#define NOW_MS UINT64_C(1800000000000)

TestSuite(sequence, .timeout = 60);

static void restore(uint64_t seed)
{
    must(state_begin_life(s.state, seed));
    state_move_to_base(s.state, seed);
    state_skip(s.state, s.view->index + 1, FORMAT_ORDER);
    (void)RUN(&s, USERS_SWEEP, sweep, 1);
}

static enum users_answer_kind load(uint64_t given)
{
    (void)remove_directory(&s, "acme");
    uint64_t number = ADMIN(ADMIN_BEGIN_LOAD, .name = T("acme")).scim_done.ref;
    return ADMIN(ADMIN_LOAD, .name = T("acme"), .load = number, .given_event = given).kind;
}

static uint64_t last_event(void)
{
    return directory_of(&s, "acme").last_event;
}

Test(sequence, each_lift_outranks_all_earlier_ones)
{
    uint64_t seen = USERS_KEPT_ID_MAX + 2 * STATE_LIFE_SPREAD;
    for (const char *step = "rrlrcllccr"; *step != '\0'; step++) {
        begin(FORMAT_ORDER, 0);
        (void)add_user(&s, "Ann", "");
        s.time_ms = NOW_MS - strlen(step);
        if (*step == 'r')
            restore(strlen(step) << 40);
        else if (*step == 'l')
            must(load(1) == USERS_OBJECT);
        else
            must(ADMIN(ADMIN_RECLAIM, .name = T("acme")).kind == USERS_OBJECT);
        cr_assert(gt(u64, last_event(), seen));
        must(event_at(last_event()).type ==
             (*step == 'r' ? EVENT_DIRECTORY_RESTORED : EVENT_DIRECTORY_LOADED));
        must(add_user(&s, "Bob", "").created.id < USERS_KEPT_ID_MAX);
        seen = last_event();
        end();
    }
}

Test(sequence, a_directory_that_is_created_after_a_restore_outranks_the_lost_one, .fini = end)
{
    begin(FORMAT_ORDER, 0);
    (void)remove_directory(&s, "acme");
    s.time_ms = NOW_MS;
    restore(1);
    (void)add_directory(&s, "acme");
    (void)add_user(&s, "Ann", "");
    cr_assert(eq(u64, last_event(), sequence_of_clock(NOW_MS) + 1));
}

Test(sequence, a_clock_that_was_once_ahead_has_no_effect, .fini = end)
{
    begin(FORMAT_ORDER, 0);
    s.time_ms = 2 * NOW_MS;
    (void)add_user(&s, "Ann", "");
    s.time_ms = NOW_MS;
    restore(1);
    s.time_ms++;
    must(load(1) == USERS_OBJECT);
    cr_assert(eq(u64, last_event(), sequence_of_clock(NOW_MS + 1) + 1));
}

Test(sequence, a_wrong_clock_keeps_numbers_rising_and_below_2_to_the_53, .fini = end)
{
    begin(FORMAT_ORDER, 0);
    must(load(SEQUENCE_LOADED_MAX) == USERS_REJECTED);
    must(load(sequence_of_clock(NOW_MS)) == USERS_OBJECT);
    cr_assert(gt(u64, last_event(), sequence_of_clock(NOW_MS) + 1000));
    uint64_t seen = last_event();
    restore(1);
    cr_assert(gt(u64, last_event(), seen + 1000));
    s.time_ms = 100 * NOW_MS;
    restore(2);
    must(load(last_event()) == USERS_OBJECT && last_event() < USER_ID_MAX);
}

Test(sequence, format_6_keeps_its_numbers_and_has_no_reclaim, .fini = end)
{
    begin(FORMAT_ORDER - 1, 0);
    must(ADMIN(ADMIN_RECLAIM, .name = T("acme")).kind == USERS_REJECTED);
    must(load(0) == USERS_OBJECT && last_event() == 2);
    must(state_begin_life(s.state, 1));
    (void)add_user(&s, "Ann", "");
    must(last_event() == s.view->counters.id_base + 2 && s.view->counters.event_base == 0);
}
