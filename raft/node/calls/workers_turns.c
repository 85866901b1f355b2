/*
 * Divides the node's time among directories. At the end of each turn of the event loop, queued
 * calls run one step at a time, in fair order (base/fair.h), until the work budget is spent. A
 * waiting FOLLOW call is woken only by log entries that concern its directory or its token.
 */
#include "raft/node/calls/workers_state.h"

/* How often waiting FOLLOWs are checked for their deadline. */
#define SCAN_MS 100u
/* The fixed work (base/work.h) charged for each step of a call, in addition to its reads. */
#define STEP_WORK 300u

/* --- FOLLOWs that wait ------------------------------------------------------------------------ */

/* Queues the waiting calls whose deadline has passed, and those that use `token` if it is not 0. */
static void wake(struct fair_account *account, uint64_t now_ms, uint64_t token)
{
    struct share *share = (struct share *)account;
    if (share == nullptr)
        return;
    for (struct open_call *open = TAILQ_FIRST(&share->waiting), *next; open != nullptr;
         open = next) {
        next = TAILQ_NEXT(open, queue);
        if (open->until_ms <= now_ms || (token != 0 && open->token == token))
            workers_move(open, OPEN_QUEUED);
    }
}

static void wake_all(struct workers *workers, uint64_t now_ms, uint64_t token)
{
    for (uint32_t i = 0; i < FAIR_BUCKETS; i++)
        for (struct fair_account *s = LIST_FIRST(&workers->fair.by_name[i]); s;
             s = LIST_NEXT(s, by_name))
            wake(s, now_ms, token);
}

void workers_applied(struct workers *workers, const struct fsm_request *request)
{
    struct users_command command;
    if (request == nullptr || users_command_decode(request->command, &command) != 0)
        return;
    workers_upkeep_applied(workers, &command);
    const struct state_view *view = replica_view(workers->options.replica);
    if (users_command_traits(command.kind).concerns == CONCERNS_NOTHING &&
        view->counters.webhooks_changed != view->index)
        return;
    if (!users_traits_of(&command).global)
        fair_ask_as(&workers->fair, workers_account(command.scope.directory), clock_ms());
    released_upgrade(&command);
    const struct admin_object *object = &command.admin.wanted;
    bool deletes = command.kind == USERS_ADMIN && command.admin.verb == ADMIN_DELETE;
    if (deletes && object->type == ADMIN_TOKEN)
        wake_all(workers, 0, object->token.id);
    wake(fair_find(&workers->fair, users_directory_of(&command)), UINT64_MAX, 0);
    wake(fair_find(&workers->fair, bytes_of_text(DIRECTORY_ALL)), UINT64_MAX, 0);
}

/* --- the turn --------------------------------------------------------------------------------- */

/*
 * Runs one step of a call, and charges the work to the call's account (base/fair.h). Two kinds of
 * step never get their account throttled: the feed over all directories, which must keep up with
 * their writes, and a token check, which any directory may need.
 */
static void serve(struct fair *fair, struct open_call *open, uint64_t now_ms)
{
    /*
     * While a directory is throttled (held), fair_next() returns only those of its calls whose
     * deadline has passed. So this call has timed out.
     */
    if (fair_held_ms(&open->share->account, now_ms) > 0) {
        workers_refuse_call(open, CALL_LIMIT);
        return;
    }
    struct fair_account *account = fair_open(fair, open->share->account.name, now_ms);
    bool is_charged = open->granted && !scope_is_all(open->scope);
    uint64_t before = work_meter;
    work_meter += STEP_WORK;
    workers_move(open, OPEN_RUNS);
    workers_advance(open);
    if (is_charged)
        fair_charge(fair, account, work_meter - before, clock_ms());
    else
        fair_spend(fair, account, work_meter - before);
    fair_close(fair, account);
}

void workers_read_elsewhere(struct workers *workers, struct bytes account, uint32_t count)
{
    for (uint64_t now_ms = clock_ms(); count > 0; count--)
        fair_ask_as(&workers->fair, account, now_ms);
}

uint64_t workers_turn(struct workers *workers)
{
    struct replica *replica = workers->options.replica;
    struct replica_status status = replica_status(replica);
    uint64_t now_ms = clock_ms();
    bool recovered = status.ready && !workers->ready;
    workers->ready = status.ready;
    if (status.ready)
        workers->ready_ms = now_ms;
    if (recovered || now_ms >= workers->scan_ms) {
        workers->scan_ms = now_ms + SCAN_MS;
        wake_all(workers, recovered ? UINT64_MAX : now_ms, 0);
    }
    uint64_t until = work_meter + FAIR_TURN_WORK;
    workers->bytes = 0;
    workers->asked = false;
    for (struct fair_item *item; work_meter < until && workers->bytes < WORKERS_TURN_BYTES &&
                                 (item = fair_next(&workers->fair, now_ms)) != nullptr;
         now_ms = clock_ms())
        serve(&workers->fair, CONTAINER_OF(item, struct open_call, item), now_ms);
    workers_expire_base(workers, now_ms);
    workers_prepare_doctor(workers, now_ms);
    workers_sum_backlog(workers);
    workers_run_doctor(workers, status.raft.leader_known, now_ms);
    bool leads = status.ready && status.raft.role == RAFT_LEADER;
    workers_watch_sender(workers, leads, now_ms);
    bool sweeps = leads && workers_upkeep(workers);
    uint64_t wait_ms =
        workers->asked || workers->walk.id != 0 ? 0 : fair_wait_ms(&workers->fair, now_ms);
    return sweeps && wait_ms > WORKERS_UPKEEP_PAUSE_MS ? WORKERS_UPKEEP_PAUSE_MS : wait_ms;
}
