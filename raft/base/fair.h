/*
 * The fair queue, by which directories share a worker, the node's reads and the leader's log. An
 * account stands for one directory, an item for a waiting request, and a step for one piece of work
 * on it. While an account is held, its items are not served.
 *
 *  1. Each exact name has one account. An account that is not open is freed once its hold and its
 *     request count have expired.
 *  2. The items of an account are served oldest first. Accounts take turns of FAIR_TURN_WORK.
 *  3. A step cannot be interrupted, so a step that is longer than a turn delays others. After it,
 *     its account is held for a multiple of the excess. The multiple is the least of:
 *       - the requests a second of all other accounts, divided by FAIR_RATE;
 *       - the step's length in half turns, because a short step delays nobody much;
 *       - FAIR_TIMES_MAX.
 *  4. No account is held for more than FAIR_HOLD_MS from its last step. FAIR_WAIT_MS is longer, so
 *     a client that sends one request at a time is never refused.
 *  5. FAIR_ADMIN takes turns, but is never held, so that webhooks keep up with any load.
 *
 * For example, a step of 10 ms causes no hold if its account is alone, a hold of 2 ms if the others
 * send 10 requests a second, and one of 0.2 s if they send 1,000.
 *
 * Work is in the units of work.h. The module reads no clock, and `now_ms` must never decrease.
 */
#ifndef ROLLCALL_BASE_FAIR_H
#define ROLLCALL_BASE_FAIR_H

#include "raft/base/bytes.h"
#include "raft/base/work.h"

#include <sys/queue.h>

#define FAIR_TURN_WORK (256 * WORK_US)
#define FAIR_RATE      50u
#define FAIR_TIMES_MAX 64u
#define FAIR_HOLD_MS   1500u
#define FAIR_WAIT_MS   2000u /* Callers refuse a request that has not begun after this time. */
#define FAIR_BUCKETS   1024u

/* The names of two special accounts. The slash keeps them distinct from directory names. */
#define FAIR_ADMIN     "/admin"
#define FAIR_UNCHECKED "/unchecked" /* for requests that are not authenticated yet */

/* The caller embeds a zeroed item in each request that may wait. */
struct fair_item {
    TAILQ_ENTRY(fair_item) link;
    struct fair_account *account; /* the account that queues it, or nullptr */
    uint64_t until_ms;
    /* An account's items are served in the order of this time, which the caller may set before
     * fair_push. Items with equal times are served in the order in which they were pushed. */
    uint64_t since_ms;
};

/* Requests are counted in fixed periods of time. `current` is the count in the period with the
 * number `period`, and `previous` is the count in the period before. */
struct fair_rate {
    uint64_t period, current, previous;
};

/* An account may be the first field of a larger struct, whose other fields are the caller's. */
struct fair_account {
    LIST_ENTRY(fair_account) by_name;
    TAILQ_ENTRY(fair_account) link; /* in `turns` if it has items, in `idle` if `opened` is 0 */
    TAILQ_HEAD(fair_items, fair_item) items;
    struct bytes name;
    uint32_t opened, queued; /* the reference count (which includes items), and the item count */
    uint64_t due_ns;         /* The account's items are not served before this time. */
    uint64_t turn_work;      /* the work done in the account's current turn */
    uint64_t kept_ms;        /* An unused account may be freed from this time on. */
    struct fair_rate rate;
    /*
     * Optional: when the account was last served, on any rising scale, such as the log index. The
     * caller sets it. An account that joins `turns` is placed ahead of those with a higher value.
     */
    uint64_t last_turn;
    /* While the caller has this set, fair_next skips the account's items, except those whose
     * deadline (`until_ms`) has passed. */
    bool is_blocked;
};

struct fair {
    LIST_HEAD(, fair_account) by_name[FAIR_BUCKETS];
    TAILQ_HEAD(fair_accounts, fair_account) turns, idle;
    struct fair_rate rate; /* the request counts of all accounts together */
    size_t account_bytes, accounts;
};

/* Accounts are allocated zeroed, with the size `account_bytes`. `fair` must not move afterwards. */
void fair_init(struct fair *fair, size_t account_bytes);
/* Frees the accounts. The caller must first close all accounts and remove all items. */
void fair_done(struct fair *fair);

/* Returns the account with this name, or nullptr. This takes no reference, so the next fair_open of
 * any account may free the result, unless somebody has it open. */
struct fair_account *fair_find(const struct fair *fair, struct bytes name);
/* Finds or creates an account, which lasts until fair_close. Returns nullptr without memory. */
struct fair_account *fair_open(struct fair *fair, struct bytes name, uint64_t now_ms);
void fair_close(struct fair *fair, struct fair_account *account);

/* Counts one authenticated request. If `account` is nullptr, it counts only in the total. */
void fair_ask(struct fair *fair, struct fair_account *account, uint64_t now_ms);
void fair_ask_as(struct fair *fair, struct bytes name, uint64_t now_ms);
/* Charges the account for `work` that ended at `now_ms`. This may end the account's turn, and may
 * delay its next items (rules 2 and 3 above). */
void fair_charge(struct fair *fair, struct fair_account *account, uint64_t work, uint64_t now_ms);
/* Like fair_charge, but only uses up the account's turn, and never adds a delay. */
void fair_spend(struct fair *fair, struct fair_account *account, uint64_t work);
/* Like fair_charge, but only adds the delay. It is for work that did not wait for a turn. */
void fair_hold(struct fair *fair, struct fair_account *account, uint64_t work, uint64_t now_ms);
/* Returns for how long the account is still held, or 0. */
uint64_t fair_held_ms(const struct fair_account *account, uint64_t now_ms);

/* Queues an item for an open account. It is overdue from `until_ms` on, which may be UINT64_MAX. */
void fair_push(struct fair *fair, struct fair_account *account, struct fair_item *item,
               uint64_t until_ms);
/* Takes an item out of its queue, if it is in one. */
void fair_remove(struct fair *fair, struct fair_item *item);
/*
 * Returns the next item, or nullptr. The caller removes the item and serves it, or refuses it if
 * its deadline has passed. While an account is held, only its overdue items are returned.
 */
struct fair_item *fair_next(const struct fair *fair, uint64_t now_ms);
/* Returns the time until fair_next will return an item, or UINT64_MAX if none is queued. */
uint64_t fair_wait_ms(const struct fair *fair, uint64_t now_ms);

#endif
