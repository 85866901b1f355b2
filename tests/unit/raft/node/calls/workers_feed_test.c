/* The change feed over the workers' socket. */
#include "raft/core/state.h"
#include "raft/replica/turn.h"
#include "tests/unit/raft/node/workers_rig.h"

static void write_user(struct worker *worker, uint64_t number, const char *name)
{
    worker_write(worker, number, number, name);
    (void)worker_expect(worker, CALL_WRITTEN);
}

static struct call_changes follow(struct worker *worker, struct call_follow ask)
{
    ask.consistency = CALL_LINEARIZABLE;
    worker_send(worker, (struct call){.kind = CALL_FOLLOW, .follow = ask});
    struct call call = worker_expect(worker, CALL_CHANGES);
    must(call.changes.call == ask.call);
    return call.changes;
}

Test(workers_feed, goes_page_by_page_from_the_beginning)
{
    struct workers_rig *rig = workers_rig_new();
    struct worker worker = worker_greeted(rig);
    for (uint64_t i = 1; i <= 5; i++)
        write_user(&worker, i, "name");
    struct call_follow ask = {.call = 10, .limit = 2};
    uint64_t seen = 0;
    for (bool last = false; !last; ask.call++) {
        struct call_changes page = follow(&worker, ask);
        struct reader in = reader_of(page.changes);
        for (; reader_left(&in) > 0; seen++)
            must(user_get(&in).id == seen + 1);
        ask.begin = ask.cluster == 0 ? page.index : ask.begin;
        ask.cluster = page.cluster;
        ask.after = page.next;
        last = page.last != 0;
        must(page.result == CALL_FEED_GOOD && (!last || page.next == page.index));
    }
    cr_assert(eq(u64, seen, 5));
    worker_close(&worker);
    workers_rig_free(rig);
}

Test(workers_feed, tells_who_waits_of_the_next_change_and_only_then)
{
    struct workers_rig *rig = workers_rig_new();
    struct worker worker = worker_greeted(rig), other = worker_greeted(rig);
    struct call call;
    write_user(&other, 1, "Ann");
    struct call_changes page = follow(&worker, (struct call_follow){.call = 2});
    struct call_follow wait = {
        .call = 3, .cluster = page.cluster, .after = page.next, .wait_ms = 60000};
    worker_send(&worker, (struct call){.kind = CALL_FOLLOW, .follow = wait});
    for (unsigned i = 0; i < 20; i++)
        workers_rig_turn(rig);
    cr_assert(not(worker_next(&worker, false, &call)));
    write_user(&other, 4, "Bob");
    call = worker_expect(&worker, CALL_CHANGES);
    struct reader in = reader_of(call.changes.changes);
    must(bytes_equal(user_get(&in).name, bytes_of_text("Bob")) && reader_done(&in));
    cr_assert(eq(u64, call.changes.next, call.changes.index));
    wait.call = 4; /* of what came before it waited, it is told at once */
    worker_send(&worker, (struct call){.kind = CALL_FOLLOW, .follow = wait});
    bool told = false;
    for (unsigned i = 0; i < 1000 && !told; i++) {
        workers_rig_turn(rig);
        told = worker_next(&worker, false, &call);
    }
    cr_assert(told && call.kind == CALL_CHANGES && call.changes.changes.len > 0);
    wait = (struct call_follow){.call = 5, .after = call.changes.next, .wait_ms = 50};
    worker_send(&worker, (struct call){.kind = CALL_FOLLOW, .follow = wait});
    call = worker_expect(&worker, CALL_CHANGES); /* after its time, without a change */
    cr_assert(eq(sz, call.changes.changes.len, 0));
    worker_close(&other);
    worker_close(&worker);
    workers_rig_free(rig);
}

/* What it has may be old: who waits is sent to another node when the time is over, not before. */
Test(workers_feed, tells_nothing_while_the_node_is_not_ready)
{
    struct workers_rig *rig = workers_rig_new();
    struct worker worker = worker_greeted(rig);
    struct call_changes page = follow(&worker, (struct call_follow){.call = 2});
    struct call_follow wait = {
        .call = 3, .cluster = page.cluster, .after = page.next, .wait_ms = 100};
    write_user(&worker, 1, "Ann");
    rig->replica->raft->diverged = true;
    worker_send(&worker, (struct call){.kind = CALL_FOLLOW, .follow = wait});
    cr_assert(eq(int, worker_expect(&worker, CALL_REFUSED).refused.reason, CALL_NO_LEADER));
    rig->replica->raft->diverged = false;
    wait.call = 4;
    worker_send(&worker, (struct call){.kind = CALL_FOLLOW, .follow = wait});
    cr_assert(gt(sz, worker_expect(&worker, CALL_CHANGES).changes.changes.len, 0));
    worker_close(&worker);
    workers_rig_free(rig);
}

Test(workers_feed, refuses_the_place_of_another_cluster_and_a_number_that_is_open)
{
    struct workers_rig *rig = workers_rig_new();
    struct worker worker = worker_greeted(rig);
    write_user(&worker, 1, "Ann");
    struct call_changes page = follow(&worker, (struct call_follow){.call = 2});
    uint64_t far = UINT64_C(1) << 50; /* it must not wait for that entry */
    struct call_follow ask = {.call = 3, .cluster = page.cluster ^ 1, .after = far};
    cr_assert(eq(int, follow(&worker, ask).result, CALL_FEED_OTHER_CLUSTER));
    ask = (struct call_follow){.call = 4, .after = page.next, .wait_ms = 60000};
    worker_send(&worker, (struct call){.kind = CALL_FOLLOW, .follow = ask});
    worker_send(&worker, (struct call){.kind = CALL_DROP, .drop = {.call = 4}});
    worker_send(&worker, (struct call){.kind = CALL_FOLLOW, .follow = ask}); /* the first is gone */
    cr_assert(eq(int, follow(&worker, (struct call_follow){.call = 5}).result, CALL_FEED_GOOD));
    worker_send(&worker, (struct call){.kind = CALL_FOLLOW, .follow = ask});
    cr_assert(worker_is_dropped(&worker));
    worker_close(&worker);
    workers_rig_free(rig);
}
