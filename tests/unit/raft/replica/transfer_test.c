/* Node 1 of three sends its state to another, piece by piece. */
#include "tests/unit/raft/replica/member_rig.h"

/* Every tenth name is longer than the rig's pieces. */
Test(replica_transfer, sends_all_rows_in_pieces)
{
    enum { LAST = 200 };
    static uint8_t name[USER_NAME_BYTES_MAX];
    struct member_rig *member = member_new();
    memset(name, 'n', sizeof(name));
    member_hear_format(member, FORMAT_NEWEST);
    for (uint64_t index = 2; index <= LAST; index++) {
        struct users_command command = {.kind = USERS_CREATE};
        command.create.texts.name = bytes_of(name, index % 10 == 0 ? sizeof(name) : 1);
        member_hear_command(member, command);
    }
    const struct fsm *fsm = replica_fsm(member->replica);
    struct fsm_version version = fsm->ops->pin(fsm);
    struct fsm_summary summary = fsm_summary_of(&version);
    map_drop(&version.rows);

    member->copy = rig_fsm_new();
    must(member_hear_control(member, 3, (struct peer_control){.kind = PEER_SNAPSHOT_REQUEST}) == 0);
    member->next.index = LAST;
    uint32_t pieces = 0;
    while (member->next.after < summary.rows) {
        must(pieces++ < LAST);
        struct peer_control want = {.kind = PEER_SNAPSHOT_CHUNK_REQUEST,
                                    .snapshot_chunk_request = member->next};
        must(member_hear_control(member, 3, want) == 0);
        member_turns(member);
    }
    cr_assert(gt(u32, pieces, 2));
    cr_assert(eq(int, fsm->ops->loaded(member->copy, &summary), 0));
    cr_assert(eq(u64, directory_count_users(state_view(state_of(member->copy))), LAST - 1));
    fsm_destroy(member->copy);
    member_free(member);
}
