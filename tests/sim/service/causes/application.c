/*
 * The rules of the application's report, and of the warning `application`.
 *
 *  1. Only support and administrators report, even in a frozen directory. A
 *     sequence number below the stored one, or above the directory's, is refused.
 *  2. A connected report needs the directory's sequence number at first, and then that of the last
 *     leaver. A leaver makes it unconfirmed. A withdrawn announcement is no leaver.
 *  3. A report without `remaining` confirms if it reaches that number, or else restarts the time if
 *     it has advanced. No other report moves that time, unless it lies in the future.
 *  4. The warning stands from an hour after that time.
 *  5. A dismissal, a restore, a load and a reclaim leave no report.
 *  6. Only the name that has sent a connected report can replace it.
 *  7. Only an accepted report changes the people and totals, and replaces both. A person has a name
 *     exactly while the user exists. A reader who is not staff gets no people.
 */
#include "raft/directory/admin/report_read.h"
#include "raft/directory/history/sequence.h"
#include "raft/directory/store/links.h"
#include "tests/sim/service/causes/models.h"

#include <inttypes.h>

#define WAIT_MS (60 * MINUTE_MS)

static void leave_unconfirmed(const struct step *step, struct report_row *report)
{
    if (report->unconfirmed_ms == 0 || report->unconfirmed_ms > step->clock_ms)
        report->unconfirmed_ms = step->clock_ms;
}

/* Returns false if the report must be refused. */
static bool take_report(const struct step *step, struct report_row *report)
{
    const struct admin_report *sent = &step->command->admin.wanted.report;
    uint64_t newest = sequence_reached(step->view, step->directory.last_event);
    enum announcer sender = causes_announcer_of(step->command->actor);
    if (report->reporter.len > 0 && causes_announcer_of(report->reporter) != sender) {
        COUNT(COUNT_FOREIGN_REPORTS)++;
        return false;
    }
    if (sent->connected == 0) {
        *report = (struct report_row){.received_ms = step->clock_ms};
        return true;
    }
    if (sent->sequence < report->sequence || sent->sequence > newest) {
        COUNT(sent->sequence > newest ? COUNT_HIGH_REPORTS : COUNT_STALE_REPORTS)++;
        return false;
    }
    if (report->connected == 0)
        report->needed = newest;
    if (sent->remaining == 0 && sent->sequence >= report->needed) {
        COUNT(COUNT_CONFIRMATIONS) += report->unconfirmed_ms != 0;
        report->unconfirmed_ms = 0;
    } else if (sent->remaining == 0 && sent->sequence > report->sequence) {
        report->unconfirmed_ms = step->clock_ms;
    } else {
        leave_unconfirmed(step, report);
    }
    if (sender != ANNOUNCER_NONE)
        report->reporter = causes_announcer_name(sender);
    report->connected = 1;
    report->sequence = sent->sequence;
    report->remaining = sent->remaining;
    report->unmanaged = sent->unmanaged;
    report->received_ms = step->clock_ms;
    COUNT(COUNT_FROZEN_REPORTS) += step->directory.frozen != 0;
    return true;
}

static void follow_admin(const struct step *step, struct report_row *report)
{
    const struct users_admin *asked = &step->command->admin;
    enum users_answer_kind answer = step->answer->kind;
    if (asked->wanted.type == ADMIN_REPORT) {
        bool succeeds = step->command->scope.token.len == 0 && take_report(step, report);
        RULE(world_now, succeeds == (answer == USERS_DONE), "a report wrongly gets answer %u",
             answer);
    }
    if (asked->wanted.type != ADMIN_DIRECTORY)
        return;
    if (asked->wanted.directory.warning == WARNING_APPLICATION + 1 && answer == USERS_DONE) {
        COUNT(COUNT_DISMISSED_REPORTS) += report->received_ms != 0;
        *report = (struct report_row){0};
    }
    if (asked->verb == ADMIN_RECLAIM && answer == USERS_OBJECT)
        *report = (struct report_row){0};
}

static void follow_leavers(const struct step *step, struct report_row *report)
{
    struct directory_row old;
    if (report->connected == 0 || step->command->kind == USERS_WITHDRAW ||
        !directory_find(step->before, step->directory.name, &old))
        return;
    struct row row = {TABLE_EVENTS, .event = {old.number, .sequence = old.last_event}};
    struct map_cursor cursor;
    map_seek(&cursor, &step->view->rows, view_range_after(step->view, &row, 1));
    while (view_next(&cursor, &row)) {
        if (row.event.type != EVENT_USER_DEACTIVATED && row.event.type != EVENT_USER_DELETED)
            continue;
        report->needed = row.event.sequence;
        leave_unconfirmed(step, report);
    }
}

static void compare(const struct step *step, const struct report_row *wanted)
{
    struct admin_walk walk = {.like = {ADMIN_REPORT, .report.directory = step->directory.number}};
    struct admin_object object = admin_empty(ADMIN_REPORT);
    const struct admin_report *shown = &object.report;
    bool is_served = admin_next(step->view, &walk, &object);
    RULE(world_now, is_served, "the report is not served");
    RULE(world_now,
         shown->connected == wanted->connected && shown->sequence == wanted->sequence &&
             shown->remaining == wanted->remaining && shown->unmanaged == wanted->unmanaged &&
             shown->received_ms == wanted->received_ms,
         "directory %u shows a wrong report", step->name);
    RULE(world_now, shown->unconfirmed_ms == wanted->unconfirmed_ms,
         "directory %u is unconfirmed since %" PRIu64 " instead of %" PRIu64, step->name,
         shown->unconfirmed_ms, wanted->unconfirmed_ms);
}

/* Returns the details that this role reads, and leaves the names in `ret_names`. They are valid
 * until the next call for the same view. */
static struct report_details read_details(const struct step *step, const struct state_view *view,
                                          uint8_t role, struct reader *ret_names)
{
    static uint8_t chunks[2][CALL_CHUNK_BYTES_MAX];
    struct writer out = writer_of(chunks[view == step->before], CALL_CHUNK_BYTES_MAX);
    report_pack_details(view, &(struct grant){.token.role = role, .directory = step->directory},
                        &out);
    *ret_names = reader_of(writer_bytes(&out));
    return get_report_details(ret_names);
}

static void compare_people(const struct step *step, const struct report_row *model)
{
    const struct users_admin *asked = &step->command->admin;
    struct report_details wanted;
    struct reader names;
    if (step->is_admin && asked->wanted.type == ADMIN_REPORT && step->answer->kind == USERS_DONE)
        wanted = (struct report_details){asked->wanted.report.totals,
                                         .people = asked->wanted.report.people};
    else
        wanted = read_details(step, step->before, TOKEN_SUPPORT, &names);
    if (model->connected == 0)
        wanted = (struct report_details){0};
    RULE(world_now, read_details(step, step->view, TOKEN_READ, &names).people.len == 0,
         "a `read` token gets the people of a report");
    struct report_details shown = read_details(step, step->view, TOKEN_SUPPORT, &names);
    RULE(world_now,
         bytes_equal(shown.people, wanted.people) && bytes_equal(shown.totals, wanted.totals),
         "the report of directory %u has wrong people", step->name);
    for (struct reader in = reader_of(shown.people); reader_left(&in) > 0;) {
        uint64_t user = ref_of(ITEM_USER, get_report_entry(&in).number);
        bool exists = links_exists(step->view, step->directory.number, user);
        RULE(world_now, exists == (get_bytes(&names).len > 0), "a reported name is wrong");
        COUNT(COUNT_GONE_REPORTED_PEOPLE) += !exists;
    }
}

void causes_check_application(const struct step *step, struct cause_model *model)
{
    if (step->command != nullptr && step->is_admin)
        follow_admin(step, &model->report);
    if (step->command != nullptr)
        follow_leavers(step, &model->report);
    compare(step, &model->report);
    if (step->command != nullptr && step->before->index != 0)
        compare_people(step, &model->report);
    struct warning_times shown = WARNING_TIMES(step->profile, WARNING_APPLICATION);
    uint64_t from_ms = model->report.unconfirmed_ms + WAIT_MS;
    bool is_right = model->report.unconfirmed_ms == 0
                        ? shown.until_ms == 0
                        : warning_stands(shown, from_ms) && !warning_stands(shown, from_ms - 1);
    RULE(world_now, is_right, "`application` of directory %u is wrong", step->name);
    if (step->command != nullptr && step->command->kind == USERS_ANNOUNCE)
        COUNT(COUNT_LATE_REPORTS) += warning_stands(shown, step->clock_ms);
}
