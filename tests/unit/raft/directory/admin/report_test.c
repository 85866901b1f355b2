/* The rules of admin/report.h. */
#include "raft/directory/admin/report.h"

#include "tests/unit/raft/directory/admin/warnings_support.h"

#define REPORT(...) ADMIN(ADMIN_PUT, {ADMIN_REPORT, .report = {.connected = 1, __VA_ARGS__}})

static uint64_t newest(void)
{
    return directory_of(&s, "acme").last_event;
}

static uint64_t join(void)
{
    return RUN(&s, USERS_CREATE, create, {.name = T("Ann")}).created.id;
}

/* Returns the sequence number of a new leaver's event. */
static uint64_t leave(void)
{
    must(RUN(&s, USERS_DELETE, delete, join()).kind == USERS_DONE);
    return newest();
}

static bool warns_after(uint64_t later_ms)
{
    return stands_after(later_ms, WARNING_APPLICATION);
}

static void setup(void)
{
    begin(FORMAT_APPLICATION, 0);
    succeed(REPORT(.sequence = newest()));
}

TestSuite(report, .init = setup, .fini = end);

Test(report, a_directory_without_leavers_needs_no_further_report)
{
    (void)join();
    must(!warns_after(30 * DAY_MS) && announced_after(0) == 0);
}

Test(report, the_warning_stands_from_an_hour_after_the_first_leaver_until_the_confirmation)
{
    (void)leave();
    must(!warns_after(HOUR_MS - 1));
    uint64_t last = leave();
    succeed(REPORT(.sequence = 0));
    must(warns_after(1) && announced_after(0) == EVENT_WARNING);
    succeed(REPORT(.sequence = last));
    must(announced_after(0) == EVENT_WARNING_ENDED && !warns_after(DAY_MS));
}

Test(report, an_hourly_job_that_is_six_seconds_late_causes_no_event)
{
    for (unsigned hour = 0; hour < 24; hour++) {
        must(announced_after(30 * MINUTE_MS) == 0);
        (void)leave();
        must(announced_after(30 * MINUTE_MS + 6000) == 0);
        succeed(REPORT(.sequence = newest()));
    }
}

Test(report, a_job_that_is_always_one_leaver_behind_raises_no_warning_until_it_stops)
{
    for (unsigned round = 0; round < 5; round++) {
        uint64_t seen = leave();
        (void)leave();
        succeed(REPORT(.sequence = seen));
        must(!warns_after(40 * MINUTE_MS));
    }
    must(warns_after(20 * MINUTE_MS));
}

Test(report, a_remaining_leaver_warns_although_the_sequence_rises)
{
    succeed(REPORT(.sequence = newest(), .remaining = 1));
    must(!warns_after(40 * MINUTE_MS));
    succeed(REPORT(.sequence = leave(), .remaining = 1));
    must(warns_after(20 * MINUTE_MS));
    succeed(ADMIN(ADMIN_PUT, admin_empty(ADMIN_REPORT)));
    (void)leave();
    must(!warns_after(DAY_MS));
}

Test(report, a_sequence_neither_falls_nor_passes_the_directorys)
{
    succeed(REPORT(.sequence = leave()));
    must(run(&s, REPORT(.sequence = newest() + 1)).kind == USERS_OVER_LIMIT);
    must(run(&s, REPORT(.sequence = newest() - 1)).kind == USERS_OVER_LIMIT);
}

Test(report, a_dismissal_deletes_it_with_or_without_a_warning)
{
    for (uint64_t remaining = 0; remaining <= 1; remaining++) {
        succeed(REPORT(.sequence = newest(), .remaining = remaining));
        must(warns_after(HOUR_MS) == (remaining == 1));
        dismiss(WARNING_APPLICATION);
        (void)leave();
        must(rows_in(&s, TABLE_REPORTS) == 0 && !warns_after(DAY_MS));
    }
}

Test(report, a_time_from_a_clock_that_was_ahead_is_replaced)
{
    s.time_ms += DAY_MS;
    (void)leave();
    s.time_ms -= DAY_MS;
    (void)leave();
    must(warns_after(HOUR_MS));
}

Test(report, an_entry_in_slices_needs_its_last_leaver_and_shows_that_only_at_its_end)
{
    succeed(CHANGE(rehearses, 1));
    succeed(CHANGE(match, MATCH_EXTERNAL_ID));
    for (unsigned i = 0; i < 20; i++)
        (void)join();
    struct users_request request = {request_id_of(UINT32_MAX), s.time_ms,
                                    .command = CHANGE(rehearses, 0)};
    struct users_answer answer;
    uint64_t index = s.view->index + 1, pauses = 0;
    for (; !state_apply_slice(s.state, index, &request, 1, &answer); pauses++)
        must(report_of(s.view, 1).unconfirmed_ms == 0);
    must(pauses > 1 && report_of(s.view, 1).needed == newest() && warns_after(HOUR_MS));
}

static enum users_answer_kind confirm_as(const char *name)
{
    struct users_command command = REPORT(.sequence = newest());
    command.actor = bytes_of_text(name);
    return run(&s, command).kind;
}

Test(report, a_second_application_confirms_nothing_once_the_format_has_risen)
{
    must(confirm_as("shop") == USERS_DONE && confirm_as("forum") == USERS_DONE);
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
    must(confirm_as("shop") == USERS_DONE);
    (void)leave();
    must(confirm_as("forum") == USERS_REPORT_TAKEN && confirm_as("") == USERS_REPORT_TAKEN);
    must(warns_after(HOUR_MS));
    dismiss(WARNING_APPLICATION);
    must(confirm_as("forum") == USERS_DONE && confirm_as("shop") == USERS_REPORT_TAKEN);
}

static struct bytes entries(unsigned count, struct report_entry entry)
{
    struct writer out = room(count * REPORT_ENTRY_BYTES);
    for (unsigned i = 0; i < count; i++)
        put_report_entry(&out, entry);
    return writer_bytes(&out);
}

Test(report, people_need_the_newest_format_and_outlast_a_leaver_but_not_the_next_report)
{
    struct bytes people = entries(REPORT_PEOPLE_MAX, (struct report_entry){REASON_SEAT, 7});
    struct bytes totals = entries(1, (struct report_entry){REASON_SEAT, 300});
    must(run(&s, REPORT(.people = people)).kind == USERS_REJECTED);
    must(run(&s, REPORT(.totals = totals)).kind == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
    succeed(REPORT(.sequence = newest(), .people = people, .totals = totals));
    (void)leave();
    struct row row = {TABLE_REPORTS, .report = report_of(s.view, 1)};
    must(bytes_equal(row.report.people, people) && bytes_equal(row.report.totals, totals));
    must(report_row_valid(&row));
    succeed(REPORT(.sequence = newest()));
    must(report_of(s.view, 1).people.len == 0 && report_of(s.view, 1).totals.len == 0);
}

Test(report, malformed_people_are_neither_applied_nor_loaded)
{
    const struct report_entry seat = {REASON_SEAT, 1};
    const struct bytes invalid[] = {
        bytes_from(entries(1, seat), 1),
        entries(REPORT_PEOPLE_MAX + 1, seat),
        entries(1, (struct report_entry){REPORT_REASONS, 1}),
        entries(1, (struct report_entry){REASON_SEAT, 0}),
        entries(1, (struct report_entry){REASON_SEAT, USER_ID_MAX + 1}),
    };
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++) {
        struct row row = {TABLE_REPORTS, .report = report_of(s.view, 1)};
        row.report.people = invalid[i];
        cr_assert(report_row_valid(&row) == false, "row %zu", i);
        cr_assert(run(&s, REPORT(.people = invalid[i])).kind == USERS_REJECTED, "row %zu", i);
        cr_assert(run(&s, REPORT(.totals = invalid[i])).kind == USERS_REJECTED, "row %zu", i);
    }
    must(run(&s, REPORT(.totals = entries(2, seat))).kind == USERS_REJECTED);
}

Test(report, the_listed_object_does_not_show_the_people)
{
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
    struct users_command command =
        REPORT(.people = entries(1, (struct report_entry){REASON_SEAT, 1}));
    command.actor = T("shop");
    succeed(command);
    struct admin_walk walk = {.like = {ADMIN_REPORT, .report.directory = 1}};
    struct admin_object shown;
    must(admin_next(s.view, &walk, &shown) && shown.report.people.len == 0);
}

Test(report, it_goes_with_its_directory)
{
    (void)leave();
    (void)remove_directory(&s, "acme");
    must(warnings_count(s.view, WARNING_APPLICATION, s.time_ms + DAY_MS) == 0);
    while (directory_has_garbage(s.view))
        (void)RUN(&s, USERS_SWEEP, sweep, 100);
    must(rows_in(&s, TABLE_REPORTS) == 0);
}

Test(report, an_older_format_takes_neither_a_report_nor_its_dismissal)
{
    end();
    begin(FORMAT_ACTIVE, 0);
    must(run(&s, REPORT(.sequence = 0)).kind == USERS_REJECTED);
    must(run(&s, CHANGE(warning, WARNING_APPLICATION + 1u)).kind == USERS_REJECTED);
}
