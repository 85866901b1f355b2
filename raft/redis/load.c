/* Loading: meta and sizes, then HSCAN of one hash after another, then the sums are compared. */
#include "raft/redis/state.h"

#include "raft/base/loan.h"

#include <errno.h>
#include <inttypes.h>

/* The COUNT of HSCAN. It adapts between these, so that a reply has about SNAPSHOTS_BATCH_BYTES. */
#define SCAN_ROWS_MIN 4u
#define SCAN_ROWS_MAX 2048u

#define NEWER         ": the snapshot was written by a newer version of Rollcall; run that version"

static void tell_loaded(struct snapshots *snapshots, enum snapshots_found found)
{
    snapshots->phase = SNAPSHOTS_IDLE;
    snapshots->hooks->loaded(snapshots->context, found, snapshots->text);
}

/*
 * What was read does not fit together. A load is many commands: if meta is another now, somebody
 * changed the snapshot between two of them, and nothing is known of the one that is there.
 */
static void on_meta_again(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    struct snapshots_meta meta;
    snapshots->failed = false; /* The text stays, unless there is a new failure. */
    if (snapshots_take_kind(snapshots, reply, STORE_LIST) &&
        (snapshots_meta_read(snapshots, reply, &meta) != 0 ||
         meta.checksum != snapshots->load.meta.checksum))
        snapshots_fail(snapshots, "the snapshot changed while it was read; it is read again");
    tell_loaded(snapshots, snapshots->away     ? SNAPSHOTS_AWAY
                           : snapshots->failed ? SNAPSHOTS_REFUSED
                                               : SNAPSHOTS_DAMAGED);
}

static void end_load(struct snapshots *snapshots)
{
    struct snapshots_load *load = &snapshots->load;
    if (!snapshots->failed) {
        snapshots_forget_base(snapshots); /* A restore loads again after a save that failed. */
        if (load->meta.format >= SNAPSHOTS_FORMAT_TEXT)
            snapshots->base = snapshots->ops.pin(load->fsm).rows;
        snapshots->held = load->meta;
        snapshots->firsts = map_pin(&load->firsts);
        snapshots->base_durable = true;
    }
    snapshots_close_load(snapshots);
    if (!snapshots->failed) {
        tell_loaded(snapshots, SNAPSHOTS_LOADED);
    } else if (snapshots->away || snapshots->refused) {
        tell_loaded(snapshots, snapshots->away ? SNAPSHOTS_AWAY : SNAPSHOTS_REFUSED);
    } else if (load->newer || load->key == KEY_META) {
        tell_loaded(snapshots, load->newer ? SNAPSHOTS_NEWER : SNAPSHOTS_DAMAGED);
    } else {
        snapshots_ask_meta(snapshots, on_meta_again);
    }
}

/* --- rows ------------------------------------------------------------------------------------- */

/* The digest of the rows would not show that two blocks hold the same row. */
static bool has_expected_blocks(const struct snapshots *snapshots)
{
    const struct snapshots_load *load = &snapshots->load;
    for (unsigned table = 1; table <= snapshots->tables; table++)
        if (snapshots_is_packed(snapshots, &load->meta, table) &&
            load->packed[table] != load->meta.number[table])
            return false;
    return load->firsts.digest == load->meta.layout;
}

static void compare_with_meta(struct snapshots *snapshots)
{
    struct snapshots_load *load = &snapshots->load;
    struct writer why = writer_of(load->meta.why, sizeof(load->meta.why));
    int result = load->legacy != nullptr ? snapshots->ops.legacy->end(load->legacy, &why)
                                         : snapshots->ops.loaded(load->fsm, &load->meta.summary);
    if (writer_len(&why) == 0)
        put_text(&why, "their digest or counts differ");
    if (result != 0 || !has_expected_blocks(snapshots))
        snapshots_fail(snapshots, "the content of the tables does not match %s: %.*s",
                       snapshots->key[KEY_META], (int)writer_len(&why), load->meta.why);
}

static int load_block(struct snapshots *snapshots, struct bytes field, struct bytes value)
{
    struct snapshots_load *load = &snapshots->load;
    struct block_reader block;
    struct map_row row;
    bool is_new = false; /* HSCAN may repeat a field. */
    if (!block_open(&block, value))
        return -EBADMSG;
    for (bool is_first = true; block_next(&block, &row); is_first = false) {
        int result =
            row.key.at[0] == load->key ? snapshots->ops.load_packed(load->fsm, row) : -EBADMSG;
        if (result != 0)
            return result;
        if (is_first) {
            LENT struct writer texts = writer_of(snapshots->scratch, sizeof(snapshots->scratch));
            if (!bytes_equal(field, snapshots_row_field(snapshots, &texts, row)))
                return -EBADMSG;
            is_new = map_put(&load->firsts, row.key, (struct bytes){0});
        }
        load->packed[load->key] += is_new;
    }
    return block.in.bad ? -EBADMSG : 0;
}

static void load_row(struct snapshots *snapshots, struct bytes field, struct bytes value)
{
    struct snapshots_load *load = &snapshots->load;
    struct writer why = writer_of(load->meta.why, sizeof(load->meta.why));
    bool is_block = snapshots_is_packed(snapshots, &load->meta, load->key);
    int result = load->legacy != nullptr
                     ? snapshots->ops.legacy->text(load->legacy, load->key - snapshots->tables - 1,
                                                   field, value, &why)
                 : is_block ? load_block(snapshots, field, value)
                            : snapshots->ops.load_text(load->fsm, load->key, field, value);
    if (result == 0)
        return;
    load->newer = result == -EPROTONOSUPPORT;
    if (writer_len(&why) == 0)
        put_text(&why, load->newer ? "it has something unknown"
                       : is_block  ? "the block is damaged"
                                   : "it is not a valid row");
    snapshots_fail(snapshots, "%s field %.*s: %.*s%s", snapshots->key[load->key],
                   FIELD_FOR_PEOPLE(field), (int)writer_len(&why), load->meta.why,
                   load->newer ? NEWER : "");
}

static store_on_reply on_rows, on_next_slice;

static void ask_rows(struct snapshots *snapshots, uint64_t cursor)
{
    LENT struct writer texts = writer_of(snapshots->scratch, sizeof(snapshots->scratch));
    struct bytes words[] = {bytes_of_text("HSCAN"), snapshots_key(snapshots, snapshots->load.key),
                            snapshots_decimal(&texts, cursor), bytes_of_text("COUNT"),
                            snapshots_decimal(&texts, snapshots->load.scan_rows)};
    snapshots_send(snapshots, ARRAY_LEN(words), words, on_rows);
}

static void adapt_scan_rows(struct snapshots_load *load, const struct store_reply *rows)
{
    uint64_t bytes = 0;
    for (size_t i = 1; i < rows->count; i += 2)
        bytes += store_reply_at(rows, i).text.len;
    if (bytes > SNAPSHOTS_BATCH_BYTES && load->scan_rows > SCAN_ROWS_MIN)
        load->scan_rows /= 2;
    else if (bytes < SNAPSHOTS_BATCH_BYTES / 2 && load->scan_rows < SCAN_ROWS_MAX)
        load->scan_rows *= 2;
}

/* Loads the rows of a reply to HSCAN. It first asks for the table's next rows, so that Redis
 * collects them meanwhile. */
static void load_rows(struct snapshots *snapshots, const struct store_reply *reply)
{
    uint64_t cursor = 0;
    if (reply->count != 2 || store_reply_at(reply, 1).kind != STORE_LIST ||
        !snapshots_number(store_reply_at(reply, 0).text, &cursor)) {
        snapshots_refuse(snapshots, reply);
        return;
    }
    struct store_reply rows = store_reply_at(reply, 1);
    if (cursor != 0) {
        adapt_scan_rows(&snapshots->load, &rows);
        ask_rows(snapshots, cursor);
        if (snapshots->store->flush != nullptr)
            snapshots->store->flush(snapshots->store);
    }
    for (size_t i = 0; !snapshots->failed && i + 1 < rows.count; i += 2)
        load_row(snapshots, store_reply_at(&rows, i).text, store_reply_at(&rows, i + 1).text);
}

/* Indexing millions of rows takes minutes, and systemd kills a node whose loop stands still. So
 * each slice has a turn of its own, which the reply to any command brings. */
static void finish_rows(struct snapshots *snapshots)
{
    if (!snapshots->failed && snapshots->ops.load_slice != nullptr &&
        snapshots->ops.load_slice(snapshots->load.fsm)) {
        struct bytes words[] = {bytes_of_text("HLEN"), snapshots_key(snapshots, KEY_META)};
        snapshots_send(snapshots, ARRAY_LEN(words), words, on_next_slice);
        return;
    }
    if (!snapshots->failed)
        compare_with_meta(snapshots);
    end_load(snapshots);
}

static void on_next_slice(void *context, const struct store_reply *reply)
{
    (void)snapshots_take(context, reply);
    finish_rows(context);
}

static void on_rows(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    struct snapshots_load *load = &snapshots->load;
    unsigned last = load->legacy != nullptr ? snapshots->hashes : snapshots->tables;
    if (snapshots_take_kind(snapshots, reply, STORE_LIST)) {
        assert(!load->in_reply);
        load->in_reply = true;
        load_rows(snapshots, reply);
        load->in_reply = false;
    }
    /* A load ends once, and only when no reply is outstanding, even if it has failed. If the
     * connection breaks in load_rows, this function is called from there, and the outer call ends
     * the load. */
    if (load->in_reply || snapshots->open > 0)
        return;
    if (!snapshots->failed && load->key < last) {
        load->key++;
        load->scan_rows = SCAN_ROWS_MIN; /* The rows of this table may be larger. */
        ask_rows(snapshots, 0);
        return;
    }
    finish_rows(snapshots);
}

/* --- meta and sizes --------------------------------------------------------------------------- */

/* The digest would differ, too, but it does not tell in which table. */
static void on_size(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    unsigned table = ++snapshots->sizes_had;
    uint64_t wanted = snapshots->load.meta.fields[table];
    if (snapshots_take_kind(snapshots, reply, STORE_INTEGER) && (uint64_t)reply->integer != wanted)
        snapshots_fail(snapshots, "%s has %" PRId64 " fields, but should have %" PRIu64,
                       snapshots->key[table], reply->integer, wanted);
}

static void read_meta(struct snapshots *snapshots, const struct store_reply *reply)
{
    struct snapshots_load *load = &snapshots->load;
    struct snapshots_meta *meta = &load->meta;
    int result = snapshots_meta_read(snapshots, reply, meta);
    load->newer = result == -EPROTONOSUPPORT;
    if (result != 0) {
        snapshots_fail(snapshots, "%s %s%s", snapshots->key[KEY_META], meta->why,
                       load->newer ? NEWER : "");
    } else if (meta->format < SNAPSHOTS_FORMAT_TEXT) {
        load->legacy = snapshots->ops.legacy->begin(load->fsm, (uint32_t)meta->format,
                                                    meta->summary.index, meta->number);
        if (load->legacy == nullptr)
            snapshots_fail(snapshots, "%s has impossible numbers", snapshots->key[KEY_META]);
    }
}

static void on_meta(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    struct snapshots_load *load = &snapshots->load;
    bool here = snapshots_take_kind(snapshots, reply, STORE_LIST);
    if (here && reply->count == 0) {
        snapshots->text[0] = '\0';
        tell_loaded(snapshots, SNAPSHOTS_NONE);
        return;
    }
    if (here)
        read_meta(snapshots, reply);
    if (snapshots->failed) {
        end_load(snapshots);
        return;
    }
    load->key = load->legacy != nullptr ? snapshots->tables + 1 : 1;
    if (load->legacy == nullptr)
        snapshots_ask_sizes(snapshots, 0, on_size);
    ask_rows(snapshots, 0);
}

void snapshots_load(struct snapshots *snapshots, struct fsm *fsm)
{
    assert(snapshots->phase == SNAPSHOTS_IDLE && snapshots->open == 0);
    snapshots->phase = SNAPSHOTS_READING;
    snapshots->failed = snapshots->away = snapshots->refused = false;
    snapshots->load = (struct snapshots_load){.fsm = fsm, .scan_rows = SCAN_ROWS_MIN};
    snapshots_ask_meta(snapshots, on_meta);
}

struct raft_cluster_id snapshots_loaded_cluster_id(const struct snapshots *snapshots)
{
    return snapshots->load.meta.cluster_id;
}

raft_term snapshots_loaded_term(const struct snapshots *snapshots)
{
    return snapshots->load.meta.term;
}

const struct members *snapshots_loaded_members(const struct snapshots *snapshots)
{
    return &snapshots->load.meta.members;
}
