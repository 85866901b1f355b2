#include "raft/node/metrics.h"

#include "raft/sys/clock.h"
#include "raft/directory/admin/query.h"
#include "raft/directory/admin/warnings.h"

#include <dirent.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S  UINT64_C(1000000000)

void metrics_saved(struct metrics_saves *saves, bool durable, uint64_t took_ms, uint64_t wall_ms)
{
    if (!durable) {
        saves->failures++;
        return;
    }
    histogram_observe(&saves->duration, took_ms * NS_PER_MS);
    saves->last_wall_ms = wall_ms;
}

/* --- shapes ----------------------------------------------------------------------------------- */

static struct metric_label label(const char *name, const char *value)
{
    return (struct metric_label){name, bytes_of_text(value)};
}

static void put_duration(struct writer *out, const char *name, const char *help,
                         const struct histogram *histogram)
{
    metric_family(out, name, METRIC_HISTOGRAM, help);
    metric_histogram(out, name, nullptr, 0, histogram);
}

/* One of a family in which the value that holds has 1 and all others 0. */
static void put_choice(struct writer *out, const char *name, struct metric_label choice, bool holds)
{
    metric_sample(out, name, &choice, 1, holds);
}

/* --- consensus -------------------------------------------------------------------------------- */

static void put_role(struct writer *out, enum raft_role role)
{
    static const char name[] = "rollcall_raft_role";
    bool candidate = role == RAFT_PRE_CANDIDATE || role == RAFT_CANDIDATE;
    metric_family(out, name, METRIC_GAUGE, "1 for the current role of this node.");
    put_choice(out, name, label("role", call_role_text(CALL_FOLLOWER)), role == RAFT_FOLLOWER);
    put_choice(out, name, label("role", call_role_text(CALL_CANDIDATE)), candidate);
    put_choice(out, name, label("role", call_role_text(CALL_LEADER)), role == RAFT_LEADER);
}

static void put_leader_changes(struct writer *out, const struct replica_measures *measures)
{
    static const char name[] = "rollcall_raft_leader_change_reasons_total";
    metric_family(out, name, METRIC_COUNTER, "Changes of the leader, by their reason.");
    for (unsigned i = 0; i < LEADER_CHANGES; i++) {
        struct metric_label reason =
            label("reason", replica_leader_change_text((enum leader_change)i));
        metric_sample(out, name, &reason, 1, measures->leader_changes_by[i]);
    }
}

static void put_raft(struct writer *out, const struct replica_status *status,
                     const struct replica_measures *measures)
{
    const struct raft_status *raft = &status->raft;
    put_role(out, raft->role);
    metric_gauge(out, "rollcall_ready",
                 "1 when this node knows a leader and has caught up with it.", status->ready);
    metric_gauge(out, "rollcall_draining", "1 while this node is drained: rollcallctl drain.",
                 status->draining);
    metric_gauge(out, "rollcall_raft_leader_id", "Id of the known leader; 0 if none is known.",
                 raft->leader_known ? raft->leader.n : 0);
    metric_gauge(out, "rollcall_raft_term", "Current term.", raft->term.n);
    metric_gauge(out, "rollcall_raft_commit_index", "Last entry known to be committed.",
                 raft->commit.n);
    metric_gauge(out, "rollcall_raft_applied_index", "Last entry applied to the directory.",
                 status->applied);
    metric_gauge(out, "rollcall_raft_last_index", "Last entry of the log.", raft->last.n);
    metric_gauge(out, "rollcall_raft_durable_index", "Last entry of the log that is on disk.",
                 raft->durable.n);
    metric_counter(out, "rollcall_raft_elections_total", "Elections in which this node stood.",
                   measures->elections);
    metric_counter(out, "rollcall_raft_leader_changes_total",
                   "Terms whose leader this node learned.", measures->leader_changes);
    put_leader_changes(out, measures);
    metric_gauge(out, "rollcall_raft_recovering",
                 "1 while this node does not count, because its disk lost entries or votes.",
                 raft->recovering);
    metric_gauge(out, "rollcall_raft_majority_empty",
                 "1 while nothing is executed, because a majority of the voters came back empty.",
                 status->majority_empty);
    metric_counter(
        out, "rollcall_rolled_back_total",
        "Times that this node detected a disk restored from an earlier copy, its own or another's.",
        measures->rolled_back);
    metric_counter(out, "rollcall_state_diverged_total",
                   "Other nodes whose state differs from this node's after the same entry.",
                   measures->state_diverged);
    metric_counter(out, "rollcall_diverged_total",
                   "Times that this node detected two nodes with different histories or states.",
                   measures->diverged);
    put_duration(
        out, "rollcall_commit_duration_seconds",
        "Time from the arrival of a write at this node until it is committed and applied here.",
        &measures->commit);
    put_duration(out, "rollcall_apply_duration_seconds",
                 "Time to apply a batch of committed entries.", &measures->apply);
}

/* --- the other members ------------------------------------------------------------------------ */

struct peer_sample {
    raft_node_id id;
    bool reachable;
    bool match_known; /* only the leader knows it */
    uint64_t lag, unsent_bytes;
};

static void sample_peer(const struct metrics_source *source, raft_node_id id,
                        struct peer_sample *ret_peer)
{
    const struct raft *raft = replica_raft(source->replica);
    uint64_t last = raft_status(raft).last.n;
    struct raft_peer_status status;
    bool known = raft_peer_status(raft, id, &status), linked = source->links != nullptr;
    *ret_peer = (struct peer_sample){
        .id = id,
        .reachable = known ? status.reachable : linked && peers_connected(source->links, id),
        .match_known = known,
        .lag = known && status.match.n < last ? last - status.match.n : 0,
        .unsent_bytes = linked ? peers_unsent_bytes(source->links, id) : 0,
    };
}

/* A family with a sample a peer; `lag` skips those of whom it is not known. */
enum peer_value { PEER_REACHABLE, PEER_LAG, PEER_UNSENT };

static void put_peer_family(struct writer *out, const char *name, const char *help,
                            const struct peer_sample *peers, uint32_t count, enum peer_value value)
{
    metric_family(out, name, METRIC_GAUGE, help);
    for (uint32_t i = 0; i < count; i++) {
        char id[24];
        snprintf(id, sizeof(id), "%llu", (unsigned long long)peers[i].id.n);
        const struct metric_label peer = label("peer", id);
        if (value == PEER_REACHABLE)
            metric_sample(out, name, &peer, 1, peers[i].reachable);
        else if (value == PEER_UNSENT)
            metric_sample(out, name, &peer, 1, peers[i].unsent_bytes);
        else if (peers[i].match_known)
            metric_sample(out, name, &peer, 1, peers[i].lag);
    }
}

static void put_security(struct writer *out, const struct metrics_source *source)
{
    static const char name[] = "rollcall_peer_connections";
    const struct metric_label plain = label("tls", "no"), tls = label("tls", "yes");
    metric_family(out, name, METRIC_GAUGE, "Connections between this node and others.");
    metric_sample(out, name, &plain, 1, source->peers.plain_connections);
    metric_sample(out, name, &tls, 1, source->peers.tls_connections);
    if (source->tls_end_s == 0)
        return;
    metric_gauge(out, "rollcall_peer_tls_expiry_timestamp_seconds",
                 "When this node's certificate for other nodes expires.", source->tls_end_s);
    metric_gauge(out, "rollcall_peer_tls_refused",
                 "1 when certificate, key or authorities were invalid at the last reload: the old "
                 "ones stay in use.",
                 source->tls_refused);
}

static void put_peers(struct writer *out, const struct metrics_source *source)
{
    struct peer_sample peers[RAFT_PEERS_MAX];
    raft_node_id nodes[RAFT_PEERS_MAX];
    const struct raft *raft = replica_raft(source->replica);
    uint32_t count = 0, members = raft_configuration_nodes(raft_configuration(raft), nodes);
    for (uint32_t i = 0; i < members; i++) {
        if (nodes[i].n != source->node)
            sample_peer(source, nodes[i], &peers[count++]);
    }
    metric_gauge(out, "rollcall_raft_members", "Members of the cluster, this node among them.",
                 count + 1);
    metric_gauge(out, "rollcall_raft_voters", "Members that vote.",
                 raft_configuration(raft)->voters);
    bool is_learner = false;
    for (uint32_t i = 0; i < raft_configuration(raft)->learners; i++)
        is_learner = is_learner || raft_configuration(raft)->learner[i].n == source->node;
    metric_gauge(out, "rollcall_raft_learner", "1 while this node is a member without a vote.",
                 is_learner);
    if (raft_status(raft).role == RAFT_LEADER)
        metric_gauge(out, "rollcall_failures_tolerated",
                     "How many voting nodes may fail now; only the leader knows.",
                     replica_spare(source->replica));
    put_peer_family(out, "rollcall_peer_reachable", "1 when the other node has answered recently.",
                    peers, count, PEER_REACHABLE);
    put_peer_family(
        out, "rollcall_peer_lag_entries",
        "Log entries that the other node has not acknowledged yet; only the leader knows.", peers,
        count, PEER_LAG);
    put_peer_family(out, "rollcall_peer_unsent_bytes",
                    "Bytes that wait to be sent to the other node.", peers, count, PEER_UNSENT);
    metric_counter(out, "rollcall_peer_refused_frames_total",
                   "Invalid frames received from members.", source->peers.refused_frames);
    metric_counter(out, "rollcall_peer_refused_greetings_total",
                   "Connections to the port between nodes that were refused.",
                   source->peers.refused_greetings);
    put_security(out, source);
}

/* --- log, snapshots, state, what waits -------------------------------------------------------- */

/* What others write to the disk counts, too: the log needs room whoever takes it. */
static void put_disk(struct writer *out, const char *dir)
{
    struct statvfs disk;
    if (dir == nullptr || statvfs(dir, &disk) != 0)
        return;
    metric_gauge(out, "rollcall_disk_free_bytes", "Free bytes on the disk of the log.",
                 (uint64_t)disk.f_bavail * disk.f_frsize);
    metric_gauge(out, "rollcall_disk_size_bytes", "Size of the disk of the log.",
                 (uint64_t)disk.f_blocks * disk.f_frsize);
}

static void put_log(struct writer *out, const struct replica_status *status,
                    const struct replica_measures *measures)
{
    metric_gauge(out, "rollcall_wal_size_bytes", "Bytes of the log's segments on disk.",
                 status->wal_bytes);
    metric_counter(out, "rollcall_wal_appended_bytes_total", "Bytes written to the log and synced.",
                   measures->wal.appended_bytes);
    put_duration(out, "rollcall_wal_fsync_duration_seconds",
                 "Time of an fdatasync of the log; its count is how many there were.",
                 &measures->wal.fsync);
    metric_gauge(out, "rollcall_wal_full", "1 when the log's disk has no room for another segment.",
                 status->wal_full);
    metric_gauge(out, "rollcall_wal_stalled",
                 "1 while a flush of the log takes too long, and for 5 s after it.",
                 status->wal_stalled);
    metric_gauge(out, "rollcall_wal_damaged_entries",
                 "Entries of the log that are damaged and not repaired yet.",
                 status->damaged_entries + status->log_has_gap);
    metric_counter(out, "rollcall_wal_scrubbed_bytes_total",
                   "Bytes of the log read in the background to find damage.",
                   measures->scrubbed_bytes);
    metric_counter(out, "rollcall_wal_damage_total",
                   "Damaged places found by reading the log in the background.", measures->damage);
    metric_counter(out, "rollcall_wal_repairs_total",
                   "Damaged places repaired on disk, and entries fetched again from other nodes.",
                   measures->repaired);
}

static void put_snapshots(struct writer *out, const struct metrics_source *source,
                          const struct replica_status *status)
{
    static const char states[] = "rollcall_snapshot_state";
    static const char last[] = "rollcall_snapshot_last_success_timestamp_seconds";
    metric_gauge(out, "rollcall_redis_up", "1 when the Redis beside this node is connected.",
                 source->redis_up);
    metric_gauge(out, "rollcall_snapshot_index",
                 "Last entry that a durable snapshot in Redis covers.", status->snapshot_index);
    metric_family(out, states, METRIC_GAUGE, "1 for the current state of the snapshots.");
    for (uint8_t i = CALL_SNAPSHOT_OK; call_snapshot_text(i) != nullptr; i++)
        put_choice(out, states, label("state", call_snapshot_text(i)), source->snapshot_state == i);
    put_duration(out, "rollcall_snapshot_duration_seconds",
                 "Time of a save that became durable; its count is how many there were.",
                 &source->saves->duration);
    metric_counter(out, "rollcall_snapshot_failures_total",
                   "Saves that failed, or that Redis did not make durable.",
                   source->saves->failures);
    metric_family(out, last, METRIC_GAUGE, "When this process last saved a durable snapshot.");
    if (source->saves->last_wall_ms != 0)
        metric_sample_ns(out, last, nullptr, 0, source->saves->last_wall_ms * NS_PER_MS);

    static const char overdue[] = "rollcall_erasure_overdue_seconds";
    struct replica_erasure erasure = replica_erasure(source->replica);
    metric_gauge(out, "rollcall_erasure_pending",
                 "1 while the log or the files of Redis may hold what was erased.",
                 erasure.pending);
    metric_family(out, overdue, METRIC_GAUGE,
                  "How much longer than ROLLCALL_ERASE_S the oldest erasure has been pending.");
    metric_sample_ns(out, overdue, nullptr, 0, erasure.overdue_ms * NS_PER_MS);
}

static void put_backups(struct writer *out, const struct metrics_source *source)
{
    metric_gauge(out, "rollcall_backup_interval_seconds",
                 "Time between scheduled backups, or 0 if they are off.",
                 source->backup_interval_s);
    metric_gauge(out, "rollcall_backup_last_success_timestamp_seconds",
                 "When a scheduled backup of this node last succeeded, or 0.", source->backed_up_s);
    metric_gauge(out, "rollcall_backup_uncopied_timestamp_seconds",
                 "Since when backups have waited for the copy command, or 0.",
                 source->uncopied_since_s);
    metric_gauge(out, "rollcall_backups_off",
                 "1 if this is the only host, and it has no backups outside the disk of its data.",
                 source->backups_off);
}

static uint64_t count_garbage(const struct state_view *view)
{
    struct map_cursor cursor;
    struct row row = {.table = TABLE_GARBAGE};
    uint64_t count = 0;
    map_seek(&cursor, &view->rows, view_range(view, &row, 0));
    while (view_next(&cursor, &row))
        for (unsigned table = 1; table_name(table) != nullptr; table++) {
            row.table = (enum table)table; /* The directory is the first field of each such row. */
            if (!table_is_per_directory(table))
                continue;
            struct map_range range = view_range(view, &row, 1);
            count += range.end - range.first;
        }
    return count;
}

static void put_webhooks(struct writer *out, const struct workers_backlog *backlog,
                         uint64_t lost_ms)
{
    uint64_t now_ms = clock_wall_ms();
    metric_gauge(out, "rollcall_webhooks", "Endpoints of webhooks.", backlog->endpoints);
    metric_gauge(out, "rollcall_webhooks_paused", "Endpoints that are paused.", backlog->paused);
    metric_gauge(out, "rollcall_webhook_waiting_events",
                 "Events that are not delivered yet, over all endpoints.", backlog->waiting);
    metric_gauge(out, "rollcall_webhook_failing_directories",
                 "Directories whose last delivery failed, over all endpoints.", backlog->failing);
    metric_gauge(out, "rollcall_webhook_failing_syncs",
                 "Syncs whose last message failed, over all endpoints.", backlog->failing_syncs);
    metric_gauge(out, "rollcall_webhook_last_loss_timestamp_seconds",
                 "When an event last expired before an endpoint got it, or 0.", lost_ms / 1000);
    metric_gauge(out, "rollcall_webhook_oldest_waiting_seconds",
                 "Age of the oldest event that is not delivered yet.",
                 backlog->waiting > 0 && now_ms > backlog->oldest_ms
                     ? (now_ms - backlog->oldest_ms) / 1000
                     : 0);
}

static void put_warnings(struct writer *out, const struct state_view *view, uint64_t now_ms)
{
    static const char name[] = "rollcall_directory_warnings";
    metric_gauge(out, "rollcall_mass_removals", "Directories that show a mass removal.",
                 warnings_count(view, WARNING_MASS_REMOVAL, now_ms));
    metric_family(out, name, METRIC_GAUGE, "Directories that show a warning, by its kind.");
    for (unsigned kind = 0; kind < WARNING_KINDS; kind++) {
        struct metric_label label = {"kind", bytes_of_text(warning_traits(kind)->name)};
        metric_sample(out, name, &label, 1, warnings_count(view, (enum warning_kind)kind, now_ms));
    }
}

static void put_domains(struct writer *out, const struct state_view *view)
{
    struct map_cursor cursor;
    struct row row = {.table = TABLE_DOMAINS};
    uint64_t verified = 0, checking = 0, failed = 0;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);) {
        verified += row.domain.verified;
        checking += row.domain.checking;
        failed += row.domain.verified == 0 && row.domain.dns == DNS_FAILED;
    }
    metric_gauge(out, "rollcall_domains", "Claimed domains in all directories.",
                 view_count(view, TABLE_DOMAINS));
    metric_gauge(out, "rollcall_domains_verified", "Claimed domains that are verified.", verified);
    metric_gauge(out, "rollcall_domains_checking",
                 "Claimed domains whose requested check is not answered yet.", checking);
    metric_gauge(out, "rollcall_domains_queued",
                 "Claimed domains that await a lookup, whether requested or periodic.",
                 workers_count_queued_domains(view));
    metric_gauge(out, "rollcall_domains_failed",
                 "Unverified domains for which the resolver gave no usable answer.", failed);
}

static void put_state_and_queues(struct writer *out, const struct metrics_source *source,
                                 const struct replica_status *status)
{
    const struct state_view *view = replica_view(source->replica);
    metric_gauge(out, "rollcall_users", "Users in all directories.", directory_count_users(view));
    metric_gauge(out, "rollcall_directories", "Directories, `default` among them.",
                 directory_count(view));
    put_warnings(out, view, clock_wall_ms());
    put_domains(out, view);
    metric_counter(out, "rollcall_audit_evictions_total",
                   "Audit records that were removed because their budget was full.",
                   view->counters.evicted);
    metric_gauge(out, "rollcall_tokens", "Replicated tokens.", view_count(view, TABLE_TOKENS));
    metric_gauge(out, "rollcall_tokens_expiring",
                 "Tokens that were used, and expire within 14 days.",
                 tokens_count_expiring(view, clock_wall_ms(),
                                       clock_wall_ms() + UINT64_C(14) * 24 * 3600 * 1000));
    metric_gauge(out, "rollcall_unswept_rows", "Rows of deleted directories that are left.",
                 count_garbage(view));
    metric_gauge(out, "rollcall_events", "Events that are kept, in all directories.",
                 view_count(view, TABLE_EVENTS));
    metric_counter(out, "rollcall_events_lost_total",
                   "Times that a reader at this node was told that it had lost events.",
                   source->calls.lost);
    put_webhooks(out, &source->calls.backlog, view->counters.lost_ms);
    metric_counter(out, "rollcall_denied_calls_total",
                   "Calls that this node denied for their token or directory.",
                   source->calls.denied);
    metric_counter(out, "rollcall_limited_calls_total",
                   "Calls refused because their directory had too many under way.",
                   source->calls.limited);
    metric_gauge(out, "rollcall_remembered_answers", "Remembered answers of recent requests.",
                 view_count(view, TABLE_ANSWERS));
    metric_gauge(out, "rollcall_waiting_writes",
                 "Writes of clients at this node that wait for an answer.", status->waiting);
    metric_gauge(out, "rollcall_waiting_write_bytes", "Bytes of these writes.",
                 status->waiting_bytes);
    metric_gauge(out, "rollcall_waiting_reads", "Reads that wait until their index is applied.",
                 status->waiting_reads);
    metric_gauge(out, "rollcall_waiting_forwarded_writes",
                 "Writes forwarded by other nodes that are not in the log yet.", status->forwarded);
    metric_gauge(out, "rollcall_connected_workers", "Connections on the workers' socket.",
                 source->workers);
    metric_gauge(out, "rollcall_sender_up", "1 when the sender of webhooks was heard within 10 s.",
                 source->sender_up);
}

/* --- the process ------------------------------------------------------------------------------ */

/* Pages in memory; 0 where it cannot be known. */
static uint64_t resident_pages(void)
{
    unsigned long long size, resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file == nullptr)
        return 0;
    if (fscanf(file, "%llu %llu", &size, &resident) != 2)
        resident = 0;
    (void)fclose(file);
    return resident;
}

static uint64_t open_descriptors(void)
{
    uint64_t count = 0;
    DIR *directory = opendir("/proc/self/fd");
    if (directory == nullptr)
        return 0;
    while (readdir(directory) != nullptr)
        count++;
    (void)closedir(directory);
    return count > 3 ? count - 3 : 0; /* ".", "..", and the one that reads them */
}

static void put_process(struct writer *out, const struct metrics_source *source)
{
    static const char cpu[] = "process_cpu_seconds_total", start[] = "process_start_time_seconds";
    struct timespec used = {0};
    struct rlimit limit = {0};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    (void)getrlimit(RLIMIT_NOFILE, &limit);
    metric_family(out, cpu, METRIC_COUNTER, "Processor time used by the node.");
    metric_sample_ns(out, cpu, nullptr, 0,
                     (uint64_t)used.tv_sec * NS_PER_S + (uint64_t)used.tv_nsec);
    metric_gauge(out, "process_resident_memory_bytes", "Resident memory of the node.",
                 resident_pages() * (uint64_t)sysconf(_SC_PAGESIZE));
    metric_gauge(out, "process_open_fds", "Open descriptors of the node.", open_descriptors());
    metric_gauge(out, "process_max_fds", "Maximum number of open descriptors.",
                 (uint64_t)limit.rlim_cur);
    metric_family(out, start, METRIC_GAUGE, "When the node was started.");
    metric_sample_ns(out, start, nullptr, 0, source->started_wall_ms * NS_PER_MS);
}

static void put_cluster_id(struct writer *out, struct raft_cluster_id cluster)
{
    static const char name[] = "rollcall_cluster_info";
    char id[CLUSTER_ID_TEXT_BYTES];
    record_cluster_id_print(cluster, id);
    const struct metric_label which = label("cluster_id", id);
    metric_family(out, name, METRIC_GAUGE, "1; the id that the cluster drew when it was founded.");
    if (cluster_id_known(cluster))
        metric_sample(out, name, &which, 1, 1);
}

void metrics_put(struct writer *out, const struct metrics_source *source)
{
    static const char info[] = "rollcall_node_info";
    struct replica_status status = replica_status(source->replica);
    struct replica_measures measures = replica_measures(source->replica);
    char id[24];
    snprintf(id, sizeof(id), "%llu", (unsigned long long)source->node);
    const struct metric_label who[] = {label("cluster", source->cluster), label("node", id),
                                       label("version", ROLLCALL_VERSION)};
    metric_family(out, info, METRIC_GAUGE, "1; which node this is.");
    metric_sample(out, info, who, ARRAY_LEN(who), 1);
    put_cluster_id(out, replica_identity(source->replica).cluster);
    put_raft(out, &status, &measures);
    put_peers(out, source);
    put_disk(out, source->dir);
    put_log(out, &status, &measures);
    put_snapshots(out, source, &status);
    put_backups(out, source);
    put_state_and_queues(out, source, &status);
    put_process(out, source);
}
