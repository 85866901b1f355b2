#include "raft/directory/store/undelivered.h"

#include "raft/directory/store/store_private.h"

#define DIRECTORY_TYPES \
    (1u << EVENT_DIRECTORY_DELETED | 1u << EVENT_DIRECTORY_LOADED | 1u << EVENT_DIRECTORY_RESTORED)

uint64_t undelivered_types(const struct state_view *view, const struct webhook_row *endpoint)
{
    if (endpoint->types == 0)
        return UINT64_MAX;
    return endpoint->types | 1u << EVENT_LOST |
           (view->counters.format >= FORMAT_NOTICES ? DIRECTORY_TYPES : 0);
}

uint64_t undelivered_deletions_since(const struct state_view *view,
                                     const struct webhook_row *endpoint)
{
    bool has_asked = endpoint->types == 0 || (endpoint->types >> EVENT_DIRECTORY_DELETED & 1) != 0;
    return has_asked ? endpoint->since : larger(endpoint->since, view->counters.rise_6);
}

static void summarize(struct undelivered *summary, const struct state_view *view,
                      const struct directory_row *directory)
{
    struct row row = {.table = TABLE_WEBHOOKS};
    const struct webhook_row *endpoint = &row.webhook;
    struct map_cursor cursor;
    summary->index = view->index;
    summary->directory = directory->number;
    for (unsigned type = 0; type < EVENT_TYPES_END; type++)
        summary->position[type] = summary->since[type] = UINT64_MAX;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);) {
        if (endpoint->succeeded != 0 ||
            (endpoint->directory.len > 0 && !bytes_equal(endpoint->directory, directory->name)))
            continue;
        struct row lane = ROW(TABLE_POSITIONS, position, endpoint->id, .name = directory->name);
        bool has_row = view_get(view, &lane);
        uint64_t *lowest = has_row ? summary->position : summary->since;
        uint64_t own = has_row ? lane.position.sequence : endpoint->since;
        uint64_t types = undelivered_types(view, endpoint);
        for (unsigned type = 0; type < EVENT_TYPES_END; type++)
            if ((types >> type & 1) != 0 && own < lowest[type])
                lowest[type] = own;
    }
}

bool undelivered_has(struct undelivered *summary, const struct state_view *view,
                     const struct directory_row *directory, const struct event_row *event,
                     uint64_t type)
{
    assert(type < EVENT_TYPES_END);
    if (view->counters.format < FORMAT_NOTICES)
        return false;
    if (summary->index != view->index || summary->directory != directory->number)
        summarize(summary, view, directory);
    return event->sequence > summary->position[type] || event->version > summary->since[type];
}

/* Returns true, and the endpoint's lane, if the endpoint has not yet received this deletion. */
static bool find_waiting_lane(const struct state_view *view, const struct webhook_row *endpoint,
                              const struct removal_row *removal, struct row *ret_lane)
{
    struct row lane = ROW(TABLE_POSITIONS, position, endpoint->id, .name = removal->name);
    if (view->counters.format < FORMAT_NOTICES ||
        removal->version <= undelivered_deletions_since(view, endpoint) ||
        (endpoint->succeeded != 0 && removal->version > endpoint->succeeded) ||
        (endpoint->directory.len > 0 && !bytes_equal(endpoint->directory, removal->name)))
        return false;
    (void)view_get(view, &lane);
    if (lane.position.sequence >= removal->sequence)
        return false;
    *ret_lane = lane;
    return true;
}

bool undelivered_keeps_removal(const struct state_view *view, const struct removal_row *removal)
{
    struct row row = {.table = TABLE_WEBHOOKS}, lane;
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);)
        if (row.webhook.sync != 0 && find_waiting_lane(view, &row.webhook, removal, &lane))
            return true;
    return false;
}

static void remember_event(struct state_view *view, const struct removal_row *removal)
{
    struct row row = ROW(TABLE_REMOVED, removed, .name = removal->name);
    if (view->counters.format < FORMAT_ORDER || !view_get(view, &row) ||
        row.removed.version != removal->version)
        return;
    row.removed.wall_ms = removal->wall_ms;
    row.removed.nonce = removal->nonce;
    row.removed.actor = removal->actor;
    row.removed.customer_id = removal->customer_id;
    view_store(view, &row);
}

void undelivered_expire_removal(struct state_view *view, struct removal_row removal)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer name = writer_of(buffer, sizeof(buffer));
    struct map_cursor cursor;
    put_raw(&name, removal.name);
    removal.name = writer_bytes(&name);
    remember_event(view, &removal);
    (void)view_delete(view, &(struct row){TABLE_REMOVALS, .removal = removal});
    for (struct row row = {.table = TABLE_WEBHOOKS}, lane;
         view_first_row(view, view_range_after(view, &row, 0), &cursor, &row);) {
        if (!find_waiting_lane(view, &row.webhook, &removal, &lane))
            continue;
        view->counters.lost_ms = view->counters.time_ms;
        view->counters.webhooks_changed = lane.position.sought = lane.position.due = view->index;
        view_put(view, &lane);
    }
}
