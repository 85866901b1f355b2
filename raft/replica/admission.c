#include "raft/replica/admission.h"

#include <stdlib.h>

struct log_account {
    struct fair_account fair;
    uint64_t expected;  /* the estimated work of the account's unapplied entries */
    uint64_t waited_ms; /* the last tick at which the account waited for a large entry */
};

/* An admitted log entry that is not yet applied. It holds a reference to its account. */
struct admitted {
    TAILQ_ENTRY(admitted) link;
    struct log_account *account;
    uint64_t index, work, subject;
};

void admission_init(struct admission *admission)
{
    fair_init(&admission->fair, sizeof(struct log_account));
    TAILQ_INIT(&admission->entries);
}

void admission_done(struct admission *admission)
{
    admission_cancel(admission, 0);
    fair_done(&admission->fair);
}

static uint64_t expected_work(const struct admission *admission, const struct fsm_cost *cost)
{
    bool may_grow =
        cost->subject != 0 && admission->subjects[cost->subject % ADMISSION_SUBJECTS] > 0;
    return may_grow ? cost->work_max : cost->work;
}

bool admission_is_large(const struct admission *admission, const struct fsm_cost *cost)
{
    return expected_work(admission, cost) > ADMISSION_WORK;
}

uint64_t admission_due_ms(const struct admission *admission, const struct fsm_cost *cost)
{
    /* No write is admitted until the pending large entry is applied (admission.h, rule 3). */
    if (admission->has_large)
        return UINT64_MAX;
    const struct log_account *account =
        (struct log_account *)fair_find(&admission->fair, bytes_of_text(cost->account));
    if (account == nullptr)
        return 0;
    /* A small write waits while its account has too much unapplied work (admission.h, rule 2). */
    if (account->expected >= ADMISSION_WORK && !admission_is_large(admission, cost))
        return UINT64_MAX;
    return account->fair.due_ns / WORK_MS;
}

static struct log_account *open_account(struct admission *admission, const struct fsm_cost *cost,
                                        uint64_t now_ms)
{
    return (struct log_account *)fair_open(&admission->fair, bytes_of_text(cost->account), now_ms);
}

bool admission_queue(struct admission *admission, const struct fsm_cost *cost,
                     struct fair_item *item, uint64_t now_ms)
{
    bool is_large = admission_is_large(admission, cost);
    struct log_account *account = is_large ? open_account(admission, cost, now_ms) : nullptr;
    if (account == nullptr || item->account != &account->fair)
        fair_remove(&admission->fair, item);
    if (account == nullptr)
        return is_large;
    if (item->account == nullptr)
        fair_push(&admission->fair, &account->fair, item, UINT64_MAX);
    fair_close(&admission->fair, &account->fair);
    return true;
}

struct fair_item *admission_next(const struct admission *admission, uint64_t now_ms)
{
    return admission->has_large ? nullptr : fair_next(&admission->fair, now_ms);
}

bool admission_add(struct admission *admission, const struct fsm_cost *cost, uint64_t index,
                   uint64_t now_ms)
{
    assert(!admission->has_large);
    struct admitted *entry = malloc(sizeof(*entry));
    struct log_account *account =
        entry != nullptr ? open_account(admission, cost, now_ms) : nullptr;
    if (account == nullptr) {
        free(entry);
        return false;
    }
    *entry = (struct admitted){.account = account,
                               .index = index,
                               .work = expected_work(admission, cost),
                               .subject = cost->subject};
    TAILQ_INSERT_TAIL(&admission->entries, entry, link);
    account->expected += entry->work;
    admission->has_large = entry->work > ADMISSION_WORK;
    admission->subjects[entry->subject % ADMISSION_SUBJECTS] += entry->subject != 0;
    fair_ask(&admission->fair, &account->fair, now_ms);
    return true;
}

static void release(struct admission *admission, struct admitted *entry)
{
    entry->account->expected -= entry->work;
    if (entry->work > ADMISSION_WORK)
        admission->has_large = false;
    admission->subjects[entry->subject % ADMISSION_SUBJECTS] -= entry->subject != 0;
    fair_close(&admission->fair, &entry->account->fair);
    TAILQ_REMOVE(&admission->entries, entry, link);
    free(entry);
}

void admission_cancel(struct admission *admission, uint64_t index)
{
    struct admitted *last = TAILQ_LAST(&admission->entries, admitted_list), *before;
    for (; last != nullptr && last->index >= index; last = before) {
        before = TAILQ_PREV(last, admitted_list, link);
        release(admission, last);
    }
}

void admission_applied(struct admission *admission, uint64_t index, uint64_t work, uint64_t now_ms)
{
    struct admitted *first = TAILQ_FIRST(&admission->entries);
    if (first == nullptr || first->index > index)
        return;
    fair_hold(&admission->fair, &first->account->fair, work, now_ms);
    /* A large write uses up its account's whole turn (admission.h, rule 3). */
    if (first->work > ADMISSION_WORK) {
        fair_spend(&admission->fair, &first->account->fair, FAIR_TURN_WORK);
        /*
         * A forwarded write that cannot be admitted yet is sent back to its follower, and so loses
         * its place in the queue. `last_turn` keeps the order fair: when the write is retried, its
         * account goes ahead of the accounts that were served more recently.
         */
        first->account->fair.last_turn = index;
    }
    release(admission, first);
}

void admission_count_reads(struct admission *admission, const struct peer_reads *reads,
                           uint64_t now_ms)
{
    for (uint32_t i = 0; i < reads->count; i++)
        fair_ask_as(&admission->fair, reads->account, now_ms);
}

void admission_count_wait(struct admission *admission, const struct fsm_cost *cost, uint64_t now_ms)
{
    struct log_account *account =
        admission->has_large ? open_account(admission, cost, now_ms) : nullptr;
    if (account == nullptr)
        return;
    if (account->waited_ms != now_ms)
        fair_ask(&admission->fair, &account->fair, now_ms);
    account->waited_ms = now_ms;
    fair_close(&admission->fair, &account->fair);
}
