/* The chunks of a LIST. The first is read from the current version, which is pinned only if more
 * chunks follow. */
#include "raft/node/workers/workers_state.h"

/* A scan that has found nothing sends one of so many chunks, and every one after this time. */
#define SILENT_CHUNKS 8u
#define SILENT_MS     1000u

static void begin(struct list *list, const struct state_view *view,
                  const struct directory_row *directory)
{
    static const enum search_kind kinds[] = {[CALL_BY_ID] = SEARCH_ALL,
                                             [CALL_BY_NAME] = SEARCH_NAME,
                                             [CALL_BY_EMAIL] = SEARCH_EMAIL,
                                             [CALL_BY_BEGINNING] = SEARCH_PREFIX};
    struct call_list *ask = &list->ask.list;
    list->changed = list->need.global ? view->index : directory->changed + directory->etag_base;
    list->search = list->counted = (struct search){
        .kind = list->need.global ? SEARCH_ALL : kinds[ask->by],
        .directory = directory->number,
        .sought = ask->text,
        .text = ask->after_text,
        .etag_base = directory->etag_base,
    };
    list->search.id = ask->after;
    if (ask->count == 0 || list->search.kind != SEARCH_ALL)
        return;
    ask->count = 0;
    bool last;
    struct directory_row one;
    list->total =
        ask->by == CALL_BY_ID ? search_count(view, directory->number)
        : list->is_of_link
            ? tokens_list_details(view, bytes_of_text(list->token_directory), 0, 0, NULL, &last)
        : ask->by == CALL_BY_CUSTOMER ? directory_find_customer(view, ask->text, &one)
        : ask->by == CALL_BY_TOKENS   ? view_count(view, TABLE_TOKENS)
                                      : directory_count(view);
}

/* Packs the next directories or tokens, and moves the list past them. */
static uint32_t next_infos(struct list *list, const struct state_view *view, struct writer *out,
                           bool *ret_last)
{
    struct call_list *ask = &list->ask.list;
    struct directory_row one;
    uint32_t packed = 0;
    bool details = ask->by != CALL_BY_DIRECTORIES;
    struct bytes own = bytes_of_text(list->is_of_link ? list->token_directory : "");
    *ret_last = true;
    if (ask->by == CALL_BY_TOKENS && list->connection->version < CALL_VERSION_WORKER &&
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
        struct writer name = writer_of(list->name, sizeof(list->name));
        if (ask->by == CALL_BY_TOKENS)
            ask->after = get_token_info(&in).id;
        else
            put_raw(&name, get_directory_info(&in).name);
        ask->after_text = writer_bytes(&name);
    }
    return packed;
}

void workers_send_users(struct list *list, const struct directory_row *directory)
{
    struct workers *workers = list->connection->workers;
    const struct state_view *view =
        list->pinned ? &list->view : replica_view(workers->options.replica);
    struct call_list *ask = &list->ask.list;
    static uint8_t chunk[CALL_CHUNK_BYTES_MAX];
    struct writer out = writer_of(chunk, sizeof(chunk));
    bool last = false, counted = true;
    uint32_t rows = 0, packed = 0;
    if (!list->pinned)
        begin(list, view, directory);
    if (ask->count != 0)
        rows = search_next(view, &list->counted, 0, NULL, &counted);
    list->total += rows;
    ask->count = !counted;
    if (counted)
        packed = list->need.global ? next_infos(list, view, &out, &last)
                                   : search_next(view, &list->search, ask->limit, &out, &last);
    bool scans = !list->need.global && (ask->limit == 0 || !counted);
    if (ask->limit > 0 && (ask->limit -= packed) == 0)
        last = true;
    workers_send_chunk(list, view, writer_bytes(&out), last, scans);
}

void workers_send_refusals(struct list *list, const struct directory_row *directory)
{
    const struct state_view *view =
        list->pinned ? &list->view : replica_view(list->connection->workers->options.replica);
    static uint8_t chunk[CALL_CHUNK_BYTES_MAX];
    struct writer out = writer_of(chunk, sizeof(chunk));
    list->search.directory = directory->number;
    if (view->counters.format < STATE_FORMAT_BOUNDS) {
        workers_refuse_list(list, CALL_FORMAT);
        return;
    }
    bool last = refusals_list(view, directory->number, &list->after, &out);
    workers_send_chunk(list, view, writer_bytes(&out), last, false);
}

/* A QUERY waits until another scan ends, and then begins again. It holds no version meanwhile. */
static void wait_or_refuse(struct list *list)
{
    uint64_t now_ms = uv_now(list->connection->workers->options.loop);
    list->until_ms = list->opened_ms + WORKERS_WAIT_MS;
    if (list->ask.kind == CALL_QUERY && now_ms < list->until_ms)
        workers_move(list, LIST_WAITS);
    else
        workers_refuse_list(list, CALL_LIMIT);
}

void workers_send_chunk(struct list *list, const struct state_view *view, struct bytes items,
                        bool last, bool scans)
{
    bool counts = list->ask.kind == CALL_LIST ? list->ask.list.count != 0 : !last;
    if (!last && !list->pinned && scans && !workers_load(list, LOAD_SCANS)) {
        wait_or_refuse(list);
        return;
    }
    /* A scan that has found nothing goes on by itself, and only now and then shows that it lives.
     */
    bool is_silent = list->ask.kind == CALL_QUERY && !last && items.len == 0 &&
                     ++list->empty_chunks % SILENT_CHUNKS != 0 &&
                     uv_now(list->connection->workers->options.loop) < list->opened_ms + SILENT_MS;
    struct call call = {
        .kind = CALL_USERS,
        .users = {.call = list->call,
                  .index = view->index,
                  .changed = list->changed,
                  .last = last,
                  .total = counts ? CALL_COUNTING : list->total,
                  .users = items},
    };
    if (!is_silent)
        workers_answer(list, &call, items.len);
    if (last) {
        workers_close_list(list);
        return;
    }
    if (!list->pinned)
        list->view = view_pin(view);
    list->pinned = true;
    workers_move(list, is_silent ? LIST_QUEUED : LIST_PAUSED);
}
