#include "tests/sim/upgrades.h"

#include "tests/sim/world.h"

#include <inttypes.h>

void upgrades_draw(struct world *world)
{
    if (world->seed % UPGRADES_EVERY != 1)
        return;
    uint64_t within_us = world_between(world, 1, 8) * SECOND_US;
    for (uint32_t id = 1; id <= world->nodes; id++)
        world->upgrades.at_us[id] = SECOND_US + world_below(world, within_us);
}

void upgrades_finish(struct world *world, uint32_t node)
{
    TELL(world, node, "is upgraded");
    world->upgrades.at_us[node] = 0;
    for (uint32_t to = 1; to <= world->nodes; to++)
        net_break(world, node, to);
}

void upgrades_step(struct world *world)
{
    bool all = world->faults.over || world->upgrades.rise != 0;
    if (world->rollbacks.node != 0 && !world->faults.over)
        return; /* A broken connection is a fault, and none comes during a rollback. */
    for (uint32_t id = 1; id <= world->nodes; id++) {
        uint64_t at_us = world->upgrades.at_us[id];
        if (at_us != 0 && (all || at_us <= world->now_us))
            upgrades_finish(world, id);
    }
}

uint32_t upgrades_format(const struct world *world, uint32_t node)
{
    bool old = world->upgrades.at_us[node] != 0 && world->upgrades.rise == 0;
    return old ? FORMAT_LIVE : FORMAT_NEWEST;
}

void upgrades_check_entry(struct world *world, uint64_t index, uint32_t format,
                          const struct users_command *command)
{
    if (world->upgrades.rise != 0)
        return;
    if (command != nullptr) {
        RULE(world, users_traits_of(command).format <= world->upgrades.format,
             "entry %" PRIu64 " needs a later format than the cluster's", index);
        world->counts.before_rise++;
    } else if (format > world->upgrades.format) {
        RULE(world, format >= FORMAT_LIVE, "entry %" PRIu64 " sets format %u", index, format);
        TELL(world, 0, "entry % sets format %", index, format);
        world->upgrades.format = format;
    }
    if (world->upgrades.format == FORMAT_NEWEST) {
        world->upgrades.rise = index;
        world->counts.rises += world->counts.before_rise > 0;
    }
}
