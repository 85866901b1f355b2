/*
 * One end of a connection: a stream, plain or in TLS (tls.h), a buffer of what comes, and one of
 * what is to be sent. peers.h, join.h, redis.h and workers.h stand on it.
 *
 * Output is gathered as a turn goes on, and sent in one go at its end; the rest follows when the
 * other side takes it. With TLS it is encrypted when it is sent. A channel that has little to send
 * gathers nothing, and uses only channel_say.
 */
#ifndef ROLLCALL_NODE_CHANNEL_H
#define ROLLCALL_NODE_CHANNEL_H

#include "raft/node/peers/tls.h"
#include "raft/sys/frames.h"

#include <uv.h>

struct channel;

/* Errors are libuv's. After channel_close only `closed` is called. */
struct channel_hooks {
    /* The result of channel_connect. With 0 the channel is being read. */
    void (*connected)(struct channel *channel, int status);
    /* Something came, and `in` has more than before; or a handshake went on, and it has not.
     * A frame that the hook takes is valid only during the call. */
    void (*received)(struct channel *channel);
    /* Nothing more comes: an error, UV_EOF, or UV_EPROTO with tls_why. */
    void (*ended)(struct channel *channel, int error);
    /* Nothing more can be sent. nullptr for a channel that gathers nothing. */
    void (*broken)(struct channel *channel, int error);
    /* A flush has sent everything. May be nullptr. */
    void (*sent)(struct channel *channel);
    /* The channel may be opened again, or freed. May be nullptr. */
    void (*closed)(struct channel *channel);
};

struct channel_buffer {
    uint8_t *bytes;
    size_t len, capacity;
};

struct channel {
    union {
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    };
    uv_connect_t connect;
    uv_write_t write;
    struct tls *tls; /* nullptr: plain */
    struct frames in;
    struct channel_buffer gathered, sending;
    const struct channel_hooks *hooks;
    bool paused;
};

/* `type` is UV_TCP or UV_NAMED_PIPE. The memory is borrowed for `in`. */
void channel_open(struct channel *channel, uv_loop_t *loop, uv_handle_type type, void *memory,
                  size_t size, const struct channel_hooks *hooks);
/* Connects over TCP, or to a unix socket. `connected` may be called at once. */
void channel_connect(struct channel *channel, const struct sockaddr *address);
void channel_connect_path(struct channel *channel, const char *path);
/* Begins to read a stream that was accepted. Returns libuv's error. */
[[nodiscard]] int channel_start(struct channel *channel);
/* From now on it speaks TLS; what is in `in` was its beginning. -ENOMEM. Then channel_pump. */
[[nodiscard]] int channel_secure(struct channel *channel, const struct tls_keys *keys,
                                 enum tls_side side);
/* The session goes on with what it has: each hook may be called. */
void channel_pump(struct channel *channel);
/* Nothing more is received until channel_resume; call it in `received` at will. */
void channel_pause(struct channel *channel);
void channel_resume(struct channel *channel);

/* A writer over at least `bytes` of room at the end, put back by channel_put. -ENOMEM. */
[[nodiscard]] int channel_writer(struct channel *channel, size_t bytes, struct writer *ret_out);
void channel_put(struct channel *channel, const struct writer *out);
/* Gathers a copy of these bytes. -ENOMEM. */
[[nodiscard]] int channel_gather(struct channel *channel, struct bytes bytes);
size_t channel_unsent(const struct channel *channel);
/* Sends what was gathered, and what the session has to say, unless a write is under way. */
void channel_flush(struct channel *channel);

/*
 * Sends these few bytes now or never: they fit an empty buffer of the socket. Should they not, the
 * other side does not read: then it is no node, or its end is found by other means.
 */
void channel_say(struct channel *channel, struct bytes said);

/* What is not sent is lost. */
void channel_close(struct channel *channel);
/* Accepts a connection and closes it: left in the backlog, it would stall the listener. */
void channel_turn_away(uv_stream_t *listener);

#endif
