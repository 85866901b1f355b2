/*
 * A Redis server: hiredis makes the commands and reads the replies, and this is the only file that
 * knows it. On a unix socket, or over TCP, there with TLS and a user if that is said. Connects, and
 * connects again with back-off whenever the connection is gone.
 */
#ifndef ROLLCALL_NODE_REDIS_H
#define ROLLCALL_NODE_REDIS_H

#include "raft/redis/store.h"

#include <uv.h>

struct redis_server {
    const char *at;            /* the path of its socket, which has a '/'; or HOST:PORT */
    const char *user;          /* "": "default" */
    const char *password_file; /* its first line, read for each connection; "": none is asked for */
    const char *authorities;   /* PEM file; "": no TLS */
};

/* What replaces a URL among the settings, so that no message can quote its password. */
#define REDIS_HIDDEN_URL "redis://***"
#define REDIS_URL_ADVICE                                                                  \
    "give the parts of a URL separately: HOST:PORT or a socket's absolute path in "       \
    "ROLLCALL_REDIS (--redis), the user in ROLLCALL_REDIS_USER (--redis-user), a file "   \
    "with the password in ROLLCALL_REDIS_PASSWORD_FILE (--redis-password-file), and for " \
    "TLS the authority's certificate in ROLLCALL_REDIS_CA (--redis-ca)"

/* Returns true for what hosting services hand out: redis://…, unix:/…, USER:PASSWORD@HOST:PORT or
 * HOST:PORT,password=…. redis_open takes such a server, reports it as down, and never calls it. */
bool redis_is_url(const struct redis_server *server);

/* Why it cannot be used, or may not: the whole directory goes there. `open_network`: only nodes can
 * reach the network. nullptr: it can. */
const char *redis_judge(const struct redis_server *server, bool open_network);

struct redis;

struct redis_hooks {
    /* The server has answered the greeting. */
    void (*connected)(void *context);
    /* Also for each attempt that fails at all addresses of the host. */
    void (*disconnected)(void *context, const char *why);
};

/* The texts are borrowed for the redis's life. nullptr: no memory. */
struct redis *redis_open(uv_loop_t *loop, const struct redis_server *server,
                         const struct redis_hooks *hooks, void *context);
struct store *redis_store(struct redis *redis);
bool redis_connected(const struct redis *redis);
/* Ends the connection and stops trying; every open command is called back. Free after the loop. */
void redis_close(struct redis *redis);
void redis_free(struct redis *redis);

#endif
