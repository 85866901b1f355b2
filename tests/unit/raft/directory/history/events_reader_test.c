/* Selecting events, their expiry, and what readers are told of those that they have lost. */
#include "tests/unit/raft/directory/history/events_support.h"

#define EVENTS_MAX 4096u

static const char *const names[] = {"acme", "default", "zeta"};

TestSuite(events_reader, .fini = end, .timeout = 120);

static void write_any(struct chance *chance)
{
    uint64_t id = 1 + chance_below(chance, 6), dice = chance_below(chance, 20);
    s.directory = names[chance_below(chance, ARRAY_LEN(names))];
    struct bytes members = users_between(MEMBERS_REPLACE, id, chance_below(chance, 9), false);
    if (dice < 4)
        (void)add_user(&s, "", "");
    else if (dice < 10)
        (void)patch_user(&s, id, "active", dice % 2 == 0 ? "true" : "false");
    else if (dice < 19)
        (void)run(&s, group_command(dice < 12 ? SCIM_CREATE : SCIM_PATCH, 1 + id % 3, members));
    else if (id <= 2)
        (void)RUN(&s, USERS_ERASE, erase, 2 * id);
}

/* An event without what it borrows. */
struct seen {
    uint64_t name, sequence, type, ref, group;
};

static struct seen seen_of(const struct event *event)
{
    uint64_t name = 0;
    while (name + 1 < ARRAY_LEN(names) && !bytes_equal(T(names[name]), event->directory))
        name++;
    return (struct seen){name, event->sequence, event->type, event->subject.ref, event->group};
}

static bool is_chosen(const struct follower *f, struct seen seen)
{
    struct event_choice choice = f->reader.choice;
    return (f->name == nullptr || f->name == names[seen.name]) &&
           (choice.types == 0 || (choice.types >> seen.type & 1) != 0) &&
           (choice.user == 0 || choice.user == seen.ref) &&
           (choice.group == 0 || choice.group == seen.ref || choice.group == seen.group);
}

Test(events_reader, a_selection_is_the_same_in_both_orders_and_with_any_size_of_page)
{
    static struct seen all[EVENTS_MAX];
    struct chance chance = {1};
    struct follower whole = {.name = nullptr};
    struct event event;
    uint64_t count = 0, chosen = 0;
    begin(FORMAT_BOUNDS, 0);
    (void)add_directory(&s, "zeta");
    for (unsigned i = 0; i < 300; i++) {
        write_any(&chance);
        while (next_event(&whole, &event))
            all[count++] = seen_of(&event);
    }
    for (unsigned round = 0; round < 600; round++) {
        struct follower f = {round % 4 < 3 ? names[round % 4] : nullptr,
                             .reader.limit = (uint32_t)chance_below(&chance, 6)};
        struct event_choice *choice = &f.reader.choice;
        bool descends = chance_below(&chance, 2) == 0;
        choice->order = descends ? EVENTS_DESCENDING : EVENTS_ASCENDING;
        choice->types = chance_below(&chance, 2) * chance_below(&chance, 1u << 11);
        if (f.name != nullptr && chance_below(&chance, 2) == 0)
            choice->user = USER(1 + chance_below(&chance, 8));
        if (f.name != nullptr && chance_below(&chance, 2) == 0)
            choice->group = GROUP(1 + chance_below(&chance, 3));
        for (uint64_t i = 0; i < count; i++) {
            struct seen expected = all[descends ? count - 1 - i : i];
            if (!is_chosen(&f, expected))
                continue;
            must(next_event(&f, &event));
            struct seen got = seen_of(&event);
            must(memcmp(&got, &expected, sizeof(got)) == 0);
            chosen++;
        }
        must(!next_event(&f, &event));
    }
    cr_assert(gt(u64, chosen, 10000));
}

Test(events_reader, the_end_is_followed_only_by_later_events)
{
    begin(FORMAT_BOUNDS, 0);
    (void)add_user(&s, "", "");
    struct follower one = {"acme", .reader.choice.order = EVENTS_END}, all = one;
    all.name = nullptr;
    expect_told(&one, "");
    expect_told(&all, "");
    (void)add_user(&s, "", "");
    one.reader.choice.order = all.reader.choice.order = EVENTS_ASCENDING;
    expect_told(&one, "2 user.created u2");
    expect_told(&all, "acme 2 user.created u2");
}

/* --- expiry ----------------------------------------------------------------------------------- */

static void keep_days(const char *name, uint64_t days)
{
    must(RUN(&s, USERS_CONFIGURE, configure, T(name), CONFIGURE_HISTORY, .history_days = days)
             .kind == USERS_DIRECTORY);
}

static uint64_t add_users(const char *name, unsigned count)
{
    s.directory = name;
    while (count-- > 0)
        (void)add_user(&s, "", "");
    return s.view->index;
}

static bool is_due(const char *name)
{
    struct directory_row directory = directory_of(&s, name);
    return retention_is_due(s.view, &directory, s.time_ms);
}

/* Returns the work of the largest EXPIRE. */
static uint64_t expire(const char *name)
{
    uint64_t most = 0;
    for (s.directory = name; is_due(name);) {
        uint64_t before = work_meter;
        must(RUN(&s, USERS_EXPIRE, expire, STATE_EXPIRE_ROUNDS).kind == USERS_DONE);
        most = work_meter - before > most ? work_meter - before : most;
    }
    return most;
}

Test(events_reader, events_last_for_the_days_of_their_directory)
{
    begin(FORMAT_BOUNDS, 0);
    keep_days("acme", 400);
    (void)add_users("acme", 1);
    (void)add_users("default", 1000);
    s.time_ms += 30 * DAY_MS - 1;
    (void)rename_user(&s, 1, "Ann");
    must(!is_due("default") && rows_in(&s, TABLE_EVENTS) == 1002);
    s.time_ms++;
    (void)expire("default");
    expect_told(&(struct follower){.name = nullptr},
                "acme 1 user.created u1, default 1001 user.updated u1");
    must(!is_due("acme"));
    keep_days("acme", 30);
    (void)expire("acme");
    expect_told(&(struct follower){.name = "acme"}, "");
    must(view_retained_bytes(s.view, 1, TABLE_EVENTS) == 0);
}

Test(events_reader, events_take_a_quarter_of_the_quota_and_the_rest_keep_their_documents)
{
    begin(FORMAT_BOUNDS, 8 * MIB);
    (void)add_user(&s, "", "");
    for (unsigned i = 2; i <= 200; i++) {
        (void)put_user(&s, 1, padded("{'userName':'u','title':'", 30000, (char)('a' + i % 26)));
        must(view_retained_bytes(s.view, 1, TABLE_EVENTS) <= 2 * MIB);
    }
    struct follower f = {.name = "acme"};
    must(count_events(f) == 2 * MIB / (30000 + strlen(",'active':true") + ROW_BYTES));
    for (struct event event; next_event(&f, &event);)
        must(event.subject.document.at[1000] == 'a' + event.sequence % 26 &&
             event.other.at[1000] == 'a' + (event.sequence - 1) % 26);
}

Test(events_reader, the_backlog_of_a_lower_quota_expires_in_bounded_steps, .description = "slow")
{
    uint64_t slices;
    begin(FORMAT_BOUNDS, 0);
    (void)add_users("acme", 2000);
    write_group(SCIM_CREATE, 1, T(""));
    for (unsigned i = 0; i < 20; i++)
        write_group(SCIM_PATCH, 1, users_between(MEMBERS_AMEND, 1, 2000, i % 2 == 1));
    (void)RUN(&s, USERS_SET_QUOTA, set_quota, T("acme"), MIB);
    uint64_t work =
        run_in_slices((struct users_command){.kind = USERS_DELETE, .delete = {1}}, &slices);
    cr_assert(lt(u64, work, 2 * WORK_MS));
    cr_assert(lt(u64, expire("acme"), 4 * WORK_MS));
    cr_assert(le(u64, view_retained_bytes(s.view, 1, TABLE_EVENTS), MIB));
}

Test(events_reader, a_reader_of_one_directory_is_told_exactly_what_it_has_lost)
{
    begin(FORMAT_BOUNDS, 0);
    struct follower early = {.name = "acme"}, chooser = {"acme", .reader.choice.user = USER(5)};
    expect_told(&early, "");
    expect_told(&chooser, "");
    struct follower copy = {"acme", .reader.cursor.after = add_users("acme", 3)};
    write_group(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, 3, false));
    struct follower inside = {"acme", .reader.limit = 5};
    struct follower current = {"acme", .reader.cursor.after = s.view->index};
    (void)told(&inside, 5);
    s.time_ms += 30 * DAY_MS;
    (void)add_users("acme", 2);
    expect_told(&early, "1-7 events.lost, 8 user.created u4, 9 user.created u5");
    expect_told(&chooser, "1-7 events.lost, 9 user.created u5");
    expect_told(&copy, "4-7 events.lost, 8 user.created u4, 9 user.created u5");
    expect_told(&inside, "6-7 events.lost, 8 user.created u4, 9 user.created u5");
    expect_told(&current, "8 user.created u4, 9 user.created u5");
    struct follower newest = {"acme", .reader.choice.order = EVENTS_DESCENDING};
    expect_told(&newest, "9 user.created u5, 8 user.created u4");
    struct follower late = {"acme", .reader.limit = 1};
    cr_assert(eq(str, told(&late, 1), "8 user.created u4"));
    s.time_ms += 30 * DAY_MS;
    (void)expire("acme");
    expect_told(&late, "9-9 events.lost");
    expect_told(&early, "");
}

Test(events_reader, a_reader_of_all_directories_is_told_exactly_what_it_has_lost)
{
    begin(FORMAT_BOUNDS, 0);
    keep_days("acme", 1);
    struct follower copy = {.reader.cursor.after = add_users("acme", 2)};
    struct follower paged = {.reader.limit = 1}, inside = {.reader.limit = 4};
    write_group(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, 2, false));
    (void)add_users("default", 2);
    (void)add_users("acme", 1);
    (void)add_users("default", 1);
    (void)told(&paged, 5);
    (void)told(&inside, 4);
    s.time_ms += DAY_MS;
    (void)expire("acme");
#define AROUND(lost)                                                                    \
    "default 1 user.created u1, default 2 user.created u2, acme " lost " events.lost, " \
    "default 3 user.created u3"
    expect_told(&copy, AROUND("3-6"));
    expect_told(&inside, AROUND("5-6"));
    expect_told(&paged, AROUND("6-6"));
    must(count_events((struct follower){.reader.limit = 1}) == 3);
    must(count_events((struct follower){.reader.choice.order = EVENTS_DESCENDING}) == 3);
}

/* Over all directories a cursor cannot hold a sequence number for each, so `first` may be low. */
Test(events_reader, a_slow_reader_gets_each_event_or_is_told_of_its_loss, .description = "slow")
{
    struct chance chance = {2};
    struct follower all = {.reader.limit = 1}, one = {names[0], .reader.limit = 1};
    uint64_t last[ARRAY_LEN(names) + 1] = {0}, losses = 0;
    begin(FORMAT_BOUNDS, 0);
    (void)add_directory(&s, "zeta");
    keep_days("acme", 1);
    keep_days("zeta", 2);
    expect_told(&all, "");
    expect_told(&one, "");
    for (unsigned i = 0; i <= 12000; i++) {
        write_any(&chance);
        s.time_ms += chance_below(&chance, DAY_MS / 8);
        struct follower *f = i % 2 == 0 ? &all : &one;
        struct event event;
        unsigned most = i >= 11999 ? UINT32_MAX : chance_below(&chance, 30) == 0 ? 40 : i / 2 % 2;
        while (most-- > 0 && next_event(f, &event)) {
            uint64_t *at = &last[f == &all ? seen_of(&event).name : ARRAY_LEN(names)];
            uint64_t first = event.type == EVENT_LOST ? event.first : event.sequence;
            must(event.sequence > *at &&
                 (first == *at + 1 || (f == &all && event.type == EVENT_LOST && first <= *at)));
            losses += event.type == EVENT_LOST;
            *at = event.sequence;
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        must(last[i] == directory_of(&s, names[i]).last_event);
    cr_assert(gt(u64, losses, 100));
}

Test(events_reader, a_reader_that_is_very_late_is_never_told_of_too_few)
{
    begin(FORMAT_BOUNDS, 0);
    struct follower oldest = {"acme", .reader.cursor.after = add_users("acme", 1)};
    struct follower newer = {"acme", .reader.cursor.after = add_users("acme", 999)};
    (void)add_users("acme", 4000);
    s.time_ms += 30 * DAY_MS;
    (void)expire("acme");
    must(rows_in(&s, TABLE_EXPIRED) == EVENTS_EXPIRED_MAX);
    expect_told(&oldest, "1-5000 events.lost");
    expect_told(&newer, "1001-5000 events.lost");
}

Test(events_reader, any_cursor_ends)
{
    static const uint64_t numbers[] = {0, 1, 5, USER_ID_MAX, UINT64_MAX - 1, UINT64_MAX};
    struct chance chance = {3};
    begin(FORMAT_BOUNDS, 0);
    (void)add_directory(&s, "zeta");
    for (unsigned i = 0; i < 60; i++, s.time_ms += DAY_MS)
        write_any(&chance);
    for (unsigned i = 0; i < 5000; i++) {
        uint64_t n[6];
        for (size_t k = 0; k < ARRAY_LEN(n); k++)
            n[k] = numbers[chance_below(&chance, ARRAY_LEN(numbers))];
        struct directory_row directory = directory_of(&s, "acme");
        struct events_reader reader = {i % 2 == 0 ? &directory : nullptr,
                                       {chance_below(&chance, 5), .user = i % 2 == 0 ? n[3] : 0,
                                        .group = i % 4 == 0 ? n[4] : 0},
                                       {n[0], {chance_below(&chance, FEED_EVENT + 2), n[1], n[2]}},
                                       .begin = n[5]};
        struct writer out = room(EVENT_BYTES_MAX);
        must(!events_next(s.view, &reader, &out) || reader.last);
    }
}
