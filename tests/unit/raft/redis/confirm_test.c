/* The proof that a dump has written a file. */
#include "tests/unit/raft/redis/rig.h"

#include <string.h>

/* Returns a rig whose store has only dumps, with one snapshot and a state that went on since. */
static struct snapshots_rig *rig_with_dumps(void)
{
    static const struct setting dumps = {"dumps", FAKE_APPEND_NO, false, false, true};
    struct snapshots_rig *rig = snapshots_rig_new(&dumps);
    snapshots_rig_create(rig, 20);
    must(snapshots_rig_save(rig));
    snapshots_rig_create(rig, 10);
    return rig;
}

/* An earlier dump that ends while the snapshot waits is no proof either. */
Test(snapshots, are_not_durable_when_the_dump_is_cancelled)
{
    for (int other = 0; other < 2; other++) {
        struct snapshots_rig *rig = rig_with_dumps();
        rig->store.other_dump = other;
        rig->store.dump_polls = 3;
        snapshots_rig_begin_save(rig);
        while (rig->store.other_dump)
            must(fake_store_step(&rig->store));
        rig->store.dumps_cancelled = true;
        fake_store_drain(&rig->store);
        must(!rig->durable && strstr(rig->text, "cancelled") != nullptr);
        snapshots_rig_free(rig);
    }
}

Test(snapshots, are_durable_when_two_dumps_end_in_one_second)
{
    struct snapshots_rig *rig = rig_with_dumps();
    rig->store.dumps_quick = true;
    must(snapshots_rig_save(rig));
    fake_store_crash(&rig->store);
    must(snapshots_rig_holds(rig, summary_of(rig->users)));
    snapshots_rig_free(rig);
}
