#include "raft/replica/shares.h"

#include <stdlib.h>
#include <string.h>

struct share_charge {
    TAILQ_ENTRY(share_charge) link;
    uint64_t index, work, admitted_ms;
    struct fsm_cost cost;
};

/* A share that has never been charged has zeros. */
struct share_account {
    uint64_t expected; /* the work of its charges */
    uint64_t paid_ns;  /* It is in debt until SHARE_BURST_MS before this time. */
};

static struct share_account account_of(const struct shares *shares, uint64_t share)
{
    struct share_account account = {0};
    struct bytes stored;
    if (map_get(&shares->accounts, bytes_of(&share, sizeof(share)), &stored))
        memcpy(&account, stored.at, sizeof(account));
    return account;
}

static void store(struct shares *shares, uint64_t share, struct share_account account)
{
    (void)map_put(&shares->accounts, bytes_of(&share, sizeof(share)),
                  bytes_of(&account, sizeof(account)));
}

static size_t slot_of(const struct fsm_cost *cost)
{
    return (cost->share * 7919 + cost->subject) % SHARE_SUBJECTS;
}

void shares_init(struct shares *shares)
{
    shares->accounts.unhashed = true;
    TAILQ_INIT(&shares->charges);
}

void shares_done(struct shares *shares)
{
    shares_cancel(shares, 0);
    map_drop(&shares->accounts);
}

uint64_t shares_expect(const struct shares *shares, const struct fsm_cost *cost)
{
    return cost->subject != 0 && shares->subjects[slot_of(cost)] > 0 ? cost->work_max : cost->work;
}

bool shares_admit(const struct shares *shares, const struct fsm_cost *cost, uint64_t now_ms)
{
    if (shares->large > 0) /* rule 2 */
        return false;
    struct share_account account = account_of(shares, cost->share);
    uint64_t work = shares_expect(shares, cost);
    if (account.paid_ns > (now_ms + SHARE_BURST_MS) * WORK_MS) /* rule 3 */
        return work <= SHARE_LIGHT_WORK && account.expected == 0;
    return work > SHARE_WORK || account.expected < SHARE_WORK;
}

uint64_t shares_debt(const struct shares *shares, uint64_t share)
{
    return account_of(shares, share).paid_ns;
}

bool shares_charge(struct shares *shares, const struct fsm_cost *cost, uint64_t index,
                   uint64_t now_ms)
{
    if (cost->share == 0)
        return true;
    struct share_charge *charge = malloc(sizeof(*charge));
    if (charge == NULL)
        return false;
    *charge = (struct share_charge){
        .index = index, .work = shares_expect(shares, cost), .admitted_ms = now_ms, .cost = *cost};
    TAILQ_INSERT_TAIL(&shares->charges, charge, link);
    struct share_account account = account_of(shares, cost->share);
    account.expected += charge->work;
    store(shares, cost->share, account);
    shares->large += charge->work > SHARE_WORK;
    shares->subjects[slot_of(cost)] += cost->subject != 0;
    assert(shares->large <= 1); /* rule 2 */
    return true;
}

static void release(struct shares *shares, struct share_charge *charge, uint64_t work,
                    uint64_t now_ms)
{
    struct share_account account = account_of(shares, charge->cost.share);
    account.expected -= charge->work;
    if (work > SHARE_LIGHT_WORK) { /* rule 3 */
        uint64_t now_ns = now_ms * WORK_MS;
        uint64_t most_ns = now_ns + (SHARE_BURST_MS + SHARE_DEBT_MS) * WORK_MS;
        uint64_t paid_ns =
            (account.paid_ns > now_ns ? account.paid_ns : now_ns) + SHARE_PART * work;
        account.paid_ns = paid_ns < most_ns ? paid_ns : most_ns;
    }
    store(shares, charge->cost.share, account);
    shares->large -= charge->work > SHARE_WORK;
    shares->subjects[slot_of(&charge->cost)] -= charge->cost.subject != 0;
    TAILQ_REMOVE(&shares->charges, charge, link);
    free(charge);
}

void shares_cancel(struct shares *shares, uint64_t index)
{
    struct share_charge *last = TAILQ_LAST(&shares->charges, share_charges), *before;
    for (; last != NULL && last->index >= index; last = before) {
        before = TAILQ_PREV(last, share_charges, link);
        release(shares, last, 0, 0);
    }
}

void shares_settle(struct shares *shares, uint64_t index, struct share_spent spent, uint64_t now_ms)
{
    struct share_charge *first = TAILQ_FIRST(&shares->charges);
    if (first == NULL || first->index > index)
        return;
    if (first->cost.share != shares->last_share && shares->last_ms > shares->others_ms)
        shares->others_ms = shares->last_ms;
    shares->last_share = first->cost.share;
    shares->last_ms = now_ms;
    bool is_shared = first->admitted_ms < shares->others_ms + SHARE_OTHERS_MS;
    uint64_t held_ns = (now_ms - first->admitted_ms) * WORK_MS;
    if (is_shared && spent.work > SHARE_WORK && held_ns > spent.work)
        spent.work = held_ns; /* rule 5 */
    if (is_shared && spent.longest > SHARE_STALL_WORK)
        spent.work += (SHARE_STALL_TIMES - 1) * spent.longest; /* rule 4 */
    release(shares, first, spent.work, now_ms);
}
