/*
 * What is on disk when a log is opened: which records are known, where the log ends, and whether
 * that is where it ended. Reads and judges, and changes nothing but what is in memory; open.c acts
 * on it. For raft/wal only; wal.h says the rules.
 */
#ifndef ROLLCALL_WAL_JUDGE_H
#define ROLLCALL_WAL_JUDGE_H

#include "raft/wal/complain.h"
#include "raft/wal/hard_state.h"
#include "raft/wal/tail_copy.h"
#include "raft/wal/walk.h"

/* What is known of the log up to one of its records. Assigning an earlier one goes back there. */
struct wal_known {
    struct wal_map map;
    struct wal_walk walk; /* stands behind the record */
    uint32_t listed;      /* the segment that it is in, by its index in the listing */
    raft_index start;     /* the entry before the first */
    raft_term start_term;
    uint32_t repaired; /* headers, mirrors and segments that are to be repaired, */
    size_t patches;    /* by so many patches */
};

enum wal_ending {
    WAL_ENDS_CLEAN,      /* nothing is missing */
    WAL_ENDS_TORN,       /* a write that was not acknowledged */
    WAL_ENDS_RECOVERING, /* a write that was torn, or rotted after it was acknowledged */
    WAL_ENDS_SHORT,      /* more was there, and durable */
};

struct wal_judge {
    struct disk *disk;
    const struct wal_listing *listing;
    const struct hard_state_file *hard_state;
    uint32_t segment_bytes;          /* of segments that are made now */
    struct wal_recovered *recovered; /* its text is added to */

    uint8_t *bytes; /* the segment that is in memory; aligned, so that it can be written */
    size_t capacity;
    uint32_t loaded;                 /* which: of the listing, +1; 0: none */
    uint64_t size;                   /* that it was made with */
    uint64_t file_size;              /* that it has: less where the file was cut */
    struct wal_tail_copies copies;   /* that it has */
    bool restored[WAL_SEGMENTS_MAX]; /* by the listing: a tail copy differs from its page */

    uint64_t pending_cut;    /* of a start that crashed; 0: none */
    struct wal_known known;  /* where the known records end, or those that are kept */
    struct wal_known before; /* before the last block of them */
    struct wal_patches patches;

    /* The verdict. */
    bool lost; /* it is not known where the log begins: all of it goes */
    enum wal_ending ending;
    uint64_t cut;          /* the sequence of the first record that goes; 0: none */
    uint64_t used_end;     /* where what goes of the last segment ends */
    bool untidy;           /* behind the end there is more than unused sectors */
    bool one_block_lost;   /* no block after the first damaged one was acknowledged */
    struct raft_floor end; /* of the log that was there, if known */
};

/*
 * Begins with `known.map`, which is empty, and the owner in `known.walk`. -EBADMSG: another node's
 * log, or another format's; see the text.
 */
[[nodiscard]] int wal_judge(struct wal_judge *judge);
/* Brings segment i of the listing to memory, as it is on disk now. */
[[nodiscard]] int wal_judge_load(struct wal_judge *judge, uint32_t i);
void wal_judge_done(struct wal_judge *judge);

#endif
