/*
 * Runs each background job (base/background.h) on a thread of its own. Only a load has such jobs,
 * and each takes milliseconds, so a permanent thread would save nothing.
 */
#ifndef ROLLCALL_NODE_BACKGROUND_THREAD_H
#define ROLLCALL_NODE_BACKGROUND_THREAD_H

#include "raft/base/background.h"

#include <pthread.h>

struct background_thread {
    struct background background;
    bool is_running; /* The thread has not been joined yet. */
    pthread_t thread;
    void (*job)(void *context);
    void *context;
};

/* This limits malloc to one arena, so call it before the process has a second thread. Nothing is
 * left to free after a wait. */
void background_thread_init(struct background_thread *thread);

#endif
