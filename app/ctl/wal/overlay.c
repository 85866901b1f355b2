#include "app/ctl/wal/overlay.h"

#include "raft/sys/file.h"
#include "raft/sys/log.h"
#include "raft/wal/hard_state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define PIECE_BYTES  4096u
#define NEWEST_FIRST 3u /* segments that a node may be writing to, and a few more */

/* A file, by whatever name. Its number on the disk is its place among them. */
struct overlay_file {
    char name[NAME_MAX + 1]; /* empty: removed */
    int fd;                  /* of what is on the disk; open while `opens` is not 0 */
    uint32_t opens;
    bool copied; /* what counts is in memory: */
    uint8_t *bytes;
    uint64_t size;
};

struct overlay {
    struct disk disk;
    int directory;
    size_t count;
    struct overlay_file *file;
};

static struct overlay *overlay_of(struct disk *disk)
{
    return CONTAINER_OF(disk, struct overlay, disk);
}

static struct overlay_file *file_of(struct disk *disk, int number)
{
    struct overlay *overlay = overlay_of(disk);
    assert(number >= 0 && (size_t)number < overlay->count);
    return &overlay->file[number];
}

/* -1: there is none. */
static int find(const struct overlay *overlay, const char *name)
{
    for (size_t i = 0; i < overlay->count; i++) {
        if (strcmp(overlay->file[i].name, name) == 0)
            return (int)i;
    }
    return -1;
}

static int add(struct overlay *overlay, const char *name)
{
    struct overlay_file *larger =
        reallocarray(overlay->file, overlay->count + 1, sizeof(*overlay->file));
    if (larger == nullptr)
        return -ENOMEM;
    overlay->file = larger;
    larger[overlay->count] = (struct overlay_file){.fd = -1};
    snprintf(larger[overlay->count].name, sizeof(larger->name), "%s", name);
    return (int)overlay->count++;
}

/* --- disk_ops --------------------------------------------------------------------------------- */

static int open_file(struct disk *disk, const char *name, bool create, int *ret_file)
{
    struct overlay *overlay = overlay_of(disk);
    int number = find(overlay, name);
    if (number < 0 && !create)
        return -ENOENT;
    if (number < 0) {
        number = add(overlay, name);
        if (number < 0)
            return number;
        overlay->file[number].copied = true;
    }
    struct overlay_file *file = &overlay->file[number];
    if (!file->copied && file->opens == 0) {
        file->fd = openat(overlay->directory, name, O_RDONLY | O_CLOEXEC);
        if (file->fd < 0)
            return -errno;
    }
    file->opens++;
    *ret_file = number;
    return 0;
}

static int close_file(struct disk *disk, int number)
{
    struct overlay_file *file = file_of(disk, number);
    assert(file->opens > 0);
    file->opens--;
    if (file->opens == 0 && file->fd >= 0) {
        close(file->fd);
        file->fd = -1;
    }
    return 0;
}

static void go_direct(struct disk *disk, int number)
{
    (void)disk, (void)number;
}

static int size_of(struct disk *disk, int number, uint64_t *ret_size)
{
    const struct overlay_file *file = file_of(disk, number);
    struct stat about;
    if (!file->copied && fstat(file->fd, &about) != 0)
        return -errno;
    *ret_size = file->copied ? file->size : (uint64_t)about.st_size;
    return 0;
}

static int read_on_disk(const struct overlay_file *file, uint64_t offset, uint8_t *at, size_t len)
{
    while (len > 0) {
        ssize_t got = pread(file->fd, at, len, (off_t)offset);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            return got < 0 ? -errno : -ENODATA;
        at += got;
        offset += (uint64_t)got;
        len -= (size_t)got;
    }
    return 0;
}

static int read_file(struct disk *disk, int number, uint64_t offset, void *ret_bytes, size_t len)
{
    const struct overlay_file *file = file_of(disk, number);
    if (!file->copied)
        return read_on_disk(file, offset, ret_bytes, len);
    if (offset > file->size || len > file->size - offset)
        return -ENODATA;
    if (len > 0)
        memcpy(ret_bytes, file->bytes + offset, len);
    return 0;
}

/*
 * From its end to its beginning: a node that runs appends, so what speaks of what came before it is
 * read before that.
 */
static int read_backwards(const struct overlay_file *file, uint8_t *at, size_t size)
{
    int result = 0;
    for (size_t end = size; result == 0 && end > 0;) {
        size_t from = end > PIECE_BYTES ? (end - 1) / PIECE_BYTES * PIECE_BYTES : 0;
        result = read_on_disk(file, from, at + from, end - from);
        end = from;
    }
    return result;
}

/* Makes room in memory, zeros where nothing was. */
static int grow(struct overlay_file *file, uint64_t size)
{
    if (size <= file->size)
        return 0;
    uint8_t *larger = size <= SIZE_MAX ? realloc(file->bytes, (size_t)size) : nullptr;
    if (larger == nullptr)
        return -ENOMEM;
    memset(larger + file->size, 0, (size_t)(size - file->size));
    file->bytes = larger;
    file->size = size;
    return 0;
}

static int copy(struct disk *disk, int number)
{
    struct overlay_file *file = file_of(disk, number);
    uint64_t size = 0;
    if (file->copied)
        return 0;
    int result = size_of(disk, number, &size);
    if (result == 0)
        result = grow(file, size);
    if (result == 0)
        result = read_backwards(file, file->bytes, (size_t)size);
    file->copied = result == 0;
    return result;
}

static int write_file(struct disk *disk, int number, uint64_t offset, const void *bytes, size_t len)
{
    struct overlay_file *file = file_of(disk, number);
    int result = copy(disk, number);
    if (result == 0)
        result = grow(file, offset + len);
    if (result == 0 && len > 0)
        memcpy(file->bytes + offset, bytes, len);
    return result;
}

static int sync_file(struct disk *disk, int number)
{
    (void)disk, (void)number;
    return 0;
}

static int remove_name(struct disk *disk, const char *name)
{
    struct overlay *overlay = overlay_of(disk);
    int number = find(overlay, name);
    if (number < 0)
        return -ENOENT;
    overlay->file[number].name[0] = '\0';
    return 0;
}

/* What is open under its old name is in memory: only what was made here is renamed. */
static int rename_file(struct disk *disk, const char *from, const char *to)
{
    struct overlay *overlay = overlay_of(disk);
    int number = find(overlay, from);
    if (number < 0)
        return -ENOENT;
    assert(overlay->file[number].copied);
    (void)remove_name(disk, to);
    snprintf(overlay->file[number].name, sizeof(overlay->file->name), "%s", to);
    return 0;
}

static int sync_directory(struct disk *disk)
{
    (void)disk;
    return 0;
}

static int list(struct disk *disk, int (*each)(void *context, const char *name), void *context)
{
    const struct overlay *overlay = overlay_of(disk);
    int result = 0;
    for (size_t i = 0; result == 0 && i < overlay->count; i++) {
        if (overlay->file[i].name[0] != '\0')
            result = each(context, overlay->file[i].name);
    }
    return result;
}

static const struct disk_ops overlay_ops = {
    .open = open_file,
    .close = close_file,
    .go_direct = go_direct,
    .size = size_of,
    .read = read_file,
    .write = write_file,
    .sync = sync_file,
    .rename = rename_file,
    .remove = remove_name,
    .sync_directory = sync_directory,
    .list = list,
};

/* --- open, close ------------------------------------------------------------------------------ */

/* Adds the names in ascending order. */
static int add_names(struct overlay *overlay)
{
    struct dirent **entries;
    int count = scandirat(overlay->directory, ".", &entries, nullptr, alphasort), result = 0;
    if (count < 0)
        return -errno;
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (name[0] != '.' && find(overlay, name) < 0 && add(overlay, name) < 0)
            result = -ENOMEM;
        free(entries[i]);
    }
    free((void *)entries);
    return result;
}

static int keep(struct overlay *overlay, const char *name)
{
    int number = -1, result = open_file(&overlay->disk, name, false, &number);
    if (result != 0)
        return result;
    result = copy(&overlay->disk, number);
    (void)close_file(&overlay->disk, number);
    return result;
}

/*
 * A node may be writing: what speaks of other places is read before them. First the hard state,
 * which names a segment, then the names, then the newest segments, each from its end.
 */
static int read_in_order(struct overlay *overlay)
{
    int result = add(overlay, HARD_STATE_FILE);
    if (result >= 0)
        result = keep(overlay, HARD_STATE_FILE);
    if (result == -ENOENT) {
        overlay->count = 0;
        result = 0;
    }
    if (result == 0)
        result = add_names(overlay);
    for (size_t i = overlay->count, kept = 0; result == 0 && kept < NEWEST_FIRST && i-- > 0;) {
        if (fnmatch("*.wal", overlay->file[i].name, 0) != 0)
            continue;
        kept++;
        result = keep(overlay, overlay->file[i].name);
        if (result == -ENOENT) /* it was the oldest, and has gone since */
            result = 0;
    }
    return result;
}

int overlay_open(const char *path, struct overlay **ret_overlay)
{
    struct overlay *overlay = calloc(1, sizeof(*overlay));
    if (overlay == nullptr)
        return -ENOMEM;
    overlay->disk.ops = &overlay_ops;
    overlay->directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int result = overlay->directory >= 0 ? read_in_order(overlay) : -errno;
    if (result == 0)
        *ret_overlay = overlay;
    else
        overlay_close(overlay);
    return result;
}

struct disk *overlay_disk(struct overlay *overlay)
{
    return &overlay->disk;
}

void overlay_close(struct overlay *overlay)
{
    if (overlay == nullptr)
        return;
    for (size_t i = 0; i < overlay->count; i++) {
        struct overlay_file *file = &overlay->file[i];
        if (file->fd >= 0)
            close(file->fd);
        free(file->bytes);
    }
    if (overlay->directory >= 0)
        close(overlay->directory);
    free(overlay->file);
    free(overlay);
}

/* --- who runs --------------------------------------------------------------------------------- */

static bool is_node(pid_t pid)
{
    char path[64], name[32] = "";
    snprintf(path, sizeof(path), "/proc/%ld/comm", (long)pid);
    return file_read(path, name, sizeof(name) - 1) > 0 && strncmp(name, "rollcall-node", 13) == 0;
}

/*
 * Asked of the kernel's list and not by trying the lock: a node that starts at that moment would
 * find it taken. (File systems in layers tell another device than stat: then the name counts.)
 */
pid_t overlay_warn_if_used(const char *path)
{
    char name[4096], line[256];
    struct stat about;
    int len = snprintf(name, sizeof(name), "%s/lock", path);
    if (len < 0 || (size_t)len >= sizeof(name) || stat(name, &about) != 0)
        return 0;
    FILE *locks = fopen("/proc/locks", "re");
    long holder = 0;
    while (locks != nullptr && holder == 0 && fgets(line, sizeof(line), locks) != nullptr) {
        long pid;
        unsigned major_number, minor_number;
        uint64_t inode;
        if (sscanf(line, "%*s FLOCK %*s %*s %ld %x:%x:%" SCNu64, &pid, &major_number, &minor_number,
                   &inode) != 4 ||
            inode != (uint64_t)about.st_ino)
            continue;
        bool same = major_number == major(about.st_dev) && minor_number == minor(about.st_dev);
        if (same || is_node((pid_t)pid))
            holder = pid;
    }
    if (locks != nullptr)
        fclose(locks);
    if (holder != 0)
        log_event("running", "pid=%ld dir=%s text=\"a node is running on this log: its end moves\"",
                  holder, path);
    return (pid_t)holder;
}
