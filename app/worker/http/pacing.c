#include "app/worker/http/pacing.h"

#include "raft/sys/clock.h"

#include <stdlib.h>
#include <string.h>

static void on_idle(uv_idle_t *idle);

int pacing_init(struct pacing *pacing, uv_loop_t *loop)
{
    fair_init(&pacing->steps, sizeof(struct fair_account));
    fair_init(&pacing->bodies, sizeof(struct fair_account));
    return uv_idle_init(loop, &pacing->idle) | uv_timer_init(loop, &pacing->timer);
}

void pacing_ask(struct pacing *pacing, struct bytes name)
{
    uint64_t now_ms = clock_ms();
    fair_ask_as(&pacing->steps, name, now_ms);
    fair_ask_as(&pacing->bodies, name, now_ms);
}

void pacing_charge_body(struct pacing *pacing, struct bytes name, uint64_t spent_ns)
{
    struct fair_account *account = fair_open(&pacing->bodies, name, clock_ms());
    if (account == nullptr)
        return;
    fair_charge(&pacing->bodies, account, spent_ns, clock_ms());
    fair_close(&pacing->bodies, account);
}

bool pacing_would_wait(const struct pacing *pacing, struct bytes name)
{
    const struct fair_account *account = fair_find(&pacing->steps, name);
    return pacing->yields ||
           (account != nullptr && (account->queued > 0 || fair_held_ms(account, clock_ms()) > 0));
}

bool pacing_keep(struct paced *paced, struct bytes *input)
{
    if (input->len == 0 || input->at == paced->input)
        return true;
    free(paced->input);
    if ((paced->input = malloc(input->len)) != nullptr)
        input->at = memcpy(paced->input, input->at, input->len);
    return paced->input != nullptr;
}

/* Runs the step, and takes over the caller's reference to `account`. The step may end the request,
 * so `paced` is not used after it. */
static void run(struct pacing *pacing, struct fair_account *account, struct paced *paced,
                bool is_late)
{
    if (paced->is_large && !is_late) {
        /* The account's other large bodies must wait until this request ends (pacing.h, rule 3). */
        paced->blocked = account;
        account->is_blocked = true;
        paced->step(paced, false);
        return;
    }
    struct fair *fair = paced->is_large ? &pacing->bodies : &pacing->steps;
    uint8_t *input = paced->input;
    paced->input = nullptr;
    uint64_t began_ns = clock_thread_ns();
    paced->step(paced, is_late);
    uint64_t spent_ns = clock_thread_ns() - began_ns;
    free(input);
    fair_charge(fair, account, spent_ns, clock_ms());
    fair_close(fair, account);
    if (spent_ns > FAIR_TURN_WORK) {
        pacing->yields = true;
        (void)uv_idle_start(&pacing->idle, on_idle);
    }
}

static void serve(struct pacing *pacing, struct fair *fair)
{
    for (struct fair_item *item;
         !pacing->yields && (item = fair_next(fair, clock_ms())) != nullptr;) {
        struct fair_account *account = fair_open(fair, item->account->name, clock_ms());
        fair_remove(fair, item);
        run(pacing, account, CONTAINER_OF(item, struct paced, item), clock_ms() >= item->until_ms);
    }
}

static void on_timer(uv_timer_t *timer)
{
    (void)uv_idle_start(&CONTAINER_OF(timer, struct pacing, timer)->idle, on_idle);
}

static void on_idle(uv_idle_t *idle)
{
    struct pacing *pacing = CONTAINER_OF(idle, struct pacing, idle);
    pacing->yields = false;
    serve(pacing, &pacing->bodies);
    serve(pacing, &pacing->steps);
    if (pacing->yields)
        return;
    uint64_t steps_ms = fair_wait_ms(&pacing->steps, clock_ms());
    uint64_t bodies_ms = fair_wait_ms(&pacing->bodies, clock_ms());
    (void)uv_idle_stop(idle);
    (void)uv_timer_start(&pacing->timer, on_timer, steps_ms < bodies_ms ? steps_ms : bodies_ms, 0);
}

void pacing_run(struct pacing *pacing, struct bytes name, struct paced *paced, struct bytes *input,
                uint64_t until_ms)
{
    struct fair *fair = paced->is_large ? &pacing->bodies : &pacing->steps;
    struct fair_account *account = fair_open(fair, name, clock_ms());
    if (account == nullptr) {
        paced->step(paced, true);
    } else if (!paced->is_large && !pacing_would_wait(pacing, name)) {
        run(pacing, account, paced, false);
    } else if (account->queued == PACING_WAITING_MAX || !pacing_keep(paced, input)) {
        run(pacing, account, paced, true);
    } else {
        fair_push(fair, account, &paced->item, until_ms);
        fair_close(fair, account);
        (void)uv_idle_start(&pacing->idle, on_idle);
    }
}

static void render(struct paced *paced, bool is_late)
{
    if (is_late && paced->refuser != nullptr) {
        node_client_cancel(paced->refuser, paced->call);
        paced->answer = (struct node_answer){NODE_REFUSED, .refused = node_refusal_of(CALL_LIMIT)};
    }
    struct paced copy = *paced; /* A copy is used, because on_answer may free `paced`. */
    if (copy.answer.kind == NODE_USERS)
        copy.answer.users = &copy.users;
    else if (copy.answer.kind == NODE_CHANGES)
        copy.answer.changes = &copy.changes;
    copy.call->on_answer(copy.call, &copy.answer);
}

void pacing_render(struct pacing *pacing, struct bytes name, struct paced *paced,
                   const struct node_answer *answer, uint64_t until_ms)
{
    bool of_users = answer->kind == NODE_USERS;
    if (of_users)
        paced->users = *answer->users;
    else
        paced->changes = *answer->changes;
    struct bytes *input = of_users ? &paced->users.users : &paced->changes.changes;
    paced->answer.kind = answer->kind;
    paced->step = render;
    paced->is_large = false;
    if (input->len > PACING_LONG_BYTES)
        pacing_run(pacing, name, paced, input, until_ms);
    else
        paced->call->on_answer(paced->call, answer);
}

void pacing_leave(struct pacing *pacing, struct paced *paced)
{
    fair_remove(paced->is_large ? &pacing->bodies : &pacing->steps, &paced->item);
    if (paced->blocked != nullptr) {
        paced->blocked->is_blocked = false;
        fair_close(&pacing->bodies, paced->blocked);
        (void)uv_idle_start(&pacing->idle, on_idle);
    }
    free(paced->input);
    *paced = (struct paced){0};
}
