#include "tests/unit/app/fake_node.h"

#include "raft/sys/frames.h"
#include "raft/directory/protocol/command.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define LINKS_MAX       64
#define LISTS_MAX       512
#define FAKE_TABLE_SIZE (4u * FAKE_WRITES_MAX)
#define BUFFER_SIZE     (4u << 20)
#define IN_BYTES        (256u << 10)

struct list {
    bool open;
    uint64_t call, next_id, left, total;
    unsigned chunks;
};

struct link {
    int fd;
    struct frames in;
    size_t out_len;
    uint8_t *out;
    struct list lists[LISTS_MAX];
    bool closing;
};

struct run {
    struct fake_node *node;
    struct fake_script *script; /* under the lock */
    struct link *links[LINKS_MAX];
    unsigned count;
};

void fake_node_init(struct fake_node *node, const char *path)
{
    memset(node, 0, sizeof(*node));
    snprintf(node->path, sizeof(node->path), "%s", path);
    pthread_mutex_init(&node->lock, nullptr);
    node->ids = calloc(FAKE_WRITES_MAX, sizeof(*node->ids));
    node->names = calloc(FAKE_WRITES_MAX, sizeof(*node->names));
    node->table = calloc(FAKE_TABLE_SIZE, sizeof(*node->table));
    assert(node->ids != nullptr && node->names != nullptr && node->table != nullptr);
    static uint8_t members[256];
    struct writer out = writer_of(members, sizeof(members));
    call_member_encode(&out, &(struct call_member){.id = 7,
                                                   .voter = 1,
                                                   .match = 42,
                                                   .reachable = 1,
                                                   .match_known = 1,
                                                   .address = bytes_of_text("127.0.0.1:7001"),
                                                   .state = bytes_of_text("voter"),
                                                   .version = bytes_of_text("1.2.3")});
    call_member_encode(&out,
                       &(struct call_member){.id = 8, .match = 9, .address = bytes_of_text("b:2")});
    node->script.status = (struct call_status_response){
        .node = 7,
        .role = CALL_LEADER,
        .ready = 1,
        .term = 3,
        .leader = 7,
        .commit = 41,
        .applied = 40,
        .last = 42,
        .snapshot_state = CALL_SNAPSHOT_OK,
        .snapshot_index = 30,
        .cluster = bytes_of_text("test"),
        .cluster_id = bytes_of_text("0123456789abcdef0123456789abcdef"),
        .format = 2,
        .address = bytes_of_text("127.0.0.1:7001"),
        .members = writer_bytes(&out),
    };
}

void fake_node_done(struct fake_node *node)
{
    for (unsigned i = 0; i < node->record.created; i++)
        free((void *)node->names[i].at);
    free(node->names);
    free(node->ids);
    free(node->table);
    pthread_mutex_destroy(&node->lock);
}

struct fake_script fake_node_script(struct fake_node *node)
{
    pthread_mutex_lock(&node->lock);
    struct fake_script script = node->script;
    pthread_mutex_unlock(&node->lock);
    return script;
}

void fake_node_play(struct fake_node *node, struct fake_script script)
{
    pthread_mutex_lock(&node->lock);
    node->script = script;
    pthread_mutex_unlock(&node->lock);
}

struct fake_record fake_node_record(struct fake_node *node)
{
    pthread_mutex_lock(&node->lock);
    struct fake_record record = node->record;
    pthread_mutex_unlock(&node->lock);
    return record;
}

/* --- answering -------------------------------------------------------------------------------- */

static void put(struct link *link, const struct call *call)
{
    struct writer out = writer_of(link->out + link->out_len, BUFFER_SIZE - link->out_len);
    call_put(&out, call);
    assert(!out.bad);
    link->out_len += writer_len(&out);
}

/* Where the id stands in the table, or would: 0 when it is new, else its user. */
static uint32_t *slot_of(struct fake_node *node, const struct request_id *id)
{
    size_t hash;
    memcpy(&hash, id->at, sizeof(hash)); /* they are random */
    for (;; hash++) {
        uint32_t *slot = &node->table[hash % FAKE_TABLE_SIZE];
        if (*slot == 0 || request_id_equal(&node->ids[*slot - 1], id))
            return slot;
    }
}

/* The user's id: that of the first write under this request id. */
static uint64_t execute(struct fake_node *node, const struct call_write *write, struct bytes name)
{
    uint32_t *slot = slot_of(node, &write->request);
    if (*slot != 0)
        return *slot;
    assert(node->record.created < FAKE_WRITES_MAX);
    unsigned at = node->record.created++;
    node->ids[at] = write->request;
    uint8_t *copy = malloc(name.len + 1);
    memcpy(copy, name.at, name.len);
    node->names[at] = bytes_of(copy, name.len);
    *slot = at + 1;
    return at + 1;
}

static struct users_answer answer_to(struct fake_node *node, const struct call_write *write)
{
    struct fake_record *record = &node->record;
    struct users_command command;
    int bad = users_command_decode(write->command, &command);
    assert(bad == 0);
    record->command_len = write->command.len <= sizeof(record->command) ? write->command.len : 0;
    memcpy(record->command, write->command.at, record->command_len);
    if (node->script.answers)
        return node->script.answer;
    struct users_answer answer = {.index = record->created + 1};
    uint64_t id;
    switch (command.kind) {
    case USERS_SCIM:
        return (struct users_answer){answer.index, .kind = USERS_NOT_FOUND,
                                     .not_found = {command.scim.id}};
    case USERS_STAGE:
    case USERS_FINISH:
    case USERS_RESERVE:
    case USERS_KEEP:
        RELEASED_COMMANDS(RELEASED_CASE)
        break;
    case USERS_CREATE:
        id = execute(node, write, command.create.texts.name);
        return (struct users_answer){
            .kind = USERS_CREATED, .index = id + 1, .created = {.id = id, .etag = id + 1}};
    case USERS_REPLACE:
        answer.kind = USERS_REPLACED;
        answer.replaced = (struct users_replaced){command.replace.id, answer.index, false};
        return answer;
    case USERS_PATCH:
        answer.kind = USERS_PATCHED;
        answer.patched =
            (struct users_patched){command.patch.id, answer.index, command.patch.texts, false};
        return answer;
    case USERS_DELETE:
        answer.kind = USERS_DONE;
        answer.done.id = command.delete.id;
        return answer;
    case USERS_ADMIN:
        answer.kind = command.admin.verb == ADMIN_CREATE ? USERS_OBJECT : USERS_DONE;
        answer.object.now = command.admin.wanted;
        return answer;
    case USERS_SWEEP:
    case USERS_ERASE:
    case USERS_EXPIRE:
    case USERS_DELIVERED:
    case USERS_ANNOUNCE:
    case USERS_LAST_DAY:
    case USERS_WITHDRAW:
    case USERS_NOTES:
    case USERS_EVIDENCE:
    case USERS_EXCHANGE:
    case USERS_LOAD_ROWS:
        answer.kind = USERS_DONE;
        return answer;
    }
    UNREACHABLE();
}

static void refuse(struct link *link, uint64_t call, uint8_t reason)
{
    put(link, &(struct call){.kind = CALL_REFUSED, .refused = {.call = call, .reason = reason}});
}

static void put_resources(struct run *run, struct link *link, uint64_t call)
{
    struct call_users chunk = {.call = call,
                               .index = FAKE_READ_INDEX,
                               .last = !run->script->resources_break,
                               .users = run->script->resources};
    put(link, &(struct call){.kind = CALL_USERS, .users = chunk});
}

static void put_written(struct run *run, struct link *link, const struct call_write *write,
                        struct users_answer answer)
{
    uint8_t encoded[USERS_ANSWER_BYTES_MAX];
    struct writer out = writer_of(encoded, sizeof(encoded));
    users_answer_put(&out, &answer);
    bool more = write->shows && answer.kind == USERS_SCIM_DONE;
    put(link, &(struct call){.kind = CALL_WRITTEN,
                             .written = {write->call, answer.index, writer_bytes(&out), more}});
    if (more)
        put_resources(run, link, write->call);
}

static void on_write(struct run *run, struct link *link, const struct call_write *write)
{
    struct fake_node *node = run->node;
    struct fake_script *script = run->script;
    node->record.writes++;
    node->record.last_write = write->request;
    if (script->takes_stages && write->command.at[0] == USERS_STAGE) {
        put_written(run, link, write, (struct users_answer){.index = 1, .kind = USERS_SCIM_DONE});
        return;
    }
    if (script->lose_writes > 0) {
        script->lose_writes--;
        link->closing = true;
        return;
    }
    if (script->refuse != 0) {
        refuse(link, write->call, script->refuse);
        return;
    }
    if (script->hold_writes)
        return;
    struct users_answer answer = answer_to(node, write);
    if (script->break_writes > 0) {
        script->break_writes--;
        link->closing = true;
        return;
    }
    if (script->unknown) {
        put(link,
            &(struct call){.kind = CALL_UNKNOWN, .unknown = {write->call, script->is_applying}});
        return;
    }
    put_written(run, link, write, answer);
}

static struct user user_at(struct fake_node *node, uint64_t id, uint8_t *made_up)
{
    if (node->script.users_made_up == 0)
        return (struct user){.id = id, .index = id + 1, .name = node->names[id - 1]};
    memset(made_up, 'a' + (int)(id % 26), node->script.made_up_name_bytes);
    return (struct user){
        .id = id, .index = id + 1, .name = bytes_of(made_up, node->script.made_up_name_bytes)};
}

static void send_chunk(struct run *run, struct link *link, struct list *list)
{
    static uint8_t packed[CALL_CHUNK_BYTES_MAX];
    uint8_t made_up[USER_NAME_BYTES_MAX];
    struct fake_node *node = run->node;
    if (run->script->break_lists_after > 0 && list->chunks == run->script->break_lists_after) {
        link->closing = true;
        return;
    }
    struct writer out = writer_of(packed, sizeof(packed));
    while (list->left > 0) {
        struct user user = user_at(node, list->next_id, made_up);
        if (writer_room(&out) < user_packed_bytes(&user))
            break;
        user_put(&out, &user);
        list->next_id++;
        list->left--;
    }
    if (run->script->bad_users)
        put_u8(&out, 0xff);
    list->chunks++;
    list->open = list->left > 0;
    put(link, &(struct call){.kind = CALL_USERS,
                             .users = {.call = list->call,
                                       .index = node->record.created + 1,
                                       .changed = run->script->changed,
                                       .last = list->left == 0,
                                       .total = list->total,
                                       .users = writer_bytes(&out)}});
}

static struct list *list_of(struct link *link, uint64_t call)
{
    for (unsigned i = 0; i < LISTS_MAX; i++)
        if (link->lists[i].open && link->lists[i].call == call)
            return &link->lists[i];
    return nullptr;
}

static void on_list(struct run *run, struct link *link, const struct call_list *ask)
{
    if (run->script->refuse != 0) {
        refuse(link, ask->call, run->script->refuse);
        return;
    }
    if (run->script->hold_ahead && ask->min_index > 0)
        return;
    struct fake_record *record = &run->node->record;
    record->last_list = *ask;
    assert(ask->text.len <= sizeof(record->text));
    if (ask->text.len > 0)
        memcpy(record->text, ask->text.at, ask->text.len);
    if (ask->after_text.len > 0)
        memcpy(record->after_text, ask->after_text.at, ask->after_text.len);
    struct list *list = nullptr;
    for (unsigned i = 0; i < LISTS_MAX && list == nullptr; i++)
        if (!link->lists[i].open)
            list = &link->lists[i];
    assert(list != nullptr);
    uint64_t users = run->script->users_made_up;
    users = users > 0 ? users : run->node->record.created;
    users = ask->by <= CALL_BY_BEGINNING ? users : 0;
    uint64_t left = ask->after < users ? users - ask->after : 0;
    if (ask->limit > 0 && left > ask->limit && !run->script->no_limit)
        left = ask->limit;
    *list = (struct list){.open = true,
                          .call = ask->call,
                          .next_id = ask->after + 1,
                          .left = left,
                          .total = ask->count != 0 ? users : 0};
    if (ask->count != 0) { /* it takes a while, as of many */
        put(link, &(struct call){.kind = CALL_USERS,
                                 .users = {.call = ask->call, .total = CALL_COUNTING}});
        return;
    }
    send_chunk(run, link, list);
}

static void put_verdict(struct run *run, struct link *link, uint64_t call)
{
    struct bytes name = bytes_of_text("okta");
    if (run->script->denial != DENIAL_NONE)
        put(link, &(struct call){.kind = CALL_DENIED,
                                 .denied = {call, 1, run->script->denial, .name = name}});
    else
        put(link,
            &(struct call){.kind = CALL_GRANTED, .granted = {call, 1, {.id = 1, .name = name}}});
}

static void on_authorize(struct run *run, struct link *link, const struct call_authorize *ask)
{
    run->node->record.authorizes++;
    run->node->record.last_authorize = *ask;
    if (run->script->refuse != 0 && run->script->denial == DENIAL_NONE)
        refuse(link, ask->call, run->script->refuse);
    else
        put_verdict(run, link, ask->call);
}

/* Returns false if the call is denied. Most refusals come before the token is checked. */
static bool check_scope(struct run *run, struct link *link, const struct call *call)
{
    struct users_command command = {0};
    if (call->kind == CALL_WRITE)
        (void)!users_command_decode(call->write.command, &command);
    struct scope scope = call->kind == CALL_LIST     ? call->list.scope
                         : call->kind == CALL_QUERY  ? call->query.scope
                         : call->kind == CALL_FOLLOW ? call->follow.scope
                                                     : command.scope;
    uint8_t reason = run->script->refuse;
    if (scope_is_empty(scope) || (reason != 0 && reason != CALL_LIMIT && reason != CALL_TOO_COSTLY))
        return true;
    put_verdict(run, link, call->status.call);
    return run->script->denial == DENIAL_NONE;
}

static void on_call(struct run *run, struct link *link, const struct call *call)
{
    struct fake_record *record = &run->node->record;
    if (call->kind == CALL_HELLO) {
        uint32_t version = CALL_VERSION_WORKER + (run->script->wrong_version ? 1 : 0);
        put(link, &(struct call){.kind = CALL_WELCOME, .welcome = {.version = version, .node = 7}});
        return;
    }
    /* A worker sends its notes by the clock, so they follow no script and are not recorded. */
    struct users_command command;
    if (call->kind == CALL_WRITE && users_command_decode(call->write.command, &command) == 0 &&
        command.kind == USERS_NOTES) {
        put_written(run, link, &call->write, (struct users_answer){.index = 1, .kind = USERS_DONE});
        return;
    }
    record->frames++;
    record->lists += call->kind == CALL_LIST;
    record->mores += call->kind == CALL_MORE;
    record->drops += call->kind == CALL_DROP;
    if (run->script->mute)
        return;
    if (run->script->garbage) {
        run->script->garbage = false;
        memcpy(link->out + link->out_len, "this is not a frame at all", 26);
        link->out_len += 26;
        return;
    }
    struct list *list;
    if (!check_scope(run, link, call))
        return;
    if (call->kind == CALL_WRITE) {
        on_write(run, link, &call->write);
    } else if (call->kind == CALL_LIST) {
        on_list(run, link, &call->list);
    } else if (call->kind == CALL_QUERY) {
        if (run->script->refuse != 0)
            refuse(link, call->query.call, run->script->refuse);
        else
            put_resources(run, link, call->query.call);
    } else if (call->kind == CALL_AUTHORIZE) {
        on_authorize(run, link, &call->authorize);
    } else if (call->kind == CALL_MORE) {
        list = list_of(link, call->more.call);
        if (list != nullptr)
            send_chunk(run, link, list);
    } else if (call->kind == CALL_DROP) {
        list = list_of(link, call->drop.call);
        if (list != nullptr)
            list->open = false;
    } else if (call->kind == CALL_METRICS) {
        struct call metrics = {
            .kind = CALL_METRICS_RESPONSE,
            .metrics_response = {.call = call->metrics.call, .text = bytes_of_text(FAKE_METRICS)}};
        put(link, &metrics);
    } else if (call->kind == CALL_FOLLOW) { /* it has no feed */
        refuse(link, call->follow.call, CALL_NO_LEADER);
    } else {
        struct call status = {.kind = CALL_STATUS_RESPONSE, .status_response = run->script->status};
        status.status_response.call = call->status.call;
        put(link, &status);
    }
}

/* --- the thread ------------------------------------------------------------------------------- */

static void take_frames(struct run *run, struct link *link)
{
    struct frame frame;
    int result = 0;
    while (!link->closing && (result = frames_next(&link->in, &frame)) == 1) {
        struct call call;
        int bad = call_decode(frame, &call);
        assert(bad == 0);
        on_call(run, link, &call);
    }
    assert(result >= 0); /* the client under test sends frames and nothing else */
}

static void serve_link(struct run *run, struct link *link, short events)
{
    if ((events & (POLLIN | POLLHUP)) != 0 && BUFFER_SIZE - link->out_len > (2u << 20)) {
        size_t room;
        uint8_t *at = frames_room(&link->in, &room);
        ssize_t got = recv(link->fd, at, room, MSG_DONTWAIT);
        if (got == 0 || (got < 0 && errno != EAGAIN))
            link->closing = true;
        else if (got > 0)
            frames_add(&link->in, (size_t)got);
        take_frames(run, link);
    }
    if (link->out_len > 0 && !link->closing) {
        ssize_t sent = send(link->fd, link->out, link->out_len, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (sent > 0) {
            link->out_len -= (size_t)sent;
            memmove(link->out, link->out + sent, link->out_len);
        }
    }
}

static void link_close(struct run *run, unsigned at)
{
    struct link *link = run->links[at];
    close(link->fd);
    free(link->in.memory);
    free(link->out);
    free(link);
    run->links[at] = run->links[--run->count];
    run->node->record.open--;
}

static void link_open(struct run *run)
{
    int fd = accept4(run->node->listen_fd, nullptr, nullptr, SOCK_CLOEXEC);
    if (fd < 0)
        return;
    assert(run->count < LINKS_MAX);
    struct link *link = calloc(1, sizeof(*link));
    link->fd = fd;
    link->in = (struct frames){.memory = malloc(IN_BYTES), .size = IN_BYTES};
    link->out = malloc(BUFFER_SIZE);
    run->links[run->count++] = link;
    run->node->record.connections++;
    run->node->record.open++;
}

static void turn(struct run *run, const struct pollfd *fds, unsigned links)
{
    if (fds[1].revents != 0)
        link_open(run);
    for (unsigned i = 0; i < links; i++)
        serve_link(run, run->links[i], fds[2 + i].revents);
    for (unsigned i = run->count; i > 0; i--)
        if (run->links[i - 1]->closing)
            link_close(run, i - 1);
}

static void *thread_main(void *argument)
{
    struct fake_node *node = argument;
    struct run run = {.node = node, .script = &node->script};
    for (;;) {
        struct pollfd fds[2 + LINKS_MAX] = {{.fd = node->stop_pipe[0], .events = POLLIN},
                                            {.fd = node->listen_fd, .events = POLLIN}};
        unsigned links = run.count;
        for (unsigned i = 0; i < links; i++) {
            short events = run.links[i]->out_len > 0 ? POLLIN | POLLOUT : POLLIN;
            fds[2 + i] = (struct pollfd){.fd = run.links[i]->fd, .events = events};
        }
        poll(fds, 2 + links, -1);
        if (fds[0].revents != 0)
            break;
        pthread_mutex_lock(&node->lock);
        turn(&run, fds, links);
        pthread_mutex_unlock(&node->lock);
    }
    pthread_mutex_lock(&node->lock);
    while (run.count > 0)
        link_close(&run, run.count - 1);
    pthread_mutex_unlock(&node->lock);
    return nullptr;
}

void fake_node_start(struct fake_node *node)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", node->path);
    unlink(node->path);
    node->listen_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int bad = bind(node->listen_fd, (const struct sockaddr *)&address, sizeof(address)) |
              listen(node->listen_fd, 64) | pipe2(node->stop_pipe, O_CLOEXEC) |
              pthread_create(&node->thread, nullptr, thread_main, node);
    assert(bad == 0);
}

void fake_node_stop(struct fake_node *node)
{
    ssize_t wrote = write(node->stop_pipe[1], "x", 1);
    assert(wrote == 1);
    pthread_join(node->thread, nullptr);
    close(node->stop_pipe[0]);
    close(node->stop_pipe[1]);
    close(node->listen_fd);
    unlink(node->path);
}
