/* The renewal of the log and the store after an erasure. */
#include "tests/unit/raft/replica/counter_rig.h"

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

/* Adds the amount by an entry that counts as an erasure. No other reason for a snapshot is left. */
static void erase(uint8_t amount)
{
    for (struct counter_node *node = trio.nodes; node < trio.nodes + NODES; node++)
        if (node->replica != nullptr)
            node->replica->driver.options.snapshot_entries = UINT32_MAX;
    cr_assert(counter_add(&trio.nodes[0], amount) != 0);
    counter_erased = replica_status(trio.nodes[0].replica).applied;
}

static bool is_renewed(const struct counter_node *node)
{
    return !wal_has_records_before(node->replica->driver.wal, (raft_index){counter_erased});
}

Test(replica_counter, renews_an_idle_log_and_store_within_the_period)
{
    erase(21);
    counter_run(ERASE_MS / 4);
    for (struct counter_node *node = trio.nodes; node < trio.nodes + NODES; node++)
        cr_assert(is_renewed(node) == false && replica_erasure(node->replica).pending);
    counter_run(ERASE_MS / 2);
    for (struct counter_node *node = trio.nodes; node < trio.nodes + NODES; node++) {
        cr_assert(is_renewed(node) && node->log_renewals == 1);
        cr_assert(eq(u64, replica_store_to_renew(node->replica), counter_erased));
        replica_store_renewed(node->replica);
        cr_assert(not(replica_erasure(node->replica).pending));
    }
    for (struct counter_node *node = trio.nodes; node < trio.nodes + NODES; node++)
        counter_stop(node);
    for (struct counter_node *node = trio.nodes; node < trio.nodes + NODES; node++)
        counter_start(node);
    counter_run(1000);
    for (struct counter_node *node = trio.nodes; node < trio.nodes + NODES; node++)
        cr_assert(replica_store_to_renew(node->replica) != 0, "a start renews the store again");
    counter_add_range(22, 23);
}

Test(replica_counter, renews_a_replaced_store_again)
{
    struct replica *replica = trio.nodes[1].replica;
    erase(21);
    counter_run(ERASE_MS);
    replica_store_renewed(replica);
    counter_run(ERASE_MS);
    cr_assert(not(replica_erasure(replica).pending));
    replica_store_lost(replica);
    cr_assert(replica_erasure(replica).pending);
    counter_run(ERASE_MS / 4 * 3);
    cr_assert(eq(u64, replica_store_to_renew(replica), counter_erased));
    replica_store_renewed(replica);
    cr_assert(replica_erasure(replica).pending == false && trio.nodes[1].log_renewals == 1);
}

/* The store is never renewed here, which must not hold up the log. */
Test(replica_counter, renews_about_once_a_period_however_much_is_erased, .description = "slow")
{
    for (uint8_t amount = 21; amount < 21 + 60; amount++) {
        erase(amount);
        counter_run(ERASE_MS / 10);
    }
    for (struct counter_node *node = trio.nodes; node < trio.nodes + NODES; node++) {
        cr_assert(node->log_renewals >= 6 && node->log_renewals <= 8, "%u", node->log_renewals);
        cr_assert(ge(u64, replica_erasure(node->replica).overdue_ms, 4 * ERASE_MS));
    }
}

Test(replica_counter, keeps_its_log_while_no_snapshot_has_the_erasure)
{
    struct counter_node *node = &trio.nodes[1];
    node->replica->saves.after_ms = trio.clock_ms + 2 * ERASE_MS; /* as after a failed save */
    erase(21);
    counter_run(ERASE_MS + 500);
    cr_assert(is_renewed(node) == false && replica_store_to_renew(node->replica) == 0);
    cr_assert(replica_erasure(node->replica).overdue_ms > 0);
    counter_run(ERASE_MS);
    cr_assert(is_renewed(node) && replica_store_to_renew(node->replica) != 0);
}

Test(replica_counter, renews_at_once_what_was_erased_while_it_was_down)
{
    counter_stop(&trio.nodes[2]);
    erase(21);
    counter_run(ERASE_MS);
    cr_assert(is_renewed(&trio.nodes[0]) && is_renewed(&trio.nodes[1]));
    counter_start(&trio.nodes[2]);
    counter_run(ERASE_MS / 4);
    cr_assert(is_renewed(&trio.nodes[2]));
}

Test(replica_counter, renews_a_log_whose_truncated_entries_went_beyond_its_end)
{
    struct counter_node *old = trio.nodes;
    while (replica_status(old->replica).raft.role != RAFT_LEADER)
        old++;
    for (uint8_t i = 100; i < 110; i++)
        replica_write(old->replica, (struct replica_client){0}, &(struct request_id){{i}},
                      bytes_of((const uint8_t[8]){i}, 8));
    counter_turn(old);
    uint64_t highest = replica_status(old->replica).raft.last.n;
    for (struct counter_node *node = trio.nodes; node < trio.nodes + NODES; node++)
        node->inbox_bytes = 0;
    counter_stop(old);
    counter_run(1000);
    counter_start(old);
    counter_run(1000);
    erase(21);
    counter_run(ERASE_MS);
    cr_assert(lt(u64, replica_status(old->replica).raft.last.n, highest));
    cr_assert(is_renewed(old));
}
