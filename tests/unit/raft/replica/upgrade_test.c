/* Node 1 of three, in a cluster whose format is about to rise. */
#include "tests/unit/raft/replica/member_rig.h"

#include <errno.h>

#define INTERVAL 20u
/* The format of a store that must be raised before it serves. */
#define REPLAYED (FORMAT_LIVE - 1)

static struct member_rig *member;

static void end(void)
{
    member_free(member);
}

static void pass(uint64_t ms)
{
    member->now_ms += ms;
    member_turns(member);
}

static uint64_t applied_format(void)
{
    return replica_view(member->replica)->counters.format;
}

/* --- from the last release -------------------------------------------------------------------- */

/* Node 2 leads and is new. Node 3 runs the last release. */
static void begin_beside_the_last_release(void)
{
    member = member_new();
    member->replica->driver.options.snapshot_entries = INTERVAL;
    member->replica->reads.ready = true; /* only a ready node saves */
    replica_peer_reads(member->replica, (raft_node_id){2}, FORMAT_NEWEST);
    replica_peer_reads(member->replica, (raft_node_id){3}, FORMAT_LIVE);
    member_hear_format(member, FORMAT_LIVE);
    replica_saved(member->replica, true, member->saving);
    member->saving = 0;
}

TestSuite(replica_upgrade, .init = begin_beside_the_last_release, .fini = end);

static void hear_users(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        member_hear_command(member, (struct users_command){.kind = USERS_CREATE});
}

Test(replica_upgrade, saves_as_soon_as_the_format_rises)
{
    hear_users(1);
    cr_assert(eq(u64, member->saving, 0));
    member_hear_format(member, FORMAT_NEWEST);
    cr_assert(eq(u64, member->saving, 3));
    cr_assert(eq(u32, member_logged(member, "format_raised"), 2)); /* once for each format */
    cr_assert(eq(u64, applied_format(), FORMAT_NEWEST));
}

Test(replica_upgrade, stores_the_fence_against_the_last_release_only_with_the_rise)
{
    hear_users(1);
    cr_assert(eq(u64, replica_view(member->replica)->counters.rise_16, 0));
    member_hear_format(member, FORMAT_NEWEST);
    cr_assert(eq(u64, replica_view(member->replica)->counters.rise_16, 3));
}

Test(replica_upgrade, saves_and_compares_digests_before_the_rise)
{
    hear_users(2 * INTERVAL);
    cr_assert(ne(u64, member->saving, 0));
    uint32_t before = member->said[PEER_DIGEST];
    pass(1000);
    cr_assert(eq(u32, member->said[PEER_DIGEST] - before, 2));
}

Test(replica_upgrade, offers_a_snapshot_to_the_last_release)
{
    const struct peer_control request = {.kind = PEER_SNAPSHOT_REQUEST};
    must(member_hear_control(member, 3, request) == 0);
    cr_assert(eq(u32, member->said[PEER_SNAPSHOT_OFFER], 1));
}

static int needs_the_newest_format(struct bytes command, uint32_t format)
{
    (void)command;
    return format < FORMAT_NEWEST ? -EPROTONOSUPPORT : 0;
}

static enum call_reason write_creation(void)
{
    uint8_t bytes[USERS_COMMAND_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    users_command_put(&out, &(struct users_command){.kind = USERS_CREATE});
    member->refused = 0;
    replica_write(member->replica, (struct replica_client){0}, &(struct request_id){{1}},
                  writer_bytes(&out));
    return member->refused;
}

Test(replica_upgrade, refuses_new_commands_until_the_format_rises)
{
    static struct fsm_ops ops;
    struct fsm *fsm = member->replica->driver.fsm;
    ops = *fsm->ops;
    ops.check = needs_the_newest_format;
    fsm->ops = &ops;
    cr_assert(eq(int, write_creation(), CALL_FORMAT));
    member_hear_format(member, FORMAT_NEWEST);
    cr_assert(eq(int, write_creation(), 0));
}

Test(replica_upgrade, founds_a_restored_cluster_in_the_newest_format)
{
    struct replica *replica = member->replica;
    struct members *newest = &replica->membership.at[replica->membership.count - 1].members;
    struct raft_configuration founders = members_configuration(newest);
    newest->cluster = (struct raft_cluster_id){0};
    cr_assert(eq(u32, membership_next(&replica->membership, &replica->driver, &founders).format,
                 FORMAT_NEWEST));
    replica->driver.applied = 0; /* an empty cluster suits its oldest founder */
    cr_assert(eq(u32, membership_next(&replica->membership, &replica->driver, &founders).format,
                 FORMAT_LIVE));
}

/* --- from an older store ---------------------------------------------------------------------- */

/* The member leads a cluster of an older format. Node 2 votes for it, and node 3 stays silent. */
static void begin_with_an_older_store(void)
{
    member = member_sure();
    member_hear_format(member, REPLAYED);
    member_elect(member, FORMAT_NEWEST);
    replica_peer_reads(member->replica, (raft_node_id){3}, 0);
}

TestSuite(replica_older_store, .init = begin_with_an_older_store, .fini = end);

/* Node 2 acknowledges the whole log once. */
static void commit(void)
{
    member_hear_match(member, 2, member->round);
    pass(100);
}

Test(replica_older_store, is_raised_to_the_live_format_without_waiting_for_a_silent_member)
{
    for (int i = 0; i < 4; i++)
        commit();
    cr_assert(eq(u64, applied_format(), FORMAT_LIVE));
}

Test(replica_older_store, takes_a_write_only_after_the_rise)
{
    must(write_creation() == 0);
    pass(0);
    for (int i = 0; directory_count_users(replica_view(member->replica)) == 0; i++) {
        cr_assert(lt(int, i, 10));
        commit();
    }
    const struct state_view *view = replica_view(member->replica);
    cr_assert(view->counters.rise_15 != 0 && view->counters.rise_15 < view->index);
    cr_assert(gt(u64, rig_directory(replica_fsm(member->replica)).changed, view->counters.rise_15));
}

Test(replica_older_store, is_not_ready_and_answers_no_read_before_the_rise)
{
    replica_read(member->replica, (struct replica_client){.call = 1}, true, 0);
    for (int i = 0; applied_format() < FORMAT_LIVE; i++) {
        cr_assert(lt(int, i, 10));
        cr_assert(member->readable == 0 && !replica_status(member->replica).ready);
        commit();
    }
    commit();
    commit();
    cr_assert(member->readable == 1 && replica_status(member->replica).ready);
}

/* A leader of the last release does not raise the format while an older node runs. */
Test(replica_older_leader, gets_no_write_and_requests_are_told_to_upgrade, .fini = end)
{
    member = member_sure();
    replica_peer_reads(member->replica, (raft_node_id){2}, FORMAT_LIVE);
    member_hear_format(member, REPLAYED);
    must(write_creation() == 0);
    for (int read = 0; read < 2; read++) {
        for (uint64_t ms = 0; member->refused == 0; ms += 100) {
            cr_assert(le(u64, ms, 2 * REPLICA_WAIT_MS));
            member_hear_command(member, (struct users_command){.kind = USERS_CREATE});
            pass(100);
        }
        cr_assert(eq(int, member->refused, CALL_FORMAT));
        member->refused = 0;
        replica_read(member->replica, (struct replica_client){.call = 1}, true, 0);
    }
    cr_assert(eq(u32, member->said[PEER_FORWARD], 0));
}

Test(replica_older_leader, makes_no_node_ready_by_confirming_a_read, .fini = end)
{
    member = member_sure();
    member_hear_format(member, REPLAYED);
    replica_read(member->replica, (struct replica_client){.call = 1}, true, 0);
    for (uint32_t format = REPLAYED; format <= FORMAT_LIVE; format++) {
        member_hear_format(member, format);
        for (int round = 0; round < 2; round++) {
            struct raft_message confirm = {
                .from = {2}, .term = {1}, .kind = RAFT_READ_INDEX_RESPONSE};
            confirm.read_index_response =
                (struct raft_read_index_response){member->replica->reads.token, 1, {2}};
            must(member_hear(member, confirm) == 0);
            pass(0);
        }
        cr_assert(eq(u32, member->readable, format == FORMAT_LIVE));
        cr_assert(eq(int, member->replica->reads.ready, format == FORMAT_LIVE));
    }
}
