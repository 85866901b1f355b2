#include "app/http/pacing.h"

#include "app/fastcgi/fcgi_request.h"
#include "app/http/exchange.h"
#include "raft/base/siphash.h"
#include "raft/sys/clock.h"

#include <stdlib.h>
#include <string.h>

#define MS_NS UINT64_C(1000000)
/* How often the requests that wait are considered. */
#define TICK_MS 5u
/* Requests that came together are refused this far apart, so that they do not return together. */
#define SPREAD_MS 12u

int pacing_init(struct pacing *pacing, uv_loop_t *loop)
{
    TAILQ_INIT(&pacing->waiting);
    return uv_timer_init(loop, &pacing->timer);
}

static bool is_large(const struct request *request)
{
    return request->large && (request->too_big || request->body.len > REQUEST_BODY_BYTES_MAX);
}

static bool is_long(const struct request *request)
{
    return request->body.len + request->query.len > PACING_LONG_BYTES || is_large(request);
}

struct pacing_account *pacing_account_of(const struct exchange *x)
{
    struct bytes name = x->target.directory;
    uint64_t hash =
        siphash((struct siphash_key){0}, name.len > 0 ? name : bytes_of_text(DIRECTORY_DEFAULT));
    return &x->service->pacing.accounts[is_large(&x->request)][hash % PACING_ACCOUNTS];
}

static bool is_in_debt(const struct pacing_account *account)
{
    return account->paid_ns > clock_ns() + PACING_BURST_MS * MS_NS;
}

static bool must_wait(const struct pacing_account *account)
{
    return account->waiting > 0 || is_in_debt(account);
}

void pacing_charge(struct pacing_account *account, uint64_t spent_ns)
{
    if (spent_ns <= PACING_FREE_NS)
        return;
    uint64_t now_ns = clock_ns(), most_ns = now_ns + PACING_DEBT_MS * MS_NS;
    uint64_t paid_ns = account->paid_ns > now_ns ? account->paid_ns : now_ns;
    paid_ns += (PACING_PART + account->waiting) * (spent_ns - PACING_FREE_NS);
    account->paid_ns = paid_ns < most_ns ? paid_ns : most_ns;
}

bool pacing_needs_check(const struct exchange *x)
{
    return is_long(&x->request) &&
           (is_in_debt(&x->service->pacing.unchecked) || must_wait(pacing_account_of(x)));
}

bool pacing_keep_body(struct exchange *x)
{
    struct bytes *body = &x->request.body;
    if (x->paced.body != NULL || body->len == 0)
        return true;
    if ((x->paced.body = malloc(body->len)) == NULL) {
        respond_refused(x, "the worker has no memory");
        return false;
    }
    body->at = memcpy(x->paced.body, body->at, body->len);
    return true;
}

/* The handler may end the request, so `x` is not used after it. */
static void run(struct exchange *x, struct pacing_account *account)
{
    uint8_t *body = x->paced.body;
    x->paced.body = NULL;
    uint64_t began_ns = clock_thread_ns();
    x->paced.handler(x);
    pacing_charge(account, clock_thread_ns() - began_ns);
    free(body);
}

static void on_tick(uv_timer_t *timer)
{
    struct pacing *pacing = CONTAINER_OF(timer, struct pacing, timer);
    for (struct paced *paced = TAILQ_FIRST(&pacing->waiting), *next; paced != NULL; paced = next) {
        next = TAILQ_NEXT(paced, link);
        struct exchange *x = CONTAINER_OF(paced, struct exchange, paced);
        struct pacing_account *account = paced->account;
        if (!is_in_debt(account)) {
            pacing_leave(pacing, paced);
            run(x, account);
        } else if (uv_now(timer->loop) >= paced->until_ms) {
            respond_refusal(x, node_refusal_of(CALL_LIMIT));
        }
    }
    if (TAILQ_EMPTY(&pacing->waiting))
        (void)uv_timer_stop(timer);
}

void pacing_run(struct exchange *x, void (*handler)(struct exchange *x))
{
    struct pacing *pacing = &x->service->pacing;
    if (!is_long(&x->request)) {
        handler(x);
        return;
    }
    struct pacing_account *account = x->unchecked ? &pacing->unchecked : pacing_account_of(x);
    x->paced.handler = handler;
    if (x->unchecked || !must_wait(account)) {
        run(x, account);
    } else if (account->waiting == PACING_WAITING_MAX) {
        respond_refusal(x, node_refusal_of(CALL_LIMIT));
    } else if (pacing_keep_body(x)) {
        x->paced.account = account;
        x->paced.until_ms = uv_now(x->service->loop) + account->waiting * SPREAD_MS +
                            (is_large(&x->request) ? PACING_LARGE_WAIT_MS : PACING_WAIT_MS);
        account->waiting++;
        TAILQ_INSERT_TAIL(&pacing->waiting, &x->paced, link);
        if (!uv_is_active((uv_handle_t *)&pacing->timer))
            (void)uv_timer_start(&pacing->timer, on_tick, TICK_MS, TICK_MS);
    }
}
