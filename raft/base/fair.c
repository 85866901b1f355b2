#include "raft/base/fair.h"

#include "raft/base/siphash.h"

#include <stdlib.h>

/* Requests are counted over the present period and the one before it. */
#define PERIOD_MS 500u

static_assert(2 * PERIOD_MS <= FAIR_HOLD_MS, "an account outlasts the count of its requests");
static_assert(FAIR_HOLD_MS < FAIR_WAIT_MS, "rule 4");

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* --- accounts --------------------------------------------------------------------------------- */

static size_t bucket_of(struct bytes name)
{
    return siphash((struct siphash_key){0}, name) % FAIR_BUCKETS;
}

static void free_idle(struct fair *fair, uint64_t now_ms)
{
    struct fair_account *account = TAILQ_FIRST(&fair->idle), *next;
    for (; account != nullptr && account->kept_ms <= now_ms; account = next) {
        next = TAILQ_NEXT(account, link);
        TAILQ_REMOVE(&fair->idle, account, link);
        LIST_REMOVE(account, by_name);
        fair->accounts--;
        free(account);
    }
}

void fair_init(struct fair *fair, size_t account_bytes)
{
    assert(account_bytes >= sizeof(struct fair_account));
    *fair = (struct fair){.account_bytes = account_bytes};
    TAILQ_INIT(&fair->turns);
    TAILQ_INIT(&fair->idle);
}

void fair_done(struct fair *fair)
{
    free_idle(fair, UINT64_MAX);
    assert(fair->accounts == 0);
}

struct fair_account *fair_find(const struct fair *fair, struct bytes name)
{
    struct fair_account *account = LIST_FIRST(&fair->by_name[bucket_of(name)]);
    while (account != nullptr && !bytes_equal(account->name, name))
        account = LIST_NEXT(account, by_name);
    return account;
}

struct fair_account *fair_open(struct fair *fair, struct bytes name, uint64_t now_ms)
{
    struct fair_account *account = fair_find(fair, name);
    if (account == nullptr) {
        if ((account = calloc(1, fair->account_bytes + name.len)) == nullptr)
            return nullptr;
        struct writer copy = writer_of((uint8_t *)account + fair->account_bytes, name.len);
        put_raw(&copy, name);
        account->name = writer_bytes(&copy);
        TAILQ_INIT(&account->items);
        LIST_INSERT_HEAD(&fair->by_name[bucket_of(name)], account, by_name);
        fair->accounts++;
    } else if (account->opened == 0) {
        TAILQ_REMOVE(&fair->idle, account, link);
    }
    account->opened++;
    free_idle(fair, now_ms);
    return account;
}

void fair_close(struct fair *fair, struct fair_account *account)
{
    assert(account->opened > account->queued);
    if (--account->opened == 0)
        TAILQ_INSERT_TAIL(&fair->idle, account, link);
}

/* --- holds ------------------------------------------------------------------------------------ */

/* Adds `more` requests, and returns the sum of the current and the previous period. */
static uint64_t count(struct fair_rate *rate, uint64_t more, uint64_t now_ms)
{
    uint64_t period = now_ms / PERIOD_MS;
    if (period > rate->period)
        *rate = (struct fair_rate){period, 0, period == rate->period + 1 ? rate->current : 0};
    rate->current += more;
    return rate->current + rate->previous;
}

void fair_ask(struct fair *fair, struct fair_account *account, uint64_t now_ms)
{
    (void)count(&fair->rate, 1, now_ms);
    if (account == nullptr)
        return;
    (void)count(&account->rate, 1, now_ms);
    account->kept_ms = now_ms + FAIR_HOLD_MS;
}

void fair_ask_as(struct fair *fair, struct bytes name, uint64_t now_ms)
{
    struct fair_account *account = fair_open(fair, name, now_ms);
    if (account == nullptr)
        return;
    fair_ask(fair, account, now_ms);
    fair_close(fair, account);
}

void fair_spend(struct fair *fair, struct fair_account *account, uint64_t work)
{
    if ((account->turn_work += work) < FAIR_TURN_WORK)
        return;
    account->turn_work = 0;
    /* The account's turn is over, so it moves to the back of the queue (fair.h, rule 2). */
    if (account->queued > 0) {
        TAILQ_REMOVE(&fair->turns, account, link);
        TAILQ_INSERT_TAIL(&fair->turns, account, link);
    }
}

void fair_charge(struct fair *fair, struct fair_account *account, uint64_t work, uint64_t now_ms)
{
    fair_spend(fair, account, work);
    fair_hold(fair, account, work, now_ms);
}

void fair_hold(struct fair *fair, struct fair_account *account, uint64_t work, uint64_t now_ms)
{
    if (work <= FAIR_TURN_WORK || bytes_equal(account->name, bytes_of_text(FAIR_ADMIN)))
        return;
    uint64_t others = count(&fair->rate, 0, now_ms) - count(&account->rate, 0, now_ms);
    uint64_t rate = others * 1000 / (PERIOD_MS + now_ms % PERIOD_MS);
    uint64_t times = least(2 * work / FAIR_TURN_WORK, FAIR_TIMES_MAX);
    uint64_t hold_ns = (work - FAIR_TURN_WORK) * least(rate, times * FAIR_RATE) / FAIR_RATE;
    uint64_t from_ns = account->due_ns > now_ms * WORK_MS ? account->due_ns : now_ms * WORK_MS;
    account->kept_ms = now_ms + FAIR_HOLD_MS;
    /* The account is delayed for at most FAIR_HOLD_MS from now (fair.h, rule 4). */
    account->due_ns = least(from_ns + hold_ns, account->kept_ms * WORK_MS);
}

uint64_t fair_held_ms(const struct fair_account *account, uint64_t now_ms)
{
    uint64_t due_ms = account->due_ns / WORK_MS;
    return due_ms - least(due_ms, now_ms);
}

/* --- items ------------------------------------------------------------------------------------ */

static void join_turns(struct fair *fair, struct fair_account *account)
{
    struct fair_account *ahead = TAILQ_LAST(&fair->turns, fair_accounts);
    while (ahead != nullptr && ahead->last_turn > account->last_turn)
        ahead = TAILQ_PREV(ahead, fair_accounts, link);
    if (ahead != nullptr)
        TAILQ_INSERT_AFTER(&fair->turns, ahead, account, link);
    else
        TAILQ_INSERT_HEAD(&fair->turns, account, link);
}

void fair_push(struct fair *fair, struct fair_account *account, struct fair_item *item,
               uint64_t until_ms)
{
    assert(item->account == nullptr && account->opened > 0);
    item->account = account;
    item->until_ms = until_ms;
    struct fair_item *before = TAILQ_LAST(&account->items, fair_items);
    while (before != nullptr && before->since_ms > item->since_ms)
        before = TAILQ_PREV(before, fair_items, link);
    if (before != nullptr)
        TAILQ_INSERT_AFTER(&account->items, before, item, link);
    else
        TAILQ_INSERT_HEAD(&account->items, item, link);
    account->opened++;
    if (account->queued++ == 0)
        join_turns(fair, account);
}

void fair_remove(struct fair *fair, struct fair_item *item)
{
    struct fair_account *account = item->account;
    if (account == nullptr)
        return;
    item->account = nullptr;
    TAILQ_REMOVE(&account->items, item, link);
    if (--account->queued == 0)
        TAILQ_REMOVE(&fair->turns, account, link);
    fair_close(fair, account);
}

/* Returns the next item. If there is none, it lowers `wait_ms` to the time until there is one. */
static struct fair_item *search(const struct fair *fair, uint64_t now_ms, uint64_t *wait_ms)
{
    for (struct fair_account *a = TAILQ_FIRST(&fair->turns); a != nullptr;
         a = TAILQ_NEXT(a, link)) {
        uint64_t held_ms = a->is_blocked ? UINT64_MAX : fair_held_ms(a, now_ms);
        for (struct fair_item *item = TAILQ_FIRST(&a->items); item; item = TAILQ_NEXT(item, link)) {
            if (held_ms == 0 || item->until_ms <= now_ms)
                return item;
            *wait_ms = least(*wait_ms, least(held_ms, item->until_ms - now_ms));
        }
    }
    return nullptr;
}

struct fair_item *fair_next(const struct fair *fair, uint64_t now_ms)
{
    return search(fair, now_ms, &(uint64_t){0});
}

uint64_t fair_wait_ms(const struct fair *fair, uint64_t now_ms)
{
    uint64_t wait_ms = UINT64_MAX;
    return search(fair, now_ms, &wait_ms) != nullptr ? 0 : wait_ms;
}
