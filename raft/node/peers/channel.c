#include "raft/node/peers/channel.h"

#include "raft/base/loan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define BUFFER_BYTES_MIN 65536u
#define ENCRYPT_BYTES    262144u

/* What is read at a time before it is decrypted. One for all: libuv fills it and calls on_read at
 * once, on the one thread that its loop has. */
#define ENCRYPTED_BYTES 65536u
static uint8_t encrypted[ENCRYPTED_BYTES];

static struct channel *channel_of(void *handle)
{
    return CONTAINER_OF((uv_stream_t *)handle, struct channel, stream);
}

static bool is_over(const struct channel *channel)
{
    return uv_is_closing((const uv_handle_t *)&channel->stream) != 0;
}

/* --- receiving -------------------------------------------------------------------------------- */

static void deliver(struct channel *channel)
{
    channel->hooks->received(channel);
    frames_release(&channel->in);
}

/* Until it pauses: what is in the session stays there meanwhile. */
void channel_pump(struct channel *channel)
{
    int64_t len = 1;
    while (len > 0 && !channel->paused && !is_over(channel)) {
        size_t room;
        uint8_t *at = frames_room(&channel->in, &room);
        len = tls_read(channel->tls, at, room);
        if (len > 0)
            frames_add(&channel->in, (size_t)len);
        if (len >= 0)
            deliver(channel);
    }
    if (is_over(channel))
        return;
    bool speaks = tls_output(channel->tls).len > 0; /* a handshake, or an alert */
    if (speaks && channel->hooks->broken != nullptr)
        channel_flush(channel);
    else if (speaks)
        channel_say(channel, (struct bytes){.len = 0});
    if (len < 0 && !is_over(channel))
        channel->hooks->ended(channel, len == -ECONNRESET        ? UV_EOF
                                       : len == -EPROTONOSUPPORT ? UV_EPROTONOSUPPORT
                                                                 : UV_EPROTO);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buffer)
{
    struct channel *channel = channel_of(handle);
    size_t room = sizeof(encrypted);
    uint8_t *at = encrypted;
    (void)suggested;
    if (channel->tls == nullptr)
        at = frames_room(&channel->in, &room);
    *ret_buffer = uv_buf_init((char *)at, (unsigned)room);
}

static void on_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
    struct channel *channel = channel_of(stream);
    if (len == 0)
        return;
    if (len < 0) {
        channel->hooks->ended(channel, (int)len);
    } else if (channel->tls == nullptr) {
        frames_add(&channel->in, (size_t)len);
        deliver(channel);
    } else if (tls_put(channel->tls, bytes_of(buffer->base, (size_t)len)) == 0) {
        loan_end(buffer->base, (size_t)len);
        channel_pump(channel);
    } else {
        channel->hooks->ended(channel, UV_ENOMEM);
    }
}

int channel_start(struct channel *channel)
{
    return uv_read_start(&channel->stream, on_alloc, on_read);
}

int channel_secure(struct channel *channel, const struct tls_keys *keys, enum tls_side side)
{
    struct frames *in = &channel->in;
    struct bytes came = bytes_of(in->memory + in->begin, frames_left(in));
    channel->tls = tls_new(keys, side);
    if (channel->tls == nullptr || tls_put(channel->tls, came) != 0)
        return -ENOMEM;
    frames_clear(in);
    return 0;
}

void channel_pause(struct channel *channel)
{
    channel->paused = true;
    (void)uv_read_stop(&channel->stream);
}

void channel_resume(struct channel *channel)
{
    channel->paused = false;
    if (channel->tls != nullptr)
        channel_pump(channel);
    if (channel->paused || is_over(channel))
        return;
    int result = channel_start(channel);
    if (result != 0)
        channel->hooks->ended(channel, result);
}

/* --- sending ---------------------------------------------------------------------------------- */

static int make_room(struct channel_buffer *buffer, size_t bytes)
{
    size_t capacity = buffer->capacity > 0 ? buffer->capacity : BUFFER_BYTES_MIN;
    if (buffer->capacity - buffer->len >= bytes)
        return 0;
    while (capacity - buffer->len < bytes)
        capacity *= 2;
    uint8_t *grown = realloc(buffer->bytes, capacity);
    if (grown == nullptr)
        return -ENOMEM;
    buffer->bytes = grown;
    buffer->capacity = capacity;
    return 0;
}

static void clear(struct channel_buffer *buffer)
{
    loan_end(buffer->bytes, buffer->len);
    buffer->len = 0;
}

static int append(struct channel_buffer *buffer, struct bytes bytes)
{
    if (make_room(buffer, bytes.len) != 0)
        return -ENOMEM;
    if (bytes.len > 0)
        memcpy(buffer->bytes + buffer->len, bytes.at, bytes.len);
    buffer->len += bytes.len;
    return 0;
}

int channel_writer(struct channel *channel, size_t bytes, struct writer *ret_out)
{
    struct channel_buffer *buffer = &channel->gathered;
    if (make_room(buffer, bytes) != 0)
        return -ENOMEM;
    *ret_out = writer_of(buffer->bytes + buffer->len, buffer->capacity - buffer->len);
    return 0;
}

void channel_put(struct channel *channel, const struct writer *out)
{
    assert(!out->bad);
    channel->gathered.len += writer_len(out);
}

int channel_gather(struct channel *channel, struct bytes bytes)
{
    return append(&channel->gathered, bytes);
}

size_t channel_unsent(const struct channel *channel)
{
    return channel->gathered.len + channel->sending.len;
}

static void on_written(uv_write_t *write, int status)
{
    struct channel *channel = CONTAINER_OF(write, struct channel, write);
    clear(&channel->sending);
    if (is_over(channel))
        return; /* its owner knows */
    if (status == 0)
        channel_flush(channel);
    else
        channel->hooks->broken(channel, status);
}

/* A piece at a time, so that the session holds little. */
static int encrypt(struct channel *channel)
{
    struct channel_buffer *plain = &channel->gathered, *sealed = &channel->sending;
    size_t at = 0;
    do {
        size_t len = plain->len - at < ENCRYPT_BYTES ? plain->len - at : ENCRYPT_BYTES;
        if (tls_write(channel->tls, bytes_of(plain->bytes + at, len)) != 0)
            return UV_EPROTO;
        if (append(sealed, tls_output(channel->tls)) != 0)
            return UV_ENOMEM;
        tls_sent(channel->tls);
        at += len;
    } while (at < plain->len);
    clear(plain);
    return 0;
}

/* What was gathered is what is sent next. */
static int prepare(struct channel *channel)
{
    if (channel->tls != nullptr)
        return encrypt(channel);
    struct channel_buffer empty = channel->sending;
    channel->sending = channel->gathered;
    channel->gathered = empty;
    return 0;
}

void channel_flush(struct channel *channel)
{
    struct channel_buffer *sending = &channel->sending;
    if (sending->len > 0)
        return;
    int result = prepare(channel);
    if (result != 0) {
        channel->hooks->broken(channel, result);
        return;
    }
    uv_buf_t buffer = uv_buf_init((char *)sending->bytes, (unsigned)sending->len);
    int sent = sending->len > 0 ? uv_try_write(&channel->stream, &buffer, 1) : 0;
    if (sent == (int)sending->len) {
        clear(sending);
        if (channel->hooks->sent != nullptr)
            channel->hooks->sent(channel);
        return;
    }
    if (sent > 0) {
        buffer.base += sent;
        buffer.len -= (size_t)sent;
    }
    result = sent < 0 && sent != UV_EAGAIN
                 ? sent
                 : uv_write(&channel->write, &channel->stream, &buffer, 1, on_written);
    if (result != 0) {
        clear(sending);
        channel->hooks->broken(channel, result);
    }
}

void channel_say(struct channel *channel, struct bytes said)
{
    if (channel->tls != nullptr) {
        if (tls_write(channel->tls, said) != 0)
            return; /* it ends when it is read from */
        said = tls_output(channel->tls);
    }
    uv_buf_t buffer = uv_buf_init((char *)(uintptr_t)said.at, (unsigned)said.len);
    if (said.len > 0)
        (void)uv_try_write(&channel->stream, &buffer, 1);
    if (channel->tls != nullptr)
        tls_sent(channel->tls);
}

/* --- opening and closing ---------------------------------------------------------------------- */

void channel_open(struct channel *channel, uv_loop_t *loop, uv_handle_type type, void *memory,
                  size_t size, const struct channel_hooks *hooks)
{
    *channel = (struct channel){.in = {.memory = memory, .size = size}, .hooks = hooks};
    if ((type == UV_TCP ? uv_tcp_init(loop, &channel->tcp)
                        : uv_pipe_init(loop, &channel->pipe, 0)) != 0)
        UNREACHABLE();
}

static void on_connected(uv_connect_t *connect, int status)
{
    struct channel *channel = CONTAINER_OF(connect, struct channel, connect);
    if (!is_over(channel))
        channel->hooks->connected(channel, status == 0 ? channel_start(channel) : status);
}

void channel_connect(struct channel *channel, const struct sockaddr *address)
{
    int status = uv_tcp_connect(&channel->connect, &channel->tcp, address, on_connected);
    if (status != 0)
        on_connected(&channel->connect, status);
}

void channel_connect_path(struct channel *channel, const char *path)
{
    uv_pipe_connect(&channel->connect, &channel->pipe, path, on_connected);
}

static void on_closed(uv_handle_t *handle)
{
    struct channel *channel = channel_of(handle);
    tls_free(channel->tls);
    free(channel->gathered.bytes);
    free(channel->sending.bytes);
    channel->tls = nullptr;
    channel->gathered = channel->sending = (struct channel_buffer){.len = 0};
    if (channel->hooks->closed != nullptr)
        channel->hooks->closed(channel);
}

void channel_close(struct channel *channel)
{
    uv_close((uv_handle_t *)&channel->stream, on_closed);
}

static void on_turned_away(struct channel *channel)
{
    free(channel);
}

void channel_turn_away(uv_stream_t *listener)
{
    static const struct channel_hooks hooks = {.closed = on_turned_away};
    struct channel *channel = malloc(sizeof(*channel));
    if (channel == nullptr)
        return;
    channel_open(channel, listener->loop, listener->type, nullptr, 0, &hooks);
    (void)uv_accept(listener, &channel->stream);
    channel_close(channel);
}
