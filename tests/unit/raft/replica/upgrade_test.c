/* Node 1 of three in a cluster whose format has not risen to FORMAT_ROWS. */
#include "raft/node/backup.h"
#include "tests/unit/raft/replica/member_rig.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define OLD      FORMAT_TOMBSTONES
#define INTERVAL 20u

static struct member_rig *member;

/* Node 2 leads and is new. Node 3 is older. */
static void begin(void)
{
    member = member_new();
    member->replica->driver.options.snapshot_entries = INTERVAL;
    member->replica->reads.ready = true; /* only a ready node saves */
    replica_peer_reads(member->replica, (raft_node_id){2}, FORMAT_NEWEST);
    replica_peer_reads(member->replica, (raft_node_id){3}, OLD);
    member_hear_format(member, OLD);
}

static void end(void)
{
    member_free(member);
}

TestSuite(replica_upgrade, .init = begin, .fini = end);

static void pass(uint64_t ms)
{
    member->now_ms += ms;
    member_turns(member);
}

static void hear_users(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        member_hear_command(member, (struct users_command){.kind = USERS_CREATE});
}

static void end_save(bool durable)
{
    uint64_t index = member->saving;
    must(index != 0);
    member->saving = 0;
    replica_saved(member->replica, durable, index);
}

Test(replica_upgrade, saves_nothing_by_itself_and_says_so_once)
{
    hear_users(3 * INTERVAL);
    replica_store_lost(member->replica);
    replica_stop(member->replica);
    pass(1000);
    cr_assert(eq(u64, member->saving, 0));
    cr_assert(eq(u32, member_logged(member, "snapshot_deferred"), 1));
}

Test(replica_upgrade, saves_as_soon_as_the_format_rises)
{
    hear_users(1);
    member_hear_format(member, FORMAT_ROWS);
    cr_assert(eq(u64, member->saving, 3));
    cr_assert(eq(u32, member_logged(member, "format_raised"), 1));
}

Test(replica_upgrade, saves_and_compares_digests_beside_a_node_that_has_rows)
{
    replica_peer_reads(member->replica, (raft_node_id){3}, FORMAT_ROWS);
    member_hear_format(member, FORMAT_ROWS);
    end_save(true);
    hear_users(2 * INTERVAL);
    uint32_t before = member->said[PEER_DIGEST];
    pass(1000);
    cr_assert(eq(u32, member->said[PEER_DIGEST] - before, 2));
    end_save(true);
    member_hear_format(member, FORMAT_NEWEST);
    cr_assert(eq(u64, member->saving, member->replica->driver.applied));
    cr_assert(eq(u32, member_logged(member, "format_raised"), 2));
    cr_assert(eq(u64, replica_view(member->replica)->counters.format, FORMAT_NEWEST));
}

Test(replica_upgrade, saves_when_it_is_asked_and_keeps_its_log)
{
    for (int i = 0; i < 3; i++) {
        hear_users(2 * INTERVAL);
        cr_assert(eq(u64, member->saving, 0));
        replica_want_snapshot(member->replica);
        pass(0);
        end_save(false);
        pass(1000);
        end_save(true);
    }
    pass(1000);
    cr_assert(eq(u64, member->replica->driver.log_start, 0));
    member_hear_format(member, FORMAT_ROWS);
    pass(1000);
    cr_assert(gt(u64, member->replica->driver.log_start, 0));
}

Test(replica_upgrade, frees_a_full_disk_with_one_requested_snapshot)
{
    member->disk.room = 0;
    for (int i = 0; !replica_status(member->replica).wal_full; i++) {
        must(i < 1000);
        hear_users(1);
        pass(200);
    }
    cr_assert(eq(u64, member->saving, 0));
    replica_want_snapshot(member->replica);
    pass(0);
    uint64_t index = member->saving;
    end_save(true);
    cr_assert(eq(u64, member->replica->driver.log_start, index));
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
    cr_assert(
        eq(u32, membership_next(&replica->membership, &replica->driver, &founders).format, OLD));
}

Test(replica_upgrade, offers_a_snapshot_to_new_nodes_only)
{
    const struct peer_control request = {.kind = PEER_SNAPSHOT_REQUEST};
    for (int i = 0; i < 3; i++) {
        must(member_hear_control(member, 3, request) == 0);
        pass(1000);
    }
    cr_assert(eq(u32, member->said[PEER_SNAPSHOT_OFFER] + member->said[PEER_SNAPSHOT_END], 0));
    cr_assert(eq(u32, member_logged(member, "snapshot_withheld"), 1));
    must(member_hear_control(member, 2, request) == 0);
    cr_assert(eq(u32, member->said[PEER_SNAPSHOT_OFFER], 1));
    replica_peer_reads(member->replica, (raft_node_id){2}, OLD); /* it was downgraded */
    pass(1000);
    cr_assert(eq(u32, member->said[PEER_SNAPSHOT_OFFER], 1));
}

Test(replica_upgrade, compares_digests_with_new_nodes_only)
{
    uint32_t before = member->said[PEER_DIGEST];
    pass(1000);
    cr_assert(eq(u32, member->said[PEER_DIGEST] - before, 1));
    replica_peer_reads(member->replica, (raft_node_id){3}, OLD);
    cr_assert(eq(u32, member_logged(member, "member_older"), 1));
    struct peer_control digest = {.kind = PEER_OLD_DIGEST, .old_digest = {.index = 1}};
    must(member_hear_control(member, 3, digest) == 0);
    cr_assert(eq(u32, member_logged(member, "state_diverged"), 0));
    digest = (struct peer_control){.kind = PEER_DIGEST, .digest = {.index = 1}};
    must(member_hear_control(member, 2, digest) == 0);
    cr_assert(eq(u32, member_logged(member, "state_diverged"), 1));
}

static enum call_reason add_directory(void)
{
    uint8_t bytes[USERS_COMMAND_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    users_command_put(&out, &(struct users_command){.kind = USERS_ADD_DIRECTORY,
                                                    .add_directory = {bytes_of_text("acme"), 0}});
    member->refused = 0;
    replica_write(member->replica, (struct replica_client){0}, &(struct request_id){{1}},
                  writer_bytes(&out));
    return member->refused;
}

Test(replica_upgrade, refuses_new_commands_until_the_format_rises)
{
    cr_assert(eq(int, add_directory(), CALL_FORMAT));
    member_hear_format(member, FORMAT_ROWS);
    cr_assert(eq(int, add_directory(), 0));
}

/* Node 3 sends a state of release 0.2. A backup has the same numbers and packed bytes. */
static int hear_old_state(uint32_t format, uint64_t *ret_users)
{
    static uint8_t payload[1u << 16];
    uint8_t list[MEMBERS_BYTES_MAX], header[BACKUP_HEADER_BYTES];
    struct writer out = writer_of(list, sizeof(list));
    struct members members = member_list();
    struct backup_reader reader;
    int file = open("tests/formats/0.2/backup", O_RDONLY | O_CLOEXEC);
    must(file >= 0 && backup_open(&reader, backup_read_file, &file) == 0);
    members.format = format;
    members_put(&out, &members);
    struct peer_control control = {
        .kind = PEER_OLD_OFFER,
        .old_offer = {.index = reader.head.index, .term = 1, .members = writer_bytes(&out)}};
    memcpy(control.old_offer.numbers.at, reader.numbers, sizeof(reader.numbers));
    *ret_users = reader.numbers[0];
    int result = member_hear_control(member, 3, control);
    for (uint64_t i = 0; result == 0 && reader.chain.last != BACKUP_END; i++) {
        struct bytes head = bytes_of(header, sizeof(header));
        struct backup_block block;
        uint32_t len = 0;
        must(backup_read_file(&file, header, sizeof(header)) == sizeof(header));
        must(backup_header(&reader.chain, head, &len) == BACKUP_GOOD && len <= sizeof(payload));
        must(backup_read_file(&file, payload, len) == len);
        must(backup_payload(&reader.chain, head, bytes_of(payload, len), &block) == BACKUP_GOOD);
        control = (struct peer_control){.kind = PEER_OLD_CHUNK,
                                        .old_chunk = {.index = reader.head.index,
                                                      .after = i,
                                                      .next_after = i + 1,
                                                      .last = block.type == BACKUP_END}};
        if (block.type != BACKUP_END)
            *(block.type == BACKUP_ROWS ? &control.old_chunk.items : &control.old_chunk.answers) =
                block.payload;
        result = member_hear_control(member, 3, control);
    }
    backup_done(&reader);
    must(close(file) == 0);
    return result;
}

Test(replica_upgrade, saves_and_installs_the_state_of_an_older_node)
{
    uint64_t users;
    cr_assert(eq(int, hear_old_state(OLD, &users), 0));
    pass(0);
    cr_assert(eq(u64, directory_count_users(replica_view(member->replica)), 0));
    end_save(true);
    cr_assert(users > 0 && directory_count_users(replica_view(member->replica)) == users);
}

Test(replica_upgrade, refuses_a_state_that_an_older_node_built_after_the_rise)
{
    uint64_t users;
    cr_assert(eq(int, hear_old_state(FORMAT_ROWS, &users), -EBADMSG));
}
