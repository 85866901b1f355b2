#include "app/connector/google/daemon_node.h"

#include "raft/sys/notify.h"

#include <string.h>
#include <sys/random.h>

#define DEADLINE_MS 5000u

static struct {
    uv_loop_t loop;
    uv_timer_t timer;
    struct node_client *client;
    volatile sig_atomic_t is_stopped;
    bool has_ticked;

    struct node_call call;
    enum admin_type listed;
    daemon_node_visit *visit;
    bool succeeded;
    struct call_status_response status;
    uint64_t run;
} node;

static void on_tick(uv_timer_t *timer)
{
    node.has_ticked = true;
    notify_alive();
    uv_stop(timer->loop);
}

bool daemon_node_open(const char *path)
{
    return uv_loop_init(&node.loop) == 0 && uv_timer_init(&node.loop, &node.timer) == 0 &&
           uv_timer_start(&node.timer, on_tick, DAEMON_TICK_MS, DAEMON_TICK_MS) == 0 &&
           node_client_open(&node.loop, path, DEADLINE_MS, &node.client) == 0;
}

void daemon_node_pause(void)
{
    for (node.has_ticked = false; !node.has_ticked;)
        uv_run(&node.loop, UV_RUN_DEFAULT);
}

void daemon_node_stop(void)
{
    node.is_stopped = true;
}

bool daemon_node_is_stopped(void)
{
    return node.is_stopped;
}

static void take_chunk(const struct call_users *chunk)
{
    for (struct reader in = reader_of(chunk->users); reader_left(&in) > 0;) {
        struct admin_object object = get_admin_object(&in);
        if (in.bad || object.type != node.listed) {
            node_client_cancel(node.client, &node.call);
            node_client_distrust(node.client, "a list of sources cannot be decoded");
            return;
        }
        node.visit(&object);
    }
    node.succeeded = chunk->last;
    if (!chunk->last)
        node_client_more(node.client, &node.call);
}

static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    struct users_answer result;
    (void)call;
    uv_stop(&node.loop);
    if (answer->kind == NODE_STATUS) {
        node.status = *answer->status;
        node.succeeded = true;
    } else if (answer->kind == NODE_USERS) {
        take_chunk(answer->users);
    } else if (answer->kind == NODE_WRITTEN &&
               users_answer_decode(answer->written->answer, &result) == 0) {
        node.succeeded = result.kind == USERS_DONE || result.kind == USERS_OBJECT;
        node.run = result.kind == USERS_OBJECT ? result.object.now.source.run : 0;
    }
}

static bool ask(struct call call)
{
    node.succeeded = false;
    node.call = (struct node_call){.ask = call, .elsewhere = true, .on_answer = on_answer};
    if (node_client_ask(node.client, &node.call) != 0)
        return false;
    while (node.call.state != NODE_CALL_CLOSED && !node.is_stopped)
        uv_run(&node.loop, UV_RUN_DEFAULT);
    node_client_cancel(node.client, &node.call);
    return node.succeeded;
}

bool daemon_node_status(struct call_status_response *ret_status)
{
    node.status = (struct call_status_response){.role = 0};
    if (!ask((struct call){.kind = CALL_STATUS}) && node_client_connected(node.client))
        return false;
    *ret_status = node.status;
    return true;
}

bool daemon_node_list(struct admin_object like, daemon_node_visit *visit)
{
    static uint8_t store[ADMIN_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    put_admin_object(&out, like);
    struct call_list list = {
        .consistency = CALL_LINEARIZABLE, .by = CALL_BY_FIELDS, .text = writer_bytes(&out)};
    node.listed = like.type;
    node.visit = visit;
    return ask((struct call){.kind = CALL_LIST, .list = list});
}

bool daemon_node_write(const char *directory, enum admin_verb verb, struct admin_source source,
                       uint64_t *ret_run)
{
    static uint8_t store[ADMIN_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    struct users_command command = {
        .kind = USERS_ADMIN, .admin = {(uint8_t)verb, {.type = ADMIN_SOURCE, .source = source}}};
    if (strcmp(directory, DIRECTORY_DEFAULT) != 0)
        command.scope.directory = bytes_of_text(directory);
    users_command_put(&out, &command);
    struct call_write write = {.command = writer_bytes(&out),
                               .actor = bytes_of_text(SOURCE_TOKEN_NAME)};
    if (getentropy(&write.request, sizeof(write.request)) != 0 ||
        !ask((struct call){.kind = CALL_WRITE, .write = write}))
        return false;
    if (ret_run != nullptr)
        *ret_run = node.run;
    return true;
}
