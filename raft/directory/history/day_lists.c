#include "raft/directory/history/day_lists.h"

static size_t entry_bytes(uint64_t list)
{
    return list == LIST_DAYS ? LAST_DAYS_ENTRY_BYTES : LAST_DAYS_ID_BYTES;
}

struct last_days_row day_lists_get(const struct state_view *view, uint64_t directory,
                                   enum last_days_list list)
{
    struct row row = ROW(TABLE_LAST_DAYS, last_days, .directory = directory, .list = list);
    (void)view_get(view, &row);
    return row.last_days;
}

uint64_t day_lists_until_ms(const struct state_view *view, uint64_t directory)
{
    uint64_t until_s = day_lists_get(view, directory, LIST_DAYS).until_s;
    return until_s != 0 ? 1000 * until_s : UINT64_MAX;
}

struct admin_object day_lists_describe(const struct state_view *view, uint64_t directory)
{
    struct admin_object object = admin_empty(ADMIN_LAST_DAYS);
    struct last_days_row days = day_lists_get(view, directory, LIST_DAYS);
    object.last_days.days = days.entries;
    object.last_days.until_s = days.until_s;
    object.last_days.lapsed = day_lists_get(view, directory, LIST_LAPSED).entries;
    object.last_days.last_rows = day_lists_get(view, directory, LIST_LAST_ROWS).entries;
    return object;
}

void day_lists_store(struct state_view *view, struct last_days_row list)
{
    struct row row = {TABLE_LAST_DAYS, .last_days = list};
    if (list.entries.len > 0 || list.until_s != 0)
        view_put(view, &row);
    else
        (void)view_delete(view, &row);
}

void day_lists_drop(const struct applying *entry, enum last_days_list list, uint64_t user)
{
    static uint8_t buffer[LAST_DAYS_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof(buffer));
    struct last_days_row row = day_lists_get(entry->view, entry->directory.number, list);
    if (!last_days_list_has(row.entries, entry_bytes(list), user))
        return;
    row.entries = last_days_put_without(&out, row.entries, entry_bytes(list), user);
    day_lists_store(entry->view, row);
}

bool day_lists_row_valid(const struct last_days_row *row)
{
    size_t most = row->list == LIST_LAST_ROWS ? LAST_DAYS_ROWS_MAX : LAST_DAYS_MAX;
    return row->list < LAST_DAYS_LISTS && row->entries.len <= most * entry_bytes(row->list) &&
           (row->list == LIST_DAYS ? last_days_valid : last_days_ids_valid)(row->entries) &&
           row->until_s <= LAST_DAYS_SECONDS_MAX &&
           (row->approver.len == 0 ||
            token_name_read(row->approver, (char[TOKEN_NAME_MAX + 1]){0}));
}

void day_lists_follow_decision(const struct applying *entry, uint64_t id, bool is_active)
{
    /* After a restore, a run writes every user again as it is stored. That decides nothing. */
    if (entry->command->kind == USERS_LAST_DAY || (entry->command->run != 0 && !is_active) ||
        view_count(entry->view, TABLE_LAST_DAYS) == 0)
        return;
    day_lists_drop(entry, LIST_LAPSED, id);
    day_lists_drop(entry, LIST_APPROVED, id);
}

void day_lists_follow_deletion(const struct applying *entry, uint64_t id)
{
    day_lists_drop(entry, LIST_DAYS, id);
    day_lists_drop(entry, LIST_LAPSED, id);
    day_lists_drop(entry, LIST_APPROVED, id);
}

void day_lists_forget(struct state_view *view, uint64_t directory)
{
    for (unsigned list = 0; list < LAST_DAYS_LISTS; list++)
        day_lists_store(view, (struct last_days_row){directory, .list = list});
}
