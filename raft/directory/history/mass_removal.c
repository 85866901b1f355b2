/*
 * Detects that a directory has lost many users, by these rules:
 *
 *  1. A directory's loss is how far its number of active users is below the peak in a sliding
 *     window. So users who come and go one at a time do not add up to a loss.
 *  2. The profile's `peaks` lists the candidates for that peak. Each is the time of a removal, and
 *     the number of active users before it. Counts fall along the list. Removals within STEP_MS of
 *     a candidate get none of their own, so the window is an hour plus STEP_MS, to cover them for a
 *     full hour too.
 *  3. A large loss begins the warning `mass_removal`, or extends it if it is already active.
 *  4. Readers compare `mass_until_ms` with their clocks, so the warning ends without a log entry.
 *
 * The warning's `since` is when the fall began, and its `users` is the greatest loss. It ends a
 * week after the last removal, or when the users are back. They count as back when fewer than ten,
 * and less than a tenth of `users`, are still missing.
 */
#include "raft/directory/history/mass_removal.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/store_private.h"

#define STEP_MS   (UINT64_C(5) * 60 * 1000)
#define PEAKS_MAX 13u
#define WINDOW_MS (PEAKS_MAX * STEP_MS)
#define MARK_MS   (UINT64_C(7) * 24 * 3600 * 1000)

/* A loss is large if it has at least LOSS_USERS users and exceeds LOSS_PERCENT of the peak. */
#define LOSS_USERS   10u
#define LOSS_PERCENT 20u
/* If a live directory loses all its active users, or a second identity provider removes most of
 * them, a loss of this many users is enough for the warning. */
#define TOTAL_LOSS_USERS 3u

struct peak {
    uint64_t time_ms, users;
};

/* `peaks` holds recent counts of active users (rule 2). Adds `latest`, writes the counts that can
 * still be the window's maximum to `out`, and returns the highest. If the clock was set back, times
 * in the future are clamped to the present. */
static struct peak slide(struct bytes peaks, struct peak latest, struct writer *out)
{
    struct peak kept[PEAKS_MAX + 1];
    size_t count = 0;
    for (struct reader in = reader_of(peaks);
         reader_left(&in) > 0 && !in.bad && count < PEAKS_MAX;) {
        struct peak peak = {.time_ms = key_get_number(&in)};
        peak.users = key_get_number(&in);
        if (peak.time_ms > latest.time_ms)
            peak.time_ms = latest.time_ms;
        if (peak.users > latest.users && latest.time_ms - peak.time_ms < WINDOW_MS)
            kept[count++] = peak;
    }
    if (count == 0 || latest.time_ms - kept[count - 1].time_ms >= STEP_MS)
        kept[count++] = latest;
    for (size_t i = 0; i < count; i++) {
        key_put_number(out, kept[i].time_ms);
        key_put_number(out, kept[i].users);
    }
    return kept[0];
}

static void clear_mark(struct profile_row *profile)
{
    profile->mass_since_ms = profile->mass_until_ms = profile->mass_peak = profile->mass_users = 0;
}

void mass_removal_end(struct profile_row *profile)
{
    clear_mark(profile);
    profile->peaks.len = 0;
}

bool mass_removal_is_large(uint64_t loss, uint64_t users)
{
    return loss >= LOSS_USERS && 100 * loss > LOSS_PERCENT * users;
}

bool mass_removal_is_undone(uint64_t loss, uint64_t deepest)
{
    return loss < LOSS_USERS && 10 * loss < deepest;
}

static bool is_active_user(const struct row *row)
{
    return row != nullptr && row->table == TABLE_USERS && (row->user.flags & PERSON_INACTIVE) == 0;
}

/* Finds the directory's two tokens with the most recent successful requests, and returns the
 * creation time of the newer token. Returns UINT64_MAX if there are fewer than two. */
static uint64_t second_token_ms(const struct state_view *view, uint64_t directory)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct bytes name;
    if (!directory_name_of(view, directory, &name))
        return UINT64_MAX;
    struct writer key = view_index_key(buffer, INDEX_WORKING_TOKENS, name.len);
    struct map_cursor cursor;
    struct map_row indexed;
    struct row newer = {.table = TABLE_TOKENS, .token.id = 0};
    put_raw(&key, name);
    map_seek(&cursor, &view->indexes, map_prefix(&view->indexes, writer_bytes(&key)));
    for (unsigned i = 0; i < 2; i++) {
        if (!map_next(&cursor, &indexed))
            return UINT64_MAX;
        struct reader id = reader_of(indexed.value);
        newer.token.id = larger(newer.token.id, key_get_number(&id));
    }
    return view_get(view, &newer) ? newer.token.created_ms : UINT64_MAX;
}

/* Detects that a second identity provider, with its own token, has replaced the first provider's
 * users with its own. `active` is the number of active users that remain. Returns true if at least
 * that many users were created after the second token. */
static bool leaves_only_newcomers(const struct state_view *view, uint64_t directory,
                                  uint64_t active)
{
    struct row row = row_of_directory(TABLE_USERS, directory);
    struct map_range newest = view_range(view, &row, 1);
    struct map_cursor cursor;
    newest.first = newest.end - active;
    return view_first_row(view, newest, &cursor, &row) &&
           row.user.created_ms >= second_token_ms(view, directory);
}

void mass_removal_record(struct state_view *view, const struct row *old, const struct row *now,
                         uint64_t now_ms)
{
    if (view->counters.format < FORMAT_ADMIN || !is_active_user(old) || is_active_user(now))
        return;
    uint8_t buffer[(PEAKS_MAX + 1) * (sizeof(struct peak) + 2)];
    struct writer peaks = writer_of(buffer, sizeof(buffer));
    struct profile_row profile = directory_profile(view, old->user.directory);
    uint64_t active = search_count_by(view, profile.directory, ACTIVITY_ACTIVE);
    struct peak peak = slide(profile.peaks, (struct peak){now_ms, active + 1}, &peaks);
    uint64_t loss = peak.users - active;
    profile.peaks = writer_bytes(&peaks);
    if (profile.mass_until_ms <= now_ms)
        clear_mark(&profile);
    bool is_total = view->counters.format >= FORMAT_EVIDENCE && profile.rehearses == 0 &&
                    active == 0 && loss >= TOTAL_LOSS_USERS;
    bool is_displacement = view->counters.format >= FORMAT_CAUSES && profile.rehearses == 0 &&
                           loss >= TOTAL_LOSS_USERS && loss > active &&
                           leaves_only_newcomers(view, profile.directory, active);
    if (is_total || is_displacement || mass_removal_is_large(loss, peak.users)) {
        if (profile.mass_until_ms == 0)
            profile.mass_since_ms = peak.time_ms;
        profile.mass_until_ms = now_ms + MARK_MS;
        profile.mass_peak = larger(profile.mass_peak, peak.users);
        profile.mass_users = larger(profile.mass_users, profile.mass_peak - active);
    }
    view_put(view, &(struct row){TABLE_PROFILES, .profile = profile});
}

void mass_removal_discount(struct state_view *view, uint64_t directory, uint64_t created_ms)
{
    uint8_t buffer[(PEAKS_MAX + 1) * (sizeof(struct peak) + 2)];
    struct writer peaks = writer_of(buffer, sizeof(buffer));
    struct profile_row profile = directory_profile(view, directory);
    for (struct reader in = reader_of(profile.peaks); reader_left(&in) > 0 && !in.bad;) {
        uint64_t time_ms = key_get_number(&in);
        uint64_t users = key_get_number(&in);
        key_put_number(&peaks, time_ms);
        key_put_number(&peaks, time_ms >= created_ms && users > 0 ? users - 1 : users);
    }
    profile.peaks = writer_bytes(&peaks);
    if (profile.mass_since_ms >= created_ms && profile.mass_peak > profile.mass_users)
        profile.mass_peak--;
    view_store(view, &(struct row){TABLE_PROFILES, .profile = profile});
}

void mass_removal_dismiss(struct state_view *view, uint64_t directory, uint64_t now_ms)
{
    struct profile_row profile = directory_profile(view, directory);
    if (profile.mass_until_ms <= now_ms)
        return;
    mass_removal_end(&profile);
    view_put(view, &(struct row){TABLE_PROFILES, .profile = profile});
}

void mass_removal_restart(struct state_view *view, uint64_t directory)
{
    struct profile_row profile = directory_profile(view, directory);
    profile.peaks.len = 0;
    view_store(view, &(struct row){TABLE_PROFILES, .profile = profile});
}

void mass_removal_settle(const struct state_view *view, struct profile_row *profile)
{
    if (profile->mass_until_ms == 0)
        return;
    uint64_t active = search_count_by(view, profile->directory, ACTIVITY_ACTIVE);
    if (mass_removal_is_undone(larger(profile->mass_peak, active) - active, profile->mass_users))
        mass_removal_end(profile);
}
