/*
 * The interface through which the Raft driver (raft/replica) uses the replicated state machine.
 * Commands, answers and rows are opaque bytes to the driver.
 *
 * A machine does no I/O and reads no clock. The same entries give the same state, answers and
 * digest on every node. A version of the state is a map of rows, and these rows are all that
 * snapshots, transfers and backups store. The first byte of a key is the number of its table.
 *
 * The state embeds a struct fsm. Arguments are borrowed for the call. raft/directory/fsm.c is the
 * directory's machine, and tests/unit/raft/replica/counter.c a minimal one.
 */
#ifndef ROLLCALL_MAP_FSM_H
#define ROLLCALL_MAP_FSM_H

#include "raft/base/schema.h"
#include "raft/base/work.h"
#include "raft/map/map.h"

#define FSM_ANSWER_BYTES_MAX 4096u
/* Tables have the numbers 1 to FSM_TABLES_MAX - 1. A set of tables fits in a 63-bit mask. */
#define FSM_TABLES_MAX 63u
/*
 * The maximum size of a row as text for Redis (`field_put` and `value_put` together). Escaping can
 * turn one byte into six.
 */
#define FSM_TEXT_BYTES_MAX (6u * (2u * MAP_KEY_MAX + MAP_VALUE_MAX) + 1024u)

/*
 * The payload of a log entry. `time_ms` is the log's clock, which may lag behind the leader's wall
 * clock by `lag_ms` (replica/writes.c). `command` fills the rest.
 */
struct fsm_request {
    struct request_id id;
    uint64_t time_ms;
    struct bytes command;
    uint64_t lag_ms;
};
/* The encoded size of a request before its command, if `lag_ms` is 0. */
#define FSM_REQUEST_HEAD_BYTES 24u
#define FSM_REQUEST_LAG_BYTES  8u

/*
 * If the top byte of an encoded `time_ms` has this value, a nonzero `lag_ms` follows. This encoding
 * needs cluster format 4.
 */
#define FSM_TIME_LAGS UINT64_C(0xf7)

static inline void fsm_time_put(struct writer *out, uint64_t time_ms, uint64_t lag_ms)
{
    put_u64(out, lag_ms != 0 ? time_ms | FSM_TIME_LAGS << 56 : time_ms);
    if (lag_ms != 0)
        put_u64(out, lag_ms);
}

static inline uint64_t fsm_time_get(struct reader *in, uint64_t *ret_lag_ms)
{
    uint64_t time_ms = get_u64(in);
    bool lags = time_ms >> 56 == FSM_TIME_LAGS;
    *ret_lag_ms = lags ? get_u64(in) : 0;
    if (lags && *ret_lag_ms == 0)
        in->bad = true;
    return lags ? time_ms << 8 >> 8 : time_ms;
}

void fsm_request_put(struct writer *out, const struct fsm_request *request);
[[nodiscard]] int fsm_request_decode(struct bytes payload, struct fsm_request *ret_request);

struct fsm {
    const struct fsm_ops *ops;
};

/*
 * An immutable (pinned) version of the state, which later entries do not change. It may outlive the
 * state. Release it by calling map_drop() on `rows`.
 */
struct fsm_version {
    uint64_t index; /* the last log entry that this version includes */
    struct map rows;
};

/* The summary is stored and sent with a version, and a loaded state is verified against it. */
#define FSM_SUMMARY_FIELDS(F) F(u64, index) F(u64, rows) F(u64, digest)
SCHEMA_STRUCT(fsm_summary, FSM_SUMMARY_FIELDS)

struct fsm_status {
    uint64_t index;   /* the last applied log entry; 0 at first */
    uint64_t time_ms; /* the latest time of any applied request */
    uint64_t digest;  /* the digest of the state's current rows */
    /* The last entry that erased data, or 0. Files with older rows or entries must be replaced. */
    uint64_t erased;
};

#define FSM_ACCOUNT_BYTES_MAX 63u

/* The estimated work of a command (base/work.h), by which replica/admission.h schedules it. */
struct fsm_cost {
    char account[FSM_ACCOUNT_BYTES_MAX + 1]; /* the account that is charged */
    uint64_t subject;                        /* a hash of what the command changes, or 0 */
    uint64_t work;
    uint64_t work_max; /* replaces `work` if an unapplied entry has the same `subject` */
};

enum fsm_answered { FSM_UNANSWERED, FSM_ANSWERED, FSM_ID_REUSED /* by another command */ };

/*
 * Reads a state that was stored before format 4. It begins with nine numbers, such as the user
 * count and the digest. Its data follows as three Redis hashes in a snapshot, or as packed records
 * in a backup. The functions fill an empty state. After -EBADMSG the state can only be
 * destroyed, and `why` says what is wrong.
 */
enum { FSM_LEGACY_NUMBERS = 9, FSM_LEGACY_TABLES = 3 };
enum fsm_legacy_part { FSM_LEGACY_ITEMS, FSM_LEGACY_ANSWERS };
struct fsm_legacy_load;

struct fsm_legacy_ops {
    const char *number_name[FSM_LEGACY_NUMBERS]; /* the numbers' names in the meta record */
    const char *table_name[FSM_LEGACY_TABLES];   /* the Redis hashes, in reading order */

    /*
     * Starts a load. `format` is the format of the snapshot or backup. Returns nullptr if that
     * format is not supported.
     */
    struct fsm_legacy_load *(*begin)(struct fsm *fsm, uint32_t format, uint64_t index,
                                     const uint64_t numbers[FSM_LEGACY_NUMBERS]);
    /* Loads one field of a Redis hash. Fields may come in any order, and more than once. */
    int (*text)(struct fsm_legacy_load *load, unsigned table, struct bytes field,
                struct bytes value, struct writer *why);
    int (*packed)(struct fsm_legacy_load *load, enum fsm_legacy_part part, struct bytes packed,
                  struct writer *why);
    /* Verifies the loaded rows against the `numbers` of `begin`. On success the state is ready. */
    int (*end)(struct fsm_legacy_load *load, struct writer *why);
    /* Frees the load, whether it has ended or not. It accepts nullptr. */
    void (*close)(struct fsm_legacy_load *load);
};

struct fsm_ops {
    /* Returns an empty state with the limits and the legacy readers of `like`. */
    struct fsm *(*create)(const struct fsm *like);
    void (*destroy)(struct fsm *fsm);
    struct fsm_status (*status)(const struct fsm *fsm); /* O(1) */

    /* Returns true if `apply` can decode the command. */
    bool (*can_read)(struct bytes command);
    /* Returns 0 if the command may be proposed in a cluster of this format (wire/peer.h),
     * -EPROTONOSUPPORT if it needs a later format, and -EBADMSG if it is invalid. */
    int (*check)(struct bytes command, uint32_t format);
    /*
     * Estimates the work of a validated command in the current state. If this pointer is nullptr,
     * admission control never delays a command.
     */
    struct fsm_cost (*cost)(const struct fsm *fsm, struct bytes command);
    /*
     * Applies entry `index`, and writes and remembers its answer. A request whose id is remembered
     * has no effect. Returns 0; or -EBADMSG, with nothing changed, if it cannot decode the command.
     * It adds its work to `work_meter` (base/work.h), which tells the driver when to yield to the
     * event loop. It may stop after about `budget` of work and return -EAGAIN. It is then called
     * with the same entry until it finishes, or the state is destroyed. Meanwhile `status`,
     * `answered` and `pin` give the version before the entry. The result never depends on `budget`.
     */
    int (*apply)(struct fsm *fsm, uint64_t index, const struct fsm_request *request,
                 uint64_t budget, struct writer *answer);
    /* Applies an entry without a command. `format` is the cluster format that it sets, or 0. */
    void (*skip)(struct fsm *fsm, uint64_t index, uint32_t format);
    /*
     * If the request's id is remembered, writes the stored answer. The request must have passed
     * `check`.
     */
    enum fsm_answered (*answered)(const struct fsm *fsm, const struct fsm_request *request,
                                  struct writer *answer);

    /*
     * For a state restored from a backup, `base` returns the index after which the new cluster's
     * log begins; `seed` identifies that cluster. For any other state it returns the state's own
     * index. `move_to_base` advances the state to the index that `base` returns.
     */
    uint64_t (*base)(const struct fsm *fsm, uint64_t seed);
    void (*move_to_base)(struct fsm *fsm, uint64_t seed);

    /* Returns an immutable version of the current state, in O(log n). */
    struct fsm_version (*pin)(const struct fsm *fsm);

    /*
     * Loading fills an empty state. Rows may come in any order, and more than once. `load` returns
     * -EPROTONOSUPPORT for a table or field of a later version and -EBADMSG for an invalid row;
     * `loaded` returns -EBADMSG if the state differs from the summary. After an error the state
     * can only be destroyed.
     */
    int (*load)(struct fsm *fsm, struct map_row row);
    int (*loaded)(struct fsm *fsm, const struct fsm_summary *summary);

    /*
     * These functions write rows as text for Redis, where each table is a hash. Tables are numbered
     * without gaps, and `table_name` returns nullptr after the last. A table's name must differ
     * from the fields in redis/meta.c. `field_put` needs only the key, so that it also names a row
     * that was removed.
     */
    const char *(*table_name)(unsigned table);
    void (*field_put)(struct writer *out, struct bytes key);
    void (*value_put)(struct writer *out, struct map_row row);
    /*
     * Like `load`, for text that `field_put` and `value_put` wrote. A call is allowed to block for
     * a second, because the node serves no requests yet.
     */
    int (*load_text)(struct fsm *fsm, unsigned table, struct bytes field, struct bytes value);
    /*
     * `is_packed` returns true if Redis stores the table in binary blocks (redis/blocks.h) in
     * cluster format `format`, which is 7 or later. Changing the result changes the
     * snapshot format. `load_packed` loads one row of such a table. Both pointers may be nullptr.
     */
    bool (*is_packed)(unsigned table, uint64_t format);
    int (*load_packed)(struct fsm *fsm, struct map_row row);
    /*
     * Called after the last row is loaded, to do the work of `loaded` in bounded steps. Returns
     * true if work remains. The pointer may be nullptr.
     */
    bool (*load_slice)(struct fsm *fsm);

    const struct fsm_legacy_ops *legacy; /* nullptr: the machine has no earlier formats */
};

struct fsm_status fsm_status(const struct fsm *fsm);
void fsm_destroy(struct fsm *fsm); /* Frees the state. `fsm` may be nullptr. */
struct fsm_summary fsm_summary_of(const struct fsm_version *version);

/* A packed row is its key and its value, each with its length. */
#define FSM_PACKED_BYTES_MAX (8u + MAP_KEY_MAX + MAP_VALUE_MAX)
/* Packs rows from this rank on, as many as fit. Returns the rank of the first row not packed. */
uint64_t fsm_pack(const struct map *rows, uint64_t rank, struct writer *out);
/* Loads packed rows, and returns their number or the error of `load`. */
[[nodiscard]] int fsm_unpack(struct fsm *fsm, struct bytes packed);

#endif
