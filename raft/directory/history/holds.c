#include "raft/directory/history/holds.h"

#define STILL_HELD    "Some changes of the last file still wait for a decision."
#define STILL_REFUSED "Some rows of the last file could not be used."

void holds_set(struct source_row *source, const struct admin_source *report)
{
    if (!bytes_equal(report->held, source->held))
        source->approved.len = 0;
    source->held = report->held;
    source->held_users = report->held_users;
    source->held_groups = report->held_groups;
    source->held_memberships = report->held_memberships;
    source->items = report->items;
    source->is_itemized = report->is_itemized;
    source->held_others = report->held_others;
    source->returns = report->returns;
    source->transfers = report->transfers;
    source->questions = report->questions;
}

/* Returns the id of the user whose removal the item is, or 0 for a group or a membership. */
static uint64_t removed_user(struct bytes item)
{
    uint64_t group, ref = source_read_item(item, &group);
    return group == 0 && ref_type(ref) == ITEM_USER ? ref_id(ref) : 0;
}

enum source_refusal holds_put_users(struct writer *out, const struct source_row *source)
{
    struct bytes items = source->items;
    for (struct bytes item; source_next_word(&items, &item);)
        if (removed_user(item) != 0)
            put_u64(out, removed_user(item));
    uint64_t listed = last_days_count_ids(writer_bytes(out));
    if (listed < source->held_users)
        return SOURCE_LARGE_HOLD;
    return listed > 0 ? SOURCE_ACCEPTED : SOURCE_NO_APPROVAL;
}

static void count_down(uint64_t *count)
{
    *count -= *count > 0;
}

static bool holds_removal(const struct source_row *source, uint64_t id)
{
    struct bytes items = source->items;
    for (struct bytes item; source->held_users > 0 && source_next_word(&items, &item);)
        if (removed_user(item) == id)
            return true;
    return false;
}

/* The two functions that drop a user write the shortened list to `out`. They return false if the
 * list does not have the user. */
static bool drop_removal(struct source_row *source, uint64_t id, struct writer *out)
{
    if (!holds_removal(source, id))
        return false;
    const uint8_t *start = out->at;
    for (struct bytes item; source_next_word(&source->items, &item);) {
        uint64_t group;
        if (source_read_item(item, &group) == ref_of(ITEM_USER, id)) {
            count_down(group == 0 ? &source->held_users : &source->held_memberships);
            continue;
        }
        put_text(out, out->at != start ? " " : "");
        put_raw(out, item);
    }
    source->items = writer_since(out, start);
    return true;
}

static bool drop_other(struct source_row *source, struct bytes *list, uint64_t id,
                       struct writer *out)
{
    if (!last_days_list_has(*list, LAST_DAYS_ID_BYTES, id))
        return false;
    *list = last_days_put_without(out, *list, LAST_DAYS_ID_BYTES, id);
    count_down(&source->held_others);
    return true;
}

/* Applies rules 3 and 4 to a hold without users. */
static void settle(struct source_row *source)
{
    uint64_t people = last_days_count_ids(source->returns) +
                      last_days_count_ids(source->transfers) +
                      last_days_count_ids(source->questions);
    if (source->is_itemized != 0 && source->held_others <= people)
        source->held_groups = source->held_memberships = source->items.len = 0;
    if (source->is_itemized != 0 && source->held_others + people == 0)
        holds_set(source, &(struct admin_source){0});
    /* After a complete run, `error` describes the hold as it was, and the refused rows. After any
     * other run it describes a failure, which must stay. */
    if (source->read_users == 0)
        return;
    source->error = bytes_of_text(source->held.len > 0  ? STILL_HELD
                                  : source->refused > 0 ? STILL_REFUSED
                                                        : "");
}

void holds_follow_user(const struct applying *entry, uint64_t id, enum hold_change change)
{
    static uint8_t buffer[SOURCE_ITEMS_BYTES_MAX + 3 * SOURCE_PEOPLE_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof(buffer));
    struct row row = ROW(TABLE_SOURCES, source, .directory = entry->directory.number);
    (void)view_get(entry->view, &row);
    struct source_row source = row.source;
    if (source.type != SOURCE_FILE || source.held.len == 0)
        return;
    bool has_changed = false;
    if (change != HOLD_REACTIVATED) {
        has_changed |= drop_removal(&source, id, &out);
        has_changed |= drop_other(&source, &source.transfers, id, &out);
    }
    if (change != HOLD_DEACTIVATED)
        has_changed |= drop_other(&source, &source.returns, id, &out);
    if (change == HOLD_DELETED)
        has_changed |= drop_other(&source, &source.questions, id, &out);
    if (!has_changed)
        return;
    if (source.held_users == 0)
        settle(&source);
    view_put(entry->view, &(struct row){TABLE_SOURCES, .source = source});
}
