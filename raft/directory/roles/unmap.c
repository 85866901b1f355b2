/*
 * Deletes a custom role in steps. Each step removes the role from one mapping: first from those of
 * existing groups, then from those of deleted groups (waiting.h). The role's row is deleted last,
 * because the events of the users who lose the role need its name. When the log entry ends, nothing
 * refers to the role's name or its bit in role masks.
 */
#include "raft/directory/roles/unmap.h"

#include "raft/directory/history/unsettled.h"
#include "raft/directory/roles/roles_private.h"

static struct bytes name_of(const struct applying *entry)
{
    return entry->command->admin.wanted.own_role.name;
}

/* Removes the deleted role from `roles`, which points into `row`, and stores the row or deletes it
 * if it is empty. Returns false if the list did not have the role. */
static bool strip(struct applying *entry, struct row *row, struct bytes *roles)
{
    static uint8_t buffer[ROLE_LIST_BYTES_MAX];
    struct writer names = writer_of(buffer, sizeof(buffer));
    work_meter += roles->len;
    if (role_list_without(&names, *roles, name_of(entry)).len == roles->len)
        return false;
    *roles = writer_bytes(&names);
    if (roles->len > 0)
        view_put(entry->view, row);
    else
        (void)view_delete(entry->view, row);
    return true;
}

static bool strip_mapping(struct applying *entry, struct unmap *unmap)
{
    uint64_t directory = entry->directory.number;
    struct row row = ROW(TABLE_MAPPINGS, mapping, directory, .group = unmap->mapping + 1);
    if (!roles_is_used(entry->view, directory, name_of(entry)) ||
        !view_find_from(entry->view, &row, 1))
        return false;
    unmap->mapping = row.mapping.group;
    if (strip(entry, &row, &row.mapping.roles) && entry->directory.grants != 0) {
        struct pending_change change = {.doubted =
                                            roles_mask(entry->view, directory, name_of(entry))};
        role_masks_add_pending(&entry->state->pending, ref_of(ITEM_GROUP, unmap->mapping), change);
    }
    if (row.mapping.roles.len == 0)
        unsettled_follow_unmapping(entry, unmap->mapping);
    return true;
}

bool unmap_next(struct applying *entry, struct unmap *unmap)
{
    if (!entry->state->pending.deletes_role || unmap->is_done)
        return false;
    if (strip_mapping(entry, unmap))
        return true;
    struct row row =
        ROW(TABLE_WAITING, waiting, entry->directory.number, .group = unmap->waiting + 1);
    unmap->is_done = !view_find_from(entry->view, &row, 1);
    if (unmap->is_done)
        return false;
    unmap->waiting = row.waiting.group;
    (void)strip(entry, &row, &row.waiting.roles);
    return true;
}

void unmap_finish(struct applying *entry)
{
    (void)view_delete(entry->view, &ROW(TABLE_OWN_ROLES, own_role, entry->directory.number,
                                        .name = name_of(entry)));
}
