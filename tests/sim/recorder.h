/*
 * Appends the committed log of a run to a file, as a recording for tests/formats/logs. A run in
 * which a peer lies or a node diverges has no single log, so it is not recorded.
 */
#ifndef ROLLCALL_TESTS_SIM_RECORDER_H
#define ROLLCALL_TESTS_SIM_RECORDER_H

#include "tests/unit/raft/directory/recording.h"

struct recorder {
    FILE *file;     /* nullptr unless the run is recorded */
    uint64_t index; /* of the last recorded entry */
};

struct world;
struct machine;

void recorder_open(struct world *world, const char *path);
void recorder_close(struct world *world);
/* The machine has applied an entry. `request` is nullptr if the entry has none. */
void recorder_applied(struct machine *machine, const struct fsm_request *request,
                      struct bytes answer);
/* `world` begins with a backup of all that `old` has applied so far, and continues its file. */
void recorder_restore(struct world *world, struct world *old);

#endif
