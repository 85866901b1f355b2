/*
 * A stream ends within 2 s of its token's expiry. A request with `wait` gets 401 when its token is
 * revoked or expires. If its directory is deleted it gets 404, or 401 with a token that was bound
 * to it. After 10 s without a leader it gets 503 with a replicated token, and otherwise an empty
 * page. A node that is behind a cursor waits until it has caught up.
 *
 * In the SCIM view, each membership of a deleted user or group in other groups is sent as deleted.
 * A resource has meta.location only with ROLLCALL_PUBLIC_URL, so that a change is the same at every
 * node. The feed over all directories answers 410 if any deletion after the cursor is forgotten.
 */
#include "app/worker/api/feeds/feed.h"

#include "app/worker/api/state.h"
#include "app/worker/http/exchange.h"
#include "app/shared/timestamp.h"
#include "app/worker/api/feeds/watchers.h"
#include "app/worker/api/reading.h"
#include "raft/base/loan.h"
#include "raft/sys/log.h"

#include <stdlib.h>
#include <string.h>

/* Of a page: of the longest texts each byte is escaped, and the shortest changes are tombstones.
 * A page of the SCIM view has at most FEED_LIMIT_MAX changes. */
#define PAGE_BYTES_MAX \
    (8u * CALL_EVENTS_BYTES_MAX + FEED_LIMIT_MAX * CHANGE_FRAME_BYTES_MAX + RESPONSE_HEAD_BYTES_MAX)

/* For so long, the worker passes over pages in which no event is of the wanted types. */
#define SEARCH_MS 2000u

static uint8_t page[PAGE_BYTES_MAX]; /* one loop, one page at a time */

static void ask(struct exchange *x);
static void go_on(struct exchange *x);

static void release(struct exchange *x)
{
    node_client_unseat(x->service->node, x->state->feed.seat);
    free(x->state->feed.text);
}

static const struct body_sender sender = {.on_room = go_on, .done = release};

/* --- the question ----------------------------------------------------------------------------- */

static const char *read_cursor(struct exchange *x)
{
    uint8_t text[CURSOR_TEXT_BYTES_MAX];
    struct writer out = writer_of(text, sizeof(text));
    int found = request_parameter(&x->request, "since", &out);
    if (found < 0)
        return "`since` must be a cursor as in `next`, given once";
    struct bytes cursor = writer_bytes(&out);
    if (x->state->feed.is_stream && x->request.last_event_id != nullptr &&
        x->request.last_event_id[0] != '\0') { /* newer than the URL */
        cursor = bytes_of_text(x->request.last_event_id);
        found = cursor.len > 0;
    }
    x->state->feed.from_now = found > 0 && bytes_equal(cursor, bytes_of_text("now"));
    x->state->feed.has_cursor = found > 0 && !x->state->feed.from_now;
    if (x->state->feed.has_cursor && changes_cursor_read(cursor, &x->state->feed.cursor) != 0)
        return "`since` and `Last-Event-ID` must be a cursor from `next` or from an event's `id`";
    uint64_t kind = x->state->feed.cursor.step.kind;
    if (kind != 0 && x->state->feed.view != VIEW_SIMPLE &&
        (kind == FEED_EVENT) != (x->state->feed.view == VIEW_EVENTS))
        return "`since` must be a cursor of this resource; /events also takes the `next` of an "
               "answer of /changes?view=scim in which `more` is false";
    return nullptr;
}

static const char *read_view(struct exchange *x)
{
    int scim = reading_choice(&x->request, "view", "simple", "scim");
    if (scim < 0)
        return "`view` must be `simple` or `scim`, given once";
    x->state->feed.view = scim > 0 ? VIEW_SCIM : VIEW_SIMPLE;
    if (scim == 0 && scope_is_all(x->target))
        return "the feed over all directories has only one view: add `view=scim`";
    return nullptr;
}

/* Returns false unless the parameter is missing, or is the id of a resource of this type. */
static bool read_ref(const struct request *request, const char *name, enum item_type type,
                     uint64_t *ret_ref)
{
    uint8_t text[24];
    struct writer out = writer_of(text, sizeof(text));
    int found = request_parameter(request, name, &out);
    *ret_ref = found > 0 ? ref_read(writer_bytes(&out)) : 0;
    return found == 0 || (*ret_ref != 0 && ref_type(*ret_ref) == type);
}

static bool read_types(const struct request *request, uint64_t *types)
{
    uint8_t text[1024];
    struct writer out = writer_of(text, sizeof(text));
    int found = request_parameter(request, "type", &out);
    for (size_t start = 0, end = 0; found > 0 && start <= writer_len(&out); start = ++end) {
        while (end < writer_len(&out) && text[end] != ',')
            end++;
        *types |= UINT64_C(1) << event_type_named(bytes_of(text + start, end - start));
    }
    return found >= 0 && (*types & 1) == 0;
}

/* Rounds the time up to a millisecond other than 0. The `+` of its offset may be sent as it is. */
static bool read_time(const struct request *request, const char *name, uint64_t *ret_ms)
{
    uint8_t text[64];
    struct writer out = writer_of(text, sizeof(text));
    int found = request_parameter(request, name, &out);
    for (size_t i = 0; i < writer_len(&out); i++)
        text[i] = text[i] == ' ' ? '+' : text[i];
    if (found <= 0 || !timestamp_read(writer_bytes(&out), ret_ms))
        return found == 0;
    *ret_ms += *ret_ms == 0 || timestamp_is_cut(writer_bytes(&out));
    return true;
}

#define TIME_DEMAND "a time from 1970 on as in RFC 3339, such as 2040-01-31T12:00:00Z, given once"

static const char *read_filter(const struct request *request, struct event_filter *filter)
{
    uint8_t text[TOKEN_NAME_MAX];
    struct writer out = writer_of(text, sizeof(text));
    int found = request_parameter(request, "actor", &out);
    if (found < 0 || (found > 0 && !token_name_read(writer_bytes(&out), filter->actor)))
        return "`actor` must be the name of a token, as in an event's `actor`, given once";
    if (!read_time(request, "from", &filter->from_ms))
        return "`from` must be " TIME_DEMAND;
    return read_time(request, "until", &filter->until_ms) ? nullptr
                                                          : "`until` must be " TIME_DEMAND;
}

static const char *read_choice(struct exchange *x)
{
    struct event_choice *choice = &x->state->feed.choice;
    int descends = reading_choice(&x->request, "order", "asc", "desc");
    x->state->feed.view = VIEW_EVENTS;
    choice->order = descends > 0 ? EVENTS_DESCENDING : EVENTS_ASCENDING;
    if (descends > 0 && !scope_is_all(x->target))
        x->request.route.links = OR_MAPPING_LINK;
    if (descends < 0)
        return "`order` must be `asc` or `desc`, given once";
    if (descends > 0 && (x->state->feed.is_stream || x->state->feed.wait_s > 0))
        return "`order=desc` reads the past: leave it out to wait for events or to stream them";
    if (!read_ref(&x->request, "user", ITEM_USER, &choice->user))
        return "`user` must be the id of a user, such as 7, given once";
    if (!read_ref(&x->request, "group", ITEM_GROUP, &choice->group))
        return "`group` must be the id of a group, such as g7, given once";
    if ((choice->user != 0 || choice->group != 0) && scope_is_all(x->target))
        return "ids belong to one directory: use `user` and `group` at /directories/{name}/events";
    return read_types(&x->request, &choice->types)
               ? read_filter(&x->request, &choice->filter)
               : "`type` must list types of events between commas, such as "
                 "`user.deactivated,user.deleted`, and be given once";
}

/* `read_own` reads the parameters that /changes and /events do not share. */
static const char *read_query(struct exchange *x, const char *(*read_own)(struct exchange *x))
{
    struct call_follow *follow = &x->call.ask.follow;
    x->call.ask = (struct call){.kind = CALL_FOLLOW, .follow = {.scope = x->target}};
    const char *fault = reading_freshness(&x->request, &follow->consistency, &follow->min_index);
    x->sender = &sender;
    x->state->feed = (struct feed){
        .limit = FEED_LIMIT_MAX,
        .is_stream = request_prefers(&x->request, "text/event-stream", "application/json"),
    };
    if (fault != nullptr)
        return fault;
    if (reading_number(&x->request, "limit", 1, FEED_LIMIT_MAX, &x->state->feed.limit) < 0)
        return "`limit` must be a number from 1 to 1000, given once";
    if (reading_number(&x->request, "wait", 0, FEED_WAIT_S_MAX, &x->state->feed.wait_s) < 0)
        return "`wait` must be a number of seconds from 0 to 60, given once";
    fault = read_own(x);
    return fault != nullptr ? fault : read_cursor(x);
}

/* --- pages ------------------------------------------------------------------------------------ */

static struct response head_of(const struct exchange *x, const struct call_changes *changes)
{
    struct response response = reading_response(x, changes->index, 0);
    response.etagged = false;
    response.content_type = x->state->feed.is_stream ? "text/event-stream" : "application/json";
    response.vary = "Accept";
    response.unbuffered = x->state->feed.is_stream;
    response.length_is = LENGTH_STREAMED; /* page_respond sets the length of a page */
    return response;
}

static void fail(struct exchange *x, const char *why)
{
    if (x->state->feed.begun)
        exchange_abort(x); /* it comes back with the id of its last event */
    else
        respond_refused(x, why);
}

/* The page as JSON, in memory of its own. */
static void answer_page(struct exchange *x, const struct call_changes *changes)
{
    LENT struct writer out = writer_of(page, sizeof(page));
    struct reader in = reader_of(changes->changes);
    put_text(&out, changes_page_head(x->state->feed.view));
    for (bool first = true; !in.bad && reader_left(&in) > 0; first = false) {
        put_text(&out, first ? "" : ",");
        (void)change_put(&out, &in, x->state->feed.view);
    }
    changes_page_end(&out, &x->state->feed.cursor, changes->last == 0);
    uint8_t *owned = in.bad || out.bad ? nullptr : malloc(writer_len(&out));
    if (owned == nullptr) {
        fail(x, "the page could not be written");
        return;
    }
    memcpy(owned, page, writer_len(&out));
    struct response response = head_of(x, changes);
    page_respond(x, &response, bytes_of(owned, writer_len(&out)), owned);
}

/* The rest comes from among the watchers. */
static void watch(struct exchange *x, uint64_t index)
{
    if (x->target.token.len == 0 && /* The node decides about replicated tokens. */
        access_authorize(x->service->access, TOKEN_READ, &x->request, &x->scope) !=
            ACCESS_GRANTED) {
        fail(x, "its token was revoked"); /* since the first page */
        return;
    }
    struct watch wanted = {
        .cursor = x->state->feed.cursor,
        .view = x->state->feed.view,
        .choice = x->state->feed.choice,
        .is_stream = x->state->feed.is_stream,
        .limit = (uint32_t)x->state->feed.limit,
        .wait_ms = 1000 * (uint32_t)x->state->feed.wait_s,
        .index = index,
    };
    memcpy(wanted.token, x->scope.name, sizeof(wanted.token));
    uint8_t packed[SCOPE_BYTES_MAX]; /* The request ends before its watcher begins. */
    struct writer scope = writer_of(packed, sizeof(packed));
    put_scope(&scope, x->target);
    struct service *service = x->service;
    uint64_t seat = x->state->feed.seat;
    x->state->feed.seat = 0;
    exchange_ended(x, 200);
    int fd = fastcgi_release(x->connection, &wanted.request);
    if (fd < 0 || !watchers_add(service->watchers, fd, &wanted, writer_bytes(&scope), seat))
        node_client_unseat(service->node, seat);
}

/* --- events ----------------------------------------------------------------------------------- */

/* Whoever took long to read the last page reads another one by itself: among the watchers, all
 * others would be given again what changed since. */
static bool is_behind(const struct exchange *x)
{
    return node_client_index(x->service->node) > x->state->feed.cursor.after + FEED_LIMIT_MAX;
}

/* Writes what the client takes now, then waits for room; then comes the next page. */
static void go_on(struct exchange *x)
{
    struct feed *feed = &x->state->feed;
    if (!exchange_send(x, &feed->left))
        return;
    free(feed->text);
    feed->text = nullptr;
    if (feed->last && !is_behind(x))
        watch(x, node_client_index(x->service->node));
    else
        ask(x);
}

static void send_events(struct exchange *x, const struct call_changes *changes,
                        const struct cursor *from)
{
    LENT struct writer out = writer_of(page, sizeof(page));
    struct reader in = reader_of(changes->changes);
    struct response response = head_of(x, changes);
    if (!x->state->feed.begun) {
        exchange_set_raft_headers(x, &response);
        response_put(&out, &response);
        put_text(&out, ": the feed begins\n\n"); /* so that the head goes out */
    }
    while (!in.bad && reader_left(&in) > 0)
        change_put_event(&out, &in, x->state->feed.view, from);
    if (!x->state->feed.begun && !x->state->feed.has_cursor && changes->changes.len == 0) {
        /* Without data it is no event; but whoever comes again says this id. */
        put_text(&out, "id: ");
        changes_cursor_put(&out, &x->state->feed.cursor);
        put_text(&out, "\n\n");
    }
    uint8_t *text = in.bad || out.bad ? nullptr : malloc(writer_len(&out) + 1);
    if (text == nullptr) {
        fail(x, "the page could not be written");
        return;
    }
    memcpy(text, page, writer_len(&out));
    x->state->feed.begun = true;
    x->state->feed.text = text;
    x->state->feed.left = bytes_of(text, writer_len(&out));
    go_on(x);
}

/* HEAD: the stream has no length. */
static void answer_head(struct exchange *x, const struct call_changes *changes)
{
    struct response response = head_of(x, changes);
    respond(x, &response);
}

/* --- answers of the node ---------------------------------------------------------------------- */

/* `since=now` is answered by where the feed ends, whatever stands before. */
static struct call_changes without_past(const struct call_changes *changes)
{
    struct call_changes end = *changes;
    end.changes = bytes_of(nullptr, 0);
    end.next = end.index;
    end.step = (struct feed_step){0};
    end.last = 1;
    return end;
}

static void take(struct exchange *x, const struct call_changes *changes)
{
    struct feed *feed = &x->state->feed;
    struct cursor from = {
        .cluster = changes->cluster,
        .after = feed->cursor.after,
        .seen = changes->index,
        .begin = feed->cursor.cluster != 0 ? feed->cursor.begin : changes->index,
    };
    feed->cursor = changes_cursor_at(&from, (struct feed_cursor){changes->next, changes->step});
    feed->last = changes->last != 0;
    bool head = x->request.method == METHOD_HEAD;
    if (feed->is_stream && !feed->begun && !watchers_have_room(x->service->watchers))
        fail(x, "too many clients are waiting for changes");
    else if (feed->is_stream && !head)
        send_events(x, changes, &from);
    else if (feed->is_stream)
        answer_head(x, changes);
    else if (feed->view == VIEW_EVENTS && changes->changes.len == 0 && !feed->last &&
             uv_hrtime() - x->began_ns < SEARCH_MS * UINT64_C(1000000))
        ask(x);
    else if (head || changes->changes.len > 0 || !feed->last || feed->wait_s == 0 ||
             !watchers_have_room(x->service->watchers))
        answer_page(x, changes);
    else
        watch(x, changes->index);
}

static void on_changes(struct exchange *x, const struct call_changes *changes)
{
    struct call_changes end;
    switch ((enum call_feed)changes->result) {
    case CALL_FEED_GOOD:
        if (x->state->feed.from_now && x->state->feed.view != VIEW_EVENTS) {
            end = without_past(changes);
            changes = &end;
        }
        x->state->feed.from_now = false;
        take(x, changes);
        return;
    case CALL_FEED_OUTDATED: /* Only the sender gets this. */
        fail(x, "the node's answer does not fit this request");
        return;
    case CALL_FEED_GONE:
    case CALL_FEED_OTHER_CLUSTER:
        break;
    }
    if (x->state->feed.begun) {
        fail(x, "the feed cannot go on");
        return;
    }
    respond_problem(x, PROBLEM_CHANGES_GONE,
                    changes->result == CALL_FEED_GONE && x->state->feed.view == VIEW_EVENTS
                        ? "this cursor is older than the first event that was recorded; read "
                          "/changes?view=scim to its end, and go on from there"
                    : changes->result == CALL_FEED_GONE
                        ? "deletions after this cursor are forgotten; begin again without `since`"
                        : "this cursor is from another cluster, directory or view; begin again "
                          "without `since`");
}

static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    struct exchange *x = exchange_of(call);
    if (answer->kind == NODE_CHANGES)
        on_changes(x, answer->changes);
    else if (x->state->feed.begun)
        exchange_abort(x);
    else if (answer->kind == NODE_REFUSED)
        respond_refusal(x, answer->refused);
    else
        respond_denial(x, answer->denied->index, answer->denied->denial);
}

/* The page after the cursor. */
static void ask(struct exchange *x)
{
    const struct feed *feed = &x->state->feed;
    x->call.ask.follow.cluster = feed->cursor.cluster;
    x->call.ask.follow.after = feed->cursor.after;
    x->call.ask.follow.step = feed->cursor.step;
    x->call.ask.follow.begin = feed->cursor.begin;
    if (feed->cursor.seen > x->call.ask.follow.min_index)
        x->call.ask.follow.min_index = feed->cursor.seen;
    x->call.ask.follow.limit = feed->from_now && feed->view != VIEW_EVENTS ? 1
                               : feed->is_stream                           ? 0
                                                                           : (uint32_t)feed->limit;
    x->call.ask.follow.wait_ms = 0;
    x->call.ask.follow.events = feed->choice;
    if (feed->from_now && feed->choice.order == EVENTS_ASCENDING)
        x->call.ask.follow.events.order = EVENTS_END;
    x->call.on_answer = on_answer;
    if (node_client_ask(x->service->node, &x->call) != 0)
        fail(x, "the node cannot be reached, or is overloaded");
}

static void get(struct exchange *x, const char *fault)
{
    if (fault != nullptr) {
        respond_problem(x, PROBLEM_INVALID_PARAMETER, fault);
        return;
    }
    /* Other steps belong to the other view. */
    if (x->state->feed.view == VIEW_SIMPLE && x->state->feed.cursor.step.kind != FEED_USER)
        x->state->feed.cursor.step = (struct feed_step){0};
    bool stays =
        (x->state->feed.is_stream || x->state->feed.wait_s > 0) && x->request.method != METHOD_HEAD;
    if (stays && x->target.directory.len > 0)
        x->state->feed.seat = node_client_seat(x->service->node);
    x->call.ask.follow.scim = x->state->feed.view != VIEW_SIMPLE;
    x->call.ask.follow.seat = x->state->feed.seat;
    ask(x);
}

void feed_get(struct exchange *x)
{
    get(x, read_query(x, read_view));
}

void feed_get_events(struct exchange *x)
{
    get(x, read_query(x, read_choice));
}
