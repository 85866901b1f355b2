/* Rules 8 to 13 of sources.c, about a source of type file, as FORMAT_FILES has them. */
#include "app/shared/warning_json.h"
#include "raft/directory/admin/sources.h"
#include "tests/unit/raft/directory/admin/warnings_support.h"

#include <string.h>

#define SOURCE(verb, ...) ADMIN(verb, {ADMIN_SOURCE, .source = {__VA_ARGS__}})
#define ASK(verb, ...)    refusal_of(run(&s, SOURCE(verb, __VA_ARGS__)))
#define DOES(verb, ...)   must(ASK(verb, __VA_ARGS__) == SOURCE_ACCEPTED)
#define DAILY             86400

static unsigned refusal_of(struct users_answer answer)
{
    if (answer.kind == USERS_SOURCE_FAULT)
        return answer.source_fault.refusal;
    must(answer.kind == USERS_DONE || answer.kind == USERS_OBJECT);
    return SOURCE_ACCEPTED;
}

static struct source_row stored(void)
{
    return sources_get(s.view, directory_of(&s, "acme").number);
}

/* Lists the source as a worker does. One of 0.13.0 does not set `match`. */
static struct admin_object listed(uint64_t match)
{
    struct admin_source like = {
        .run_ms = s.time_ms, .match = match, .directory = directory_of(&s, "acme").number};
    struct admin_walk walk = {.like = {ADMIN_SOURCE, .source = like}};
    struct admin_object object;
    must(admin_next(s.view, &walk, &object));
    return object;
}

static uint64_t begin_run(void)
{
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_FILE, .every = DAILY);
    return stored().run;
}

static void send_file(void)
{
    DOES(ADMIN_END_RUN, .run = begin_run(), .read_users = 3, .memo = T("settings"));
}

static bool is_overdue(void)
{
    bool is_failing = listed(1).source.state == SOURCE_IS_FAILING;
    must(stands(WARNING_SOURCE) == is_failing);
    return is_failing && shown(WARNING_SOURCE).values.cause == SOURCE_OVERDUE;
}

static bool warning_says(const char *words)
{
    struct writer out = room(1024);
    warning_json_add(&out, nullptr, shown(WARNING_SOURCE), false);
    return memmem(out.start, writer_len(&out), words, strlen(words)) != nullptr;
}

static struct bytes text_of(size_t len)
{
    static uint8_t text[SOURCE_FILE_MEMO_BYTES_MAX + 1];
    return bytes_of(memset(text, 'm', len), len);
}

static void release(void)
{
    succeed(ADMIN(ADMIN_RELEASE,
                  {ADMIN_DIRECTORY, .directory = {T("acme"), .source_choice = CHOICE_KEEP}}));
}

static void setup(void)
{
    begin(FORMAT_FILES, 0);
    succeed(CHANGE(match, MATCH_EXTERNAL_ID));
}

TestSuite(file_source, .init = setup, .fini = end);

Test(file_source, nothing_of_it_exists_before_its_format)
{
    end();
    begin(FORMAT_KEPT_NAMES, 0);
    succeed(CHANGE(match, MATCH_EXTERNAL_ID));
    must(run(&s, SOURCE(ADMIN_ADMIT_FILE, 0)).kind == USERS_REJECTED);
    must(run(&s, SOURCE(ADMIN_BEGIN_RUN, .type = SOURCE_FILE)).kind == USERS_REJECTED);
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    must(run(&s, SOURCE(ADMIN_END_RUN, stored().run, .memo = text_of(1025))).kind ==
         USERS_REJECTED);
}

Test(file_source, only_a_worker_that_asks_gets_the_settings_of_the_directory)
{
    succeed(CHANGE(manager_by, MANAGER_BY_EMAIL));
    succeed(CHANGE(frozen, 1));
    struct admin_object older = listed(0), newer = listed(1);
    must(admin_format_of(&older) < FORMAT_FILES);
    must(newer.source.frozen == 1 && newer.source.manager_by == MANAGER_BY_EMAIL);
}

Test(file_source, only_a_file_has_a_long_memo)
{
    struct admin_object report = {ADMIN_SOURCE, .source.memo = text_of(8193)};
    must(!admin_command_valid(ADMIN_END_RUN, &report));
    DOES(ADMIN_END_RUN, .run = begin_run(), .memo = text_of(8192));
    struct row row = {TABLE_SOURCES, .source = stored()};
    must(listed(1).source.memo.len == 8192 && sources_row_valid(&row));
    row.source.type = SOURCE_LDAP;
    must(!sources_row_valid(&row));
    DOES(ADMIN_DELETE, 0);
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    must(ASK(ADMIN_END_RUN, stored().run, .memo = text_of(1025)) == SOURCE_LONG_MEMO);
    DOES(ADMIN_END_RUN, stored().run, .memo = text_of(1024));
}

Test(file_source, an_admission_meets_the_obstacles_of_a_run)
{
    succeed(CHANGE(match, MATCH_USER_NAME));
    must(ASK(ADMIN_ADMIT_FILE, 0) == SOURCE_WRONG_MATCH);
    succeed(CHANGE(match, MATCH_EXTERNAL_ID));
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    must(ASK(ADMIN_ADMIT_FILE, 0) == SOURCE_NOT_A_FILE);
    must(ASK(ADMIN_BEGIN_RUN, .type = SOURCE_FILE) == SOURCE_NOT_A_FILE);
    DOES(ADMIN_DELETE, 0);
    send_file();
    must(ASK(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP) == SOURCE_ONLY_FILES);
    succeed(CHANGE(frozen, 1));
    must(run(&s, SOURCE(ADMIN_ADMIT_FILE, 0)).kind == USERS_FROZEN);
}

Test(file_source, an_admission_takes_a_turn_and_changes_nothing_else)
{
    uint64_t records = rows_in(&s, TABLE_AUDIT), last_event = directory_of(&s, "acme").last_event;
    for (unsigned turn = 0; turn < SOURCE_BURST; turn++)
        DOES(ADMIN_ADMIT_FILE, .is_attended = turn % 2);
    must(ASK(ADMIN_ADMIT_FILE, .is_attended = 1) == SOURCE_TOO_OFTEN);
    must(stored().type == SOURCE_NONE && rows_in(&s, TABLE_AUDIT) == records);
    must(directory_of(&s, "acme").last_event == last_event && !stands(WARNING_SOURCE));
    s.time_ms += 2 * SOURCE_PACE_MS;
    uint64_t number = begin_run();
    DOES(ADMIN_ADMIT_FILE, .is_attended = 1);
    DOES(ADMIN_END_RUN, .run = number);
}

Test(file_source, an_unattended_file_takes_one_turn)
{
    send_file();
    for (unsigned turn = 1; turn < SOURCE_BURST; turn++) {
        DOES(ADMIN_ADMIT_FILE, 0);
        send_file();
    }
    must(ASK(ADMIN_ADMIT_FILE, 0) == SOURCE_TOO_OFTEN);
}

Test(file_source, a_hold_cannot_be_approved_and_a_release_forgets_it_with_the_settings)
{
    DOES(ADMIN_END_RUN, .run = begin_run(), .held = T("a"), .held_users = 1, .items = T("1"),
         .error = T("Changes wait."), .memo = T("settings"));
    must(warning_says("wait for your decision"));
    must(ASK(ADMIN_SYNC, .approved = T("a")) == SOURCE_NO_APPROVAL);
    release();
    must(stored().type == SOURCE_FILE && stored().memo.len + stored().items.len == 0);
    must(listed(1).source.state == SOURCE_IS_OK && !stands(WARNING_SOURCE));
}

Test(file_source, an_interim_hold_outlasts_the_death_of_its_run)
{
    send_file();
    struct source_row before = stored();
    s.time_ms += HOUR_MS;
    uint64_t number = begin_run();
    must(ASK(ADMIN_END_RUN, number - 1, .is_interim = 1, .held = T("a")) == SOURCE_OTHER_RUN);
    DOES(ADMIN_END_RUN, number, .is_interim = 1, .held = T("a"), .held_users = 4, .memo = T("x"));
    struct source_row now = stored();
    must(now.running == 1 && now.run_ms == before.run_ms && now.read_users == 3);
    must(bytes_equal(now.memo, T("settings")) && listed(1).source.state == SOURCE_IS_HELD);
    DOES(ADMIN_END_RUN, number, .error = T(SOURCE_FILE_INTERRUPTED));
    must(stored().running == 0 && stored().held_users == 4 && stands(WARNING_SOURCE));
    DOES(ADMIN_DELETE, 0);
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    must(ASK(ADMIN_END_RUN, stored().run, .is_interim = 1) == SOURCE_NO_INTERIM);
}

Test(file_source, corrected_rows_end_their_warning_during_a_hold)
{
    DOES(ADMIN_END_RUN, begin_run(), .error = T("a"), .held = T("a"), .read_users = 3,
         .refused = 1);
    DOES(ADMIN_END_RUN, begin_run(), .error = T(SOURCE_FILE_INTERRUPTED));
    must(stands(WARNING_SKIPPED));
    DOES(ADMIN_END_RUN, begin_run(), .error = T("a"), .held = T("a"), .read_users = 3);
    must(!stands(WARNING_SKIPPED) && stands(WARNING_SOURCE));
}

Test(file_source, it_is_overdue_after_three_intervals_whatever_is_previewed_or_requested)
{
    send_file();
    s.time_ms += 3 * DAY_MS;
    DOES(ADMIN_ADMIT_FILE, .is_attended = 1);
    DOES(ADMIN_SYNC, 0);
    must(!is_overdue());
    s.time_ms += MINUTE_MS;
    must(is_overdue() && warning_says("file of your people is overdue"));
    send_file();
    must(!is_overdue());
    DOES(ADMIN_DELETE, 0);
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    s.time_ms += 3 * DAY_MS;
    must(is_overdue() && warning_says("check that your connector runs"));
}

Test(file_source, it_is_overdue_from_a_restore_until_a_file_arrives)
{
    send_file();
    must(state_begin_life(s.state, 1));
    state_skip(s.state, s.view->index + 1, FORMAT_FILES);
    (void)RUN(&s, USERS_EXPIRE, expire, 1);
    must(is_overdue() && ASK(ADMIN_ADMIT_FILE, 0) == SOURCE_PAUSED);
    uint64_t since_ms = shown(WARNING_SOURCE).since_ms;
    s.time_ms += HOUR_MS;
    DOES(ADMIN_SYNC, 0);
    DOES(ADMIN_ADMIT_FILE, .is_attended = 1);
    must(is_overdue() && shown(WARNING_SOURCE).since_ms == since_ms);
    send_file();
    must(!is_overdue());
}

Test(file_source, it_is_overdue_if_a_release_has_ended_its_run)
{
    (void)begin_run();
    release();
    must(is_overdue());
}

Test(file_source, a_run_that_nobody_reports_is_lost)
{
    send_file();
    s.time_ms += DAY_MS;
    (void)begin_run();
    s.time_ms += 75 * MINUTE_MS - 1;
    must(!is_overdue() && listed(1).source.running == 1);
    s.time_ms++;
    must(is_overdue() && listed(1).source.running == 0);
    must(bytes_equal(listed(1).source.error, T(SOURCE_FILE_INTERRUPTED)));
}

Test(file_source, ids_that_serve_as_user_names_raise_no_warning)
{
    (void)post_user(&s, "{'userName':'7','externalId':'7'}");
    must(stands(WARNING_KEYS));
    send_file();
    must(!stands(WARNING_KEYS));
}

Test(file_source, an_erasure_removes_the_error_and_keeps_the_settings)
{
    (void)post_user(&s, "{'userName':'ann','externalId':'a'}");
    DOES(ADMIN_END_RUN, .run = begin_run(), .refused = 1, .error = T("ann"), .memo = T("settings"));
    must(RUN(&s, USERS_ERASE, erase, 1).kind == USERS_DONE);
    must(bytes_begin(stored().error, "The last run had an error.") && stored().memo.len > 0);
}
