/* Loads with the node's second thread. state_check compares their indexes with derived ones. */
#include "raft/node/background_thread.h"

#include "tests/unit/raft/redis/rig.h"

static struct background_thread thread;

static struct snapshots_rig *saved_rig(uint64_t users)
{
    background_thread_init(&thread);
    struct snapshots_rig *rig = snapshots_rig_with_history();
    snapshots_rig_create(rig, users);
    must(snapshots_rig_save(rig));
    return rig;
}

/* Returns whether the load gave a state. The fake's HSCAN repeats fields. */
static bool load(struct snapshots_rig *rig)
{
    struct state *state = state_new(SNAPSHOTS_RIG_ANSWERS);
    struct snapshots *reader = snapshots_rig_of(rig, "test", 1);
    state_load_with(state, &thread.background);
    fake_store_connect(&rig->store);
    rig->ended = false;
    snapshots_load(reader, fsm_of(state));
    while (!rig->ended)
        must(fake_store_step(&rig->store));
    must(rig->store.waiting == 0);
    if (rig->found == SNAPSHOTS_LOADED) {
        state_check(state);
        must(summaries_equal(summary_of(state), summary_of(rig->users)));
    }
    snapshots_free(reader);
    state_free(state);
    must(!thread.is_running);
    return rig->found == SNAPSHOTS_LOADED;
}

Test(background_load, gives_all_indexes_or_no_state_wherever_redis_fails)
{
    struct snapshots_rig *rig = saved_rig(2100);
    uint64_t before = rig->store.commands;
    must(load(rig) && thread.job != nullptr);
    uint64_t commands = rig->store.commands - before;
    rig->store.error = "ERR out of order";
    for (uint64_t at = 1; at <= commands; at++) {
        *(at % 2 ? &rig->store.lose_after : &rig->store.error_at) = rig->store.commands + at;
        must(!load(rig) && rig->found != SNAPSHOTS_DAMAGED);
    }
    must(load(rig));
    snapshots_rig_free(rig);
}

static int flushes_left;

static void flush_or_break(struct store *store)
{
    if (flushes_left-- == 0)
        fake_store_lose(CONTAINER_OF(store, struct fake_store, store));
}

Test(background_load, ends_once_if_the_connection_breaks_while_it_asks_ahead)
{
    struct snapshots_rig *rig = saved_rig(500);
    rig->store.store.flush = flush_or_break;
    int breaks = 0;
    for (flushes_left = 0; !load(rig); flushes_left = ++breaks)
        must(rig->found == SNAPSHOTS_AWAY);
    must(breaks > 3 && flushes_left == 0);
    snapshots_rig_free(rig);
}

Test(background_load, waits_for_the_rows_that_it_asked_for_before_it_reports_damage)
{
    struct snapshots_rig *rig = saved_rig(500);
    const char *fields[] = {"1", "250", "500"};
    for (size_t i = 0; i < ARRAY_LEN(fields); i++)
        fake_store_edit(&rig->store, USERS, fields[i], "{");
    must(!load(rig) && rig->found == SNAPSHOTS_DAMAGED);
    snapshots_rig_free(rig);
}

Test(background_load, of_a_transfer_takes_rows_twice_and_shares_the_thread)
{
    struct snapshots_rig *rig = saved_rig(3000);
    struct fsm *serving = fsm_of(rig->users);
    state_load_with(rig->users, &thread.background);
    struct fsm *kept = serving->ops->create(serving), *dropped = serving->ops->create(serving);
    struct fsm_version version = version_of(rig->users);
    struct fsm_summary summary = fsm_summary_of(&version);
    struct map_cursor cursor;
    map_seek(&cursor, &version.rows, (struct map_range){0, version.rows.count});
    for (struct map_row row; map_next(&cursor, &row);) {
        must(kept->ops->load(kept, row) == 0 && dropped->ops->load(dropped, row) == 0);
        if (row.value.len % 3 == 0)
            must(kept->ops->load(kept, row) == 0);
    }
    fsm_destroy(dropped);
    must(kept->ops->loaded(kept, &summary) == 0 && thread.job != nullptr);
    state_check(state_of(kept));
    fsm_destroy(kept);
    map_drop(&version.rows);
    snapshots_rig_free(rig);
}
