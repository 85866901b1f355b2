#include "raft/map/fsm.h"

#include <errno.h>

void fsm_request_put(struct writer *out, const struct fsm_request *request)
{
    put_request_id(out, request->id);
    fsm_time_put(out, request->time_ms, request->lag_ms);
    put_raw(out, request->command);
}

int fsm_request_decode(struct bytes payload, struct fsm_request *ret_request)
{
    struct reader in = reader_of(payload);
    struct fsm_request request;
    request.id = get_request_id(&in);
    request.time_ms = fsm_time_get(&in, &request.lag_ms);
    request.command = get_raw(&in, reader_left(&in));
    if (in.bad)
        return -EBADMSG;
    *ret_request = request;
    return 0;
}

struct fsm_status fsm_status(const struct fsm *fsm)
{
    return fsm->ops->status(fsm);
}

void fsm_destroy(struct fsm *fsm)
{
    if (fsm != nullptr)
        fsm->ops->destroy(fsm);
}

struct fsm_summary fsm_summary_of(const struct fsm_version *version)
{
    return (struct fsm_summary){version->index, version->rows.count, version->rows.digest};
}

uint64_t fsm_pack(const struct map *rows, uint64_t rank, struct writer *out)
{
    struct map_cursor cursor;
    struct map_row row;
    map_seek(&cursor, rows, (struct map_range){rank, rows->count});
    for (; map_next(&cursor, &row) && writer_room(out) >= 8 + row.key.len + row.value.len; rank++) {
        put_bytes(out, row.key);
        put_bytes(out, row.value);
    }
    return rank;
}

int fsm_unpack(struct fsm *fsm, struct bytes packed)
{
    int count = 0;
    for (struct reader in = reader_of(packed); reader_left(&in) > 0; count++) {
        struct map_row row;
        row.key = get_bytes(&in);
        row.value = get_bytes(&in);
        if (in.bad || row.key.len > MAP_KEY_MAX || row.value.len > MAP_VALUE_MAX)
            return -EBADMSG;
        int result = fsm->ops->load(fsm, row);
        if (result != 0)
            return result;
    }
    return count;
}
