/* A log that is new begins after a state that was restored, wherever the first start is cut off. */
#include "tests/unit/raft/replica/rig.h"

#include <stdlib.h>

#define BEFORE 30u

/* Users and answers are in the store; the disk is new. */
static struct rig *rig_to_restore(void)
{
    struct rig *rig = rig_new();
    must(rig_start(rig) == 0);
    rig_ready(rig);
    for (uint64_t i = 1; i <= BEFORE; i++)
        rig_insist(rig, i);
    replica_want_snapshot(rig->replica);
    rig_settle(rig);
    must(replica_status(rig->replica).snapshot_index == BEFORE + 1);
    rig_close(rig);
    fake_disk_done(&rig->disk);
    fake_disk_init(&rig->disk);
    rig->restore = true;
    return rig;
}

static void expect_all(struct rig *rig)
{
    rig_check(rig);
    for (uint64_t i = 1; i <= BEFORE + 5; i++) {
        uint64_t id = rig->request[i].id;
        rig_insist(rig, i); /* what was answered before is answered alike */
        must(i > BEFORE || rig->request[i].id == id);
    }
    must(directory_count_users(replica_view(rig->replica)) == BEFORE + 5);
    must(rig_directory(replica_fsm(rig->replica)).last_id == BEFORE + 5);
    rig_check(rig);
}

Test(replica_restore, begins_a_log_after_the_state_and_goes_on_with_ids_and_answers)
{
    struct rig *rig = rig_to_restore();
    must(rig_start(rig) == 0);
    rig_ready(rig);
    must(rig->recovered.fresh && rig->ready);
    expect_all(rig);
    rig_close(rig);
    must(rig_start(rig) == 0);
    must(rig->recovered.start.n == BEFORE + 1 && rig->recovered.hard.term.n > 1);
    rig_ready(rig);
    expect_all(rig);
    rig_free(rig);
}

Test(replica_restore, is_refused_to_nobody_but_who_says_so)
{
    struct rig *rig = rig_to_restore();
    rig->restore = false; /* a log that was lost looks the same */
    must(rig_start(rig) != 0);
    must(strstr(rig->text, "the log was lost") != nullptr);
    rig_free(rig);
}

Test(replica_restore, cut_off_at_any_operation_is_done_over, .timeout = 60, .description = "slow")
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        bool went_through = false;
        for (uint64_t n = 1; !went_through; n++) {
            struct rig *rig = rig_to_restore();
            uint64_t random = seed * 1000 + n;
            rig->disk.crash_at = n;
            if (rig_start(rig) == 0) {
                rig_settle(rig);
                rig_write(rig, BEFORE + 1);
                rig_settle(rig);
            }
            went_through = !rig->disk.crashed;
            if (seed > 0)
                rig_power_loss(rig, &random);
            else
                rig_kill(rig);
            must(rig_start(rig) == 0);
            rig_ready(rig);
            expect_all(rig);
            rig_free(rig);
        }
    }
}

static void ignore_saved(void *context, const struct snapshots_saved *saved)
{
    (void)context;
    must(saved->durable);
}

/* The store holds a provisional state, as boot_restore.c leaves it. Returns its next id. */
static uint64_t store_provisional(struct rig *rig, uint64_t seed)
{
    static const struct snapshots_hooks hooks = {.saved = ignore_saved};
    struct members nobody_yet = members_of(&(raft_node_id){1}, 1);
    struct fsm *fsm = rig_fsm_new();
    struct snapshots *snapshots =
        snapshots_new(&rig->store.store, fsm->ops, "test", 1, &hooks, nullptr);
    fsm->ops->skip(fsm, 1, 0);
    must(state_begin_life(state_of(fsm), seed));
    uint64_t next_id = state_view(state_of(fsm))->counters.id_base + 1;
    fake_store_connect(&rig->store);
    snapshots_save(snapshots, fsm->ops->pin(fsm), (raft_term){1}, &nobody_yet);
    fake_store_drain(&rig->store);
    snapshots_free(snapshots);
    fsm_destroy(fsm);
    rig->restore = true;
    return next_id;
}

/* Nodes that were restored from different files by mistake must not stand at the same index. */
Test(replica_restore, of_different_files_begins_at_different_indexes)
{
    struct rig *one = rig_new(), *other = rig_new();
    must(store_provisional(one, 0) != store_provisional(other, STATE_LIFE));
    rig_free(one);
    rig_free(other);
}

Test(replica_restore, draws_its_base_once_wherever_it_is_cut_off, .timeout = 60)
{
    uint64_t id_before = 0;
    bool went_through = false;
    for (uint64_t n = 1; !went_through; n++) {
        struct rig *rig = rig_new();
        uint64_t provisional_id = store_provisional(rig, 0), random = n;
        rig->random += 1000 * n;
        rig->disk.crash_at = n;
        if (rig_start(rig) == 0) {
            rig_ready(rig);
            rig_insist(rig, 1);
        }
        went_through = !rig->disk.crashed;
        rig_power_loss(rig, &random);
        must(rig_start(rig) == 0);
        rig_ready(rig);
        rig_insist(rig, 1); /* the rig compares this answer with one from before the crash */
        rig_insist(rig, 2);
        uint64_t id = rig->request[1].id;
        must(id > provisional_id && id != id_before && rig->request[2].id == id + 1);
        state_check(state_of(replica_fsm(rig->replica)));
        id_before = id;
        rig_free(rig);
    }
}
