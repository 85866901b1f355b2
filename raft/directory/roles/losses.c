/*
 * The warning `roles_lost`. Only a provider causes it, and whoever gives the roles back ends it.
 *
 *  1. A role is in the profile's `lost_roles` from the entry that takes it from a user or deletes a
 *     group that gave it, if no user has it from a group any more, and until one has.
 *  2. An active user's row notes the roles that were taken from it, and when, until it has them
 *     again. So a user counts once, and a leaver does not count. Nor does the default role.
 *  3. `lost_peak` is not 0 from a large loss within an hour until those users have their roles
 * back.
 *  4. Losses before `lost_floor_ms` do not count: they were dismissed, or precede the warning.
 */
#include "raft/directory/history/mass_removal.h"
#include "raft/directory/language/key.h"
#include "raft/directory/roles/roles_private.h"

#define WINDOW_MS (UINT64_C(65) * 60 * 1000)

/* A provider may also have a token of the tokens file, which is bound to no directory. */
static bool is_of_provider(const struct applying *entry)
{
    enum users_command_kind kind = entry->command->kind;
    return entry->view->counters.format >= FORMAT_WARNINGS && kind != USERS_ADMIN &&
           (entry->is_bound || kind == USERS_SCIM || kind == USERS_FINISH);
}

static uint64_t window_start(const struct profile_row *profile, uint64_t now_ms)
{
    return larger(profile->lost_floor_ms, larger(now_ms, WINDOW_MS) - WINDOW_MS);
}

static uint64_t counted_from(const struct profile_row *profile, uint64_t now_ms)
{
    return profile->lost_since_ms != 0 ? profile->lost_floor_ms : window_start(profile, now_ms);
}

void losses_record(struct applying *entry, uint64_t id, uint64_t taken, uint64_t held)
{
    struct row row = ROW(TABLE_USERS, user, entry->directory.number, .id = id);
    taken = is_of_provider(entry) ? taken : 0;
    if (!view_get(entry->view, &row) || (taken == 0 && row.user.lost_ms == 0))
        return;
    view_index_loss(&entry->view->indexes, false, &row.user);
    if (taken != 0) {
        struct profile_row profile = directory_profile(entry->view, row.user.directory);
        if (row.user.lost_ms < counted_from(&profile, entry->time_ms))
            row.user.lost_mask = 0;
        row.user.lost_ms = larger(entry->time_ms, profile.lost_floor_ms);
    }
    row.user.lost_mask = (row.user.lost_mask | taken) & ~held;
    if (row.user.lost_mask == 0)
        row.user.lost_ms = 0;
    view_index_loss(&entry->view->indexes, true, &row.user);
    view_store(entry->view, &row);
}

static uint64_t count_users(const struct state_view *view, uint64_t directory, uint64_t from_ms)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_LOST_ROLES, directory);
    uint64_t end = map_prefix(&view->indexes, writer_bytes(&key)).end;
    key_put_number(&key, from_ms);
    return end - map_rank_after(&view->indexes, writer_bytes(&key));
}

/* Returns those of the roles that no user has from a group. */
static uint64_t without_holders(const struct state_view *view, uint64_t directory, uint64_t mask)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct bytes count;
    for (uint64_t rest = mask; rest != 0; rest &= rest - 1) {
        struct writer key = view_index_key(buffer, INDEX_HOLDERS, directory);
        key_put_number(&key, (uint64_t)__builtin_ctzll(rest));
        if (map_get(&view->indexes, writer_bytes(&key), &count))
            mask ^= rest & -rest;
    }
    return mask;
}

void losses_settle(const struct applying *entry, struct profile_row *profile, struct writer *names)
{
    const struct state_view *view = entry->view;
    uint64_t taken = is_of_provider(entry) ? entry->state->pending.taken : 0;
    if (taken == 0 && profile->lost_since_ms == 0)
        return;
    uint64_t directory = profile->directory, from_ms = counted_from(profile, entry->time_ms);
    uint64_t lost = without_holders(view, directory, taken | roles_mask(view, profile->lost_roles));
    if (!bytes_equal(roles_put_names(names, view, lost), profile->lost_roles))
        profile->lost_roles = writer_bytes(names);
    uint64_t users = count_users(view, directory, from_ms);
    if (taken != 0 &&
        mass_removal_is_large(count_users(view, directory, window_start(profile, entry->time_ms)),
                              search_count_by(view, directory, ACTIVITY_ACTIVE)))
        profile->lost_peak = larger(profile->lost_peak, users);
    else if (mass_removal_is_undone(users, profile->lost_peak))
        profile->lost_peak = 0;
    bool stands = lost != 0 || profile->lost_peak != 0;
    profile->lost_users = stands ? users : 0;
    if (stands)
        profile->lost_floor_ms = from_ms;
}

void losses_dismiss(struct profile_row *profile, uint64_t now_ms)
{
    profile->lost_roles.len = 0;
    profile->lost_peak = 0;
    profile->lost_floor_ms = larger(profile->lost_floor_ms, now_ms) + 1;
}
