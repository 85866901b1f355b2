/*
 * A user's roles could be computed from the group mappings and role rules at any time. They are
 * stored anyway, as a role mask, because the event for a change must also report the roles that the
 * user had before.
 */
#include "raft/directory/store/role_masks.h"

#include <string.h>

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/rule_index.h"
#include "raft/directory/store/store_private.h"

struct role_mask role_masks_get(const struct state_view *view, uint64_t directory, uint64_t ref)
{
    struct row row = ROW(TABLE_MASKS, role_mask, directory, .ref = ref);
    return view_get(view, &row) ? MASK_GET(row.role_mask.mask) : ROLE_MASK_NONE;
}

void role_masks_put(struct state_view *view, uint64_t directory, uint64_t ref,
                    struct role_mask mask)
{
    struct row row = ROW(TABLE_MASKS, role_mask, directory, .ref = ref);
    MASK_SET(row.role_mask.mask, mask);
    if (!role_mask_any(mask)) {
        (void)view_delete(view, &row);
        return;
    }
    struct role_mask old =
        ref_type(ref) == ITEM_USER ? role_masks_get(view, directory, ref) : ROLE_MASK_NONE;
    view_index_mask(&view->indexes, false, directory, ref, role_mask_without(old, mask));
    view_index_mask(&view->indexes, true, directory, ref, role_mask_without(mask, old));
    view_store(view, &row);
}

/* --- pending changes -------------------------------------------------------------------------- */

static struct bytes key_of(uint8_t buffer[CHANGE_KEY_BYTES_MAX], uint64_t ref)
{
    return change_index_key(buffer, (uint8_t)ref_type(ref), NUMBERS(ref_id(ref)));
}

struct pending_change role_masks_get_pending(const struct pending_changes *pending, uint64_t ref)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    struct pending_change change = {0};
    struct bytes stored;
    if (map_get(&pending->by_id, key_of(buffer, ref), &stored))
        memcpy(&change, stored.at, sizeof(change));
    return change;
}

static struct pending_change sum(struct pending_change a, struct pending_change b)
{
    return (struct pending_change){role_mask_or(a.gained, b.gained),
                                   role_mask_or(a.doubted, b.doubted), a.toggled ^ b.toggled,
                                   a.created | b.created, a.rematched | b.rematched};
}

void role_masks_add_pending(struct pending_changes *pending, uint64_t ref,
                            struct pending_change more)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    if (!role_mask_any(role_mask_or(more.gained, more.doubted)) &&
        (more.toggled | more.created | more.rematched) == 0)
        return;
    struct pending_change change = sum(role_masks_get_pending(pending, ref), more);
    pending->by_id.unhashed = true;
    (void)map_put(&pending->by_id, key_of(buffer, ref), bytes_of(&change, sizeof(change)));
    if (ref_type(ref) == ITEM_GROUP)
        pending->of_groups = sum(pending->of_groups, more);
}

static bool is_active(const struct row *row)
{
    return row != nullptr && (row->user.flags & PERSON_INACTIVE) == 0;
}

static bool has_other_rules(const struct state_view *view, const struct row *old,
                            const struct row *now)
{
    static uint8_t buffers[2][RULES_BYTES_MAX];
    if (now == nullptr || rule_index_attributes(view, now->user.directory).count == 0)
        return false;
    return old == nullptr || !bytes_equal(rule_index_match(view, &old->user, buffers[0]),
                                          rule_index_match(view, &now->user, buffers[1]));
}

void role_masks_track_row(struct pending_changes *pending, const struct state_view *view,
                          const struct row *old, const struct row *now)
{
    const struct row *either = old != nullptr ? old : now;
    struct pending_change change = {0};
    if (either->table == TABLE_MEMBERS) {
        *(now != nullptr ? &change.gained : &change.doubted) = role_masks_get(
            view, either->member.directory, ref_of(ITEM_GROUP, either->member.group));
        role_masks_add_pending(pending, either->member.member, change);
    } else if (either->table == TABLE_USERS) {
        change.toggled = is_active(old) != is_active(now);
        change.created = old == nullptr && view->counters.format >= FORMAT_PEOPLE;
        change.rematched = has_other_rules(view, old, now);
        role_masks_add_pending(pending, ref_of(ITEM_USER, either->user.id), change);
    }
}

uint64_t role_masks_next_pending(const struct pending_changes *pending, enum item_type type,
                                 uint64_t after)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX], found[MAP_KEY_MAX];
    struct map_row row;
    if (!map_find_from(&pending->by_id, key_of(buffer, ref_of(type, after + 1)), 1, found, &row))
        return 0;
    struct reader in = reader_of(bytes_from(row.key, 1));
    return key_get_number(&in);
}
