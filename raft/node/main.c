/*
 * rollcall-node: one process, one loop. Start: log, Redis, state, leader, then the workers' socket.
 * Each iteration of the loop is a turn: events are gathered while it polls, replica_turn does the
 * work, workers_flush sends what came of it. Stop: SIGTERM, and what waits is answered first.
 */
#include "raft/base/crc32c.h"
#include "raft/node/backup.h"
#include "raft/node/backup_plan.h"
#include "raft/node/node.h"
#include "raft/directory/protocol/fold.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"
#include "raft/sys/message.h"
#include "raft/sys/notify.h"
#include "raft/sys/streams.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* The one way out when going on would break a promise. Nothing is flushed, nothing is tidied. */
[[noreturn]] static void die(int exit_code, const char *text)
{
    log_event("fatal", "text=\"%s\"", text);
    _exit(exit_code);
}

/* --- the replica's hooks ---------------------------------------------------------------------- */

static uint64_t on_now_ms(void *context)
{
    (void)context;
    return clock_ms();
}

static uint64_t on_wall_ms(void *context)
{
    (void)context;
    return clock_wall_ms();
}

static void on_written(void *context, struct replica_client client, uint64_t index,
                       struct bytes answer)
{
    struct node *node = context;
    workers_written(node->workers, client, index, answer);
}

static void on_read_elsewhere(void *context, struct bytes account, uint32_t count)
{
    workers_read_elsewhere(((struct node *)context)->workers, account, count);
}

static void on_applied(void *context, uint64_t index, const struct fsm_request *request,
                       struct bytes answer)
{
    struct node *node = context;
    (void)index, (void)answer;
    workers_applied(node->workers, request);
}

static void on_refused(void *context, struct replica_client client, enum call_reason reason)
{
    struct node *node = context;
    workers_refused(node->workers, client, reason);
}

static void on_unknown(void *context, struct replica_client client)
{
    struct node *node = context;
    workers_unknown(node->workers, client);
}

static void on_readable(void *context, struct replica_client client)
{
    struct node *node = context;
    workers_readable(node->workers, client);
}

static bool on_concerns(void *context, struct replica_client client, struct bytes command)
{
    struct node *node = context;
    return workers_concerns(node->workers, client, command);
}

static void on_save(void *context, struct fsm_version take_version, raft_term term,
                    const struct members *members)
{
    struct node *node = context;
    node->saving_since_ms = clock_ms();
    snapshots_identify(node->snapshots, replica_identity(node->replica).cluster);
    snapshots_save(node->snapshots, take_version, term, members);
}

static void on_ready(void *context)
{
    const struct node *node = context;
    if (node->phase == NODE_STOPPING)
        return; /* it was refused meanwhile, and serves nobody */
    struct replica_status status = replica_status(node->replica);
    const struct state_view *view = replica_view(node->replica);
    log_event("ready",
              "node=%" PRIu64 " cluster=%s term=%" PRIu64 " leader=%" PRIu64 " applied=%" PRIu64
              " users=%" PRIu64 " start_ms=%" PRIu64 " socket=%s",
              node->config.id, node->config.cluster, status.raft.term.n, status.raft.leader.n,
              status.applied, directory_count_users(view), clock_ms() - node->started_ms,
              node->config.socket);
    boot_compare_clock(view->counters.time_ms);
    notify_manager("STATUS=node %" PRIu64 " serves", node->config.id);
}

static void on_log_event(void *context, const char *fact, const char *text)
{
    (void)context;
    log_event(fact, "text=\"%s\"", text);
}

static void on_failed(void *context, const char *what, int error)
{
    const struct node *node = context;
    char text[512];
    bool refused = error == -EPROTONOSUPPORT; /* the disk is well, but this node cannot use it */
    if (refused)                              /* `what` is an action, or a whole sentence */
        snprintf(text, sizeof(text), "%s%s Nothing was changed", what,
                 what[strlen(what) - 1] == '.' ? "" : " failed.");
    else
        snprintf(text, sizeof(text),
                 "%s failed: %s. All acknowledged writes are on disk; others may be. Check the "
                 "disk of %s, then start again",
                 what, strerror(-error), node->config.dir);
    die(refused ? NODE_EXIT_REFUSED : 1, text); /* a start repairs damage, or refuses it */
}

static void on_changed(void *context, struct replica_client client, struct bytes response)
{
    struct node *node = context;
    workers_changed(node->workers, client, response);
}

/* Logs the committed members if they differ from those of the last line. */
static void log_members(struct node *node)
{
    uint8_t text[MEMBERS_TEXT_BYTES_MAX];
    struct writer out = writer_of(text, sizeof(text));
    raft_index index;
    members_print(&out, replica_committed_members(node->replica, &index));
    uint32_t crc = crc32c(0, writer_bytes(&out));
    if (index.n == 0 || crc == node->members_crc) /* Index 0 has only the settings of a start. */
        return;
    node->members_crc = crc;
    log_event("members_changed", "index=%" PRIu64 " text=\"%.*s\"", index.n, (int)writer_len(&out),
              (const char *)text);
}

static void on_members(void *context)
{
    struct node *node = context;
    node->members_kept = false;
    log_members(node);
    if (node->peers != nullptr)
        peers_update(node->peers, replica_known_members(node->replica, nullptr));
}

static const struct replica_hooks replica_hooks = {
    .now_ms = on_now_ms,
    .wall_ms = on_wall_ms,
    .written = on_written,
    .applied = on_applied,
    .read_elsewhere = on_read_elsewhere,
    .refused = on_refused,
    .unknown = on_unknown,
    .readable = on_readable,
    .concerns = on_concerns,
    .save = on_save,
    .ready = on_ready,
    .changed = on_changed,
    .members = on_members,
    .log_event = on_log_event,
    .failed = on_failed,
};

/* --- the loop --------------------------------------------------------------------------------- */

static void on_timer(uv_timer_t *timer)
{
    struct node *node = timer->data;
    node->timer_ms = 0;
}

/* Before the loop polls: it must wake for the replica's deadline. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct node *node = prepare->data;
    uint64_t now = clock_ms();
    uint64_t deadline = now + 100;
    if (node->phase == NODE_RUNNING && replica_deadline_ms(node->replica) < deadline)
        deadline = replica_deadline_ms(node->replica);
    if (node->timer_ms != 0 && node->timer_ms <= deadline)
        return;
    node->timer_ms = deadline;
    uv_update_time(&node->loop);
    if (uv_timer_start(&node->timer, on_timer, deadline > now ? deadline - now : 0, 0) != 0)
        UNREACHABLE();
}

/* The service manager kills a node whose turns have stopped: the others elect a leader without it,
 * but those who are connected to it would wait. */
static void feed_watchdog(struct node *node)
{
    uint64_t now = clock_ms();
    if (node->alive_every_ms == 0 || now - node->alive_ms < node->alive_every_ms)
        return;
    node->alive_ms = now;
    notify_alive();
}

/* Once for each term: a term has at most one leader (Election Safety, §5.2). */
static void log_leader(struct node *node)
{
    struct raft_status status = replica_status(node->replica).raft;
    if (!status.leader_known || term_equal(status.term, node->leader_term))
        return;
    node->leader_term = status.term;
    log_event("leader_elected", "leader=%" PRIu64 " term=%" PRIu64 " reason=%s", status.leader.n,
              status.term.n,
              replica_leader_change_text(replica_status(node->replica).leader_change));
}

/* After it polled: a turn. */
static void on_check(uv_check_t *check)
{
    struct node *node = check->data;
    feed_watchdog(node);
    if (node->phase == NODE_LOADING && !node->joining)
        boot_without_redis(node);
    if (node->phase == NODE_RUNNING)
        boot_tick(node);
    if (replica_fsm(node->replica) != nullptr) {
        replica_turn(node->replica);
        if (node->peers != nullptr)
            peers_resume(node->peers);
        workers_socket_flush(&node->socket);
        log_leader(node);
    }
    if (node->phase == NODE_STOPPING)
        node_stop_when_idle(node);
}

static void on_signal(uv_signal_t *signal, int number)
{
    struct node *node = signal->data;
    switch (number) {
    case SIGTERM:
    case SIGINT:
    case SIGQUIT:
        node_stop(node, 0);
        return;
    case SIGHUP:
        boot_tls_reload(node);
        return;
    case SIGUSR1:
        replica_want_snapshot(node->replica);
        return;
    default:
        log_event("signal_ignored", "number=%d text=\"%s is ignored; TERM stops the node\"", number,
                  strsignal(number));
    }
}

static void check_result(int result, const char *what)
{
    if (result != 0) {
        message_error("rollcall-node: %s: %s\n", what, uv_strerror(result));
        exit(1);
    }
}

static void start_loop(struct node *node)
{
    check_result(uv_loop_init(&node->loop), "event loop");
    check_result(uv_prepare_init(&node->loop, &node->prepare), "event loop");
    check_result(uv_check_init(&node->loop, &node->check), "event loop");
    check_result(uv_timer_init(&node->loop, &node->timer), "event loop");
    node->prepare.data = node->check.data = node->timer.data = node;
    check_result(uv_prepare_start(&node->prepare, on_prepare), "event loop");
    check_result(uv_check_start(&node->check, on_check), "event loop");
    for (int number = 1; number < SIGNALS_MAX; number++) {
        uv_signal_t *handle = &node->signals[number];
        if (signal_is_left_alone(number))
            continue;
        check_result(uv_signal_init(&node->loop, handle), "signals");
        handle->data = node;
        check_result(uv_signal_start(handle, on_signal, number), "signals");
    }
}

/* --- start ------------------------------------------------------------------------------------ */

/* A snapshot is due after so many bytes of entries, however few they are. */
#define SNAPSHOT_LOG_BYTES (UINT64_C(256) << 20)

/* For errors that have no message of their own. */
static int report_errno(int result)
{
    if (result != 0)
        message_error("rollcall-node: cannot start: %s\n", strerror(-result));
    return result;
}

/* For a damaged log, `text` is the cause. Other failures also print strerror. */
static void report_open_failure(const char *dir, int error, const char *text)
{
    bool has_cause = error == -EBADMSG && text[0] != '\0';
    message_error("rollcall-node: cannot open the log in %s: %s%s%s%s\n", dir,
                  has_cause ? text : strerror(-error), !has_cause && text[0] != '\0' ? " (" : "",
                  has_cause ? "" : text, !has_cause && text[0] != '\0' ? ")" : "");
}

static int open_log(struct node *node)
{
    const struct config *config = &node->config;
    uint64_t random;
    struct raft_cluster_id drawn;
    if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random) ||
        getrandom(&drawn, sizeof(drawn), 0) != (ssize_t)sizeof(drawn))
        return report_errno(-errno);
    struct replica_options options = {
        .node = config->id,
        .cluster = config->cluster,
        .election_ms = config->election_ms,
        .heartbeat_ms = config->heartbeat_ms,
        .snapshot_entries = config->snapshot_entries,
        .snapshot_bytes = SNAPSHOT_LOG_BYTES,
        .erase_ms = config->erase_s * UINT64_C(1000),
        .scrub_bytes_per_s = config->scrub_kib_per_s << 10,
        .scrub_interval_ms = REPLICA_SCRUB_INTERVAL_MS,
        .random = random,
        .drawn = drawn,
        .segment_bytes = WAL_SEGMENT_BYTES,
        .flush_here_while_quick = true,
        .certificate_ends_s =
            node->security.keys != nullptr ? tls_keys_end_s(node->security.keys) : 0,
        .members = config->member_count,
        .network = node->peers != nullptr ? peers_network(node->peers) : nullptr,
        .disk = &node->disk.disk,
        .runner = &node->runner.runner,
        .hooks = &replica_hooks,
        .context = node,
        .measure_ns = clock_ns,
    };
    for (uint32_t i = 0; i < config->member_count; i++) {
        options.member[i].n = config->member[i].id;
        options.address[i] = config->member[i].address;
    }
    if (config->member_count == 0 && config->raft[0] != '\0') { /* alone, and others can come */
        options.members = 1;
        options.member[0].n = config->id;
        options.address[0] = config->raft;
    }
    int result = replica_open(&options, &node->replica, &node->recovered);
    const struct wal_recovered *recovered = &node->recovered;
    if (result != 0) {
        report_open_failure(config->dir, result, recovered->text);
        return result;
    }
    if (recovered->damaged_hard_state_blocks > 0)
        log_event("hard_state_damaged", "blocks=%" PRIu32 " text=\"a copy was read\"",
                  recovered->damaged_hard_state_blocks);
    if (recovered->text[0] != '\0')
        log_event(
            recovered->cut_bytes > 0 ? "log_cut" : "log_damaged",
            "cut_bytes=%" PRIu64 " repaired=%" PRIu32 " lost_payloads=%" PRIu32 " text=\"%s\"",
            recovered->cut_bytes, recovered->repaired, recovered->lost_payloads, recovered->text);
    boot_members_warn(node);
    log_event("log_opened",
              "fresh=%d term=%" PRIu64 " start=%" PRIu64 " last=%" PRIu64 " recovering=%d",
              recovered->fresh, recovered->hard.term.n, recovered->start.n, recovered->last.n,
              recovered->hard.recovering);
    return 0;
}

static struct doctor_host host_facts(void *context)
{
    const struct node *node = context;
    /* The container's entry passes on only this fact, and not the key. */
    const char *key_is_set = getenv("DEPLOY_RESTORE_KEY_IS_SET");
    const struct backup_plan plan = backup_plan_read(node->config.backup_dir);
    struct statvfs disk;
    if (fstatvfs(node->disk.directory, &disk) != 0)
        disk = (struct statvfs){0};
    return (struct doctor_host){
        .now_s = clock_wall_ms() / 1000,
        .uptime_s = (clock_ms() - node->started_ms) / 1000,
        .disk_free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize,
        .disk_size_bytes = (uint64_t)disk.f_blocks * disk.f_frsize,
        .certificate_end_s =
            node->security.keys != nullptr ? tls_keys_end_s(node->security.keys) : 0,
        .certificate_refused = node->tls_refused,
        .backup_interval_s = plan.is_on ? node->config.backup_interval_s : 0,
        .backups_stay_with_data = plan.stays_with_data,
        .backups_lack_recipients = plan.lacks_recipients,
        .copied_s = backup_last_copy_s(node->disk.directory),
        .backed_up_s = backup_last_success_s(node->disk.directory),
        .uncopied_since_s = backup_uncopied_since_s(node->disk.directory),
        .copy = copy_findings_read(node->disk.directory),
        .has_restore_key = key_is_set != nullptr && strcmp(key_is_set, "yes") == 0,
        .has_redis_url = redis_is_url(&node->config.redis),
    };
}

static void put_metrics(void *context, struct writer *out)
{
    struct node *node = context;
    const struct doctor_host host = host_facts(node);
    const struct metrics_source source = {
        .replica = node->replica,
        .node = node->config.id,
        .cluster = node->config.cluster,
        .workers = workers_connected(node->workers),
        .calls = workers_measures(node->workers),
        .sender_up = workers_sender_is_up(node->workers),
        .redis_up = redis_connected(node->redis),
        .snapshot_state = boot_snapshot_state(node),
        .saves = &node->saves,
        .started_wall_ms = node->started_wall_ms,
        .dir = node->config.dir,
        .peers = node->peers != nullptr ? peers_measures(node->peers) : (struct peers_measures){0},
        .tls_end_s = host.certificate_end_s,
        .tls_refused = node->tls_refused,
        .links = node->peers,
        .backup_interval_s = host.backup_interval_s,
        .backed_up_s = host.backed_up_s,
        .uncopied_since_s = host.uncopied_since_s,
        .backups_off = workers_has_problem(node->workers, DOCTOR_BACKUPS_OFF),
    };
    metrics_put(out, &source);
}

static int open_directory(struct node *node)
{
    int result = disk_posix_open(&node->disk, node->config.dir);
    if (result == -EWOULDBLOCK)
        message_error("rollcall-node: the log in %s is in use by another process\n",
                      node->config.dir);
    else if (result != 0)
        message_error("rollcall-node: cannot use the directory %s (--dir): %s\n", node->config.dir,
                      strerror(-result));
    return result;
}

/* Whether nothing but a number stands there: what else there is belongs to somebody else. */
static bool holds_a_pid(int file)
{
    char text[32];
    struct stat stat;
    ssize_t len = read(file, text, sizeof(text));
    return fstat(file, &stat) == 0 && S_ISREG(stat.st_mode) && len >= 0 && stat.st_size == len &&
           strspn(memcpy((char[sizeof(text) + 1]){0}, text, (size_t)len), "0123456789\n") ==
               (size_t)len;
}

static int write_pid_file(const char *path)
{
    if (path[0] == '\0')
        return 0;
    char text[32];
    int len = snprintf(text, sizeof(text), "%ld\n", (long)getpid());
    int file = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    bool ours = file >= 0 && holds_a_pid(file);
    bool written = ours && ftruncate(file, 0) == 0 && lseek(file, 0, SEEK_SET) == 0 &&
                   write(file, text, (size_t)len) == len;
    int result = written ? 0 : file < 0 ? -errno : ours ? -EIO : -EINVAL;
    if (!written)
        message_error("rollcall-node: cannot write %s (--pid-file): %s\n", path,
                      file >= 0 && !ours ? "it does not hold a process id" : strerror(errno));
    if (file >= 0)
        close(file);
    return result;
}

/* With the log open, and the members known: Redis, and who calls. */
static int start_rest(struct node *node)
{
    int result = boot_restore_validate(node);
    if (result != 0)
        return result;
    struct workers_options workers = {
        .replica = node->replica,
        .node = node->config.id,
        .cluster = node->config.cluster,
        .address = config_raft(&node->config),
        .connected = boot_peer_connected,
        .snapshot_state = boot_snapshot_state,
        .put_metrics = put_metrics,
        .host_facts = host_facts,
        .doctor_interval_ms = node->config.doctor_interval_ms,
        .doctor_ignored = node->config.doctor_ignored,
        .is_trial = node->is_trial,
        .context = node,
    };
    if (getrandom(&workers.random, sizeof(workers.random), 0) < 0)
        return report_errno(-errno);
    if ((node->workers = workers_new(&workers)) == nullptr)
        return report_errno(-ENOMEM);
    workers_socket_open(&node->socket, &node->loop, node->workers);
    return report_errno(boot_open(node));
}

static int start(struct node *node)
{
    node->started_ms = clock_ms();
    node->started_wall_ms = clock_wall_ms();
    start_loop(node); /* first: from here on signals are handled */
    background_thread_init(&node->loader);
    if (boot_has_lost_log(node))
        exit(NODE_EXIT_REFUSED);
    int result = open_directory(node);
    if (result == 0 && boot_was_removed(node))
        exit(NODE_EXIT_REMOVED);
    if (result == 0)
        result = write_pid_file(node->config.pid_file);
    if (result != 0)
        return result;
    boot_judge_disk(node);
    check_result(runner_threads_init(&node->runner, &node->loop), "threads");
    result = boot_members_read(node);
    if (result == 0)
        result = report_errno(boot_peers(node));
    if (result == 0)
        result = boot_restore_find(node);
    if (result == 0)
        result = open_log(node);
    if (result == 0)
        result = report_errno(boot_join_read(node));
    if (result != 0)
        return result;
    return boot_is_to_join(node) ? report_errno(boot_join(node, start_rest)) : start_rest(node);
}

static void tidy_up(struct node *node)
{
    snapshots_free(node->snapshots);
    fsm_destroy(node->loading);
    fsm_destroy(node->restore.fsm);
    replica_close(node->replica);
    workers_free(node->workers);
    peers_free(node->peers);
    free(node->join);
    tls_keys_free(node->security.keys);
    redis_free(node->redis);
    runner_threads_join(&node->runner);
    /* Freeing takes time, and a script that finds no pid file starts the next node. */
    if (node->config.pid_file[0] != '\0')
        (void)unlink(node->config.pid_file);
    disk_posix_close(&node->disk);
}

int main(int argc, char **argv)
{
    static struct node node;
    streams_open();
    umask(077);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0}); /* it would hold the directory */
    enum settings_result result = config_read(argc, argv, &node.config);
    if (result != SETTINGS_RUN)
        return (int)result;
    struct siphash_key key;
    if (getrandom(&key, sizeof(key), 0) != (ssize_t)sizeof(key))
        return 1;
    state_hash_with(key);
    if (!fold_library_fits()) {
        fputs("rollcall-node: libutf8proc does not fold names as Unicode 15.0 does, so this node "
              "could disagree with others. Install utf8proc 2.8 or later\n",
              stderr);
        return NODE_EXIT_REFUSED;
    }
    if (boot_tls(&node) != 0)
        return SETTINGS_REFUSED;
    int error = start(&node);
    if (error != 0)
        return node_exit_code(error);
    /* Not when there is a leader, or a cluster that takes it: that may need other hosts. */
    notify_manager("READY=1\nSTATUS=node %" PRIu64 " waits for %s", node.config.id,
                   node.joining ? "rollcallctl member add or replace" : "a leader");
    node.alive_every_ms = notify_alive_every_ms();
    int open_handles = uv_run(&node.loop, UV_RUN_DEFAULT);
    if (open_handles != 0 || runner_threads_busy(&node.runner))
        _exit(node.exit_code); /* the disk did not answer in time: nothing may be freed under it */
    tidy_up(&node);
    log_event("stopped", "exit=%d", node.exit_code);
    return node.exit_code;
}
