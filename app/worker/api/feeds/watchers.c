#include "app/worker/api/feeds/watchers.h"

#include "app/worker/api/feeds/feed.h"
#include "app/worker/http/exchange.h"
#include "raft/base/loan.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <fastcgi.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

/* Of text that goes to a watcher at once: a client's socket takes several of them. */
#define BATCH_BYTES (32u << 10)
#define BATCH_ROWS  FEED_LIMIT_MAX
/* One entry may have very many changes in the SCIM view. The text of this many fits a socket. */
#define SCIM_ASK_ROWS   256u
#define EVENTS_ASK_ROWS 128u
/* Changes of this time come together, and the more watchers there are, the longer it is: to reach
 * one costs the machine some 20 us, nginx included, however much there is to say. */
#define PAUSE_MS_MIN      10u
#define PAUSE_MS_MAX      100u
#define WATCHERS_FOR_1_MS 7u
/* The node answers at the latest after this, which is shorter than a call's deadline. */
#define ASK_MS 2000u
/* After a refusal. */
#define AGAIN_MS 200u
/* A silent stream sends a comment this often, so that its client, and proxies between, see that it
 * lives. */
#define COMMENT_MS 15000u
/* After so long without a word from the node, watchers are sent away: other nodes may have news. */
#define SILENT_MS 10000u
/* How often the tick checks which watchers are due. */
#define TICK_MS 250u

struct watcher {
    uv_poll_t poll;
    struct audience *audience;
    LIST_ENTRY(watcher) link;
    int fd;
    uint64_t due_ms; /* for its empty page, or the next comment */
    struct watch watch;
};

/* Changes as text, in one of two forms; row i ends at end[i]. */
struct text {
    uint8_t at[BATCH_BYTES + CHANGE_EVENT_BYTES_MAX];
    uint32_t end[BATCH_ROWS];
};

struct batch {
    uint32_t rows;
    struct feed_cursor position[BATCH_ROWS]; /* after each row */
    struct text json, events;
    uint64_t seen;           /* the state that it was taken from */
    struct feed_cursor next; /* where a watcher continues after the whole batch, */
    bool last;               /* and nothing follows there yet */
};

struct audience {
    struct watchers *all;
    TAILQ_ENTRY(audience) link;
    LIST_HEAD(, watcher) watchers;
    uint32_t count;
    uint64_t told_ms; /* when the node last said what changed, or the first watcher came */
    enum feed_view view;
    struct event_choice choice;
    uint64_t cluster;
    struct feed_cursor at; /* its watchers have everything up to this position of that feed */
    uint64_t index;        /* the newest state heard of */
    uint64_t seat;
    struct node_call call;
    struct paced paced;
    uv_timer_t again;
    struct scope scope; /* borrows from `packed` */
    uint8_t packed[SCOPE_BYTES_MAX];
};

struct watchers {
    uv_loop_t *loop;
    struct node_client *node;
    struct counts_slot *slot;
    struct pacing *pacing;
    TAILQ_HEAD(, audience) audiences; /* those without a seat come first */
    uint32_t count;
    bool stopped;
    uv_timer_t tick;
    struct batch batch;
};

static void ask(struct audience *a);

/* --- FastCGI, as far as an answer needs it ---------------------------------------------------- */

static void put_record(uint8_t *at, uint8_t type, uint16_t request, size_t len)
{
    const uint8_t record[FCGI_HEADER_LEN] = {
        1, type, (uint8_t)(request >> 8), (uint8_t)request, (uint8_t)(len >> 8), (uint8_t)len};
    memcpy(at, record, sizeof(record));
}

static struct iovec part_of(struct bytes bytes)
{
    return (struct iovec){(void *)(uintptr_t)bytes.at, bytes.len};
}

/* Sends up to three texts, of which one may need four records, and if `last` the end of the
 * request. Returns false if not all was taken. */
static bool send_texts(const struct watcher *w, const struct bytes *texts, size_t count, bool last)
{
    static_assert(BATCH_BYTES + CHANGE_EVENT_BYTES_MAX <= 4 * UINT16_MAX, "a batch fits");
    uint8_t heads[6][FCGI_HEADER_LEN], end[3 * FCGI_HEADER_LEN] = {0};
    struct iovec part[2 * ARRAY_LEN(heads) + 1];
    size_t parts = 0, total = 0;
    for (size_t i = 0; i < count; i++) {
        for (struct bytes left = texts[i]; left.len > 0;) {
            size_t len = left.len < UINT16_MAX ? left.len : UINT16_MAX;
            assert(parts / 2 < ARRAY_LEN(heads));
            uint8_t *head = heads[parts / 2];
            put_record(head, FCGI_STDOUT, w->watch.request, len);
            part[parts++] = (struct iovec){head, FCGI_HEADER_LEN};
            part[parts++] = part_of(bytes_of(left.at, len));
            total += FCGI_HEADER_LEN + len;
            left = bytes_from(left, len);
        }
    }
    if (last) {
        put_record(end, FCGI_STDOUT, w->watch.request, 0);
        put_record(end + FCGI_HEADER_LEN, FCGI_END_REQUEST, w->watch.request,
                   sizeof(FCGI_EndRequestBody));
        part[parts++] = (struct iovec){end, sizeof(end)};
        total += sizeof(end);
    }
    struct msghdr message = {.msg_iov = part, .msg_iovlen = parts};
    return sendmsg(w->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)total;
}

/* --- watchers --------------------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle)
{
    free(CONTAINER_OF(handle, struct watcher, poll));
}

static void on_audience_closed(uv_handle_t *handle)
{
    free(CONTAINER_OF(handle, struct audience, again));
}

/* Its memory stays valid until the end of the loop's turn. */
static void dissolve(struct audience *a)
{
    TAILQ_REMOVE(&a->all->audiences, a, link);
    uv_close((uv_handle_t *)&a->again, on_audience_closed);
    node_client_cancel(a->all->node, &a->call);
    pacing_leave(a->all->pacing, &a->paced);
    node_client_unseat(a->all->node, a->seat);
}

/* A seat is given back at once. An audience without one stays until its next call is due. */
static void leave(struct watcher *w)
{
    struct audience *a = w->audience;
    LIST_REMOVE(w, link);
    counts_watchers(a->all->slot, --a->all->count);
    uv_close((uv_handle_t *)&w->poll, on_closed);
    close(w->fd);
    if (--a->count == 0 && a->seat != 0)
        dissolve(a);
}

/* Nothing comes from its side but the end. */
static void on_poll(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    leave(CONTAINER_OF(poll, struct watcher, poll));
}

/* Where it goes on when nothing more comes: it has all that was handed out. */
static struct cursor cursor_of_watcher(const struct watcher *w)
{
    const struct audience *a = w->audience;
    struct feed_cursor own = changes_feed_cursor(&w->watch.cursor);
    bool behind = a->cluster == w->watch.cursor.cluster && feed_cursor_precedes(own, a->at);
    return changes_cursor_at(&w->watch.cursor, behind ? a->at : own);
}

/* Writes the head, and the body if the response has one. */
static void put_response(struct writer *out, const struct watcher *w, struct response response)
{
    response.at_index = true;
    response.raft_index = w->watch.index > w->audience->index ? w->watch.index : w->audience->index;
    response.raft_node = node_client_node(w->audience->all->node);
    response.token = w->watch.token;
    response_put(out, &response);
}

/* The page that it waited for: `rows`, separated by commas, or nothing. Then it is gone. */
static void answer(struct watcher *w, struct bytes rows, const struct cursor *next, bool more)
{
    const char *begin = changes_page_head(w->watch.view);
    uint8_t head[RESPONSE_HEAD_BYTES_MAX], end[CURSOR_TEXT_BYTES_MAX + 40];
    struct writer out = writer_of(end, sizeof(end)), top = writer_of(head, sizeof(head));
    changes_page_end(&out, next, more);
    const struct response response = {
        .status = 200,
        .content_type = "application/json",
        .cache_control = "private, no-cache",
        .vary = "Accept",
        .length_is = LENGTH_GIVEN,
        .length = strlen(begin) + rows.len + writer_len(&out),
    };
    put_response(&top, w, response);
    put_text(&top, begin);
    assert(!out.bad && !top.bad);
    const struct bytes texts[] = {writer_bytes(&top), rows, writer_bytes(&out)};
    (void)!send_texts(w, texts, ARRAY_LEN(texts),
                      true); /* who does not take it sees a cut answer */
    leave(w);
}

/* A stream ends. A page is empty, unless there is a `problem`. */
static void end(struct watcher *w, const struct response *problem)
{
    uint8_t text[RESPONSE_HEAD_BYTES_MAX + PROBLEM_BODY_BYTES_MAX];
    struct writer out = writer_of(text, sizeof(text));
    struct cursor next = cursor_of_watcher(w);
    if (!w->watch.is_stream && problem == nullptr) {
        answer(w, bytes_of(nullptr, 0), &next, false);
        return;
    }
    if (!w->watch.is_stream)
        put_response(&out, w, *problem);
    const struct bytes written = writer_bytes(&out);
    (void)!send_texts(w, &written, 1, true);
    leave(w);
}

static void end_audience(struct audience *a, const struct response *problem)
{
    while (!LIST_EMPTY(&a->watchers))
        end(LIST_FIRST(&a->watchers), problem);
}

void watchers_end_all(struct watchers *all)
{
    for (struct audience *a = TAILQ_FIRST(&all->audiences), *next; a != nullptr; a = next) {
        next = TAILQ_NEXT(a, link);
        end_audience(a, nullptr);
    }
}

/* Sends events or a comment to a stream, and closes it if its client does not take them. */
static void send_events(struct watcher *w, struct bytes text)
{
    w->due_ms = uv_now(w->audience->all->loop) + COMMENT_MS;
    if (!send_texts(w, &text, 1, false))
        leave(w);
}

static void tick(struct audience *a, uint64_t now)
{
    if (now > a->told_ms + SILENT_MS) {
        struct response problem =
            response_of_problem(PROBLEM_UNAVAILABLE, "the token cannot be checked now; try again");
        end_audience(a, a->scope.token.len > 0 ? &problem : nullptr);
    }
    for (struct watcher *w = LIST_FIRST(&a->watchers), *next; w != nullptr; w = next) {
        next = LIST_NEXT(w, link);
        if (now < w->due_ms)
            continue;
        if (w->watch.is_stream)
            send_events(w, bytes_of_text(":\n\n"));
        else
            end(w, nullptr);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct watchers *all = CONTAINER_OF(timer, struct watchers, tick);
    for (struct audience *a = TAILQ_FIRST(&all->audiences), *next; a != nullptr; a = next) {
        next = TAILQ_NEXT(a, link);
        tick(a, uv_now(all->loop));
    }
    if (all->count == 0)
        uv_timer_stop(timer);
}

/* --- batches ---------------------------------------------------------------------------------- */

/* As many of the packed changes as a batch takes, in both forms. False: they are none. */
static bool write_batch(struct audience *a, struct reader *in, uint64_t index)
{
    struct batch *batch = &a->all->batch;
    const struct cursor cursor = {.cluster = a->cluster, .seen = index};
    struct writer json = writer_of(batch->json.at, sizeof(batch->json.at));
    struct writer events = writer_of(batch->events.at, sizeof(batch->events.at));
    batch->rows = 0;
    while (reader_left(in) > 0 && batch->rows < BATCH_ROWS && writer_len(&events) < BATCH_BYTES) {
        struct reader again = *in;
        put_text(&json, batch->rows > 0 ? "," : "");
        batch->position[batch->rows] = change_put(&json, in, a->view);
        change_put_event(&events, &again, a->view, &cursor);
        if (in->bad || json.bad || events.bad)
            return false;
        batch->json.end[batch->rows] = (uint32_t)writer_len(&json);
        batch->events.end[batch->rows++] = (uint32_t)writer_len(&events);
    }
    return true;
}

/* Rows from `first` on, and before `end`. */
static struct bytes rows_of(const struct text *text, uint32_t first, uint32_t end)
{
    uint32_t from = first > 0 ? text->end[first - 1] : 0;
    return bytes_of(text->at + from, text->end[end - 1] - from);
}

static void hand_out_to(struct watcher *w, const struct batch *batch)
{
    uint32_t first = 0, rows = batch->rows;
    struct feed_cursor own = changes_feed_cursor(&w->watch.cursor);
    while (first < rows && !feed_cursor_precedes(own, batch->position[first]))
        first++;
    if (first == rows)
        return; /* it had them on its last page */
    if (w->watch.is_stream) {
        w->watch.cursor = changes_cursor_at(&w->watch.cursor, batch->position[rows - 1]);
        send_events(w, rows_of(&batch->events, first, rows));
        return;
    }
    uint32_t end = rows - first > w->watch.limit ? first + w->watch.limit : rows;
    struct bytes text = rows_of(&batch->json, first, end);
    if (first > 0) /* without the comma */
        text = bytes_of(text.at + 1, text.len - 1);
    struct cursor next = w->watch.cursor;
    next.seen = batch->seen;
    next = changes_cursor_at(&next, end == rows ? batch->next : batch->position[end - 1]);
    answer(w, text, &next, end < rows || !batch->last);
}

static struct feed_cursor next_of(const struct call_changes *changes)
{
    return (struct feed_cursor){changes->next, changes->step};
}

/* False: what the node says makes no sense. */
static bool hand_out(struct audience *a, const struct call_changes *changes)
{
    struct watchers *all = a->all;
    struct reader in = reader_of(changes->changes);
    uint64_t began_ns = uv_hrtime();
    while (reader_left(&in) > 0) {
        if (!write_batch(a, &in, changes->index))
            return false;
        bool whole = reader_left(&in) == 0;
        all->batch.seen = changes->index;
        all->batch.next = whole ? next_of(changes) : all->batch.position[all->batch.rows - 1];
        all->batch.last = whole && changes->last != 0;
        for (struct watcher *w = LIST_FIRST(&a->watchers), *next; w != nullptr; w = next) {
            next = LIST_NEXT(w, link);
            hand_out_to(w, &all->batch);
        }
        loan_end(all->batch.json.at, all->batch.json.end[all->batch.rows - 1]);
        loan_end(all->batch.events.at, all->batch.events.end[all->batch.rows - 1]);
    }
    if (changes->changes.len > 0)
        counts_fed(all->slot, uv_hrtime() - began_ns);
    return true;
}

/* --- the node --------------------------------------------------------------------------------- */

/* A lone stream of the SCIM view or of events sets the pace, so that a large entry does not overrun
 * it. If its client reads nothing, SILENT_MS ends it. */
static bool is_congested(const struct audience *a)
{
    const struct watcher *w = LIST_FIRST(&a->watchers);
    return a->view != VIEW_SIMPLE && a->count == 1 && w->watch.is_stream &&
           poll(&(struct pollfd){.fd = w->fd, .events = POLLOUT}, 1, 0) == 0;
}

static void on_again(uv_timer_t *timer)
{
    struct audience *a = CONTAINER_OF(timer, struct audience, again);
    if (a->count == 0)
        dissolve(a);
    else if (is_congested(a))
        uv_timer_start(&a->again, on_again, PAUSE_MS_MIN, 0);
    else
        ask(a);
}

static void take(struct audience *a, const struct call_changes *changes)
{
    if (changes->result != CALL_FEED_GOOD || changes->cluster != a->cluster) {
        end_audience(a, nullptr); /* they come back with their cursors, and are told */
        return;
    }
    if (a->index < changes->index)
        a->index = changes->index;
    if (!hand_out(a, changes)) {
        node_client_distrust(a->all->node, "its changes cannot be read");
        return;
    }
    if (feed_cursor_precedes(a->at, next_of(changes)))
        a->at = next_of(changes);
}

static uint64_t pause_ms_of(const struct audience *a)
{
    uint64_t pause_ms = a->count / WATCHERS_FOR_1_MS;
    return pause_ms < PAUSE_MS_MIN   ? PAUSE_MS_MIN
           : pause_ms > PAUSE_MS_MAX ? PAUSE_MS_MAX
                                     : pause_ms;
}

static void on_answer(struct node_call *call, const struct node_answer *given)
{
    struct audience *a = CONTAINER_OF(call, struct audience, call);
    uint64_t pause_ms = AGAIN_MS;
    if (given->kind == NODE_CHANGES) {
        a->told_ms = uv_now(a->all->loop);
        pause_ms = pause_ms_of(a); /* who waited for a page leaves with it */
        take(a, given->changes);
    } else if (given->kind == NODE_DENIED) {
        struct response problem = response_of_denial(given->denied->denial);
        a->index = given->denied->index;
        end_audience(a, &problem);
    }
    if (!uv_is_closing((uv_handle_t *)&a->again))
        uv_timer_start(&a->again, on_again, pause_ms, 0);
}

/* A customer's watchers share no audience, so a change is rendered for each of them. */
static void on_items(struct node_call *call, const struct node_answer *given)
{
    struct audience *a = CONTAINER_OF(call, struct audience, call);
    a->paced = (struct paced){.item.since_ms = clock_ms(), .call = call};
    pacing_render(a->all->pacing, a->scope.directory, &a->paced, given, UINT64_MAX);
}

static void ask(struct audience *a)
{
    if (a->call.state != NODE_CALL_CLOSED)
        return;
    a->call.ask = (struct call){
        .kind = CALL_FOLLOW,
        .follow = {.cluster = a->cluster,
                   .after = a->at.after,
                   .limit = a->view == VIEW_EVENTS ? EVENTS_ASK_ROWS
                            : a->view == VIEW_SCIM ? SCIM_ASK_ROWS
                                                   : 0,
                   .scim = a->view != VIEW_SIMPLE,
                   .events = a->choice,
                   .step = a->at.step,
                   .wait_ms = ASK_MS,
                   .scope = a->scope,
                   .seat = a->seat},
    };
    a->call.on_answer = on_answer;
    a->call.on_items = a->seat != 0 && !scope_is_all(a->scope) ? on_items : nullptr;
    if (node_client_ask(a->all->node, &a->call) != 0)
        uv_timer_start(&a->again, on_again, AGAIN_MS, 0);
}

/* It may have read less than the others, at a node that has just started: then all is asked for
 * from there on, and each is given what it has not. */
static void go_back_to(struct audience *a, const struct cursor *cursor)
{
    if (cursor->cluster != a->cluster)
        end_audience(a, nullptr);
    if (a->count > 0 && !feed_cursor_precedes(changes_feed_cursor(cursor), a->at))
        return;
    a->cluster = cursor->cluster;
    a->at = changes_feed_cursor(cursor);
    node_client_cancel(a->all->node, &a->call);
}

/* Finds or makes the audience of a new watcher. Returns nullptr if there is no memory. */
static struct audience *audience_for(struct watchers *all, struct bytes packed, uint64_t seat,
                                     const struct watch *watch)
{
    struct reader in = reader_of(packed);
    struct scope scope = get_scope(&in);
    struct audience *a = TAILQ_FIRST(&all->audiences);
    for (; seat == 0 && a != nullptr && a->seat == 0; a = TAILQ_NEXT(a, link))
        if (a->view == watch->view && memcmp(&a->choice, &watch->choice, sizeof(a->choice)) == 0 &&
            bytes_equal(a->scope.token, scope.token))
            return a;
    assert(seat != 0 || scope.directory.len == 0);
    if ((a = calloc(1, sizeof(*a))) == nullptr)
        return nullptr;
    a->all = all;
    a->seat = seat;
    a->view = watch->view;
    a->choice = watch->choice;
    in = reader_of(bytes_of(memcpy(a->packed, packed.at, packed.len), packed.len));
    a->scope = get_scope(&in);
    if (uv_timer_init(all->loop, &a->again) != 0)
        UNREACHABLE();
    if (seat == 0)
        TAILQ_INSERT_HEAD(&all->audiences, a, link);
    else
        TAILQ_INSERT_TAIL(&all->audiences, a, link);
    return a;
}

/* --- the calls of this module ----------------------------------------------------------------- */

int watchers_open(uv_loop_t *loop, struct node_client *node, struct counts_slot *slot,
                  struct pacing *pacing, struct watchers **ret_watchers)
{
    struct watchers *all = calloc(1, sizeof(*all));
    if (all == nullptr)
        return -ENOMEM;
    all->loop = loop;
    all->node = node;
    all->slot = slot;
    all->pacing = pacing;
    TAILQ_INIT(&all->audiences);
    int error = uv_timer_init(loop, &all->tick);
    assert(error == 0);
    *ret_watchers = all;
    return 0;
}

bool watchers_have_room(const struct watchers *all)
{
    return !all->stopped && all->count < WATCHERS_MAX;
}

bool watchers_add(struct watchers *all, int fd, const struct watch *watch, struct bytes scope,
                  uint64_t seat)
{
    struct watcher *w = calloc(1, sizeof(*w));
    struct audience *a = w != nullptr ? audience_for(all, scope, seat, watch) : nullptr;
    if (a == nullptr || uv_poll_init(all->loop, &w->poll, fd) != 0) {
        log_event("watcher-refused", "text=\"no memory\"");
        if (a != nullptr && a->count == 0)
            dissolve(a);
        free(w);
        close(fd);
        return false;
    }
    go_back_to(a, &watch->cursor);
    w->audience = a;
    w->fd = fd;
    w->watch = *watch;
    w->due_ms = uv_now(all->loop) + (watch->is_stream ? COMMENT_MS : watch->wait_ms);
    if (a->count++ == 0)
        a->told_ms = uv_now(all->loop);
    LIST_INSERT_HEAD(&a->watchers, w, link);
    counts_watchers(all->slot, ++all->count);
    int error = uv_poll_start(&w->poll, UV_READABLE | UV_DISCONNECT, on_poll);
    assert(error == 0);
    if (all->stopped) {
        watchers_stop(all);
        return true;
    }
    if (!uv_is_active((uv_handle_t *)&all->tick))
        uv_timer_start(&all->tick, on_tick, TICK_MS, TICK_MS);
    if (!uv_is_active((uv_handle_t *)&a->again))
        ask(a);
    return true;
}

void watchers_stop(struct watchers *all)
{
    all->stopped = true;
    watchers_end_all(all);
    while (!TAILQ_EMPTY(&all->audiences))
        dissolve(TAILQ_FIRST(&all->audiences));
}
