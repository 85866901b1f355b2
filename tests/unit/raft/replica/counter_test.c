/* The driver, snapshots and backups need nothing of the directory. */
#include "raft/node/backup.h"
#include "tests/unit/raft/replica/counter_rig.h"

#include <errno.h>
#include <stdio.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

Test(replica_counter, is_replicated_and_applies_a_request_once)
{
    cr_assert(eq(u64, counter_add(&trio.nodes[2], 3), 6));
    for (uint32_t i = 0; i < NODES; i++)
        cr_assert(eq(u64, counter_total(replica_fsm(trio.nodes[i].replica)), 210));
}

Test(replica_counter, refuses_a_command_of_a_later_format)
{
    for (uint32_t i = 0; i < NODES; i++) {
        cr_assert(eq(u64, counter_add(&trio.nodes[i], 0), 0));
        cr_assert(eq(int, trio.refusal, CALL_FORMAT));
    }
}

Test(replica_counter, is_founded_in_the_newest_format)
{
    cr_assert(eq(u32, replica_members(trio.nodes[0].replica)->format, FORMAT_NEWEST));
    cr_assert(eq(u32, trio.raised, 0));
}

Test(replica_counter, ends_a_turn_when_its_entries_did_much_work)
{
    struct counter_node *node = &trio.nodes[0];
    counter_work = 40 * WORK_MS;
    for (uint8_t i = 21; i <= 40; i++)
        replica_write(node->replica, (struct replica_client){0}, &(struct request_id){{i}},
                      bytes_of((const uint8_t[8]){i}, 8));
    for (uint32_t i = 0; i < 100; i++) {
        uint64_t applied = replica_status(node->replica).applied;
        counter_run(10);
        cr_assert(le(u64, replica_status(node->replica).applied, applied + 2));
    }
    cr_assert(eq(u64, counter_total(replica_fsm(node->replica)), 820));
}

Test(replica_counter, saves_a_snapshot_after_costly_entries)
{
    uint64_t saved = replica_status(trio.nodes[0].replica).snapshot_index;
    trio.nodes[0].replica->driver.options.snapshot_entries = UINT32_MAX;
    counter_add_range(21, 22);
    cr_assert(eq(u64, replica_status(trio.nodes[0].replica).snapshot_index, saved));
    counter_work = SAVES_WORK_MAX / 2;
    counter_add_range(23, 24);
    cr_assert(gt(u64, replica_status(trio.nodes[0].replica).snapshot_index, saved));
}

Test(replica_counter, saves_at_a_stop_but_does_not_wait_to_refill_a_restarted_store)
{
    for (uint32_t i = 0; i < NODES; i++)
        trio.nodes[i].replica->driver.options.snapshot_entries = UINT32_MAX;
    counter_work = SAVES_WORK_AT_STOP;
    counter_add_range(21, 22);
    replica_store_lost(trio.nodes[2].replica);
    for (uint32_t i = 1; i < NODES; i++) {
        struct replica *replica = trio.nodes[i].replica;
        cr_assert(not(replica->saves.under_way));
        replica_stop(replica);
        replica_turn(replica);
        cr_assert(replica->saves.under_way);
        cr_assert(replica_awaits_save(replica) == (i == 1));
    }
}

Test(replica_counter, restarts_from_its_snapshot)
{
    for (uint32_t i = 0; i < NODES; i++) {
        cr_assert(trio.nodes[i].differences > 0 && trio.nodes[i].lost == 0);
        counter_stop(&trio.nodes[i]);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        counter_start(&trio.nodes[i]);
        cr_assert(gt(u64, trio.nodes[i].loaded_index, 16));
    }
    cr_assert(eq(u64, counter_add(&trio.nodes[0], 3), 6));
    counter_add_range(21, 22);
}

Test(replica_counter, notices_a_row_that_was_changed_in_redis)
{
    fake_store_edit(&trio.nodes[0].store, "rollcall:test:1:totals", "0174", "00");
    counter_run(200);
    cr_assert(eq(u32, trio.nodes[0].lost, 1));
}

Test(replica_counter, is_sent_to_a_node_that_is_behind_the_log)
{
    counter_stop(&trio.nodes[2]);
    counter_add_range(21, 120);
    counter_start(&trio.nodes[2]);
    counter_run(2000);
    cr_assert(gt(u32, trio.nodes[2].installed, 0));
    cr_assert(eq(u64, counter_total(replica_fsm(trio.nodes[2].replica)), 7260));
    cr_assert(eq(u64, counter_add(&trio.nodes[2], 100), 5050));
}

static int write_file(void *file, struct bytes bytes)
{
    return fwrite(bytes.at, 1, bytes.len, file) == bytes.len ? 0 : -EIO;
}

static int64_t read_file(void *file, uint8_t *buffer, size_t len)
{
    return (int64_t)fread(buffer, 1, len, file);
}

Test(replica_counter, is_backed_up_and_read_back)
{
    struct fsm *fsm = replica_fsm(trio.nodes[0].replica), *copy = counter_new();
    struct fsm_status status = fsm_status(fsm);
    struct backup_head head = {.cluster = bytes_of_text("test"), .index = status.index, .term = 1};
    struct backup_writer writer = {.write = write_file, .context = tmpfile()};
    struct backup_reader reader;
    cr_assert(writer.context != nullptr);
    cr_assert(eq(int, backup_save(&writer, fsm, &head), 0));
    cr_assert(eq(int, fseek(writer.context, 0, SEEK_SET), 0));
    cr_assert(eq(int, backup_open(&reader, read_file, writer.context), 0));
    cr_assert(eq(int, backup_load(&reader, copy), 0), "%s", reader.text);
    cr_assert(eq(u64, counter_total(copy), 210));
    cr_assert(eq(u64, fsm_status(copy).index, status.index));
    cr_assert(eq(u64, fsm_status(copy).digest, status.digest));
    backup_done(&reader);
    fsm_destroy(copy);
    cr_assert(eq(int, fclose(writer.context), 0));
}
