/* A follower that has committed more than its leader's log holds (raft.h, DIVERGED NODES). */
#include "tests/unit/raft/core/support.h"

static uint64_t round_of(const struct node *leader)
{
    return leader->raft->leader.round;
}

/* Returns a leader whose log ended at 3 when node 2 claimed 9, and that has grown to 13 since. */
static struct node leader_that_found_it(void)
{
    struct node node = node_settled(3, 1, TERMS(1));
    node_propose(&node, 1, 10);
    node_hear(&node, accepted(2, 2, 9, round_of(&node)));
    must(node_sent(&node, RAFT_DIVERGENCE, 2)->divergence.last.n == 3);
    node_propose(&node, 10, 100);
    must(node_sent(&node, RAFT_APPEND_ENTRIES, 2) == nullptr);
    node_all_durable(&node);
    return node;
}

/* Returns the answer of node 2 to the leader's next heartbeat, if its log ends at `last`. */
static struct raft_message log_ends_at(struct node *leader, uint64_t last)
{
    node_wait(leader);
    struct raft_append_entries asked = node_sent(leader, RAFT_APPEND_ENTRIES, 2)->append_entries;
    must(asked.entries.runs == 0 && asked.commit.n == 0 && asked.prev.n > last);
    struct raft_message answer = rejected(2, 2, asked.prev.n, last, last > 0 ? 2 : 0);
    answer.append_entries_response.round = asked.round;
    return answer;
}

Test(diverged, peer_is_not_counted_and_gets_no_read_after_the_log_has_grown)
{
    struct node node = leader_that_found_it();
    node_hear(&node, accepted(2, 2, 9, round_of(&node)));
    cr_assert(eq(u64, raft_status(node.raft).commit.n, 2));
    cr_assert(eq(u64, node_sent(&node, RAFT_DIVERGENCE, 2)->divergence.last.n, 3), "told again");
    node_hear(&node, message(RAFT_READ_INDEX, 2, 2));
    cr_assert(not(node_sent(&node, RAFT_READ_INDEX_RESPONSE, 2)->read_index_response.granted));
    node_free(&node);
}

Test(diverged, peer_counts_again_after_it_has_come_back_empty)
{
    struct node node = leader_that_found_it();
    uint64_t old_round = round_of(&node);
    node_hear(&node, log_ends_at(&node, 0));
    node_hear(&node, accepted(2, 2, 99, old_round));
    node_hear(&node, accepted(2, 2, 9, old_round));
    cr_assert(eq(u64, raft_status(node.raft).commit.n, 2), "late answers of the old log");
    node_hear(&node, accepted(2, 2, 13, round_of(&node)));
    cr_assert(eq(u64, raft_status(node.raft).commit.n, 13));
    node_free(&node);
}

Test(diverged, only_a_log_without_the_claimed_entry_ends_the_mark)
{
    for (uint64_t last = 8; last <= 9; last++) {
        struct node node = leader_that_found_it();
        node_hear(&node, accepted(2, 2, 2, round_of(&node))); /* A restart lowers its commit. */
        node_hear(&node, log_ends_at(&node, last));
        node_hear(&node, accepted(2, 2, 13, round_of(&node)));
        cr_assert(eq(u64, raft_status(node.raft).commit.n, last == 9 ? 2 : 13));
        node_free(&node);
    }
}

Test(diverged, a_read_that_waits_when_the_peer_is_found_is_refused)
{
    struct node node = node_settled(3, 1, TERMS(1));
    node_hear(&node, message(RAFT_READ_INDEX, 2, 2));
    node_hear(&node, accepted(2, 2, 9, round_of(&node)));
    node_hear(&node, accepted(3, 2, 2, round_of(&node)));
    cr_assert(not(node_sent(&node, RAFT_READ_INDEX_RESPONSE, 2)->read_index_response.granted));
    node_free(&node);
}

Test(diverged, a_leader_that_may_be_deposed_tells_nobody)
{
    struct node node = node_settled(5, 1, TERMS(1));
    uint64_t old_round = round_of(&node);
    node_hear(&node, accepted(2, 2, 9, old_round));
    cr_assert(node_sent(&node, RAFT_DIVERGENCE, 2) == nullptr);
    node_hear(&node, accepted(3, 2, 2, old_round));
    node_hear(&node, accepted(2, 2, 9, round_of(&node)));
    cr_assert(node_sent(&node, RAFT_DIVERGENCE, 2) == nullptr, "node 3 answered before the claim");
    node_hear(&node, accepted(3, 2, 2, round_of(&node)));
    node_hear(&node, accepted(2, 2, 9, round_of(&node)));
    cr_assert(node_sent(&node, RAFT_DIVERGENCE, 2) != nullptr);
    node_free(&node);
}

static struct raft_message while_recovering(struct raft_message answer)
{
    answer.append_entries_response.recovering = true;
    return answer;
}

Test(diverged, a_recovering_peer_is_no_witness_against_itself)
{
    for (uint64_t witness = 2; witness <= 3; witness++) {
        struct node node = node_elected(3, 1, TERMS(1));
        for (int i = 0; i < 2; i++) {
            node_hear(&node, while_recovering(accepted(2, 2, 9, round_of(&node))));
            cr_assert(node_sent(&node, RAFT_DIVERGENCE, 2) == nullptr);
            cr_assert(eq(u32, node.out.results.count, 0), "it raises no alarm either");
        }
        if (witness == 3)
            node_hear(&node, accepted(3, 2, 1, round_of(&node)));
        struct raft_message claim = accepted(2, 2, 9, round_of(&node));
        node_hear(&node, witness == 3 ? while_recovering(claim) : claim);
        cr_assert(node_sent(&node, RAFT_DIVERGENCE, 2) != nullptr);
        cr_assert(eq(int, node_result(&node)->kind, RAFT_DIVERGED));
        node_free(&node);
    }
}

Test(diverged, a_recovering_peer_is_no_witness_against_another)
{
    struct node node = node_elected(5, 1, TERMS(1));
    node_hear(&node, accepted(2, 2, 9, round_of(&node)));
    cr_assert(eq(u32, node.out.results.count, 0));
    node_hear(&node, while_recovering(accepted(3, 2, 1, round_of(&node))));
    node_hear(&node, accepted(2, 2, 9, round_of(&node)));
    cr_assert(node_sent(&node, RAFT_DIVERGENCE, 2) == nullptr);
    node_free(&node);
}

Test(diverged, a_rolled_back_peer_is_no_witness_even_before_it_knows)
{
    struct node node = node_elected(3, 1, TERMS(1));
    node_step(&node, (struct raft_event){.kind = RAFT_PEER_ROLLED_BACK, .peer_rolled_back = {{2}}});
    node_hear(&node, accepted(2, 2, 9, round_of(&node)));
    cr_assert(node_sent(&node, RAFT_DIVERGENCE, 2) == nullptr);
    node_free(&node);
}

Test(diverged, a_settled_leader_reports_without_a_witness)
{
    struct node node = node_settled(3, 1, TERMS(1));
    node_hear(&node, while_recovering(accepted(2, 2, 9, round_of(&node))));
    cr_assert(eq(int, node_result(&node)->kind, RAFT_DIVERGED));
    cr_assert(node_sent(&node, RAFT_DIVERGENCE, 2) == nullptr);
    node_free(&node);
}

/* Returns a follower of node 2 in term 2, which has committed entry 2 and has seen round 5. */
static struct node follower(void)
{
    struct node node = node_among(3, 2, TERMS(1, 2, 2));
    struct raft_message heartbeat = append_after(2, 2, 3, 2, 2, NO_TERMS);
    heartbeat.append_entries.round = 5;
    node_hear(&node, heartbeat);
    return node;
}

static struct raft_message divergence(uint64_t from, uint64_t term, uint64_t last, uint64_t round)
{
    struct raft_message m = message(RAFT_DIVERGENCE, from, term);
    m.divergence = (struct raft_divergence){{last}, round};
    return m;
}

Test(diverged, follower_obeys_its_leader_and_stays_diverged_after_a_restart)
{
    struct node node = follower();
    node_hear(&node, divergence(2, 2, 1, 5));
    cr_assert(eq(int, node_result(&node)->kind, RAFT_DIVERGED));
    cr_assert(node.out.persist.hard_state);
    struct raft_saved saved = saved_nothing();
    saved.hard = node.out.persist.hard;
    saved.configuration = voters(3, 1, 2, 3);
    node_free(&node);

    node = node_start(&saved, TERMS(1, 2, 2));
    node_hear(&node, append_after(3, 3, 3, 2, 3, TERMS(3)));
    node_all_durable(&node);
    cr_assert(raft_status(node.raft).diverged);
    cr_assert(eq(u32, node_sends(&node, RAFT_APPEND_ENTRIES_RESPONSE), 0));
    node_read(&node, 1);
    cr_assert(eq(int, node_result(&node)->kind, RAFT_READ_REFUSED));
    node_free(&node);
}

Test(diverged, follower_gives_no_vote)
{
    struct node node = follower();
    node_hear(&node, divergence(2, 2, 1, 5));
    node_all_durable(&node);
    node_wait(&node);
    node_hear(&node, request_pre_vote(3, 2, 9, 2));
    cr_assert(not(
        node_sent(&node, RAFT_REQUEST_PRE_VOTE_RESPONSE, 3)->request_pre_vote_response.granted));
    node_hear(&node, request_vote(3, 3, 9, 2));
    cr_assert(not(node.out.persist.hard.voted));
    node_free(&node);
}

Test(diverged, no_message_disables_a_healthy_follower)
{
    const struct raft_message harmless[] = {
        divergence(2, 2, 2, 5), /* The leader's log holds all that is committed here. */
        divergence(2, 2, 1, 4), /* The message is older than the last heartbeat. */
        divergence(3, 2, 1, 5), /* The sender does not lead. */
        divergence(2, 1, 1, 5), /* The term is over. */
        divergence(2, 3, 1, 5), /* No leader of this term is known. */
    };
    for (size_t i = 0; i < ARRAY_LEN(harmless); i++) {
        struct node node = follower();
        node_hear(&node, harmless[i]);
        cr_expect(not(raft_status(node.raft).diverged), "message %zu", i);
        node_free(&node);
    }
}

enum snapshot_origin { FOUND_AT_START, REPLACES_THE_LOG, WITHIN_THE_LOG, SNAPSHOT_ORIGINS };

/* Returns a node in term 2 that knows only from a snapshot that entry 3 of term 1 is committed. */
static struct node node_with_snapshot(enum snapshot_origin origin)
{
    if (origin == FOUND_AT_START) {
        struct raft_saved saved = {.hard = {.term = {2}, .recovering = true},
                                   .snapshot_index = {3},
                                   .log_start = {3},
                                   .log_start_term = {1},
                                   .configuration = voters(3, 1, 2, 3)};
        return node_start(&saved, NO_TERMS);
    }
    struct node node =
        origin == WITHIN_THE_LOG ? node_among(3, 2, TERMS(1, 1, 1)) : node_among(3, 2, TERMS(1));
    node_install(&node, 3, 1, voters(3, 1, 2, 3));
    node_all_durable(&node);
    return node;
}

Test(diverged, only_a_committed_entry_disproves_a_snapshot)
{
    for (enum snapshot_origin origin = 0; origin < SNAPSHOT_ORIGINS; origin++) {
        struct node node = node_with_snapshot(origin);
        const struct raft_message uncommitted[] = {append_after(2, 2, 1, 1, 1, TERMS(2, 2, 2)),
                                                   append_after(2, 2, 3, 2, 1, TERMS(2))};
        for (size_t i = 0; i < ARRAY_LEN(uncommitted); i++) {
            node_hear(&node, uncommitted[i]);
            cr_assert(not(raft_status(node.raft).diverged), "origin %d, append %zu", origin, i);
            cr_assert(eq(u64, raft_status(node.raft).last.n, 3));
            cr_assert(eq(u32, node.out.sends.count, 0), "it acknowledges nothing");
        }
        node_hear(&node, append_after(2, 2, 3, 2, 3, NO_TERMS));
        cr_assert(raft_status(node.raft).diverged);
        node_free(&node);
    }
}
