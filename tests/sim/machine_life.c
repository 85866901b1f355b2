#include "tests/fuzz/driver_steps.h"
#include "tests/sim/machine_state.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* --- start ------------------------------------------------------------------------------------ */

static void new_state(struct machine *machine)
{
    fsm_destroy(machine->loading);
    machine->loading = machine_new_state(machine);
}

static void refuse_start(struct machine *machine, const char *text)
{
    machine->world->counts.refused_to_start++;
    TELL(machine->world, machine->id, "refuses to start");
    hostile_process_ends(machine, text);
    RULE(machine->world,
         machine->disk_damaged || machine->store_damaged || machine->not_own != 0 ||
             machine->disk.room < machine->settings.segment_bytes * 4,
         "node %u refuses to start, and nothing it had was lost: %s", machine->id, text);
    machine->failed = true;
}

static void start_replica(struct machine *machine)
{
    char text[600] = "";
    struct replica_state state = {.fsm = machine->loading, .restored = machine->restored};
    machine->restored = false;
    if (fsm_status(state.fsm).index > 0) {
        state.term = snapshots_loaded_term(machine->snapshots);
        state.members = *snapshots_loaded_members(machine->snapshots);
    }
    rules_state(machine->world, machine->id, state.fsm);
    int result = replica_start(machine->replica, &state, text, sizeof(text));
    if (result != 0) {
        if (!machine->disk.crashed)
            refuse_start(machine, text);
        return;
    }
    machine->loading = nullptr;
    machine->phase = MACHINE_RUNNING;
    if (machine->world->service != nullptr)
        service_start(machine);
    machine->undisturbed_us = machine->world->now_us;
    TELL(machine->world, machine->id, "runs, state at %", fsm_status(state.fsm).index);
    net_machine_up(machine->world, machine->id);
}

static void on_loaded(void *context, enum snapshots_found found, const char *text)
{
    struct machine *machine = context;
    machine->load_asked = false;
    if (machine->dying)
        return;
    switch (found) {
    case SNAPSHOTS_DAMAGED:
        RULE(machine->world,
             machine->store_edited || machine->store_replacements > 1 || machine->not_own != 0 ||
                 folders_captured(machine),
             "node %u finds its snapshot damaged: %s", machine->id, text);
        new_state(machine);
        start_replica(machine);
        return;
    case SNAPSHOTS_NEWER:
        world_break(machine->world, "node %u takes its snapshot for newer: %s", machine->id, text);
        return;
    case SNAPSHOTS_NONE:
    case SNAPSHOTS_LOADED:
        start_replica(machine);
        return;
    case SNAPSHOTS_AWAY:
        new_state(machine);
        return;
    case SNAPSHOTS_REFUSED: /* asked again a little later, as in boot.c */
        new_state(machine);
        machine->load_after_us = machine->world->now_us + REDIS_AGAIN_US;
        machine_push(machine, machine->load_after_us, SIM_TURN, 0);
        return;
    }
    UNREACHABLE();
}

static void on_saved(void *context, const struct snapshots_saved *saved)
{
    struct machine *machine = context;
    struct world *world = machine->world;
    if (machine->dying)
        return;
    TELL(world, machine->id, saved->durable ? "has saved the state at %" : "could not save at %",
         saved->index);
    if (saved->durable && machine->not_own == 0) {
        world->counts.snapshots++;
        machine->saved_index = saved->index;
        machine->saved_after_damage = true;
        if (world_below(world, 4) == 0) {
            fake_db_copy(&machine->store_past, &machine->store.db);
            machine->has_past = true;
        }
    }
    replica_saved(machine->replica, saved->durable, saved->index);
}

static void on_lost(void *context, const char *text)
{
    struct machine *machine = context;
    (void)text;
    if (machine->dying)
        return;
    TELL(machine->world, machine->id, "notices that its store lost the snapshot");
    replica_store_lost(machine->replica);
    machine_want_snapshot(machine);
}

static const struct snapshots_hooks snapshots_hooks = {
    .loaded = on_loaded,
    .saved = on_saved,
    .lost = on_lost,
};

void machine_load(struct machine *machine)
{
    machine->load_asked = true;
    machine->store_replacements = 0;
    snapshots_load(machine->snapshots, machine->loading);
}

/* While Redis is away at start: on without it, if the log or the others allow. */
void machine_consider_start(struct machine *machine)
{
    uint64_t waited_us = machine->world->now_us - machine->started_us;
    bool whole = machine->recovered.start.n == 0 && machine->recovered.last_damaged.n == 0;
    if (machine->load_asked)
        return;
    bool refused = !machine->store_down && machine->world->now_us >= machine->load_after_us;
    if (waited_us < REDIS_WAIT_WHOLE_US) {
        if (refused)
            machine_load(machine);
        return;
    }
    if (whole || (waited_us >= REDIS_WAIT_US && !replica_is_alone(machine->replica)))
        start_replica(machine);
    else if (refused)
        machine_load(machine); /* alone it waits, whatever Redis says */
}

static void add_member(struct replica_options *options, uint32_t id)
{
    static const char *const addresses[] = {"",         "node-1:1", "node-2:1", "node-3:1",
                                            "node-4:1", "node-5:1", "node-6:1", "node-7:1"};
    options->address[options->members] = id < ARRAY_LEN(addresses) ? addresses[id] : "";
    options->member[options->members++].n = id;
}

/* The founders that its options name, as bits by id. */
static uint32_t named_founders(const struct machine *machine)
{
    uint32_t founders = machine->world->founders;
    if (machine->options == OPTIONS_ALONE)
        return 0;
    if (machine->options == OPTIONS_FEWER || machine->options == OPTIONS_OTHER)
        return 1u << machine->id | 1u << (machine->id % founders + 1);
    return (2u << founders) - 2;
}

bool machine_reaches_nobody(const struct machine *machine)
{
    const struct world *world = machine->world;
    uint32_t named = named_founders(machine) & nemesis_members(world);
    for (uint32_t id = 1; id <= world->founders; id++) {
        if (id != machine->id && (named >> id & 1) != 0 && !world->machine[id].emptied)
            return false;
    }
    return machine->emptied;
}

static void fill_members(const struct machine *machine, struct replica_options *options)
{
    uint32_t nodes = machine->world->founders, named = named_founders(machine);
    if (machine->id > nodes || machine->join_option)
        return;
    if (nodes == 1 && machine->world->nemesis.wanted)
        add_member(options, machine->id); /* it has an address, so others can come */
    for (uint32_t i = 1; i <= nodes && nodes > 1; i++) {
        uint32_t id = machine->options == OPTIONS_REVERSED ? nodes + 1 - i : i;
        if ((named >> id & 1) != 0)
            add_member(options, id);
    }
    if ((machine->options == OPTIONS_MORE || machine->options == OPTIONS_OTHER) &&
        nodes < RAFT_MEMBERS_MAX)
        add_member(options, nodes + 1);
}

/* Options lie at any start after the founding. An emptied node is given one member that has a log;
 * if no founder is such a member, the node joins, as the runbook says. */
static void choose_options(struct machine *machine)
{
    struct world *world = machine->world;
    if (world->lies) {
        machine->options = (enum machine_options)world_below(world, OPTIONS_KINDS);
        if (machine->emptied && world_below(world, 2) == 0)
            machine->options = OPTIONS_FEWER; /* the most dangerous lie */
        if (machine->emptied ? machine_reaches_nobody(machine) : !machine->founded)
            machine->options = OPTIONS_TRUE;
    }
    machine->join_option = world->nemesis.members_index > 0 && machine_reaches_nobody(machine);
}

static int open_log(struct machine *machine)
{
    struct world *world = machine->world;
    struct replica_options options = {
        .node = machine->id,
        .cluster = MACHINE_CLUSTER,
        .election_ms = machine->settings.election_ms,
        .heartbeat_ms = machine->settings.heartbeat_ms,
        .snapshot_entries = machine->settings.snapshot_entries,
        .snapshot_bytes = machine->settings.snapshot_bytes,
        .random = world_random(world),
        .drawn = {.low = world->net.heard != nullptr ? DRIVER_CLUSTER : 0},
        .segment_bytes = machine->settings.segment_bytes,
        .scrub_bytes_per_s = world->service != nullptr ? 1u << 16 : 1u << 20,
        .scrub_interval_ms = 0, /* A run is too short for a pause between passes. */
        .turn_work = machine->turn_work,
        .piece_bytes = machine->settings.piece_bytes,
        .disk = &machine->disk.disk,
        .runner = &machine->runner.runner,
        .network = world->nodes > 1 ? &machine->network : nullptr,
        .hooks = &machine_hooks,
        .context = machine,
    };
    choose_options(machine);
    fill_members(machine, &options);
    int result = replica_open(&options, &machine->replica, &machine->recovered);
    machine->founded = result == 0 && cluster_id_known(replica_identity(machine->replica).cluster);
    return result;
}

void machine_start(struct machine *machine)
{
    struct world *world = machine->world;
    if (machine->phase != MACHINE_DOWN || !nemesis_may_start(machine))
        return;
    world->counts.starts++;
    machine->life++;
    machine->phase = MACHINE_LOADING;
    machine->failed = machine->ready = machine->stopping = machine->load_asked = false;
    machine->joining = false;
    machine->turn_at_us = UINT64_MAX;
    machine->poll_ms = 0;
    machine->paused_until_us = machine->busy_until_us = 0;
    machine->runner = (struct sim_runner){.runner = machine_runner()};
    machine->started_us = world->now_us;
    machine_enter(machine);
    int result = open_log(machine);
    if (result != 0) {
        machine->replica = nullptr;
        machine->runner = (struct sim_runner){.runner = machine_runner()}; /* it ends at once */
        if (result == -EBADMSG)
            refuse_start(machine, machine->recovered.text);
        if (result == -EBADMSG && machine->disk_damaged)
            machine->phase = MACHINE_REFUSED;
        machine->failed = true; /* no room, or a write that failed: it is tried again */
        machine_leave(machine);
        return;
    }
    TELL(world, machine->id, "starts: term %, log % to %", machine->recovered.hard.term.n,
         machine->recovered.start.n, machine->recovered.last.n);
    rules_opened(world, machine->id, &machine->recovered);
    machine->joining = nemesis_must_join(machine);
    if (machine->joining)
        machine_push(machine, world->now_us + SECOND_US / 10, SIM_TURN, 0);
    else
        machine_open_store(machine);
    machine_leave(machine);
}

void machine_open_store(struct machine *machine)
{
    struct world *world = machine->world;
    new_state(machine);
    machine->snapshots = snapshots_new(&machine->store.store, machine->loading->ops,
                                       MACHINE_CLUSTER, machine->id, &snapshots_hooks, machine);
    snapshots_identify(machine->snapshots, replica_identity(machine->replica).cluster);
    if (!machine->store_down) {
        fake_store_connect(&machine->store);
        machine_load(machine);
    } else {
        machine_push(machine, world->now_us + REDIS_WAIT_WHOLE_US, SIM_TURN, 0);
        machine_push(machine, world->now_us + REDIS_WAIT_US, SIM_TURN, 0);
    }
}

/* --- end -------------------------------------------------------------------------------------- */

void machine_die(struct machine *machine, enum machine_death death)
{
    struct world *world = machine->world;
    if (machine->phase == MACHINE_DOWN || machine->dying)
        return;
    enum machine_phase after = machine->phase == MACHINE_REFUSED ? MACHINE_REFUSED : MACHINE_DOWN;
    TELL(world, machine->id,
         death == MACHINE_KILLED    ? "its process ends"
         : death == MACHINE_STOPPED ? "has stopped"
                                    : "loses power");
    world->counts.crashes++;
    machine->dying = true;
    if (machine->workers != nullptr)
        service_end(machine);
    if (death != MACHINE_STOPPED)
        machine->disk.crashed = true;
    machine_drain_jobs(machine);
    machine->store.later_call = nullptr;
    fake_store_lose(&machine->store);
    machine->store.later_call = nullptr;
    replica_close(machine->replica);
    machine->replica = nullptr;
    snapshots_free(machine->snapshots);
    machine->snapshots = nullptr;
    fsm_destroy(machine->loading);
    machine->loading = nullptr;
    machine_drop_waiting(machine);
    machine->life++;
    machine->phase = after;
    machine->dying = machine->calling = machine->failed = false;
    machine->store_busy = machine->later_set = false;
    machine->disk.crashed = false;
    machine->disk.crash_at = machine->disk.fail_at = 0;
    if (death == MACHINE_POWER_LOST) {
        fake_disk_crash(&machine->disk, &world->random);
        machine->disk_stall_us = 0;
    }
    rules_died(world, machine->id);
    net_machine_down(world, machine->id, death != MACHINE_POWER_LOST);
    clients_node_gone(world, machine->id);
    rollbacks_down(world, machine->id);
    folders_down(world, machine->id);
    faults_restart_later(world, machine->id);
}

void machine_stop(struct machine *machine)
{
    if (!machine_up(machine) || machine->stopping)
        return;
    TELL(machine->world, machine->id, "is asked to stop");
    machine->stopping = true;
    machine_enter(machine);
    replica_stop(machine->replica);
    machine_leave(machine);
}

void machine_wipe(struct machine *machine, bool store_too)
{
    assert(machine->phase == MACHINE_DOWN || machine->phase == MACHINE_REFUSED);
    machine->world->counts.wipes++;
    TELL(machine->world, machine->id,
         store_too ? "has lost its disk and its store" : "has lost its disk");
    uint64_t room = machine->disk.room;
    fake_disk_done(&machine->disk);
    fake_disk_init(&machine->disk);
    machine->disk.room = room;
    static const struct fake_db nothing;
    if (store_too) /* its file, too: no crash of Redis brings any of it back */
        fake_store_restore(&machine->store, &nothing);
    machine->phase = MACHINE_DOWN;
    machine->disk_damaged = true;
    machine->founded = false;
    machine->emptied = true;
    rules_wiped(machine->world, machine->id);
}

static void drop_copy(struct machine *machine)
{
    if (machine->disk_past == nullptr)
        return;
    fake_disk_done(machine->disk_past);
    free(machine->disk_past);
    machine->disk_past = nullptr;
}

void machine_copy(struct machine *machine)
{
    drop_copy(machine);
    memset(machine->witness_life, 0, sizeof(machine->witness_life));
    TELL(machine->world, machine->id, "its disk and its store are copied");
    machine->disk_past_voters = machine_hard_state(machine).identity.members;
    machine->disk_past_id = machine_hard_state(machine).identity.disk;
    machine->disk_past_start = machine_hard_state(machine).starts.count;
    machine->disk_past_term = machine_hard_state(machine).hard.term.n;
    machine->disk_past_last = machine->disk_past_last_term = UINT64_MAX;
    if (machine_up(machine)) {
        struct raft_status status = replica_status(machine->replica).raft;
        machine->disk_past_term = status.term.n;
        machine->disk_past_last = status.last.n;
        machine->disk_past_last_term =
            raft_entry_term(replica_raft(machine->replica), status.last).n;
    }
    machine->disk_past = malloc(sizeof(*machine->disk_past));
    assert(machine->disk_past != nullptr);
    fake_disk_copy(machine->disk_past, &machine->disk);
    fake_db_copy(&machine->disk_past_store, &machine->store.db);
}

void machine_roll_back(struct machine *machine)
{
    assert(machine->phase == MACHINE_DOWN && machine->disk_past != nullptr);
    machine->world->counts.rolled_back++;
    TELL(machine->world, machine->id, "its disk and its store are put back to the copy");
    uint64_t room = machine->disk.room; /* the disk may have been full when it was copied */
    fake_disk_done(&machine->disk);
    fake_disk_copy(&machine->disk, machine->disk_past);
    machine->disk.room = room;
    fake_store_restore(&machine->store, &machine->disk_past_store);
    machine->saved_index = 0;
    machine->founded = false;
    machine->disk_damaged = machine->store_damaged = true;
    rules_wiped(machine->world, machine->id);
}

void machine_init(struct machine *machine, struct world *world, uint32_t id,
                  const struct machine_settings *settings)
{
    machine->world = world;
    machine->id = id;
    machine->settings = *settings;
    machine->clock = (struct machine_clock){.base_us = world_below(world, 1000 * SECOND_US)};
    fake_disk_init(&machine->disk);
    fake_store_init(&machine->store);
    machine->disk_us = machine->store_us = 200;
    machine->network = net_of();
    machine->turn_at_us = UINT64_MAX;
}

void machine_done(struct machine *machine)
{
    if (machine->world == nullptr)
        return;
    machine->world->faults.over = true;
    machine_die(machine, MACHINE_KILLED);
    if (machine->not_own != 0)
        folders_own(machine);
    machine_drop_waiting(machine);
    free(machine->waiting_event);
    fake_disk_done(&machine->disk);
    fake_store_done(&machine->store);
    fake_db_clear(&machine->store_past);
    fake_db_clear(&machine->disk_past_store);
    drop_copy(machine);
}
