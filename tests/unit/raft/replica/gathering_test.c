/* A leader gathers writes while its last proposal is uncommitted. */
#include "tests/unit/raft/replica/member_rig.h"

static struct member_rig *member;
static uint64_t settled; /* the last index before the test's writes */

static uint64_t proposed(void)
{
    member_turns(member);
    return raft_status(member->replica->raft).last.n - settled;
}

static void write_user(uint8_t number)
{
    uint8_t encoded[64];
    struct writer out = writer_of(encoded, sizeof(encoded));
    users_command_put(&out, &(struct users_command){.kind = USERS_CREATE});
    replica_write(member->replica, (struct replica_client){.connection = 1, .call = number},
                  &(struct request_id){{number}}, writer_bytes(&out));
}

/* The first write is proposed at once, and two more wait for it. */
static void begin(void)
{
    member = member_sure();
    member_elect(member, FORMAT_NEWEST);
    for (unsigned i = 0; i < 10; i++) {
        member->now_ms += 100;
        member_turns(member);
        member_hear_match(member, 2, member->round);
    }
    settled = raft_status(member->replica->raft).last.n;
    write_user(1);
    must(proposed() == 1);
    write_user(2);
    write_user(3);
    must(proposed() == 1);
}

static void end(void)
{
    member_free(member);
}

TestSuite(replica_gathering, .init = begin, .fini = end, .timeout = 60);

Test(replica_gathering, proposes_what_waits_when_the_proposal_before_is_committed)
{
    member_hear_match(member, 2, member->round);
    cr_assert(eq(u64, proposed(), 3));
}

Test(replica_gathering, wakes_up_and_proposes_without_a_commit_after_5_ms)
{
    cr_assert(eq(u64, replica_deadline_ms(member->replica), member->now_ms + 5));
    member->now_ms += 4;
    cr_assert(eq(u64, proposed(), 1));
    member->now_ms += 1;
    cr_assert(eq(u64, proposed(), 3));
}
