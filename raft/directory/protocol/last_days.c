#include "raft/directory/protocol/last_days.h"

#include "raft/directory/protocol/user.h"

void put_last_day(struct writer *out, struct last_day day)
{
    put_u64(out, day.user);
    put_u64(out, day.ends_s);
}

struct last_day get_last_day(struct reader *in)
{
    struct last_day day = {.user = get_u64(in)};
    day.ends_s = get_u64(in);
    return day;
}

static bool is_user(uint64_t id)
{
    return id >= 1 && id <= USER_ID_MAX;
}

bool last_days_valid(struct bytes list)
{
    uint64_t least_s = 0;
    for (struct reader in = reader_of(list); reader_left(&in) > 0;) {
        struct last_day day = get_last_day(&in);
        if (in.bad || !is_user(day.user) || day.ends_s < least_s ||
            day.ends_s > LAST_DAYS_SECONDS_MAX)
            return false;
        least_s = day.ends_s;
    }
    return true;
}

bool last_days_ids_valid(struct bytes list)
{
    for (struct reader in = reader_of(list); reader_left(&in) > 0;)
        if (!is_user(get_u64(&in)) || in.bad)
            return false;
    return true;
}

static uint64_t user_at(struct bytes list, size_t offset)
{
    struct reader in = reader_of(bytes_from(list, offset));
    return get_u64(&in);
}

bool last_days_list_has(struct bytes list, size_t entry_bytes, uint64_t user)
{
    for (size_t offset = 0; offset < list.len; offset += entry_bytes)
        if (user_at(list, offset) == user)
            return true;
    return false;
}

struct bytes last_days_put_without(struct writer *out, struct bytes list, size_t entry_bytes,
                                   uint64_t user)
{
    const uint8_t *start = out->at;
    for (size_t offset = 0; offset < list.len; offset += entry_bytes)
        if (user_at(list, offset) != user)
            put_raw(out, bytes_of(list.at + offset, entry_bytes));
    assert(!out->bad);
    return writer_since(out, start);
}
