/* Reading the unsettled users and groups in one version of the state. */
#include "raft/directory/history/unsettled.h"

#include "raft/directory/store/valid.h"

uint64_t unsettled_count(const struct state_view *view, uint64_t directory, unsigned type)
{
    struct row like = ROW(TABLE_UNSETTLED, unsettled, directory, .type = type);
    struct map_range range = view_range(view, &like, 2);
    return range.end - range.first;
}

bool unsettled_any(const struct state_view *view, uint64_t directory)
{
    return view_find_from(view, &ROW(TABLE_UNSETTLED, unsettled, .directory = directory), 1);
}

bool unsettled_has(const struct state_view *view, uint64_t directory, uint64_t ref)
{
    struct row row = ROW(TABLE_UNSETTLED, unsettled, directory, ref_type(ref), .id = ref_id(ref));
    if (view_get(view, &row))
        return true;
    row.unsettled.type = UNSETTLED_ASKED;
    return ref_type(ref) == ITEM_USER && view_get(view, &row);
}

bool unsettled_row_valid(const struct unsettled_row *row)
{
    return row->type <= UNSETTLED_ASKED && valid_id(row->id) && row->removes <= 1;
}

bool unsettled_is_removal(const struct refusal *refusal, struct note_facts facts)
{
    return (facts.flags & NOTE_DEACTIVATES) != 0 ||
           bytes_equal(refusal->method, bytes_of_text("DELETE"));
}
