/* The chunks of a QUERY. The first is read from the current version, which is pinned only if more
 * chunks follow. */
#include "raft/node/workers/workers_state.h"

_Static_assert(SELECT_ITEM_BYTES_MAX <= CALL_CHUNK_BYTES_MAX, "a chunk holds any resource");

void workers_send_resources(struct list *list, const struct directory_row *directory)
{
    struct workers *workers = list->connection->workers;
    const struct state_view *view =
        list->pinned ? &list->view : replica_view(workers->options.replica);
    const struct call_query *ask = &list->ask.query;
    if (!list->pinned) {
        list->search.directory = directory->number;
        list->changed = directory->changed;
        list->selection = (struct selection){.directory = directory->number,
                                             .types = ask->types,
                                             .links = ask->links,
                                             .ref = ask->ref,
                                             .after = ask->after,
                                             .skip = ask->skip,
                                             .limit = ask->limit,
                                             .filters = {ask->user_filter, ask->group_filter}};
    }
    static uint8_t chunk[CALL_CHUNK_BYTES_MAX];
    struct writer out = writer_of(chunk, sizeof(chunk));
    bool last = select_next(view, &list->selection, &out, &workers->rows);
    bool scans = !last && !list->pinned && select_scans(view, &list->selection);
    list->total = list->selection.total;
    workers_send_chunk(list, view, writer_bytes(&out), last, scans);
}
