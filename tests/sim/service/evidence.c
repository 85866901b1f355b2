#include "tests/sim/service/evidence.h"

#include "raft/directory/admin/sources.h"
#include "raft/directory/protocol/warning.h"
#include "raft/directory/store/person.h"

#define DAY_MS UINT64_C(86400000)

/* No simulated user ever gets the key that a sign-in has missed. */
static bool is_missed(const struct state_view *view, const struct profile_row *profile, uint64_t id)
{
    uint64_t trusted_ms = profile->found_ms != 0 ? profile->found_ms + DAY_MS : 0;
    struct row row = row_of_directory(TABLE_MISSES, profile->directory);
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);)
        if (row.miss.user == id && row.miss.reason == MISS_OF_KEY && !row.miss.dismissed &&
            row.miss.time_ms > trusted_ms)
            return true;
    return false;
}

static void check_keys(const struct state_view *view, const struct profile_row *profile)
{
    struct warning_state state = warning_states_get(profile->warning_states, WARNING_KEYS);
    struct row row = row_of_directory(TABLE_USERS, profile->directory);
    struct map_cursor cursor;
    uint64_t keys = 0, names = 0, missed = 0;
    map_seek(&cursor, &view->rows, view_range(view, &row, 1));
    while (profile->match == MATCH_EXTERNAL_ID && view_next(&cursor, &row)) {
        bool has_arrived =
            (row.user.flags & PERSON_INACTIVE) == 0 && person_key(row.user.document).len > 0;
        keys += has_arrived;
        names += has_arrived && person_key_is_name(row.user.document);
        missed += has_arrived && is_missed(view, profile, row.user.id);
    }
    bool needs_two = profile->rehearses == 0 && profile->found_ms != 0;
    bool has_misses = missed >= (needs_two ? 2 : 1);
    if (2 * names <= keys || profile->names_dismissed != 0 ||
        sources_get(view, profile->directory).type == SOURCE_FILE)
        names = 0;
    world_now->counts.identities[COUNT_SINGLE_MISSES] += missed > 0 && !has_misses;
    RULE(world_now,
         (state.values.cause == KEYS_MISSED) == has_misses &&
             state.values.users == (has_misses ? missed : names),
         "`keys` is wrong");
}

static bool is_reported(const struct state_view *view, const struct profile_row *profile,
                        uint64_t id)
{
    struct row row = row_of_directory(TABLE_MISSES, profile->directory);
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);) {
        bool is_later = profile->found_us != 0 ? row.miss.time_us > profile->found_us
                                               : row.miss.time_ms > profile->found_ms;
        if (row.miss.user == id && row.miss.reason != MISS_OF_KEY && !row.miss.dismissed &&
            is_later)
            return true;
    }
    return false;
}

static void check_sign_ins(const struct state_view *view, const struct profile_row *profile)
{
    uint64_t shown = warning_states_get(profile->warning_states, WARNING_SIGN_INS).values.users;
    bool may_warn = profile->match == MATCH_EXTERNAL_ID && profile->rehearses == 0;
    struct row row = row_of_directory(TABLE_USERS, profile->directory);
    struct map_cursor cursor;
    uint64_t active = 0, reported = 0;
    map_seek(&cursor, &view->rows, view_range(view, &row, 1));
    while (may_warn && view_next(&cursor, &row)) {
        bool is_active = (row.user.flags & PERSON_INACTIVE) == 0;
        active += is_active;
        reported += is_active && is_reported(view, profile, row.user.id);
    }
    bool must_stand = reported >= 3 || reported == active;
    RULE(world_now, shown == reported || (shown == 0 && !must_stand), "`sign_ins` is wrong");
}

/* The sign-ins of a simulated worker's entry are all of one directory. */
static bool names_directory(const struct users_command *command, struct bytes name)
{
    struct reader in = reader_of(command->evidence.sign_ins);
    return bytes_equal(get_sign_in(&in).directory, name);
}

void evidence_check(const struct state_view *view, const struct users_command *command,
                    const struct users_answer *answer)
{
    if (command == nullptr || answer->replayed || answer->index != view->index)
        return;
    for (uint32_t name = 0; name < world_now->service->names; name++) {
        struct directory_row home;
        if ((command->kind != USERS_EVIDENCE &&
             !bytes_equal(users_directory_of(command), service_name(name))) ||
            !directory_find(view, service_name(name), &home))
            continue;
        struct profile_row profile = directory_profile(view, home.number);
        if (command->kind == USERS_EVIDENCE && !names_directory(command, home.name))
            continue;
        check_keys(view, &profile);
        check_sign_ins(view, &profile);
    }
}
