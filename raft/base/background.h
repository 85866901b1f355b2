/*
 * Lets pure code run one job at a time beside its own work, without knowing of threads. The node
 * implements it with a thread (node/background_thread.h). Other programs and the simulator pass
 * nullptr, and the job then runs at once.
 */
#ifndef ROLLCALL_BASE_BACKGROUND_H
#define ROLLCALL_BASE_BACKGROUND_H

#include "raft/base/attr.h"

struct background {
    void (*start)(struct background *background, void (*job)(void *context), void *context);
    void (*wait)(struct background *background);
};

/* Blocks until the last job has ended. Its data then belongs to the caller again. */
static inline void background_wait(struct background *background)
{
    if (background != nullptr)
        background->wait(background);
}

/* Starts a job. The caller must have waited for the previous one. */
static inline void background_start(struct background *background, void (*job)(void *context),
                                    void *context)
{
    if (background != nullptr)
        background->start(background, job, context);
    else
        job(context);
}

#endif
