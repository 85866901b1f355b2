/* When a directory gets the mark of a mass removal, and how its active users are counted. */
#include "raft/directory/admin/warnings.h"
#include "tests/unit/raft/directory/history/events_support.h"
#include "tests/unit/raft/directory/plays.h"

#define MINUTE_MS UINT64_C(60000)

TestSuite(mass_removal, .fini = end, .timeout = 300);

static void begin_with(uint32_t format, unsigned users)
{
    begin(format, 0);
    while (users-- > 0)
        (void)add_user(&s, "Ann", "");
}

static void set_active(uint64_t first, uint64_t last, const char *value)
{
    for (uint64_t id = first; id <= last; id++)
        must(patch_user(&s, id, "active", value).kind == USERS_SCIM_DONE);
}

static struct profile_row profile(void)
{
    return directory_profile(s.view, directory_of(&s, "acme").number);
}

/* Returns the users of the mark, or 0. */
static uint64_t marked(void)
{
    return warnings_count(s.view, WARNING_MASS_REMOVAL, s.time_ms) == 1 ? profile().mass_users : 0;
}

static void dismiss(void)
{
    struct admin_object wanted = {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_mass_removal),
                                  .directory.name = T("acme")};
    s.directory = "";
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_CHANGE, wanted).kind == USERS_OBJECT);
    s.directory = "acme";
}

Test(mass_removal, needs_over_a_fifth_and_counts_each_leaver_once)
{
    begin_with(6, 100);
    set_active(1, 15, "false");
    s.time_ms += MINUTE_MS;
    for (uint64_t id = 1; id <= 20; id++)
        (void)delete_user(&s, id);
    must(marked() == 0);
    (void)delete_user(&s, 21);
    must(marked() == 21 && profile().mass_since_ms == 1000);
    set_active(22, 100, "false");
    set_active(22, 50, "true");
    set_active(22, 22, "false");
    must(marked() == 100);
    s.directory = "";
    (void)remove_directory(&s, "acme");
    must(warnings_count(s.view, WARNING_MASS_REMOVAL, s.time_ms) == 0);
}

Test(mass_removal, needs_ten_users_since_the_last_dismissal)
{
    begin_with(6, 20);
    for (uint64_t first = 1; first <= 11; first += 10) {
        set_active(first, first + 8, "false");
        must(marked() == 0);
        dismiss(); /* Without a mark, it changes nothing. */
        set_active(first + 9, first + 9, "false");
        must(marked() == 10);
        dismiss();
        must(marked() == 0);
    }
}

Test(mass_removal, is_seen_in_any_hour_whatever_left_before)
{
    for (uint64_t minutes = 0; minutes < 140; minutes++) {
        if (minutes > 0)
            end();
        begin_with(6, 30);
        set_active(1, 1, "false");
        uint64_t began_ms = s.time_ms += minutes * MINUTE_MS;
        set_active(2, 6, "false");
        s.time_ms += 60 * MINUTE_MS;
        set_active(7, 11, "false");
        must(marked() >= 10 && profile().mass_since_ms <= began_ms);
    }
}

Test(mass_removal, is_not_flapping_a_first_sync_or_a_slow_decline)
{
    begin_with(6, 30);
    for (uint64_t id = 31; id < 80; id++) {
        set_active(1, 1, "false");
        set_active(1, 1, "true");
        (void)add_user(&s, "Leaver", "");
        set_active(id, id, "false");
    }
    s.time_ms += 8 * MINUTE_MS;
    for (uint64_t id = 1; id <= 30; id++, s.time_ms += 8 * MINUTE_MS)
        set_active(id, id, "false");
    must(marked() == 0);
}

Test(mass_removal, grows_over_hours_and_ends_a_week_later_without_an_entry)
{
    begin_with(6, 220);
    for (uint64_t id = 1; id <= 200; id++) {
        s.time_ms += MINUTE_MS;
        set_active(id, id, "false");
    }
    must(marked() == 200 && profile().mass_since_ms == 1000 + MINUTE_MS);
    s.time_ms += 7 * DAY_MS - 1;
    struct state *copy = plays_load(&(struct chance){1}, s.state);
    must(warnings_count(state_view(copy), WARNING_MASS_REMOVAL, s.time_ms++) == 1 && marked() == 0);
    state_free(copy);
    set_active(201, 210, "false");
    must(marked() == 10 && profile().mass_since_ms == s.time_ms);
}

Test(mass_removal, stores_nothing_in_format_5_whose_seats_are_counted_and_listed)
{
    begin_with(5, 3000);
    set_active(1501, 3000, "false");
    must(rows_in(&s, TABLE_PROFILES) == 0);
    struct search search = {.directory = profile().directory, .activity = ACTIVITY_INACTIVE};
    bool last;
    must(search_count_by(s.view, search.directory, ACTIVITY_ACTIVE) == 1500);
    must(search_next(s.view, &search, 1, nullptr, &last) == 1 && search.id == 1501);
    search.activity = ACTIVITY_ACTIVE; /* One step passes only some of the inactive users. */
    must(search_next(s.view, &search, 1, nullptr, &last) == 0 && !last);
}
