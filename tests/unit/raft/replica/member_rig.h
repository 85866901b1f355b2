/*
 * Node 1 of a cluster of three whose others are the test: it hears what the test says in their
 * names, and what it says is counted. It knows its cluster, has no entry, and never campaigns.
 */
#ifndef ROLLCALL_TESTS_REPLICA_MEMBER_RIG_H
#define ROLLCALL_TESTS_REPLICA_MEMBER_RIG_H

#include "raft/replica/turn.h"
#include "raft/wire/change.h"
#include "tests/unit/raft/replica/rig.h"

struct member_rig {
    struct network network;
    struct fake_disk disk;
    struct fake_runner runner;
    struct replica *replica;
    struct wal_recovered recovered;
    uint32_t segment_bytes; /* from the next start on */
    uint64_t now_ms;
    uint64_t random;       /* of the last start */
    bool withholds_commit; /* Appends commit only what precedes them. */
    bool new_to_all;       /* nobody has told it its cluster */
    uint32_t said[256];    /* frames, by kind */
    struct peer_life life; /* the last that it said */
    uint8_t reported_disk; /* in its last FITNESS */
    uint32_t appends[4];   /* by the receiver's id */
    char events[4096];     /* the names of the first events, each after a blank */
    uint64_t round;        /* of its last append, where it leads */
    struct fsm *copy;      /* of the test: loads the pieces of a snapshot that it sends */
    struct peer_snapshot_chunk_request next; /* the piece after the last one */
    uint64_t saving;                         /* index of the snapshot that was asked for last */
    uint32_t notes;
    struct bytes read_directory; /* that all reads are of */
    uint32_t readable;           /* reads that may be answered; why the last was not: */
    enum call_reason refused;
    const char *fact;            /* the last of them */
    char logged[512];            /* the text of the last event */
    enum change_outcome outcome; /* of the last membership command; 0: none has an answer */
    uint32_t listed_diverged;    /* the members that its answer marks, as bits by id */
    char text[CHANGE_TEXT_BYTES_MAX + 1];
    uint8_t bytes[PEER_MESSAGE_BYTES_MAX];
    struct peer_entry entry;
};

struct member_rig *member_new(void);
/* One that does not know its cluster yet. */
struct member_rig *member_unidentified(void);
/* One that has term 1, an entry, and is sure. */
struct member_rig *member_sure(void);
void member_free(struct member_rig *member);
/* Its process ends in good order; begins again on the disk that is there. */
void member_close(struct member_rig *member);
void member_start(struct member_rig *member);

/* Turns and jobs, until nothing is left to do. */
void member_turns(struct member_rig *member);

struct members member_list(void);
/* Returns how often this event was logged. */
uint32_t member_logged(const struct member_rig *member, const char *event);
/* Node 2 appends, and commits, a list of the members in this format; or a command. */
void member_hear_format(struct member_rig *member, uint32_t format);
void member_hear_command(struct member_rig *member, struct users_command command);

/* Says it in the name of `from`: what replica_receive returns. */
int member_hear_control(struct member_rig *member, uint64_t from, struct peer_control note);
int member_hear(struct member_rig *member, struct raft_message message);
/* An append of node 2, which leads in term 1, after the first `prev` entries, of `count` such. */
int member_hear_append(struct member_rig *member, uint64_t prev, uint32_t count,
                       struct peer_entry entry);
/* Node `from` acknowledges the whole log of the member, which leads. */
void member_hear_match(struct member_rig *member, uint64_t from, uint64_t round);

/* Makes the member the leader. Both others read this format. */
void member_elect(struct member_rig *member, uint32_t format);

#endif
