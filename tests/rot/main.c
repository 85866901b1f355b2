/*
 * Rot: what becomes of acknowledged users when the files of a log are damaged in every way that
 * damage.h lists, one damage at a time.
 *
 *     rot [--stride N] [--nodes 1 | 3] [--verbose]     of single bits every Nth
 *     rot test                                         for a release: every 607th bit
 *
 * A hundred users are written one by one, so each is acknowledged in a batch of its own; the node
 * loses power; one damage; it starts again. One node must have all hundred or refuse to start (a
 * torn last batch it may cut, saying so). In a cluster of three the damaged node must be ready
 * within five seconds, with the state of the others, and no damaged entry left.
 *
 * All of this is repeated with a snapshot of the first half of the users, whose entries the other
 * nodes have dropped. One node may then refuse damaged payloads only after the snapshot. If it
 * starts, it must get rid of the damage, and have all users after another power loss.
 *
 * The nodes are those of the simulator: the code that runs in production on a disk, a network and a
 * Redis of the simulator's. Each damage is tried in a process of its own that begins where the
 * power was lost. Without --nodes, the blocks of a snapshot are damaged too (blocks.h).
 */
#include "tests/rot/blocks.h"
#include "tests/rot/damage.h"
#include "tests/sim/world.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define USERS    100u
#define READY_US (5 * SECOND_US)

enum outcome {
    WHOLE,    /* all users are there, nothing else happened */
    REPAIRED, /* all are there, and it said what it found */
    CUT,      /* alone: the last batch is gone, and it said so */
    REFUSED,  /* it did not start, and said why */
    LATE,     /* not ready, not the same, or still damaged after the time */
    NEEDLESS, /* It did not start, although its snapshot has all damaged entries. */
    SILENT,   /* users are gone */
    BROKEN,   /* a rule of the simulator is broken, or the process died */
    OUTCOMES,
};
static const char *const outcome_names[OUTCOMES] = {"whole", "repaired", "cut",    "refused",
                                                    "late",  "NEEDLESS", "SILENT", "BROKEN"};

struct tally {
    uint64_t count[DAMAGE_KINDS][OUTCOMES];
    uint64_t slowest_us;
};

static void fail(const char *what)
{
    fprintf(stderr, "rot: %s\n", what);
    exit(2);
}

static uint64_t users_at(struct world *world, uint32_t node)
{
    return directory_count_users(replica_view(world->machine[node].replica));
}

static bool all_have(struct world *world, uint64_t users)
{
    for (uint32_t id = 1; id <= world->nodes; id++) {
        if (!machine_up(&world->machine[id]) || users_at(world, id) != users)
            return false;
    }
    return true;
}

static void save_snapshots(struct world *world)
{
    for (uint32_t id = 1; id <= world->nodes; id++)
        machine_want_snapshot(&world->machine[id]);
    world_run(world, world->now_us + SECOND_US);
    for (uint32_t id = 1; id <= world->nodes; id++) {
        if (world->machine[id].saved_index < USERS / 2 - 1)
            fail("a snapshot is not saved");
    }
}

/* A cluster whose last node has lost power, and whose every node has all users. */
static struct world *prepare(uint32_t nodes, bool snapshots)
{
    struct machine_settings settings = {
        .election_ms = 100,
        .heartbeat_ms = 10,
        .snapshot_entries = UINT32_MAX,
        .answers_max = 1u << 14,
        .segment_bytes = 16384,
    };
    struct world *world = world_new(1, nodes);
    world_now = world;
    world->net.delay_us = 1000;
    world->net.reliable = true;
    for (uint32_t id = 1; id <= nodes; id++)
        machine_init(&world->machine[id], world, id, &settings);
    for (uint32_t id = 1; id <= nodes; id++)
        machine_start(&world->machine[id]);
    world_run(world, world->now_us + 2 * SECOND_US);
    for (uint64_t user = 1; user <= USERS; user++) {
        uint64_t op = clients_op(world, 0, OP_WRITE);
        uint64_t until_us = world->now_us + 10 * SECOND_US;
        clients_ask(world, op, 1);
        while (!all_have(world, user) && world->now_us < until_us && !world->broken)
            world_run(world, world->now_us + 1000);
        /* A node drops entries only when two snapshots have them. */
        if (snapshots && (user == USERS / 2 - 1 || user == USERS / 2))
            save_snapshots(world);
    }
    if (world->broken || !all_have(world, USERS))
        fail(world->broken ? world->why : "the cluster does not get to work");
    machine_die(&world->machine[nodes], MACHINE_POWER_LOST);
    return world;
}

static bool same_as_others(struct world *world, uint32_t node)
{
    struct machine *machine = &world->machine[node];
    if (!machine_up(machine) || !replica_status(machine->replica).ready ||
        replica_status(machine->replica).raft.recovering ||
        replica_status(machine->replica).damaged_entries > 0)
        return false;
    struct fsm_status mine = fsm_status(replica_fsm(machine->replica));
    for (uint32_t id = 1; id < node; id++) {
        struct fsm_status other = fsm_status(replica_fsm(world->machine[id].replica));
        if (other.index != mine.index || other.digest != mine.digest)
            return false;
    }
    return users_at(world, node) == USERS;
}

/* Returns true if the damage is one bit in an entry that the machine's snapshot has. */
static bool is_covered(const struct machine *machine, const struct damage *damage)
{
    return damage->entry != 0 && damage->entry <= machine->saved_index;
}

static bool restarts_undamaged(struct world *world, uint32_t node)
{
    struct machine *machine = &world->machine[node];
    machine_die(machine, MACHINE_POWER_LOST);
    machine_start(machine);
    world_run(world, world->now_us + 2 * SECOND_US);
    return !world->broken && machine->recovered.lost_payloads == 0 && same_as_others(world, node);
}

static enum outcome judge_alone(struct world *world, uint32_t node, bool covered)
{
    const struct machine *machine = &world->machine[node];
    bool said = machine->recovered.text[0] != '\0';
    if (!machine_up(machine) && covered)
        return NEEDLESS;
    if (!machine_up(machine))
        return world->counts.refused_to_start > 0 ? REFUSED : BROKEN;
    uint64_t users = users_at(world, node);
    if (world->broken && machine->recovered.cut_bytes == 0)
        return BROKEN; /* else the place of what was cut is taken by another entry */
    if (users == USERS && machine->recovered.lost_payloads > 0)
        return restarts_undamaged(world, node) ? REPAIRED : LATE;
    if (users == USERS)
        return said ? REPAIRED : WHOLE;
    /* The batch of the last user, or of the leader's opening entry after it. */
    return said && machine->recovered.cut_bytes > 0 && users + 1 >= USERS ? CUT : SILENT;
}

/* In the child: damage, start, judge. */
static enum outcome try(struct world *world, const struct damage *damage, uint64_t *ret_us)
{
    uint32_t node = world->nodes;
    struct machine *machine = &world->machine[node];
    bool covered = is_covered(machine, damage);
    damage_do(&machine->disk, damage);
    machine->disk_damaged = machine->disk_unsound = true;
    uint64_t began_us = world->now_us;
    machine_start(machine);
    if (world->nodes == 1)
        world_run(world, began_us + 2 * SECOND_US);
    while (world->nodes > 1 && !world->broken && world->now_us - began_us < READY_US &&
           !same_as_others(world, node))
        world_run(world, world->now_us + 1000);
    *ret_us = world->now_us - began_us;
    if (world->nodes == 1)
        return judge_alone(world, node, covered);
    if (world->broken)
        return BROKEN;
    if (!same_as_others(world, node))
        return machine->phase == MACHINE_REFUSED ? REFUSED : LATE;
    return machine->recovered.text[0] != '\0' ? REPAIRED : WHOLE;
}

struct report {
    enum outcome outcome;
    uint64_t us;
    char text[600];
};

static struct report try_in_child(struct world *world, const struct damage *damage)
{
    struct report report = {.outcome = BROKEN};
    int ends[2];
    if (pipe(ends) != 0)
        fail("no pipe");
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        report.outcome = try(world, damage, &report.us);
        snprintf(report.text, sizeof(report.text), "%s",
                 world->broken ? world->why : world->machine[world->nodes].recovered.text);
        (void)!write(ends[1], &report, sizeof(report));
        _exit(0);
    }
    close(ends[1]);
    if (child < 0 || read(ends[0], &report, sizeof(report)) != (ssize_t)sizeof(report))
        snprintf(report.text, sizeof(report.text), "its process died");
    close(ends[0]);
    if (child > 0)
        (void)waitpid(child, nullptr, 0);
    return report;
}

static void print_table(const struct tally *tally, uint32_t nodes, bool snapshots, uint64_t *sums)
{
    printf("\n%s%s\n%-38s", nodes == 1 ? "One node" : "Three nodes, one of them damaged",
           snapshots ? ", with a snapshot" : "", "");
    for (int outcome = 0; outcome < OUTCOMES; outcome++)
        printf("%9s", outcome_names[outcome]);
    printf("\n");
    for (int kind = 0; kind < DAMAGE_KINDS; kind++) {
        printf("%-38s", damage_names[kind]);
        for (int outcome = 0; outcome < OUTCOMES; outcome++) {
            printf("%9" PRIu64, tally->count[kind][outcome]);
            sums[outcome] += tally->count[kind][outcome];
        }
        printf("\n");
    }
    printf("%-38s", "all");
    for (int outcome = 0; outcome < OUTCOMES; outcome++)
        printf("%9" PRIu64, sums[outcome]);
    printf("\n");
}

struct sum {
    uint64_t damages, passed, failed; /* rows of the tables: kinds of damage */
};

static bool is_bad(enum outcome outcome, uint32_t nodes)
{
    return outcome >= LATE || (nodes > 1 && outcome >= CUT);
}

static void add_up(const struct tally *tally, uint32_t nodes, struct sum *sum)
{
    for (int kind = 0; kind < DAMAGE_KINDS; kind++) {
        bool bad = false;
        for (int outcome = 0; outcome < OUTCOMES; outcome++) {
            sum->damages += tally->count[kind][outcome];
            bad = bad || (tally->count[kind][outcome] > 0 && is_bad((enum outcome)outcome, nodes));
        }
        sum->failed += bad;
        sum->passed += !bad;
    }
}

static void rot(uint32_t nodes, bool snapshots, uint64_t stride, bool verbose, struct sum *sum)
{
    struct world *world = prepare(nodes, snapshots);
    struct fake_disk *disk = &world->machine[nodes].disk;
    struct damages list = damage_list(disk, stride);
    struct tally tally = {.slowest_us = 0};
    for (size_t i = 0; i < list.count; i++) {
        const struct damage *damage = &list.at[i];
        struct report report = try_in_child(world, damage);
        tally.count[damage->kind][report.outcome]++;
        if (report.us > tally.slowest_us)
            tally.slowest_us = report.us;
        if (is_bad(report.outcome, nodes) || verbose)
            printf("%s: %s, %s offset %" PRIu64 ": %s\n", outcome_names[report.outcome],
                   damage_names[damage->kind], disk->durable_name[damage->file].name,
                   damage->offset, report.text);
    }
    uint64_t sums[OUTCOMES] = {0};
    print_table(&tally, nodes, snapshots, sums);
    if (nodes > 1) {
        printf("slowest to be ready: %" PRIu64 " ms (simulated)\n", tally.slowest_us / 1000);
    } else {
        printf("complete %.1f %%, refused %.1f %%, the last batch cut aloud %.1f %%\n",
               100.0 * (double)(sums[WHOLE] + sums[REPAIRED]) / (double)list.count,
               100.0 * (double)sums[REFUSED] / (double)list.count,
               100.0 * (double)sums[CUT] / (double)list.count);
    }
    add_up(&tally, nodes, sum);
    free(list.at);
    world_free(world);
}

int main(int argc, char **argv)
{
    uint64_t stride = 1, nodes = 0;
    bool verbose = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--stride") == 0 && i + 1 < argc)
            stride = strtoull(argv[++i], nullptr, 10);
        else if (strcmp(argv[i], "--nodes") == 0 && i + 1 < argc)
            nodes = strtoull(argv[++i], nullptr, 10);
        else if (strcmp(argv[i], "test") == 0)
            stride = 607;
        else if (strcmp(argv[i], "--verbose") == 0)
            verbose = true;
        else
            stride = 0;
    }
    if (stride == 0 || (nodes != 0 && nodes != 1 && nodes != 3)) {
        fprintf(stderr, "usage: rot [test] [--stride N] [--nodes 1 | 3] [--verbose]\n");
        return 2;
    }
    struct sum sum = {0};
    if (nodes == 0) {
        uint64_t missed = rot_blocks(stride, &sum.damages);
        printf("Blocks in Redis: %" PRIu64 " damages, %" PRIu64 " unnoticed\n", sum.damages,
               missed);
        sum.failed = missed > 0;
        sum.passed = missed == 0;
    }
    /* Tables come from the kernel, zeroed as they are used: zeroing them took half of the time. */
    (void)mallopt(M_MMAP_THRESHOLD, 1 << 16);
    for (uint32_t size = 1; size <= 3; size += 2) {
        if (nodes != 0 && nodes != size)
            continue;
        rot(size, false, stride, verbose, &sum);
        rot(size, true, stride, verbose, &sum);
    }
    printf("\n%" PRIu64 " damages, by kinds:\n%" PRIu64 " passed, %" PRIu64 " failed\n",
           sum.damages, sum.passed, sum.failed);
    return sum.failed == 0 ? 0 : 1;
}
