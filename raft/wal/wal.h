/*
 * The write-ahead log: what a node has promised, on disk.
 *
 * The directory has segments "0000000000000001.wal", "…2.wal" …, all of the same size. They are
 * created before they are needed: filled with sectors marked as unused, synced, named, and the
 * directory synced. (Appends into such a file are a third faster than into one that grows, and
 * never fail for lack of space, unless the file system copies on write: see disk_posix.h.) A
 * segment is a sequence of blocks of records (wire/record.h). The first is a SEGMENT record, which
 * says whose log this is and where in it the segment begins. Beside the segments is the file
 * "hardstate" (hard_state.h).
 *
 * WRITING
 *   (1) Records are gathered in memory. A flush writes all gathered records and syncs them once
 *       (group commit). There is one flush at a time.
 *   (2) Each flush writes whole sectors of 512 bytes, a block. So no flush writes to a sector that
 *       holds acknowledged records, and a torn one cannot damage them. For larger sectors see (17).
 *   (3) A block ends with a copy of its headers, the header mirror. So it is known what a damaged
 *       record was.
 *   (4) A batch that crosses the end of a segment becomes two blocks. The first is synced before
 *       the second is written. So any record in the log proves that all blocks before it were
 *       written completely.
 *   (5) The hard state names a segment before the first records in it count as durable. So a
 *       missing or empty last segment is noticed.
 *   (6) A failed write or sync ends the process. It is not tried again, because the kernel may
 *       mark pages as clean that it could not write.
 *
 * READING. A record is known if its header or the copy of it is undamaged, has the same generation
 * and the next sequence number, and is chained to the record before.
 *   (7) A damaged header or copy is repaired in place from the other one. Header mirrors and
 *       SEGMENT records are computed again.
 *   (8) If an entry's payload is damaged, and a later block proves that it was durable, the entry
 *       stays in the log as a lost payload. wal_repair writes the payload again, from other nodes.
 *   (9) The log ends at the first record that is not known. This is no damage if its sector is
 *       marked as unused, and neither the log nor the hard state refers to later records.
 *  (10) Otherwise, if there is something later, or the hard state refers to it, records are
 *       missing: the log is cut at that record.
 *  (11) Otherwise the damage is in the last block: a torn write that was not acknowledged, or
 *       damage to durable records. The records before the first damaged one are kept, the rest is
 *       cut. If a sector of the write is still marked as unused, the write was certainly torn,
 *       because damage does not leave such sectors. (A disk that loses its last write, or writes it
 *       elsewhere, leaves the same picture; this cannot be detected here.)
 *
 * WHAT FOLLOWS FROM DAMAGE
 *  (12) In case (8) a single node starts only if the snapshot that it has loaded reaches the last
 *       damaged entry, and has the same term as the log at the snapshot's end. In case (10) it
 *       refuses to start, and changes nothing, because a missing record may be a truncation. In
 *       case (11) it cuts the log, and says so. If the snapshot ends with the index and term at
 *       which the log ended before this cut, the log begins again there. Any other snapshot that
 *       ends after the log is refused.
 *  (13) A member of a cluster always opens its own log, and keeps lost payloads. If it cuts
 *       anything but a torn write, it is recovering (core/raft.h). Its floor is the old end of the
 *       log, if the last block's mirror shows it and nothing follows that block.
 *  (14) Before the log is cut, the hard state records what is cut, and that the node is recovering.
 *  (15) If the hard state cannot be read, or only an old generation of it, or if it is older than
 *       the log, a member is recovering, without a floor. A single node continues in a later term
 *       if one generation can be read, and otherwise refuses to start.
 *
 * REMOVING
 *  (16) A TRUNCATE record removes the end of the log, a RESET record all of it; the order of the
 *       records alone decides which entries are live. To remove the beginning of the log, whole
 *       segments are deleted, oldest first. A segment may be ended before it is full, so that it
 *       can be deleted; the next one begins as in (4) and (5).
 *
 * DISKS WITH SECTORS OF 4096 BYTES
 *  (17) Each flush also writes a copy of the page in which its block ends (tail_copy.h). When the
 *       log is opened, pages are restored from these copies before (7) to (11) are applied.
 *  (18) A block is acknowledged only with its copy. So in case (11) the write was certainly torn if
 *       both copies are undamaged and end before the damage. If one copy ends before the damage,
 *       only the last write is affected, and a single node may cut it.
 */
#ifndef ROLLCALL_WAL_WAL_H
#define ROLLCALL_WAL_WAL_H

#include "raft/base/metric.h"
#include "raft/core/raft.h"
#include "raft/wal/disk.h"
#include "raft/wal/runner.h"
#include "raft/wire/record.h"

#define WAL_SEGMENT_BYTES     (8u << 20)
#define WAL_BATCH_BYTES_MAX   (1u << 20)
#define WAL_SEGMENTS_MAX      8192u
#define WAL_TRUNCATIONS_MAX   4096u
#define WAL_LOST_PAYLOADS_MAX 4096u

struct wal;

/* The result of a wal_scrub. */
struct wal_scrubbed {
    uint64_t bytes;         /* checked */
    uint64_t read_bytes;    /* from the disk, which may go beyond those */
    bool ends_pass;         /* the last block was among them */
    uint32_t damaged;       /* records, or copies of their headers */
    uint32_t repaired;      /* of these, in place */
    uint32_t lost_payloads; /* of these, entries that wait for wal_repair now */
    uint32_t unknown; /* places where the record is unknown: the log continues in memory, but the
                         next start would end it here */
    uint64_t segment; /* where the first damage is */
    uint64_t offset;
    int error; /* of reading or repairing, −errno; the other members count what came before it */
};

struct wal_options {
    struct disk *disk;
    struct runner *runner;
    uint64_t node;
    const char *cluster;
    bool alone;             /* a cluster of one: no other node can repair damage */
    bool checks_snapshot;   /* The caller enforces (12). If not, case (8) is refused. */
    uint64_t generation;    /* a random number, for a new log */
    uint32_t segment_bytes; /* WAL_SEGMENT_BYTES; tests use less, at least 4096 */
    /* Everything up to the mark is durable. May be called from within wal_flush. */
    void (*on_durable)(void *context, struct raft_mark mark);
    /* A write failed: the process must end. `what` is static text. */
    void (*on_failed)(void *context, const char *what, int error);
    /* A wal_scrub has ended; may be nullptr. */
    void (*on_scrubbed)(void *context, const struct wal_scrubbed *scrubbed);
    void *context;
    /* A clock for measurements, also called off the loop. nullptr: all durations are 0. */
    uint64_t (*measure_ns)(void);
};

struct wal_recovered {
    bool fresh;                  /* there was no log, and a new one was created */
    struct raft_hard_state hard; /* as it is on disk now */
    raft_index start;            /* the entry before the first */
    raft_term start_term;
    raft_index last;
    uint64_t cut_bytes;     /* from the first sector that was cut to the last used one */
    uint32_t repaired;      /* damaged headers and copies, in place */
    uint32_t lost_payloads; /* see wal_lost_payload */
    uint32_t damaged_hard_state_blocks;
    /* (12) The entry that a single node's snapshot must reach. It is 0 for a member. */
    raft_index last_damaged;
    /* (12) Where a single node's log ended before its damaged last write was cut. */
    struct raft_floor uncut_end;
    char text[512]; /* for people: what was found, where, and what to do; else empty */
};

/* Called for a live entry. A non-zero result stops and is returned. */
typedef int wal_each(void *context, raft_index index, raft_term term, enum raft_entry_kind kind,
                     struct bytes payload);

/*
 * Opens the log of `options->disk`, or creates one if there is none. Always fills in
 * `ret_recovered`. -EBADMSG: the log is damaged or belongs to another node, see its text; else
 * −errno.
 */
[[nodiscard]] int wal_open(const struct wal_options *options, struct wal **ret_wal,
                           struct wal_recovered *ret_recovered);
/* Not while a flush or a scrub is under way. nullptr is fine. */
void wal_close(struct wal *wal);

/*
 * How many bytes of records can be gathered now; see wal_entry_bytes. 0: the next segment does not
 * exist yet; wal_full: it cannot be created because the disk is full.
 */
size_t wal_room(const struct wal *wal);
bool wal_full(const struct wal *wal);
size_t wal_entry_bytes(size_t payload_len);

/* These gather records within wal_room, in the order in which they become durable. */
void wal_hard_state(struct wal *wal, const struct raft_hard_state *hard);
/* Sets whose directory this is. Durable before, or with, what is gathered after it. */
void wal_identify(struct wal *wal, const struct record_identity *identity);
/* The newest, durable or not. */
struct record_identity wal_identity(const struct wal *wal);
/*
 * The number of this start on this directory, counted from 1; durable when wal_open returns. Each
 * start also has a random number, options.generation.
 */
uint64_t wal_start(const struct wal *wal);
/*
 * Another node has seen start number `seen`: count this process as a later one. Durable before, or
 * with, what is gathered after it.
 */
void wal_count_start(struct wal *wal, uint64_t seen);
/* This directory knows that the earlier start `start` had another random number than `number`. */
bool wal_start_differs(const struct wal *wal, uint64_t start, uint64_t number);
void wal_append(struct wal *wal, raft_index index, raft_term term, enum raft_entry_kind kind,
                struct bytes payload);
/* Removes the entries from `first_gone` on; the one before them has `term_before`. */
void wal_truncate(struct wal *wal, raft_index first_gone, raft_term term_before);
/* Removes all entries; the next comes after (start, term). */
void wal_reset(struct wal *wal, raft_index start, raft_term term);
/* When all records gathered so far are durable, on_durable reports this mark. */
void wal_mark(struct wal *wal, struct raft_mark mark);

/* Starts a flush, if something was gathered and no flush is under way. `now`: on this thread. */
void wal_flush(struct wal *wal, bool now);
bool wal_flushing(const struct wal *wal);

/* Call this a few times a second: tries again to create the next segment. */
void wal_tick(struct wal *wal);

/* Entries up to `index` are in a durable snapshot: removes the segments that hold no others. */
void wal_compact(struct wal *wal, raft_index index);

/* Returns false only if all entries in the files, live or not, follow the committed entry. */
bool wal_has_records_before(const struct wal *wal, raft_index index);
/* Continues in the next segment. Returns the number of the ended one; 0 if there is no room now. */
uint64_t wal_end_segment(struct wal *wal);
/* Returns true if this segment and all earlier ones are gone from the disk. */
bool wal_is_removed(const struct wal *wal, uint64_t segment);

/*
 * Reads the live entries first … last from disk, in order; they must be durable. -EBADMSG: one is
 * damaged or missing. If its header is known, it is a lost payload from then on.
 */
[[nodiscard]] int wal_read(struct wal *wal, raft_index first, raft_index last, wal_each *each,
                           void *context);
/* A callback that stores the entry's term in `context`, a raft_term. */
wal_each wal_take_term;

/* --- lost payloads ---------------------------------------------------------------------------- */

/* A live entry whose payload is damaged, and what is known about it. */
struct wal_lost_payload {
    raft_index index;
    raft_term term;
    enum raft_entry_kind kind;
    uint32_t length; /* of the payload */
    uint32_t payload_crc;
    uint64_t segment, offset, sequence; /* of its record */
    bool repaired;                      /* by wal_repair, but not durable yet */
};

/* How many there are, at most WAL_LOST_PAYLOADS_MAX; number `i`, by ascending index. */
uint32_t wal_lost_payloads(const struct wal *wal);
bool wal_lost_payload(const struct wal *wal, uint32_t i, struct wal_lost_payload *ret_lost);
/* Whether one of the entries first … last is a lost payload. */
bool wal_has_lost_payload(const struct wal *wal, raft_index first, raft_index last,
                          raft_index *ret_lost);

/*
 * Writes the payload again in its place. -ENOENT: it is not lost; -EINVAL: this is another entry.
 * It counts as lost until wal_repair_sync, which you call once after the last repair. On any error,
 * end the process.
 */
[[nodiscard]] int wal_repair(struct wal *wal, raft_index index, raft_term term,
                             enum raft_entry_kind kind, struct bytes payload);
[[nodiscard]] int wal_repair_sync(struct wal *wal);

/* --- scrubbing -------------------------------------------------------------------------------- */

/*
 * Checks the next durable blocks of the log, about `bytes` of them (at most WAL_BATCH_BYTES_MAX
 * more, since it reads whole blocks), off the loop, and calls options.on_scrubbed. After the last
 * block it begins again with the first. Does nothing while another scrub is under way.
 */
void wal_scrub(struct wal *wal, size_t bytes);

/* --- looking in ------------------------------------------------------------------------------- */

/* Bytes of the segments on disk. */
uint64_t wal_disk_bytes(const struct wal *wal);

struct wal_measures {
    struct histogram fsync;  /* one or two for each batch of records */
    uint64_t appended_bytes; /* durable bytes, including headers and padding */
};
struct wal_measures wal_measures(const struct wal *wal);

#endif
