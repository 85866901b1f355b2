#include "raft/core/state.h"
#include "raft/replica/turn.h"
#include "tests/unit/raft/core/configuration_at.h"
#include "tests/sim/world.h"

#include <stdio.h>
#include <string.h>

#define LLU(number) ((unsigned long long)(number))

static uint64_t below(struct world *world, uint64_t limit)
{
    return fake_random(&world->nemesis.random) % limit;
}

void nemesis_want(struct world *world, uint64_t seed)
{
    world->nemesis = (struct nemesis){.wanted = true, .random = seed ^ 0x6e656d65736973u};
    world->nemesis.every_us = 50000 + below(world, 1500000);
    world->founders = 1 + (uint32_t)below(world, RAFT_MEMBERS_MAX);
    world->clients.think_us *= NEMESIS_THINK_FACTOR;
}

void nemesis_begin(struct world *world)
{
    if (world->nemesis.wanted)
        world_push(world, world->now_us + world->nemesis.every_us,
                   (struct sim_event){.kind = SIM_NEMESIS});
}

/* --- who is a member -------------------------------------------------------------------------- */

/* nullptr before there is one. */
static const struct members *newest_committed(const struct world *world)
{
    return world->nemesis.members_index > 0 ? &world->nemesis.members : nullptr;
}

uint32_t nemesis_members(const struct world *world)
{
    const struct members *members = newest_committed(world);
    return members != nullptr ? quorums_nodes(members, MEMBER_ROLES_OF_CORE)
                              : (2u << world->founders) - 2;
}

/* It runs, as a node of this cluster. */
static bool takes_part(const struct machine *machine)
{
    return machine_up(machine) && !folders_strange(machine) && !folders_captured(machine);
}

bool nemesis_is_majority(const struct world *world, uint32_t have)
{
    for (uint32_t id = 1; id <= world->nodes; id++) {
        const struct machine *machine = &world->machine[id];
        for (uint32_t i = 0; takes_part(machine) && i < machine->replica->membership.count; i++) {
            if (quorums_decide(&machine->replica->membership.at[i].members, have))
                return true;
        }
    }
    return false;
}

bool nemesis_is_quorum(const struct machine *machine, uint64_t index, uint32_t have)
{
    const struct membership *membership = &machine->replica->membership;
    for (uint32_t i = membership->count; i-- > 0;) {
        if (quorums_decide(&membership->at[i].members, have))
            return true;
        if (membership->at[i].index.n <= index)
            break;
    }
    return false;
}

static bool holds_for(const struct members *members, quorums_test *test, uint32_t nodes)
{
    uint32_t outgoing = quorums_nodes(members, MEMBER_OUTGOING);
    return test(quorums_nodes(members, MEMBER_VOTER), nodes) ||
           (outgoing != 0 && test(outgoing, nodes));
}

bool nemesis_any_voters(const struct world *world, uint64_t since, quorums_test *test,
                        uint32_t nodes)
{
    const struct members *committed = newest_committed(world);
    bool any = committed != nullptr ? holds_for(committed, test, nodes)
                                    : test(nemesis_members(world), nodes);
    for (uint32_t id = 1; id <= world->nodes && !any; id++) {
        const struct nemesis_list *newest = &world->nemesis.newest[id];
        any = !world->nemesis.removed[id] && newest->index > since &&
              cluster_id_known(newest->members.cluster) && holds_for(&newest->members, test, nodes);
    }
    return any;
}

/* --- coming and going ------------------------------------------------------------------------- */

static bool is_named(const struct world *world, uint32_t id)
{
    const struct members *members = newest_committed(world);
    return members != nullptr && members_find(members, (raft_node_id){id}) != nullptr;
}

bool nemesis_may_start(const struct machine *machine)
{
    const struct world *world = machine->world;
    return !world->nemesis.wanted ||
           (!world->nemesis.removed[machine->id] &&
            (machine->id <= world->founders || machine->life > 0 || is_named(world, machine->id)));
}

bool nemesis_must_join(const struct machine *machine)
{
    bool founds = machine->id <= machine->world->founders && !machine->join_option;
    const struct wal_recovered *log = &machine->recovered;
    if (log->last.n > 0) /* as is_newcomer in boot_peers.c */
        return !founds && index_equal(log->last, log->start) && !machine->founded;
    return !founds && (log->hard.term.n == 0 || machine->life % 2 == 0);
}

bool nemesis_joins(struct machine *machine)
{
    struct world *world = machine->world;
    raft_node_id id = {machine->id};
    uint64_t disk = replica_identity(machine->replica).disk;
    uint32_t first = (uint32_t)below(world, world->nodes);
    for (uint32_t i = 0; i < world->nodes; i++) {
        uint32_t other = 1 + (first + i) % world->nodes;
        struct machine *member = &world->machine[other];
        if (other == machine->id || !takes_part(member) || machine_frozen(member) ||
            world->net.cut[machine->id][other] || world->net.cut[other][machine->id])
            continue;
        raft_index index;
        const struct members *members = replica_committed_members(member->replica, &index);
        const struct member *self = members_find(members, id);
        if (self == nullptr || index.n == 0)
            continue;
        if (self->disk != 0) {
            struct members copy = *members;
            TELL(world, machine->id, "joins, by the word of node %", other);
            replica_join(machine->replica, &copy, index);
            return true;
        }
        machine_enter(member);
        replica_change(member->replica, (struct replica_client){0},
                       &(struct change){.kind = CHANGE_DISK, .id = machine->id, .disk = disk});
        machine_leave(member);
        return false;
    }
    return false;
}

bool nemesis_greets(struct machine *caller, struct machine *called)
{
    const struct members *members = replica_committed_members(called->replica, nullptr);
    raft_node_id id = {caller->id};
    if (!caller->world->nemesis.wanted || !members_is_retired(members, id))
        return true;
    RULE(caller->world, members_is_retired(&caller->world->nemesis.members, id),
         "node %u is told that it was removed, and no list that is committed says so", caller->id);
    TELL(caller->world, caller->id, "is told that it was removed, by node %", called->id);
    caller->world->nemesis.removed[caller->id] = true;
    return false;
}

/* Its connections are closed, and opening them again tells it (peers.c). */
static void tell_removed(struct world *world)
{
    for (uint32_t id = 1; id <= world->nodes; id++) {
        struct machine *machine = &world->machine[id];
        for (uint32_t other = 1; other <= world->nodes && machine_up(machine); other++) {
            struct machine *called = &world->machine[other];
            if (world->net.up[id][other] && machine_up(called) && !nemesis_greets(machine, called))
                machine_die(machine, MACHINE_KILLED);
        }
    }
}

/* --- commands --------------------------------------------------------------------------------- */

static uint32_t a_member(struct world *world)
{
    const struct members *members = newest_committed(world);
    return members == nullptr || members->count == 0
               ? 1
               : (uint32_t)members->member[below(world, members->count)].id.n;
}

static uint32_t a_new_one(struct world *world)
{
    return 1 + (uint32_t)below(world, world->nodes); /* or an old one: that is to be refused */
}

static struct change draw(struct world *world)
{
    static const enum change_kind kinds[] = {
        CHANGE_ADD,    CHANGE_ADD,     CHANGE_ADD,     CHANGE_REPLACE, CHANGE_REPLACE,
        CHANGE_REMOVE, CHANGE_DEMOTE,  CHANGE_PROMOTE, CHANGE_LEAD,    CHANGE_ADDRESS,
        CHANGE_DRAIN,  CHANGE_UNDRAIN, CHANGE_UNDRAIN};
    struct change change = {.kind = (uint8_t)kinds[below(world, ARRAY_LEN(kinds))]};
    bool adds = change.kind == CHANGE_ADD || change.kind == CHANGE_REPLACE;
    change.id = adds ? a_new_one(world) : a_member(world);
    change.replaced = change.kind == CHANGE_REPLACE ? a_member(world) : 0;
    change.learner = change.kind == CHANGE_ADD && below(world, 4) == 0;
    return change;
}

void nemesis_answered(struct machine *machine, uint64_t call, struct bytes encoded)
{
    struct nemesis *nemesis = &machine->world->nemesis;
    struct change_response response = {.outcome = 0};
    RULE(machine->world, change_response_decode(encoded, &response) == 0,
         "node %u answers a command with what is no answer", machine->id);
    if (call == nemesis->commands)
        nemesis->outcome = response.outcome;
}

void nemesis_ask(struct machine *machine, struct change change, unsigned new_port)
{
    struct nemesis *nemesis = &machine->world->nemesis;
    char address[32];
    snprintf(address, sizeof(address), "node-%llu:%u", LLU(change.id),
             change.kind == CHANGE_ADDRESS ? new_port : 1);
    if (change.kind == CHANGE_ADD || change.kind == CHANGE_REPLACE || change.kind == CHANGE_ADDRESS)
        change.address = bytes_of_text(address);
    TELL(machine->world, machine->id, "is asked for a change of kind %: node %, for %", change.kind,
         change.id, change.replaced);
    nemesis->outcome = 0;
    machine_enter(machine);
    replica_change(machine->replica, (struct replica_client){.call = ++nemesis->commands}, &change);
    machine_leave(machine);
}

static void act(struct world *world)
{
    struct change change = draw(world);
    struct machine *machine = &world->machine[a_member(world)];
    faults_correct_options(world);
    for (uint32_t id = 1; id <= world->nodes; id++) {
        if (world->machine[id].phase == MACHINE_DOWN &&
            (world->machine[id].life == 0 || world->faults.over))
            machine_start(&world->machine[id]); /* if it was named */
    }
    if (world->faults.over)
        change = (struct change){.kind = CHANGE_UNDRAIN};
    if (takes_part(machine) && !machine_frozen(machine))
        nemesis_ask(machine, change, 1 + (unsigned)below(world, 9));
}

void nemesis_event(struct world *world)
{
    tell_removed(world);
    if (!world->nemesis.scripted)
        act(world);
    world_push(world, world->now_us + 1000 + below(world, 2 * world->nemesis.every_us),
               (struct sim_event){.kind = SIM_NEMESIS});
}

/* --- rules ------------------------------------------------------------------------------------ */

static uint32_t voters_of(const struct raft_configuration *configuration)
{
    uint32_t bits = 0;
    for (uint32_t i = 0; i < configuration->voters; i++)
        bits |= 1u << configuration->voter[i].n;
    return bits;
}

/* Or by the list before, while it may be that only this node has the newest (thesis §4.2.2). */
static bool may_stand(const struct raft *raft)
{
    uint32_t last = raft->configurations - 1;
    bool committed = raft->configured[last].index.n <= raft->commit.n;
    return raft_is_voter(&raft->configured[last].configuration, raft->options.self) ||
           (!committed && last > 0 &&
            raft_is_voter(&raft->configured[last - 1].configuration, raft->options.self));
}

/* A leader begins a change only when the one before is committed (Ongaro, raft-dev 2015). */
static bool begins_one_at_a_time(const struct raft *raft)
{
    uint32_t last = raft->configurations - 1;
    bool its_own = raft->role == RAFT_LEADER && last > 0 &&
                   raft->configured[last].index.n >= raft->leader.first.n;
    return !its_own || raft->configured[last - 1].index.n <= raft->commit.n;
}

static void note_committed(struct nemesis *nemesis, uint64_t index, const struct members *members)
{
    uint32_t at = nemesis->lists;
    while (at > 0 && nemesis->list[at - 1].index > index)
        at--;
    if ((at > 0 && nemesis->list[at - 1].index == index) || nemesis->lists == NEMESIS_LISTS_MAX)
        return;
    memmove(nemesis->list + at + 1, nemesis->list + at,
            (nemesis->lists - at) * sizeof(nemesis->list[0]));
    nemesis->list[at] = (struct nemesis_list){index, *members};
    nemesis->lists++;
}

static bool have_same_roles(const struct members *a, const struct members *b)
{
    bool same = a->count == b->count;
    for (uint32_t i = 0; i < a->count && same; i++) {
        const struct member *other = members_find(b, a->member[i].id);
        same = other != nullptr && other->roles == a->member[i].roles;
    }
    return same;
}

/* A list that was committed after the newest one. */
static void count_list(struct world *world, const struct members *members)
{
    const struct members *before = newest_committed(world);
    if (before == nullptr || have_same_roles(before, members))
        return;
    TELL(world, 0, "committed, as bits: voters %, outgoing %, learners %",
         quorums_nodes(members, MEMBER_VOTER), quorums_nodes(members, MEMBER_OUTGOING),
         quorums_nodes(members, MEMBER_LEARNER));
    world->counts.configurations++;
    world->counts.voter_changes +=
        quorums_nodes(before, MEMBER_VOTER) != quorums_nodes(members, MEMBER_VOTER);
    world->counts.joint += quorums_nodes(members, MEMBER_OUTGOING) != 0;
}

/* By what was committed anywhere. */
static void check_members_of_state(struct machine *machine)
{
    struct world *world = machine->world;
    const struct driver *driver = &machine->replica->driver;
    const struct nemesis *nemesis = &world->nemesis;
    uint32_t at = nemesis->lists;
    while (at > 0 && nemesis->list[at - 1].index > driver->applied)
        at--;
    if (at == 0 || driver_lacks_state(driver) || nemesis->lists == NEMESIS_LISTS_MAX)
        return;
    const struct members *here =
        membership_at(&machine->replica->membership, (raft_index){driver->applied});
    const struct raft_configuration *core =
        raft_configuration_at(driver->raft, (raft_index){driver->applied});
    RULE(world, have_same_roles(here, &nemesis->list[at - 1].members),
         "node %u has other members at entry %llu than those of entry %llu", machine->id,
         LLU(driver->applied), LLU(nemesis->list[at - 1].index));
    RULE(world, voters_of(core) == quorums_nodes(&nemesis->list[at - 1].members, MEMBER_VOTER),
         "the core of node %u has other voters at entry %llu than those of entry %llu", machine->id,
         LLU(driver->applied), LLU(nemesis->list[at - 1].index));
}

/* Until this entry is repaired, the node holds the list before in its place, and does not lead. */
static bool is_damaged(const struct replica *replica, raft_index index)
{
    raft_index lost;
    return wal_has_lost_payload(replica->driver.wal, index, index, &lost) &&
           replica_raft(replica)->damaged && replica_raft(replica)->role == RAFT_FOLLOWER;
}

void nemesis_check(struct machine *machine)
{
    struct world *world = machine->world;
    const struct replica *replica = machine->replica;
    const struct membership *membership = &replica->membership;
    if (!world->nemesis.wanted || !takes_part(machine))
        return;
    const struct raft *raft = replica_raft(replica);
    RULE(world, raft->role != RAFT_CANDIDATE || may_stand(raft),
         "node %u stands for election, and does not vote", machine->id);
    RULE(world, begins_one_at_a_time(raft),
         "node %u begins a change before the one before is committed", machine->id);
    uint64_t index;
    const struct members *committed = membership_committed(membership, &replica->driver, &index);
    if (index > world->nemesis.members_index && cluster_id_known(committed->cluster)) {
        count_list(world, committed);
        world->nemesis.members_index = index;
        world->nemesis.members = *committed;
    }
    for (uint32_t i = 1; i < membership->count; i++) {
        if (membership->at[i].index.n <= replica->driver.committed)
            note_committed(&world->nemesis, membership->at[i].index.n, &membership->at[i].members);
    }
    index = membership->at[membership->count - 1].index.n;
    if (index != world->nemesis.newest[machine->id].index)
        world->nemesis.newest[machine->id] =
            (struct nemesis_list){index, *membership_newest(membership)};
    check_members_of_state(machine);
    for (uint32_t i = 1; i < membership->count; i++) {
        bool of_options = membership->at[i - 1].index.n == 0 ||
                          !cluster_id_known(membership->at[i - 1].members.cluster);
        bool outdated = i == 1 && driver_lacks_state(&replica->driver);
        if (of_options || outdated)
            continue; /* that list is in no log, and options may lie; or its store is an old one */
        const struct members *before = &membership->at[i - 1].members;
        const struct members *after = &membership->at[i].members;
        RULE(world,
             quorums_intersect(before, after) || is_damaged(replica, membership->at[i - 1].index),
             "the lists of entries %llu and %llu have disjoint quorums",
             LLU(membership->at[i - 1].index.n), LLU(membership->at[i].index.n));
        for (uint32_t j = 0; j < after->count; j++)
            RULE(world, !members_is_retired(before, after->member[j].id),
                 "node %llu is a member by entry %llu, and was removed before",
                 LLU(after->member[j].id.n), LLU(membership->at[i].index.n));
    }
}
