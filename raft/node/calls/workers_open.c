/*
 * Tracks the workers' unfinished (open) calls, and each directory's limits and queues of calls
 * (struct share).
 */
#include "raft/node/calls/workers_state.h"

#include <stdlib.h>

/* --- shares ----------------------------------------------------------------------------------- */

struct bytes workers_account(struct bytes directory)
{
    return directory.len > 0 ? directory : bytes_of_text(DIRECTORY_DEFAULT);
}

bool workers_change_share(struct open_call *open, struct bytes name)
{
    struct fair *fair = &open->connection->workers->fair;
    struct share *share = (struct share *)fair_open(fair, name, clock_ms());
    if (share == nullptr)
        return false;
    if (share->account.opened == 1)
        TAILQ_INIT(&share->waiting);
    if (open->share != nullptr)
        fair_close(fair, &open->share->account);
    open->share = share;
    return true;
}

bool workers_load(struct open_call *open, enum share_load load)
{
    static const uint32_t most[LOAD_COUNT] = {[LOAD_REQUESTS] = WORKERS_REQUESTS_MAX,
                                              [LOAD_LOGINS] = WORKERS_LOGINS_MAX,
                                              [LOAD_STREAMS] = WORKERS_STREAMS_MAX,
                                              [LOAD_SCANS] = WORKERS_SCANS_MAX};
    assert(!open->loads[load]);
    if (open->share->load[load] == most[load] &&
        !bytes_equal(open->share->account.name, bytes_of_text(DIRECTORY_DEFAULT)))
        return false;
    open->share->load[load]++;
    open->loads[load] = true;
    return true;
}

void workers_move(struct open_call *open, enum open_state state)
{
    struct workers *workers = open->connection->workers;
    struct share *share = open->share;
    if (open->state == OPEN_WAITS)
        TAILQ_REMOVE(&share->waiting, open, queue);
    fair_remove(&workers->fair, &open->item);
    if (open->state == OPEN_SUMS)
        TAILQ_REMOVE(&workers->scrapes, open, queue);
    open->state = state;
    if (state == OPEN_SUMS)
        TAILQ_INSERT_TAIL(&workers->scrapes, open, queue);
    if (state == OPEN_WAITS)
        TAILQ_INSERT_TAIL(&share->waiting, open, queue);
    if (state == OPEN_QUEUED)
        fair_push(&workers->fair, &share->account, &open->item,
                  open->pinned || open->lasts ? UINT64_MAX : clock_ms() + FAIR_WAIT_MS);
}

/* --- calls ------------------------------------------------------------------------------------ */

struct open_call *workers_find_call(struct worker_connection *connection, uint64_t call)
{
    struct open_call *open = LIST_FIRST(&connection->by_call[call % WORKERS_BUCKETS]);
    while (open != nullptr && open->number != call)
        open = LIST_NEXT(open, by_call);
    return open;
}

bool workers_add_call(struct open_call *take_open, struct bytes account)
{
    struct open_call *open = take_open;
    struct worker_connection *connection = open->connection;
    if (connection->calls[open->lasts] == (open->lasts ? WORKERS_WAITS_MAX : WORKERS_CALLS_MAX) ||
        !workers_change_share(open, account)) {
        free(open);
        return false;
    }
    open->opened_ms = clock_ms();
    LIST_INSERT_HEAD(&connection->by_call[open->number % WORKERS_BUCKETS], open, by_call);
    connection->calls[open->lasts]++;
    return true;
}

const struct state_view *workers_view(const struct open_call *open)
{
    return open->pinned ? &open->view : replica_view(open->connection->workers->options.replica);
}

static void wake_next_scan(struct share *share)
{
    struct open_call *next = TAILQ_FIRST(&share->waiting);
    while (next != nullptr && next->kind != OPEN_QUERY)
        next = TAILQ_NEXT(next, queue);
    if (next != nullptr)
        workers_move(next, OPEN_QUEUED);
}

void workers_close_call(struct open_call *open)
{
    view_unpin(&open->view);
    if (open->kind == OPEN_LOGIN)
        ancestry_done(&open->login.walk);
    if (open->kind == OPEN_REVIEW)
        review_walk_done(&open->review);
    if (open->kind == OPEN_BACKUP && open->backup.diff != nullptr) {
        map_drop(&open->backup.diff->base);
        free(open->backup.diff);
    }
    workers_move(open, OPEN_RUNS);
    if (open->loads[LOAD_SCANS])
        wake_next_scan(open->share);
    for (unsigned i = 0; i < LOAD_COUNT; i++)
        open->share->load[i] -= open->loads[i];
    fair_close(&open->connection->workers->fair, &open->share->account);
    LIST_REMOVE(open, by_call);
    open->connection->calls[open->lasts]--;
    free(open);
}

void workers_refuse_call(struct open_call *open, enum call_reason reason)
{
    open->connection->workers->measures.limited += reason == CALL_LIMIT;
    struct call call = {.kind = CALL_REFUSED, .refused = {open->number, (uint8_t)reason}};
    workers_answer(open, &call, 0);
    workers_close_call(open);
}

/* --- waiting in the replica ------------------------------------------------------------------- */

struct replica_client workers_call_client(const struct worker_connection *connection, uint64_t call)
{
    struct replica_client client = workers_client(connection, call);
    client.connection |= CLIENT_IS_READ;
    return client;
}

struct open_call *workers_waiting_call(struct worker_connection *connection,
                                       struct replica_client client)
{
    if ((client.connection & CLIENT_IS_READ) == 0)
        return nullptr;
    struct open_call *open = workers_find_call(connection, client.call);
    assert(open != nullptr && (open->state == OPEN_READS || open->state == OPEN_PROPOSED));
    return open;
}

/*
 * Cancels a call and frees its slot at once, because a client can open and abandon calls faster
 * than they are answered.
 */
void workers_drop(struct worker_connection *connection, uint64_t call)
{
    struct open_call *open = workers_find_call(connection, call);
    if (open == nullptr)
        return; /* The call ended before the DROP arrived. */
    if (open->state == OPEN_PROPOSED) {
        open->write.shows = false; /* The write itself cannot be taken back. */
        return;
    }
    if (open->state == OPEN_READS)
        replica_forget_read(connection->workers->options.replica,
                            workers_call_client(connection, call));
    workers_close_call(open);
}
