/*
 * A backup file: the whole replicated state as of one log entry, to be kept anywhere and restored
 * into any new cluster. A row of blocks, each a header of 32 bytes and its payload, without gaps:
 *
 *     offset  size
 *          0     4  CRC-32C of header bytes 4 … 31
 *          4     4  magic "RBAK"
 *          8     1  type (enum backup_type)
 *          9     1  0
 *         10     2  version of this format: 6, or 7 for a file of changes
 *         12     4  length of the payload
 *         16     8  number of the block, counting from 0
 *         24     4  CRC-32C field of the block before (0 before the first): the chain
 *         28     4  CRC-32C of the payload
 *
 * First comes one HEAD, which says what the file holds; then ROWS, each with whole packed rows in
 * the order of their keys (map/fsm.h); last one END, after which nothing comes.
 *
 * A file of changes has only the rows that differ from an earlier full backup, its base. Its HEAD
 * describes the whole later state, and is followed in the same block by the base's index, as a u64.
 * Its ROWS have the new and the changed rows. A removed row has an empty value, and the bit
 * BACKUP_REMOVED in the first byte of its key.
 *
 * The formats 2 and 4 are only read, by the machine's legacy functions. Their ROWS hold items, and
 * OLD_ANSWERS follow them. Their HEAD ends in nine numbers, of which the last is the digest. In
 * format 2 it has no members.
 *
 * Every byte is under a checksum, every block chained to the one before, and END says how many
 * there were: a bit that flipped, a block that is missing, doubled or moved, a file that was cut or
 * grew are all noticed, with the offset. What was loaded has the digest that HEAD says, or it is
 * not taken.
 */
#ifndef ROLLCALL_WIRE_BACKUP_H
#define ROLLCALL_WIRE_BACKUP_H

#include "raft/map/fsm.h"
#include "raft/wire/members.h"

#define BACKUP_HEADER_BYTES  32u
#define BACKUP_VERSION       6u
#define BACKUP_CHANGES       7u
#define BACKUP_VERSIONS_READ "2, 4, 6 and 7"
#define BACKUP_REMOVED       0x80u
static_assert(FSM_TABLES_MAX <= BACKUP_REMOVED, "no table's number has this bit");
/* What claims a longer payload is no block. */
#define BACKUP_PAYLOAD_BYTES_MAX (1u << 20)
#define BACKUP_CLUSTER_BYTES_MAX 63u
#define BACKUP_HEAD_BYTES_MAX    (512u + MEMBERS_BYTES_MAX)

enum backup_type { BACKUP_HEAD = 1, BACKUP_ROWS = 2, BACKUP_OLD_ANSWERS = 3, BACKUP_END = 4 };

/*
 * `cluster`, `node`: where it was made, or after `rollcallctl restore` the cluster it is for.
 * `index`, `term`: of the last log entry in it. `known`: entries up to here were certainly
 * committed; below `index` only when a majority was lost (`rollcallctl recover`). `members`: of the
 * cluster it was made of, with its id (wire/members.h), also after a restore; empty: not known.
 * `rows`, `digest`: of the state. `made_ms`: wall clock, since 1970.
 */
/* clang-format off */
#define BACKUP_ORIGIN_FIELDS(F) \
    F(bytes, cluster) F(u64, node) F(u64, made_ms) F(u64, index) F(u64, term) F(u64, known)
#define BACKUP_HEAD_FIELDS(F) BACKUP_ORIGIN_FIELDS(F) F(bytes, members) F(u64, rows) F(u64, digest)
/* clang-format on */

/* `blocks`: before this one. `digest`: as in HEAD. */
#define BACKUP_END_FIELDS(F) F(u64, blocks) F(u64, digest)

SCHEMA_STRUCT(backup_head, BACKUP_HEAD_FIELDS)
SCHEMA_STRUCT(backup_end, BACKUP_END_FIELDS)

/* How far a file is written or read. All zeros at the start, except that the writer of a file of
 * changes sets `version`. */
struct backup_chain {
    uint64_t blocks;
    uint32_t crc;
    uint16_t version;      /* of the first block */
    enum backup_type last; /* of the block before */
};

struct backup_block {
    enum backup_type type;
    struct bytes payload;
};

/* Appends one block: its header and its payload. */
void backup_put(struct writer *out, struct backup_chain *chain, enum backup_type type,
                struct bytes payload);

/* The payloads of HEAD and END. */
void backup_head_encode(struct writer *out, const struct backup_head *head);
/* `ret_numbers` is written if the version is an earlier one. */
[[nodiscard]] int backup_head_decode(struct bytes payload, uint16_t version,
                                     struct backup_head *ret_head,
                                     uint64_t ret_numbers[FSM_LEGACY_NUMBERS]);
/* Removes the base's index from the end of the first payload of a file of changes. */
[[nodiscard]] int backup_since_take(struct bytes *payload, uint64_t *ret_since);
void backup_end_encode(struct writer *out, const struct backup_end *end);
[[nodiscard]] int backup_end_decode(struct bytes payload, struct backup_end *ret_end);

/* Packs one row as fsm_pack does, or the removal of the row with this key. */
void backup_row_put(struct writer *out, struct map_row row);
void backup_removal_put(struct writer *out, struct bytes key);

/* One line for people: " cluster=…". */
void backup_describe(struct writer *out, const struct backup_head *head);

enum backup_verdict {
    BACKUP_GOOD,
    BACKUP_NOT_ONE, /* the file is none of these: no magic at its beginning */
    BACKUP_FOREIGN, /* the version in the chain is none that this program reads */
    BACKUP_DAMAGED, /* a checksum differs, or a block is not in its place */
};

/*
 * Judges the header of the next block, BACKUP_HEADER_BYTES of it; *ret_len is how long its payload
 * is. Then backup_payload judges that, and the chain moves on.
 */
[[nodiscard]] enum backup_verdict backup_header(struct backup_chain *chain, struct bytes header,
                                                uint32_t *ret_len);
[[nodiscard]] enum backup_verdict backup_payload(struct backup_chain *chain, struct bytes header,
                                                 struct bytes payload,
                                                 struct backup_block *ret_block);

#endif
