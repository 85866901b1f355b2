/*
 * The schedule of one endpoint: which lane is served next, when a failed one is tried again, and
 * what is saved. It is pure: times and random numbers are arguments.
 *
 *  1. A lane has one attempt at a time, and an endpoint has `slots` attempts. Lanes take turns.
 *     After a failure, every second turn goes to the lane that came last, so that it need not wait
 *     until a crowd before it has failed too.
 *  2. A lane has two flows, its events and its sync, each with its own queues and backoff. Events
 *     go first, and pages have at most half of the slots. If a slot for pages is free, a page may
 *     follow its lane's events in their attempt, so the sync of a busy directory ends too.
 *  3. A batch or page that fails is halved at once. After SCHEDULE_HOLD successes it doubles with
 *     each further one. If a single item fails, the backoff doubles from SCHEDULE_PAUSE_MS to
 *     SCHEDULE_PAUSE_MAX_MS, with a tenth of jitter. Retry-After holds up both flows of its lane.
 *  4. Repeats and pages leave an eighth of the slots free. Repeats that fail again begin
 *     SCHEDULE_REFUSED_MS apart, or SCHEDULE_SILENT_MS after a slow refusal or silence. Flows with
 *     at most SCHEDULE_FEW failures go first.
 *  5. If a flow met silence or a gateway's error while nothing else was answered, the fault may be
 *     the endpoint's. The next answer therefore excuses it, once: its backoff ends.
 *  6. An endpoint that cannot be connected to is down, until a connection is made. It is probed at
 *     intervals that double up to SCHEDULE_PROBE_MAX_MS. That counts against no lane.
 *  7. A lane is saved after each attempt. One with nothing to send or save takes no memory.
 *  8. A paused endpoint is sent tests only, and 410 pauses it. A test has one attempt, at once.
 *  9. A PATCH of the endpoint or a seek of the lane ends the lane's backoffs, and an attempt that
 *     began before it causes none.
 */
#ifndef ROLLCALL_APP_SENDER_SCHEDULE_H
#define ROLLCALL_APP_SENDER_SCHEDULE_H

#include "raft/directory/protocol/scope.h"
#include "raft/directory/protocol/webhook.h"

#include <sys/queue.h>

#define SCHEDULE_PAUSE_MS       1000u
#define SCHEDULE_PAUSE_MAX_MS   300000u
#define SCHEDULE_RETRY_AFTER_MS 86400000u /* The most that is honoured. */
#define SCHEDULE_PROBE_MAX_MS   30000u
#define SCHEDULE_REFUSED_MS     50u
#define SCHEDULE_SILENT_MS      1000u
#define SCHEDULE_FEW            3u
#define SCHEDULE_HOLD           8u
/* A refusal that takes so long counts as silence. */
#define SCHEDULE_STALL_MS 1000u

enum flow_kind { FLOW_EVENTS, FLOW_SYNC };
#define FLOW_KINDS (FLOW_SYNC + 1)

/* A flow's queue follows from its last request that reached the receiver, from best to worst. */
enum flow_queue { QUEUE_HEALTHY, QUEUE_EXCUSED, QUEUE_REFUSED, QUEUE_SILENT };
#define FLOW_QUEUES (QUEUE_SILENT + 1)

struct flow {
    struct lane *lane;
    enum flow_kind kind;
    TAILQ_ENTRY(flow) link;
    enum flow_state {
        FLOW_IDLE,  /* It has nothing to send. */
        FLOW_READY, /* It is in its queue. */
        FLOW_BUSY,  /* The events are busy in every attempt, and the sync if a page may be sent. */
        FLOW_BACKOFF, /* It is in `backoffs`. */
        FLOW_BLOCKED, /* The sync has had its turn, but waits for the lane's events. */
    } state;
    union {
        struct flow_busy {
            uint64_t begun_ms;
            bool is_probe; /* The attempt began while the endpoint was down. */
            bool is_woken; /* More may have come since it began. */
        } busy;
        uint64_t backoff_until_ms;
    };
    enum flow_queue queue;
    enum { EXCUSE_NONE, EXCUSE_AWAITED, EXCUSE_USED } excuse; /* rule 5 */
    uint32_t failures; /* of single items, since the last success */
    uint32_t limit;    /* the most items in its next request */
    uint32_t hold;     /* the successes that it needs before `limit` grows */
};

struct lane {
    char name[DIRECTORY_NAME_BYTES_MAX + 1]; /* It is first, so a lane is its own key. */
    struct flow events, sync;
    /* A lane is in `unsaved` until its save is done. A change makes a running save due again. */
    enum { SAVE_DONE, SAVE_DUE, SAVE_RUNNING } save;
    TAILQ_ENTRY(lane) unsaved;
    uint64_t listed;          /* the index of the last list that had it */
    uint64_t retry_epoch;     /* the entry of rule 9 */
    uint64_t position, basis; /* see struct webhook_report; `basis` is 0 until the first attempt */
    struct sync_scan scan;
    struct webhook_failure failure; /* the last of either flow; its text borrows from `text` */
    uint8_t text[WEBHOOK_ANSWER_BYTES_MAX];
};

TAILQ_HEAD(flows, flow);

struct schedule {
    uint64_t id; /* of the endpoint */
    uint32_t slots, busy;
    bool is_paused;
    void *by_name; /* a tree of tsearch(3) */
    struct schedule_queue {
        struct flows ready;
        uint32_t busy;
        uint64_t spent_ms; /* Repeats have used up the time until then (rule 4). */
    } queues[FLOW_KINDS][FLOW_QUEUES];
    struct flows backoffs;
    TAILQ_HEAD(, lane) unsaved;
    uint64_t changed;     /* the index of the last list in which the endpoint had changed */
    uint64_t backoff_ms;  /* No backoff ends earlier. */
    uint64_t troubled_ms; /* Until then, the lane that came last has every second turn. */
    bool took_last;       /* The previous turn went to the lane that came last. */
    bool has_doubts;      /* A flow may await its excuse. */
    uint64_t answered_ms; /* when the last answer came */
    uint32_t probes;      /* that have failed since it went down; 0: it is not down */
    uint64_t probe_ms;    /* While it is down, no attempt begins earlier. */
};

enum attempt_result {
    ATTEMPT_UNREAD, /* The node did not give the lane's events. */
    ATTEMPT_EMPTY,  /* There was nothing to send. */
    ATTEMPT_DELIVERED,
    ATTEMPT_FAILED,
    ATTEMPT_UNREACHED, /* No connection was made. */
};

struct attempt_outcome {
    enum attempt_result result;
    uint64_t basis;         /* the index of the read */
    uint64_t before, after; /* the lane's positions before the events, and after them */
    bool more;              /* Further events may follow. */
    bool has_page;      /* A message of a sync follows the events, whether it was sent or not. */
    uint32_t count;     /* of the events */
    uint64_t linger_ms; /* after a success, how long the lane waits for more events to gather */
    uint64_t sequence, through; /* of the first event and the last */
    uint32_t status;            /* 0: there was no answer */
    struct bytes text;          /* UTF-8 of at most WEBHOOK_ANSWER_BYTES_MAX */
    uint64_t retry_after_ms;
    struct sync_scan scan; /* as far as the receiver has taken it */
    uint8_t sync_type;     /* Unless it is 0, the last request was a message of a sync. */
    bool is_outdated;      /* Rule 9 applies. */
};

/* A time by both clocks. Pauses follow the first, and reports show the second. */
struct schedule_time {
    uint64_t ms, wall_ms;
};

void schedule_init(struct schedule *schedule, uint64_t id, uint32_t slots);
void schedule_done(struct schedule *schedule);

/* Notes that a lane may have events. The process ends if there is no memory. */
void schedule_wake(struct schedule *schedule, struct bytes name);
/* Wakes a lane of the list at this index. A lane that is new goes on from its saved failure.
 * `retry_epoch` is the endpoint's. */
void schedule_list(struct schedule *schedule, const struct webhook_lane *listed, uint64_t index,
                   uint64_t retry_epoch, struct schedule_time now);
/* Lets the next attempt begin at once, even if the endpoint is down. */
void schedule_probe_now(struct schedule *schedule);
/* Ends a list of all lanes in which the endpoint had changed. Unlisted lanes are healthy again. */
void schedule_changed(struct schedule *schedule, uint64_t index);

/* Begins an attempt and returns its lane, or returns NULL if none is due. */
struct lane *schedule_next(struct schedule *schedule, uint64_t now_ms);
/* Returns the earliest time at which one may be due, or UINT64_MAX. */
uint64_t schedule_due_ms(const struct schedule *schedule);
/* Ends the attempt, and may free the lane. */
void schedule_finish(struct schedule *schedule, struct lane *lane,
                     const struct attempt_outcome *outcome, struct schedule_time now,
                     uint32_t random);

/* Packs reports (put_webhook_report) of the unsaved lanes. Returns false if not all fit. `format`
 * is the cluster's. */
bool schedule_save(struct schedule *schedule, uint64_t format, struct writer *out);
/* Ends that save. After a failure the lanes remain unsaved. */
void schedule_saved(struct schedule *schedule, bool succeeded);

/* Asserts every invariant by walking over all lanes. It is for tests. */
void schedule_check(const struct schedule *schedule);

#endif
