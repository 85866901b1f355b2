/*
 * Which cluster this replica belongs to, and who its members are: remembered, not configured.
 *
 * A cluster has an id of 128 random bits. The hard state holds it, with the members that the
 * cluster was founded with; from then on the options that name members are not looked at.
 *
 *   1. A node that is alone draws the id when it starts on a directory that knows none, and Redis
 *      holds no snapshot that says one: a start that was cut off may have saved it there before.
 *   2. A new node among others asks them (LOG_POSITION). Whoever knows the id says it, and the node
 *      takes it over.
 *   3. When all others have answered, nobody knows one and all name the same members, the member
 *      with the lowest number draws it. The others hear of it when they ask again. It waits while a
 *      running cluster that the options do not name calls it (network.h, may_found).
 *
 * Until it knows the id a node is recovering without a floor (core/raft.h): it does not vote, and
 * what it acknowledges does not count. So of two ids that might be drawn at most one is ever voted
 * under: the founder is one node, and what it forgot before it was durable counted nowhere.
 */
#ifndef ROLLCALL_REPLICA_IDENTITY_H
#define ROLLCALL_REPLICA_IDENTITY_H

#include "raft/replica/driver.h"

/* By its options, or by what the directory made of them: it alone votes. */
bool identity_is_alone(const struct replica_options *options);
/*
 * After wal_open: options.members become those that the directory knows; `ret_ignored` says whether
 * they were others. -EBADMSG: the members are known and cannot be reached; the text says so.
 */
[[nodiscard]] int identity_open(struct driver *driver, struct wal_recovered *recovered,
                                bool *ret_ignored);
/* Before the log's first flush, the log read: whoever is alone needs nobody to know its cluster. */
void identity_start(const struct driver *driver);
/* `how` completes "the id of the cluster …", for the operator. */
void identity_learn(const struct driver *driver, struct raft_cluster_id cluster, const char *how);
bool identity_known(const struct driver *driver);
/*
 * A node without a log joins: its directory names those who vote by `members`, which it does not.
 * So it neither votes for itself nor counts itself when it starts again before the log is here.
 */
void identity_join(struct driver *driver, const struct members *members);
/*
 * The hard state names those who vote by the log, or by both lists while one is not committed: by
 * it a start knows whether others have what the disk may have lost.
 */
void identity_follow(const struct driver *driver);
/* Another member says which cluster this is. True when it was news. */
bool identity_received(const struct driver *driver, struct raft_cluster_id theirs);
/* All others have answered, and none knows the cluster: the lowest member founds it. */
void identity_found(const struct driver *driver);

#endif
