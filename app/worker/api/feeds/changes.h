/*
 * The change feeds and the events as text: cursors, changes and pages.
 *
 * A cursor names a feed and an entry, and is opaque to clients: "0123456789abcdef-1042". While a
 * client reads pages, its cursor also names the newest state it saw: "…-17-1042". An older state
 * must not continue from there, because it would miss users that changed in between. During a first
 * copy a third number names the state with which the copy began. Up to there the client needs no
 * tombstones (raft/directory/store/search.h), so a first copy may take any time. In the SCIM view a
 * cursor may lie among the changes of one entry, and then ends with its step: "…-17-1042_2_3_14".
 * Events have the cursors of the SCIM view, with steps of their own.
 */
#ifndef ROLLCALL_APP_CHANGES_H
#define ROLLCALL_APP_CHANGES_H

#include "app/shared/event_json.h"
#include "raft/directory/protocol/user_json.h"

enum feed_view { VIEW_SIMPLE, VIEW_SCIM, VIEW_EVENTS };

struct cursor {
    uint64_t cluster; /* the feed of one directory in one cluster (workers_feed.c); 0: not known */
    uint64_t after;   /* the client has all changes up to this entry */
    uint64_t seen;    /* the newest state that it read; 0: not newer than `after` */
    uint64_t begin;   /* the state with which it began; 0: not newer than `after` */
    struct feed_step step; /* see struct feed_cursor */
};

#define CURSOR_TEXT_BYTES_MAX 128u
void changes_cursor_put(struct writer *out, const struct cursor *cursor);
/* -EBADMSG: it is not a cursor. */
[[nodiscard]] int changes_cursor_read(struct bytes text, struct cursor *ret_cursor);
/* The cursor of the same client after it has read up to this position. */
struct cursor changes_cursor_at(const struct cursor *cursor, struct feed_cursor position);
struct feed_cursor changes_feed_cursor(const struct cursor *cursor);

/* An event takes at most the first number of bytes beside the texts that were packed with it. */
#define CHANGE_FRAME_BYTES_MAX (RENDER_BASE_BYTES_MAX + 768u)
#define CHANGE_EVENT_BYTES_MAX (EVENT_JSON_BYTES_MAX + CHANGE_FRAME_BYTES_MAX)

/*
 * Writes the next of the packed changes (feed_next, scim_changes_next or events_next) as JSON, and
 * returns the position after it. The reader becomes bad if there is no valid change.
 */
struct feed_cursor change_put(struct writer *out, struct reader *packed, enum feed_view view);

/* The same as a server-sent event, whose id is the cursor after this change. */
void change_put_event(struct writer *out, struct reader *packed, enum feed_view view,
                      const struct cursor *cursor);

/* The texts before and after the changes of a page. */
const char *changes_page_head(enum feed_view view);
void changes_page_end(struct writer *out, const struct cursor *next, bool more);

#endif
