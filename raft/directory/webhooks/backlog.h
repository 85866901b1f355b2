/*
 * What endpoints have yet to get. There is no queue: a lane's backlog is the history of its
 * directory after its position. A lane without a row in TABLE_POSITIONS is where its directory was
 * when the endpoint began. A directory's name keeps its lane over a deletion and a re-creation.
 *
 *  1. A bound endpoint has only the lane of its directory, and those of tests and of names.
 *  2. No position is beyond its lane's last event. Release 0.4.0 saved some that are, and their
 *     true positions are unknown. Such a lane is read from the oldest kept event that the endpoint
 *     may lack. Its row is healed when the format rises, or earlier by a seek from the leader.
 *  3. An EVENT_LOST is passed over if it is certain that the endpoint wanted none of its events.
 *  4. When another customer gets the name of its directory, a bound endpoint is paused by
 *     WEBHOOK_BY_SUCCESSOR. The sender goes on, but the lane has only the deletions before that.
 *  5. A sender that has listed the lanes learns of further work from events, and from lists of the
 *     lanes that were sought or woken since. It gets all lanes of an endpoint again only after an
 *     entry that concerns them all.
 */
#ifndef ROLLCALL_DIRECTORY_WEBHOOKS_BACKLOG_H
#define ROLLCALL_DIRECTORY_WEBHOOKS_BACKLOG_H

#include "raft/directory/history/events.h"
#include "raft/directory/protocol/command.h"
#include "raft/directory/protocol/webhook.h"

/* A restore raises `id_base`, and so pauses every endpoint. */
static inline enum webhook_pause backlog_pause(const struct state_view *view,
                                               const struct webhook_row *endpoint)
{
    if (endpoint->id_base != view->counters.id_base)
        return WEBHOOK_BY_RESTORE;
    return endpoint->paused == WEBHOOK_RUNS && endpoint->succeeded != 0
               ? WEBHOOK_BY_SUCCESSOR
               : (enum webhook_pause)endpoint->paused;
}

/* Returns true if a position that was read at index `basis` still counts for this lane. */
static inline bool backlog_is_current(const struct state_view *view,
                                      const struct position_row *lane, uint64_t basis)
{
    return basis >= lane->sought && basis >= view->counters.id_base && basis <= view->index;
}

/* Returns a lane's row, or the one that it would have. It borrows `name`. */
struct position_row backlog_position(const struct state_view *view,
                                     const struct webhook_row *endpoint, struct bytes name);

/* Returns true if the endpoint has this lane, and the position is within it: rules 1 and 2. */
bool backlog_admits(const struct state_view *view, const struct webhook_row *endpoint,
                    struct bytes name, uint64_t position);
/* Applies rule 2 to a lane's row. Returns true if that has changed it. */
bool backlog_heal(const struct state_view *view, const struct webhook_row *endpoint,
                  struct position_row *lane);
/* Gives the seek that heals the row of TABLE_POSITIONS with this rank, if it needs one. The seek
 * borrows from `cursor`. */
bool backlog_find_seek(const struct state_view *view, uint64_t rank, struct map_cursor *cursor,
                       struct users_webhook *ret_seek);

/*
 * Packs a lane's next events, as events_next does. `reader` has the endpoint's id in its choice. If
 * its cursor has a step, that is the sender's own position, as read at index `begin`. Returns false
 * if there is no such endpoint, or the lane is not its own.
 */
NODISCARD bool backlog_read(const struct state_view *view, struct bytes name,
                            struct events_reader *reader, struct writer *out);

/* Takes a row of TABLE_WEBHOOKS, from which the object borrows. */
struct admin_object backlog_describe(const struct state_view *view, const struct row *row);

/* A walk over the endpoints from `id` on, and over their lanes. `rank` begins at 0. */
struct backlog_walk {
    uint64_t id;
    uint64_t rank;          /* of the next item of that endpoint; 0 is the endpoint itself */
    bool one;               /* Only that endpoint is wanted. */
    uint64_t wall_ms;       /* this host's time, which only a failure's `next_ms` depends on */
    uint64_t since;         /* Unless it is 0, the reader has the list of this index: see rule 5. */
    struct bytes directory; /* Unless it is empty, other directories are left out. */
};

/* Packs the next items (webhook_item_put), for about EVENTS_WORK. Returns true at the end. */
bool backlog_list(const struct state_view *view, struct backlog_walk *walk, struct writer *out);

/* Returns true if a lane of the directory fails, or waits at a paused endpoint of its own. */
bool backlog_is_held_up(const struct state_view *view, struct bytes name);
/* Returns true if a lane of the directory waits after a request that has reached its receiver. */
bool backlog_is_refused(const struct state_view *view, struct bytes name);

/* Asserts the invariants of all endpoints and lanes. It is for tests. */
void backlog_check(const struct state_view *view);

#endif
