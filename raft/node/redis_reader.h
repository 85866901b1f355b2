/*
 * A hiredis reader that keeps the strings of a list in a pool. By default hiredis calls malloc
 * twice for each string. A load reads millions of them, and would compete for malloc's lock with
 * the thread that builds the state (background_thread.h).
 */
#ifndef ROLLCALL_NODE_REDIS_READER_H
#define ROLLCALL_NODE_REDIS_READER_H

#include <hiredis/hiredis.h>

/* Returns nullptr without memory. Use the result with redisReaderFeed and redisReaderGetReply. */
redisReader *redis_reader_new(void);
/* Frees a reply, in place of freeReplyObject. Call it before you ask for the next reply. */
void redis_reader_release(redisReader *reader, redisReply *reply);
/* `reader` may be nullptr. */
void redis_reader_free(redisReader *reader);

#endif
