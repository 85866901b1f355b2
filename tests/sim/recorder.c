#include "tests/sim/recorder.h"

#include "tests/sim/world.h"

#include <err.h>

void recorder_open(struct world *world, const char *path)
{
    world->recorder.file = fopen(path, "a");
    if (world->recorder.file == nullptr)
        err(1, "cannot open %s", path);
    recording_put_begin(world->recorder.file, world->seed, world->machine[1].settings.answers_max);
}

void recorder_close(struct world *world)
{
    if (world->recorder.file != nullptr && fclose(world->recorder.file) != 0)
        err(1, "cannot write the log");
    world->recorder.file = nullptr;
}

void recorder_applied(struct machine *machine, const struct fsm_request *request,
                      struct bytes answer)
{
    struct recorder *recorder = &machine->world->recorder;
    if (recorder->file == nullptr)
        return;
    struct fsm_status after = fsm_status(replica_fsm(machine->replica));
    if (after.index <= recorder->index)
        return;
    recorder->index = after.index;
    if (request != nullptr) {
        recording_put_request(recorder->file, request, answer, after);
        return;
    }
    const struct members *members = replica_members_at(machine->replica, (raft_index){after.index});
    recording_put_skip(recorder->file, members->format, after);
}

void recorder_restore(struct world *world, struct world *old)
{
    world->recorder = old->recorder;
    old->recorder.file = nullptr;
    if (world->recorder.file != nullptr)
        recording_put_restore(world->recorder.file, world->seed);
}
