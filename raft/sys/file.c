#include "raft/sys/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* Reads up to `size` bytes and closes `file`. If `file` is -1, returns the -errno of open(). */
static ssize_t read_and_close(int file, uint8_t *at, size_t size)
{
    if (file < 0)
        return -errno;
    size_t len = 0;
    ssize_t got = 0;
    while (len < size && (got = read(file, at + len, size - len)) > 0)
        len += (size_t)got;
    ssize_t result = got < 0 ? -errno : (ssize_t)len;
    close(file);
    return result;
}

ssize_t file_read(const char *path, void *at, size_t size)
{
    return read_and_close(open(path, O_RDONLY | O_CLOEXEC), at, size);
}

ssize_t file_read_at(int directory, const char *name, void *at, size_t size)
{
    return read_and_close(openat(directory, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC), at, size);
}

int file_write(int file, struct bytes bytes)
{
    while (bytes.len > 0) {
        ssize_t put = TEMP_FAILURE_RETRY(write(file, bytes.at, bytes.len));
        if (put < 0)
            return -errno;
        bytes = bytes_of(bytes.at + put, bytes.len - (size_t)put);
    }
    return 0;
}

int file_replace_at(int directory, const char *name, struct bytes bytes)
{
    char next[NAME_MAX + 8];
    snprintf(next, sizeof(next), "%s.tmp", name);
    int file = openat(directory, next, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (file < 0)
        return -errno;
    int result = file_write(file, bytes);
    if (result == 0 && (fsync(file) != 0 || renameat(directory, next, directory, name) != 0 ||
                        fsync(directory) != 0))
        result = -errno;
    close(file);
    return result;
}
