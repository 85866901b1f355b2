/*
 * A state, a store, and the snapshots between them: saved and loaded to their end, and what came of
 * it remembered.
 */
#ifndef ROLLCALL_TESTS_SNAPSHOTS_RIG_H
#define ROLLCALL_TESTS_SNAPSHOTS_RIG_H

#include "raft/directory/fsm.h"
#include "raft/legacy/legacy.h"
#include "raft/redis/snapshots.h"
#include "tests/unit/raft/directory/support.h"
#include "tests/unit/raft/redis/fake_store.h"

#define META                  "rollcall:test:1:meta"
#define USERS                 "rollcall:test:1:users"
#define EVENTS                "rollcall:test:1:events"
#define REPLIES               "rollcall:test:1:replies"

#define SNAPSHOTS_RIG_ANSWERS 1024u

/* Saves, loads and polls send an HLEN for each table. */
static inline unsigned table_count(void)
{
    unsigned count = 0;
    while (table_name(count + 1) != nullptr)
        count++;
    return count;
}

static inline struct fsm *fsm_of(struct state *state)
{
    return state_fsm(state, &legacy_ops);
}

static inline struct fsm_version version_of(struct state *state)
{
    return fsm_of(state)->ops->pin(fsm_of(state));
}

static inline struct fsm_summary summary_of(struct state *state)
{
    struct fsm_version version = version_of(state);
    struct fsm_summary summary = fsm_summary_of(&version);
    map_drop(&version.rows);
    return summary;
}

static inline bool summaries_equal(struct fsm_summary a, struct fsm_summary b)
{
    return a.index == b.index && a.rows == b.rows && a.digest == b.digest;
}

/* As the store is set: each way in which it may make a snapshot durable, or not. */
struct setting {
    const char *name;
    enum fake_append append;
    bool knows_waitaof;
    bool config_forbidden;
    bool durable; /* it can */
};
extern const struct setting settings[];
extern const size_t settings_count;

struct snapshots_rig {
    struct fake_store store;
    struct snapshots *snapshots;
    struct state *users; /* what is saved */
    uint64_t index;      /* of the last entry applied */
    bool saves_format_7; /* A save leaves the memberships out of blocks, as 0.7.0 stored them. */

    bool ended; /* the last save or load */
    bool durable, full;
    uint64_t saved_index, users_written, events_written;
    char text[600];
    enum snapshots_found found;
    uint32_t lost; /* so often was it told that the store lost what it held, */
    char lost_text[600];
};

struct snapshots_rig *snapshots_rig_new(const struct setting *setting);
/* Its state has the newest format, so each create also makes an event. */
struct snapshots_rig *snapshots_rig_with_history(void);
void snapshots_rig_free(struct snapshots_rig *rig);

/* Applies `count` more creates; names of every kind and length. */
void snapshots_rig_create(struct snapshots_rig *rig, uint64_t count);

void snapshots_rig_begin_save(struct snapshots_rig *rig);
/* Begins and ends a save of the state as it is: whether it is durable. */
bool snapshots_rig_save(struct snapshots_rig *rig);
/* A save of this version. */
bool snapshots_rig_save_version(struct snapshots_rig *rig, struct fsm_version take_version);

/* Snapshots of another node or cluster, in the rig's store and heard by the rig. */
struct snapshots *snapshots_rig_of(struct snapshots_rig *rig, const char *cluster, uint64_t node);

/* Polls once, and delivers the replies. */
void snapshots_rig_poll(struct snapshots_rig *rig);

/* What another process that starts now would load; nullptr unless it is a whole state. */
struct state *snapshots_rig_load(struct snapshots_rig *rig);
/* Loads, and compares to what `meta` says: nothing but a state that is whole is ever loaded. */
bool snapshots_rig_holds(struct snapshots_rig *rig, struct fsm_summary meta);

/* A load while somebody empties the store after so many of its steps; false: it ended before. */
bool snapshots_rig_load_emptied(struct snapshots_rig *rig, int steps);

/* What another process would find that starts in the midst of what goes on: nothing is disturbed.
 */
enum snapshots_found snapshots_rig_next_process(struct snapshots_rig *rig);

/* A new process: nothing is known of what the store holds, but what is loaded. */
void snapshots_rig_restart(struct snapshots_rig *rig);
/* Restarts, and goes on with the state that it loads. */
void snapshots_rig_resume(struct snapshots_rig *rig);

#endif
