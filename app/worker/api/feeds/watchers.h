/*
 * Watchers: clients that have read the change feed to its end and wait for the next change. Each is
 * a descriptor and a position in the feed, about 300 bytes; its original request is freed.
 *
 * Watchers form audiences. The worker asks its node once for each audience, and formats each batch
 * of changes once. Those of `default` that have the same view, choice of events and replicated
 * token, or none, are one audience. Any other watcher is an audience alone, because the node counts
 * it by the seat in its calls. A client that asked for a page is no watcher any more once it has
 * its answer; an event stream goes on. All of an audience have all changes up to `at`:
 *
 *     node    ──▶ CHANGES after `at` ──▶ text, at most BATCH_BYTES at a time ──▶ each watcher
 *      ▲                                                                           │
 *      └──────────── FOLLOW after the new `at`, a pause later ◀───────────────────┘
 *
 * If the client of a stream does not read until the kernel's buffer is full, the stream is closed.
 * The client misses nothing: it comes back with the id of its last event. Watchers keep waiting
 * while the node restarts. When the worker stops, each gets an empty page with a later cursor, or
 * the end of its stream. If the node denies an audience, its streams end and its pages get the
 * denial.
 */
#ifndef ROLLCALL_APP_WATCHERS_H
#define ROLLCALL_APP_WATCHERS_H

#include "app/worker/api/feeds/changes.h"
#include "app/worker/fastcgi/counts.h"
#include "app/worker/http/pacing.h"
#include "raft/base/token.h"

/* Of one worker. */
#define WATCHERS_MAX 16384u

struct watchers;

/* −errno. */
[[nodiscard]] int watchers_open(uv_loop_t *loop, struct node_client *node, struct counts_slot *slot,
                                struct pacing *pacing, struct watchers **ret_watchers);

/* False if there are too many, or the worker is stopping. */
bool watchers_have_room(const struct watchers *watchers);

struct watch {
    struct cursor cursor;
    uint16_t request; /* FastCGI's number of it */
    enum feed_view view;
    struct event_choice choice;
    bool is_stream;                 /* a stream, of which the head has been written; else a page */
    uint32_t limit;                 /* of a page */
    uint32_t wait_ms;               /* how long to wait for it */
    uint64_t index;                 /* of the newest state that it has seen */
    char token[TOKEN_NAME_MAX + 1]; /* whose it is (access.h) */
};

/* Takes the descriptor. `scope` is what put_scope wrote. Unless it returns false for lack of
 * memory, it also takes the seat. */
[[nodiscard]] bool watchers_add(struct watchers *watchers, int fd, const struct watch *watch,
                                struct bytes scope, uint64_t seat);

/* Answers all; the clients can come back with their cursors. */
void watchers_end_all(struct watchers *watchers);

/* The same, and takes no more. */
void watchers_stop(struct watchers *watchers);

#endif
