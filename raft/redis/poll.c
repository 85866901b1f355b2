/*
 * Polls Redis to detect that the snapshot was emptied, rolled back or changed by hand. The node
 * must notice this while the state is still in memory, so that it can save the state again.
 *
 * Each poll asks for the meta record, the sizes of the hashes and a few rows, which it compares
 * byte by byte. The next poll asks for the following rows, and after the last row for the first.
 */
#include "raft/redis/state.h"

#include "raft/base/loan.h"

#include <inttypes.h>

/* A poll ends with the field that reaches so many rows. */
#define POLL_ROWS 256u

/* At the head of each reply's callback: false when there is nothing to compare. */
static bool take(struct snapshots *snapshots, const struct store_reply *reply)
{
    struct snapshots_poll *poll = &snapshots->poll;
    assert(poll->open > 0);
    poll->open--;
    bool is_error =
        reply != nullptr && reply->kind == STORE_ERROR && !snapshots_is_wrong_type(reply);
    if (reply == nullptr || is_error || snapshots->phase != SNAPSHOTS_IDLE ||
        !snapshots->base_durable)
        poll->bad = true; /* A save that has begun meanwhile makes its own checks. */
    return !poll->bad;
}

static void send(struct snapshots *snapshots, size_t count, const struct bytes *words,
                 store_on_reply *on_reply)
{
    snapshots->poll.open++;
    snapshots->store->command(snapshots->store, count, words, on_reply, snapshots);
}

/* --- meta and sizes --------------------------------------------------------------------------- */

static void on_meta(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    if (take(snapshots, reply) && !snapshots_meta_is_of_base(snapshots, reply))
        snapshots_lose_to(snapshots, reply);
}

static void on_size(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    unsigned table = ++snapshots->poll.sizes_had;
    uint64_t wanted = snapshots->held.fields[table];
    if (take(snapshots, reply) &&
        (reply->kind != STORE_INTEGER || (uint64_t)reply->integer != wanted))
        snapshots_lose(snapshots, "%s has %" PRId64 " fields, but %" PRIu64 " were saved",
                       snapshots->key[table], reply->integer, wanted);
}

/* --- rows ------------------------------------------------------------------------------------- */

/* A field of the base: one row, or a block. */
struct poll_field {
    unsigned table;
    struct map_range rows;
    struct bytes name, value;
};

/* Encodes the field that holds the row of this rank. */
static struct poll_field field_at(const struct snapshots *snapshots, struct writer *texts,
                                  uint64_t rank)
{
    struct map_cursor cursor;
    struct block_span span;
    struct map_row row;
    struct poll_field field = {.rows = {rank, rank + 1}};
    map_seek(&cursor, &snapshots->base, field.rows);
    bool found = map_next(&cursor, &row);
    assert(found);
    field.table = row.key.at[0];
    if (snapshots_is_packed(snapshots, &snapshots->held, field.table)) {
        const uint8_t *at = texts->at;
        block_find(&snapshots->firsts, row.key, &span);
        assert(span.exists);
        row.key = span.first;
        field.rows = block_ranks(&span, &snapshots->base);
        (void)block_put(texts, &snapshots->base, field.rows);
        field.value = writer_since(texts, at);
    } else {
        field.value = snapshots_row_value(snapshots, texts, row);
    }
    field.name = snapshots_row_field(snapshots, texts, row);
    return field;
}

/* Compares the next fields that were asked for. One reply has those of one table. */
static void on_rows(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    struct map_range *asked = &snapshots->poll.asked;
    if (!take(snapshots, reply) || reply->kind != STORE_LIST)
        return;
    for (size_t i = 0; i < reply->count && asked->first < asked->end; i++) {
        LENT struct writer texts = writer_of(snapshots->scratch, sizeof(snapshots->scratch));
        struct store_reply value = store_reply_at(reply, i);
        struct poll_field field = field_at(snapshots, &texts, asked->first);
        asked->first = field.rows.end;
        if (value.kind == STORE_TEXT && bytes_equal(value.text, field.value))
            continue;
        snapshots_lose(snapshots, "%s field %.*s differs from what was saved",
                       snapshots->key[field.table], FIELD_FOR_PEOPLE(field.name));
        return;
    }
}

static void ask_fields(struct snapshots *snapshots, unsigned table, size_t words)
{
    snapshots->word[0] = bytes_of_text("HMGET");
    snapshots->word[1] = snapshots_key(snapshots, table);
    if (words > 2 && !snapshots->poll.bad)
        send(snapshots, words, snapshots->word, on_rows);
}

/* Asks for the fields after those of the last poll, with one HMGET for each table. */
static void ask_rows(struct snapshots *snapshots)
{
    struct map_range *asked = &snapshots->poll.asked;
    LENT struct writer texts = writer_of(snapshots->scratch, sizeof(snapshots->scratch));
    unsigned table = 0;
    size_t words = 2;
    asked->first = asked->end = asked->end < snapshots->base.count ? asked->end : 0;
    while (asked->end < snapshots->base.count && asked->end - asked->first < POLL_ROWS &&
           writer_len(&texts) < SNAPSHOTS_BATCH_BYTES) {
        struct poll_field field = field_at(snapshots, &texts, asked->end);
        if (field.table != table) {
            ask_fields(snapshots, table, words);
            table = field.table;
            words = 2;
        }
        snapshots->word[words++] = field.name;
        asked->end = field.rows.end;
    }
    ask_fields(snapshots, table, words);
}

void snapshots_poll(struct snapshots *snapshots)
{
    struct snapshots_poll *poll = &snapshots->poll;
    if (snapshots->phase != SNAPSHOTS_IDLE || !snapshots->base_durable || poll->open > 0)
        return;
    poll->bad = false;
    poll->sizes_had = 0;
    struct bytes meta[] = {bytes_of_text("HGETALL"), snapshots_key(snapshots, KEY_META)};
    send(snapshots, ARRAY_LEN(meta), meta, on_meta);
    if (snapshots->held.format < SNAPSHOTS_FORMAT_TEXT)
        return;
    for (unsigned table = 1; table <= snapshots->tables; table++) {
        struct bytes size[] = {bytes_of_text("HLEN"), snapshots_key(snapshots, table)};
        send(snapshots, ARRAY_LEN(size), size, on_size);
    }
    ask_rows(snapshots);
}
