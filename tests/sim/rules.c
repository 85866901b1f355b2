#include "tests/sim/isolation.h"
#include "tests/sim/wishes.h"
#include "tests/sim/world.h"

#include "raft/core/state.h"

#include <stdlib.h>
#include <string.h>

#define LLU(number) ((unsigned long long)(number))

void rules_done(struct rules *rules)
{
    model_done(&rules->model);
    ledger_done(&rules->ledger);
    map_drop(&rules->rows);
    free(rules->leader);
    free(rules->entry);
    for (uint32_t i = 0; i <= SIM_NODES; i++)
        free(rules->node[i].vote);
}

/* --- tables that grow ------------------------------------------------------------------------- */

static uint8_t *by_term(uint8_t **table, uint32_t *room, uint64_t term)
{
    assert(term < UINT32_MAX / 2);
    if (term >= *room) {
        uint32_t more = 2 * (uint32_t)term + 64;
        *table = realloc(*table, more);
        assert(*table != nullptr);
        memset(*table + *room, 0, more - *room);
        *room = more;
    }
    return &(*table)[term];
}

static struct rules_entry *entry_at(struct rules *rules, uint64_t index)
{
    /* The provisional state of a restored cluster has no entry; it shares that of the base. */
    index = index <= rules->provisional.index || index < rules->base ? 0 : index - rules->base;
    assert(index < UINT32_MAX);
    if (index >= rules->room) {
        uint64_t more = 2 * index + 1024;
        rules->entry = realloc(rules->entry, more * sizeof(*rules->entry));
        assert(rules->entry != nullptr);
        memset(rules->entry + rules->room, 0, (more - rules->room) * sizeof(*rules->entry));
        rules->room = more;
    }
    return &rules->entry[index];
}

/* --- votes and acknowledgements --------------------------------------------------------------- */

static void note_vote(struct world *world, uint32_t node, uint64_t term, uint64_t vote)
{
    struct rules_node *known = &world->rules.node[node];
    uint8_t *place = by_term(&known->vote, &known->votes_room, term);
    RULE(world, *place == 0 || *place == vote,
         "node %u votes for %llu in term %llu, and did for %u", node, LLU(vote), LLU(term), *place);
    *place = (uint8_t)vote;
}

void rules_sent(struct world *world, uint32_t node, const struct raft_message *message)
{
    struct rules_node *known = &world->rules.node[node];
    if (world->hostile.lied)
        return;
    if (message->kind == RAFT_REQUEST_VOTE)
        note_vote(world, node, message->term.n, node);
    if (message->kind == RAFT_REQUEST_VOTE_RESPONSE && message->request_vote_response.granted)
        note_vote(world, node, message->term.n, message->to.n);
    if (message->kind != RAFT_APPEND_ENTRIES_RESPONSE || !message->append_entries_response.accepted)
        return;
    if (known->acked_term != message->term.n) {
        known->acked_term = message->term.n;
        known->acked = 0;
    }
    if (known->acked < message->append_entries_response.match.n)
        known->acked = message->append_entries_response.match.n;
}

/* --- lives ------------------------------------------------------------------------------------ */

void rules_opened(struct world *world, uint32_t node, const struct wal_recovered *recovered)
{
    struct rules_node *known = &world->rules.node[node];
    const struct machine *machine = &world->machine[node];
    if (world->hostile.lied || folders_strange(machine))
        return;
    uint64_t last = recovered->last.n; /* or in a durable snapshot, which the log then follows */
    if (last < machine->saved_index)
        last = machine->saved_index;
    if (machine->store_damaged)
        last = UINT64_MAX; /* what it had may have been in its store */
    /* It knows that it forgot, or is alone and says so. */
    if (machine->disk_damaged &&
        (recovered->hard.recovering || (world->nodes == 1 && recovered->cut_bytes > 0))) {
        last = UINT64_MAX;
        known->term_ever = recovered->hard.term.n; /* A candidacy in it may still be lost. */
        known->acked_term = known->acked = 0;
    }
    RULE(world, recovered->hard.term.n >= known->term_ever,
         "node %u finds term %llu on its disk, and was in term %llu", node,
         LLU(recovered->hard.term.n), LLU(known->term_ever));
    RULE(world, last >= machine->durable, "node %u finds entries up to %llu, and its disk had %llu",
         node, LLU(last), LLU(machine->durable));
    RULE(world, recovered->hard.term.n != known->acked_term || last >= known->acked,
         "node %u finds entries up to %llu, and has acknowledged %llu in the same term", node,
         LLU(last), LLU(known->acked));
    /* Its own name may stand for no vote at all: see FLOOR_KNOWN in core/raft.h. */
    if (recovered->hard.voted && recovered->hard.vote.n != node)
        note_vote(world, node, recovered->hard.term.n, recovered->hard.vote.n);
    known->term = recovered->hard.term.n;
    known->commit = known->applied = 0;
    known->leads = false;
}

void rules_died(struct world *world, uint32_t node)
{
    world->rules.node[node].leads = false;
}

/*
 * A candidacy ends with the candidate's disk: nobody counts its votes any more. Who gave it one and
 * forgot that, too, may vote again in its term, if nobody else ever heard of that term.
 */
static void forget_votes(struct rules *rules, struct rules_node *voter)
{
    for (uint32_t term = 0; term < voter->votes_room; term++) {
        uint8_t candidate = voter->vote[term];
        if (term <= rules->node[candidate].lost_term &&
            *by_term(&rules->leader, &rules->terms, term) != candidate)
            voter->vote[term] = 0;
    }
}

void rules_wiped(struct world *world, uint32_t node)
{
    struct rules_node *known = &world->rules.node[node];
    if (known->lost_term < known->term_ever)
        known->lost_term = known->term_ever;
    known->term_ever = known->acked_term = known->acked = 0;
    world->machine[node].durable = 0;
    for (uint32_t id = 1; id <= world->nodes; id++) {
        if (world->machine[id].disk_damaged)
            forget_votes(&world->rules, &world->rules.node[id]);
    }
}

/* --- states ----------------------------------------------------------------------------------- */

static void executed(struct world *world, struct op *op, uint64_t number, uint64_t index)
{
    RULE(world, op->applied == 0, "request %llu is executed by entry %llu, and was by %llu",
         LLU(number), LLU(index), LLU(op->applied));
    RULE(world, op->refused < op->asked || op->asked == 0,
         "request %llu is executed by entry %llu, and was refused wherever it was asked",
         LLU(number), LLU(index));
    op->applied = index;
}

/* The model applies it too. The request's texts are those of the client, who keeps them. */
static void apply_request(struct world *world, const struct state_view *view, uint64_t number,
                          const struct users_request *request, const struct users_answer *answer)
{
    struct op *op = &world->clients.op[number];
    struct users_request wish = {
        .id = clients_request_id(number), .time_ms = request->time_ms, .lag_ms = request->lag_ms};
    uint64_t index = view->index;
    int bad = users_command_decode(op->command, &wish.command);
    assert(bad == 0);
    if (op->whole.len > 0)
        bad = users_command_decode(op->whole, &world->rules.model.whole);
    assert(bad == 0);
    upgrades_check_entry(world, index, 0, &wish.command);
    if (!world->may_diverge)
        isolation_check_entry(world, &world->rules.rows, view, &wish.command, answer);
    struct users_answer expected = model_apply(&world->rules.model, index, &wish);
    RULE(world, model_same_answer(answer, &expected),
         "entry %llu is answered with kind %u, and should be with %u", LLU(index), answer->kind,
         expected.kind);
    /* A second entry of a request changes nothing: it gets the first answer, or is denied. */
    if (answer->index != index || (op->applied != 0 && answer->kind == USERS_DENIED))
        return;
    executed(world, op, number, index);
    op->answer = expected;
    if (expected.kind == USERS_SCIM_DONE && expected.scim_done.etag == index) {
        world->counts.scim_changes++;
        world->counts.staged += op->whole.len > 0;
    }
    ledger_record(world, &wish.command, &expected);
}

/* A restored cluster's first state above the provisional one shows its base. */
static void find_base(struct world *world, uint64_t index)
{
    struct rules *rules = &world->rules;
    if (rules->base != 0 || rules->provisional.index == 0 || index <= rules->provisional.index)
        return;
    TELL(world, 0, "the log begins after entry %", index);
    rules->base = rules->committed = index;
    rules->model.index = rules->model.id_base = index;
}

void rules_applied(struct world *world, uint32_t node, uint64_t index,
                   const struct users_request *request, const struct users_answer *answer)
{
    struct rules *rules = &world->rules;
    struct replica *replica = world->machine[node].replica;
    const struct state_view *view = replica_view(replica);
    uint64_t number = request != nullptr ? clients_number(&request->id) : 0;
    uint64_t digest = fsm_status(replica_fsm(replica)).digest;
    find_base(world, index - 1);
    struct rules_entry *entry = entry_at(rules, index);
    rules->checks++;
    RULE(world,
         request == nullptr || world->service != nullptr ||
             (number != 0 && number < world->clients.ops),
         "entry %llu is a request that nobody made", LLU(index));
    if (world->broken)
        return;
    if (entry->applied) {
        RULE(world, entry->op == number, "entry %llu is request %llu here, and elsewhere %llu",
             LLU(index), LLU(number), LLU(entry->op));
        RULE(world, entry->digest == digest || world->may_diverge,
             "the state after entry %llu is not what it is elsewhere", LLU(index));
        return;
    }
    *entry = (struct rules_entry){true, number, digest, view->counters.time_ms, entry->term, 0};
    if (request == nullptr)
        upgrades_check_entry(world, index, replica_members_at(replica, (raft_index){index})->format,
                             nullptr);
    if (world->service != nullptr) {
        if (number != 0 && answer->index == index) {
            executed(world, &world->clients.op[number], number, index);
            world->clients.op[number].answer = *answer;
        }
        service_applied(world, view, request, answer);
        return;
    }
    if (rules->model.answers_max == 0)
        model_init(&rules->model, world->machine[1].settings.answers_max);
    if (request != nullptr) {
        apply_request(world, view, number, request, answer);
    } else {
        uint32_t format = replica_members_at(replica, (raft_index){index})->format;
        model_skip(&rules->model, index, format);
    }
    replays_check_entry(world, view);
    const char *differs = model_compare_counters(&rules->model, view);
    RULE(world, differs == nullptr, "the state after entry %llu differs from the model in %s",
         LLU(index), differs);
    map_drop(&rules->rows);
    rules->rows = map_pin(&view->rows);
}

enum denial rules_denial(struct world *world, const struct users_command *command, uint64_t index)
{
    return ledger_denial(&world->rules.ledger, command->scope, ledger_need(command), index,
                         entry_at(&world->rules, index)->time_ms);
}

uint64_t rules_last_change(struct world *world, uint64_t index)
{
    while (index > world->rules.base && !world->hostile.lied &&
           entry_at(&world->rules, index)->op == 0)
        index--;
    return index;
}

void rules_state(struct world *world, uint32_t node, const struct fsm *fsm)
{
    struct rules *rules = &world->rules;
    struct fsm_status state = fsm_status(fsm);
    if (state.index == 0 || world->hostile.lied || folders_strange(&world->machine[node]))
        return;
    find_base(world, state.index);
    struct rules_entry *entry = entry_at(rules, state.index);
    if (state.index == rules->base && !entry->applied)
        *entry = (struct rules_entry){true, 0, state.digest, state.time_ms, entry->term, 0};
    bool provisional = state.index == rules->provisional.index;
    RULE(world, provisional || (entry->applied && state.index >= rules->base),
         "node %u has the state after entry %llu, which nobody has applied", node,
         LLU(state.index));
    RULE(world,
         state.digest == (provisional ? rules->provisional.digest : entry->digest) ||
             world->may_diverge,
         "node %u has another state after entry %llu than others", node, LLU(state.index));
}

/* --- leaders ---------------------------------------------------------------------------------- */

/*
 * The last entry that was committed in a term before this one. (An entry of an older term may have
 * been committed by a leader of a later one: then it says nothing about a leader between.)
 */
static uint64_t committed_before(struct rules *rules, uint64_t term)
{
    uint64_t index = rules->committed;
    for (; index > rules->base && index > rules->provisional.index; index--) {
        uint64_t committed_in = entry_at(rules, index)->committed_in;
        if (committed_in != 0 && committed_in < term)
            return index;
    }
    return 0;
}

/* Who voted for this node in this term, or may have and lost its disk since: bits by id. */
static uint32_t electors_of(struct world *world, uint32_t node, uint64_t term)
{
    uint32_t bits = 1u << node;
    for (uint32_t id = 1; id <= world->nodes; id++) {
        struct rules_node *voter = &world->rules.node[id];
        if (*by_term(&voter->vote, &voter->votes_room, term) == node ||
            world->machine[id].disk_damaged)
            bits |= 1u << id;
    }
    return bits;
}

static void check_new_leader(struct world *world, uint32_t node, const struct raft *raft)
{
    struct rules *rules = &world->rules;
    uint8_t *leader = by_term(&rules->leader, &rules->terms, raft->term.n);
    RULE(world, *leader == 0 || *leader == node, "nodes %u and %u both lead in term %llu", *leader,
         node, LLU(raft->term.n));
    *leader = (uint8_t)node;
    RULE(world,
         !world->nemesis.wanted || nemesis_is_quorum(&world->machine[node], raft->leader.first.n,
                                                     electors_of(world, node, raft->term.n)),
         "node %u leads in term %llu without the votes of a quorum of its voters", node,
         LLU(raft->term.n));
    world->counts.elections++;
    TELL(world, node, "leads in term %", raft->term.n);
    uint64_t index = committed_before(rules, raft->term.n);
    RULE(world, raft->log.last.n >= index,
         "node %u leads in term %llu with a log up to %llu, and %llu was committed before", node,
         LLU(raft->term.n), LLU(raft->log.last.n), LLU(index));
    if (index < raft->log.start.n || index > raft->log.last.n || index == 0)
        return;
    uint64_t term = log_term(&raft->log, (raft_index){index}).n;
    RULE(world, term == entry_at(rules, index)->term,
         "node %u leads in term %llu, its entry %llu is of term %llu, and of %llu where it was "
         "committed",
         node, LLU(raft->term.n), LLU(index), LLU(term), LLU(entry_at(rules, index)->term));
}

/* --- commits ---------------------------------------------------------------------------------- */

static bool has_entry(const struct machine *machine, uint64_t index, uint64_t term)
{
    if (machine->disk_damaged) /* it may have had it */
        return true;
    if (!machine_up(machine) || folders_strange(machine))
        return machine->durable >= index || machine->saved_index >= index;
    const struct raft *raft = replica_raft(machine->replica);
    return raft->log.start.n >= index ||
           (raft->durable.n >= index &&
            (term == 0 || log_term(&raft->log, (raft_index){index}).n == term));
}

/* The nodes whose disks have this committed entry, as bits by id. */
static uint32_t holders_of(struct world *world, uint64_t index)
{
    uint32_t bits = 0;
    uint64_t term = entry_at(&world->rules, index)->term;
    for (uint32_t id = 1; id <= world->nodes; id++)
        bits |= (uint32_t)has_entry(&world->machine[id], index, term) << id;
    return bits;
}

static void check_commits(struct world *world, uint32_t node, const struct raft *raft,
                          uint64_t from)
{
    struct rules *rules = &world->rules;
    uint64_t first = from + 1 > raft->log.start.n ? from + 1 : raft->log.start.n;
    for (uint64_t i = first; i <= raft->commit.n && i > 0; i++) {
        struct rules_entry *entry = entry_at(rules, i);
        uint64_t term = log_term(&raft->log, (raft_index){i}).n;
        RULE(world, entry->term == 0 || entry->term == term,
             "node %u commits entry %llu of term %llu, and it was committed with term %llu", node,
             LLU(i), LLU(term), LLU(entry->term));
        if (entry->committed_in == 0)
            entry->committed_in = raft->term.n;
        entry->term = term;
    }
    if (rules->committed >= raft->commit.n)
        return;
    rules->committed = raft->commit.n;
    RULE(world,
         !world->nemesis.wanted || nemesis_is_quorum(&world->machine[node], rules->committed,
                                                     holders_of(world, rules->committed)),
         "node %u commits entry %llu, which no quorum of its voters has", node,
         LLU(rules->committed));
}

void rules_acknowledged(struct world *world, uint64_t index)
{
    if (world->hostile.lied)
        return;
    uint32_t bits = holders_of(world, index), have = (uint32_t)__builtin_popcount(bits);
    RULE(world, world->nemesis.wanted ? nemesis_is_majority(world, bits) : have > world->nodes / 2,
         "a client is told of entry %llu, which is on the disks of only %u of %u nodes", LLU(index),
         have, world->nodes);
}

/* --- a step ----------------------------------------------------------------------------------- */

void rules_step(struct world *world, uint32_t node)
{
    struct machine *machine = &world->machine[node];
    struct rules_node *known = &world->rules.node[node];
    const struct raft *raft = replica_raft(machine->replica);
    raft_check(raft);
    nemesis_check(machine);
    hostile_look(machine);
    if (world->hostile.lied)
        return;
    if (folders_strange(machine)) {
        folders_step(machine);
        return;
    }
    struct fsm *fsm = replica_fsm(machine->replica);
    uint64_t applied = replica_view(machine->replica)->index;
    if (applied != known->applied || machine->turn_work != 0) /* also between two slices */
        rules_state(world, node, fsm);
    RULE(world, !raft->diverged, "node %u is healthy, and takes itself for diverged", node);
    RULE(world, raft->term.n >= known->term, "node %u goes from term %llu back to %llu", node,
         LLU(known->term), LLU(raft->term.n));
    RULE(world, raft->commit.n >= known->commit, "node %u takes back commits, from %llu to %llu",
         node, LLU(known->commit), LLU(raft->commit.n));
    if (raft->durable_term.n > known->term_ever)
        known->term_ever = raft->durable_term.n;
    if (raft->role == RAFT_LEADER && (!known->leads || raft->term.n != known->term))
        check_new_leader(world, node, raft);
    if (raft->role != RAFT_LEADER && known->leads)
        TELL(world, node, "does not lead any more, in term %", raft->term.n);
    known->leads = raft->role == RAFT_LEADER;
    known->term = raft->term.n;
    if (raft->commit.n > known->commit)
        check_commits(world, node, raft, known->commit);
    known->commit = raft->commit.n;
    machine->durable = raft->durable.n;
    RULE(world, applied >= known->applied, "node %u goes from state %llu back to %llu", node,
         LLU(known->applied), LLU(applied));
    known->applied = applied;
    if (world->service != nullptr)
        return;
    watchers_look(world, node);
    mirrors_look(world, node);
    replays_look(world, node);
}
