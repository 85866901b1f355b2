#include "app/ctl/target.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

static int open_parent(const char *path, const char **ret_name)
{
    char parent[TARGET_PATH_BYTES];
    *ret_name = basename(path);
    if (snprintf(parent, sizeof(parent), "%.*s.", (int)(*ret_name - path), path) >=
            (int)sizeof(parent) ||
        strlen(*ret_name) >= TARGET_PATH_BYTES)
        return -ENAMETOOLONG;
    if (**ret_name == '\0')
        return -EISDIR;
    int directory = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return directory >= 0 ? directory : -errno;
}

static int open_standard_output(struct target *target)
{
    if (isatty(STDOUT_FILENO))
        return -ENOTTY;
    *target = (struct target){.directory = -1, .file = dup(STDOUT_FILENO)};
    return target->file >= 0 ? 0 : -errno;
}

/* What stands there already may be replaced: a regular file, or nothing. */
static int judge_old(int directory, const char *name)
{
    struct stat stat;
    if (fstatat(directory, name, &stat, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT ? 0 : -errno;
    if (S_ISDIR(stat.st_mode))
        return -EISDIR;
    return S_ISREG(stat.st_mode) ? 0 : -EMLINK;
}

int target_open(struct target *target, const char *path)
{
    const char *name;
    uint64_t random;
    if (strcmp(path, "-") == 0)
        return open_standard_output(target);
    if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random))
        return -errno;
    int directory = open_parent(path, &name);
    if (directory < 0)
        return directory;
    *target = (struct target){.directory = directory, .file = -1};
    snprintf(target->name, sizeof(target->name), "%s", name);
    snprintf(target->temporary, sizeof(target->temporary), ".%s.%016" PRIx64, name, random);
    int result = judge_old(directory, name);
    if (result == 0)
        target->file = openat(directory, target->temporary,
                              O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (result == 0 && target->file < 0)
        result = -errno;
    if (result != 0)
        close(directory);
    return result;
}

const char *target_text(int error)
{
    switch (error) {
    case -EMLINK:
        return "FILE is a link, a device or a pipe; only a regular file can be replaced; - is "
               "standard output";
    case -ENOTTY:
        return "standard output is a terminal: redirect it to a file or a pipe";
    default:
        return strerror(-error);
    }
}

int target_write(void *context, struct bytes bytes)
{
    struct target *target = context;
    while (target->error == 0 && bytes.len > 0) {
        ssize_t put = TEMP_FAILURE_RETRY(write(target->file, bytes.at, bytes.len));
        if (put < 0)
            return target->error = -errno;
        bytes = bytes_of(bytes.at + put, bytes.len - (size_t)put);
        target->bytes += (uint64_t)put;
    }
    return target->error;
}

int target_finish(struct target *target, int result)
{
    bool is_output = target->directory < 0;
    result = result != 0 ? result : target->error;
    if (result == 0 && fsync(target->file) != 0) /* A pipe cannot be synced. */
        result = is_output && (errno == EINVAL || errno == EROFS) ? 0 : -errno;
    close(target->file);
    if (is_output)
        return result;
    if (result == 0)
        result = judge_old(target->directory, target->name);
    if (result == 0 &&
        (renameat(target->directory, target->temporary, target->directory, target->name) != 0 ||
         fsync(target->directory) != 0))
        result = -errno;
    if (result != 0)
        (void)unlinkat(target->directory, target->temporary, 0);
    close(target->directory);
    return result;
}

int target_put(const char *path, struct bytes bytes, mode_t mode, const char *group)
{
    struct target target = {.file = -1, .directory = -1};
    int result = target_open(&target, path);
    if (result != 0)
        return result;
    const struct group *owner = group != nullptr && geteuid() == 0 ? getgrnam(group) : nullptr;
    if ((owner != nullptr && fchown(target.file, 0, owner->gr_gid) != 0) ||
        fchmod(target.file, mode) != 0)
        return target_finish(&target, -errno);
    return target_finish(&target, target_write(&target, bytes));
}
