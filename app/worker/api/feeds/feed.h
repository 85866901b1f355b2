/*
 * GET /changes and GET /events: pages and streams.
 *
 * The worker asks the node for a page, with the same consistency as for a list. If the page is
 * empty and the client wants to wait, or if a stream has reached the feed's end, the request moves
 * to the watchers (watchers.h), which need little memory. Before that a stream is sent page by
 * page, as fast as its client reads.
 */
#ifndef ROLLCALL_APP_FEED_H
#define ROLLCALL_APP_FEED_H

#include "app/worker/api/feeds/changes.h"

#define FEED_LIMIT_MAX  1000u
#define FEED_WAIT_S_MAX 60u

struct exchange;

/* The state of one request (api/state.h). */
struct feed {
    struct cursor cursor;
    uint64_t limit, wait_s;
    uint64_t seat; /* under which the node counts it as a stream; 0: it is not counted */
    enum feed_view view;
    struct event_choice choice; /* all zeros unless the view is VIEW_EVENTS */
    bool is_stream;             /* text/event-stream */
    bool from_now;              /* `since=now`: no cursor yet */
    bool has_cursor;            /* the client named one */
    bool begun;                 /* the head has been written */
    bool last;                  /* there are no changes after `left` yet */
    uint8_t *text;              /* owned: events, not yet all written */
    struct bytes left;
};

/* GET and HEAD of /changes, and of /events. */
void feed_get(struct exchange *x);
void feed_get_events(struct exchange *x);

#endif
