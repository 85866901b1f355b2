/*
 * A file that is written: under a name of its own, `.FILE.` and random digits, until all of it is
 * there and durable. So FILE is whole, or what it was before, or not there, whatever happens; an
 * older FILE is replaced. What is no regular file is not: a link, a device, a pipe. `-` is standard
 * output, as long as that is no terminal.
 */
#ifndef ROLLCALL_CTL_TARGET_H
#define ROLLCALL_CTL_TARGET_H

#include "raft/base/bytes.h"

#include <sys/types.h>

#define TARGET_PATH_BYTES 4096u

struct target {
    int directory, file; /* descriptors; no directory: standard output */
    uint64_t bytes;
    int error; /* of the first write that failed */
    char name[TARGET_PATH_BYTES], temporary[TARGET_PATH_BYTES + 24]; /* in the directory */
};

/* −errno; target_text says it in words. */
[[nodiscard]] int target_open(struct target *target, const char *path);
const char *target_text(int error);
/* A backup_write; the context is the target. After an error, it writes no more and returns that. */
int target_write(void *context, struct bytes bytes);
/* Closes the file. If `result` is 0 and no write failed, it becomes durable under its name;
 * otherwise nothing is left behind. Returns the first error. */
[[nodiscard]] int target_finish(struct target *target, int result);

/* All at once: a file of these bytes, and who may read it. Root gives it to `group`, if there is
 * one of this name; nullptr: to its own. −errno. */
[[nodiscard]] int target_put(const char *path, struct bytes bytes, mode_t mode, const char *group);

#endif
