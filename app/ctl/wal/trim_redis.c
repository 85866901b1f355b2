/*
 * trim-redis DIR: cuts the torn end (aof.h) off the append-only file of a stopped Redis.
 *
 * Only the manifest's last incremental file can be torn, because Redis syncs a file before it
 * begins the next one. The copy is durable before the cut, so an interrupted run can be repeated.
 */
#include "app/ctl/ctl.h"

#include "app/ctl/wal/aof.h"
#include "raft/sys/file.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define MANIFEST "appendonlydir/appendonly.aof.manifest"
/* Each copy replaces the one before it. An erasure removes it (raft/node/boot/boot.c). */
#define COPY "torn.aof"
/* The Raft log needs the same disk. A file above this fraction of the free space is not copied
 * whole, but only from the cut on. */
#define FREE_SPACE_DIVISOR 4u

struct trim {
    const char *dir;
    char path[PATH_MAX];
    int folder, file;
};

static enum ctl_exit fail(const char *path, const char *step, int error)
{
    log_event("redis_trim_failed", "file=%s text=\"cannot %s: %s\"", path, step, strerror(error));
    return CTL_FAILED;
}

/* Sets `path` to the file that Redis appends to. Returns -ENOENT if there is none yet. */
static int find_file(struct trim *trim)
{
    char line[1024], name[NAME_MAX + 1], type;
    snprintf(trim->path, sizeof(trim->path), "%s/" MANIFEST, trim->dir);
    FILE *manifest = fopen(trim->path, "re");
    if (manifest == nullptr)
        return -errno;
    int result = -ENOENT;
    while (fgets(line, sizeof(line), manifest) != nullptr) {
        if (sscanf(line, "file %255[^/ ] seq %*s type %c", name, &type) == 2 && type == 'i') {
            snprintf(trim->path, sizeof(trim->path), "%s/appendonlydir/%s", trim->dir, name);
            result = 0;
        }
    }
    if (ferror(manifest) != 0)
        result = -EIO;
    fclose(manifest);
    return result;
}

static bool is_server_of(const char *process, const struct stat *folder)
{
    char path[64], name[32] = "";
    struct stat cwd;
    snprintf(path, sizeof(path), "%s/comm", process);
    if (file_read(path, name, sizeof(name) - 1) < 0 ||
        (strcmp(name, "redis-server\n") != 0 && strcmp(name, "valkey-server\n") != 0))
        return false;
    snprintf(path, sizeof(path), "%s/cwd", process);
    return stat(path, &cwd) == 0 && cwd.st_dev == folder->st_dev && cwd.st_ino == folder->st_ino;
}

/* A Redis that is still loading has not opened the file, but already works in the folder. */
static bool has_server(const struct trim *trim)
{
    struct stat folder;
    glob_t processes;
    bool found = false;
    if (fstat(trim->folder, &folder) != 0 || glob("/proc/[0-9]*", 0, nullptr, &processes) != 0)
        return false;
    for (size_t i = 0; i < processes.gl_pathc && !found; i++)
        found = is_server_of(processes.gl_pathv[i], &folder);
    globfree(&processes);
    return found;
}

/*
 * /proc does not show a Redis in another container. But the kernel refuses a lease while another
 * process has the file open, and delays a later open until this process is done. NFS refuses leases
 * for other reasons too, so its answer does not count.
 */
static bool is_lease_refused(int file, const struct statfs *disk)
{
    (void)signal(SIGIO, SIG_IGN);
    return fcntl(file, F_SETLEASE, F_WRLCK) != 0 && errno == EAGAIN &&
           disk->f_type != NFS_SUPER_MAGIC;
}

static enum ctl_exit cut(const struct trim *trim, struct bytes content, size_t offset,
                         uint64_t free_bytes)
{
    size_t from = content.len <= free_bytes / FREE_SPACE_DIVISOR ? 0 : offset;
    int result = file_replace_at(trim->folder, COPY, bytes_from(content, from));
    if (result != 0) {
        (void)unlinkat(trim->folder, COPY ".tmp", 0);
        return fail(trim->path, "copy the torn end, so it was not cut", -result);
    }
    if (ftruncate(trim->file, (off_t)offset) != 0 || fsync(trim->file) != 0)
        return fail(trim->path, "cut the torn end", errno);
    char copy[PATH_MAX];
    snprintf(copy, sizeof(copy), "%s/" COPY, trim->dir);
    log_event("redis_file_cut",
              "file=%s offset=%zu cut_bytes=%zu copy=%s copied_from=%zu text=\"the end of Redis' "
              "file was torn, as after a power loss, and is cut off\"",
              trim->path, offset, content.len - offset, copy, from);
    return CTL_DONE;
}

static enum ctl_exit refuse_damage(const struct trim *trim, size_t offset)
{
    log_event("redis_file_damaged",
              "file=%s offset=%zu text=\"valid commands follow the damage, so nothing was cut, and "
              "Redis cannot start: see docs/operate/repair.md#redis-file-is-damaged\"",
              trim->path, offset);
    return CTL_DAMAGED;
}

static enum ctl_exit trim_file(const struct trim *trim)
{
    struct statfs disk;
    struct stat status;
    if (fstatfs(trim->file, &disk) != 0)
        return fail(trim->path, "read it", errno);
    if (is_lease_refused(trim->file, &disk) || has_server(trim))
        return fail(trim->path, "check it until the Redis or other program that uses it is stopped",
                    EBUSY);
    if (fstat(trim->file, &status) != 0)
        return fail(trim->path, "read it", errno);
    size_t len = (size_t)status.st_size;
    if (len == 0)
        return CTL_DONE;
    void *at = mmap(nullptr, len, PROT_READ, MAP_PRIVATE, trim->file, 0);
    if (at == MAP_FAILED)
        return fail(trim->path, "read it", errno);

    struct bytes content = bytes_of(at, len);
    struct aof_scan scan = aof_scan(content);
    enum ctl_exit code = CTL_DONE;
    if (scan.state == AOF_TORN)
        code = cut(trim, content, scan.good_bytes, disk.f_bavail * (uint64_t)disk.f_bsize);
    else if (scan.state == AOF_DAMAGED)
        code = refuse_damage(trim, scan.good_bytes);
    munmap(at, len);
    return code;
}

static enum ctl_exit trim_folder(struct trim *trim)
{
    int result = find_file(trim);
    if (result == -ENOENT) {
        log_event("redis_file_absent", "dir=%s text=\"there is no append-only file to check\"",
                  trim->dir);
        return CTL_DONE;
    }
    if (result != 0)
        return fail(trim->dir, "read " MANIFEST, -result);
    trim->file = open(trim->path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    if (trim->file < 0)
        return fail(trim->path, "open it", errno);
    enum ctl_exit code = trim_file(trim);
    close(trim->file);
    return code;
}

enum ctl_exit ctl_trim_redis(const struct ctl_arguments *arguments)
{
    struct trim trim = {.dir = arguments->path};
    trim.folder = open(trim.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (trim.folder < 0)
        return fail(trim.dir, "open Redis' folder", errno);
    enum ctl_exit code = trim_folder(&trim);
    close(trim.folder);
    return code;
}
