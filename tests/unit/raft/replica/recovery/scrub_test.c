/* When and how fast replicas read their logs to find damage. */
#include "tests/unit/raft/replica/counter_rig.h"

#include <string.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

#define HOUR_MS      UINT64_C(3600000)
#define BYTES_PER_S  1024u
#define SEGMENT_RATE 16384u /* bytes a second, at which a stretch is one segment */
#define PASS_MS      3000u  /* suffices for the rig's log at that rate */

static struct counter_node *restart_with_scrubbing(uint32_t bytes_per_s)
{
    struct counter_node *node = &trio.nodes[0];
    counter_stop(node);
    trio.scrub_bytes_per_s = bytes_per_s;
    counter_start(node);
    return node;
}

/* Returns the bytes that the node reads past the page cache in this time. */
static uint64_t read_during(const struct counter_node *node, uint64_t ms)
{
    uint64_t before = node->disk.direct_read_bytes;
    counter_run(ms);
    return node->disk.direct_read_bytes - before;
}

Test(replica_counter, scrubs_at_the_start_and_then_four_times_a_day)
{
    struct counter_node *node = restart_with_scrubbing(SEGMENT_RATE);
    for (unsigned hour = 0; hour <= 24; hour++) {
        if (hour % 6 == 0)
            cr_assert(gt(u64, read_during(node, PASS_MS), 0), "hour %u", hour);
        else
            cr_assert(eq(u64, read_during(node, 30), 0), "hour %u", hour);
        trio.clock_ms += HOUR_MS;
    }
}

Test(replica_counter, scrubs_at_the_set_rate_although_blocks_are_larger_than_stretches)
{
    struct counter_node *node = restart_with_scrubbing(BYTES_PER_S);
    uint64_t bytes = 0, stretches = 0;
    for (uint64_t ms = 0; ms < 5000; ms += 10) {
        uint64_t more = read_during(node, 10);
        if (more == 0)
            continue;
        uint64_t due_ms = bytes * 1000 / BYTES_PER_S;
        cr_assert(ge(u64, ms, due_ms));
        cr_assert(le(u64, ms, due_ms + due_ms / 10 + 100));
        bytes += more;
        stretches++;
    }
    cr_assert(ge(u64, stretches, 3));
}

/* Returns a byte of the entry on the disk that added this amount, which is also its request id. */
static uint8_t *find_entry(struct counter_node *node, uint8_t amount)
{
    struct request_id id = {{amount}};
    for (int i = 0; i < node->disk.names; i++) {
        uint64_t size = 0;
        const char *name = node->disk.name[i].name;
        uint8_t *bytes = fake_disk_bytes(&node->disk, name, &size);
        uint8_t *found = bytes != nullptr ? memmem(bytes, size, &id, sizeof(id)) : nullptr;
        if (found != nullptr && strstr(name, ".wal") != nullptr)
            return found;
    }
    cr_fatal("the log lacks the entry");
    return nullptr;
}

Test(replica_counter, the_next_scrub_repairs_what_rots_between_two_passes)
{
    struct counter_node *node = restart_with_scrubbing(SEGMENT_RATE);
    counter_run(PASS_MS);
    cr_assert(counter_add(node, 201) > 0);
    counter_run(100);
    *find_entry(node, 201) ^= 1;
    counter_run(600);
    cr_assert(eq(u64, replica_measures(node->replica).damage, 0));

    trio.clock_ms += 6 * HOUR_MS;
    counter_run(PASS_MS);
    cr_assert(eq(u64, replica_measures(node->replica).damage, 1));
    cr_assert(eq(u64, replica_measures(node->replica).repaired, 1));
    cr_assert(find_entry(node, 201) != nullptr);
}

Test(replica_counter, reports_a_gap_in_its_log_and_scrubs_until_that_segment_is_gone)
{
    struct counter_node *node = restart_with_scrubbing(SEGMENT_RATE);
    counter_run(PASS_MS);
    cr_assert(counter_add(node, 201) > 0);
    counter_run(100);
    /* The entry's header and the copy of it in the next sector are both lost. */
    memset(find_entry(node, 201) - RECORD_HEADER_BYTES, 0xff,
           DISK_SECTOR_BYTES + 4 * RECORD_HEADER_BYTES);
    node->replica->saves.after_ms = UINT64_MAX; /* Without snapshots the segment must stay. */
    trio.clock_ms += 6 * HOUR_MS;
    counter_run(PASS_MS);
    cr_assert(replica_status(node->replica).log_has_gap);
    cr_assert(gt(u64, read_during(node, 1000), 0));
    cr_assert(eq(u64, replica_measures(node->replica).damage, 1));

    node->replica->saves.after_ms = 0;
    counter_run(PASS_MS); /* No further write is needed. */
    cr_assert(not(replica_status(node->replica).log_has_gap));
    cr_assert(eq(u64, read_during(node, 1000), 0));
}
