#include "raft/directory/scim/announced.h"

#include "raft/directory/scim/scim_private.h"

struct bytes announced_sender(const struct applying *entry)
{
    bool announces = entry->is_of_support && entry->view->counters.format >= FORMAT_ANNOUNCEMENTS;
    return announces ? entry->actor : (struct bytes){0};
}

bool announced_may_exist(const struct state_view *view, uint64_t directory)
{
    return view->counters.format >= FORMAT_ANNOUNCEMENTS &&
           directory_profile(view, directory).never_live != 0;
}

bool announced_is_current(const struct state_view *view, const struct user_row *user)
{
    return user->announcer.len > 0 && announced_may_exist(view, user->directory);
}

void announced_end(struct applying *entry, uint64_t id)
{
    struct row row = ROW(TABLE_USERS, user, entry->directory.number, .id = id);
    if (!view_get(entry->view, &row) || row.user.announcer.len == 0)
        return;
    row.user.announcer.len = 0;
    view_store(entry->view, &row);
}

struct users_answer announced_withdraw(struct applying *entry)
{
    uint64_t id = entry->command->withdraw.id;
    struct row row = ROW(TABLE_USERS, user, entry->directory.number, .id = id);
    struct users_answer refusal;
    if (!search_is_announced(entry->view, entry->directory.number, id, announced_sender(entry)))
        return ANSWER(USERS_NOT_FOUND, not_found, id);
    if (!users_find(entry, id, &row, &refusal))
        return refusal;
    members_delete(entry, ref_of(ITEM_USER, id));
    return ANSWER(USERS_DONE, done, id);
}
