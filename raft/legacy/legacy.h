/* Readers of the formats of earlier releases. Nothing outside this folder knows their layouts. */
#ifndef ROLLCALL_LEGACY_LEGACY_H
#define ROLLCALL_LEGACY_LEGACY_H

#include "raft/map/fsm.h"
#include "raft/wire/record.h"

/* Reads old snapshots, transfers and backups into the directory's state (directory/fsm.h). */
extern const struct fsm_legacy_ops legacy_ops;

/*
 * A reader for the log of release f6ed74a. Zero the struct, pass the hard-state file to
 * legacy_log_begin() and each segment in ascending order to legacy_log_segment(), then call
 * legacy_log_is_whole(). The reader repairs nothing. It ignores a write that is certainly torn, and
 * returns -EBADMSG for any other damage.
 */
struct legacy_log {
    uint64_t node;
    struct raft_hard_state hard;
    char cluster[64];
    raft_index last; /* the index of the last entry read so far */
    raft_term last_term;
    /* The other fields are private. */
    uint64_t segment,
        segment_due; /* the last segment with records, and the segment that the hard state names */
    uint64_t generation, sequence, synced;
    uint32_t crc;
    uint8_t payload[RAFT_ENTRY_BYTES_MAX];
};

/*
 * The callback for each ENTRY, TRUNCATE or RESET record. The first call always passes a RESET,
 * which gives the index at which the log starts.
 */
typedef int legacy_log_each(void *context, const struct record *record);

[[nodiscard]] int legacy_log_begin(struct legacy_log *log, struct bytes hard_state);
[[nodiscard]] int legacy_log_segment(struct legacy_log *log, uint64_t number, struct bytes segment,
                                     legacy_log_each *each, void *context);
bool legacy_log_is_whole(const struct legacy_log *log);

#endif
