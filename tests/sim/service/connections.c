/*
 * app/shared/node/node_client.h over a simulated socket. Calls and answers travel as frames, and
 * each end takes them from one reused buffer, in pieces of any size, as a real connection does.
 */
#include "raft/sys/frames.h"
#include "tests/sim/machine_state.h"
#include "tests/sim/service/service_state.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define BUFFER_BYTES (256u << 10)
#define RECONNECT_US 200000u
#define CLIENTS_MAX  (UINT64_C(2) * (2 * SIM_NODES + 1))

/* One direction of the socket. */
struct stream {
    uint8_t *sent;
    size_t len;
    uint64_t alarm;
    struct frames in;
};

struct node_client {
    struct machine *machine;
    struct service_host *host;
    struct worker_connection *connection;
    uint64_t connects_us; /* It does not connect earlier. */
    struct stream up, down;
    uint64_t numbers;
    TAILQ_HEAD(, node_call) calls; /* The `session` of each is the alarm of its deadline. */
};

static void stream_put(struct stream *stream, const struct call *call, size_t bytes_max)
{
    uint8_t *sent = realloc(stream->sent, stream->len + bytes_max);
    assert(sent != nullptr);
    struct writer out = writer_of(sent + stream->len, bytes_max);
    call_put(&out, call);
    assert(!out.bad);
    stream->sent = sent;
    stream->len += writer_len(&out);
}

static void stream_wake(struct stream *stream, void (*arrive)(void *), struct node_client *client)
{
    if (stream->alarm == 0 && stream->len > 0)
        stream->alarm =
            service_after(service_below(service_below(50) == 0 ? 20000 : 300), arrive, client);
}

static void stream_read(struct stream *stream)
{
    size_t room, len = service_below(8) == 0 ? service_below(stream->len) : stream->len;
    uint8_t *at = frames_room(&stream->in, &room);
    len = len < room ? len : room;
    memcpy(at, stream->sent, len);
    memmove(stream->sent, stream->sent + len, stream->len -= len);
    frames_add(&stream->in, len);
    stream->alarm = 0;
}

static void stream_reset(struct stream *stream)
{
    service_cancel(stream->alarm);
    *stream =
        (struct stream){stream->sent, .in = {.memory = stream->in.memory, .size = BUFFER_BYTES}};
}

/* --- to the node ------------------------------------------------------------------------------ */

static void arrive_at_node(void *context)
{
    struct node_client *client = context;
    struct machine *machine = client->machine;
    if (machine_frozen(machine)) {
        client->up.alarm = service_after(5000, arrive_at_node, client);
        return;
    }
    stream_read(&client->up);
    stream_wake(&client->up, arrive_at_node, client);
    machine_enter(machine);
    for (struct frame frame; frames_next(&client->up.in, &frame) == 1;)
        RULE(world_now, workers_receive(client->connection, frame),
             "node %u refuses a call of kind %u", machine->id, frame.kind);
    /* A busy loop may read the socket again before its turn. */
    machine_set_turn(machine, world_now->now_us + service_below(500));
    machine_leave(machine);
}

static void send_call(struct node_client *client, struct call call)
{
    if (client->connection == nullptr)
        return;
    stream_put(&client->up, &call, CALL_FRAME_BYTES_MAX(USERS_ENTRY_BYTES_MAX));
    stream_wake(&client->up, arrive_at_node, client);
}

static void close_call(struct node_client *client, struct node_call *call)
{
    service_cancel(call->session);
    TAILQ_REMOVE(&client->calls, call, due);
    call->state = NODE_CALL_CLOSED;
}

void node_client_cancel(struct node_client *client, struct node_call *call)
{
    if (call->state == NODE_CALL_CLOSED)
        return;
    close_call(client, call);
    send_call(client, (struct call){CALL_DROP, .drop = {call->number}});
}

/* A call's number, modulo CLIENTS_MAX, gives its host and which of the two connections it has. */
static void give_up(void *context)
{
    struct node_call *call = context;
    struct service_host *host = &world_now->service->host[call->number % CLIENTS_MAX / 2];
    world_now->service->acting = host;
    node_client_cancel(call->number % 2 == 1 ? host->link : host->worker, call);
    call->on_answer(
        call, &(struct node_answer){call->ask.kind == CALL_WRITE ? NODE_UNKNOWN : NODE_REFUSED,
                                    .refused = {"no answer", 0}});
}

static void set_deadline(struct node_call *call, uint64_t ms)
{
    service_cancel(call->session);
    call->session = service_after(ms * 1000, give_up, call);
}

void node_client_more(struct node_client *client, struct node_call *call)
{
    set_deadline(call, SENDER_DEADLINE_MS);
    send_call(client, (struct call){CALL_MORE, .more = {call->number}});
}

/* --- from the node ---------------------------------------------------------------------------- */

static void take_answer(struct node_client *client, const struct call *told)
{
    struct node_call *call = TAILQ_FIRST(&client->calls);
    /* Every call and every answer begins with the number. */
    while (call != nullptr && call->number != told->more.call)
        call = TAILQ_NEXT(call, due);
    if (call == nullptr || told->kind == CALL_WELCOME ||
        (told->kind == CALL_GRANTED && call->ask.kind != CALL_AUTHORIZE))
        return;
    static const enum node_answer_kind kinds[] = {
        [CALL_WRITTEN] = NODE_WRITTEN,        [CALL_USERS] = NODE_USERS,
        [CALL_STATUS_RESPONSE] = NODE_STATUS, [CALL_METRICS_RESPONSE] = NODE_METRICS,
        [CALL_CHANGES] = NODE_CHANGES,        [CALL_GRANTED] = NODE_GRANTED,
        [CALL_DENIED] = NODE_DENIED,          [CALL_REFUSED] = NODE_REFUSED,
        [CALL_UNKNOWN] = NODE_UNKNOWN};
    struct node_answer answer = {kinds[told->kind], .written = &told->written}; /* of any arm */
    if (told->kind == CALL_REFUSED)
        answer.refused = (struct node_refusal){"refused", told->refused.reason};
    if (!(told->kind == CALL_USERS && told->users.last == 0) &&
        !(told->kind == CALL_WRITTEN && told->written.more))
        close_call(client, call);
    call->on_answer(call, &answer);
}

/* A worker takes no backups, so their answers reach a customer as the chunks of a list. */
static struct call as_list(struct call told)
{
    if (told.kind == CALL_VERSION_RESPONSE)
        told =
            (struct call){CALL_PIECE, .piece = {told.version_response.call, 0, bytes_of_text("")}};
    if (told.kind != CALL_PIECE)
        return told;
    return (struct call){
        CALL_USERS,
        .users = {.call = told.piece.call, .last = told.piece.last, .users = told.piece.rows}};
}

static void arrive_at_client(void *context)
{
    struct node_client *client = context;
    world_now->service->acting = client->host;
    stream_read(&client->down);
    stream_wake(&client->down, arrive_at_client, client);
    for (struct frame frame; frames_next(&client->down.in, &frame) == 1;) {
        struct call told;
        if (call_decode(frame, &told) != 0)
            abort();
        told = as_list(told);
        take_answer(client, &told);
    }
}

static void gather(void *context, const struct call *call, size_t bytes_max)
{
    struct node_client *client = context;
    stream_put(&client->down, call, bytes_max);
    stream_wake(&client->down, arrive_at_client, client);
}

/* --- the connection --------------------------------------------------------------------------- */

int node_client_ask(struct node_client *client, struct node_call *call)
{
    if (!node_client_connected(client))
        return -ENOTCONN;
    world_now->running = client->machine;
    if (client->connection == nullptr) {
        client->connection = workers_connect(client->machine->workers, gather, client);
        send_call(client, (struct call){CALL_HELLO, .hello = {CALL_VERSION_WORKER}});
    }
    uint64_t own =
        2 * (uint64_t)(client->host - world_now->service->host) + (client == client->host->link);
    call->ask.more.call = call->number = CLIENTS_MAX * ++client->numbers + own;
    call->state = NODE_CALL_SENT;
    set_deadline(call, SENDER_DEADLINE_MS);
    TAILQ_INSERT_TAIL(&client->calls, call, due);
    send_call(client, call->ask);
    return 0;
}

bool node_client_connected(const struct node_client *client)
{
    return machine_up(client->machine) && world_now->now_us >= client->connects_us;
}

uint64_t node_client_node(const struct node_client *client)
{
    return client->machine->id;
}

void node_client_distrust(struct node_client *client, const char *what)
{
    world_break(world_now, "the sender distrusts node %u: %s", client->machine->id, what);
}

void connections_break(struct node_client *client)
{
    if (client->connection != nullptr)
        workers_disconnect(client->connection);
    client->connection = nullptr;
    client->connects_us = world_now->now_us + 1 + service_below(RECONNECT_US);
    stream_reset(&client->up);
    stream_reset(&client->down);
    for (struct node_call *call = TAILQ_FIRST(&client->calls); call; call = TAILQ_NEXT(call, due))
        set_deadline(call, 0);
}

struct node_client *connections_new(struct service_host *host)
{
    struct node_client *client = calloc(1, sizeof(*client) + 2 * BUFFER_BYTES);
    assert(client != nullptr);
    client->host = host;
    client->machine = host->machine;
    client->up.in.memory = (uint8_t *)(client + 1);
    client->down.in.memory = client->up.in.memory + BUFFER_BYTES;
    TAILQ_INIT(&client->calls);
    connections_break(client);
    return client;
}

void connections_free(struct node_client *client)
{
    free(client->up.sent);
    free(client->down.sent);
    free(client);
}
