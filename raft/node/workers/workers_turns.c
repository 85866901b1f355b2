/*
 * How directories share the node. Each has its own limits and its own queue of calls. At the end of
 * a turn, they are served in rotation until the budget is spent. A FOLLOW that waits is
 * queued when an entry concerns its directory or its token, so other writes cost it nothing.
 */
#include "raft/node/workers/workers_state.h"

#include "raft/base/siphash.h"

/* How often the FOLLOWs that wait are checked for their time. */
#define SCAN_MS 100u
/* The work of one step of a call, beside what it reads. */
#define STEP_WORK 300u
/*
 * A directory rests, so that the others keep most of the time. A step beyond WORKERS_LONG_WORK,
 * which one resource can take, stalls the whole node, and is followed by a rest of STALL_TIMES its
 * work. Workers render answers without taking turns. So within OTHERS_MS of another directory's
 * read or write, each WORKERS_LONG_WORK of `rendering` is followed by a rest of RENDER_TIMES that
 * work. A call that has not begun after WORKERS_WAIT_MS of rests is refused.
 */
#define STALL_TIMES  64u
#define RENDER_TIMES 16u
#define OTHERS_MS    1000u

static void note_active(struct workers *workers, struct bytes directory)
{
    uint64_t name = siphash((struct siphash_key){0},
                            directory.len > 0 ? directory : bytes_of_text(DIRECTORY_DEFAULT));
    if (name != workers->served)
        workers->shared_until_ms = workers->served_ms + OTHERS_MS;
    workers->served = name;
    workers->served_ms = clock_ms();
}

/* --- FOLLOWs that wait ------------------------------------------------------------------------ */

/* Queues those whose time has come by `now_ms`, and those with this token, unless it is 0. */
static void rouse(struct share *share, uint64_t now_ms, uint64_t token)
{
    for (struct open_call *open = TAILQ_FIRST(&share->waiting), *next; open != NULL; open = next) {
        next = TAILQ_NEXT(open, queue);
        if (open->until_ms <= now_ms || (token != 0 && open->token == token))
            workers_move(open, OPEN_QUEUED);
    }
}

static void rouse_all(struct workers *workers, uint64_t now_ms, uint64_t token)
{
    for (uint32_t i = 0; i < WORKERS_BUCKETS; i++)
        for (struct share *s = LIST_FIRST(&workers->by_name[i]); s; s = LIST_NEXT(s, by_name))
            rouse(s, now_ms, token);
}

void workers_applied(struct workers *workers, const struct fsm_request *request)
{
    struct users_command command;
    if (request == NULL || users_command_decode(request->command, &command) != 0)
        return;
    workers_upkeep_applied(workers, &command);
    if (users_command_traits(command.kind).concerns == CONCERNS_NOTHING)
        return;
    if (!users_command_traits(command.kind).global)
        note_active(workers, command.scope.directory);
    if (command.kind == USERS_REVOKE_TOKEN)
        rouse_all(workers, 0, command.revoke_token.id);
    bool removes = command.kind == USERS_REMOVE_DIRECTORY;
    struct share *share = workers_share(
        workers, removes ? command.remove_directory.name : command.scope.directory, false);
    if (share != NULL)
        rouse(share, UINT64_MAX, 0);
    if ((share = workers_share(workers, bytes_of_text(DIRECTORY_ALL), false)) != NULL)
        rouse(share, UINT64_MAX, 0);
}

/* --- the turn --------------------------------------------------------------------------------- */

static void refuse_overdue(struct share *share, uint64_t now_ms)
{
    for (struct open_call *open = TAILQ_FIRST(&share->queued), *next; open != NULL; open = next) {
        next = TAILQ_NEXT(open, queue);
        if (!open->pinned && !open->lasts && now_ms - open->opened_ms >= WORKERS_WAIT_MS)
            workers_refuse_call(open, CALL_LIMIT);
    }
}

void workers_end_rests(struct workers *workers, uint64_t now_ms)
{
    for (struct share *share = TAILQ_FIRST(&workers->resting), *next; share != NULL; share = next) {
        next = TAILQ_NEXT(share, turn);
        if (share->rests_until_ms > now_ms)
            continue;
        refuse_overdue(share, clock_ms());
        share->rests_until_ms = 0;
        TAILQ_REMOVE(&workers->resting, share, turn);
        if (!TAILQ_EMPTY(&share->queued))
            TAILQ_INSERT_TAIL(&workers->turns, share, turn);
        workers_release_share(share);
    }
}

/* Many small reads of a directory get as much of the budget as one step of another's scan. */
static void serve_share(struct workers *workers, struct share *share)
{
    uint64_t before = work_meter, step = 0;
    if (!TAILQ_FIRST(&share->queued)->need.global)
        note_active(workers, bytes_of(share->name, share->name_len));
    share->calls++; /* It would otherwise end with its last call. */
    while (!TAILQ_EMPTY(&share->queued) && work_meter - before < WORKERS_TURN_WORK &&
           share->rendering < WORKERS_LONG_WORK && workers->bytes < WORKERS_TURN_BYTES) {
        struct open_call *open = TAILQ_FIRST(&share->queued);
        work_meter += STEP_WORK;
        uint64_t begun = work_meter;
        workers_move(open, OPEN_RUNS);
        workers_advance(open);
        step = work_meter - begun;
    }
    if (step < WORKERS_LONG_WORK && share->rendering < WORKERS_LONG_WORK) {
        workers_release_share(share);
        return;
    }
    uint64_t rest =
        RENDER_TIMES * share->rendering + (step < WORKERS_LONG_WORK ? 0 : STALL_TIMES * step);
    share->rendering = 0;
    if (!TAILQ_EMPTY(&share->queued))
        TAILQ_REMOVE(&workers->turns, share, turn);
    TAILQ_INSERT_TAIL(&workers->resting, share, turn);
    share->rests_until_ms = clock_ms() + rest / WORK_MS;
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
        rouse_all(workers, recovered ? UINT64_MAX : now_ms, 0);
    }
    workers_end_rests(workers, now_ms);
    uint64_t until = work_meter + WORKERS_TURN_WORK;
    workers->bytes = 0;
    workers->asked = false;
    while (!TAILQ_EMPTY(&workers->turns) && work_meter < until &&
           workers->bytes < WORKERS_TURN_BYTES)
        serve_share(workers, TAILQ_FIRST(&workers->turns));
    workers_sum_backlog(workers);
    bool sweeps = status.ready && status.raft.role == RAFT_LEADER && workers_upkeep(workers);
    if (workers->asked || workers->walk.id != 0 || !TAILQ_EMPTY(&workers->turns))
        return 0;
    if (!TAILQ_EMPTY(&workers->resting))
        return 1;
    return sweeps ? WORKERS_UPKEEP_PAUSE_MS : UINT64_MAX;
}
