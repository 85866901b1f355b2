#include "app/ctl/progress.h"

#include "raft/sys/clock.h"

#include <stdio.h>
#include <unistd.h>

#define INTERVAL_MS 500u

static void show(const struct progress *progress, const char *end)
{
    fprintf(stderr, "\r%s: %.1f MiB%s", progress->label, (double)progress->bytes / (1 << 20), end);
}

struct progress progress_begin(const char *label)
{
    uint64_t due_ms = isatty(STDERR_FILENO) ? clock_ms() + INTERVAL_MS : UINT64_MAX;
    return (struct progress){.label = label, .due_ms = due_ms};
}

void progress_add(struct progress *progress, uint64_t bytes)
{
    progress->bytes += bytes;
    if (clock_ms() < progress->due_ms)
        return;
    progress->due_ms = clock_ms() + INTERVAL_MS;
    progress->is_shown = true;
    show(progress, "");
}

void progress_end(const struct progress *progress)
{
    if (progress->is_shown)
        show(progress, "\n");
}
