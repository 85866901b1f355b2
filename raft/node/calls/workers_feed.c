/*
 * The change feeds and the events of a directory, page by page. A worker that has read it to
 * its end asks to be told what comes next.
 */
#include "raft/node/calls/workers_state.h"

#include "raft/directory/history/events.h"
#include "raft/directory/scim/changes.h"

#define FEED_FACTOR  UINT64_C(0x9e3779b97f4a7c15)
#define FEED_INVERSE UINT64_C(0xf1de83e19937733d)
static_assert(FEED_FACTOR * FEED_INVERSE == 1, "the product wraps around");

/*
 * Returns the number by which cursors name this feed, or 0 while the cluster's id is unknown. It is
 * cluster_id_short for the simple view of `default`, whose `created` is 0. No index reaches the two
 * highest bits, and the factor is odd, so no two feeds of a cluster have the same number.
 */
static uint64_t feed_of(const struct open_call *open, const struct directory_row *directory)
{
    const struct replica *replica = open->connection->workers->options.replica;
    uint64_t cluster = cluster_id_short(replica_identity(replica).cluster);
    uint64_t kind = (uint64_t)open->follow.scim << 63 | (uint64_t)open->need.global << 62;
    return cluster != 0 ? cluster ^ ((kind | directory->created) * FEED_FACTOR) : 0;
}

bool workers_is_foreign(const struct open_call *open, const struct directory_row *directory)
{
    if (open->kind != OPEN_FOLLOW || open->follow.cluster == 0)
        return false;
    uint64_t feed = feed_of(open, directory);
    if (feed != 0 && open->follow.events.order == EVENTS_END) {
        /* A new endpoint takes a cursor of any feed of this cluster. */
        struct replica *replica = open->connection->workers->options.replica;
        uint64_t own = open->follow.cluster ^ cluster_id_short(replica_identity(replica).cluster);
        uint64_t created = own * FEED_INVERSE << 2 >> 2;
        return created > open->follow.min_index + open->follow.after;
    }
    return feed != 0 && feed != open->follow.cluster;
}

/* These read a page, and set the result and the next cursor in `changes`. */
static void read_simple(const struct open_call *open, const struct state_view *view,
                        const struct directory_row *directory, struct writer *out,
                        struct call_changes *changes)
{
    const struct call_follow *ask = &open->follow;
    struct feed_position position = {ask->after, ask->begin, ask->step.second};
    bool last = false;
    if (!feed_next(view, directory, &position, ask->limit, out, &last))
        changes->result = CALL_FEED_GONE;
    changes->next = position.after;
    if (position.id != 0)
        changes->step = (struct feed_step){FEED_USER, ITEM_USER, position.id};
    changes->last = last;
}

static void read_scim(const struct open_call *open, const struct state_view *view,
                      const struct directory_row *directory, struct writer *out,
                      struct call_changes *changes)
{
    const struct call_follow *ask = &open->follow;
    struct scim_changes feed = {.directory = open->need.global ? nullptr : directory,
                                .cursor = {ask->after, ask->step},
                                .begin = ask->begin,
                                .limit = ask->limit};
    if (!scim_changes_next(view, &feed, out))
        changes->result = CALL_FEED_GONE;
    changes->next = feed.cursor.after;
    changes->step = feed.cursor.step;
    changes->last = feed.last;
}

static void read_events(const struct open_call *open, const struct state_view *view,
                        const struct directory_row *directory, struct writer *out,
                        struct call_changes *changes)
{
    const struct call_follow *ask = &open->follow;
    struct events_reader reader = {.directory = open->need.global ? nullptr : directory,
                                   .choice = ask->events,
                                   .cursor = {ask->after, ask->step},
                                   .begin = ask->begin,
                                   .limit = ask->limit,
                                   .scan = ask->scan,
                                   .is_linearizable = open->fresh,
                                   .wall_ms = clock_wall_ms()};
    struct bytes lane = open->scope.directory;
    if (ask->events.webhook != 0 ? !backlog_read(view, lane, &reader, out)
                                 : !events_next(view, &reader, out))
        changes->result = CALL_FEED_GONE;
    /* No answer is better than one that sends a customer's events to another's endpoint. */
    for (struct reader in = reader_of(writer_bytes(out));
         ask->events.webhook != 0 && reader_left(&in) > 0;) {
        struct event event = get_event(&in);
        assert(event.type == EVENT_WEBHOOK_TEST || bytes_equal(event.directory, lane));
    }
    changes->next = reader.cursor.after;
    changes->step = reader.cursor.step;
    if (ask->events.webhook != 0)
        changes->step.second = webhook_lane_mark(lane);
    changes->scan = reader.scan;
    changes->last = reader.last;
    open->connection->workers->measures.lost += reader.lost;
}

/* So no event that follows a pause, a rotation or a change of leader is sent as before it. The
 * first connection that asks becomes the node's one sender. */
static bool is_outdated(struct worker_connection *connection, const struct call_follow *ask)
{
    struct workers *workers = connection->workers;
    struct replica *replica = workers->options.replica;
    if (ask->events.revision == 0)
        return false;
    connection->wants_to_send = true;
    workers->sender = workers->sender != nullptr ? workers->sender : connection;
    return workers->options.is_trial || workers->sender != connection ||
           replica_view(replica)->counters.webhooks_changed > ask->events.revision ||
           replica_status(replica).raft.role != RAFT_LEADER;
}

void workers_follow(struct open_call *open, const struct directory_row *directory)
{
    const struct workers_options *options = &open->connection->workers->options;
    const struct call_follow *ask = &open->follow;
    bool foreign = workers_is_foreign(open, directory);
    bool over = !open->lasts || clock_ms() >= open->until_ms;
    if (open->lasts && !foreign) {
        bool ready = replica_status(options->replica).ready; /* else the state may be an old one */
        if (!over && (!ready || (!ask->scim && directory->changed <= ask->after))) {
            workers_move(open, OPEN_WAITS);
            return;
        }
        if (!ready) {
            workers_refuse_call(open, CALL_NO_LEADER);
            return;
        }
    }
    const struct state_view *view = replica_view(options->replica);
    static uint8_t chunk[CALL_EVENTS_BYTES_MAX];
    LENT struct writer out =
        writer_of(chunk, ask->events.order != 0 ? sizeof(chunk) : CALL_CHUNK_BYTES_MAX);
    struct call call = {
        .kind = CALL_CHANGES,
        .changes = {.call = open->number,
                    .result = CALL_FEED_GOOD,
                    .cluster = feed_of(open, directory),
                    .index = view->index,
                    .next = ask->after},
    };
    if (foreign)
        call.changes.result = CALL_FEED_OTHER_CLUSTER;
    else if (is_outdated(open->connection, ask))
        call.changes.result = CALL_FEED_OUTDATED;
    else if (ask->events.order != 0)
        read_events(open, view, directory, &out, &call.changes);
    else
        (ask->scim ? read_scim : read_simple)(open, view, directory, &out, &call.changes);
    if (ask->scim && !over && call.changes.last != 0 && writer_len(&out) == 0) {
        workers_move(open, OPEN_WAITS);
        return;
    }
    call.changes.changes = writer_bytes(&out);
    workers_answer(open, &call, writer_len(&out));
    workers_close_call(open);
}
