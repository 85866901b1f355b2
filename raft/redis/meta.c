/*
 * Reads and writes the meta record, the Redis hash that describes a snapshot. Its numbers are
 * decimal, except for the digest and the checksum. It has these fields:
 *
 *     format cluster cluster_id node index term digest checksum
 *     members      as wire/members.h prints them
 *     rows         the number of all rows, and under the name of each table the number of its rows
 *     TABLE:blocks the number of blocks, for each table that has its rows in blocks (from format 7)
 *     layout       the digest of the blocks' first keys. Two snapshots of the same rows can have
 *                  different blocks, and an incremental save fits only one layout (from format 7)
 *
 * The checksum is the sum of the CRC-32C of "NAME\0VALUE\0" for all other fields, so it can be
 * verified without knowing them. A later version may add tables. While such a table is empty, this
 * version reads the snapshot all the same; a table that the record does not name is empty.
 *
 * The formats 4 and 5 have the numbers of ops->legacy instead of `rows`, the tables and the digest.
 * Their checksum is one CRC over the fields in a fixed order. Format 2 also lacks `cluster_id`, and
 * has `configuration` instead of `members`.
 */
#include "raft/redis/state.h"

#include "raft/base/crc32c.h"
#include "raft/base/loan.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FORMAT_FIRST 2u
/*
 * The cluster format FORMAT_ROWS. Releases before 0.3 apply its log entries wrongly, so a snapshot
 * that they wrote after the cluster reached this format is refused.
 */
#define ENTRIES_WITH_ROWS 4u

/* The fields of the current format, apart from the tables. */
static const char *const fixed_field[] = {"format", "cluster", "cluster_id", "node",   "index",
                                          "term",   "members", "rows",       "digest", "checksum"};

static uint32_t field_crc(uint32_t crc, struct bytes name, struct bytes value)
{
    struct bytes nul = bytes_of("", 1);
    return crc32c(crc32c(crc32c(crc32c(crc, name), nul), value), nul);
}

static struct bytes blocks_name(const struct snapshots *snapshots, struct writer *texts,
                                unsigned table)
{
    const uint8_t *at = texts->at;
    put_text(texts, snapshots->ops.table_name(table));
    put_text(texts, ":blocks");
    return writer_since(texts, at);
}

/* --- writing ---------------------------------------------------------------------------------- */

static struct bytes hex(struct writer *texts, uint64_t value, uint32_t digits)
{
    const uint8_t *at = texts->at;
    put_hex(texts, value, digits);
    return writer_since(texts, at);
}

void snapshots_meta_write(struct snapshots *snapshots, const struct snapshots_meta *meta,
                          store_on_reply *on_reply)
{
    LENT struct writer texts = writer_of(snapshots->scratch, sizeof(snapshots->scratch));
    char cluster_id[CLUSTER_ID_TEXT_BYTES];
    record_cluster_id_print(snapshots->cluster_id, cluster_id);
    members_print(&texts, &meta->members);
    struct bytes members = writer_bytes(&texts), *word = snapshots->word;
    const struct bytes value[ARRAY_LEN(fixed_field) - 1] = {
        snapshots_decimal(&texts, meta->format),
        bytes_of_text(snapshots->cluster),
        bytes_of_text(cluster_id),
        snapshots_decimal(&texts, snapshots->node),
        snapshots_decimal(&texts, meta->summary.index),
        snapshots_decimal(&texts, meta->term.n),
        members,
        snapshots_decimal(&texts, meta->summary.rows),
        hex(&texts, meta->summary.digest, 16),
    };
    size_t count = 2;
    uint32_t checksum = 0;
    for (size_t i = 0; i < ARRAY_LEN(value); i++) {
        word[count++] = bytes_of_text(fixed_field[i]);
        word[count++] = value[i];
    }
    for (unsigned table = 1; table <= snapshots->tables; table++) {
        word[count++] = bytes_of_text(snapshots->ops.table_name(table));
        word[count++] = snapshots_decimal(&texts, meta->number[table]);
        if (snapshots_is_packed(snapshots, meta, table)) {
            word[count++] = blocks_name(snapshots, &texts, table);
            word[count++] = snapshots_decimal(&texts, meta->fields[table]);
        }
    }
    word[count++] = bytes_of_text("layout");
    word[count++] = snapshots_decimal(&texts, meta->layout);
    for (size_t i = 2; i < count; i += 2)
        checksum += field_crc(0, word[i], word[i + 1]);
    word[count++] = bytes_of_text("checksum");
    word[count++] = hex(&texts, checksum, 8);
    word[0] = bytes_of_text("HSET");
    word[1] = snapshots_key(snapshots, KEY_META);
    assert(!texts.bad);
    snapshots_send(snapshots, count, word, on_reply);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* `digits` is the length of a hexadecimal number, or 0 for a decimal one. */
static bool number_field(const struct store_reply *hash, const char *name, uint32_t digits,
                         uint64_t *ret_number)
{
    struct bytes text;
    if (!snapshots_field(hash, name, &text))
        return false;
    if (digits == 0)
        return snapshots_number(text, ret_number);
    struct reader in = reader_of(text);
    *ret_number = get_hex(&in, digits);
    return reader_done(&in);
}

static bool is_whole(const struct store_reply *hash, uint64_t checksum)
{
    uint32_t sum = 0;
    for (size_t i = 0; i + 1 < hash->count; i += 2) {
        struct bytes name = store_reply_at(hash, i).text;
        if (!bytes_equal(name, bytes_of_text("checksum")))
            sum += field_crc(0, name, store_reply_at(hash, i + 1).text);
    }
    return sum == checksum;
}

static bool is_whole_legacy(const struct fsm_legacy_ops *legacy, const struct store_reply *hash,
                            bool first, uint64_t checksum)
{
    const char *name[6 + FSM_LEGACY_NUMBERS + 1] = {
        "format", "cluster", "node", "index", "term", first ? "configuration" : "members"};
    memcpy(name + 6, legacy->number_name, sizeof(legacy->number_name));
    name[ARRAY_LEN(name) - 1] = "cluster_id";
    size_t fields = ARRAY_LEN(name) - first;
    uint32_t crc = 0;
    for (size_t i = 0; i < fields; i++) {
        struct bytes value;
        if (!snapshots_field(hash, name[i], &value))
            return false;
        crc = field_crc(crc, bytes_of_text(name[i]), value);
    }
    return hash->count == 2 * (fields + 1) && crc == checksum;
}

static bool read_owner(const struct snapshots *snapshots, const struct store_reply *hash,
                       struct snapshots_meta *meta)
{
    struct bytes text;
    uint64_t node;
    if (meta->format != FORMAT_FIRST && (!snapshots_field(hash, "cluster_id", &text) ||
                                         record_cluster_id_read(text, &meta->cluster_id) != 0))
        return false;
    return !cluster_id_differ(meta->cluster_id, snapshots->cluster_id) &&
           snapshots_field(hash, "cluster", &text) &&
           bytes_equal(text, bytes_of_text(snapshots->cluster)) &&
           number_field(hash, "node", 0, &node) && node == snapshots->node;
}

/* Returns -EPROTONOSUPPORT for an unknown field, unless it counts the rows of an empty table. */
static int read_tables(const struct snapshots *snapshots, const struct store_reply *hash,
                       struct snapshots_meta *meta)
{
    for (size_t i = 0; i + 1 < hash->count; i += 2) {
        struct bytes name = store_reply_at(hash, i).text, value = store_reply_at(hash, i + 1).text;
        bool known =
            bytes_equal(name, bytes_of_text("layout")) && snapshots_number(value, &meta->layout);
        for (size_t j = 0; j < ARRAY_LEN(fixed_field); j++)
            known |= bytes_equal(name, bytes_of_text(fixed_field[j]));
        for (unsigned table = 1; !known && table <= snapshots->tables; table++) {
            uint8_t buffer[SNAPSHOTS_KEY_BYTES];
            struct writer text = writer_of(buffer, sizeof(buffer));
            bool counts_rows = bytes_equal(name, bytes_of_text(snapshots->ops.table_name(table)));
            bool counts_fields = snapshots_is_packed(snapshots, meta, table)
                                     ? bytes_equal(name, blocks_name(snapshots, &text, table))
                                     : counts_rows;
            if ((counts_rows && !snapshots_number(value, &meta->number[table])) ||
                (counts_fields && !snapshots_number(value, &meta->fields[table])))
                return -EBADMSG;
            known = counts_rows || counts_fields;
        }
        if (!known && !bytes_equal(value, bytes_of_text("0"))) {
            snprintf(meta->why, sizeof(meta->why), "has the unknown table or field \"%.*s\"",
                     FIELD_FOR_PEOPLE(name));
            return -EPROTONOSUPPORT;
        }
    }
    return number_field(hash, "rows", 0, &meta->summary.rows) ? 0 : -EBADMSG;
}

static int refuse(struct snapshots_meta *meta, int error, const char *why)
{
    snprintf(meta->why, sizeof(meta->why), "%s", why);
    return error;
}

static int read_numbers(const struct snapshots *snapshots, const struct store_reply *hash,
                        struct snapshots_meta *meta)
{
    struct bytes text;
    if (!number_field(hash, "index", 0, &meta->summary.index) ||
        !number_field(hash, "term", 0, &meta->term.n) ||
        !number_field(hash, "digest", 16, &meta->summary.digest))
        return -EBADMSG;
    if (meta->format != FORMAT_FIRST &&
        (!snapshots_field(hash, "members", &text) || members_read(text, &meta->members) != 0))
        return -EBADMSG;
    if (meta->format >= SNAPSHOTS_FORMAT_TEXT)
        return read_tables(snapshots, hash, meta);
    assert(snapshots->ops.legacy != nullptr);
    if (meta->members.format >= ENTRIES_WITH_ROWS)
        return refuse(meta, -EBADMSG,
                      "was written by an earlier release after the format had risen");
    for (unsigned i = 0; i < FSM_LEGACY_NUMBERS; i++) {
        const char *name = snapshots->ops.legacy->number_name[i];
        if (!number_field(hash, name, strcmp(name, "digest") == 0 ? 16 : 0, &meta->number[i]))
            return -EBADMSG;
    }
    return 0;
}

int snapshots_meta_read(const struct snapshots *snapshots, const struct store_reply *hash,
                        struct snapshots_meta *meta)
{
    const struct fsm_legacy_ops *legacy = snapshots->ops.legacy;
    *meta = (struct snapshots_meta){.why = "has a field that is missing or cannot be read"};
    if (hash->kind != STORE_LIST || hash->count == 0)
        return -ENOENT;
    (void)number_field(hash, "format", 0, &meta->format);
    bool first = meta->format == FORMAT_FIRST;
    bool old = legacy != nullptr && (first || meta->format == 4 || meta->format == 5);
    /*
     * The checksum guards `index` above all. The log is replayed from that index, so a damaged
     * value could skip entries.
     */
    bool whole = number_field(hash, "checksum", 8, &meta->checksum) &&
                 (old ? is_whole_legacy(legacy, hash, first, meta->checksum)
                      : is_whole(hash, meta->checksum));
    if (whole && !read_owner(snapshots, hash, meta))
        return refuse(meta, -EXDEV,
                      "is of another node or cluster (its cluster, cluster_id or node differ)");
    if (!old && (meta->format < SNAPSHOTS_FORMAT_TEXT || meta->format > SNAPSHOTS_FORMAT_DENSE))
        return refuse(meta, meta->format > SNAPSHOTS_FORMAT_DENSE ? -EPROTONOSUPPORT : -EBADMSG,
                      "has a format that this version does not know");
    if (!whole)
        return refuse(meta, -EBADMSG, "was changed or is damaged: its checksum differs");
    return read_numbers(snapshots, hash, meta);
}

bool snapshots_meta_is_of_base(const struct snapshots *snapshots, const struct store_reply *hash)
{
    const struct snapshots_meta *held = &snapshots->held;
    struct snapshots_meta meta;
    return snapshots_meta_read(snapshots, hash, &meta) == 0 && meta.format == held->format &&
           meta.layout == held->layout && meta.summary.index == held->summary.index &&
           meta.summary.digest == held->summary.digest;
}

void snapshots_lose_to(struct snapshots *snapshots, const struct store_reply *hash)
{
    struct snapshots_meta meta;
    int result = snapshots_meta_read(snapshots, hash, &meta);
    char other[48];
    snprintf(other, sizeof(other), "that of entry %" PRIu64, meta.summary.index);
    snapshots_lose(snapshots, "Redis holds %s instead of the snapshot of entry %" PRIu64,
                   result == 0         ? other
                   : result == -ENOENT ? "nothing"
                                       : "one that was changed",
                   snapshots->held.summary.index);
}
