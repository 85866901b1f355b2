/*
 * The schedule of one endpoint: which lane is served next, when a failed one is tried again, and
 * what is saved. It is pure: times and random numbers are arguments.
 *
 *  1. A lane has one attempt at a time. An endpoint has SCHEDULE_BUSY_MAX places for attempts, and
 *     lanes take turns. After a failure, every second turn goes to the lane that came last, so that
 *     it need not wait until a crowd before it has failed too.
 *  2. A batch that fails is halved without a pause. After SCHEDULE_HOLD successes it doubles with
 *     each further one. A lane whose single event fails rests. Its pauses double from
 *     SCHEDULE_PAUSE_MS to SCHEDULE_PAUSE_MAX_MS, with a tenth of jitter. Retry-After prolongs the
 *     pause of its own lane only.
 *  3. Repeats have only some of the places. After a quick refusal they begin SCHEDULE_REFUSED_MS
 *     apart, and after a slow one or silence SCHEDULE_SILENT_MS. A repeat that fares better gives
 *     its time back. Lanes with at most SCHEDULE_FEW failures go first.
 *  4. If a lane met silence or a gateway's error while nothing else was answered, the fault may be
 *     the endpoint's. The next answer therefore excuses it, once: it is tried without a pause.
 *  5. An endpoint that cannot be connected to is down, until a connection is made. It is probed at
 *     pauses that double up to SCHEDULE_PROBE_MAX_MS. That counts against no lane, also for the
 *     next sender, which can tell from the text of the saved error.
 *  6. A lane is saved after each attempt. One with nothing to send or save takes no memory.
 *  7. A paused endpoint is sent tests only, and 410 pauses it. A test has one attempt, and waits
 *     for no pause.
 *
 * A change of the endpoint ends all pauses, and an attempt that began before it causes none.
 */
#ifndef ROLLCALL_APP_SENDER_SCHEDULE_H
#define ROLLCALL_APP_SENDER_SCHEDULE_H

#include "raft/directory/language/scope.h"
#include "raft/directory/language/webhook.h"

#include <sys/queue.h>

#define SCHEDULE_BUSY_MAX       16u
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

enum lane_state {
    LANE_IDLE,  /* It has nothing to send. */
    LANE_READY, /* in `ready`, by its health */
    LANE_BUSY,
    LANE_RESTS, /* in `resting`, until `due_ms` */
};

/* How the last request fared that reached the receiver, from best to worst. */
enum lane_health { LANE_HEALTHY, LANE_EXCUSED, LANE_REFUSED, LANE_SILENT };
#define LANE_HEALTHS (LANE_SILENT + 1)

struct lane {
    char name[DIRECTORY_NAME_BYTES_MAX + 1]; /* It is first, so a lane is its own key. */
    TAILQ_ENTRY(lane) queue, unsaved;
    enum lane_state state;
    enum lane_health health;
    bool is_woken;       /* Events may have come since its attempt began. */
    bool rests_for_sync; /* Only a message of a sync has failed, so an event ends its pause. */
    bool is_probe;       /* Its attempt began while the endpoint was down. */
    bool is_doubtful, was_excused; /* before and after the answer of rule 4 */
    bool is_unsaved;               /* It is in `unsaved`. */
    bool is_saving;                /* It is unchanged since schedule_save wrote it. */
    uint32_t failures;             /* of single events, since the last success */
    uint32_t limit;                /* the most events in its next batch */
    uint32_t hold;                 /* the successes that it needs before `limit` grows */
    uint64_t begun_ms, due_ms;
    uint64_t listed;          /* the index of the last list that had its failure */
    uint64_t position, basis; /* see struct webhook_report; `basis` is 0 until the first attempt */
    struct sync_scan scan;
    struct webhook_failure failure; /* Its text borrows from `text`. */
    uint8_t text[WEBHOOK_ANSWER_BYTES_MAX];
};

TAILQ_HEAD(lanes, lane);

struct schedule {
    uint64_t id; /* of the endpoint */
    bool is_paused;
    void *by_name; /* a tree of tsearch(3) */
    struct lanes ready[LANE_HEALTHS], resting, unsaved;
    uint64_t rest_ms; /* No lane in `resting` is due earlier. */
    uint32_t busy[LANE_HEALTHS];
    uint64_t spent_ms[LANE_HEALTHS]; /* Repeats have used up the time until then (rule 3). */
    uint32_t places;                 /* that are held */
    uint64_t troubled_ms; /* Until then, the lane that came last has every second turn. */
    bool took_last;       /* The previous turn went to the lane that came last. */
    bool has_doubts;      /* A lane may be doubtful. */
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
    uint32_t count;         /* of the events */
    uint64_t linger_ms;     /* after a success, how long the lane waits for more events to gather */
    uint64_t sequence, through; /* of the first event and the last */
    uint32_t status;            /* 0: there was no answer */
    struct bytes text;          /* UTF-8 of at most WEBHOOK_ANSWER_BYTES_MAX */
    uint64_t retry_after_ms;
    struct sync_scan scan; /* as far as the receiver has taken it */
    uint8_t sync_type;     /* Unless it is 0, the last request was a message of a sync. */
    bool is_outdated;      /* The endpoint has changed since the read. */
};

/* A time by both clocks. Pauses follow the first, and reports show the second. */
struct schedule_time {
    uint64_t ms, wall_ms;
};

void schedule_init(struct schedule *schedule, uint64_t id);
void schedule_done(struct schedule *schedule);

/* Notes that a lane may have events. The process ends if there is no memory. */
void schedule_wake(struct schedule *schedule, struct bytes name);
/* Wakes a lane of the list at this index. A lane that is new goes on from its saved failure. */
void schedule_list(struct schedule *schedule, const struct webhook_lane *listed, uint64_t index,
                   struct schedule_time now);
/* Ends all pauses. Lanes without a failure in the list at this index, as after a seek, are healthy
 * again. */
void schedule_retry(struct schedule *schedule, uint64_t index);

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
