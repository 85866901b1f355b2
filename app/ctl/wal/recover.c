/*
 * recover FILE: a majority of a cluster is lost for good, and this is the disk of a node that is
 * left. What it holds, snapshot and log, becomes a backup, to be restored into a new cluster.
 *
 * All of the log is taken, whether it is known to be committed or not. An entry that was
 * acknowledged is on a majority, so perhaps on this disk without this node having heard that it was
 * committed: leaving it out would lose it. An entry that was never acknowledged may be in it, too:
 * its client was told that the outcome is unknown. What was acknowledged by the lost majority alone
 * is lost, and nobody can say what it was: so the operator says that this is accepted.
 *
 * Where the log is damaged, and there is nobody to ask, what the snapshot in Redis holds is left:
 * --without-log takes that alone, which is committed, and older.
 *
 * The directory is only read (through an overlay, under its lock), but for one line a recovery in
 * its file "recovered": what was taken, and from where on it was not known to be committed.
 */
#include "app/ctl/ctl.h"

#include "app/ctl/wal/log.h"
#include "app/ctl/wal/stored.h"
#include "app/ctl/target.h"
#include "raft/node/backup.h"
#include "raft/sys/file.h"
#include "raft/sys/log.h"
#include "raft/directory/admin/query.h"
#include "raft/directory/fsm.h"
#include "raft/legacy/legacy.h"
#include "raft/sys/redact.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#define RECOVERED_NAME "recovered"

struct recovery {
    const struct ctl_arguments *arguments;
    int directory, lock; /* descriptors */
    struct ctl_log log;
    struct fsm *fsm;
    raft_term term;                  /* of its last entry */
    struct members members, decoded; /* then; and of an entry, to be validated */
    uint64_t known;                  /* up to here it is the snapshot's, so committed */
    uint64_t commands;               /* taken from the log beyond that */
    bool log_is_behind; /* the snapshot came from another node: of the log nothing is taken */
    char text[700];
};

static int refuse(struct recovery *recovery, int error, const char *text)
{
    if (recovery->text[0] == '\0')
        snprintf(recovery->text, sizeof(recovery->text), "%s", text);
    return error;
}

/* The log of a node that runs moves: the lock says that none does, and keeps it so. */
static int take_lock(struct recovery *recovery)
{
    recovery->directory = open(recovery->arguments->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (recovery->directory < 0)
        return refuse(recovery, -errno, strerror(errno));
    recovery->lock = openat(recovery->directory, "lock", O_RDONLY | O_CLOEXEC);
    if (recovery->lock < 0)
        return refuse(recovery, -errno, "it has no file 'lock': it is not the directory of a log");
    if (flock(recovery->lock, LOCK_EX | LOCK_NB) != 0)
        return refuse(recovery, -errno, "a node runs on this log: stop it first");
    return 0;
}

static int open_log(struct recovery *recovery)
{
    int result =
        ctl_log_open(&recovery->log, recovery->arguments->dir, CTL_LOG_ALONE_WITH_SNAPSHOT);
    if (recovery->arguments->without_log)
        return recovery->log.owned
                   ? 0
                   : refuse(recovery, -EBADMSG, "no segment says which node the log belongs to");
    if (result != 0)
        return refuse(recovery, result,
                      recovery->log.recovered.text[0] != '\0' ? recovery->log.recovered.text
                                                              : strerror(-result));
    if (recovery->log.recovered.fresh)
        return refuse(recovery, -ENODATA, "there is no log in it: nothing to recover");
    return 0;
}

static struct raft_cluster_id cluster_id_of(const struct recovery *recovery)
{
    return recovery->log.wal != nullptr ? wal_identity(recovery->log.wal).cluster
                                        : (struct raft_cluster_id){.high = 0};
}

/* Without Redis, or with an empty one, a log that is whole will do. */
static int load_snapshot(struct recovery *recovery)
{
    const struct redis_server *redis = &recovery->arguments->redis;
    char text[512] = "no --redis was given";
    int result = -ENODATA;
    recovery->fsm = state_fsm(state_new(STATE_ANSWERS_MAX), &legacy_ops);
    if (redis->at != nullptr)
        result =
            stored_load(redis, recovery->log.cluster, cluster_id_of(recovery), recovery->log.node,
                        recovery->fsm, &recovery->term, &recovery->members, text, sizeof(text));
    const struct wal_recovered *recovered = &recovery->log.recovered;
    bool from_first = recovered->start.n == 0 && !recovery->arguments->without_log;
    bool log_does = from_first && recovered->last_damaged.n == 0;
    if (result == 0 || (result == -ENODATA && from_first))
        return 0;
    if (result == -ENODATA && recovery->arguments->without_log)
        snprintf(recovery->text, sizeof(recovery->text), "there is no snapshot: %s", text);
    else if (result == -ENODATA)
        snprintf(recovery->text, sizeof(recovery->text),
                 "the log begins after entry %" PRIu64
                 " and there is no snapshot of the users before that (%s): the users before are "
                 "not here",
                 recovery->log.recovered.start.n, text);
    else
        snprintf(recovery->text, sizeof(recovery->text), "%s (%s)%s", text, redis->at,
                 log_does ? "; the log is complete, so leave out --redis" : "");
    return result;
}

static int apply(void *context, raft_index index, raft_term term, enum raft_entry_kind kind,
                 struct bytes payload)
{
    struct recovery *recovery = context;
    struct users_request request;
    recovery->term = term;
    if ((kind == RAFT_COMMAND && users_request_decode(payload, &request) != 0) ||
        (kind == RAFT_CONFIGURATION && members_decode(payload, &recovery->decoded) != 0)) {
        snprintf(recovery->text, sizeof(recovery->text),
                 "entry %" PRIu64
                 " was written by a newer version of Rollcall: recover with that version",
                 index.n);
        return -EPROTONOSUPPORT;
    }
    if (kind == RAFT_CONFIGURATION)
        recovery->members = recovery->decoded;
    if (kind != RAFT_COMMAND) {
        recovery->fsm->ops->skip(recovery->fsm, index.n,
                                 kind == RAFT_CONFIGURATION ? recovery->members.format : 0);
        return 0;
    }
    (void)state_apply(state_of(recovery->fsm), index.n, &request);
    recovery->commands++;
    return 0;
}

/* The log holds the snapshot's last entry: what follows it in the log follows it. */
static int log_goes_on(struct recovery *recovery, raft_index state, bool *ret_goes_on)
{
    const struct wal_recovered *recovered = &recovery->log.recovered;
    raft_term term = recovered->start_term;
    *ret_goes_on = false;
    if (index_less(state, recovered->start) || index_less(recovered->last, state))
        return 0;
    /* If the snapshot ends with a damaged entry, that entry's header still has the term. */
    struct wal_lost_payload lost;
    bool is_lost = state.n > 0 && index_equal(state, recovered->last_damaged) &&
                   wal_lost_payload(recovery->log.wal, recovered->lost_payloads - 1, &lost);
    int result = 0;
    if (is_lost)
        term = lost.term;
    else if (!index_equal(state, recovered->start))
        result = wal_read(recovery->log.wal, state, state, wal_take_term, &term);
    *ret_goes_on = result == 0 && (state.n == 0 || term_equal(term, recovery->term));
    return result;
}

/*
 * Until a restored node saves a snapshot, Redis holds its provisional state (state.h). Without the
 * log the base is unknown, so the highest possible one is taken.
 */
static void move_to_base(struct recovery *recovery)
{
    bool without_log = recovery->arguments->without_log;
    uint64_t seed = without_log ? UINT64_MAX : cluster_id_of(recovery).high;
    if (without_log || state_base(state_of(recovery->fsm), seed) == recovery->log.recovered.start.n)
        state_move_to_base(state_of(recovery->fsm), seed);
}

static int replay(struct recovery *recovery)
{
    const struct wal_recovered *recovered = &recovery->log.recovered;
    move_to_base(recovery);
    raft_index state = {fsm_status(recovery->fsm).index};
    recovery->known = state.n;
    if (recovery->arguments->without_log)
        return 0;
    if (index_less(state, recovered->start)) {
        snprintf(recovery->text, sizeof(recovery->text),
                 "the log begins after entry %" PRIu64 " and the snapshot in Redis ends at %" PRIu64
                 ": the entries between them are missing",
                 recovered->start.n, state.n);
        return -ESTALE;
    }
    if (index_less(state, recovered->last_damaged))
        return refuse(recovery, -EBADMSG, recovered->text);
    bool goes_on;
    int result = log_goes_on(recovery, state, &goes_on);
    recovery->log_is_behind = result == 0 && !goes_on;
    if (result == 0 && goes_on && index_less(state, recovered->last))
        result = wal_read(recovery->log.wal, index_next(state), recovered->last, apply, recovery);
    if (result == 0 && fsm_status(recovery->fsm).index == 0)
        return refuse(recovery, -ENODATA, "the log has no entry: nothing to recover");
    return result == 0 ? 0 : refuse(recovery, result, "the log cannot be read back");
}

/* --- what was taken --------------------------------------------------------------------------- */

static void describe(const struct recovery *recovery, char *ret_text, size_t size)
{
    const struct state_view *view = state_view(state_of(recovery->fsm));
    struct map_range answers = view_range(view, &(struct row){.table = TABLE_ANSWERS}, 0);
    char unknown[96] = "none";
    if (view->index > recovery->known)
        snprintf(unknown, sizeof(unknown), "%" PRIu64 "-%" PRIu64, recovery->known + 1,
                 view->index);
    log_fields(ret_text, size,
               "file=%s dir=%s cluster=%s node=%" PRIu64 " last_term=%" PRIu64
               " last_index=%" PRIu64 " users=%" PRIu64 " answers=%" PRIu64
               " snapshot_index=%" PRIu64 " not_known_committed=%s commands_of_these=%" PRIu64,
               recovery->arguments->path, recovery->arguments->dir, recovery->log.cluster,
               recovery->log.node, recovery->term.n, view->index, directory_count_users(view),
               answers.end - answers.first, recovery->known, unknown, recovery->commands);
    size_t len = strlen(ret_text);
    snprintf(ret_text + len, size - len, "%s",
             recovery->arguments->without_log ? " log=left_out"
             : recovery->log_is_behind        ? " log=older_than_the_snapshot"
                                              : "");
}

/* One durable line in the directory, before the file gets its name. */
static int keep_record(struct recovery *recovery, const char *description)
{
    char line[2048], when[64];
    time_t now = time(nullptr);
    struct tm utc;
    gmtime_r(&now, &utc);
    strftime(when, sizeof(when), "%Y-%m-%dT%H:%M:%SZ", &utc);
    int len = snprintf(line, sizeof(line), "time=%s event=recovered %s\n", when, description);
    if (len < 0 || (size_t)len >= sizeof(line))
        return -ENAMETOOLONG;
    int file = openat(recovery->directory, RECOVERED_NAME,
                      O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (file < 0)
        return -errno;
    int result = file_write(file, bytes_of_text(line));
    if (result == 0 && (fsync(file) != 0 || fsync(recovery->directory) != 0))
        result = -errno;
    close(file);
    return result;
}

static int write_backup(struct recovery *recovery, struct target *target)
{
    struct backup_writer writer = {.write = target_write, .context = target};
    uint8_t at[MEMBERS_BYTES_MAX];
    struct writer members = writer_of(at, sizeof(at));
    if (recovery->members.count > 0)
        members_put(&members, &recovery->members);
    /* The node may have been cut off long ago, so the file is as old as its last write. */
    uint64_t now_ms = (uint64_t)time(nullptr) * 1000;
    uint64_t written_ms = ctl_last_write_ms(state_view(state_of(recovery->fsm)));
    struct backup_head head = {
        .cluster = bytes_of_text(recovery->log.cluster),
        .node = recovery->log.node,
        .made_ms = written_ms != 0 && written_ms < now_ms ? written_ms : now_ms,
        .index = fsm_status(recovery->fsm).index,
        .term = recovery->term.n,
        .known = recovery->known,
        .members = writer_bytes(&members),
    };
    return backup_save(&writer, recovery->fsm, &head);
}

static int save(struct recovery *recovery, const char *description)
{
    struct target target;
    int result = target_open(&target, recovery->arguments->path);
    if (result != 0)
        return refuse(recovery, result, target_text(result));
    result = write_backup(recovery, &target);
    if (result == 0)
        result = keep_record(recovery, description);
    result = target_finish(&target, result);
    return result == 0 ? 0 : refuse(recovery, result, target_text(result));
}

static int recover(struct recovery *recovery, char *ret_description, size_t size)
{
    int result = take_lock(recovery);
    if (result == 0)
        result = open_log(recovery);
    if (result == 0)
        result = load_snapshot(recovery);
    if (result == 0)
        result = replay(recovery);
    if (result != 0)
        return result;
    describe(recovery, ret_description, size);
    ctl_log_last_write(state_view(state_of(recovery->fsm)));
    return recovery->arguments->accept_loss ? save(recovery, ret_description) : 0;
}

static void tidy_up(struct recovery *recovery)
{
    fsm_destroy(recovery->fsm);
    ctl_log_close(&recovery->log);
    if (recovery->lock >= 0)
        close(recovery->lock);
    if (recovery->directory >= 0)
        close(recovery->directory);
}

enum ctl_exit ctl_recover(const struct ctl_arguments *arguments)
{
    static struct recovery recovery;
    recovery = (struct recovery){.arguments = arguments, .directory = -1, .lock = -1};
    char description[1800] = "";
    const struct redis_server *redis = &arguments->redis;
    const char *open = getenv("ROLLCALL_OPEN_RAFT"); /* The node has the same rule. */
    const char *why = redis->at != nullptr
                          ? redis_judge(redis, open != nullptr && strcmp(open, "yes") == 0)
                          : nullptr;
    if (why != nullptr)
        return ctl_report(CTL_USAGE, "--redis \"%s\" is invalid: %s", redact(redis->at).text, why);
    enum ctl_exit code = CTL_DONE;
    int result = recover(&recovery, description, sizeof(description));
    if (result != 0) {
        log_event("recover_refused", "dir=%s text=\"%s\"", arguments->dir, recovery.text);
        code = result == -EBADMSG ? CTL_DAMAGED : CTL_FAILED;
    } else if (!arguments->accept_loss) {
        log_event("would_recover",
                  "%s text=\"nothing was written. Run this on every remaining node. Choose the one "
                  "with the highest last_term, and among equal ones the highest last_index. There, "
                  "repeat it with --accept-loss: writes that only the lost nodes had are lost\"",
                  description);
        code = CTL_FAILED;
    } else {
        log_event("recovered", "%s", description);
    }
    tidy_up(&recovery);
    return code;
}
