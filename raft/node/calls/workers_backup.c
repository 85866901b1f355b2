/*
 * Serves `rollcallctl backup` piece by piece, like a list. It gets one version, one directory of
 * that version, or the rows in which that version differs from the base.
 *
 * The base is a pinned version in this node's memory. A call for changes is refused if the node no
 * longer has its base, or if the base with these changes would not have the version's digest.
 */
#include "raft/node/calls/workers_state.h"

#include "raft/directory/admin/query.h"
#include "raft/directory/fsm.h"
#include "raft/node/backup.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* This is the largest ROLLCALL_BACKUP_FULL_S. */
#define BASE_LIFE_MS (UINT64_C(86400) * 1000)
/* The steps of a comparison that one piece may take. Equal rows take steps but no room. */
#define PIECE_STEPS 8192u

/* --- the base --------------------------------------------------------------------------------- */

static void drop_base(struct backup_base *base)
{
    map_drop(&base->version.rows);
    *base = (struct backup_base){0};
}

/* A state that was received from the leader shares no page with the base, which would then double
 * the node's memory. */
void workers_expire_base(struct workers *workers, uint64_t now_ms)
{
    struct backup_base *base = &workers->base;
    if (base->version.index == 0)
        return;
    if (now_ms >= base->taken_ms + BASE_LIFE_MS ||
        base->fsm != replica_fsm(workers->options.replica))
        drop_base(base);
}

/* Makes the call's version the base, or begins to compare the two. Returns false if the node does
 * not have the base that the call names. */
static bool use_base(struct open_call *open, const struct fsm *fsm)
{
    struct backup_base *base = &open->connection->workers->base;
    if (open->backup.since == 0) {
        drop_base(base);
        *base =
            (struct backup_base){{open->view.index, map_pin(&open->view.rows)}, fsm, clock_ms()};
        return true;
    }
    if (open->backup.since != base->version.index)
        return false;
    struct backup_diff *diff = open->backup.diff = malloc(sizeof(*diff));
    if (diff == nullptr)
        return false;
    diff->base = map_pin(&base->version.rows);
    diff->digest = diff->base.digest;
    map_diff_begin(&diff->walk, &diff->base, &open->view.rows);
    return true;
}

/* --- answers ---------------------------------------------------------------------------------- */

static void send_version(struct worker_connection *connection, struct open_call *open)
{
    const struct workers_options *options = &connection->workers->options;
    const struct state_view *view = &open->view;
    uint8_t at[MEMBERS_BYTES_MAX];
    struct writer members = writer_of(at, sizeof(at));
    members_put(&members, replica_members_at(options->replica, (raft_index){view->index}));
    struct call call = {
        .kind = CALL_VERSION_RESPONSE,
        .version_response =
            {.call = open->number,
             .cluster = bytes_of_text(options->cluster),
             .node = options->node,
             .index = view->index,
             .term = raft_entry_term(replica_raft(options->replica), (raft_index){view->index}).n,
             .members = writer_bytes(&members),
             .rows = view->rows.count,
             .digest = view->rows.digest,
             .users = directory_count_users(view),
             .answers = view_count(view, TABLE_ANSWERS)},
    };
    workers_send(connection, &call, strlen(options->cluster) + writer_len(&members));
}

static bool pack_changes(struct backup_diff *diff, struct writer *out)
{
    for (unsigned i = 0; i < PIECE_STEPS && writer_room(out) >= FSM_PACKED_BYTES_MAX; i++) {
        struct map_row row;
        struct bytes old;
        enum map_step step = map_diff_next(&diff->walk, &row);
        if (step == MAP_STEP_END)
            return true;
        if (step == MAP_STEP_SAME)
            continue;
        if (map_get(&diff->base, row.key, &old))
            diff->digest -= map_row_hash(row.key, old);
        if (step == MAP_STEP_REMOVED) {
            backup_removal_put(out, row.key);
        } else {
            backup_row_put(out, row);
            diff->digest += map_row_hash(row.key, row.value);
        }
    }
    return false;
}

/* Returns true after the last row. */
static bool pack(struct open_call *open, struct writer *out)
{
    if (open->backup.diff != nullptr)
        return pack_changes(open->backup.diff, out);
    if (open->backup.excerpt.name.len > 0)
        return excerpt_pack(&open->backup.excerpt, &open->view, out);
    open->backup.rank = fsm_pack(&open->view.rows, open->backup.rank, out);
    return open->backup.rank == open->view.rows.count;
}

static void send_piece(struct worker_connection *connection, struct open_call *open)
{
    uint8_t chunk[BACKUP_CHUNK_BYTES];
    LENT struct writer out = writer_of(chunk, sizeof(chunk));
    bool last = pack(open, &out);
    const struct backup_diff *diff = open->backup.diff;
    if (last && diff != nullptr && diff->digest != open->view.rows.digest) {
        log_event("backup_mismatch", "index=%" PRIu64 " since=%" PRIu64, open->view.index,
                  open->backup.since);
        workers_refuse_call(open, CALL_NO_BASE);
        return;
    }
    struct call call = {.kind = CALL_PIECE,
                        .piece = {.call = open->number, .last = last, .rows = writer_bytes(&out)}};
    workers_send(connection, &call, writer_len(&out));
    if (last)
        workers_close_call(open);
}

void workers_send_backup(struct open_call *open)
{
    struct fsm *fsm = replica_fsm(open->connection->workers->options.replica);
    open->state = OPEN_PAUSED;
    if (open->pinned) {
        send_piece(open->connection, open);
        return;
    }
    struct fsm_version version = fsm->ops->pin(fsm);
    open->pinned = true;
    open->view = (struct state_view){.index = version.index, .rows = version.rows};
    if (open->backup.uses_base && !use_base(open, fsm)) {
        workers_refuse_call(open, CALL_NO_BASE);
        return;
    }
    struct bytes name = open->backup.excerpt.name;
    if (name.len > 0) {
        open->view.indexes = map_pin(&state_view(state_of(fsm))->indexes);
        log_event("backup_served", "index=%" PRIu64 " directory=%.*s", version.index, (int)name.len,
                  (const char *)name.at);
    } else {
        log_event("backup_served", "index=%" PRIu64, version.index);
    }
    send_version(open->connection, open);
}
