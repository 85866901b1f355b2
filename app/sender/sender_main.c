/*
 * rollcall-sender: delivers webhooks while its node leads.
 *
 * It asks for the node's role at each tick. As the leader's sender it lists the endpoints with
 * their backlogs, and from that index on follows the heads of all events, which tell it the lanes
 * to wake. When an endpoint has changed, the node answers reads with CALL_FEED_OUTDATED, and the
 * sender lists them again. It has no state that it could not lose: its successor repeats what was
 * delivered since the last save.
 */
#include "app/http/public_url.h"
#include "app/sender/attempt.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"
#include "raft/sys/notify.h"
#include "raft/sys/signals.h"
#include "raft/sys/streams.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>

#define TICK_MS     200u
#define SAVE_MS     1000u
#define SAVE_BYTES  (16u << 10)
#define WAIT_MS     2000u /* for new events, which is less than the deadline of a call */
#define DEADLINE_MS 5000u
/* After a signal, attempts have so long to end, and the last save as long again. */
#define STOP_MS 1000u

static struct {
    uv_loop_t loop;
    uv_timer_t tick, due;
    uv_signal_t signals[SIGNALS_MAX];
    struct node_client *node;
    struct node_call status, list, heads, save;
    LIST_HEAD(, receiver) receivers;
    struct receiver *listed; /* whose lanes the list has reached */
    bool leads;
    uint64_t revision; /* the index of the last whole list; 0: a list is needed */
    uint64_t empty_at; /* the index of the last list, if that had no endpoint */
    uint64_t save_ms;  /* when the next save may begin */
    uint64_t stop_ms;  /* when a signal came, or 0 */
    uint8_t command[SAVE_BYTES + USERS_COMMAND_BYTES_MAX];
} sender;

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name that it declares.
#define FOR_RECEIVERS(r) \
    for (struct receiver *r = LIST_FIRST(&sender.receivers); r != NULL; r = LIST_NEXT(r, link))
// NOLINTEND(bugprone-macro-parentheses)

static void list_receivers(void);
static void serve(void);

/* Returns false if the call is still open, or cannot be opened. */
static bool ask(struct node_call *call, struct call asked,
                void (*on_answer)(struct node_call *, const struct node_answer *))
{
    if (call->state != NODE_CALL_CLOSED)
        return false;
    *call = (struct node_call){
        .ask = asked, .elsewhere = true, .patient = true, .on_answer = on_answer};
    return node_client_ask(sender.node, call) == 0;
}

/* --- attempts --------------------------------------------------------------------------------- */

static void on_attempt_done(bool is_outdated)
{
    if (is_outdated)
        list_receivers();
    serve();
}

static void on_due(uv_timer_t *timer)
{
    (void)timer;
    serve();
}

static void serve(void)
{
    uint64_t now_ms = clock_ms(), due_ms = UINT64_MAX;
    if (sender.revision == 0 || sender.stop_ms != 0)
        return;
    FOR_RECEIVERS(r)
    {
        struct lane *lane;
        while ((lane = schedule_next(&r->schedule, now_ms)) != NULL &&
               attempt_begin(sender.node, r, lane, on_attempt_done))
            continue;
        uint64_t own_ms = schedule_due_ms(&r->schedule, now_ms);
        due_ms = own_ms < due_ms ? own_ms : due_ms;
    }
    if (due_ms != UINT64_MAX)
        (void)uv_timer_start(&sender.due, on_due, due_ms > now_ms ? due_ms - now_ms : 1, 0);
}

/* --- saving ----------------------------------------------------------------------------------- */

static bool save(uint64_t due_ms);

static void on_saved(struct node_call *call, const struct node_answer *answer)
{
    (void)call;
    FOR_RECEIVERS(r)
    schedule_saved(&r->schedule, answer->kind == NODE_WRITTEN);
    if (answer->kind == NODE_WRITTEN && sender.save_ms == 0)
        (void)save(clock_ms());
}

/* Saves the lanes that are due by this time. Returns false if there are none. */
static bool save(uint64_t due_ms)
{
    static uint8_t reports[SAVE_BYTES];
    struct writer packed = writer_of(reports, sizeof(reports)),
                  out = writer_of(sender.command, sizeof(sender.command));
    struct call_write write = {.call = 0};
    struct receiver *unfinished = NULL;
    if (sender.save.state != NODE_CALL_CLOSED)
        return true;
    FOR_RECEIVERS(r)
    if (unfinished == NULL && !schedule_save(&r->schedule, due_ms, &packed))
        unfinished = r;
    if (writer_len(&packed) == 0)
        return false;
    sender.save_ms = unfinished != NULL ? 0 : clock_ms() + SAVE_MS;
    users_command_put(&out, &(struct users_command){.kind = USERS_DELIVERED,
                                                    .delivered = {writer_bytes(&packed)}});
    write.command = writer_bytes(&out);
    if (getrandom(&write.request, sizeof(write.request), 0) < 0 ||
        !ask(&sender.save, (struct call){.kind = CALL_WRITE, .write = write}, on_saved))
        FOR_RECEIVERS(r)
    schedule_saved(&r->schedule, false);
    return true;
}

/* --- new events ------------------------------------------------------------------------------- */

static void follow(uint64_t after);

static void on_heads(struct node_call *call, const struct node_answer *answer)
{
    (void)call;
    if (answer->kind != NODE_CHANGES || answer->changes->result != CALL_FEED_GOOD) {
        list_receivers();
        return;
    }
    for (struct reader in = reader_of(answer->changes->changes); !in.bad && reader_left(&in) > 0;) {
        struct bytes name = get_event(&in).directory;
        FOR_RECEIVERS(r)
        if (!r->schedule.is_paused &&
            (r->settings.directory.len == 0 || bytes_equal(r->settings.directory, name)))
            schedule_wake(&r->schedule, name);
    }
    serve();
    follow(answer->changes->next);
}

static void follow(uint64_t after)
{
    struct call_follow heads = {.after = after,
                                .wait_ms = WAIT_MS,
                                .scim = true,
                                .step = {FEED_EVENT, 0, 0},
                                .events = {.order = EVENTS_HEADS, .revision = sender.revision},
                                .scope = {.directory = bytes_of_text(DIRECTORY_ALL)}};
    if (!ask(&sender.heads, (struct call){.kind = CALL_FOLLOW, .follow = heads}, on_heads))
        sender.revision = 0;
}

/* --- the endpoints ---------------------------------------------------------------------------- */

/* Forgets those that the list at this index did not have. */
static void forget_receivers(uint64_t revision)
{
    for (struct receiver *r = LIST_FIRST(&sender.receivers), *next; r != NULL; r = next) {
        next = LIST_NEXT(r, link);
        if (r->revision == revision)
            continue;
        attempt_cancel_all(r);
        schedule_done(&r->schedule);
        LIST_REMOVE(r, link);
        free(r);
    }
    sender.listed = NULL;
}

static struct receiver *take_endpoint(struct bytes packed, uint64_t id, uint64_t revision)
{
    struct receiver *r = LIST_FIRST(&sender.receivers);
    while (r != NULL && r->settings.id != id)
        r = LIST_NEXT(r, link);
    if (r == NULL) {
        if ((r = calloc(1, sizeof(*r))) == NULL)
            abort();
        schedule_init(&r->schedule, id);
        LIST_INSERT_HEAD(&sender.receivers, r, link);
    }
    struct webhook_item item;
    assert(packed.len <= sizeof(r->packed));
    struct reader in = reader_of(bytes_of(memcpy(r->packed, packed.at, packed.len), packed.len));
    webhook_item_get(&in, &item);
    if (item.endpoint.version != r->settings.version) {
        r->schedule.is_paused = item.endpoint.paused != WEBHOOK_RUNS;
        schedule_retry(&r->schedule);
    }
    r->settings = item.endpoint;
    r->revision = revision;
    return r;
}

static void on_list(struct node_call *call, const struct node_answer *answer)
{
    if (answer->kind != NODE_USERS)
        return; /* The next tick asks again. */
    const struct call_users *chunk = answer->users;
    for (struct reader in = reader_of(chunk->users); reader_left(&in) > 0;) {
        const uint8_t *start = in.at;
        struct webhook_item item;
        webhook_item_get(&in, &item);
        if (in.bad) {
            node_client_cancel(sender.node, call);
            node_client_distrust(sender.node, "its endpoints cannot be read");
            return;
        }
        if (item.kind == WEBHOOK_ENDPOINT)
            sender.listed = take_endpoint(bytes_of(start, (size_t)(in.at - start)),
                                          item.endpoint.id, chunk->index);
        else if (sender.listed != NULL)
            schedule_wake(&sender.listed->schedule, item.lane.directory);
    }
    if (chunk->last == 0) {
        node_client_more(sender.node, call);
        return;
    }
    forget_receivers(chunk->index);
    sender.empty_at = LIST_EMPTY(&sender.receivers) ? chunk->index : 0;
    if (sender.empty_at != 0)
        return; /* Without endpoints, writes need not wake the sender. */
    sender.revision = chunk->index;
    serve();
    follow(chunk->index);
}

static void stop_following(void)
{
    sender.revision = 0;
    node_client_cancel(sender.node, &sender.heads);
}

/* The list waits for the role, because a node that has ceased to lead also says OUTDATED. */
static void on_status(struct node_call *call, const struct node_answer *answer)
{
    (void)call;
    bool leads =
        answer != NULL && answer->kind == NODE_STATUS && answer->status->role == CALL_LEADER;
    if (leads != sender.leads)
        log_event(leads ? "sending" : "standing_by", "node=%" PRIu64,
                  node_client_node(sender.node));
    if (!leads && sender.leads) {
        stop_following();
        node_client_cancel(sender.node, &sender.list);
        (void)save(UINT64_MAX);
        forget_receivers(0);
    }
    sender.leads = leads;
    struct call_list list = {.consistency = CALL_LINEARIZABLE, .by = CALL_BY_WEBHOOKS};
    if (leads && sender.revision == 0 && answer->status->format >= WEBHOOK_FORMAT &&
        answer->status->applied != sender.empty_at)
        (void)ask(&sender.list, (struct call){.kind = CALL_LIST, .list = list}, on_list);
}

static void ask_status(void)
{
    if (sender.status.state == NODE_CALL_CLOSED &&
        !ask(&sender.status, (struct call){.kind = CALL_STATUS}, on_status))
        on_status(&sender.status, NULL);
}

static void list_receivers(void)
{
    stop_following();
    if (node_client_connected(sender.node))
        ask_status();
}

/* --- the process ------------------------------------------------------------------------------ */

static void on_tick(uv_timer_t *timer)
{
    uint64_t now_ms = clock_ms();
    uint32_t busy = 0;
    notify_alive();
    if (sender.stop_ms == 0) {
        ask_status();
        if (now_ms >= sender.save_ms)
            (void)save(now_ms);
        return;
    }
    FOR_RECEIVERS(r)
    busy += r->schedule.busy;
    if (now_ms >= sender.stop_ms + UINT64_C(2) * STOP_MS ||
        (!save(UINT64_MAX) && (busy == 0 || now_ms >= sender.stop_ms + STOP_MS)))
        uv_stop(timer->loop);
}

static void on_signal(uv_signal_t *handle, int signal)
{
    (void)handle;
    if ((signal != SIGTERM && signal != SIGINT && signal != SIGQUIT) || sender.stop_ms != 0)
        return;
    log_event("stopping", "signal=%d", signal);
    notify_manager("STOPPING=1");
    sender.stop_ms = clock_ms();
    (void)uv_timer_start(&sender.tick, on_tick, 0, TICK_MS / 20);
}

static bool start(const struct sender_options *options)
{
    uv_loop_t *loop = &sender.loop;
    bool good = uv_loop_init(loop) == 0 && uv_timer_init(loop, &sender.tick) == 0 &&
                uv_timer_init(loop, &sender.due) == 0 &&
                node_client_open(loop, options->node, DEADLINE_MS, &sender.node) == 0 &&
                post_open(loop, options) &&
                uv_timer_start(&sender.tick, on_tick, TICK_MS / 4, TICK_MS) == 0;
    for (int number = 1; good && number < SIGNALS_MAX; number++)
        good = signal_is_left_alone(number) ||
               (uv_signal_init(loop, &sender.signals[number]) == 0 &&
                uv_signal_start(&sender.signals[number], on_signal, number) == 0);
    return good;
}

int main(int argc, char **argv)
{
    static struct sender_options options;
    struct rlimit files;
    streams_open();
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0}); /* It would hold users and secrets. */
    if (getrlimit(RLIMIT_NOFILE, &files) == 0)         /* Each attempt has a connection. */
        (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
    enum settings_result result = sender_options_read(argc, argv, &options);
    if (result != SETTINGS_RUN)
        return (int)result;
    public_url_set(options.public_url);
    srandom((unsigned)clock_ns());
    if (!start(&options)) {
        log_event("start_failed", "text=\"libuv or libcurl could not be set up\"");
        return 1;
    }
    log_event("sender_up", "node=%s", options.node);
    notify_manager("READY=1");
    uv_run(&sender.loop, UV_RUN_DEFAULT);
    log_event("stopped", "status=0");
    return 0;
}
