/*
 * Maintains the warning `roles_lost`, which reports that users have lost roles. Only an identity
 * provider's writes cause it, but any write that gives the roles back ends it.
 *
 *  1. A log entry may take a role from a user, or delete a group that gave the role. If no user
 *     then gets the role from a group, the profile's `lost_roles` lists it until a user gets it
 *     again.
 *  2. An active user's row records which roles were taken, and when, until the user has them again.
 *     So each user counts once. Deactivated users and the default role do not count.
 *  3. If many users lose roles within an hour, the loss is large. `lost_peak` is then nonzero until
 *     those users have their roles back.
 *  4. Losses before `lost_floor_ms` do not count: they were dismissed, or precede the warning.
 *
 * From FORMAT_CAUSES on:
 *
 *  5. `lost_roles` lists a role only while an active user has it recorded as lost, so a
 *     deactivation never causes the warning. Deleting a role clears its losses.
 *  6. Exchanging one role for another is no loss. The new role may arrive one request before the
 *     old role goes, so a user's row also records a recently gained role. If the old role goes
 *     because its group is deleted, that is still a loss, because the members were not moved.
 *  7. If the loss is not large, the warning expires at `lost_until_ms`, without a log entry.
 */
#include "raft/directory/history/mass_removal.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/roles/roles_private.h"
#include "raft/directory/store/person.h"

#define WINDOW_MS (UINT64_C(65) * 60 * 1000)
#define SMALL_MS  (UINT64_C(7) * 24 * 3600 * 1000)

static bool has_causes(const struct state_view *view)
{
    return view->counters.format >= FORMAT_CAUSES;
}

/* Returns true if an identity provider sent the entry. A provider normally has a token that is
 * bound to its directory, but it may use an unbound one from the tokens file. So every SCIM command
 * counts too. */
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

static bool has_expired(const struct profile_row *profile, uint64_t now_ms)
{
    return profile->lost_until_ms != 0 && profile->lost_until_ms <= now_ms;
}

static uint64_t counted_from(const struct profile_row *profile, uint64_t now_ms)
{
    bool stands = profile->lost_since_ms != 0 && !has_expired(profile, now_ms);
    return stands ? profile->lost_floor_ms : window_start(profile, now_ms);
}

/* --- users ------------------------------------------------------------------------------------ */

static void store_user(struct state_view *view, const struct user_row *old, struct user_row user,
                       struct role_mask lost)
{
    MASK_SET(user.lost_mask, lost);
    if (!role_mask_any(lost))
        user.lost_ms = 0;
    view_index_loss(&view->indexes, false, old);
    view_index_loss(&view->indexes, true, &user);
    view_store(view, &(struct row){TABLE_USERS, .user = user});
}

/* Returns true if the change completes a swap of one role for another, which is no loss (rule 6),
 * and updates `gained_*`. `lacked` has the roles that the user lost earlier. */
static bool follow_exchange(const struct applying *entry, struct user_row *user,
                            struct roles_change change, struct role_mask lacked, bool is_overdue)
{
    struct role_mask fresh = role_mask_without(change.gained, lacked);
    unsigned slot;
    if (role_mask_next(&fresh, &slot)) {
        if (role_mask_any(change.taken) || (role_mask_any(lacked) && !is_overdue))
            return true;
        if (change.had_mapped_role) {
            user->gained_ms = entry->time_ms;
            user->gained_slot = slot;
        }
        return false;
    }
    bool has_gained = user->gained_ms != 0 && entry->time_ms < user->gained_ms + WINDOW_MS &&
                      role_mask_has(change.mapped, user->gained_slot);
    if (!role_mask_any(change.taken) || entry->state->pending.deletes_group || !has_gained)
        return false;
    user->gained_ms = user->gained_slot = 0;
    return true;
}

/* Returns true if the directory is in a rehearsal (not live), and the identity provider has not
 * matched this user yet. Such a user's lost roles are not counted, because a new provider may send
 * a group days before its members. */
static bool awaits_claim(const struct profile_row *profile, const struct user_row *user)
{
    return profile->rehearses != 0 && profile->match == MATCH_EXTERNAL_ID &&
           person_is_unclaimed(user);
}

void losses_record(struct applying *entry, uint64_t id, struct roles_change change)
{
    struct state_view *view = entry->view;
    struct row old = ROW(TABLE_USERS, user, entry->directory.number, .id = id);
    struct role_mask taken = is_of_provider(entry) ? change.taken : ROLE_MASK_NONE;
    bool may_exchange = has_causes(view) && is_of_provider(entry);
    if (!view_get(view, &old) || (!role_mask_any(taken) && old.user.lost_ms == 0 && !may_exchange))
        return;
    struct user_row user = old.user;
    struct profile_row profile = directory_profile(view, user.directory);
    struct role_mask lost = MASK_GET(user.lost_mask);
    if (has_causes(view) && awaits_claim(&profile, &user))
        taken = change.taken = ROLE_MASK_NONE;
    /* If the user has no lost roles and gains or loses none now, the row is left alone. This
     * matters for a user loaded from a backup, whose loss is recorded in `lost_ms` with an empty
     * mask (admin/directory_load.c). store_user would reset that `lost_ms`. */
    if (has_causes(view) && !role_mask_any(role_mask_or(lost, role_mask_or(taken, change.gained))))
        return;
    struct role_mask lacked =
        user.lost_ms < counted_from(&profile, entry->time_ms) ? ROLE_MASK_NONE : lost;
    /* A user who loses one role and then gains another has normally just exchanged them (rule 6).
     * But while many users lack roles (`lost_peak`), the gain must come within WINDOW_MS. Otherwise
     * the warning would end when those users later join an unrelated group. */
    bool is_overdue = profile.lost_peak != 0 && user.lost_ms + WINDOW_MS <= entry->time_ms;
    if (may_exchange && follow_exchange(entry, &user, change, lacked, is_overdue)) {
        if (!is_overdue && role_mask_any(role_mask_without(change.gained, lacked)))
            lost = ROLE_MASK_NONE;
    } else if (role_mask_any(taken)) {
        lost = role_mask_or(lacked, taken);
        entry->state->pending.taken = role_mask_or(entry->state->pending.taken, taken);
        user.lost_ms = larger(entry->time_ms, profile.lost_floor_ms);
    }
    store_user(view, &old.user, user, role_mask_without(lost, change.held));
}

void losses_forget_user(struct applying *entry, uint64_t id)
{
    struct row row = ROW(TABLE_USERS, user, entry->directory.number, .id = id);
    if (has_causes(entry->view) && view_get(entry->view, &row))
        store_user(entry->view, &row.user, row.user, ROLE_MASK_NONE);
}

/* Moves the walk to the next user who has lost roles. Returns false if there is none. */
static bool advance(const struct state_view *view, struct losses_walk *walk)
{
    uint8_t buffer[MAP_KEY_MAX], found[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_LOST_ROLES, walk->directory);
    size_t shared = walk->slot < ROLES_MAX ? 1 : writer_len(&key);
    struct map_row next;
    key_put_number(&key, walk->lost_ms);
    key_put_number(&key, walk->id + 1);
    if (!map_find_from(&view->indexes, writer_bytes(&key), shared, found, &next))
        return false;
    struct reader in = reader_of(bytes_from(next.key, 1));
    walk->directory = key_get_number(&in);
    walk->lost_ms = key_get_number(&in);
    walk->id = key_get_number(&in);
    return true;
}

bool losses_forget_next(struct applying *entry, struct losses_walk *walk)
{
    struct state_view *view = entry->view;
    uint64_t passed = walk->directory;
    if (!has_causes(view))
        return false;
    bool has_next = advance(view, walk);
    if (!has_next || walk->directory != passed)
        losses_review(view, passed, entry->time_ms);
    struct row row = ROW(TABLE_USERS, user, walk->directory, .id = walk->id);
    if (!has_next || !view_get(view, &row))
        return false;
    struct role_mask lost = MASK_GET(row.user.lost_mask);
    if (role_mask_has(lost, walk->slot))
        store_user(view, &row.user, row.user, role_mask_without(lost, role_mask_of(walk->slot)));
    return true;
}

/* --- the warning ------------------------------------------------------------------------------ */

uint64_t losses_count_all(const struct state_view *view)
{
    struct map_range all = map_prefix(&view->indexes, bytes_of(&(uint8_t){INDEX_LOST_ROLES}, 1));
    return all.end - all.first;
}

uint64_t losses_count(const struct state_view *view, uint64_t directory, uint64_t from_ms)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_LOST_ROLES, directory);
    uint64_t end = map_prefix(&view->indexes, writer_bytes(&key)).end;
    key_put_number(&key, from_ms);
    return end - map_rank_after(&view->indexes, writer_bytes(&key));
}

static bool is_lacked(const struct state_view *view, uint64_t directory, unsigned slot,
                      uint64_t from_ms)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_LACKED_ROLES, directory);
    key_put_number(&key, slot);
    return view_index_next(view, key, larger(from_ms, 1) - 1) != 0;
}

/* Returns the roles of `mask` that some active user has lost since `from_ms` (rule 5). */
static struct role_mask only_lacked(const struct state_view *view, uint64_t directory,
                                    struct role_mask mask, uint64_t from_ms)
{
    struct role_mask lacked = ROLE_MASK_NONE;
    if (!has_causes(view) || is_lacked(view, directory, ROLE_SLOTS, from_ms))
        return mask;
    for (unsigned slot; role_mask_next(&mask, &slot);)
        if (is_lacked(view, directory, slot, from_ms))
            lacked = role_mask_or(lacked, role_mask_of(slot));
    return lacked;
}

/* Returns the roles of `mask` that no user holds, limited to as many as a warning can list. */
static struct role_mask without_holders(const struct state_view *view, uint64_t directory,
                                        struct role_mask mask)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct bytes count;
    struct role_mask lost = ROLE_MASK_NONE;
    for (unsigned slot, found = 0; found < ROLES_MAX && role_mask_next(&mask, &slot);) {
        struct writer key = view_index_key(buffer, INDEX_HOLDERS, directory);
        key_put_number(&key, slot);
        if (map_get(&view->indexes, writer_bytes(&key), &count))
            continue;
        lost = role_mask_or(lost, role_mask_of(slot));
        found++;
    }
    return lost;
}

static void settle(const struct state_view *view, struct profile_row *profile,
                   struct role_mask taken, uint64_t now_ms, struct writer *names)
{
    if (has_expired(profile, now_ms))
        profile->lost_since_ms = profile->lost_roles.len = 0;
    uint64_t directory = profile->directory, from_ms = counted_from(profile, now_ms);
    struct role_mask known = roles_mask(view, directory, profile->lost_roles);
    struct role_mask lost = without_holders(
        view, directory, only_lacked(view, directory, role_mask_or(taken, known), from_ms));
    if (!bytes_equal(roles_put_names(names, view, directory, lost), profile->lost_roles))
        profile->lost_roles = writer_bytes(names);
    uint64_t users = losses_count(view, directory, from_ms);
    if (role_mask_any(taken) &&
        mass_removal_is_large(losses_count(view, directory, window_start(profile, now_ms)),
                              search_count_by(view, directory, ACTIVITY_ACTIVE)))
        profile->lost_peak = larger(profile->lost_peak, users);
    else if (mass_removal_is_undone(users, profile->lost_peak))
        profile->lost_peak = 0;
    bool stands = role_mask_any(lost) || profile->lost_peak != 0;
    profile->lost_users = stands ? users : 0;
    if (stands)
        profile->lost_floor_ms = from_ms;
    else
        profile->lost_since_ms = 0;
    if (!stands || profile->lost_peak != 0 || !has_causes(view))
        profile->lost_until_ms = 0;
    else if (profile->lost_until_ms == 0 || role_mask_any(role_mask_without(lost, known)))
        profile->lost_until_ms = now_ms + SMALL_MS;
}

void losses_settle(const struct applying *entry, struct profile_row *profile, struct writer *names)
{
    struct role_mask taken = is_of_provider(entry) ? entry->state->pending.taken : ROLE_MASK_NONE;
    if (role_mask_any(taken) || profile->lost_since_ms != 0)
        settle(entry->view, profile, taken, entry->time_ms, names);
}

void losses_review(struct state_view *view, uint64_t directory, uint64_t now_ms)
{
    uint8_t buffer[ROLE_LIST_BYTES_MAX];
    struct writer names = writer_of(buffer, sizeof(buffer));
    struct row row = {TABLE_PROFILES, .profile = directory_profile(view, directory)};
    if (row.profile.lost_since_ms == 0)
        return;
    settle(view, &row.profile, ROLE_MASK_NONE, now_ms, &names);
    view_put(view, &row);
}

void losses_dismiss(struct profile_row *profile, uint64_t now_ms)
{
    profile->lost_roles.len = 0;
    profile->lost_peak = 0;
    profile->lost_floor_ms = larger(profile->lost_floor_ms, now_ms) + 1;
}
