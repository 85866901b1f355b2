/* The chunks of a LIST. The first is read from the current version, which is pinned only if more
 * chunks follow. */
#include "raft/directory/history/refusals.h"
#include "raft/node/workers/workers_state.h"

/* A scan that has found nothing sends one of so many chunks, and every one after this time. */
#define SILENT_CHUNKS 8u
#define SILENT_MS     1000u

static void begin(struct open_call *open, const struct state_view *view,
                  const struct directory_row *directory)
{
    static const enum search_kind kinds[] = {[CALL_BY_ID] = SEARCH_ALL,
                                             [CALL_BY_NAME] = SEARCH_NAME,
                                             [CALL_BY_EMAIL] = SEARCH_EMAIL,
                                             [CALL_BY_BEGINNING] = SEARCH_PREFIX};
    struct call_list *ask = &open->list.ask;
    open->list.changed =
        open->need.global ? view->index : directory->changed + directory->etag_base;
    open->list.search = open->list.counted = (struct search){
        .kind = open->need.global ? SEARCH_ALL : kinds[ask->by],
        .directory = directory->number,
        .sought = ask->text,
        .text = ask->after_text,
        .etag_base = directory->etag_base,
    };
    open->list.search.id = ask->after;
    if (ask->count == 0 || open->list.search.kind != SEARCH_ALL)
        return;
    ask->count = 0;
    bool last;
    struct directory_row one;
    open->list.total =
        ask->by == CALL_BY_ID ? search_count(view, directory->number)
        : open->is_of_link
            ? tokens_list_details(view, bytes_of_text(open->token_directory), 0, 0, NULL, &last)
        : ask->by == CALL_BY_CUSTOMER ? directory_find_customer(view, ask->text, &one)
        : ask->by == CALL_BY_TOKENS   ? view_count(view, TABLE_TOKENS)
                                      : directory_count(view);
}

/* Packs the next directories or tokens, and moves the call past them. */
static uint32_t next_infos(struct open_call *open, const struct state_view *view,
                           struct writer *out, bool *ret_last)
{
    struct call_list *ask = &open->list.ask;
    struct directory_row one;
    uint32_t packed = 0;
    bool details = ask->by != CALL_BY_DIRECTORIES;
    struct bytes own = bytes_of_text(open->is_of_link ? open->token_directory : "");
    *ret_last = true;
    if (ask->by == CALL_BY_TOKENS && open->connection->version < CALL_VERSION_WORKER &&
        own.len == 0)
        packed = tokens_list(view, ask->after, ask->limit, out, ret_last);
    else if (ask->by == CALL_BY_TOKENS)
        packed = tokens_list_details(view, own, ask->after, ask->limit, out, ret_last);
    else if (ask->text.len == 0)
        packed = directory_list(view, ask->after_text, ask->limit, details, out, ret_last);
    else if ((ask->by == CALL_BY_CUSTOMER ? directory_find_customer
                                          : directory_find)(view, ask->text, &one) &&
             (own.len == 0 || bytes_equal(own, one.name)))
        put_directory_info(out, directory_describe(view, &one, details));
    struct reader in = reader_of(writer_bytes(out));
    for (uint32_t i = 0; i < packed; i++) {
        struct writer name = writer_of(open->list.name, sizeof(open->list.name));
        if (ask->by == CALL_BY_TOKENS)
            ask->after = get_token_info(&in).id;
        else
            put_raw(&name, get_directory_info(&in).name);
        ask->after_text = writer_bytes(&name);
    }
    return packed;
}

void workers_send_users(struct open_call *open, const struct directory_row *directory)
{
    const struct state_view *view = workers_view(open);
    struct call_list *ask = &open->list.ask;
    static uint8_t chunk[CALL_CHUNK_BYTES_MAX];
    LENT struct writer out = writer_of(chunk, sizeof(chunk));
    bool last = false, counted = true;
    uint32_t rows = 0, packed = 0;
    if (!open->pinned)
        begin(open, view, directory);
    if (ask->count != 0)
        rows = search_next(view, &open->list.counted, 0, NULL, &counted);
    open->list.total += rows;
    ask->count = !counted;
    if (counted)
        packed = open->need.global ? next_infos(open, view, &out, &last)
                                   : search_next(view, &open->list.search, ask->limit, &out, &last);
    bool scans = !open->need.global && (ask->limit == 0 || !counted);
    if (ask->limit > 0 && (ask->limit -= packed) == 0)
        last = true;
    workers_send_chunk(open,
                       (struct call_users){.changed = open->list.changed,
                                           .last = last,
                                           .total = counted ? open->list.total : CALL_COUNTING,
                                           .users = writer_bytes(&out)},
                       scans);
}

void workers_send_refusals(struct open_call *open, const struct directory_row *directory)
{
    const struct state_view *view = workers_view(open);
    static uint8_t chunk[CALL_CHUNK_BYTES_MAX];
    LENT struct writer out = writer_of(chunk, sizeof(chunk));
    if (view->counters.format < STATE_FORMAT_BOUNDS) {
        workers_refuse_call(open, CALL_FORMAT);
        return;
    }
    bool last = refusals_list(view, directory->number, &open->refusals.rank, &out);
    workers_send_chunk(open, (struct call_users){.last = last, .users = writer_bytes(&out)}, false);
}

/* A QUERY waits until another scan ends, and then begins again. It holds no version meanwhile. */
static void wait_or_refuse(struct open_call *open)
{
    uint64_t now_ms = clock_ms();
    open->until_ms = open->opened_ms + WORKERS_WAIT_MS;
    if (open->kind == OPEN_QUERY && now_ms < open->until_ms)
        workers_move(open, OPEN_WAITS);
    else
        workers_refuse_call(open, CALL_LIMIT);
}

void workers_send_chunk(struct open_call *open, struct call_users chunk, bool scans)
{
    const struct state_view *view = workers_view(open);
    bool last = chunk.last != 0;
    if (!last && !open->pinned && scans && !workers_load(open, LOAD_SCANS)) {
        wait_or_refuse(open);
        return;
    }
    /* A scan that has found nothing goes on by itself, and only now and then shows that it lives.
     */
    bool is_silent = open->kind == OPEN_QUERY && !last && chunk.users.len == 0 &&
                     ++open->query.empty_chunks % SILENT_CHUNKS != 0 &&
                     clock_ms() < open->opened_ms + SILENT_MS;
    chunk.call = open->number;
    chunk.index = view->index;
    if (!is_silent)
        workers_answer(open, &(struct call){CALL_USERS, .users = chunk}, chunk.users.len);
    if (last) {
        workers_close_call(open);
        return;
    }
    if (!open->pinned)
        open->view = view_pin(view);
    open->pinned = true;
    workers_move(open, is_silent ? OPEN_QUEUED : OPEN_PAUSED);
}
