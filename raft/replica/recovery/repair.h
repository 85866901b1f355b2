/*
 * Damaged entries of the log (wal/wal.h, lost payloads). What they were is known; what memory still
 * holds is put back from there, the rest is asked of the other nodes, one after the other, by
 * index. An entry that comes is taken when it is the very one: of its term, length and checksum.
 *
 * While a damaged entry is not applied here the core counts this node for less (core/raft.h,
 * DAMAGED NODES). If no node has such an entry any more, the state is fetched instead.
 *
 * If every damaged entry is applied, and the node is alone or has asked REPAIR_TRIES_MAX times in
 * vain, the damage is removed by compaction (snapshot/renewal.h). So is a gap that scrubbing finds.
 *
 * And scrubbing: the log is read through in the background, so that damage is found while others
 * still have what it takes to repair it.
 */
#ifndef ROLLCALL_REPLICA_REPAIR_H
#define ROLLCALL_REPLICA_REPAIR_H

#include "raft/replica/driver.h"

/* So often others are asked for damaged entries in vain before states are sent instead. */
#define REPAIR_TRIES_MAX 8u

struct repair {
    uint64_t asked_ms;
    uint64_t scrub_ms;     /* when the next stretch is read */
    uint64_t next_pass_ms; /* the earliest time for the next pass; 0 between two passes */
    uint32_t who;          /* was asked last, by index among the members */
    uint32_t tries;        /* since an entry came */
    uint32_t unsynced;     /* entries put back since the last sync */
    uint64_t repaired;
    bool pass_found_gap;
    uint64_t gap_segment;  /* the newest in which scrubbing lost track of the records; 0: none */
    uint32_t next;         /* among the lost payloads: to be asked for next */
    uint32_t lost_logged;  /* so many were there when scrubbing last looked */
    uint64_t answered;     /* the turn in which somebody was answered last */
    bool looked;           /* what is damaged may have changed since the core was last told */
    raft_index configured; /* what was put back here is a configuration, this one; 0: none */
    struct raft_configuration configuration;
};

/* The next entry to apply is damaged. */
bool repair_blocks_apply(const struct driver *driver);
/* No other node seems to have what is damaged here, and nothing goes on without: a state may. */
bool repair_is_hopeless(const struct repair *repair, const struct driver *driver);
/* Returns true while the log has damage at which the next start would end it. */
bool repair_has_gap(const struct repair *repair, const struct driver *driver);
/* Returns true if the log has damage that only compaction can remove. */
bool repair_needs_renewal(const struct repair *repair, const struct driver *driver);
/* The first damaged entry that is not applied; false when there is none. */
bool repair_first(const struct driver *driver, raft_index *ret_index);
/* Another node asks for entries. -EAGAIN: somebody was answered in this turn. */
[[nodiscard]] int repair_requested(struct repair *repair, const struct driver *driver,
                                   raft_node_id from, const struct peer_entries_request *request);
/* -EBADMSG: it cannot be read. */
[[nodiscard]] int repair_received(struct repair *repair, const struct driver *driver,
                                  const struct peer_entry_here *entry);
/* CONFIGURATION_REPAIRED, DAMAGED, REPAIRED. */
bool repair_next(struct repair *repair, const struct driver *driver, struct raft_event *ret_event);
void repair_tick(struct repair *repair, const struct driver *driver, uint64_t now_ms);
/* The log was read through up to somewhere. True when a snapshot soon would help: this part of the
 * log is then not needed any more. */
bool repair_scrubbed(struct repair *repair, const struct driver *driver,
                     const struct wal_scrubbed *scrubbed);

#endif
