/* Opening a replica, and putting its log and its state together. */
#include "raft/replica/turn.h"

#include "raft/replica/members/identity.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENTRY_BYTES_HELD (RAFT_UNCOMMITTED_BYTES_MAX + (1u << 20))

static void wal_is_durable(void *context, struct raft_mark mark)
{
    struct replica *replica = context;
    replica->durable = true;
    replica->mark = mark;
}

static void wal_failed(void *context, const char *what, int error)
{
    struct replica *replica = context;
    driver_fail(&replica->driver, what, error);
}

static void wal_was_scrubbed(void *context, const struct wal_scrubbed *scrubbed)
{
    struct replica *replica = context;
    if (repair_scrubbed(&replica->repair, &replica->driver, scrubbed))
        replica->saves.wanted = true;
}

static int allocate(struct replica *replica)
{
    replica->raft = calloc(1, raft_size());
    if (replica->raft == nullptr)
        return -ENOMEM;
    int result = writes_init(&replica->writes, replica->driver.options.random);
    if (result == 0)
        result = reads_init(&replica->reads, replica->driver.options.random);
    if (result == 0)
        result = entries_init(&replica->entries, REPLICA_WAITING_MAX, ENTRY_BYTES_HELD);
    return result;
}

int replica_open(const struct replica_options *options, struct replica **ret_replica,
                 struct wal_recovered *ret_recovered)
{
    memset(ret_recovered, 0, sizeof(*ret_recovered));
    struct replica *replica = calloc(1, sizeof(*replica));
    if (replica == nullptr)
        return -ENOMEM;
    replica->driver = (struct driver){
        .options = *options,
        .entries = &replica->entries,
        .membership = &replica->membership,
        .flush = &replica->flush,
        .measures = &replica->measures,
        .frame = replica->frame,
        .scratch = replica->scratch,
    };
    saves_init(&replica->saves);
    int result = allocate(replica);
    struct wal_options wal_options = {
        .disk = options->disk,
        .runner = options->runner,
        .node = options->node,
        .cluster = options->cluster,
        .alone = identity_is_alone(options),
        .checks_snapshot = true, /* See state_covers_damage. */
        .generation = options->random,
        .segment_bytes = options->segment_bytes,
        .on_durable = wal_is_durable,
        .on_scrubbed = wal_was_scrubbed,
        .on_failed = wal_failed,
        .context = replica,
        .measure_ns = options->measure_ns,
    };
    if (result == 0)
        result = wal_open(&wal_options, &replica->driver.wal, ret_recovered);
    if (result == 0)
        result = identity_open(&replica->driver, ret_recovered, &replica->members_ignored);
    if (result == 0)
        membership_open(&replica->membership, &replica->driver);
    if (result != 0) {
        replica_close(replica);
        return result;
    }
    replica->recovered = *ret_recovered;
    *ret_replica = replica;
    return 0;
}

void replica_close(struct replica *replica)
{
    if (replica == nullptr)
        return;
    wal_close(replica->driver.wal);
    snapshot_send_drop_all(&replica->sends);
    snapshot_receive_give_up(&replica->receive);
    fsm_destroy(replica->driver.fsm);
    entries_done(&replica->entries);
    reads_done(&replica->reads);
    writes_done(&replica->writes);
    free(replica->raft);
    free(replica);
}

struct record_identity replica_identity(const struct replica *replica)
{
    return wal_identity(replica->driver.wal);
}

bool replica_is_alone(const struct replica *replica)
{
    return driver_alone(&replica->driver);
}

bool replica_members_ignored(const struct replica *replica)
{
    return replica->members_ignored;
}

void replica_identify(struct replica *replica, struct raft_cluster_id cluster)
{
    assert(replica->driver.fsm == nullptr && !cluster_id_known(replica_identity(replica).cluster));
    identity_learn(&replica->driver, cluster, "of the snapshot that this node's Redis holds");
}

void replica_join(struct replica *replica, const struct members *members, raft_index index)
{
    struct membership *membership = &replica->membership;
    assert(index.n > 0 && cluster_id_known(members->cluster));
    membership->told = *members;
    membership->told_index = index;
    membership_open(membership, &replica->driver);
    identity_join(&replica->driver, members);
}

/* --- start ------------------------------------------------------------------------------------ */

/* What is on this node's disk, or in its store, is of two clusters. */
static bool is_mixed(const struct replica *replica, const struct members *members)
{
    return cluster_id_differ(members->cluster, wal_identity(replica->driver.wal).cluster);
}

/*
 * A damaged configuration is taken to be the one before: a damaged node does not lead, so nothing
 * is counted by it until the entry is repaired (replica/recovery/repair.c).
 */
static int decode_members(const struct replica *replica, raft_index index, struct bytes payload,
                          struct members *ret_members)
{
    raft_index lost;
    if (wal_has_lost_payload(replica->driver.wal, index, index, &lost))
        *ret_members = *membership_newest(&replica->membership);
    else if (members_decode(payload, ret_members) != 0)
        return -EPROTONOSUPPORT; /* its checksum is right: a later version wrote it */
    return is_mixed(replica, ret_members) ? -EXDEV : 0;
}

static int restore_entry(void *context, raft_index index, raft_term term, enum raft_entry_kind kind,
                         struct bytes payload)
{
    struct replica *replica = context;
    if (kind != RAFT_CONFIGURATION)
        return raft_restore_entry(replica->raft, term, (uint32_t)payload.len, nullptr);
    struct members members;
    int result = decode_members(replica, index, payload, &members);
    if (result != 0)
        return result;
    struct raft_configuration configuration = members_configuration(&members);
    result = raft_restore_entry(replica->raft, term, (uint32_t)payload.len, &configuration);
    if (result == 0)
        membership_add(&replica->membership, &replica->driver, index, &members);
    return result;
}

/* What the snapshot held is not where the log begins, among others: they have it. */
static void log_missing_state(const struct replica *replica)
{
    if (!driver_lacks_state(&replica->driver))
        return;
    driver_log(&replica->driver, "state_missing",
               "the log begins after entry %" PRIu64 " and Redis holds %s%" PRIu64
               ": the node fetches the state from another node",
               replica->driver.log_start,
               replica->driver.applied == 0 ? "nothing, index " : "only entries up to ",
               replica->driver.applied);
}

/* Rule (12) of wal.h: returns true if the state has all entries that were cut at this start. */
static bool state_replaces_cut(const struct replica *replica, const struct replica_state *state)
{
    struct raft_floor end = replica->recovered.uncut_end;
    return end.known && index_less(replica->recovered.last, end.index) &&
           fsm_status(state->fsm).index == end.index.n && term_equal(state->term, end.term);
}

/*
 * Alone, the state must lie within the log: what the log lacks before it, or has lost after it, is
 * gone. Among others both can be had from them. What was restored begins a log.
 */
static int state_fits_log(const struct replica *replica, const struct replica_state *taken,
                          char *ret_text, size_t text_bytes)
{
    uint64_t start = replica->recovered.start.n, last = replica->recovered.last.n;
    uint64_t state = fsm_status(taken->fsm).index;
    if (taken->restored || !driver_alone(&replica->driver) || (state >= start && state <= last))
        return 0;
    if (state_replaces_cut(replica, taken))
        return 0;
    if (state < start)
        snprintf(ret_text, text_bytes,
                 "the log begins after entry %" PRIu64 " and the snapshot in Redis holds %s%" PRIu64
                 ": the users before are not here; bring back the Redis data of this node (or its "
                 "newest copy), or restore the node from its peers or a backup",
                 start, state == 0 ? "nothing, index " : "only entries up to ", state);
    else
        snprintf(ret_text, text_bytes,
                 "the snapshot in Redis holds entries up to %" PRIu64
                 " and the log ends at %" PRIu64
                 ": the log was lost or is an old copy; bring back its directory, or restore the "
                 "node from its peers or a backup",
                 state, last);
    return -ESTALE;
}

/* Rule (12) of wal.h: no peer can repair a single node's entries, so its state must have them. */
static int state_covers_damage(const struct replica *replica, const struct replica_state *taken,
                               char *ret_text, size_t text_bytes)
{
    uint64_t state = fsm_status(taken->fsm).index;
    if (state >= replica->recovered.last_damaged.n)
        return 0;
    snprintf(ret_text, text_bytes, "the snapshot in Redis holds %s%" PRIu64 ", and %s",
             state == 0 ? "nothing, index " : "only entries up to ", state,
             replica->recovered.text);
    return -EBADMSG;
}

static bool find_lost(const struct replica *replica, raft_index index,
                      struct wal_lost_payload *ret_lost)
{
    for (uint32_t i = 0; wal_lost_payload(replica->driver.wal, i, ret_lost); i++) {
        if (index_equal(ret_lost->index, index))
            return true;
    }
    return false;
}

/* Entries first … last; of damaged ones what their headers say, with a payload of zeros. */
static int read_known(const struct replica *replica, raft_index first, raft_index last,
                      wal_each *each, void *context)
{
    static const uint8_t zeros[RAFT_ENTRY_BYTES_MAX];
    raft_index lost;
    int result = 0;
    while (result == 0 && !index_less(last, first)) {
        bool has_lost = wal_has_lost_payload(replica->driver.wal, first, last, &lost);
        raft_index to = {has_lost ? lost.n - 1 : last.n};
        if (!index_less(to, first))
            result = wal_read(replica->driver.wal, first, to, each, context);
        struct wal_lost_payload known;
        if (result == 0 && has_lost && find_lost(replica, lost, &known))
            result = each(context, lost, known.term, known.kind, bytes_of(zeros, known.length));
        first = has_lost ? index_next(lost) : index_next(last);
    }
    return result;
}

/* The term of the state's last entry in the log, if the log has it. */
static int term_in_log(const struct replica *replica, raft_index state, bool *ret_has,
                       raft_term *ret_term)
{
    const struct wal_recovered *recovered = &replica->recovered;
    *ret_has = !index_less(state, recovered->start) && !index_less(recovered->last, state);
    *ret_term = recovered->start_term;
    if (!*ret_has || index_equal(state, recovered->start))
        return 0;
    return read_known(replica, state, state, wal_take_term, ret_term);
}

/* Alone: with others the log would go, see choose_start; alone nobody knows which of the two. */
static int state_is_of_log(const struct replica *replica, const struct replica_state *state,
                           char *ret_text, size_t text_bytes)
{
    raft_index index = {fsm_status(state->fsm).index};
    bool has = false;
    raft_term term;
    int result = driver_alone(&replica->driver) ? term_in_log(replica, index, &has, &term) : 0;
    if (result != 0 || !has || index.n == 0 || term_equal(term, state->term))
        return 0; /* what cannot be read is told when all of it is read */
    snprintf(
        ret_text, text_bytes,
        "entry %" PRIu64 " is of term %" PRIu64 " in the snapshot in Redis and of term %" PRIu64
        " in the log: snapshot and log do not belong together; restore both from the same copy",
        index.n, state->term.n, term.n);
    return -ESTALE;
}

static bool is_new_member(const struct replica *replica)
{
    const struct driver *driver = &replica->driver;
    const struct member *self =
        members_find(&replica->membership.told, (raft_node_id){driver->options.node});
    return replica->recovered.hard.term.n == 0 && self != nullptr &&
           (self->roles & (MEMBER_VOTER | MEMBER_OUTGOING)) == 0 && self->disk != 0 &&
           self->disk == wal_identity(driver->wal).disk;
}

/*
 * Where the core begins: at the state, of the log before it nothing is asked any more. Where the
 * state does not reach the log, at the log's start: the state is to come from another node. Where
 * the log does not have the state's last entry, the log goes: the crash came between a snapshot
 * from another node and the log that belongs to it.
 */
static int choose_start(struct replica *replica, const struct replica_state *state,
                        struct raft_saved *saved, bool *ret_drop_log)
{
    const struct wal_recovered *recovered = &replica->recovered;
    raft_index index = {fsm_status(state->fsm).index};
    bool has = false;
    raft_term term;
    int result = term_in_log(replica, index, &has, &term);
    if (result != 0)
        return result;
    *saved = (struct raft_saved){
        .hard = recovered->hard,
        .snapshot_index = index,
        .log_start = index,
        .log_start_term = has ? term : state->term,
    };
    /* Storage that never held a term is new, or was wiped: what it promised it does not know. But
     * where the log of the others names this very disk it is new, and promised nothing. */
    if (is_new_member(replica))
        saved->hard.term.n = 1;
    else if (!driver_alone(&replica->driver) && recovered->hard.term.n == 0)
        saved->hard.recovering = true;
    if (saved->hard.recovering && recovered->last.n == 0 && !state->restored &&
        recovered->hard.term.n == 0)
        saved->hard.emptied = true;
    *ret_drop_log = state->restored || (!driver_alone(&replica->driver) &&
                                        (index_less(recovered->last, index) ||
                                         (has && index.n > 0 && !term_equal(term, state->term))));
    if (state_replaces_cut(replica, state))
        *ret_drop_log = true;
    if (*ret_drop_log)
        saved->log_start_term = state->term;
    if (index_less(index, recovered->start) && !*ret_drop_log) {
        saved->snapshot_index = saved->log_start = recovered->start;
        saved->log_start_term = recovered->start_term;
    }
    if (term_less(saved->hard.term, saved->log_start_term)) { /* the snapshot teaches it */
        saved->hard.term = saved->log_start_term;
        saved->hard.voted = false;
        saved->hard.vote.n = 0;
    }
    return 0;
}

static int restore_core(struct replica *replica, const struct replica_state *state,
                        raft_index *ret_last)
{
    struct raft_options options = {
        .self = {replica->driver.options.node},
        .election_ms = replica->driver.options.election_ms,
        .heartbeat_ms = replica->driver.options.heartbeat_ms,
        .seed = replica->driver.options.random,
    };
    struct raft_saved saved = {.damaged = false};
    bool drop_log = false;
    int result = choose_start(replica, state, &saved, &drop_log);
    raft_index lost;
    /* A state that does not reach the log says who the members were. Who votes now the directory
     * remembers (identity.h); the rest comes with the state of another node: install. */
    bool older = fsm_status(state->fsm).index < saved.log_start.n;
    raft_index since = {older ? 0 : saved.log_start.n};
    membership_begin(&replica->membership, &replica->driver, since,
                     older ? nullptr : &state->members);
    saved.configuration = members_configuration(membership_newest(&replica->membership));
    saved.outdated = older && wal_identity(replica->driver.wal).members == 0;
    saved.implied = !older && !cluster_id_known(membership_newest(&replica->membership)->cluster);
    saved.damaged = result == 0 && !drop_log &&
                    wal_has_lost_payload(replica->driver.wal, index_next(saved.snapshot_index),
                                         replica->recovered.last, &lost);
    if (result == 0)
        result = raft_init(replica->raft, &options, &saved, &replica->raft);
    replica->driver.raft = replica->raft;
    if (saved.hard.is_fenced) {
        replica->measures.diverged++;
        driver_log(&replica->driver, "log_diverged",
                   "a leader has found that this node has another history, so it stays out of the "
                   "cluster; see docs/operate/repair.md");
    }
    *ret_last = drop_log ? saved.log_start : replica->recovered.last;
    if (result == 0 && !drop_log && index_less(saved.log_start, *ret_last))
        result =
            read_known(replica, index_next(saved.log_start), *ret_last, restore_entry, replica);
    /* What differs from what the disk said is durable before anything is said of it. */
    const struct wal_recovered *recovered = &replica->recovered;
    if (result == 0 && (!term_equal(saved.hard.term, recovered->hard.term) ||
                        saved.hard.recovering != recovered->hard.recovering))
        wal_hard_state(replica->driver.wal, &saved.hard);
    if (result == 0 && drop_log && wal_room(replica->driver.wal) == 0)
        result = -ENOSPC;
    if (result == 0 && drop_log)
        wal_reset(replica->driver.wal, saved.log_start, saved.log_start_term);
    if (result == 0) {
        identity_start(&replica->driver);
        wal_flush(replica->driver.wal, true);
    }
    if (result == 0 && raft_status(replica->raft).log_full)
        result = -ENOBUFS;
    replica->driver.log_start = drop_log ? saved.log_start.n : replica->recovered.start.n;
    replica->driver.committed = saved.log_start.n;
    return result;
}

/* The last configurations of a log, in a ring. */
struct configurations {
    uint64_t count;
    raft_index index[RAFT_CONFIGURATIONS_MAX];
};

static int count_configuration(void *context, raft_index index, raft_term term,
                               enum raft_entry_kind kind, struct bytes payload)
{
    struct configurations *found = context;
    (void)term, (void)payload;
    if (kind == RAFT_CONFIGURATION)
        found->index[found->count++ % RAFT_CONFIGURATIONS_MAX] = index;
    return 0;
}

static int take_configuration(void *context, raft_index index, raft_term term,
                              enum raft_entry_kind kind, struct bytes payload)
{
    struct replica_state *state = context;
    (void)index, (void)kind;
    state->term = term;
    return members_decode(payload, &state->members) == 0 ? 0 : -EPROTONOSUPPORT;
}

/*
 * The disk drops whole segments, so after a lost snapshot the log may hold more configurations than
 * the core does. The core never held more, so the surplus was in a snapshot and is committed. The
 * log is taken to begin after the surplus, and the state is replayed up to there. If entries for
 * that are gone or damaged, the state comes from another node. -ENOBUFS: there is no surplus.
 */
static int pass_old_configurations(struct replica *replica, struct replica_state *state)
{
    struct wal_recovered *recovered = &replica->recovered;
    struct configurations found = {.count = 0};
    raft_index index = {fsm_status(state->fsm).index};
    bool reaches_log = !index_less(index, recovered->start);
    int result = read_known(replica, index_next(reaches_log ? index : recovered->start),
                            recovered->last, count_configuration, &found);
    if (result != 0 || found.count < RAFT_CONFIGURATIONS_MAX)
        return result != 0 ? result : -ENOBUFS;
    raft_index start = found.index[found.count % RAFT_CONFIGURATIONS_MAX];
    recovered->start = start;
    result = read_known(replica, start, start, wal_take_term, &recovered->start_term);
    if (result != 0 || !reaches_log)
        return result;
    result = replica_replay(replica, state->fsm, start);
    if (result == -EBADMSG && !driver_alone(&replica->driver))
        return 0;
    return result != 0 ? result : read_known(replica, start, start, take_configuration, state);
}

static int restore(struct replica *replica, struct replica_state state, raft_index *ret_last)
{
    if (is_mixed(replica, &state.members))
        return -EXDEV;
    int result = restore_core(replica, &state, ret_last);
    if (result != -ENOBUFS)
        return result;
    result = pass_old_configurations(replica, &state);
    return result != 0 ? result : restore_core(replica, &state, ret_last);
}

/*
 * A restored log has no entry before the cluster's id is known. From then on it begins at the base
 * that the id selects (map/fsm.h), on all nodes alike. The store keeps the provisional state until
 * the next snapshot, so each start until then moves that state to the base again.
 */
void replica_move_to_base(struct replica *replica)
{
    struct driver *driver = &replica->driver;
    const struct members *members = membership_newest(&replica->membership);
    if (cluster_id_known(members->cluster))
        return;
    struct raft_cluster_id cluster = wal_identity(driver->wal).cluster;
    raft_index last = raft_status(replica->raft).last;
    raft_index base = {driver->fsm->ops->base(driver->fsm, cluster.high)};
    if (!cluster_id_known(cluster) || last.n != driver->applied || index_equal(base, last))
        return;
    struct raft_configuration founders = members_configuration(members);
    struct raft_event event = {
        .kind = RAFT_SNAPSHOT_INSTALLED,
        .now_ms = driver->stepped_ms,
        .snapshot_installed = {.index = base,
                               .term = raft_entry_term(replica->raft, last),
                               .configuration = &founders,
                               .implied = true},
    };
    raft_step(replica->raft, &event, &replica->output);
    assert(replica->output.persist.reset);
    replica_persist(replica, &replica->output.persist);
    driver->fsm->ops->move_to_base(driver->fsm, cluster.high);
    driver->applied = driver->committed = base.n;
    saves_begin_with(&replica->saves, base.n);
}

int replica_start(struct replica *replica, const struct replica_state *take_state, char *ret_text,
                  size_t text_bytes)
{
    uint64_t seed = replica_identity(replica).cluster.high;
    if (take_state->fsm->ops->base(take_state->fsm, seed) == replica->recovered.start.n)
        take_state->fsm->ops->move_to_base(take_state->fsm, seed);
    raft_index last;
    assert(!take_state->restored || replica->recovered.last.n == 0);
    int result = state_fits_log(replica, take_state, ret_text, text_bytes);
    if (result == 0)
        result = state_covers_damage(replica, take_state, ret_text, text_bytes);
    if (result == 0 && !take_state->restored)
        result = state_is_of_log(replica, take_state, ret_text, text_bytes);
    if (result != 0)
        return result;
    result = restore(replica, *take_state, &last);
    if (result == -ENOBUFS) {
        snprintf(ret_text, text_bytes,
                 "the log holds %u terms since the last snapshot, which is the maximum: the node "
                 "was started too often without saving one; make sure that Redis answers, and "
                 "restore the node from its peers or a backup",
                 RAFT_TERM_RUNS_MAX);
        return result;
    }
    if (result != 0) {
        snprintf(ret_text, text_bytes, "the log cannot be %s: %s",
                 result == -ENOSPC ? "begun again" : "read back",
                 result == -EXDEV
                     ? "the log or the snapshot in Redis belongs to another cluster than the hard "
                       "state: files of two clusters were mixed; restore all from the same copy"
                 : result == -EPROTONOSUPPORT
                     ? "it has an entry from a newer version of Rollcall: start that version"
                     : strerror(-result));
        return result;
    }
    uint64_t index = fsm_status(take_state->fsm).index;
    assert(index >= replica->recovered.last_damaged.n);
    entries_reset(&replica->entries, index_next(last));
    replica->driver.fsm = take_state->fsm;
    replica->driver.applied = index;
    if (index > 0)
        digests_applied(&replica->digests, &replica->driver);
    saves_begin_with(&replica->saves, index);
    lives_begin(&replica->lives, &replica->driver);
    replica->membership.fresh = 0; /* nobody knows anything of anybody yet */
    log_missing_state(replica);
    replica_move_to_base(replica);
    return 0;
}
