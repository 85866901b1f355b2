/* A follower applies one entry over many turns, and other things happen meanwhile. */
#include "tests/unit/raft/directory/scim/members_support.h"
#include "tests/unit/raft/replica/member_rig.h"

enum { USERS = 100, LONG_ENTRY = USERS + 2 };

static struct member_rig *member;
static struct fsm_status before;

static uint64_t memberships(void)
{
    return view_count(replica_view(member->replica), TABLE_MEMBERS);
}

static void begin_long_entry(void)
{
    member = member_new();
    member_hear_format(member, FORMAT_NEWEST);
    for (unsigned i = 0; i < USERS; i++)
        member_hear_command(member, create_request(0, T("n")).command);
    before = fsm_status(replica_fsm(member->replica));
    member->replica->driver.options.turn_work = 1;
    member_hear_command(
        member, group_command(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, USERS, false)));
    for (unsigned i = 0; i < USERS + 10; i++) /* It has compared all members and written some. */
        replica_turn(member->replica);
    must(replica_status(member->replica).applied == LONG_ENTRY - 1);
}

static void end(void)
{
    member_free(member);
}

TestSuite(replica_slices, .init = begin_long_entry, .fini = end, .timeout = 60);

Test(replica_slices, answers_heartbeats_and_shows_nothing_until_the_entry_is_done)
{
    unsigned turns = 0;
    for (; replica_status(member->replica).applied < LONG_ENTRY; turns++) {
        uint32_t responses = member->said[RAFT_APPEND_ENTRIES_RESPONSE];
        must(turns < USERS && replica_deadline_ms(member->replica) == 0);
        must(memberships() == 0 &&
             fsm_status(replica_fsm(member->replica)).digest == before.digest);
        must(member_hear_append(member, LONG_ENTRY, 0, (struct peer_entry){0}) == 0);
        must(member->said[RAFT_APPEND_ENTRIES_RESPONSE] == responses + 1);
    }
    cr_assert(gt(uint, turns, 10));
    cr_assert(eq(u64, memberships(), USERS));
    state_check(state_of(replica_fsm(member->replica)));
}

/* The leader answers the open round of reads with this index. */
static void grant_reads(uint64_t index)
{
    struct raft_message m = {.from = {2}, .term = {1}, .kind = RAFT_READ_INDEX_RESPONSE};
    member->now_ms += member->replica->driver.options.heartbeat_ms;
    replica_turn(member->replica);
    must(member->replica->reads.phase == ROUND_ASKED);
    m.read_index_response =
        (struct raft_read_index_response){member->replica->reads.token, 1, {index}};
    must(member_hear(member, m) == 0);
}

/* Returns true if a read of this directory is answered while the long entry is unfinished. */
static bool overtakes(const char *directory, uint64_t index)
{
    if (!member->replica->reads.ready)
        grant_reads(1);
    uint32_t before_read = member->readable;
    member->read_directory = T(directory);
    replica_read(member->replica, (struct replica_client){1, index}, false, 0);
    grant_reads(index);
    must(replica_status(member->replica).applied < LONG_ENTRY);
    return member->readable > before_read;
}

Test(replica_slices, holds_up_only_the_reads_that_the_entries_concern)
{
    must(overtakes("other", LONG_ENTRY));
    must(!overtakes("", LONG_ENTRY));
    must(overtakes("other", LONG_ENTRY)); /* It does not wait behind the read that waits. */

    struct users_command create = create_request(0, T("n")).command;
    create.scope.directory = T("other");
    member_hear_command(member, create);
    must(!overtakes("other", LONG_ENTRY + 1));
    must(overtakes("third", LONG_ENTRY + 1));
    member_hear_command(member, (struct users_command){.kind = USERS_REVOKE_TOKEN});
    must(!overtakes("third", LONG_ENTRY + 2));

    while (replica_status(member->replica).applied < LONG_ENTRY + 2)
        replica_turn(member->replica);
    cr_assert(eq(u32, member->readable, 6));
}

Test(replica_slices, holds_up_a_read_only_until_the_last_entry_that_concerns_it)
{
    struct users_command create = create_request(0, T("n")).command;
    create.scope.directory = T("other");
    member_hear_command(member, create);
    member_hear_command(
        member, group_command(SCIM_CREATE, 2, users_between(MEMBERS_AMEND, 1, USERS, false)));
    must(!overtakes("other", LONG_ENTRY + 2));
    while (member->readable == 0)
        replica_turn(member->replica);
    cr_assert(eq(u64, replica_status(member->replica).applied, LONG_ENTRY + 1));
}

Test(replica_slices, lets_no_read_overtake_an_entry_that_is_not_committed_here)
{
    uint8_t bytes[USERS_REQUEST_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct users_request request = create_request(7, T("n"));
    struct raft_status status = raft_status(member->replica->raft);
    users_request_put(&out, &request);
    member->withholds_commit = true;
    must(member_hear_append(
             member, status.last.n, 1,
             (struct peer_entry){.kind = RAFT_COMMAND, .payload = writer_bytes(&out)}) == 0);
    must(raft_status(member->replica->raft).last.n == LONG_ENTRY + 1);
    must(!overtakes("other", LONG_ENTRY + 1));
}

static bool is_concerned(uint64_t ref, struct users_command command)
{
    uint8_t bytes[USERS_COMMAND_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    users_command_put(&out, &command);
    return search_is_concerned(replica_view(member->replica), T("default"), ref,
                               writer_bytes(&out));
}

Test(replica_slices, takes_a_new_user_to_concern_all_but_the_items_that_exist)
{
    struct users_command create = create_request(0, T("n")).command;
    must(!is_concerned(USER(USERS), create));
    must(is_concerned(USER(USERS + 1), create) && is_concerned(0, create));
    must(is_concerned(USER(1), (struct users_command){.kind = USERS_DELETE, .delete = {2}}));
    must(is_concerned(USER(1), group_command(SCIM_CREATE, 2, T(""))));
}

Test(replica_slices, applies_the_entry_whole_after_a_stop)
{
    member_close(member);
    member_start(member);
    member->replica->driver.options.turn_work =
        4000; /* Each slice reads the entry from the disk. */
    must(member_hear_append(member, LONG_ENTRY, 0, (struct peer_entry){0}) == 0);
    for (unsigned i = 0; replica_status(member->replica).applied < LONG_ENTRY; i++) {
        must(i < 10 * USERS && memberships() == 0);
        replica_turn(member->replica);
    }
    cr_assert(eq(u64, memberships(), USERS));
    state_check(state_of(replica_fsm(member->replica)));
}

Test(replica_slices, gives_up_the_entry_for_a_snapshot)
{
    enum { INDEX = 1000 };
    uint8_t buffers[2][MEMBERS_BYTES_MAX];
    struct writer list = writer_of(buffers[0], sizeof(buffers[0]));
    struct writer rows = writer_of(buffers[1], sizeof(buffers[1]));
    struct members members = member_list();
    members.format = FORMAT_NEWEST;
    members_put(&list, &members);
    struct fsm *other = rig_fsm_new();
    other->ops->skip(other, INDEX, FORMAT_NEWEST);
    struct fsm_version version = other->ops->pin(other);
    must(fsm_pack(&version.rows, 0, &rows) == version.rows.count);
    struct peer_control offer = {
        .kind = PEER_SNAPSHOT_OFFER,
        .snapshot_offer = {INDEX, version.rows.count, version.rows.digest, 1, writer_bytes(&list)}};
    struct peer_control chunk = {.kind = PEER_SNAPSHOT_CHUNK,
                                 .snapshot_chunk = {INDEX, 0, writer_bytes(&rows)}};
    must(member_hear_control(member, 2, offer) == 0 && member_hear_control(member, 2, chunk) == 0);
    member_turns(member);
    must(member->saving == INDEX && replica_status(member->replica).applied < LONG_ENTRY);
    replica_saved(member->replica, true, INDEX);
    member_turns(member);
    cr_assert(eq(u64, fsm_status(replica_fsm(member->replica)).digest, version.rows.digest));
    member_hear_command(member, create_request(0, T("n")).command);
    cr_assert(eq(u64, replica_status(member->replica).applied, INDEX + 1));
    cr_assert(eq(u64, memberships(), 0));
    map_drop(&version.rows);
    fsm_destroy(other);
}
