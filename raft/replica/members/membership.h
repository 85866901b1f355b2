/*
 * The members that the log says: of each CONFIGURATION entry what the core does not keep
 * (addresses, disks, the cluster's id), from the entry on that a snapshot as of now would need.
 *
 * The first leader of a cluster writes the first of them (core/raft.h, FOUNDING). By then it has
 * heard from all other members, so it knows their disks (replica/recovery/rejoin.c).
 *
 * A node that was away may have an old list, in which those who lead now are missing. So nodes tell
 * one another the newest list that they know to be committed (MEMBERS). One that is newer than the
 * log's says whom to talk with until the log has caught up; who votes is for the log to say.
 *
 * A node that has restarted does not know which of its lists are committed, and a node without a
 * log has only its options. Both send a list without a cluster id, which names just the voters.
 * Such a list is never adopted; it tells a recovering node whom it must ask
 * (replica/recovery/rejoin.h).
 */
#ifndef ROLLCALL_REPLICA_MEMBERSHIP_H
#define ROLLCALL_REPLICA_MEMBERSHIP_H

#include "raft/replica/driver.h"

/* Another node that this one talks with. Sections keep what they know of it under its index. */
struct peer {
    raft_node_id id;   /* 0: nobody has this index */
    bool votes;        /* in a configuration that is in effect, or may be */
    bool said;         /* its newest list of members has come */
    uint32_t format;   /* of entries, the newest that it reads; 0: not known */
    uint64_t disk;     /* as last heard; 0: not heard */
    uint64_t heard_ms; /* when its last frame came; 0: none did */
    char version[16];
    uint64_t certificate_ends_s; /* since 1970; 0: it has none, or did not say */
    bool draining;               /* it is to stop */
    struct peer_fitness fitness; /* its last report */
    /* The voters of the last list that it sent, if that list had no cluster id; else none. */
    struct raft_configuration unconfirmed;
};

struct membership {
    uint32_t count; /* ascending; the first is in effect at the log's start, or later */
    struct {
        raft_index index;
        struct members members;
    } at[RAFT_CONFIGURATIONS_MAX + 1];
    raft_index told_index; /* of the newest committed list that another node knows; 0: none */
    struct members told;
    uint32_t others, voters; /* of the peers: all, and those that vote */
    struct peer peer[RAFT_PEERS_MAX];
    uint32_t fresh;      /* peers that are new under their index, a bit each, until taken */
    bool changed;        /* who they are, or where, since it was last looked at */
    uint64_t sent_index; /* of the list that the peers were told last */
    bool draining;       /* this node is to stop: it leads no more, and is not ready */

    struct peer_fitness fitness; /* of this node */
};

/* Before the log is read: the members are those of the options. */
void membership_open(struct membership *membership, const struct driver *driver);
/* In effect at `index`, where the log begins, or anew. nullptr, or of no cluster: as the options
 * say.
 */
void membership_begin(struct membership *membership, const struct driver *driver, raft_index index,
                      const struct members *members);
/* A snapshot from another node says which they are at `driver->applied`. */
void membership_installed(struct membership *membership, const struct driver *driver,
                          const struct members *members);
/* The entry `index` says so. */
void membership_add(struct membership *membership, const struct driver *driver, raft_index index,
                    const struct members *members);
/* The damaged entry `index` turned out to say so. */
void membership_repaired(struct membership *membership, const struct driver *driver,
                         raft_index index, const struct members *members);
void membership_truncate(struct membership *membership, const struct driver *driver,
                         raft_index first_gone);

/* As of an entry that is not older than what is applied; as the last entry of the log says. */
const struct members *membership_at(const struct membership *membership, raft_index index);
const struct members *membership_newest(const struct membership *membership);
/* The newest that is committed here, and its entry (nullptr: not asked for). */
const struct members *membership_committed(const struct membership *membership,
                                           const struct driver *driver, uint64_t *ret_index);
/* The newest list that is known, the log's or what others said, and its entry (nullptr: not asked
 * for): where whom to find. */
const struct members *membership_known(const struct membership *membership, raft_index *ret_index);
/* What the entry says with which the core founds a cluster, or goes on from one configuration. */
struct members membership_next(const struct membership *membership, const struct driver *driver,
                               const struct raft_configuration *configuration);
/* The list that goes to another node with the applied state. A restored state has none, so it goes
 * with the founding one. The cluster of the result is unknown as long as this node's is. */
struct members membership_to_offer(const struct membership *membership,
                                   const struct driver *driver);
/* The one after the peer `*at`, in turn; there must be one. Changes `*at`. */
raft_node_id membership_next_peer(const struct membership *membership, uint32_t *at);
/* The newest format of entries that all read; or all but those who were not heard of since this
 * process began, when a majority was. It is never below FORMAT_LIVE. */
uint32_t membership_common_format(const struct membership *membership, bool without_silent);
/* Returns the cluster's format as of the last applied entry. */
uint32_t membership_format(const struct driver *driver);
/* Returns true if the cluster has a leader, but a format below FORMAT_LIVE. A leader of the last
 * release keeps such a format for as long as an older node runs. */
bool membership_awaits_rise(const struct driver *driver);
/* Returns the newest format that a peer reads, or the cluster's if its greeting has not come. */
uint32_t membership_format_of(const struct driver *driver, raft_node_id id);
/* Those who vote are the same by the newest list and by the newest that is committed. */
bool membership_is_settled(const struct membership *membership, const struct driver *driver);
/*
 * Returns a voter that `peer` knows and this node does not count as one, or 0. `last` is the end of
 * the peer's log: if it lies before a committed list that this node knows, the peer is outdated.
 */
raft_node_id membership_unknown_voter(const struct membership *membership,
                                      const struct driver *driver, const struct peer *peer,
                                      raft_index last);

/* Another node says which members it knows. -EBADMSG: it cannot be. */
[[nodiscard]] int membership_received(struct membership *membership, const struct driver *driver,
                                      raft_node_id from, const struct peer_members *members);
/* Which entries and what else another node can read, from its greeting. What is told to one that is
 * there is told again: its greeting may come after the connection to it stands. */
void membership_peer_reads(struct membership *membership, const struct driver *driver,
                           raft_node_id peer, uint32_t format);
void membership_about(struct membership *membership, const struct driver *driver, raft_node_id from,
                      const struct peer_about *about);
/* The newest list that is committed here. */
void membership_tell(const struct membership *membership, const struct driver *driver,
                     raft_node_id to);
/* This node is to stop, or is not: the others are told. */
void membership_drain(struct membership *membership, const struct driver *driver, bool draining);
void membership_peer_up(struct membership *membership, const struct driver *driver,
                        raft_node_id peer);
/* Tells the others of a newer list that is committed. */
void membership_tick(struct membership *membership, const struct driver *driver);

#endif
