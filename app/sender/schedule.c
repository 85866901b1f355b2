#include "app/sender/schedule.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static bool is_test(const struct lane *lane)
{
    return strcmp(lane->name, WEBHOOK_TEST_LANE) == 0;
}

void schedule_init(struct schedule *s, uint64_t id)
{
    *s = (struct schedule){.id = id, .rest_ms = UINT64_MAX};
    TAILQ_INIT(&s->fresh);
    TAILQ_INIT(&s->retries);
    TAILQ_INIT(&s->resting);
    TAILQ_INIT(&s->unsaved);
}

void schedule_done(struct schedule *s)
{
    tdestroy(s->by_name, free);
}

/* --- lanes ------------------------------------------------------------------------------------ */

static void make_ready(struct schedule *s, struct lane *lane)
{
    lane->state = LANE_READY;
    if (is_test(lane))
        TAILQ_INSERT_HEAD(&s->fresh, lane, queue);
    else
        TAILQ_INSERT_TAIL(lane->failures > 0 ? &s->retries : &s->fresh, lane, queue);
}

static void rest(struct schedule *s, struct lane *lane, uint64_t due_ms)
{
    lane->state = LANE_RESTS;
    lane->due_ms = due_ms;
    s->rest_ms = due_ms < s->rest_ms ? due_ms : s->rest_ms;
    TAILQ_INSERT_TAIL(&s->resting, lane, queue);
}

static void end_rests(struct schedule *s, uint64_t now_ms)
{
    struct lanes rested = TAILQ_HEAD_INITIALIZER(rested);
    TAILQ_CONCAT(&rested, &s->resting, queue);
    s->rest_ms = UINT64_MAX;
    for (struct lane *lane; (lane = TAILQ_FIRST(&rested)) != NULL;) {
        TAILQ_REMOVE(&rested, lane, queue);
        if (lane->due_ms <= now_ms)
            make_ready(s, lane);
        else
            rest(s, lane, lane->due_ms);
    }
}

static void free_if_unused(struct schedule *s, struct lane *lane)
{
    if (lane->state != LANE_IDLE || lane->save_ms != 0)
        return;
    (void)tdelete(lane, &s->by_name, compare);
    free(lane);
}

void schedule_wake(struct schedule *s, struct bytes name)
{
    char key[DIRECTORY_NAME_BYTES_MAX + 1];
    snprintf(key, sizeof(key), "%.*s", (int)name.len, name.at);
    struct lane **found = tfind(key, &s->by_name, compare), *lane = found != NULL ? *found : NULL;
    if (lane == NULL) {
        lane = calloc(1, sizeof(*lane));
        if (lane == NULL || tsearch(memcpy(lane, key, sizeof(key)), &s->by_name, compare) == NULL)
            abort();
    }
    lane->is_woken = true;
    if (lane->state == LANE_IDLE)
        make_ready(s, lane);
}

void schedule_retry(struct schedule *s)
{
    s->probe_ms = s->fresh_ms = 0;
    end_rests(s, UINT64_MAX);
}

/* --- attempts --------------------------------------------------------------------------------- */

static struct lane *choose(const struct schedule *s, uint64_t now_ms)
{
    struct lane *fresh = TAILQ_FIRST(&s->fresh), *retry = TAILQ_FIRST(&s->retries);
    if (s->busy == SCHEDULE_BUSY_MAX)
        return NULL;
    if (fresh != NULL && is_test(fresh))
        return fresh;
    if (s->is_paused || (s->probes > 0 && s->busy > 0))
        return NULL;
    if (s->probes > 0)
        return fresh != NULL           ? (now_ms >= s->fresh_ms ? fresh : NULL)
               : now_ms >= s->probe_ms ? retry
                                       : NULL;
    return retry != NULL && s->busy_retries < SCHEDULE_BUSY_MAX / 2 ? retry : fresh;
}

struct lane *schedule_next(struct schedule *s, uint64_t now_ms)
{
    if (now_ms >= s->rest_ms)
        end_rests(s, now_ms);
    struct lane *lane = choose(s, now_ms);
    if (lane == NULL)
        return NULL;
    lane->is_retry = lane != TAILQ_FIRST(&s->fresh);
    TAILQ_REMOVE(lane->is_retry ? &s->retries : &s->fresh, lane, queue);
    lane->state = LANE_BUSY;
    lane->is_woken = false;
    s->busy++;
    s->busy_retries += lane->is_retry;
    return lane;
}

uint64_t schedule_due_ms(const struct schedule *s, uint64_t now_ms)
{
    uint64_t probe_ms = TAILQ_EMPTY(&s->fresh) ? s->probe_ms : s->fresh_ms;
    return s->probes > 0 && probe_ms > now_ms && probe_ms < s->rest_ms ? probe_ms : s->rest_ms;
}

static uint64_t pause_ms(uint32_t failures, const struct attempt_outcome *outcome, uint32_t random)
{
    uint64_t ms = (uint64_t)SCHEDULE_PAUSE_MS << (failures < 16 ? failures - 1 : 15);
    ms = ms < SCHEDULE_PAUSE_MAX_MS ? ms + random % (ms / 10)
                                    : SCHEDULE_PAUSE_MAX_MS - random % (SCHEDULE_PAUSE_MAX_MS / 10);
    uint64_t asked_ms = outcome->retry_after_ms < SCHEDULE_RETRY_AFTER_MS ? outcome->retry_after_ms
                                                                          : SCHEDULE_RETRY_AFTER_MS;
    return ms > asked_ms ? ms : asked_ms;
}

/* Rule 3. Of attempts that began together, only the first failure makes the pause longer. */
static void note_endpoint_failure(struct schedule *s, const struct lane *lane,
                                  const struct attempt_outcome *outcome, uint64_t now_ms,
                                  uint32_t random)
{
    bool is_unreached = outcome->result == ATTEMPT_UNREACHED;
    s->first_failures += lane->failures == 0;
    if (s->probes == 0 && !is_unreached && s->first_failures < SCHEDULE_DOWN_LANES)
        return;
    if (now_ms >= s->probe_ms || s->probes == 0)
        s->probe_ms = now_ms + pause_ms(++s->probes, outcome, random);
    s->fresh_ms = is_unreached ? s->probe_ms : now_ms + pause_ms(1, outcome, random);
}

static void note_failure(struct lane *lane, const struct attempt_outcome *outcome, uint64_t wall_ms)
{
    struct writer text = writer_of(lane->text, sizeof(lane->text));
    put_raw(&text, outcome->text);
    uint64_t since_ms =
        lane->failure.sequence == outcome->sequence ? lane->failure.since_ms : wall_ms;
    lane->failure = (struct webhook_failure){
        outcome->sequence, outcome->status, writer_bytes(&text), since_ms, 0, .through = 0};
}

/* A lane that changes while it is being saved goes to the end, so that all get their turn. */
static void mark_unsaved(struct schedule *s, struct lane *lane, uint64_t save_ms)
{
    if (lane->is_saving)
        TAILQ_REMOVE(&s->unsaved, lane, unsaved);
    if (lane->save_ms == 0 || lane->is_saving)
        TAILQ_INSERT_TAIL(&s->unsaved, lane, unsaved);
    if (lane->save_ms == 0 || save_ms < lane->save_ms)
        lane->save_ms = save_ms;
    lane->is_saving = false;
}

static void fail(struct schedule *s, struct lane *lane, const struct attempt_outcome *outcome,
                 struct schedule_time now, uint32_t random)
{
    if (!outcome->is_outdated) {
        note_endpoint_failure(s, lane, outcome, now.ms, random);
        s->is_paused |= outcome->status == 410;
    }
    note_failure(lane, outcome, now.wall_ms);
    lane->position = outcome->before;
    lane->count = outcome->count;
    /* The endpoint's own pause holds back a lane that did not reach it. */
    bool is_unreached = outcome->result == ATTEMPT_UNREACHED;
    lane->failures += !is_unreached || lane->failures == 0;
    bool rests = !is_unreached && !outcome->is_outdated;
    uint64_t due_ms = now.ms + (rests ? pause_ms(lane->failures, outcome, random) : 0);
    lane->failure.next_ms =
        now.wall_ms + (s->probes > 0 && s->probe_ms > due_ms ? s->probe_ms : due_ms) - now.ms;
    rest(s, lane, due_ms);
}

void schedule_finish(struct schedule *s, struct lane *lane, const struct attempt_outcome *outcome,
                     struct schedule_time now, uint32_t random)
{
    assert(lane->state == LANE_BUSY);
    s->busy--;
    s->busy_retries -= lane->is_retry;
    if (outcome->result == ATTEMPT_UNREAD) {
        rest(s, lane, now.ms + SCHEDULE_PAUSE_MS / 10);
        return;
    }
    bool is_sent = outcome->result != ATTEMPT_EMPTY;
    lane->basis = outcome->basis;
    if (is_sent || (outcome->after != lane->position && !is_test(lane)))
        mark_unsaved(s, lane, now.ms + (is_sent ? 1 : SCHEDULE_LAZY_MS));
    if (is_sent && outcome->result != ATTEMPT_DELIVERED && !is_test(lane)) {
        fail(s, lane, outcome, now, random);
        return;
    }
    if (outcome->result == ATTEMPT_DELIVERED)
        s->probes = s->first_failures = 0;
    lane->position = outcome->after;
    lane->failures = lane->count = 0;
    if (!is_test(lane))
        lane->failure = (struct webhook_failure){0};
    else if (is_sent)
        note_failure(lane, outcome, now.wall_ms);
    lane->state = LANE_IDLE;
    if (outcome->linger_ms > 0 && !outcome->more)
        rest(s, lane, now.ms + outcome->linger_ms);
    else if (outcome->more || lane->is_woken)
        make_ready(s, lane);
    free_if_unused(s, lane);
}

/* --- saving ----------------------------------------------------------------------------------- */

bool schedule_save(struct schedule *s, uint64_t now_ms, struct writer *out)
{
    for (struct lane *lane = TAILQ_FIRST(&s->unsaved); lane != NULL;
         lane = TAILQ_NEXT(lane, unsaved)) {
        if (lane->save_ms > now_ms)
            continue;
        if (writer_room(out) < WEBHOOK_ITEM_BYTES_MAX)
            return false;
        put_webhook_report(out,
                           (struct webhook_report){s->id, bytes_of_text(lane->name), lane->basis,
                                                   lane->position, lane->failure});
        lane->is_saving = true;
    }
    return true;
}

void schedule_saved(struct schedule *s, bool succeeded)
{
    for (struct lane *lane = TAILQ_FIRST(&s->unsaved), *next; lane != NULL; lane = next) {
        next = TAILQ_NEXT(lane, unsaved);
        bool is_saved = lane->is_saving && succeeded;
        lane->is_saving = false;
        if (!is_saved)
            continue;
        TAILQ_REMOVE(&s->unsaved, lane, unsaved);
        lane->save_ms = 0;
        free_if_unused(s, lane);
    }
}
