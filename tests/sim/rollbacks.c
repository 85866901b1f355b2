#include "tests/sim/rollbacks.h"

#include "raft/wire/peer.h"
#include "tests/sim/world.h"

/* So long it may take until somebody has connected to it and told it. */
#define TOLD_US (30 * SECOND_US)
/* One death in so many leaves a copy that is newer. */
#define COPIES_ANEW 4u
/* Unlike TCP, a cut drops frames from a connection that stays up. Within this time after a cut, a
 * frame does not prove that the frames before it have arrived. */
#define GAPS_US (2 * SECOND_US)

static bool is_well(const struct machine *machine)
{
    return machine_up(machine) && !machine_frozen(machine) && !machine->stopping &&
           !machine->failed && !machine->disk_damaged && !machine->store_damaged &&
           machine->disk.crash_at == 0 && machine->disk.fail_at == 0 &&
           machine->disk.room > UINT64_MAX / 4 && machine->disk_stall_us <= machine->world->now_us;
}

static bool leads_in(const struct machine *machine, raft_term term)
{
    struct raft_status status = raft_status(replica_raft(machine->replica));
    return status.role == RAFT_LEADER && term_equal(status.term, term);
}

/* Returns true if this frame shows its sender in a state that the copy of its disk lacks: a later
 * start, an acknowledgement behind the copy's log, or a later term or commit index as leader.
 * A deposed leader neither counts nor remembers an acknowledgement. */
static bool is_after_copy(const struct machine *sender, const struct machine *receiver,
                          struct frame frame)
{
    static struct peer_message decoded; /* too large for the stack */
    const struct raft_message *message = &decoded.message;
    const struct world *world = sender->world;
    struct peer_control control;
    if (frame.kind == PEER_LIFE)
        return peer_control_decode(frame, &control) == 0 &&
               control.life.disk == sender->disk_past_id &&
               control.life.start > sender->disk_past_start;
    if (peer_is_control(frame.kind) || world->now_us < world->net.healed_us + GAPS_US ||
        peer_message_decode(frame, &decoded) != 0)
        return false;
    if (message->kind == RAFT_APPEND_ENTRIES_RESPONSE)
        return message->append_entries_response.accepted && leads_in(receiver, message->term) &&
               !message->append_entries_response.recovering &&
               message->term.n == sender->disk_past_last_term &&
               message->append_entries_response.match.n > sender->disk_past_last;
    return message->kind == RAFT_APPEND_ENTRIES &&
           (message->term.n > sender->disk_past_term ||
            (message->term.n == sender->disk_past_term &&
             message->append_entries.commit.n > sender->disk_past_last &&
             sender->durable > sender->disk_past_last));
}

/*
 * A leader of a later term may fill the node's log before the witness has connected again. If the
 * node has lost no start, the witness then knows nothing that the node lacks.
 */
static bool has_caught_up(const struct rollbacks *rollbacks, const struct machine *machine)
{
    if (rollbacks->has_lost_start || !machine_up(machine))
        return false;
    const struct raft *raft = replica_raft(machine->replica);
    return raft_entry_term(raft, raft_status(raft).last).n > rollbacks->term;
}

void rollbacks_delivered(struct world *world, uint32_t from, uint32_t to, struct frame frame)
{
    struct rollbacks *rollbacks = &world->rollbacks;
    if (frame.kind == PEER_LIFE && to == rollbacks->node && from == rollbacks->witness &&
        !rollbacks->has_met_witness) {
        rollbacks->has_met_witness = true;
        if (!rollbacks->told && has_caught_up(rollbacks, &world->machine[to]))
            rollbacks->node = 0;
    }
    struct machine *sender = &world->machine[from];
    uint32_t life = world->machine[to].life;
    if (world->rollbacks.wanted && sender->disk_past != nullptr &&
        sender->witness_life[to] != life && is_after_copy(sender, &world->machine[to], frame))
        sender->witness_life[to] = life;
}

/* A member whose running process has seen the node after its copy and can reach it; 0: none. */
static uint32_t find_witness(const struct world *world, const struct machine *machine)
{
    for (uint32_t id = 1; id <= world->nodes; id++) {
        const struct machine *witness = &world->machine[id];
        if ((nemesis_members(world) >> id & 1) != 0 && is_well(witness) &&
            machine->witness_life[id] == witness->life && !world->net.cut[id][machine->id] &&
            !world->net.cut[machine->id][id])
            return id;
    }
    return 0;
}

/* A copy of a node that voted alone is a majority by itself, and waits for no witness. */
static bool may_roll_back(struct world *world, const struct machine *machine)
{
    if (machine->disk_past == nullptr || machine->store_down ||
        (nemesis_members(world) >> machine->id & 1) == 0 || !faults_may_damage(world, machine))
        return false;
    bool vetoed = machine->disk_past_voters == 1 || find_witness(world, machine) == 0;
    world->counts.vetoed_rollbacks += vetoed;
    return !vetoed;
}

void rollbacks_down(struct world *world, uint32_t node)
{
    struct machine *machine = &world->machine[node];
    if (!world->rollbacks.wanted || machine->phase != MACHINE_DOWN || machine->disk_damaged ||
        machine->store_damaged || world->rollbacks.node == node)
        return;
    if (machine->disk_past == nullptr || machine->life / 2 % COPIES_ANEW == 0)
        machine_copy(machine);
}

/* Whose turn it is: each node's comes. */
static struct machine *candidate(struct world *world)
{
    return &world->machine[1 + world->now_us / 1000 % world->nodes];
}

static void begin(struct world *world, struct machine *machine)
{
    world->rollbacks.node = machine->id; /* so that this death does not replace the copy */
    world->rollbacks.witness = find_witness(world, machine);
    world->rollbacks.term = raft_status(replica_raft(machine->replica)).term.n;
    world->rollbacks.has_lost_start =
        machine_hard_state(machine).starts.count > machine->disk_past_start;
    world->rollbacks.has_met_witness = false;
    machine_die(machine, MACHINE_KILLED);
    machine->damaged_at = world->rules.committed;
    machine->saved_after_damage = false;
    machine_roll_back(machine);
    world->rollbacks.since_us = world->now_us;
    world->rollbacks.told = false;
}

void rollbacks_told(struct world *world, uint32_t node, const char *text)
{
    /* A frame of an earlier disk that overtakes a connection may say so; TCP has none. */
    RULE(world, world->counts.rolled_back > 0 || world->hostile.lied || !world->net.reliable,
         "node %u says that a disk was put back, and none was: %s", node, text);
    if (world->rollbacks.node == node)
        world->rollbacks.told = true;
}

/* Durably: it goes on as a later start than the one that follows the copy. */
static bool knows(struct machine *machine)
{
    return machine_hard_state(machine).starts.count > machine->disk_past_start + 1;
}

static bool is_under_way(const struct world *world)
{
    uint32_t both = 1u << world->rollbacks.node | 1u << world->rollbacks.witness;
    return world->rollbacks.node != 0 && (nemesis_members(world) & both) == both;
}

bool rollbacks_hold(struct world *world)
{
    struct rollbacks *rollbacks = &world->rollbacks;
    struct machine *machine = candidate(world);
    if (rollbacks->wanted && rollbacks->node == 0 && is_well(machine)) {
        if (may_roll_back(world, machine))
            begin(world, machine);
        else if (world->now_us / 7 % COPIES_ANEW == 0)
            machine_copy(machine); /* of a disk in use */
    }
    if (!is_under_way(world) || (rollbacks->told && knows(&world->machine[rollbacks->node])))
        rollbacks->node = 0;
    return rollbacks->node != 0;
}

void rollbacks_await_report(struct world *world)
{
    const struct rollbacks *rollbacks = &world->rollbacks;
    while (is_under_way(world) && !rollbacks->told && !world->broken && !world->hostile.lied) {
        world->clients.quiet = true; /* the run has had its share of requests */
        RULE(world, world->now_us - rollbacks->since_us < TOLD_US,
             "node %u was put back, and node %u does not tell it", rollbacks->node,
             rollbacks->witness);
        world_run(world, world->now_us + SECOND_US / 200);
    }
}
