/*
 * A recording holds the committed entries of a cluster, each with a checksum of its answer and of
 * the state after it. The simulator writes recordings, and tests/formats/logs keeps some.
 *
 * Recordings can be concatenated. A record is one byte for its kind, and then these fields:
 *
 *   1  begin     u64 seed of the run, u64 `answers_max` of a new state
 *   2  skip      u64 index, u32 format, u32 checksum
 *   3  request   u64 index, the payload (map/fsm.h) after its length as u32, u32 checksum
 *   4  restore   u64 seed for state_begin_life; the next entry follows the base of the new cluster
 *
 * The checksum is the CRC-32C of the state's digest as u64, followed by the encoded answer.
 */
#ifndef ROLLCALL_TESTS_DIRECTORY_RECORDING_H
#define ROLLCALL_TESTS_DIRECTORY_RECORDING_H

#include "raft/map/fsm.h"

#include <stdio.h>

void recording_put_begin(FILE *file, uint64_t seed, uint64_t answers_max);
/* `after` is the status of the state that has just applied the entry. */
void recording_put_skip(FILE *file, uint32_t format, struct fsm_status after);
void recording_put_request(FILE *file, const struct fsm_request *request, struct bytes answer,
                           struct fsm_status after);
void recording_put_restore(FILE *file, uint64_t seed);

struct recording_result {
    const char *error;    /* nullptr if every entry gave its recorded answer and state */
    uint64_t seed, index; /* of the last run and entry that were replayed */
    uint64_t entries;     /* the number of those that matched */
};

/* Applies the entries of each run to a new state, and stops at the first difference. */
struct recording_result recording_replay(struct bytes recording);

#endif
