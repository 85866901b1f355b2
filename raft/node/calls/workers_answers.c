/* Who asked, and the way back to them. */
#include "raft/node/calls/workers_state.h"

struct replica_client workers_client(const struct worker_connection *connection, uint64_t call)
{
    return (struct replica_client){
        .connection = (uint64_t)connection->generation << 32 | connection->slot,
        .call = call,
    };
}

struct worker_connection *workers_connection(struct workers *workers, struct replica_client client)
{
    struct worker_connection *connection =
        workers->connection[client.connection & (CLIENT_IS_READ - 1)];
    if (connection == nullptr || connection->sink == nullptr ||
        connection->generation != client.connection >> 32)
        return nullptr;
    return connection;
}

void workers_send(struct worker_connection *connection, const struct call *call,
                  size_t variable_bytes)
{
    connection->workers->bytes += variable_bytes;
    work_meter += 4 * variable_bytes;
    connection->sink(connection->context, call, CALL_FRAME_BYTES_MAX(variable_bytes));
}

void workers_refuse(struct worker_connection *connection, uint64_t call, enum call_reason reason)
{
    struct call answer = {
        .kind = CALL_REFUSED,
        .refused = {.call = call, .reason = (uint8_t)reason},
    };
    workers_send(connection, &answer, 0);
}

void workers_announce_removal(struct workers *workers)
{
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        struct worker_connection *connection = workers->connection[i];
        /* rollcallctl expects only answers to its calls. */
        if (connection != nullptr && connection->version >= CALL_VERSION_WORKER)
            workers_refuse(connection, 0, CALL_REMOVED);
    }
}

void workers_answer(struct open_call *open, const struct call *call, size_t variable_bytes)
{
    if (open->owes_grant) {
        struct call grant = {.kind = CALL_GRANTED, .granted = {.call = open->number}};
        grant.granted.token =
            (struct token_info){open->token, bytes_of_text(open->token_name), open->token_role,
                                .directory = bytes_of_text(open->token_directory)};
        workers_send(open->connection, &grant, SCOPE_INFO_BYTES_MAX);
        open->owes_grant = false;
    }
    workers_send(open->connection, call, variable_bytes);
}
