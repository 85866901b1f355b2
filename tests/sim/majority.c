#include "tests/sim/majority.h"

#include "tests/sim/restores.h"

#define RESTARTS 12u

static void cut_power(struct machine *machine)
{
    if (machine->phase != MACHINE_REFUSED && machine->phase != MACHINE_DOWN)
        machine_die(machine, MACHINE_POWER_LOST);
}

static void wipe_majority(struct world *world, const struct machine *survivor)
{
    uint32_t nodes = world->nodes;
    assert(nodes > 0);
    for (uint32_t i = 0; i <= nodes / 2; i++) {
        struct machine *machine = &world->machine[(survivor->id + i) % nodes + 1];
        cut_power(machine);
        if (machine->not_own != 0)
            folders_own(machine);
        machine_wipe(machine, world_below(world, 2) == 0);
    }
}

bool majority_lose(struct world *world)
{
    /* Empty nodes whose options name no survivor found another cluster
     * (docs/operate/repair.md). */
    if (world->nodes < 3 || world->lies || world->hostile.lied || world->counts.waived > 0)
        return true;
    struct machine *survivor = restores_source(world);
    if (world_below(world, 2) == 0)
        machine_pause(survivor, 2 * SECOND_US); /* It lags, and may believe that it still leads. */
    world->clients.quiet = false;
    clients_start(world);
    world_run(world, world->now_us + world_below(world, SECOND_US));

    /* Acknowledgements that are under way may still commit the entries that exist now. */
    uint64_t last = world->rules.committed;
    for (uint32_t id = 1; id <= world->nodes; id++) {
        const struct machine *machine = &world->machine[id];
        if (machine_up(machine) && replica_status(machine->replica).raft.last.n > last)
            last = replica_status(machine->replica).raft.last.n;
    }
    wipe_majority(world, survivor);
    for (uint32_t i = 0; i < RESTARTS && !world->broken; i++) {
        struct machine *machine = &world->machine[1 + world_below(world, world->nodes)];
        if (machine->phase == MACHINE_DOWN)
            machine_start(machine);
        else if (world_below(world, 4) == 0)
            cut_power(machine);
        world_run(world, world->now_us + world_below(world, SECOND_US));
    }
    RULE(world, world->broken || world->rules.committed <= last,
         "an entry was committed after a majority came back empty");
    return !world->broken;
}
