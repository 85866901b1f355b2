/* struct wal: the map, and how it is written. For raft/wal only. */
#ifndef ROLLCALL_WAL_STATE_H
#define ROLLCALL_WAL_STATE_H

#include "raft/wal/hard_state.h"
#include "raft/wal/map.h"
#include "raft/wal/segments.h"
#include "raft/wal/tail_copy.h"

#define WAL_NO_FILE (-1)

enum wal_next_state { WAL_NEXT_NONE, WAL_NEXT_BEING_MADE, WAL_NEXT_READY };

/* Makes segment `number`, all of it unused, under its name. */
struct wal_make_job {
    struct job job;
    uint64_t generation;
    uint64_t number;
    int error;
    int file; /* open when error is 0 */
};

/* Removes segments first … last. */
struct wal_remove_job {
    struct job job;
    uint64_t first, last;
    int error;
};

/* What one write brings to one segment; a batch has two when it reaches into the next. */
struct wal_block {
    int file;
    uint64_t generation;
    uint64_t segment;
    uint64_t offset;
    uint64_t copies_offset; /* of the segment's tail copies; 0: it gets none */
    uint64_t first_sequence;
    uint32_t count; /* of records, without the header mirror; 0: nothing is written */
    struct writer bytes;
    bool close_file; /* the segment is full: nothing comes after this block */
};

struct wal_batch {
    bool hard_state; /* what the hard state says is new, too: that is written first */
    uint32_t blocks;
    struct wal_block block[2];
    uint8_t *buffer; /* WAL_BATCH_BYTES_MAX */
    bool marked;
    struct raft_mark mark;
    uint64_t sequence; /* of its last record */
};

struct wal_flush_job {
    struct job job;
    struct record_hard_state promised;
    const char *what; /* what failed */
    int error;
    uint32_t fsyncs;
    uint64_t fsync_ns[2]; /* one a block */
};

/* Where a reader stopped: after the live entry before `next`, in this segment. */
struct wal_cursor {
    uint64_t number; /* 0: none */
    raft_index next;
    uint64_t offset;
    uint64_t sequence; /* of the record before */
};
#define WAL_CURSORS 8u

struct wal {
    struct wal_options options;
    struct disk *disk;
    char cluster[64];
    struct hard_state_file hard_state;
    struct record_hard_state promised; /* with what was gathered; but segment and cut */
    struct record_owner owner;         /* of new segments: its cluster id is durable */

    struct wal_map map; /* with all that was gathered */

    /* Where the next record goes. */
    int file;
    uint64_t offset;
    enum wal_next_state next_state; /* of the segment after: READY: make.file is it */
    bool full;                      /* the last try to make a segment found no room */

    uint8_t *tail_page;      /* the newest tail copy; WAL_TAIL_COPIES_BYTES; the flush job's */
    uint32_t tail_copy_turn; /* counts the copies written */

    struct wal_batch *gathered; /* one of the two below */
    struct wal_batch *in_flight;
    struct wal_batch batch[2];
    bool flushing;
    bool failed;
    struct wal_flush_job flush;
    struct wal_make_job make;
    bool removing;
    struct wal_remove_job remove;

    uint32_t cursor_turn;
    struct wal_cursor cursor[WAL_CURSORS];
    uint64_t repair_segment; /* wal_repair has this file open; 0: none */
    int repair_file;
    struct wal_scrub_job *scrub; /* nullptr: none is under way */
    uint64_t scrub_segment;      /* where the next begins; not there: with the oldest */
    uint64_t scrub_offset;
    struct wal_tail scrub_tail;
    struct wal_measures measures;
};

/* What was begun cannot be ended: the process must. */
static inline void wal_fail(struct wal *wal, const char *what, int error)
{
    wal->failed = true;
    wal->options.on_failed(wal->options.context, what, error);
}

/*
 * How many bytes of a segment of this size new records may take. An unused sector stays before the
 * tail copies: by (9) it shows where the log ends, also to a reader that knows no copies.
 */
static inline uint64_t wal_records_end(const struct wal *wal, uint64_t size)
{
    uint64_t copies = wal_tail_copies_offset(size);
    return wal->disk->tears_pages && copies < size ? copies - DISK_SECTOR_BYTES : size;
}

/* wal.c: goes on in the next segment, which must be ready: opens it with its SEGMENT record. */
void wal_next_segment(struct wal *wal);
/* Counts on to this start, of a process with this number. */
void wal_next_start(struct record_starts *starts, uint64_t start, uint64_t number);

/* housekeeping.c: starts making the segment after the current one. */
void wal_prepare(struct wal *wal);
/* The same on this thread; no room on the disk is no failure, wal_full says so. */
[[nodiscard]] int wal_prepare_now(struct wal *wal);

/* scrub.c: reads all of segment i, here and now; repairs headers, and finds lost payloads. */
[[nodiscard]] int wal_examine(struct wal *wal, uint32_t i, bool *ret_repaired);

#endif
