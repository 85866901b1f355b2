/* The open lists of all connections, and the shares of their directories: limits and queues. */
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
    if (--share->lists > 0)
        return;
    LIST_REMOVE(share, by_name);
    free(share);
}

bool workers_change_share(struct list *list, struct bytes name)
{
    struct share *share = workers_share(list->connection->workers, name, true);
    if (share == NULL)
        return false;
    share->lists++;
    workers_release_share(list->share);
    list->share = share;
    return true;
}

bool workers_load(struct list *list, enum share_load load)
{
    static const uint32_t most[LOAD_COUNT] = {[LOAD_REQUESTS] = WORKERS_REQUESTS_MAX,
                                              [LOAD_STREAMS] = WORKERS_STREAMS_MAX,
                                              [LOAD_SCANS] = WORKERS_SCANS_MAX,
                                              [LOAD_LARGE] = WORKERS_LARGE_MAX};
    assert(!list->loads[load]);
    if (list->share->name_len > 0 && list->share->load[load] == most[load])
        return false;
    list->share->load[load]++;
    list->loads[load] = true;
    return true;
}

void workers_move(struct list *list, enum list_state state)
{
    struct workers *workers = list->connection->workers;
    struct share *share = list->share;
    if (list->state == LIST_WAITS)
        TAILQ_REMOVE(&share->waiting, list, queue);
    if (list->state == LIST_QUEUED)
        TAILQ_REMOVE(&share->queued, list, queue);
    if (list->state == LIST_QUEUED && share->rests_until_ms == 0) {
        TAILQ_REMOVE(&workers->turns, share, turn);
        if (!TAILQ_EMPTY(&share->queued))
            TAILQ_INSERT_TAIL(&workers->turns, share, turn);
    }
    list->state = state;
    if (state == LIST_WAITS)
        TAILQ_INSERT_TAIL(&share->waiting, list, queue);
    if (state == LIST_QUEUED) {
        if (TAILQ_EMPTY(&share->queued) && share->rests_until_ms == 0)
            TAILQ_INSERT_TAIL(&workers->turns, share, turn);
        TAILQ_INSERT_TAIL(&share->queued, list, queue);
    }
}

/* --- lists -------------------------------------------------------------------------------------
 */

struct list *workers_find_list(struct worker_connection *connection, uint64_t call)
{
    struct list *list = LIST_FIRST(&connection->by_call[call % WORKERS_BUCKETS]);
    while (list != NULL && list->call != call)
        list = LIST_NEXT(list, by_call);
    return list;
}

static struct bytes keep(struct writer *out, struct bytes bytes)
{
    size_t before = writer_len(out);
    put_raw(out, bytes);
    return bytes_of(writer_bytes(out).at + before, bytes.len);
}

struct list *workers_new_list(const struct list *asked)
{
    struct worker_connection *connection = asked->connection;
    const struct call *ask = &asked->ask;
    size_t len = asked->scope.directory.len + asked->scope.token.len +
                 (ask->kind == CALL_WRITE ? ask->write.command.len + ask->write.actor.len : 0) +
                 (ask->kind == CALL_LIST ? ask->list.text.len + ask->list.after_text.len : 0);
    if (ask->kind == CALL_QUERY)
        len += ask->query.user_filter.len + ask->query.group_filter.len;
    uint32_t most = asked->lasts ? WORKERS_WAITS_MAX : WORKERS_LISTS_MAX;
    struct list *list = connection->lists[asked->lasts] < most ? malloc(sizeof(*list) + len) : NULL;
    if (list == NULL)
        return NULL;
    *list = *asked;
    list->opened_ms = uv_now(connection->workers->options.loop);
    struct writer out = writer_of(list->bytes, len);
    list->scope.directory = keep(&out, asked->scope.directory);
    list->scope.token = keep(&out, asked->scope.token);
    if (ask->kind == CALL_WRITE) {
        list->ask.write.command = keep(&out, ask->write.command);
        list->ask.write.actor = keep(&out, ask->write.actor);
    }
    if (ask->kind == CALL_LIST) {
        list->ask.list.text = keep(&out, ask->list.text);
        list->ask.list.after_text = keep(&out, ask->list.after_text);
    }
    if (ask->kind == CALL_QUERY) {
        list->ask.query.user_filter = keep(&out, ask->query.user_filter);
        list->ask.query.group_filter = keep(&out, ask->query.group_filter);
    }
    list->share = workers_share(connection->workers, list->scope.directory, true);
    if (list->share == NULL) {
        free(list);
        return NULL;
    }
    list->share->lists++;
    LIST_INSERT_HEAD(&connection->by_call[list->call % WORKERS_BUCKETS], list, by_call);
    connection->lists[list->lasts]++;
    return list;
}

static void rouse_next_scan(struct share *share)
{
    struct list *next = TAILQ_FIRST(&share->waiting);
    while (next != NULL && next->ask.kind != CALL_QUERY)
        next = TAILQ_NEXT(next, queue);
    if (next != NULL)
        workers_move(next, LIST_QUEUED);
}

void workers_close_list(struct list *list)
{
    view_unpin(&list->view);
    workers_move(list, LIST_RUNS);
    if (list->loads[LOAD_SCANS])
        rouse_next_scan(list->share);
    for (unsigned i = 0; i < LOAD_COUNT; i++)
        list->share->load[i] -= list->loads[i];
    workers_release_share(list->share);
    LIST_REMOVE(list, by_call);
    list->connection->lists[list->lasts]--;
    free(list);
}

void workers_close_lists(struct worker_connection *connection)
{
    for (uint32_t i = 0; i < WORKERS_BUCKETS; i++)
        for (struct list *list = LIST_FIRST(&connection->by_call[i]), *next; list; list = next) {
            next = LIST_NEXT(list, by_call);
            workers_close_list(list);
        }
}

void workers_refuse_list(struct list *list, enum call_reason reason)
{
    list->connection->workers->measures.limited += reason == CALL_LIMIT;
    struct call call = {.kind = CALL_REFUSED, .refused = {list->call, (uint8_t)reason}};
    workers_answer(list, &call, 0);
    workers_close_list(list);
}

/* --- waiting in the replica ------------------------------------------------------------------- */

struct replica_client workers_list_client(const struct worker_connection *connection, uint64_t call)
{
    struct replica_client client = workers_client(connection, call);
    client.connection |= CLIENT_IS_READ;
    return client;
}

void workers_forget_reads(const struct worker_connection *connection)
{
    replica_forget_reads(connection->workers->options.replica,
                         workers_list_client(connection, 0).connection);
}

struct list *workers_waiting_list(struct worker_connection *connection,
                                  struct replica_client client)
{
    if ((client.connection & CLIENT_IS_READ) == 0)
        return NULL;
    struct list *list = workers_find_list(connection, client.call);
    assert(list != NULL && (list->state == LIST_READS || list->state == LIST_PROPOSED));
    return list;
}

/* Its place is free at once: a client can open and leave lists faster than they are answered. */
void workers_drop(struct worker_connection *connection, uint64_t call)
{
    struct list *list = workers_find_list(connection, call);
    if (list == NULL)
        return; /* Its last answer crossed the DROP. */
    if (list->state == LIST_PROPOSED) {
        list->ask.write.shows = false; /* The write itself cannot be taken back. */
        return;
    }
    if (list->state == LIST_READS)
        replica_forget_read(connection->workers->options.replica,
                            workers_list_client(connection, call));
    workers_close_list(list);
}
