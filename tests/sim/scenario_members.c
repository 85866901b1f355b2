/* The words of scenarios in which members change: scenario.h. */
#include "tests/sim/quorums.h"
#include "tests/sim/scenario_state.h"

void scenario_member(struct scenario *scenario, struct words *words)
{
    static const char *const verbs[] = {
        [CHANGE_ADD] = "add",         [CHANGE_REPLACE] = "replace", [CHANGE_REMOVE] = "remove",
        [CHANGE_PROMOTE] = "promote", [CHANGE_DEMOTE] = "demote",   [CHANGE_ADDRESS] = "address",
        [CHANGE_LEAD] = "lead",
    };
    struct world *world = scenario->world;
    struct change change = {.kind = CHANGE_ADD};
    while (change.kind < ARRAY_LEN(verbs) && !words_take(words, verbs[change.kind]))
        change.kind++;
    if (change.kind == ARRAY_LEN(verbs) || !world->nemesis.wanted)
        scenario_fail(scenario, "no such command, or `set founders` is missing");
    if (change.kind == CHANGE_REPLACE)
        change.replaced = scenario_node(scenario, words);
    change.id = scenario_node(scenario, words);
    change.learner = words_take(words, "learner");
    (void)words_take(words, "at");
    struct machine *machine = scenario_listening(scenario, scenario_node(scenario, words));
    if (!scenario->failed)
        nemesis_ask(machine, change, (unsigned)scenario->line);
}

bool scenario_command_is(struct scenario *scenario, struct words *words)
{
    static const char *const outcomes[] = {[0] = "waiting",
                                           [CHANGE_DONE] = "done",
                                           [CHANGE_REFUSED] = "refused",
                                           [CHANGE_LATER] = "later"};
    return words_take(words, outcomes[scenario->world->nemesis.outcome]);
}

bool scenario_roles_are(struct scenario *scenario, struct words *words, enum member_role role)
{
    uint32_t wanted = words_take(words, "none") ? 0 : scenario_nodes(scenario, words);
    (void)words_take(words, "at");
    uint32_t nodes = scenario_nodes(scenario, words);
    for (uint32_t id = 1; id <= scenario->world->nodes; id++) {
        const struct machine *machine = &scenario->world->machine[id];
        if (HAS_NODE(nodes, id) &&
            (!machine_up(machine) ||
             quorums_nodes(replica_members_at(machine->replica, (raft_index){RAFT_INDEX_MAX}),
                           role) != wanted))
            return false;
    }
    return true;
}
