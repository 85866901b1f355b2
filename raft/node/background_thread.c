#include "raft/node/background_thread.h"

#include <malloc.h>
#include <signal.h>

static void *run(void *context)
{
    const struct background_thread *thread = context;
    thread->job(thread->context);
    return nullptr;
}

static void start_job(struct background *background, void (*job)(void *context), void *context)
{
    struct background_thread *thread =
        CONTAINER_OF(background, struct background_thread, background);
    assert(!thread->is_running);
    thread->job = job;
    thread->context = context;
    /* The new thread inherits this mask, so that signals reach only the event loop. */
    sigset_t all, before;
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    thread->is_running = pthread_create(&thread->thread, nullptr, run, thread) == 0;
    (void)pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (!thread->is_running)
        job(context); /* A limit on tasks only makes the load slower. */
}

static void wait_for_job(struct background *background)
{
    struct background_thread *thread =
        CONTAINER_OF(background, struct background_thread, background);
    if (thread->is_running && pthread_join(thread->thread, nullptr) != 0)
        UNREACHABLE();
    thread->is_running = false;
}

void background_thread_init(struct background_thread *thread)
{
    /* The jobs allocate the state, and the loop later replaces it page by page. If they had
     * different malloc arenas, the loop could not reuse what it frees, and memory would double. */
    (void)mallopt(M_ARENA_MAX, 1);
    *thread = (struct background_thread){.background = {.start = start_job, .wait = wait_for_job}};
}
