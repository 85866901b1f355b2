#include "raft/node/redis_reader.h"

#include "raft/base/attr.h"

#include <stdlib.h>
#include <string.h>

#define CHUNK_CELLS 1024u

/* A string takes one cell for its reply, and the following cells for its bytes. */
struct reply_chunk {
    struct reply_chunk *older;
    size_t used, capacity;
    redisReply cells[];
};

struct reply_pool {
    const redisReplyObjectFunctions *defaults;
    redisReplyObjectFunctions functions;
    struct reply_chunk *newest;
};

static redisReply *take_cells(struct reply_pool *pool, size_t count)
{
    struct reply_chunk *chunk = pool->newest;
    if (chunk == nullptr || chunk->capacity - chunk->used < count) {
        size_t capacity = count > CHUNK_CELLS ? count : CHUNK_CELLS;
        chunk = malloc(sizeof(*chunk) + capacity * sizeof(redisReply));
        if (chunk == nullptr)
            return nullptr;
        *chunk = (struct reply_chunk){.older = pool->newest, .capacity = capacity};
        pool->newest = chunk;
    }
    chunk->used += count;
    return &chunk->cells[chunk->used - count];
}

static void empty_pool(struct reply_pool *pool)
{
    while (pool->newest != nullptr) {
        struct reply_chunk *chunk = pool->newest;
        pool->newest = chunk->older;
        free(chunk);
    }
}

static void *create_string(const redisReadTask *task, char *text, size_t len)
{
    struct reply_pool *pool = task->privdata;
    if (task->parent == nullptr || task->type != REDIS_REPLY_STRING)
        return pool->defaults->createString(task, text, len);
    redisReply *reply = take_cells(pool, 2 + len / sizeof(redisReply));
    if (reply == nullptr)
        return nullptr;
    *reply = (redisReply){.type = task->type, .len = len, .str = memcpy(reply + 1, text, len)};
    reply->str[len] = '\0';
    redisReply *list = task->parent->obj;
    list->element[task->idx] = reply;
    return reply;
}

/* Removes the pool's strings from a reply, or freeReplyObject would free them. A reply that was not
 * read to its end has gaps. */
static void detach_strings(redisReply *reply)
{
    for (size_t i = 0; i < reply->elements; i++) {
        if (reply->element[i] == nullptr || reply->element[i]->type == REDIS_REPLY_STRING)
            reply->element[i] = nullptr;
        else
            detach_strings(reply->element[i]);
    }
}

static void free_reply(void *reply)
{
    detach_strings(reply);
    freeReplyObject(reply);
}

redisReader *redis_reader_new(void)
{
    struct reply_pool *pool = malloc(sizeof(*pool));
    redisReader *reader = pool != nullptr ? redisReaderCreate() : nullptr;
    if (reader == nullptr) {
        free(pool);
        return nullptr;
    }
    *pool = (struct reply_pool){.defaults = reader->fn, .functions = *reader->fn};
    pool->functions.createString = create_string;
    pool->functions.freeObject = free_reply;
    reader->fn = &pool->functions;
    reader->privdata = pool;
    return reader;
}

void redis_reader_release(redisReader *reader, redisReply *reply)
{
    free_reply(reply);
    empty_pool(reader->privdata);
}

void redis_reader_free(redisReader *reader)
{
    if (reader == nullptr)
        return;
    struct reply_pool *pool = reader->privdata;
    redisReaderFree(reader);
    empty_pool(pool);
    free(pool);
}
