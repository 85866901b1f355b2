/*
 * The worker's children. Each is `rollcall-connector file`, and reads one upload.
 *
 * A child has an empty environment. It gets the file as standard input, and the token from a pipe
 * on descriptor 3, so that /proc shows neither. It limits its own memory, priority and time, and
 * dies with the worker. On standard output it prints:
 *
 *     run NUMBER\n      as soon as it has begun a run
 *     STATUS{...}       its answer: three digits and a JSON object. It then closes its output
 *
 *  1. After a 202 the child goes on writing, so that answer is passed on at once. Any other answer
 *     is passed on after the child has ended and its slot is free, so that the client's next upload
 *     is not refused.
 *  2. When a child ends after it has begun a run, the run is reported as failed (upload_report.h).
 *     If an unattended file's child has begun none, the file is reported as refused, unless the
 *     answer is 429 or 503.
 *  3. The worker kills a child that prints too much, or that outlives its deadline. It kills all
 *     children when it stops.
 */
#ifndef ROLLCALL_APP_UPLOAD_CHILD_H
#define ROLLCALL_APP_UPLOAD_CHILD_H

#include "app/worker/api/uploads/upload_query.h"
#include "app/worker/api/uploads/upload_slots.h"

struct exchange;
struct service;
struct upload_child;

struct upload_order {
    struct bytes directory; /* empty for `default` */
    struct bytes token;
    struct upload_query *query;
    bool is_preview;
    int file;                /* It stays the caller's. */
    struct upload_slot slot; /* The child takes it over if it starts. */
    uint64_t answer_by_ms;   /* a time of the loop */
    struct exchange *exchange;
    /* Is called once, unless the child is abandoned. `status` is 0 if the child gave no answer.
     * Otherwise `object` is a JSON object with at least one field, and is valid during the call. */
    void (*on_answer)(struct exchange *x, unsigned status, struct bytes object);
};

/* Borrows the paths of the program and of nginx' socket. Either may be nullptr. */
void upload_child_configure(const char *connector, const char *edge_socket);
bool upload_child_is_configured(void);
bool upload_child_is_stopping(void);

/* `*ret_child` is valid until on_answer is called. Returns -ECANCELED if the worker is stopping. */
[[nodiscard]] int upload_child_start(struct service *service, const struct upload_order *order,
                                     struct upload_child **ret_child);
/* Says that nobody waits for the answer. The child goes on, because it may have written already. */
void upload_child_abandon(struct upload_child *child);

/* Kills all children, and starts no more. `on_stopped` is called when the last one has ended and
 * was reported, which may be at once. */
void upload_child_stop_all(struct service *service, void (*on_stopped)(struct service *service));

#endif
