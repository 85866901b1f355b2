/*
 * The schedule of one endpoint: which lane is served next, when a failed one is tried again, and
 * what is saved. It is pure: times and random numbers are arguments.
 *
 *  1. A lane has one attempt at a time, and an endpoint SCHEDULE_BUSY_MAX. Lanes take turns.
 *  2. A lane that failed rests. Its pauses double from SCHEDULE_PAUSE_MS to SCHEDULE_PAUSE_MAX_MS,
 *     with a tenth of jitter, and are at least what Retry-After asked for. Such lanes take at most
 *     half of the attempts, so they never hold up the others.
 *  3. An endpoint is down from when it cannot be connected to, or SCHEDULE_DOWN_LANES lanes have
 *     failed for the first time without a success between them, until a success. It then has one
 *     attempt at a time, and rests like a lane. But if it can be connected to, a lane that has not
 *     failed waits only the first pause, because the others' events may be what it refuses.
 *  4. A lane is saved after each attempt that sent something. One that only passed over events is
 *     saved after SCHEDULE_LAZY_MS. A lane with nothing to send or save takes no memory.
 *  5. A paused endpoint is sent tests only, and 410 pauses it. A test has one attempt, and waits
 *     for no pause.
 *
 * A change of the endpoint ends all pauses, and an attempt that began before it causes none.
 */
#ifndef ROLLCALL_APP_SENDER_SCHEDULE_H
#define ROLLCALL_APP_SENDER_SCHEDULE_H

#include "raft/directory/scope.h"
#include "raft/directory/webhooks/webhook.h"

#include <sys/queue.h>

#define SCHEDULE_BUSY_MAX       16u
#define SCHEDULE_PAUSE_MS       1000u
#define SCHEDULE_PAUSE_MAX_MS   300000u
#define SCHEDULE_RETRY_AFTER_MS 86400000u /* The most that is honoured. */
#define SCHEDULE_DOWN_LANES     8u
#define SCHEDULE_LAZY_MS        600000u

enum lane_state {
    LANE_IDLE,  /* It has nothing to send. */
    LANE_READY, /* in `fresh` or `retries` */
    LANE_BUSY,
    LANE_RESTS, /* in `resting`, until `due_ms` */
};

struct lane {
    char name[DIRECTORY_NAME_BYTES_MAX + 1]; /* It is first, so a lane is its own key. */
    TAILQ_ENTRY(lane) queue, unsaved;
    enum lane_state state;
    bool is_woken;  /* Events may have come since its attempt began. */
    bool is_retry;  /* Its attempt counts among those of rule 2. */
    bool is_saving; /* It is unchanged since schedule_save wrote it. */
    uint32_t failures;
    uint32_t count; /* of the events in the attempt that failed, so that a repeat is the same */
    uint64_t due_ms;
    uint64_t save_ms;         /* when it is to be saved; 0: it is not in `unsaved` */
    uint64_t position, basis; /* see struct webhook_report; `basis` is 0 until the first attempt */
    struct webhook_failure failure; /* Its text borrows from `text`. */
    uint8_t text[WEBHOOK_ANSWER_BYTES_MAX];
};

TAILQ_HEAD(lanes, lane);

struct schedule {
    uint64_t id; /* of the endpoint */
    bool is_paused;
    void *by_name; /* a tree of tsearch(3) */
    struct lanes fresh, retries, resting, unsaved;
    uint64_t rest_ms; /* No lane in `resting` is due earlier. */
    uint32_t busy, busy_retries;
    uint32_t first_failures; /* since the last success */
    uint32_t probes;         /* that have failed since it went down; 0: it is not down */
    uint64_t probe_ms,
        fresh_ms; /* While it is down: when any lane may go, and one that is fresh. */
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
    uint64_t sequence;      /* of the first one */
    uint32_t status;        /* 0: there was no answer */
    struct bytes text;      /* UTF-8 of at most WEBHOOK_ANSWER_BYTES_MAX */
    uint64_t retry_after_ms;
    bool is_outdated; /* The endpoint has changed since the read. */
};

/* A time by both clocks. Pauses follow the first, and reports show the second. */
struct schedule_time {
    uint64_t ms, wall_ms;
};

void schedule_init(struct schedule *schedule, uint64_t id);
void schedule_done(struct schedule *schedule);

/* Notes that a lane may have events. The process ends if there is no memory. */
void schedule_wake(struct schedule *schedule, struct bytes name);
/* Ends all pauses. */
void schedule_retry(struct schedule *schedule);

/* Begins an attempt and returns its lane, or returns NULL if none is due. */
struct lane *schedule_next(struct schedule *schedule, uint64_t now_ms);
/* Returns the earliest time at which the end of a pause may make one due, or UINT64_MAX. */
uint64_t schedule_due_ms(const struct schedule *schedule, uint64_t now_ms);
/* Ends the attempt, and may free the lane. */
void schedule_finish(struct schedule *schedule, struct lane *lane,
                     const struct attempt_outcome *outcome, struct schedule_time now,
                     uint32_t random);

/* Packs reports (put_webhook_report) of the lanes that are due. Returns false if not all fit. */
bool schedule_save(struct schedule *schedule, uint64_t now_ms, struct writer *out);
/* Ends that save. After a failure the lanes are due again. */
void schedule_saved(struct schedule *schedule, bool succeeded);

#endif
