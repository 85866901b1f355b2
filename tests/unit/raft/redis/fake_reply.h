/* Replies of the fake store, for fake_store.c. */
#ifndef ROLLCALL_TESTS_SNAPSHOTS_FAKE_REPLY_H
#define ROLLCALL_TESTS_SNAPSHOTS_FAKE_REPLY_H

#include "raft/base/json.h"
#include "raft/redis/store.h"
#include "tests/unit/raft/redis/fake_db.h"

#include <stdio.h>
#include <stdlib.h>

/* A reply that owns what it points to. */
struct fake_reply {
    struct store_reply reply;
    struct fake_text text;
    struct fake_reply *element;
};

static inline void element_at(const void *elements, size_t i, struct store_reply *ret_reply)
{
    *ret_reply = ((const struct fake_reply *)elements)[i].reply;
}

static inline struct fake_reply text_reply(enum store_reply_kind kind, struct bytes text)
{
    struct fake_reply reply = {.reply = {.kind = kind}, .text = fake_text_of(text)};
    reply.reply.text = fake_text_bytes(&reply.text);
    return reply;
}

static inline struct fake_reply status_reply(const char *text)
{
    return text_reply(STORE_TEXT, bytes_of_text(text));
}

static inline struct fake_reply error_reply(const char *text)
{
    return text_reply(STORE_ERROR, bytes_of_text(text));
}

static inline struct fake_reply integer_reply(int64_t integer)
{
    return (struct fake_reply){.reply = {.kind = STORE_INTEGER, .integer = integer}};
}

static inline struct fake_reply list_reply(size_t count)
{
    struct fake_reply reply = {.element = calloc(count + 1, sizeof(*reply.element))};
    reply.reply = (struct store_reply){
        .kind = STORE_LIST, .count = count, .elements = reply.element, .at = element_at};
    return reply;
}

static inline void free_reply(struct fake_reply *reply)
{
    for (size_t i = 0; reply->element != nullptr && i < reply->reply.count; i++)
        free_reply(&reply->element[i]);
    free(reply->element);
    free(reply->text.at);
}

/* --- commands that read a hash ---------------------------------------------------------------- */

static inline struct fake_reply run_get(struct fake_db *db, struct bytes key, struct bytes field)
{
    struct bytes value;
    if (!fake_db_get(db, key, field, &value))
        return (struct fake_reply){.reply = {.kind = STORE_NIL}};
    return text_reply(STORE_TEXT, value);
}

static inline struct fake_reply run_getall(struct fake_db *db, struct bytes key)
{
    struct fake_hash *hash = fake_db_find(db, key);
    struct fake_reply reply = list_reply(hash != nullptr ? 2 * hash->count : 0);
    for (size_t i = 0, at = 0; hash != nullptr && i < hash->used; i++) {
        if (hash->field[i].name.at == nullptr)
            continue;
        reply.element[at++] = text_reply(STORE_TEXT, fake_text_bytes(&hash->field[i].name));
        reply.element[at++] = text_reply(STORE_TEXT, fake_text_bytes(&hash->field[i].value));
    }
    return reply;
}

/*
 * The cursor counts steps through the places of the hash. Their number is a power of two, so an odd
 * stride visits each once. A call repeats the last place of the call before it.
 */
static inline struct fake_reply run_scan(struct fake_db *db, struct bytes key, struct bytes from,
                                         struct bytes most)
{
    struct fake_hash *hash = fake_db_find(db, key);
    struct reader cursor = reader_of(from), count = reader_of(most);
    size_t step = json_get_u64(&cursor), end = step + json_get_u64(&count), at = 0;
    size_t places = hash != nullptr ? hash->places : 0;
    assert(reader_done(&cursor) && reader_done(&count) && end > step);
    struct fake_reply fields = list_reply(2 * (end - step + 1)), reply = list_reply(2);
    for (step -= step > 0; step < end && step < places; step++) {
        size_t place = (step * 0x9e3779b1u + hash->count) % places;
        if (place >= hash->used || hash->field[place].name.at == nullptr)
            continue;
        fields.element[at++] = text_reply(STORE_TEXT, fake_text_bytes(&hash->field[place].name));
        fields.element[at++] = text_reply(STORE_TEXT, fake_text_bytes(&hash->field[place].value));
    }
    fields.reply.count = at;
    char next[24];
    snprintf(next, sizeof(next), "%zu", end < places ? end : 0);
    reply.element[0] = status_reply(next);
    reply.element[1] = fields;
    return reply;
}

#endif
