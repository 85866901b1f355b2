/* The chunks of a QUERY. The first is read from the current version, which is pinned only if more
 * chunks follow. */
#include "raft/node/workers/workers_state.h"

_Static_assert(SELECT_ITEM_BYTES_MAX <= CALL_CHUNK_BYTES_MAX, "a chunk holds any resource");

static void begin(struct list *list, const struct directory_row *directory)
{
    const struct call_query *ask = &list->ask.query;
    list->search.directory = directory->number;
    list->changed = directory->changed;
    list->selection = (struct selection){.directory = directory->number,
                                         .etag_base = directory->etag_base,
                                         .types = ask->types,
                                         .links = ask->links,
                                         .ref = ask->ref,
                                         .after = ask->after,
                                         .skip = ask->skip,
                                         .limit = ask->limit,
                                         .filters = {ask->user_filter, ask->group_filter}};
}

void workers_send_resources(struct list *list, const struct directory_row *directory)
{
    struct workers *workers = list->connection->workers;
    const struct state_view *view =
        list->pinned ? &list->view : replica_view(workers->options.replica);
    if (!list->pinned)
        begin(list, directory);
    static uint8_t chunk[CALL_CHUNK_BYTES_MAX];
    struct writer out = writer_of(chunk, sizeof(chunk));
    bool last = select_next(view, &list->selection, &out);
    if (list->selection.is_too_costly) {
        workers_refuse_list(list, CALL_TOO_COSTLY);
        return;
    }
    bool scans = !last && !list->pinned && select_scans(view, &list->selection);
    list->total = list->selection.total;
    workers_send_chunk(list, view, writer_bytes(&out), last, scans);
}

/*
 * The replica calls this between two entries, so the current version is the one that the write
 * made. It is read at once, within the entries' budget of work, because a pin makes the next entry
 * copy pages of the map. Beyond the bytes of a turn, or if its directory is due for a rest, it is
 * pinned, and the list waits like any other.
 */
void workers_show_written(struct list *list, struct call_written written)
{
    struct workers *workers = list->connection->workers;
    const struct state_view *view = replica_view(workers->options.replica);
    struct users_answer answer;
    struct directory_row directory;
    written.more = users_answer_decode(written.answer, &answer) == 0 &&
                   answer.kind == USERS_SCIM_DONE && answer.scim_done.ref != 0 &&
                   directory_find(view, list->scope.directory, &directory);
    workers_answer(list, &(struct call){.kind = CALL_WRITTEN, .written = written},
                   written.answer.len);
    if (!written.more) {
        workers_close_list(list);
        return;
    }
    uint8_t type = (uint8_t)(1u << ref_type(answer.scim_done.ref));
    struct call_query query = {.types = type,
                               .links = list->ask.write.links ? type : 0,
                               .ref = answer.scim_done.ref,
                               .limit = 1};
    list->ask = (struct call){.kind = CALL_QUERY, .query = query};
    if (workers->bytes < WORKERS_TURN_BYTES && list->share->rendering < WORKERS_LONG_WORK) {
        workers_send_resources(list, &directory);
        return;
    }
    begin(list, &directory);
    list->view = view_pin(view);
    list->pinned = true;
    workers_move(list, LIST_QUEUED);
}
