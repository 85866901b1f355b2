#include "raft/directory/webhooks/ghosts.h"

#include "raft/base/siphash.h"
#include "raft/directory/store/store_private.h"

bool ghosts_are_swept(const struct state_view *view, const struct webhook_row *endpoint)
{
    return endpoint->sync != 0 && view->counters.format >= FORMAT_ORDER &&
           endpoint->sync_due > view->counters.rise_7;
}

/*
 * Returns true if a directory's deletion must not be sent again, because it may have deleted only a
 * stale copy that a restore brought back (rule 3 of ghosts.h). Deletions before FORMAT_ORDER have
 * no `withheld` flag. For those, the directory counts as stale if it had at most two events after
 * the last restore: EVENT_DIRECTORY_RESTORED and the deletion itself.
 */
static bool is_withheld(const struct counters_row *counters, const struct removed_row *removed)
{
    return removed->withheld != 0 ||
           (removed->version < counters->rise_7 && counters->id_base != 0 &&
            removed->last_event <= counters->id_base + 2);
}

bool ghosts_is_repeated(const struct state_view *view, const struct webhook_row *endpoint,
                        const struct removed_row *removed)
{
    return ghosts_are_swept(view, endpoint) && removed->version < endpoint->sync_due &&
           removed->last_event != 0 && !is_withheld(&view->counters, removed) &&
           (endpoint->succeeded == 0 || removed->version < endpoint->succeeded);
}

struct removal_row ghosts_removal(const struct state_view *view, const struct removed_row *removed)
{
    struct row row =
        ROW(TABLE_REMOVALS, removal, removed->version, removed->name,
            .sequence = removed->last_event, .wall_ms = removed->wall_ms, .nonce = removed->nonce,
            .actor = removed->actor, .customer_id = removed->customer_id);
    (void)view_get(view, &row);
    return row.removal;
}

bool ghosts_find(const struct state_view *view, const struct webhook_row *endpoint,
                 const struct position_row *lane, struct removal_row *ret_row)
{
    struct row row = ROW(TABLE_REMOVED, removed, .name = lane->name);
    if (lane->sought == 0 || !view_get(view, &row) || lane->sequence >= row.removed.last_event ||
        !ghosts_is_repeated(view, endpoint, &row.removed))
        return false;
    *ret_row = ghosts_removal(view, &row.removed);
    /* If the deletion's record has expired, the event gets a substitute time and unique id. */
    if (ret_row->wall_ms == 0) {
        ret_row->wall_ms = endpoint->created_ms;
        ret_row->nonce =
            siphash((struct siphash_key){ret_row->version, ret_row->wall_ms}, lane->name);
    }
    return true;
}
