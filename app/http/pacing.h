/*
 * How directories share a worker. Reading a long body or filter takes time before the node sees the
 * request, and also if it is then refused. So the processor time of such a handler is measured.
 *
 *  1. A request is long if its body and query exceed PACING_LONG_BYTES. No other ever waits here.
 *  2. What its handler takes beyond PACING_FREE_NS is charged to an account, PACING_PART times,
 *     and once more for each request that waits for that account. Time pays that off. An account is
 * in debt while it owes more than PACING_BURST_MS.
 *  3. A long request waits while its directory's account is in debt, and gets 429 after
 *     PACING_WAIT_MS. Large bodies have a second account, so that they delay only one another.
 *  4. Requests whose token the node has not checked yet share one account, so that nobody can
 *     charge a foreign directory. While it is in debt, a long request's token is checked first.
 */
#ifndef ROLLCALL_APP_PACING_H
#define ROLLCALL_APP_PACING_H

#include "raft/base/attr.h"

#include <sys/queue.h>
#include <uv.h>

#define PACING_LONG_BYTES 2048u
#define PACING_FREE_NS    200000u
#define PACING_PART       16u
#define PACING_BURST_MS   100u
#define PACING_DEBT_MS    8000u /* No account owes more. */
/* With the node's deadline, this is less than nginx waits. A large body outwaits any debt. */
#define PACING_WAIT_MS       1000u
#define PACING_LARGE_WAIT_MS (2 * PACING_DEBT_MS)
#define PACING_WAITING_MAX   64u /* for one account */
/* Directories are told apart by a hash. Two with one hash only share their time. */
#define PACING_ACCOUNTS 4096u

struct exchange;

struct pacing_account {
    uint64_t paid_ns; /* when it will owe nothing */
    uint32_t waiting;
};

/* The part of an exchange. It begins as zeros. */
struct paced {
    TAILQ_ENTRY(paced) link;
    struct pacing_account *account; /* for which it waits, or NULL */
    uint64_t until_ms;
    void (*handler)(struct exchange *x);
    uint8_t *body; /* owned: a copy of the request's body, or NULL */
};

struct pacing {
    uv_timer_t timer;
    TAILQ_HEAD(, paced) waiting;
    struct pacing_account unchecked, accounts[2][PACING_ACCOUNTS];
};

/* `pacing` must be zeroed. */
NODISCARD int pacing_init(struct pacing *pacing, uv_loop_t *loop);

/* Returns true if the request's token must be checked before its handler runs: rule 4. */
bool pacing_needs_check(const struct exchange *x);
/* Makes the body last as long as the request. Returns false if it has refused the request. */
NODISCARD bool pacing_keep_body(struct exchange *x);
/* Calls the handler now or later, or refuses the request. */
void pacing_run(struct exchange *x, void (*handler)(struct exchange *x));

/* These two serve work that is done on a thread, and that may outlast its request. */
struct pacing_account *pacing_account_of(const struct exchange *x);
void pacing_charge(struct pacing_account *account, uint64_t spent_ns);

/* Takes the request out of the queue, if it waits. */
static inline void pacing_leave(struct pacing *pacing, struct paced *paced)
{
    if (paced->account == NULL)
        return;
    TAILQ_REMOVE(&pacing->waiting, paced, link);
    paced->account->waiting--;
    paced->account = NULL;
}

#endif
