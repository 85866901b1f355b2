/*
 * Hosts that are lost for good and replaced, while clients at the others enrol and list: none of
 * their requests fails, nothing is lost, and what they were told is linearizable.
 */
#include "tests/e2e/clients.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define BUSY_MACHINE_MS 2000

/* What was slowest since the last clients_forget, at the hosts that are there. */
static long go_on(struct clients *clients, const struct cluster *cluster, const char *when)
{
    long slowest_ms = 0;

    for (int node = 1; node <= cluster->founders; node++) {
        if (!cluster->there[node])
            continue;
        clients_expect_progress(clients, node, 20);
        clients_expect_no_failure(clients, node, when);
        if (clients_counts(clients, node).slowest_ms > slowest_ms)
            slowest_ms = clients_counts(clients, node).slowest_ms;
    }
    return slowest_ms;
}

Test(replace, a_dead_host_of_three_under_load, .timeout = 300, .description = "slow")
{
    struct cluster cluster = cluster_start();
    struct clients *clients = clients_start(&cluster, 2);
    uint64_t term = cluster_term(&cluster);
    int leader = cluster_leader(&cluster), other = leader % 3 + 1;
    long failover_ms, replaced_ms;

    go_on(clients, &cluster, "at first");
    clients_forget(clients);
    cluster_lose(&cluster, leader);
    cluster_leader_after(&cluster, term);
    failover_ms = go_on(clients, &cluster, "the leader's host was lost");
    clients_forget(clients);
    cluster_replace(&cluster, 4, leader, other);
    replaced_ms = go_on(clients, &cluster, "it was replaced");
    fprintf(stderr, "slowest write: %ld ms at the failover, %ld ms while the host was replaced\n",
            failover_ms, replaced_ms);
    cr_expect_leq(replaced_ms, failover_ms + BUSY_MACHINE_MS);
    clients_judge(clients, "a host replaced");
    clients_free(clients);
    cluster_stop(&cluster);
}

/* A node with an empty disk waits for all others before it counts again: here for ever. */
Test(replace, a_dead_disk_while_another_host_is_down, .timeout = 300, .description = "slow")
{
    struct cluster cluster = cluster_start_nodes(5);
    struct clients *clients = clients_start(&cluster, 1);

    go_on(clients, &cluster, "at first");
    cluster_lose(&cluster, 4);
    cluster_lose(&cluster, 5);
    operator_does(&cluster.stack, 0, nullptr, "rm -rf $D/node-5/wal $D/node-5/redis");
    cluster_up(&cluster, 5);
    go_on(clients, &cluster, "two hosts are away");
    operator_does(&cluster.stack, 1, nullptr,
                  "grep event=admitted $D/node-5/log/raft.log | sed 1d | grep .");
    cluster_replace(&cluster, 6, 5, 1);
    go_on(clients, &cluster, "the disk was replaced by another host");
    operator_does(&cluster.stack, 0, nullptr,
                  "until grep 'event=stopped exit=4' $D/node-5/log/raft.log; do sleep 0.1; done");
    clients_judge(clients, "a disk dead, a host down");
    clients_free(clients);
    cluster_stop(&cluster);
}
