/* The list of nodes that goes to another node with a snapshot. */
#include "raft/replica/members/membership.h"

#include <criterion/criterion.h>

static struct membership membership;

/* Appends a list whose voters are the nodes 1 to `voters`. */
static void append(uint64_t index, uint32_t voters, struct raft_cluster_id cluster)
{
    static const raft_node_id ids[] = {{1}, {2}, {3}};
    struct members members = members_of(ids, voters);
    members.cluster = cluster;
    membership.at[membership.count].index.n = index;
    membership.at[membership.count++].members = members;
}

static uint32_t count_offered(uint64_t applied)
{
    return membership_to_offer(&membership, &(struct driver){.applied = applied}).count;
}

Test(offered_members, a_restored_state_goes_with_the_founders_and_not_with_later_voters)
{
    const struct raft_cluster_id none = {0, 0}, founded = {7, 7};
    append(100, 1, none);
    append(101, 3, founded);
    append(105, 2, founded);
    cr_assert_eq(count_offered(100), 3);
    cr_assert_eq(count_offered(105), 2);
}
