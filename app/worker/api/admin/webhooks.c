/* The writes under /webhooks. */
#include "app/worker/api/admin/webhooks.h"

#include "app/worker/api/admin/admin.h"
#include "app/worker/api/writes.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/random.h>

/* --- answers ---------------------------------------------------------------------------------- */

static void refuse_for_sync(struct exchange *x, struct users_answer answer, uint8_t verb)
{
    /* The answer's kind is replaced, because USERS_CONDITION_FAILED would add an ETag to the
     * response, and webhook endpoints have none. */
    answer.kind = USERS_NOT_FOUND;
    if (verb == ADMIN_SYNC)
        writes_answer_problem(
            x, &answer, PROBLEM_CONFLICT,
            "this endpoint gets no sync: PATCH it with {\"sync\":true}, which begins one");
    else
        writes_answer_problem(x, &answer, PROBLEM_INVALID_BODY,
                              "types: an endpoint with `sync` needs all events; set `types` to "
                              "null, or `sync` to false");
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    char detail[128];
    uint8_t verb = x->state->webhooks.asked.command.admin.verb;
    bool names_lane = verb == ADMIN_SEEK || verb == ADMIN_SYNC;
    if (answer->kind == USERS_WEBHOOK_DONE && (verb == ADMIN_TEST || names_lane)) {
        respond(x,
                &(struct response){.status = verb != ADMIN_SEEK ? 202 : 204,
                                   .length_is = verb != ADMIN_SEEK ? LENGTH_OF_BODY : LENGTH_NONE,
                                   .at_index = true,
                                   .raft_index = answer->index,
                                   .replayed = answer->replayed});
    } else if (answer->kind == USERS_WEBHOOK_DONE) {
        webhooks_show_written(x, answer);
    } else if (answer->kind == USERS_NOT_FOUND && answer->not_found.id != 0) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_WEBHOOK);
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_INVALID_BODY,
                              names_lane
                                  ? "directory: this endpoint gets the events of no such directory"
                                  : "directory: " NO_SUCH_DIRECTORY);
    } else if (answer->kind == USERS_CONDITION_FAILED) {
        refuse_for_sync(x, *answer, verb);
    } else if (answer->kind == USERS_OVER_LIMIT && verb == ADMIN_SEEK) {
        snprintf(detail, sizeof(detail),
                 "sequence: it must be at most %" PRIu64
                 ", which is that of the directory's next event",
                 answer->over_limit.limit);
        writes_answer_problem(x, answer, PROBLEM_INVALID_BODY, detail);
    } else if (answer->kind == USERS_OVER_LIMIT) {
        writes_answer_problem(x, answer, PROBLEM_CONFLICT,
                              "there are 100 endpoints already: delete one first");
    } else {
        return false;
    }
    return true;
}

/* --- requests --------------------------------------------------------------------------------- */

#define BAD_SINCE "since: it must be \"now\", or a cursor of this cluster's events, as in `next`"

static void on_cursor_checked(struct node_call *call, const struct node_answer *answer)
{
    struct exchange *x = exchange_of(call);
    if (answer->kind == NODE_REFUSED)
        respond_refusal(x, answer->refused);
    else if (answer->kind == NODE_DENIED)
        respond_denial(x, answer->denied->index, answer->denied->denial);
    else if (answer->changes->result == CALL_FEED_GOOD)
        objects_submit(x, &x->state->webhooks.asked, on_written);
    else
        respond_problem(x, PROBLEM_INVALID_BODY, BAD_SINCE);
}

/*
 * Copies the `since` cursor into the command, and asks the node whether the cursor belongs to this
 * cluster, which the worker cannot know.
 *
 * One log entry can produce several events, and `cursor->step` is the client's position among them.
 * If `cursor->seen` is 0, the client has read the whole entry, so the step is stored as 0.
 */
static void check_cursor(struct exchange *x, const struct cursor *cursor)
{
    struct admin_object *wanted = &x->state->webhooks.asked.command.admin.wanted;
    wanted->sets |= ADMIN_BIT(ADMIN_WEBHOOK_since);
    wanted->webhook.since = cursor->after;
    wanted->webhook.step =
        cursor->step.kind == FEED_EVENT && cursor->seen != 0 ? cursor->step.first : 0;
    x->call.ask = (struct call){
        .kind = CALL_FOLLOW,
        .follow = {.cluster = cursor->cluster,
                   .after = cursor->after,
                   .min_index = cursor->seen,
                   .consistency = CALL_LINEARIZABLE,
                   .scim = true,
                   .events = {.order = EVENTS_END},
                   .step = cursor->step.kind == FEED_EVENT ? cursor->step : (struct feed_step){0},
                   .scope = {bytes_of_text(DIRECTORY_ALL), x->target.token}}};
    exchange_ask(x, on_cursor_checked);
}

/* Without syncs, a receiver never learns of a leaver whose event was lost or skipped. So a new
 * endpoint gets them, unless it asks for only a part of the events. The default goes into the
 * command, because entries in the log that lack the field must keep their meaning. */
static void add_default_sync(struct fields_request *asked)
{
    const struct bytes *values = asked->values;
    if (body_has(values[ADMIN_WEBHOOK_sync]) || body_has(values[ADMIN_WEBHOOK_since]) ||
        body_has(values[ADMIN_WEBHOOK_types]))
        return;
    asked->command.admin.wanted.sets |= ADMIN_BIT(ADMIN_WEBHOOK_sync);
    asked->command.admin.wanted.webhook.sync = 1;
}

static void submit(struct exchange *x, enum admin_verb verb)
{
    struct webhooks_request *r = &x->state->webhooks;
    struct writer store = writer_of(x->text, sizeof(x->text));
    struct cursor cursor;
    if (!fields_read(x, ADMIN_WEBHOOK, verb, &r->asked))
        return;
    if (verb == ADMIN_CREATE)
        add_default_sync(&r->asked);
    if (verb == ADMIN_CREATE || verb == ADMIN_ROTATE) {
        ssize_t got = getrandom(r->secret, sizeof(r->secret), 0);
        assert(got == WEBHOOK_SECRET_BYTES); /* getrandom(2) gives up to 256 bytes in one piece */
        r->asked.command.admin.wanted.webhook.secret = bytes_of(r->secret, sizeof(r->secret));
    }
    struct bytes value = r->asked.values[ADMIN_WEBHOOK_since], since = body_string(value, &store);
    if (r->asked.fault != nullptr || !body_has(value) || bytes_equal(since, bytes_of_text("now")))
        objects_submit(x, &r->asked, on_written);
    else if (changes_cursor_read(since, &cursor) != 0)
        respond_problem(x, PROBLEM_INVALID_BODY, BAD_SINCE);
    else
        check_cursor(x, &cursor);
}

void webhooks_post(struct exchange *x)
{
    submit(x, ADMIN_CREATE);
}

void webhooks_patch(struct exchange *x)
{
    submit(x, ADMIN_CHANGE);
}

void webhooks_seek(struct exchange *x)
{
    submit(x, ADMIN_SEEK);
}

void webhooks_sync(struct exchange *x)
{
    /* An oversized body was discarded, so the request is refused. Otherwise its body would count as
     * empty, which asks for a sync of all directories. */
    if (x->request.too_big)
        respond_too_big(x);
    else
        submit(x, ADMIN_SYNC);
}

void webhooks_delete(struct exchange *x)
{
    submit(x, ADMIN_DELETE);
}

void webhooks_test(struct exchange *x)
{
    submit(x, ADMIN_TEST);
}

void webhooks_rotate(struct exchange *x)
{
    submit(x, ADMIN_ROTATE);
}
