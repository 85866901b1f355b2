#include "tests/crash/blocks.h"

#include "raft/redis/blocks.h"
#include "tests/unit/raft/redis/rig.h"

#include <stdio.h>

struct moment {
    bool converts; /* The save replaces a snapshot of format 7; otherwise it is a difference. */
    bool tears;
    int step;
    bool is_past_end;
};

static void restart_store(struct snapshots_rig *rig)
{
    fake_store_crash(&rig->store);
    fake_store_connect(&rig->store);
}

static bool recovers(struct snapshots_rig *rig, struct moment *moment)
{
    rig->saves_format_7 = moment->converts;
    snapshots_rig_create(rig, BLOCK_ROWS + 2);
    bool good = snapshots_rig_save(rig);
    struct fsm_summary before = summary_of(rig->users);
    rig->saves_format_7 = false;
    snapshots_rig_create(rig, BLOCK_ROWS + 2);

    rig->store.tear = moment->tears ? moment->step : 0;
    rig->durable = false;
    snapshots_rig_begin_save(rig);
    for (int step = 0; (moment->tears || step < moment->step) && fake_store_step(&rig->store);)
        step++;
    moment->is_past_end = moment->tears ? rig->store.tail_count + 1 < moment->step : rig->ended;
    bool was_confirmed = rig->durable;
    restart_store(rig);
    if (!good || !((!was_confirmed && snapshots_rig_holds(rig, before)) ||
                   snapshots_rig_holds(rig, summary_of(rig->users))))
        return false;

    snapshots_rig_resume(rig);
    for (int save = 0; save < 2; save++) {
        snapshots_rig_create(rig, 1);
        good &= snapshots_rig_save(rig);
    }
    restart_store(rig);
    return good && snapshots_rig_holds(rig, summary_of(rig->users));
}

bool crash_blocks(int stride, uint64_t *ret_states)
{
    bool good = true;
    *ret_states = 0;
    for (int kind = 0; kind < 4; kind++) {
        struct moment moment = {.converts = kind & 1, .tears = kind & 2, .step = 1};
        for (; good && !moment.is_past_end; moment.step += stride, ++*ret_states) {
            struct snapshots_rig *rig = snapshots_rig_with_history();
            good = recovers(rig, &moment);
            if (!good)
                printf("blocks: kind %d, step %d: %s\n", kind, moment.step, rig->text);
            snapshots_rig_free(rig);
        }
    }
    return good;
}
