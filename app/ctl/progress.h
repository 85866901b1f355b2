/* One line on stderr that counts the bytes of slow work. It appears only at a terminal. */
#ifndef ROLLCALL_CTL_PROGRESS_H
#define ROLLCALL_CTL_PROGRESS_H

#include <stdint.h>

struct progress {
    const char *label;
    uint64_t bytes;
    uint64_t due_ms; /* when the line is next written */
    bool is_shown;
};

struct progress progress_begin(const char *label);
void progress_add(struct progress *progress, uint64_t bytes);
/* Ends the line, so that other messages can follow. */
void progress_end(const struct progress *progress);

#endif
