#include "app/ctl/caller.h"
#include "app/ctl/target.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

/* A node that says nothing for so long is not waited for. */
#define PATIENCE_S   15

#define NO_DIRECTORY "there is no such directory; see `directory list`"
#define NO_NODE                                                                              \
    ": no node listens on this socket. Start the node, or name its socket with --socket or " \
    "ROLLCALL_SOCKET; after `make run` that is build/state/node-1/raft.sock"

int caller_connect(struct caller *caller, const char *path, int flags)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct timeval patience = {.tv_sec = PATIENCE_S};
    *caller = (struct caller){.in = {.memory = caller->in_bytes, .size = sizeof(caller->in_bytes)}};
    if (strlen(path) >= sizeof(address.sun_path))
        return -ENAMETOOLONG;
    memcpy(address.sun_path, path, strlen(path) + 1);
    caller->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);
    caller->connected = caller->fd >= 0;
    return caller->connected &&
                   connect(caller->fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
                   setsockopt(caller->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) == 0
               ? 0
               : -errno;
}

void caller_close(struct caller *caller)
{
    if (caller->connected)
        close(caller->fd);
    caller->connected = false;
}

int caller_receive(struct caller *caller, struct call *ret_call)
{
    for (;;) {
        struct frame frame;
        int result = frames_next(&caller->in, &frame);
        if (result == 1 && call_decode(frame, ret_call) == 0)
            return 0;
        if (result != 0) {
            caller->why = "the program that listens there is not a node";
            return -EPROTO;
        }
        size_t room;
        uint8_t *at = frames_room(&caller->in, &room);
        ssize_t got = TEMP_FAILURE_RETRY(recv(caller->fd, at, room, 0));
        if (got < 0)
            return -errno;
        if (got == 0) {
            caller->why = "the node closed the connection: it is stopping, or has another version";
            return -EPROTO;
        }
        frames_add(&caller->in, (size_t)got);
    }
}

int caller_ask(struct caller *caller, struct call call, enum call_kind kind,
               struct call *ret_answer)
{
    uint8_t at[CALL_FRAME_BYTES_MAX(CHANGE_BYTES_MAX)];
    struct writer out = writer_of(at, sizeof(at));
    call_put(&out, &call);
    assert(!out.bad);
    ssize_t sent = send(caller->fd, at, writer_len(&out), MSG_NOSIGNAL);
    if (sent != (ssize_t)writer_len(&out))
        return sent < 0 ? -errno : -EPIPE;
    int result = caller_receive(caller, &call);
    if (result != 0)
        return result == -EAGAIN ? -ETIMEDOUT : result;
    if (call.kind == CALL_REFUSED) {
        const char *reason = call_reason_text(call.refused.reason);
        caller->why = reason != nullptr ? reason : "the node refuses";
        return -ECANCELED;
    }
    if (call.kind != kind) {
        caller->why = call.kind == CALL_DENIED ? NO_DIRECTORY : "the node's answer is invalid";
        return -EPROTO;
    }
    *ret_answer = call;
    return 0;
}

int caller_open(struct caller *caller, const char *path)
{
    struct call call = {.kind = CALL_HELLO, .hello = {.version = CALL_VERSION}};
    int result = caller_connect(caller, path, 0);
    if (result == -ENOENT)
        caller->why = "No such file or directory" NO_NODE;
    else if (result == -ECONNREFUSED)
        caller->why = "Connection refused" NO_NODE;
    else if (result == -EACCES)
        caller->why = "Permission denied: run this as the node's user, or as root";
    if (result == 0)
        result = caller_ask(caller, call, CALL_WELCOME, &call);
    if (result == 0)
        caller->node = call.welcome.node;
    return result;
}

static int read_chunks(struct caller *caller, struct call call,
                       int (*each)(void *context, struct reader *in), void *context)
{
    for (;; call = (struct call){.kind = CALL_MORE, .more = {.call = 1}}) {
        int result = caller_ask(caller, call, CALL_USERS, &call);
        if (result != 0)
            return result;
        for (struct reader in = reader_of(call.users.users); result == 0 && reader_left(&in) > 0;) {
            result = each(context, &in);
            result = in.bad ? -EBADMSG : result;
        }
        if (result != 0 || call.users.last != 0)
            return result;
    }
}

int caller_list(struct caller *caller, struct call_list list,
                int (*each)(void *context, struct reader *in), void *context)
{
    list.call = 1;
    list.consistency = CALL_LINEARIZABLE;
    return read_chunks(caller, (struct call){.kind = CALL_LIST, .list = list}, each, context);
}

int caller_resources(struct caller *caller, struct scope scope, uint8_t types, bool with_members,
                     int (*each)(void *context, struct reader *in), void *context)
{
    struct call_query query = {.call = 1,
                               .consistency = CALL_LINEARIZABLE,
                               .types = types,
                               .links = with_members ? 1u << ITEM_GROUP : 0,
                               .limit = UINT32_MAX,
                               .scope = scope};
    return read_chunks(caller, (struct call){.kind = CALL_QUERY, .query = query}, each, context);
}

int caller_objects(struct caller *caller, struct admin_object like,
                   int (*each)(void *context, struct reader *in), void *context)
{
    uint8_t store[ADMIN_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    put_admin_object(&out, like);
    struct call_list list = {.by = CALL_BY_FIELDS, .text = writer_bytes(&out)};
    return caller_list(caller, list, each, context);
}

static int keep_directory(void *directory, struct reader *in)
{
    *(struct admin_directory *)directory = get_admin_object(in).directory;
    return 0;
}

int caller_directory(struct caller *caller, const char *name, struct admin_directory *ret_directory)
{
    struct admin_object like = {ADMIN_DIRECTORY, .directory.name = bytes_of_text(name)};
    struct admin_directory found = {0};
    int result = directory_name_valid(like.directory.name)
                     ? caller_objects(caller, like, keep_directory, &found)
                     : 0;
    if (result != 0)
        return result;
    if (found.name.len == 0) {
        caller->why = NO_DIRECTORY;
        return -EPROTO; /* as for a call that the node denies */
    }
    *ret_directory = found;
    return 0;
}

struct scope caller_scope(const char *directory)
{
    bool is_default = strcmp(directory, DIRECTORY_DEFAULT) == 0;
    return (struct scope){.directory = bytes_of_text(is_default ? "" : directory)};
}

const char *caller_text(const struct caller *caller, int error)
{
    if (caller->why != nullptr)
        return caller->why;
    return error == -ETIMEDOUT ? "the node does not answer" : target_text(error);
}
