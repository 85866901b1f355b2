/* What the list of members and the log say about a diverged node. */
#include "tests/unit/raft/replica/member_rig.h"

#include <string.h>

static struct raft_status status_of(const struct member_rig *member)
{
    return raft_status(member->replica->raft);
}

/* Returns the marked members as bits by id. Meanwhile node 3 answers, if this node leads. */
static uint32_t listed_diverged(struct member_rig *member)
{
    member->outcome = 0;
    replica_change(member->replica, (struct replica_client){.call = 1},
                   &(struct change){.kind = CHANGE_LIST});
    for (uint64_t ms = 0; member->outcome == 0; ms += 100) {
        must(ms < 2 * REPLICA_WAIT_MS);
        member->now_ms += 100;
        member_turns(member);
        if (status_of(member).role == RAFT_LEADER)
            member_hear_match(member, 3, member->round);
    }
    return member->listed_diverged;
}

static struct member_rig *leader(void)
{
    struct member_rig *member = member_sure();
    member_elect(member, FORMAT_NEWEST);
    cr_assert(eq(u32, listed_diverged(member), 0), "node 2 is only silent");
    return member;
}

Test(replica_marks, leader_lists_and_logs_the_peer_that_it_has_found)
{
    struct member_rig *member = leader();
    struct raft_message claim = {
        .from = {2},
        .term = status_of(member).term,
        .kind = RAFT_APPEND_ENTRIES_RESPONSE,
        .append_entries_response = {.accepted = true, .round = member->round, .match = {99}},
    };
    must(member_hear(member, claim) == 0);
    const char *line = "entry 99 is committed at node 2, but the log of its leader, node 1, ended";
    cr_assert(strstr(member->logged, line) != nullptr, "%s", member->logged);
    cr_assert(eq(u32, listed_diverged(member), 1u << 2));
    member_free(member);
}

Test(replica_marks, later_leader_lists_a_peer_as_long_as_it_reports_its_mark)
{
    struct member_rig *member = leader();
    struct peer_control report = {.kind = PEER_FITNESS, .fitness = {.disk = PEER_DISK_DIVERGED}};
    must(member_hear_control(member, 2, report) == 0);
    cr_assert(eq(u32, listed_diverged(member), 1u << 2));
    report.fitness.disk = PEER_DISK_WELL;
    must(member_hear_control(member, 2, report) == 0);
    cr_assert(eq(u32, listed_diverged(member), 0));
    member_free(member);
}

Test(replica_marks, marked_node_logs_lists_and_reports_itself)
{
    struct member_rig *member = member_sure();
    replica_peer_reads(member->replica, (raft_node_id){2}, FORMAT_NEWEST);
    member_hear_format(member, FORMAT_NEWEST);
    struct raft_message told = {.from = {2}, .term = {1}, .kind = RAFT_DIVERGENCE};
    told.divergence = (struct raft_divergence){{1}, UINT64_MAX};
    must(member_hear(member, told) == 0);
    const char *line = "entry 2 is committed at node 1, but the log of its leader, node 2, ended";
    cr_assert(strstr(member->logged, line) != nullptr, "%s", member->logged);
    cr_assert(eq(u32, listed_diverged(member), 1u << 1));
    cr_assert(eq(u8, member->reported_disk, PEER_DISK_DIVERGED));
    member_free(member);
}

Test(replica_marks, contradicted_node_logs_both_terms)
{
    struct member_rig *member = member_sure();
    member_hear_format(member, FORMAT_NEWEST);
    struct raft_message append = {.from = {3}, .term = {2}, .kind = RAFT_APPEND_ENTRIES};
    append.append_entries = (struct raft_append_entries){.prev = {2}, .prev_term = {2}};
    must(member_hear(member, append) == 0);
    const char *line = "at node 1 (term 1), but node 3 has another entry there (term 2)";
    cr_assert(strstr(member->logged, line) != nullptr, "%s", member->logged);
    member_free(member);
}
