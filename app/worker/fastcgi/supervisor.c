#include "app/worker/fastcgi/supervisor.h"

#include "raft/sys/clock.h"
#include "raft/sys/file.h"
#include "raft/sys/log.h"
#include "raft/sys/notify.h"
#include "raft/sys/signals.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* A worker that lives no longer than this dies young. */
#define YOUNG_MS     1000
#define PAUSE_MS_MIN 50
#define PAUSE_MS_MAX 2000
/* After the workers' deadline and their own overtime. */
#define KILL_AFTER_MS 1500
/* So many looks in vain are the span after which a manager would kill us: notify.h. */
#define LOOKS_IN_VAIN_MAX 3u

enum slot_kind {
    SLOT_RUNNING,
    SLOT_PAUSED, /* to be started at `start_ms` */
    SLOT_DONE,   /* stopped for good */
};

struct slot {
    enum slot_kind kind;
    pid_t pid;         /* SLOT_RUNNING */
    uint64_t start_ms; /* when it was, or will be, started */
    unsigned pause_ms; /* before the next start, should it die young */
    uint64_t beats;    /* SLOT_RUNNING: as they were when it was looked at last */
    unsigned in_vain;  /* so many looks since they changed */
};

struct supervisor {
    const struct options *options;
    const struct supervised *worker;
    struct counts *counts; /* shared by all workers */
    sigset_t signals;      /* what the parent waits for */
    bool stopping;
    uint64_t kill_ms;       /* while stopping */
    uint64_t look_every_ms; /* 0: nobody watches */
    uint64_t look_ms;       /* when to look next */
    unsigned count;
    struct slot slots[OPTIONS_WORKERS_MAX];
};

/* --- the pid file ----------------------------------------------------------------------------- */

/* Replaced by rename: who reads it sees the old list or the new one. */
static int replace_file(const char *path, struct bytes text)
{
    char temporary[PATH_MAX];
    int wanted = snprintf(temporary, sizeof(temporary), "%s.%d", path, (int)getpid());
    if (wanted < 0 || (size_t)wanted >= sizeof(temporary))
        return -ENAMETOOLONG;
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (fd < 0)
        return -errno;
    int error = file_write(fd, text);
    close(fd);
    if (error == 0 && rename(temporary, path) != 0)
        error = -errno;
    if (error != 0)
        unlink(temporary);
    return error;
}

static int tell_pids(const struct supervisor *s)
{
    const char *path = s->options->pid_file;
    char text[OPTIONS_WORKERS_MAX * 16];
    size_t len = 0;
    for (unsigned i = 0; i < s->count; i++)
        if (s->slots[i].kind == SLOT_RUNNING)
            len += (size_t)snprintf(text + len, sizeof(text) - len, "%d\n", (int)s->slots[i].pid);
    int error = path != nullptr ? replace_file(path, bytes_of(text, len)) : 0;
    if (error != 0)
        log_event("pid-file-failed", "path=%s text=\"%s\"", path, strerror(-error));
    return error;
}

static void remove_pid_file(const struct options *options)
{
    if (options->pid_file != nullptr)
        unlink(options->pid_file);
}

/* --- workers ---------------------------------------------------------------------------------- */

/* In the child. */
static int be_worker(struct supervisor *s, const struct slot *slot, pid_t parent)
{
    /* SIGTERM, as from the parent: what runs is answered still. */
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent)
        return 1; /* it died before that took effect */
    return s->worker->run(s->options, s->counts, (unsigned)(slot - s->slots));
}

static void start(struct supervisor *s, struct slot *slot)
{
    pid_t parent = getpid();
    unsigned index = (unsigned)(slot - s->slots);
    counts_starting(s->counts, index);
    pid_t pid = fork();
    if (pid == 0)
        exit(be_worker(s, slot, parent));
    uint64_t now = clock_ms();
    if (pid < 0) {
        counts_not_started(s->counts, index);
        log_event("worker-not-started", "text=\"%s\"", strerror(errno));
        *slot = (struct slot){
            .kind = SLOT_PAUSED, .start_ms = now + PAUSE_MS_MAX, .pause_ms = PAUSE_MS_MAX};
        return;
    }
    slot->kind = SLOT_RUNNING;
    slot->pid = pid;
    slot->start_ms = now;
    slot->in_vain = 0;
}

static void log_end(const struct slot *slot, int status)
{
    if (WIFSIGNALED(status))
        log_event("worker-died", "worker=%d signal=%d", (int)slot->pid, WTERMSIG(status));
    else
        log_event("worker-ended", "worker=%d status=%d", (int)slot->pid, WEXITSTATUS(status));
}

/* What became of a slot whose process has ended. */
static void ended(struct supervisor *s, struct slot *slot, int status)
{
    uint64_t now = clock_ms();
    log_end(slot, status);
    if (s->stopping) {
        slot->kind = SLOT_DONE;
        return;
    }
    bool young = now - slot->start_ms < YOUNG_MS;
    unsigned pause_ms = young ? slot->pause_ms : 0;
    slot->pause_ms = pause_ms < PAUSE_MS_MIN ? PAUSE_MS_MIN : 2 * pause_ms;
    if (slot->pause_ms > PAUSE_MS_MAX)
        slot->pause_ms = PAUSE_MS_MAX;
    slot->kind = SLOT_PAUSED;
    slot->start_ms = now + pause_ms;
}

static bool reap(struct supervisor *s)
{
    bool any = false;
    int status;
    pid_t pid;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
        for (unsigned i = 0; i < s->count; i++)
            if (s->slots[i].kind == SLOT_RUNNING && s->slots[i].pid == pid) {
                ended(s, &s->slots[i], status);
                any = true;
            }
    return any;
}

static void signal_workers(const struct supervisor *s, int signal)
{
    for (unsigned i = 0; i < s->count; i++)
        if (s->slots[i].kind == SLOT_RUNNING)
            kill(s->slots[i].pid, signal);
}

static void begin_stop(struct supervisor *s, int signal)
{
    if (s->stopping)
        return;
    log_event("stopping", "signal=%d workers=%u", signal, s->count);
    notify_manager("STOPPING=1");
    s->stopping = true;
    s->kill_ms = clock_ms() + s->options->deadline_ms + 1000 + KILL_AFTER_MS;
    for (unsigned i = 0; i < s->count; i++)
        if (s->slots[i].kind == SLOT_PAUSED)
            s->slots[i].kind = SLOT_DONE;
    signal_workers(s, SIGTERM);
}

static void reload(const struct supervisor *s)
{
    bool refused = s->worker->reload() != 0;
    counts_tokens_refused(s->counts, refused);
    if (!refused)
        signal_workers(s, SIGHUP);
}

static bool all_done(const struct supervisor *s)
{
    for (unsigned i = 0; i < s->count; i++)
        if (s->slots[i].kind != SLOT_DONE)
            return false;
    return true;
}

/* --- signals ---------------------------------------------------------------------------------- */

void supervisor_signals(sigset_t *ret_signals)
{
    sigemptyset(ret_signals);
    for (int number = 1; number < SIGNALS_MAX; number++)
        if (!signal_is_left_alone(number) || number == SIGCHLD)
            sigaddset(ret_signals, number);
}

void supervisor_ignored(int signal)
{
    log_event("signal-ignored", "number=%d text=\"%s is ignored; TERM stops it\"", signal,
              strsignal(signal));
}

static void take_signal(struct supervisor *s, int signal)
{
    switch (signal) {
    case -1: /* it was time for something, or a signal that is not ours was handled */
    case SIGCHLD:
        return;
    case SIGTERM:
    case SIGINT:
    case SIGQUIT:
        begin_stop(s, signal);
        return;
    case SIGHUP:
        if (!s->stopping)
            reload(s);
        return;
    default:
        supervisor_ignored(signal);
    }
}

/* --- the parent's loop ------------------------------------------------------------------------ */

/* Says that we live, and ends workers whose loops stand still. */
static void look(struct supervisor *s)
{
    if (s->look_every_ms == 0 || clock_ms() < s->look_ms)
        return;
    s->look_ms = clock_ms() + s->look_every_ms;
    notify_alive();
    for (unsigned i = 0; i < s->count; i++) {
        struct slot *slot = &s->slots[i];
        uint64_t beats = counts_beats(s->counts, i);
        slot->in_vain = slot->beats == beats ? slot->in_vain + 1 : 0;
        slot->beats = beats;
        if (slot->kind != SLOT_RUNNING || slot->in_vain < LOOKS_IN_VAIN_MAX)
            continue;
        log_event("worker-stuck", "worker=%d text=\"its loop does not respond: killed\"",
                  (int)slot->pid);
        kill(slot->pid, SIGKILL);
        slot->in_vain = 0;
    }
}

/* When something is due without a signal; UINT64_MAX when nothing is. */
static uint64_t due_ms(const struct supervisor *s)
{
    uint64_t due = s->stopping ? s->kill_ms : UINT64_MAX;
    if (s->look_every_ms != 0 && s->look_ms < due)
        due = s->look_ms;
    for (unsigned i = 0; i < s->count; i++)
        if (s->slots[i].kind == SLOT_PAUSED && s->slots[i].start_ms < due)
            due = s->slots[i].start_ms;
    return due;
}

static int wait_signal(const struct supervisor *s)
{
    uint64_t due = due_ms(s), now = clock_ms(), wait_ms = due > now ? due - now : 0;
    if (due == UINT64_MAX)
        return sigwaitinfo(&s->signals, nullptr);
    struct timespec timeout = {.tv_sec = (time_t)(wait_ms / 1000),
                               .tv_nsec = (long)(wait_ms % 1000 * 1000000)};
    return sigtimedwait(&s->signals, nullptr, &timeout);
}

static int supervise(struct supervisor *s)
{
    bool changed = true;
    s->look_every_ms = notify_alive_every_ms();
    while (!all_done(s)) {
        for (struct slot *slot = s->slots; slot < s->slots + s->count; slot++) {
            if (slot->kind == SLOT_PAUSED && slot->start_ms <= clock_ms()) {
                start(s, slot);
                changed = true;
            }
        }
        if (changed)
            (void)!tell_pids(s); /* said already; service goes before it */
        if (changed && !s->stopping)
            notify_manager("READY=1\nSTATUS=%u workers", s->count);
        look(s);
        take_signal(s, wait_signal(s));
        changed = reap(s);
        if (s->stopping && clock_ms() >= s->kill_ms) {
            log_event("workers-killed", "text=\"they did not stop in time\"");
            signal_workers(s, SIGKILL);
            s->kill_ms = clock_ms() + KILL_AFTER_MS;
        }
    }
    remove_pid_file(s->options);
    log_event("stopped", "status=0");
    return 0;
}

/* This process is the only worker. */
static int run_alone(struct supervisor *s)
{
    s->count = 1;
    s->slots[0] = (struct slot){.kind = SLOT_RUNNING, .pid = getpid()};
    if (tell_pids(s) != 0)
        return 1;
    counts_starting(s->counts, 0);
    int status = s->worker->run(s->options, s->counts, 0);
    remove_pid_file(s->options);
    return status;
}

int supervisor_run(const struct options *options, const struct supervised *worker)
{
    struct counts *counts;
    int error = counts_new(options->workers > 0 ? options->workers : 1, &counts);
    if (error != 0) {
        log_event("start-failed", "text=\"%s\"", strerror(-error));
        return 1;
    }
    struct supervisor s = {
        .options = options, .worker = worker, .counts = counts, .count = options->workers};
    supervisor_signals(&s.signals);
    sigprocmask(SIG_BLOCK, &s.signals, nullptr);
    if (options->workers == 0)
        return run_alone(&s);
    assert(s.count <= OPTIONS_WORKERS_MAX);
    for (unsigned i = 0; i < s.count; i++)
        s.slots[i] = (struct slot){.kind = SLOT_PAUSED};
    if (tell_pids(&s) != 0)
        return 1; /* a pid file that cannot be written is a mistake of whoever starts us */
    return supervise(&s);
}
