/* The rules of last_days.h and holds.h, and those of sources.c that begin with FORMAT_DEFAULTS. */
#include "raft/directory/admin/last_days.h"
#include "raft/directory/admin/sources.h"
#include "raft/directory/history/day_lists.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"
#include "tests/unit/raft/directory/admin/warnings_support.h"

#include <stdio.h>

#define SOURCE(verb, ...) ADMIN(verb, {ADMIN_SOURCE, .source = {__VA_ARGS__}})
#define ASK(verb, ...)    refusal_of(run(&s, SOURCE(verb, __VA_ARGS__)))
#define DOES(verb, ...)   must(ASK(verb, __VA_ARGS__) == SOURCE_ACCEPTED)
/* Packs ids, or pairs of an id and a time. */
#define PACK(...) pack((uint64_t[]){__VA_ARGS__}, ARRAY_LEN(((uint64_t[]){__VA_ARGS__})))
#define HOLD(...)                                                                                  \
    DOES(ADMIN_END_RUN, begin_run(), .read_users = 3, .error = T("Changes wait."), .held = T("a"), \
         __VA_ARGS__)
#define DAY_S 86400u
#define USERS 4u

static struct bytes pack(const uint64_t *numbers, size_t count)
{
    struct writer out = room(8 * count);
    for (size_t i = 0; i < count; i++)
        put_u64(&out, numbers[i]);
    return writer_bytes(&out);
}

static unsigned refusal_of(struct users_answer answer)
{
    if (answer.kind == USERS_SOURCE_FAULT)
        return answer.source_fault.refusal;
    must(answer.kind == USERS_DONE || answer.kind == USERS_OBJECT);
    return SOURCE_ACCEPTED;
}

static struct source_row stored(void)
{
    return sources_get(s.view, 1);
}

static struct admin_last_days lists(void)
{
    return day_lists_describe(s.view, 1).last_days;
}

static uint64_t begin_run(void)
{
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_FILE, .every = 7 * DAY_S);
    return stored().run;
}

static unsigned replace(struct admin_last_days wanted, uint64_t sets)
{
    return refusal_of(run(&s, ADMIN(ADMIN_PUT, {ADMIN_LAST_DAYS, sets, .last_days = wanted})));
}

static void send_file(struct admin_last_days wanted)
{
    wanted.run = begin_run();
    must(replace(wanted, ADMIN_BIT(ADMIN_LAST_DAYS_days)) == SOURCE_ACCEPTED);
    DOES(ADMIN_END_RUN, wanted.run, .read_users = 3);
}

static void send_days(struct bytes days)
{
    send_file((struct admin_last_days){.days = days});
}

/* Does what the leader does, and returns the number of users that it has deactivated. */
static unsigned pass(void)
{
    for (unsigned count = 0;;) {
        struct directory_row acme = directory_of(&s, "acme");
        struct users_command due;
        if (!last_days_find_due(s.view, &acme, s.time_ms, &due))
            return count;
        struct users_answer answer = run(&s, due);
        must(answer.kind == USERS_DONE);
        count += answer.done.id != 0;
    }
}

static bool is_active(uint64_t id)
{
    struct row row = row_of_ref(1, ref_of(ITEM_USER, id));
    return view_get(s.view, &row) && (row.user.flags & PERSON_INACTIVE) == 0;
}

static void set_active(uint64_t id, bool active)
{
    uint8_t sets = active ? USERS_SETS_ACTIVE : USERS_SETS_INACTIVE;
    must(RUN(&s, USERS_PATCH, patch, id, .sets = sets).kind == USERS_PATCHED);
}

static bool last_event_is(enum event_cause cause, const char *actor)
{
    struct event event = event_at(directory_of(&s, "acme").last_event);
    return event.type == EVENT_USER_DEACTIVATED && event.cause == cause &&
           bytes_equal(event.actor, T(actor));
}

static void approve(void)
{
    struct users_command command = SOURCE(ADMIN_SYNC, .approved = T("a"));
    command.actor = T("hr");
    succeed(command);
}

static void restore(void)
{
    must(state_begin_life(s.state, 1));
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
    (void)RUN(&s, USERS_EXPIRE, expire, 1);
}

static void setup_in(uint32_t format)
{
    begin(format, 0);
    succeed(CHANGE(match, MATCH_EXTERNAL_ID));
    for (unsigned id = 1; id <= USERS; id++) {
        char document[64];
        snprintf(document, sizeof(document), "{'userName':'u%u','externalId':'%u'}", id, id);
        must(post_user(&s, document).kind == USERS_SCIM_DONE);
    }
}

static void setup(void)
{
    setup_in(FORMAT_DEFAULTS);
}

TestSuite(last_days, .init = setup, .fini = end);

Test(last_days, access_ends_with_the_last_day_and_no_event_tells_of_it_before)
{
    uint64_t last_event = directory_of(&s, "acme").last_event;
    send_days(PACK(2, DAY_S, 1, 2 * DAY_S));
    s.time_ms = DAY_MS - 1;
    (void)RUN(&s, USERS_LAST_DAY, last_day, 2, .now_ms = s.time_ms);
    must(pass() == 0 && directory_of(&s, "acme").last_event == last_event);
    s.time_ms++;
    (void)RUN(&s, USERS_LAST_DAY, last_day, 3, .now_ms = s.time_ms);
    must(pass() == 1 && is_active(1) && !is_active(2) && is_active(3));
    must(last_event_is(CAUSE_LAST_DAY, "last-day"));
    must(bytes_equal(lists().days, PACK(1, 2 * DAY_S)) && bytes_equal(lists().lapsed, PACK(2)));
}

Test(last_days, only_the_current_run_replaces_the_list_and_a_failed_one_keeps_it)
{
    send_days(PACK(1, DAY_S));
    struct admin_last_days late = {.run = stored().run, .days = PACK(2, DAY_S)};
    must(replace(late, 0) == SOURCE_OTHER_RUN);
    DOES(ADMIN_END_RUN, begin_run(), .error = T(SOURCE_FILE_INTERRUPTED));
    must(replace((struct admin_last_days){.run = begin_run(), .last_rows = PACK(3, 4)}, 0) ==
         SOURCE_ACCEPTED);
    must(bytes_equal(lists().days, PACK(1, DAY_S)));
    send_days(T(""));
    s.time_ms += DAY_MS;
    must(pass() == 0 && bytes_equal(lists().last_rows, PACK(3, 4)));
}

Test(last_days, they_wait_while_a_run_is_alive_and_its_writes_keep_it_alive)
{
    send_days(PACK(1, 60));
    struct users_command write = {.run = begin_run(), .kind = USERS_PATCH, .patch.id = 2};
    s.time_ms += 4 * MINUTE_MS;
    must(run(&s, write).kind == USERS_PATCHED);
    must(!stands_after(5 * MINUTE_MS - 1, WARNING_SOURCE) && pass() == 0);
    must(stands_after(1, WARNING_SOURCE) && pass() == 1);
}

Test(last_days, a_frozen_directory_catches_up)
{
    send_days(PACK(1, DAY_S, 2, DAY_S));
    succeed(CHANGE(frozen, 1));
    s.time_ms += DAY_MS;
    must(pass() == 0);
    succeed(CHANGE(frozen, 0));
    must(pass() == 2);
}

Test(last_days, a_restored_source_waits_until_it_is_resumed_and_forgets_an_approval)
{
    send_days(PACK(1, DAY_S));
    HOLD(.held_users = 1, .items = T("2"));
    approve();
    restore();
    s.time_ms += DAY_MS;
    must(pass() == 0);
    DOES(ADMIN_SYNC, 0);
    must(pass() == 1 && !is_active(1) && stored().held_users == 1);
}

Test(last_days, they_go_with_the_keys_the_source_and_the_connection)
{
    struct admin_directory acme = {T("acme"), .source_choice = CHOICE_KEEP};
    send_days(PACK(1, DAY_S));
    succeed(ADMIN(ADMIN_RELEASE, {ADMIN_DIRECTORY, .directory = acme}));
    must(rows_in(&s, TABLE_LAST_DAYS) == 0);
    send_days(PACK(1, DAY_S));
    DOES(ADMIN_DELETE, 0);
    must(rows_in(&s, TABLE_LAST_DAYS) == 0);
    send_days(PACK(1, DAY_S));
    succeed(ADMIN(ADMIN_CLOSE, {ADMIN_DIRECTORY, .directory.name = T("acme")}));
    must(rows_in(&s, TABLE_LAST_DAYS) == 0);
}

Test(last_days, an_erased_user_leaves_the_lists)
{
    send_days(PACK(1, 0, 2, DAY_S));
    must(pass() == 1);
    for (uint64_t id = 1; id <= 2; id++)
        must(RUN(&s, USERS_ERASE, erase, id).kind == USERS_DONE);
    must(rows_in(&s, TABLE_LAST_DAYS) == 0);
}

Test(last_days, the_source_is_overdue_from_the_first_day_that_did_not_fit)
{
    send_file((struct admin_last_days){.days = PACK(1, DAY_S), .until_s = 2 * DAY_S});
    s.time_ms = 2 * DAY_MS - 1;
    must(pass() == 1 && !stands(WARNING_SOURCE) && stands_after(1, WARNING_SOURCE));
    send_days(T(""));
    must(!stands(WARNING_SOURCE));
}

Test(last_days, a_user_who_had_left_before_does_not_lapse)
{
    send_days(PACK(1, 0));
    set_active(1, false);
    must(pass() == 0 && rows_in(&s, TABLE_LAST_DAYS) == 0);
}

Test(last_days, any_other_write_of_active_ends_the_chance)
{
    send_days(PACK(1, 0, 2, 0, 3, 0, 4, 0));
    must(pass() == USERS);
    set_active(1, false);
    must(patch_user(&s, 2, "active", "false").kind == USERS_SCIM_DONE);
    set_active(3, true);
    must(patch_user(&s, 4, "title", "'Clerk'").kind == USERS_SCIM_DONE);
    struct users_command reaffirm = {
        .run = begin_run(), .kind = USERS_PATCH, .patch = {4, .sets = USERS_SETS_INACTIVE}};
    must(run(&s, reaffirm).kind == USERS_PATCHED && bytes_equal(lists().lapsed, PACK(4)));
}

Test(last_days, a_run_can_only_shorten_the_lapsed_users)
{
    send_days(PACK(1, 0, 2, 0));
    must(pass() == 2);
    send_file((struct admin_last_days){.lapsed = PACK(2, 3)});
    must(bytes_equal(lists().lapsed, PACK(2)));
}

Test(last_days, a_full_list_of_lapsed_users_loses_its_oldest)
{
    struct writer days = room(LAST_DAYS_BYTES_MAX);
    for (uint64_t id = USERS + 1; id <= USERS + LAST_DAYS_MAX; id++) {
        must(add_user(&s, "Temp", "").kind == USERS_CREATED);
        put_last_day(&days, (struct last_day){id, 0});
    }
    send_days(writer_bytes(&days));
    must(pass() == LAST_DAYS_MAX);
    send_days(PACK(1, 0));
    must(pass() == 1 && last_days_count_ids(lists().lapsed) == LAST_DAYS_MAX);
    must(!last_days_list_has(lists().lapsed, LAST_DAYS_ID_BYTES, USERS + 1));
}

Test(last_days, an_approval_deactivates_for_good_and_ends_the_hold)
{
    HOLD(.held_users = 2, .held_groups = 1, .held_memberships = 1, .items = T("1 2 g1 g1:2"),
         .is_itemized = 1);
    must(pass() == 0 && ASK(ADMIN_SYNC, .approved = T("b")) == SOURCE_OTHER_HOLD);
    approve();
    must(stands(WARNING_SOURCE) && pass() == 2 && last_event_is(CAUSE_APPROVAL, "hr"));
    must(rows_in(&s, TABLE_LAST_DAYS) == 0 && stored().held.len + stored().error.len == 0);
    must(!stands(WARNING_SOURCE));
}

Test(last_days, a_write_of_active_cancels_an_approval)
{
    HOLD(.held_users = 2, .items = T("1 2"), .is_itemized = 1);
    approve();
    set_active(2, true);
    must(pass() == 1 && is_active(2) && bytes_equal(stored().items, T("2")));
}

Test(last_days, a_hold_stays_until_its_last_return_and_transfer_are_settled)
{
    HOLD(.held_users = 1, .held_groups = 1, .items = T("1 g1"), .is_itemized = 1, .held_others = 2,
         .returns = PACK(2), .transfers = PACK(3), .refused = 1);
    set_active(2, false);
    approve();
    must(pass() == 1 && is_active(3) && stored().held_groups + stored().items.len == 0);
    must(ASK(ADMIN_SYNC, .approved = T("a")) == SOURCE_NO_APPROVAL);
    set_active(2, true);
    must(stands(WARNING_SOURCE) && stored().held_others == 1);
    set_active(3, false);
    must(!stands(WARNING_SOURCE) && stands(WARNING_SKIPPED));
}

Test(last_days, a_question_or_another_membership_keeps_the_hold)
{
    HOLD(.held_users = 1, .items = T("1"), .is_itemized = 1, .held_others = 1,
         .questions = PACK(4));
    approve();
    set_active(4, false);
    must(pass() == 1 && stands(WARNING_SOURCE) && bytes_equal(stored().questions, PACK(4)));
    HOLD(.held_users = 1, .held_memberships = 2, .items = T("2 g1:2 g1:3"), .is_itemized = 1,
         .held_others = 1);
    approve();
    must(pass() == 1 && stands(WARNING_SOURCE) && bytes_equal(stored().items, T("g1:3")));
    must(stored().held_memberships == 1);
}

Test(last_days, a_hold_of_over_a_thousand_users_cannot_be_approved)
{
    HOLD(.held_users = SOURCE_ITEMS_MAX + 1, .items = T("1 2"), .is_itemized = 1);
    must(ASK(ADMIN_SYNC, .approved = T("a")) == SOURCE_LARGE_HOLD && pass() == 0);
}

Test(last_days, the_end_of_a_hold_does_not_hide_a_failure)
{
    HOLD(.held_users = 1, .items = T("1"), .is_itemized = 1);
    DOES(ADMIN_ADMIT_FILE, .is_refused = 1, .error = T("Too large."));
    approve();
    must(pass() == 1 && shown(WARNING_SOURCE).values.cause == SOURCE_FAILING);
}

Test(last_days, a_refused_file_warns_and_ends_no_run)
{
    must(ASK(ADMIN_ADMIT_FILE, .is_refused = 1, .error = T("Too large.")) == SOURCE_MISSING);
    uint64_t number = begin_run();
    DOES(ADMIN_ADMIT_FILE, .is_refused = 1, .error = T("Too large."));
    must(shown(WARNING_SOURCE).values.cause == SOURCE_FAILING);
    DOES(ADMIN_END_RUN, number, .read_users = 3);
    must(!stands(WARNING_SOURCE));
}

Test(last_days, a_weekly_file_may_be_two_days_late)
{
    send_days(T(""));
    must(!stands_after(9 * DAY_MS, WARNING_SOURCE) && stands_after(MINUTE_MS, WARNING_SOURCE));
}

Test(last_days, a_source_of_the_last_format_gets_the_new_rules_when_the_format_rises)
{
    end();
    setup_in(FORMAT_FILES);
    struct admin_object days = {ADMIN_LAST_DAYS, .last_days.run = begin_run()};
    must(run(&s, ADMIN(ADMIN_PUT, days)).kind == USERS_REJECTED);
    must(RUN(&s, USERS_LAST_DAY, last_day, .id = 1).kind == USERS_REJECTED);
    must(run(&s, SOURCE(ADMIN_ADMIT_FILE, .is_refused = 1, .error = T("a"))).kind ==
         USERS_REJECTED);
    DOES(ADMIN_END_RUN, stored().run, .read_users = 3);
    must(!stands_after(10 * DAY_MS, WARNING_SOURCE));
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
    must(stands(WARNING_SOURCE));
}

Test(last_days, a_hold_of_the_last_format_outlasts_its_approval)
{
    end();
    setup_in(FORMAT_FILES);
    HOLD(.held_users = 2, .items = T("1 2"));
    set_active(2, false);
    must(stored().held_users == 2);
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
    approve();
    must(pass() == 1 && stored().held_users == 0 && stands(WARNING_SOURCE));
}

Test(last_days, invalid_lists_are_refused)
{
    const struct last_days_row rows[] = {{.list = LAST_DAYS_LISTS},
                                         {.entries = PACK(1, 2, 2, 1)},
                                         {.entries = PACK(1)},
                                         {.entries = PACK(1, LAST_DAYS_SECONDS_MAX + 1)},
                                         {.list = LIST_LAPSED, .entries = PACK(0)},
                                         {.list = LIST_LAST_ROWS, .entries = PACK(1, 2, 3)},
                                         {.list = LIST_APPROVED, .approver = T("a b")}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        must(!day_lists_row_valid(&rows[i]));
    must(day_lists_row_valid(&(struct last_days_row){.entries = PACK(1, 1, 2, 1)}));
}
