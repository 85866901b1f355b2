#include "raft/directory/scim/group_search.h"

#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/role.h"
#include "raft/directory/roles/roles.h"
#include "raft/directory/scim/select.h"
#include "raft/directory/store/links.h"
#include "raft/directory/store/values.h"

#include <string.h>

#define SUMMARY_BYTES_MAX \
    (36u + GROUP_KEY_BYTES_SHOWN + GROUP_NAME_BYTES_SHOWN + ROLE_LIST_BYTES_MAX)

static void pack(const struct state_view *view, const struct group_row *group, struct writer *out)
{
    static uint8_t name[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer texts = writer_of(name, sizeof(name));
    struct group_summary summary = {
        .ref = ref_of(ITEM_GROUP, group->id),
        .groups = links_count_subgroups(view, group->directory, group->id),
        .name = document_text(document_member(group->document, "displayName"), &texts),
        .roles = roles_of_mapping(view, group->directory, group->id)};
    summary.users = links_count_members(view, group->directory, group->id) - summary.groups;
    summary.name = json_utf8_cut(summary.name, GROUP_NAME_BYTES_SHOWN);
    struct bytes key = document_text(document_member(group->document, "externalId"), &texts);
    summary.key = json_utf8_cut(key, GROUP_KEY_BYTES_SHOWN);
    put_group_summary(out, summary);
}

bool group_search_next(const struct state_view *view, uint64_t directory,
                       struct group_search *search, struct writer *out)
{
    uint8_t folded[FOLD_GROWTH * GROUP_SEARCH_BYTES_MAX];
    struct writer sought = writer_of(folded, sizeof(folded));
    struct row row = row_of_ref(directory, ref_of(ITEM_GROUP, search->after));
    struct map_cursor cursor;
    fold_put(&sought, search->text);
    map_seek(&cursor, &view->rows, view_range_after(view, &row, 1));
    for (uint64_t until = work_meter + SELECT_WORK; view_next(&cursor, &row);) {
        if (work_meter >= until || writer_room(out) < SUMMARY_BYTES_MAX)
            return false;
        struct bytes name = value_of_row(&row, VALUE_GROUP_NAME);
        search->after = row.group.id;
        if (memmem(name.at, name.len, folded, writer_len(&sought)) == nullptr)
            continue;
        pack(view, &row.group, out);
        if (search->limit > 0 && --search->limit == 0)
            break;
    }
    return true;
}
