#include "raft/node/redis_reader.h"

#include "tests/unit/raft/core/support.h"

#include <stdio.h>
#include <string.h>

static const char nested[] =
    "*3\r\n$1\r\n7\r\n*4\r\n$0\r\n\r\n$-1\r\n:5\r\n$2\r\nab\r\n-ERR no\r\n";

static redisReply *feed(redisReader *reader, const char *text, size_t len)
{
    void *reply;
    must(redisReaderFeed(reader, text, len) == REDIS_OK);
    must(redisReaderGetReply(reader, &reply) == REDIS_OK);
    return reply;
}

Test(redis_reader, reads_a_nested_reply_that_is_split_anywhere)
{
    redisReader *reader = redis_reader_new();
    for (size_t cut = 1; cut < strlen(nested); cut++) {
        must(feed(reader, nested, cut) == nullptr);
        redisReply *reply = feed(reader, nested + cut, strlen(nested + cut));
        redisReply **inner = reply->element[1]->element;
        must(strcmp(reply->element[0]->str, "7") == 0 && strcmp(inner[3]->str, "ab") == 0);
        must(inner[0]->len == 0 && inner[1]->type == REDIS_REPLY_NIL && inner[2]->integer == 5);
        must(reply->element[2]->type == REDIS_REPLY_ERROR);
        redis_reader_release(reader, reply);
    }
    redis_reader_free(reader);
}

Test(redis_reader, frees_a_reply_that_is_cut_off_or_ends_in_garbage)
{
    for (int garbage = 0; garbage < 2; garbage++) {
        void *reply;
        redisReader *reader = redis_reader_new();
        must(feed(reader, nested, strchr(nested, ':') - nested) == nullptr);
        must(redisReaderFeed(reader, "?", garbage) == REDIS_OK);
        must(redisReaderGetReply(reader, &reply) == (garbage ? REDIS_ERR : REDIS_OK));
        redis_reader_free(reader);
    }
}

Test(redis_reader, keeps_strings_of_every_length_apart)
{
    static char text[200000];
    redisReader *reader = redis_reader_new();
    redisReply *reply = feed(reader, "*400\r\n", 6);
    for (int i = 0; i < 400; i++)
        reply =
            feed(reader, text, snprintf(text, sizeof(text), "$%d\r\n%*s\r\n", i * i, i * i, ""));
    for (size_t i = 0; i < 400; i++)
        must(reply->element[i]->len == i * i && strspn(reply->element[i]->str, " ") == i * i);
    redis_reader_release(reader, reply);
    redis_reader_free(reader);
}
