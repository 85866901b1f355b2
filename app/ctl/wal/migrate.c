/*
 * wal migrate OLD NEW: copies the log of release f6ed74a into a new directory, in today's format.
 * `deploy/node migrate` calls it, and then swaps the directories. OLD is only read.
 *
 * Term, vote, and every entry with its index and term are kept, committed or not. So each node is
 * converted alone, and Raft settles the logs' tails as after any restart. The node reads the old
 * snapshot in Redis as it is. The old log has no list of nodes, so the next leader appends one
 * (see FOUNDING in raft/core/raft.h). The cluster's id is a hash of its name, so that every node
 * computes the same id.
 */
#include "app/ctl/ctl.h"

#include "raft/base/siphash.h"
#include "app/ctl/wal/log.h"
#include "raft/legacy/legacy.h"
#include "raft/sys/log.h"
#include "raft/wal/disk_posix.h"
#include "raft/wal/hard_state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <unistd.h>

struct migration {
    const char *from, *to;
    int directory;
    struct legacy_log old;
    struct disk_posix disk;
    struct runner runner;
    struct wal *wal; /* nullptr before the first record */
    raft_index start;
    uint8_t bytes[WAL_SEGMENT_BYTES];
};

/* Logs the error and exits. No cleanup is needed: the old log is unchanged, and the incomplete new
 * log is never used. */
[[noreturn]] static void refuse(const struct migration *migration, const char *what, int error)
{
    log_event("migrate_refused", "dir=%s text=\"%s: %s; the log was not changed\"", migration->from,
              what,
              error != -EBADMSG
                  ? strerror(-error)
                  : "it is damaged, or not from release f6ed74a. Start that release once, which "
                    "repairs what it can. Or migrate the other nodes, and if they are a majority "
                    "and serve, start this node on an empty folder");
    exit(error == -EBADMSG ? CTL_DAMAGED : CTL_FAILED);
}

static void on_failed(void *context, const char *what, int error)
{
    refuse(context, what, error);
}

static void create_log(struct migration *migration)
{
    const struct legacy_log *old = &migration->old;
    struct wal_options options = ctl_log_options(&migration->runner, &migration->disk.disk);
    struct wal_recovered recovered;
    options.node = old->node;
    options.cluster = old->cluster;
    options.on_failed = on_failed;
    options.context = migration;
    int result = getentropy(&options.generation, sizeof(options.generation)) == 0 ? 0 : -errno;
    if (result == 0)
        result = disk_posix_open(&migration->disk, migration->to);
    if (result == 0 && faccessat(migration->disk.directory, HARD_STATE_FILE, F_OK, 0) == 0)
        result = -EEXIST;
    if (result == 0)
        result = wal_open(&options, &migration->wal, &recovered);
    if (result != 0)
        refuse(migration, migration->to, result);
    struct record_identity identity = wal_identity(migration->wal);
    struct bytes name = bytes_of_text(old->cluster);
    identity.cluster.high = siphash((struct siphash_key){.low = 1}, name);
    identity.cluster.low = siphash((struct siphash_key){.low = 2}, name) | 1u;
    wal_identify(migration->wal, &identity);
    wal_hard_state(migration->wal, &old->hard);
}

static int copy_record(void *context, const struct record *record)
{
    struct migration *migration = context;
    const struct legacy_log *old = &migration->old;
    if (migration->wal == nullptr)
        create_log(migration);
    struct wal *wal = migration->wal;
    if (wal_room(wal) < wal_entry_bytes(record->length))
        wal_flush(wal, true);
    if (wal_room(wal) < wal_entry_bytes(record->length))
        refuse(migration, migration->to, -ENOSPC);
    if (record->type == RECORD_ENTRY) {
        wal_append(wal, record->index, record->term, record->kind, record->payload);
    } else if (record->type == RECORD_TRUNCATE && index_less(migration->start, record->index)) {
        wal_truncate(wal, record->index, record->term);
    } else {
        /* The record is a reset, or a truncation to before the first copied entry, whose segment
         * has been deleted. In both cases the new log restarts empty after `old->last`. */
        migration->start = old->last;
        wal_reset(wal, old->last, old->last_term);
    }
    return 0;
}

static struct bytes read_file(struct migration *migration, const char *name)
{
    int file = openat(migration->directory, name, O_RDONLY | O_CLOEXEC);
    ssize_t len = file < 0 ? -1 : read(file, migration->bytes, sizeof(migration->bytes));
    if (len < 0)
        refuse(migration, name, -errno);
    close(file);
    return bytes_of(migration->bytes, (size_t)len);
}

static int is_segment(const struct dirent *entry)
{
    return strspn(entry->d_name, "0123456789abcdef") == 16 &&
           strcmp(entry->d_name + 16, ".wal") == 0;
}

enum ctl_exit ctl_wal_migrate(const struct ctl_arguments *arguments)
{
    static struct migration migration;
    struct legacy_log *old = &migration.old;
    struct dirent **segments;
    migration.from = arguments->word[0];
    migration.to = arguments->word[1];
    migration.directory = open(migration.from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int count = scandir(migration.from, &segments, is_segment, alphasort);
    if (count < 0)
        refuse(&migration, "the directory", -errno);
    int lock = openat(migration.directory, "lock", O_RDONLY | O_CLOEXEC);
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0)
        refuse(&migration, "a node runs on this log, so stop it first", -EBUSY);
    if (legacy_log_begin(old, read_file(&migration, HARD_STATE_FILE)) != 0)
        refuse(&migration, HARD_STATE_FILE, -EBADMSG);
    for (int i = 0; i < count; i++) {
        const char *name = segments[i]->d_name;
        if (legacy_log_segment(old, strtoull(name, nullptr, 16), read_file(&migration, name),
                               copy_record, &migration) != 0)
            refuse(&migration, name, -EBADMSG);
        free(segments[i]);
    }
    free((void *)segments);
    if (!legacy_log_is_whole(old) || migration.wal == nullptr)
        refuse(&migration, "the newest segment", -EBADMSG);
    wal_flush(migration.wal, true);
    wal_close(migration.wal);
    log_event("migrated", "dir=%s cluster=%s node=%" PRIu64 " term=%" PRIu64 " last_index=%" PRIu64,
              migration.from, old->cluster, old->node, old->hard.term.n, old->last.n);
    return CTL_DONE;
}
