/* Node 1 of three, and frames that no node that follows the rules sends it, or too many of them. */
#include "tests/unit/raft/replica/member_rig.h"

#include <errno.h>
#include <string.h>

static const struct peer_entry noop = {.kind = RAFT_NOOP};

Test(replica_hostile, refuses_entries_that_cannot_be_read)
{
    static const enum raft_entry_kind kinds[] = {RAFT_COMMAND, RAFT_CONFIGURATION};
    struct member_rig *member = member_new();
    must(member_hear_append(member, 0, 1, noop) == 0);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        struct peer_entry bad = {kinds[i], bytes_of_text("of a version to come")};
        cr_assert(eq(int, member_hear_append(member, 1, 1, bad), -EBADMSG));
        struct peer_control control = {
            .kind = PEER_ENTRY,
            .entry = {.index = 1, .term = 1, .kind = (uint8_t)kinds[i], .payload = bad.payload}};
        cr_assert(eq(int, member_hear_control(member, 3, control), -EBADMSG));
    }
    cr_assert(eq(u64, raft_status(member->replica->raft).last.n, 1));
    must(member_hear_append(member, 1, 1, noop) == 0);
    cr_assert(eq(u64, replica_status(member->replica).applied, 2));
    member_free(member);
}

Test(replica_hostile, answers_one_question_for_entries_a_turn)
{
    enum { ENTRIES = 16 };
    static uint8_t indexes[8 * ENTRIES];
    struct member_rig *member = member_new();
    struct writer out = writer_of(indexes, sizeof(indexes));
    for (uint64_t i = 1; i <= ENTRIES; i++)
        put_u64(&out, i);
    must(member_hear_append(member, 0, ENTRIES, noop) == 0);
    struct peer_control please = {.kind = PEER_ENTRIES_REQUEST,
                                  .entries_request = {bytes_of(indexes, sizeof(indexes))}};
    cr_assert(eq(int, member_hear_control(member, 2, please), 0));
    cr_assert(eq(u32, member->said[PEER_ENTRY], ENTRIES));
    cr_assert(eq(int, member_hear_control(member, 3, please), -EAGAIN));
    member_turns(member);
    cr_assert(eq(int, member_hear_control(member, 3, please), 0));
    cr_assert(eq(u32, member->said[PEER_ENTRY], 2 * ENTRIES));
    member_free(member);
}

static uint8_t members_bytes[MEMBERS_BYTES_MAX];

static struct peer_control offer_of(uint64_t index, uint64_t rows)
{
    struct members members = member_list();
    struct writer out = writer_of(members_bytes, sizeof(members_bytes));
    members_put(&out, &members);
    return (struct peer_control){
        .kind = PEER_SNAPSHOT_OFFER,
        .snapshot_offer = {.index = index, .term = 1, .rows = rows, .members = writer_bytes(&out)}};
}

Test(replica_hostile, sends_each_member_one_piece_of_a_snapshot_a_turn)
{
    struct member_rig *member = member_new();
    member_hear_format(member, FORMAT_NEWEST);
    must(member_hear_append(member, 1, 2, noop) == 0);
    struct peer_control please = {.kind = PEER_SNAPSHOT_REQUEST};
    struct peer_control want = {.kind = PEER_SNAPSHOT_CHUNK_REQUEST,
                                .snapshot_chunk_request = {.index = 3}};
    struct peer_control end = {.kind = PEER_SNAPSHOT_END, .snapshot_end = {.index = 3}};
    cr_assert(eq(int, member_hear_control(member, 3, please), 0));
    cr_assert(eq(int, member_hear_control(member, 3, want), 0));
    cr_assert(eq(int, member_hear_control(member, 3, want), -EAGAIN));
    cr_assert(eq(int, member_hear_control(member, 3, end), 0));
    cr_assert(eq(int, member_hear_control(member, 3, please), 0));
    cr_assert(eq(int, member_hear_control(member, 3, want), -EAGAIN), "nor by beginning anew");
    cr_assert(eq(int, member_hear_control(member, 2, please), 0));
    cr_assert(eq(int, member_hear_control(member, 2, want), 0));
    member_turns(member);
    cr_assert(eq(int, member_hear_control(member, 3, want), 0));
    cr_assert(eq(u32, member->said[PEER_SNAPSHOT_CHUNK], 3));
    member_free(member);
}

Test(replica_hostile, begins_fetches_at_a_pace_of_its_own)
{
    struct member_rig *member = member_new();
    must(member_hear_append(member, 0, 1, noop) == 0);
    uint32_t before = member->notes;
    for (uint64_t i = 0; i < 1000; i++)
        must(member_hear_control(member, 2, offer_of(100 + i, 1)) == 0);
    cr_assert(eq(u32, member->notes - before, 1));
    cr_assert(eq(u64, member->replica->receive.index.n, 100));
    member->now_ms += 500;
    must(member_hear_control(member, 2, offer_of(2000, 1)) == 0);
    cr_assert(eq(u64, member->replica->receive.index.n, 2000), "the holder has another one");
    member_free(member);
}

/* Node 2 offers 3 rows, and sends a chunk with one user and then one with so many. */
static int second_chunk_of(uint64_t users)
{
    uint8_t packed[4096], key[64], value[64];
    struct member_rig *member = member_new();
    must(member_hear_append(member, 0, 1, noop) == 0);
    must(member_hear_control(member, 2, offer_of(100, 3)) == 0);
    int result = 0;
    for (uint64_t after = 0; after <= 1; after++) {
        struct writer out = writer_of(packed, sizeof(packed));
        must(result == 0);
        for (uint64_t id = after + 1; id <= after + (after == 0 ? 1 : users); id++) {
            struct row row = {.table = TABLE_USERS, .user = {.id = id, .version = id}};
            struct writer k = writer_of(key, sizeof(key)), v = writer_of(value, sizeof(value));
            row_key_put(&k, &row, ROW_WHOLE_KEY);
            row_value_put(&v, &row);
            put_bytes(&out, writer_bytes(&k));
            put_bytes(&out, writer_bytes(&v));
        }
        struct peer_control chunk = {
            .kind = PEER_SNAPSHOT_CHUNK,
            .snapshot_chunk = {.index = 100, .after = after, .rows = writer_bytes(&out)}};
        result = member_hear_control(member, 2, chunk);
    }
    must((member->replica->receive.fsm == nullptr) == (result != 0));
    member_free(member);
    return result;
}

Test(replica_hostile, fetches_no_more_than_was_announced)
{
    cr_assert(eq(int, second_chunk_of(1), 0));
    cr_assert(eq(int, second_chunk_of(2), -EBADMSG), "they are not the announced rows");
    cr_assert(eq(int, second_chunk_of(3), -EBADMSG), "they are too many");
    cr_assert(eq(int, second_chunk_of(0), -EBADMSG), "the fetch would never end");
}

Test(replica_hostile, numbers_its_rounds_of_reads_from_a_number_of_this_life)
{
    struct member_rig *member = member_new();
    cr_assert(ge(u64, member->replica->reads.token, member->replica->driver.options.random));
    cr_assert(gt(u64, member->replica->driver.options.random, 0));
    member_free(member);
}
