#include "app/worker/api/uploads/upload_queue.h"

#include "app/worker/api/uploads/upload_child.h"

#include <errno.h>

/* A worker cannot tell the others that it has freed a slot, so all poll. It does not prefer its own
 * waiters either, because a busy worker would then keep the slots. */
#define POLL_MS 5u

static struct line {
    TAILQ_HEAD(, upload_waiter) waiters;
    size_t count, bytes;
} small = {.waiters = TAILQ_HEAD_INITIALIZER(small.waiters)},
  large = {.waiters = TAILQ_HEAD_INITIALIZER(large.waiters)};

static uv_timer_t poll_timer;

static struct line *line_of(size_t bytes)
{
    return bytes < UPLOAD_QUEUE_LARGE_BYTES ? &small : &large;
}

bool upload_queue_has_room(size_t bytes)
{
    const struct line *line = line_of(bytes);
    return line->count < UPLOAD_QUEUE_FILES_MAX && line->bytes + bytes <= UPLOAD_QUEUE_BYTES_MAX;
}

void upload_queue_leave(struct upload_waiter *waiter)
{
    struct line *line = line_of(waiter->bytes);
    TAILQ_REMOVE(&line->waiters, waiter, link);
    line->count--;
    line->bytes -= waiter->bytes;
}

/* Returns false if the waiter is nullptr, or must go on waiting. */
static bool end_wait(struct upload_waiter *waiter)
{
    int error;
    if (waiter == nullptr)
        return false;
    if (upload_child_is_stopping())
        error = -ECANCELED;
    else if (upload_slots_take(&waiter->slot, line_of(waiter->bytes) == &small))
        error = 0;
    else if (uv_now(poll_timer.loop) >= waiter->until_ms)
        error = -EBUSY;
    else
        return false;
    upload_queue_leave(waiter);
    waiter->on_end(waiter, error);
    return true;
}

/* Returns false if the first waiters of both lines must go on waiting. */
static bool end_one_wait(void)
{
    struct upload_waiter *one = TAILQ_FIRST(&small.waiters), *other = TAILQ_FIRST(&large.waiters);
    if (one != nullptr && other != nullptr && other->until_ms < one->until_ms)
        return end_wait(other) || end_wait(one);
    return end_wait(one) || end_wait(other);
}

static void serve(uv_timer_t *timer)
{
    while (end_one_wait())
        continue;
    if (small.count + large.count > 0)
        (void)uv_timer_start(timer, serve, POLL_MS, 0);
}

void upload_queue_join(uv_loop_t *loop, struct upload_waiter *waiter)
{
    struct line *line = line_of(waiter->bytes);
    assert(upload_queue_has_room(waiter->bytes));
    TAILQ_INSERT_TAIL(&line->waiters, waiter, link);
    line->count++;
    line->bytes += waiter->bytes;
    if (poll_timer.loop == nullptr)
        (void)uv_timer_init(loop, &poll_timer);
    serve(&poll_timer);
}
