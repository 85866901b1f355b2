/*
 * The snapshot store as snapshots.c sees it: something that understands Redis commands. It is a
 * Redis server (redis.h), or in tests a fake that forgets and fails on demand.
 */
#ifndef ROLLCALL_SNAPSHOTS_STORE_H
#define ROLLCALL_SNAPSHOTS_STORE_H

#include "raft/base/bytes.h"

/* Of one command: its name, a key, and 2,048 fields with their values. */
#define STORE_ARGUMENTS_MAX 4098u

enum store_reply_kind { STORE_NIL, STORE_TEXT, STORE_ERROR, STORE_INTEGER, STORE_LIST };

struct store_reply {
    enum store_reply_kind kind;
    struct bytes text; /* TEXT, ERROR */
    int64_t integer;   /* INTEGER */
    size_t count;      /* LIST; see store_reply_at */
    const void *elements;
    void (*at)(const void *elements, size_t i, struct store_reply *ret_reply);
};

/* Element i of a LIST, i < count. */
static inline struct store_reply store_reply_at(const struct store_reply *list, size_t i)
{
    assert(list->kind == STORE_LIST && i < list->count);
    struct store_reply reply;
    list->at(list->elements, i, &reply);
    return reply;
}

/* `reply` is nullptr when the connection ended before it came, and borrowed for the call. */
typedef void store_on_reply(void *context, const struct store_reply *reply);

struct store {
    /*
     * Sends a command; replies come in the order of commands. Without a connection it may call back
     * before it returns.
     */
    void (*command)(struct store *store, size_t count, const struct bytes *arguments,
                    store_on_reply *on_reply, void *context);
    /* Calls back once, after `ms`. One at a time. */
    void (*later)(struct store *store, uint32_t ms, void (*call)(void *context), void *context);
    /*
     * Sends the commands now, instead of at the end of the loop's turn. If the connection breaks,
     * it calls back before it returns. The pointer is nullptr if the store does not buffer
     * commands.
     */
    void (*flush)(struct store *store);
};

#endif
