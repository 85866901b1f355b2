/* The life of struct workers, and of its connections. */
#include "raft/node/calls/workers_state.h"

#include <stdlib.h>

struct workers *workers_new(const struct workers_options *options)
{
    struct workers *workers = calloc(1, sizeof(*workers));
    if (workers == nullptr)
        return nullptr;
    workers->options = *options;
    workers->doctor.ignored = options->doctor_ignored;
    fair_init(&workers->fair, sizeof(struct share));
    TAILQ_INIT(&workers->scrapes);
    return workers;
}

void workers_free(struct workers *workers)
{
    if (workers == nullptr)
        return;
    fair_done(&workers->fair);
    map_drop(&workers->base.version.rows);
    for (uint32_t i = 0; i < WORKERS_MAX; i++)
        free(workers->connection[i]);
    free(workers);
}

/* A slot is kept for later connections, because the replica may still name it. */
struct worker_connection *workers_connect(struct workers *workers, workers_sink *sink,
                                          void *context)
{
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        struct worker_connection *connection = workers->connection[i];
        if (connection == nullptr)
            connection = workers->connection[i] = calloc(1, sizeof(*connection));
        if (connection == nullptr)
            return nullptr;
        if (connection->sink != nullptr)
            continue;
        *connection = (struct worker_connection){workers, i, connection->generation + 1,
                                                 .sink = sink, .context = context};
        return connection;
    }
    return nullptr;
}

void workers_disconnect(struct worker_connection *connection)
{
    struct replica *replica = connection->workers->options.replica;
    connection->sink = nullptr;
    if (connection->workers->sender == connection)
        connection->workers->sender = nullptr;
    for (uint32_t i = 0; i < WORKERS_BUCKETS; i++)
        while (!LIST_EMPTY(&connection->by_call[i]))
            workers_close_call(LIST_FIRST(&connection->by_call[i]));
    replica_forget_reads(replica, workers_call_client(connection, 0).connection);
}

uint32_t workers_connected(const struct workers *workers)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < WORKERS_MAX && workers->connection[i] != nullptr; i++)
        count += workers->connection[i]->sink != nullptr;
    return count;
}

struct workers_measures workers_measures(const struct workers *workers)
{
    return workers->measures;
}

bool workers_idle(const struct workers *workers)
{
    for (uint32_t i = 0; i < WORKERS_MAX && workers->connection[i] != nullptr; i++)
        if (workers->connection[i]->calls[false] > 0)
            return false;
    return true;
}
