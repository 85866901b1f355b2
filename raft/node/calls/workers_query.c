/*
 * Answers a QUERY call in chunks. The first chunk is read from the current version of the state,
 * which is pinned only if more chunks follow.
 */
#include "raft/node/calls/workers_state.h"

#include "raft/directory/protocol/senders.h"
#include "raft/directory/store/links.h"

static_assert(SELECT_ITEM_BYTES_MAX <= CALL_CHUNK_BYTES_MAX, "a chunk holds any resource");

static void begin(struct open_call *open, const struct directory_row *directory)
{
    const struct call_query *ask = &open->query.ask;
    bool is_of_provider = open->token_role == TOKEN_WRITE && open->token_directory[0] != '\0' &&
                          (ask->links & CALL_SEES_ALL) == 0;
    bool omits_modified =
        is_of_provider && ask->ref == 0 && (ask->links & CALL_KEEPS_TIMES) == 0 &&
        senders_skips_by_time(directory_profile(workers_view(open), directory->number).provider);
    open->directory = directory->number;
    open->query.changed = directory->changed;
    if (ask->ref != 0 && ref_type(ask->ref) == ITEM_USER)
        open->query.changed = links_may_have_left(workers_view(open), directory, ref_id(ask->ref));
    open->query.selection = (struct selection){.directory = directory->number,
                                               .etag_base = directory->etag_base,
                                               .is_of_provider = is_of_provider,
                                               .omits_modified = omits_modified,
                                               .types = ask->types,
                                               .links = ask->links,
                                               .ref = ask->ref,
                                               .after = ask->after,
                                               .skip = ask->skip,
                                               .limit = ask->limit,
                                               .filters = {ask->user_filter, ask->group_filter}};
}

void workers_send_resources(struct open_call *open, const struct directory_row *directory)
{
    const struct state_view *view = workers_view(open);
    if (!open->pinned)
        begin(open, directory);
    static uint8_t chunk[CALL_CHUNK_BYTES_MAX];
    LENT struct writer out = writer_of(chunk, sizeof(chunk));
    bool last = select_next(view, &open->query.selection, &out);
    if (open->query.selection.is_too_costly) {
        workers_refuse_call(open, CALL_TOO_COSTLY);
        return;
    }
    bool scans = !last && !open->pinned && select_scans(view, &open->query.selection);
    workers_send_chunk(
        open,
        (struct call_users){.changed = open->query.changed,
                            .last = last,
                            .total = last ? open->query.selection.total : CALL_COUNTING,
                            .users = writer_bytes(&out)},
        scans);
}

/*
 * Answers a write, and sends the resource that it wrote. The replica calls this before it applies
 * the next entry, so the current state is exactly the write's result. The resource is normally read
 * at once: pinning the state for later would force the next entry to copy the pages that it changes
 * (map/map.h). But if this turn of the event loop has already sent WORKERS_TURN_BYTES, the state is
 * pinned and the call is queued.
 */
void workers_show_written(struct open_call *open, struct call_written written)
{
    struct workers *workers = open->connection->workers;
    const struct state_view *view = replica_view(workers->options.replica);
    struct users_answer answer;
    struct directory_row directory;
    written.more = users_answer_decode(written.answer, &answer) == 0 &&
                   answer.kind == USERS_SCIM_DONE && answer.scim_done.ref != 0 &&
                   directory_find(view, open->scope.directory, &directory);
    workers_answer(open, &(struct call){.kind = CALL_WRITTEN, .written = written},
                   written.answer.len);
    if (!written.more) {
        workers_close_call(open);
        return;
    }
    uint8_t type = (uint8_t)(1u << ref_type(answer.scim_done.ref));
    struct call_query query = {.types = type,
                               .links = open->write.links ? type : 0,
                               .ref = answer.scim_done.ref,
                               .limit = 1};
    open->kind = OPEN_QUERY;
    open->query = (struct open_query){.ask = query};
    if (workers->bytes < WORKERS_TURN_BYTES) {
        workers_send_resources(open, &directory);
        return;
    }
    begin(open, &directory);
    open->view = view_pin(view);
    open->pinned = true;
    workers_move(open, OPEN_QUEUED);
}
