/* One version, or one directory of it, for rollcallctl backup: piece by piece, like a list. */
#include "raft/node/calls/workers_state.h"

#include "raft/directory/admin/query.h"
#include "raft/directory/fsm.h"
#include "raft/node/backup.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <string.h>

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

/* Returns true after the last row. */
static bool pack(struct open_call *open, struct writer *out)
{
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
