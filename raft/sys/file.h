/* Small files, which are read or written with one call. Errors are -errno. */
#ifndef ROLLCALL_SYS_FILE_H
#define ROLLCALL_SYS_FILE_H

#include "raft/base/bytes.h"

#include <sys/types.h>

/* Reads the file, or its first `size` bytes, and returns the length. It adds no NUL. */
[[nodiscard]] ssize_t file_read(const char *path, void *at, size_t size);
/* Like file_read, for a file in an open directory. A symbolic link is an error. */
[[nodiscard]] ssize_t file_read_at(int directory, const char *name, void *at, size_t size);

/* Writes all of `bytes` to a blocking descriptor. */
[[nodiscard]] int file_write(int file, struct bytes bytes);
/* Durably replaces a file, with mode 0600. A crash leaves the old file or the new one. */
[[nodiscard]] int file_replace_at(int directory, const char *name, struct bytes bytes);

#endif
