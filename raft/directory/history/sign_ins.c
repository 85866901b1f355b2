#include "raft/directory/history/sign_ins.h"

#include "raft/directory/history/history_private.h"
#include "raft/directory/history/note_time.h"
#include "raft/directory/history/recent.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/login.h"
#include "raft/directory/store/valid.h"
#include "raft/directory/store/values.h"

static struct map_range misses_of(const struct state_view *view, uint64_t directory)
{
    return view_range(view, &ROW(TABLE_MISSES, miss, .directory = directory), 1);
}

static bool is_report(const struct miss_row *miss)
{
    return miss->reason != MISS_OF_KEY;
}

static uint64_t found_us_of(const struct profile_row *profile)
{
    return profile->found_us != 0 ? profile->found_us : profile->found_ms * 1000 + 999;
}

bool sign_ins_row_valid(const struct miss_row *miss)
{
    if (is_report(miss))
        return miss->reason < MISS_REASONS && (miss->user == 0 || valid_id(miss->user)) &&
               miss->by == 0 && miss->key.len == 0 && miss->holder == 0;
    return valid_id(miss->user) && (miss->by == LOGIN_EXTERNAL_ID || miss->by == LOGIN_EMAIL) &&
           json_utf8_fits(miss->key, NOTE_KEY_BYTES_MAX);
}

/* Returns true if the user has the externalId or the main email that was looked up. Before
 * FORMAT_DEFAULTS, a secondary email counts too. */
static bool would_find(const struct state_view *view, const struct miss_row *miss,
                       const struct row *user)
{
    if (miss->by == LOGIN_EMAIL)
        return person_has_main_email(&user->user, miss->key) ||
               (view->counters.format < FORMAT_DEFAULTS &&
                person_has_email(&user->user, miss->key));
    struct bytes key = value_of_row(user, VALUE_USER_EXTERNAL_ID);
    return bytes_equal(json_utf8_cut(key, NOTE_KEY_BYTES_MAX), miss->key);
}

/* --- writing ---------------------------------------------------------------------------------- */

/* Stores a failed sign-in (a miss). If the same miss is already stored, the new one replaces it. */
static void add_miss(struct state *state, struct directory_row *directory, struct miss_row miss)
{
    struct state_view *view = &state->view;
    struct map_cursor cursor;
    map_seek(&cursor, &view->rows, misses_of(view, directory->number));
    for (struct row old; view_next(&cursor, &old);) {
        if (old.miss.user == miss.user && old.miss.reason == miss.reason &&
            bytes_equal(old.miss.key, miss.key)) {
            miss.count += old.miss.count;
            miss.time_us = larger(miss.time_us, old.miss.time_us);
            (void)view_delete(view, &old);
            break;
        }
    }
    miss.time_ms = miss.time_us / 1000;
    view_put(view, &(struct row){TABLE_MISSES, .miss = miss});
    retention_expire_table(state, directory, TABLE_MISSES, 1, 0);
}

/*
 * Times that are far ahead move to just before the note. A found sign-in in the future would hide
 * every miss, and a miss in the future would outlast every found sign-in. Warnings depend on which
 * came first, so the times keep their order: these are their distances from the note.
 */
enum { LATER_MISS_GAP_MS = 1, FOUND_GAP_MS, EARLIER_MISS_GAP_MS };

static uint64_t redated_miss_ms(bool follows_found, uint64_t note_ms)
{
    return note_time_before(note_ms, follows_found ? LATER_MISS_GAP_MS : EARLIER_MISS_GAP_MS);
}

static void redate_profile(const struct applying *entry, struct profile_row *profile,
                           uint64_t note_ms)
{
    if (note_time_is_ahead(entry, profile->missed_ms, note_ms))
        profile->missed_ms = redated_miss_ms(profile->missed_ms >= profile->found_ms, note_ms);
    if (note_time_is_ahead(entry, profile->found_ms, note_ms)) {
        profile->found_ms = note_time_before(note_ms, FOUND_GAP_MS);
        profile->found_us = profile->found_ms * 1000;
    }
}

static void redate_misses(struct applying *entry, const struct profile_row *before,
                          uint64_t note_ms)
{
    static_assert(NOTE_MISSES_MAX < 1000, "each miss gets a microsecond of one millisecond");
    struct state_view *view = entry->view;
    struct map_cursor cursor;
    /* Each turn takes the newest row. */
    for (uint64_t left = NOTE_MISSES_MAX; left > 0; left--) {
        struct map_range range = misses_of(view, before->directory);
        struct row row;
        if (range.first == range.end ||
            !view_first_row(view, (struct map_range){range.end - 1, range.end}, &cursor, &row) ||
            !note_time_is_ahead(entry, row.miss.time_ms, note_ms))
            return;
        struct row old =
            ROW(TABLE_MISSES, miss, before->directory, row.miss.time_us, .user = row.miss.user);
        row.miss.time_ms = redated_miss_ms(row.miss.time_us > found_us_of(before), note_ms);
        row.miss.time_us = row.miss.time_ms * 1000 + left;
        view_put(view, &row);
        (void)view_delete(view, &old);
    }
}

void sign_ins_take(struct applying *entry, struct directory_row *directory, struct sign_in note)
{
    struct state_view *view = entry->view;
    struct row row = {TABLE_PROFILES, .profile = directory_profile(view, directory->number)};
    if (row.profile.match != MATCH_EXTERNAL_ID ||
        recent_has(view, directory->number, RECENT_RELEASE, note.index, 0))
        return;
    if (note.time_us / 1000 > entry->time_ms) /* The worker's clock is ahead. */
        note.time_us = entry->time_ms * 1000 + 999;
    const struct profile_row before = row.profile;
    redate_profile(entry, &row.profile, note.time_us / 1000);
    uint64_t *last_ms = note.missed != 0 ? &row.profile.missed_ms : &row.profile.found_ms;
    bool has_reports = view->counters.format >= FORMAT_REPORTS;
    if (has_reports && note.missed == 0 && note.time_us / 1000 >= row.profile.found_ms)
        row.profile.found_us = larger(row.profile.found_us, note.time_us);
    *last_ms = larger(*last_ms, note.time_us / 1000);
    view_store(view, &row);
    if (note_time_is_ahead(entry, before.missed_ms, note.time_us / 1000))
        redate_misses(entry, &before, note.time_us / 1000);
    struct miss_row miss = {directory->number,    note.time_us,  note.user,
                            .count = note.count,  .by = note.by, .key = note.key,
                            .holder = note.holder};
    miss.reason = has_reports ? sign_in_reason(&note) : MISS_OF_KEY;
    if (sign_ins_row_valid(&miss) && note.index >= row.profile.erased)
        add_miss(entry->state, directory, miss);
}

void sign_ins_clear(struct applying *entry)
{
    struct state_view *view = entry->view;
    uint64_t directory = entry->directory.number;
    struct row row = {TABLE_PROFILES, .profile = directory_profile(view, directory)};
    struct map_cursor cursor;
    row.profile.found_ms = row.profile.found_us = 0;
    row.profile.missed_ms = row.profile.names_dismissed = 0;
    view_store(view, &row);
    while (view_first_row(view, misses_of(view, directory), &cursor, &row))
        (void)view_delete(view, &row);
    recent_add(entry, directory, RECENT_RELEASE);
}

/* Returns true if `key`, the value that a sign-in looked up, is the document's externalId, its
 * userName or one of its emails. A misconfigured identity provider may send any of these as the
 * key. */
static bool is_named_in(struct bytes document, struct bytes key)
{
    static uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX];
    static const char *const names[] = {"externalId", "userName"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        struct writer texts = writer_of(buffer, sizeof(buffer));
        struct bytes text = document_text(document_member(document, names[i]), &texts);
        if (user_text_compare(json_utf8_cut(text, NOTE_KEY_BYTES_MAX), key) == 0)
            return true;
    }
    return person_has_email(&(struct user_row){.document = document}, key);
}

void sign_ins_erase(struct applying *entry, uint64_t id, struct bytes document)
{
    static uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX];
    /* The document is copied, because deleting rows invalidates pointers into the view. */
    struct writer copy = writer_of(buffer, sizeof(buffer));
    struct map_range range = misses_of(entry->view, entry->directory.number);
    struct map_cursor cursor;
    put_raw(&copy, document);
    for (struct row row; view_first_row(entry->view, range, &cursor, &row);) {
        bool may_be_named = document.len > 0 && !is_report(&row.miss);
        if (row.miss.user == id || row.miss.holder == id ||
            (may_be_named && is_named_in(writer_bytes(&copy), row.miss.key)))
            range.end -= view_delete(entry->view, &row);
        else
            range.first++;
    }
}

static void dismiss(struct state_view *view, uint64_t directory, bool of_reports)
{
    struct map_range range = misses_of(view, directory);
    struct map_cursor cursor;
    for (struct row row; view_first_row(view, range, &cursor, &row); range.first++) {
        if (is_report(&row.miss) != of_reports)
            continue;
        row.miss.dismissed = 1;
        view_store(view, &row);
    }
}

void sign_ins_dismiss_keys(struct state_view *view, uint64_t directory)
{
    dismiss(view, directory, false);
}

void sign_ins_dismiss_reports(struct state_view *view, uint64_t directory)
{
    dismiss(view, directory, true);
}

/* --- reading ---------------------------------------------------------------------------------- */

uint64_t sign_ins_count_missed(const struct state_view *view, const struct profile_row *profile)
{
    uint64_t users[NOTE_MISSES_MAX], count = 0;
    uint64_t trusted_ms = profile->found_ms != 0 ? profile->found_ms + SIGN_INS_TRUST_MS : 0;
    struct map_cursor cursor;
    if (profile->missed_ms <= trusted_ms)
        return 0;
    map_seek(&cursor, &view->rows, misses_of(view, profile->directory));
    for (struct row row; count < NOTE_MISSES_MAX && view_next(&cursor, &row);) {
        struct row user = ROW(TABLE_USERS, user, profile->directory, .id = row.miss.user);
        bool counts =
            !is_report(&row.miss) && row.miss.time_ms > trusted_ms && row.miss.dismissed == 0;
        for (uint64_t i = 0; i < count; i++)
            counts &= users[i] != row.miss.user;
        if (counts && view_get(view, &user) && (user.user.flags & PERSON_INACTIVE) == 0 &&
            !person_is_unclaimed(&user.user) && !would_find(view, &row.miss, &user))
            users[count++] = row.miss.user;
    }
    return count;
}

static bool is_active(const struct state_view *view, uint64_t directory, uint64_t id)
{
    struct row row = ROW(TABLE_USERS, user, directory, .id = id);
    return view_get(view, &row) && (row.user.flags & PERSON_INACTIVE) == 0;
}

struct sign_ins_reports sign_ins_count_reports(const struct state_view *view,
                                               const struct profile_row *profile)
{
    struct sign_ins_reports reports = {0};
    uint64_t users[NOTE_MISSES_MAX];
    uint64_t found_us = found_us_of(profile);
    struct map_cursor cursor;
    if (profile->missed_ms == 0 || profile->missed_ms < profile->found_ms)
        return reports;
    map_seek(&cursor, &view->rows, misses_of(view, profile->directory));
    for (struct row row; reports.users < NOTE_MISSES_MAX && view_next(&cursor, &row);) {
        bool is_open = row.miss.time_us > found_us && row.miss.dismissed == 0;
        if (!is_report(&row.miss) || !is_open ||
            !is_active(view, profile->directory, row.miss.user))
            continue;
        bool is_new = true;
        for (uint64_t i = 0; i < reports.users; i++)
            is_new &= users[i] != row.miss.user;
        if (is_new)
            users[reports.users++] = row.miss.user;
        reports.reason = row.miss.reason;
    }
    return reports;
}

void sign_ins_list(const struct state_view *view, uint64_t directory, struct writer *out)
{
    struct map_range range = misses_of(view, directory);
    struct map_cursor cursor;
    for (struct row row; range.first < range.end && writer_room(out) >= NOTE_BYTES_MAX; range.end--)
        if (view_first_row(view, (struct map_range){range.end - 1, range.end}, &cursor, &row))
            put_sign_in(out, (struct sign_in){.time_us = row.miss.time_us,
                                              .count = row.miss.count,
                                              .missed = (uint8_t)(1 + row.miss.reason),
                                              .user = row.miss.user,
                                              .key = row.miss.key});
}
