/* The open calls of all connections, and the shares of their directories: limits and queues. */
#include "raft/node/workers/workers_state.h"

#include "raft/base/siphash.h"

#include <stdlib.h>

/* --- shares ----------------------------------------------------------------------------------- */

struct share *workers_share(struct workers *workers, struct bytes name, bool make)
{
    if (bytes_equal(name, bytes_of_text(DIRECTORY_DEFAULT)))
        name.len = 0;
    size_t bucket = name.len > 0 ? siphash((struct siphash_key){0}, name) % WORKERS_BUCKETS : 0;
    struct share *share = LIST_FIRST(&workers->by_name[bucket]);
    while (share != NULL && !bytes_equal(bytes_of(share->name, share->name_len), name))
        share = LIST_NEXT(share, by_name);
    if (share != NULL || !make || (share = malloc(sizeof(*share))) == NULL)
        return share;
    *share = (struct share){.name_len = name.len};
    struct writer out = writer_of(share->name, sizeof(share->name));
    put_raw(&out, name);
    TAILQ_INIT(&share->queued);
    TAILQ_INIT(&share->waiting);
    LIST_INSERT_HEAD(&workers->by_name[bucket], share, by_name);
    return share;
}

void workers_release_share(struct share *share)
{
    if (--share->calls > 0)
        return;
    LIST_REMOVE(share, by_name);
    free(share);
}

bool workers_change_share(struct open_call *open, struct bytes name)
{
    struct share *share = workers_share(open->connection->workers, name, true);
    if (share == NULL)
        return false;
    share->calls++;
    workers_release_share(open->share);
    open->share = share;
    return true;
}

bool workers_load(struct open_call *open, enum share_load load)
{
    static const uint32_t most[LOAD_COUNT] = {[LOAD_REQUESTS] = WORKERS_REQUESTS_MAX,
                                              [LOAD_STREAMS] = WORKERS_STREAMS_MAX,
                                              [LOAD_SCANS] = WORKERS_SCANS_MAX,
                                              [LOAD_LARGE] = WORKERS_LARGE_MAX};
    assert(!open->loads[load]);
    if (open->share->name_len > 0 && open->share->load[load] == most[load])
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
    if (open->state == OPEN_QUEUED)
        TAILQ_REMOVE(&share->queued, open, queue);
    if (open->state == OPEN_QUEUED && share->rests_until_ms == 0) {
        TAILQ_REMOVE(&workers->turns, share, turn);
        if (!TAILQ_EMPTY(&share->queued))
            TAILQ_INSERT_TAIL(&workers->turns, share, turn);
    }
    if (open->state == OPEN_SUMS)
        TAILQ_REMOVE(&workers->scrapes, open, queue);
    open->state = state;
    if (state == OPEN_SUMS)
        TAILQ_INSERT_TAIL(&workers->scrapes, open, queue);
    if (state == OPEN_WAITS)
        TAILQ_INSERT_TAIL(&share->waiting, open, queue);
    if (state == OPEN_QUEUED) {
        if (TAILQ_EMPTY(&share->queued) && share->rests_until_ms == 0)
            TAILQ_INSERT_TAIL(&workers->turns, share, turn);
        TAILQ_INSERT_TAIL(&share->queued, open, queue);
    }
}

/* --- calls ------------------------------------------------------------------------------------ */

struct open_call *workers_find_call(struct worker_connection *connection, uint64_t call)
{
    struct open_call *open = LIST_FIRST(&connection->by_call[call % WORKERS_BUCKETS]);
    while (open != NULL && open->number != call)
        open = LIST_NEXT(open, by_call);
    return open;
}

bool workers_add_call(struct open_call *take_open, struct bytes directory)
{
    struct open_call *open = take_open;
    struct worker_connection *connection = open->connection;
    if (connection->calls[open->lasts] == (open->lasts ? WORKERS_WAITS_MAX : WORKERS_CALLS_MAX) ||
        (open->share = workers_share(connection->workers, directory, true)) == NULL) {
        free(open);
        return false;
    }
    open->opened_ms = clock_ms();
    open->share->calls++;
    LIST_INSERT_HEAD(&connection->by_call[open->number % WORKERS_BUCKETS], open, by_call);
    connection->calls[open->lasts]++;
    return true;
}

const struct state_view *workers_view(const struct open_call *open)
{
    return open->pinned ? &open->view : replica_view(open->connection->workers->options.replica);
}

static void rouse_next_scan(struct share *share)
{
    struct open_call *next = TAILQ_FIRST(&share->waiting);
    while (next != NULL && next->kind != OPEN_QUERY)
        next = TAILQ_NEXT(next, queue);
    if (next != NULL)
        workers_move(next, OPEN_QUEUED);
}

void workers_close_call(struct open_call *open)
{
    view_unpin(&open->view);
    workers_move(open, OPEN_RUNS);
    if (open->loads[LOAD_SCANS])
        rouse_next_scan(open->share);
    for (unsigned i = 0; i < LOAD_COUNT; i++)
        open->share->load[i] -= open->loads[i];
    workers_release_share(open->share);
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
        return NULL;
    struct open_call *open = workers_find_call(connection, client.call);
    assert(open != NULL && (open->state == OPEN_READS || open->state == OPEN_PROPOSED));
    return open;
}

/* Its place is free at once: a client can open and leave calls faster than they are answered. */
void workers_drop(struct worker_connection *connection, uint64_t call)
{
    struct open_call *open = workers_find_call(connection, call);
    if (open == NULL)
        return; /* Its last answer crossed the DROP. */
    if (open->state == OPEN_PROPOSED) {
        open->write.shows = false; /* The write itself cannot be taken back. */
        return;
    }
    if (open->state == OPEN_READS)
        replica_forget_read(connection->workers->options.replica,
                            workers_call_client(connection, call));
    workers_close_call(open);
}
