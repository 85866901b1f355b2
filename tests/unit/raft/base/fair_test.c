#include "raft/base/fair.h"

#include "raft/base/siphash.h"

#include <criterion/criterion.h>

static struct fair fair;
static uint64_t now_ms, seed;

static void set_up(void)
{
    fair_init(&fair, sizeof(struct fair_account));
    now_ms = 10000;
}

TestSuite(fair, .init = set_up);

static uint64_t below(uint64_t end)
{
    seed++;
    return siphash((struct siphash_key){0}, bytes_of(&seed, sizeof(seed))) % end;
}

static struct fair_account *account_of(uint64_t number)
{
    return fair_open(&fair, bytes_of(&number, sizeof(number)), now_ms);
}

/* Returns the hold after one step of `name`, when `asker` has sent `rate` requests a second. */
static uint64_t hold_after(const char *name, uint64_t work, const char *asker, uint64_t rate)
{
    now_ms += 10000;
    for (uint64_t i = 0; i < rate; i++)
        fair_ask_as(&fair, bytes_of_text(asker), now_ms - 1000 + i * 1000 / rate);
    struct fair_account *account = fair_open(&fair, bytes_of_text(name), now_ms);
    fair_charge(&fair, account, work, now_ms);
    fair_close(&fair, account);
    return fair_held_ms(account, now_ms);
}

Test(fair, holds_in_proportion_to_the_requests_of_others)
{
    cr_assert_eq(hold_after("a", 10 * WORK_MS, "b", 10), 1);
    cr_assert_eq(hold_after("a", 10 * WORK_MS, "b", 1000), 194);
    cr_assert_eq(hold_after("a", 10 * WORK_MS, "b", 20000), 623);
    cr_assert_eq(hold_after("a", 10 * WORK_MS, "a", 20000), 0);
    cr_assert_eq(hold_after("a", WORK_MS, "b", 20000), 5);
    cr_assert_eq(hold_after("a", FAIR_TURN_WORK, "b", 20000), 0);
    cr_assert_eq(hold_after("a", 9000 * WORK_MS, "b", 20000), FAIR_HOLD_MS);
    cr_assert_eq(hold_after(FAIR_ADMIN, 10 * WORK_MS, "b", 20000), 0);
}

Test(fair, keeps_exact_names_apart_and_frees_idle_accounts)
{
    for (uint64_t i = 0; i < 10000; i++) {
        struct fair_account *account = account_of(i);
        fair_ask(&fair, account, now_ms);
        fair_close(&fair, account);
    }
    cr_assert_eq(fair.accounts, 10000);
    now_ms += FAIR_HOLD_MS;
    fair_close(&fair, account_of(0));
    cr_assert_eq(fair.accounts, 1);
    fair_done(&fair);
}

Test(fair, a_light_neighbour_adds_less_than_half_to_any_work)
{
    struct fair_account *own = account_of(0);
    for (unsigned run = 0; run < 100; run++) {
        uint64_t began_ms = now_ms, asked_ms = now_ms, work_ms = 0, most_ms = 1 + below(200);
        while (work_ms < 5000) {
            uint64_t step_ms = 1 + below(most_ms);
            work_ms += step_ms;
            for (now_ms += fair_held_ms(own, now_ms) + step_ms; asked_ms < now_ms; asked_ms += 100)
                fair_ask(&fair, nullptr, asked_ms);
            fair_ask(&fair, own, now_ms);
            fair_charge(&fair, own, step_ms * WORK_MS, now_ms);
        }
        cr_assert_lt(2 * (now_ms - began_ms), 3 * work_ms, "run %u", run);
    }
}

/* The neighbour has one client, so it asks nothing during a step, and begins by being starved. */
Test(fair, long_steps_delay_under_one_percent_of_a_busy_neighbours_requests)
{
    struct fair_account *own = account_of(0);
    for (unsigned run = 0; run < 50; run++, now_ms += 10000) {
        uint64_t step_ms = 4 + below(60), in_one_ms = 2 + below(8), asked = 0, delayed = 0;
        for (uint64_t end_ms = now_ms + 60000; now_ms < end_ms; delayed++) {
            fair_charge(&fair, own, step_ms * WORK_MS, now_ms += step_ms);
            fair_ask(&fair, nullptr, now_ms);
            for (; fair_held_ms(own, now_ms) > 0; now_ms++)
                for (uint64_t i = 0; i < in_one_ms; i++, asked++)
                    fair_ask(&fair, nullptr, now_ms);
        }
        cr_assert_lt(100 * delayed, asked, "run %u", run);
    }
}

Test(fair, accounts_take_turns_however_many_items_they_have)
{
    static struct fair_item items[100], lone;
    struct fair_account *crowd = account_of(0);
    for (size_t i = 0; i < ARRAY_LEN(items); i++)
        fair_push(&fair, crowd, &items[i], UINT64_MAX);
    fair_push(&fair, account_of(1), &lone, UINT64_MAX);
    for (size_t i = 0; i < 4; i++) {
        cr_assert_eq(fair_next(&fair, now_ms), &items[i]);
        fair_remove(&fair, &items[i]);
        fair_charge(&fair, crowd, FAIR_TURN_WORK / 4, now_ms);
    }
    cr_assert_eq(fair_next(&fair, now_ms), &lone);
}

static bool is_free(const struct fair_account *account)
{
    return !account->is_blocked && fair_held_ms(account, now_ms) == 0;
}

Test(fair, gives_the_oldest_item_exactly_when_it_is_due)
{
    static struct fair_item items[24];
    for (unsigned step = 0; step < 50000; step++, now_ms += below(3)) {
        struct fair_item *item = &items[below(ARRAY_LEN(items))];
        struct fair_account *account = account_of(below(6));
        fair_remove(&fair, item);
        item->since_ms = now_ms - below(100);
        fair_push(&fair, account, item, now_ms + below(200));
        fair_ask(&fair, account, now_ms);
        fair_charge(&fair, account, below(2 * WORK_MS), now_ms);
        account->is_blocked = below(8) == 0;
        fair_close(&fair, account);
        for (; (item = fair_next(&fair, now_ms)) != nullptr; fair_remove(&fair, item)) {
            assert(is_free(item->account) || item->until_ms <= now_ms);
            for (size_t i = 0; i < ARRAY_LEN(items) && is_free(item->account); i++)
                assert(items[i].account != item->account || items[i].since_ms >= item->since_ms);
        }
        for (item = items; item < items + ARRAY_LEN(items); item++)
            assert(item->account == nullptr ||
                   (!is_free(item->account) && item->until_ms > now_ms));
        uint64_t wait_ms = fair_wait_ms(&fair, now_ms);
        assert((wait_ms == UINT64_MAX) == TAILQ_EMPTY(&fair.turns));
        assert(wait_ms == UINT64_MAX || (fair_next(&fair, now_ms + wait_ms - 1) == nullptr &&
                                         fair_next(&fair, now_ms + wait_ms) != nullptr));
    }
    for (size_t i = 0; i < ARRAY_LEN(items); i++)
        fair_remove(&fair, &items[i]);
    fair_done(&fair);
}
