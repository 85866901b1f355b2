#include "tests/sim/service/last_days.h"

#include "raft/directory/admin/sources.h"
#include "raft/directory/history/day_lists.h"
#include "raft/directory/protocol/event.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"

#include <inttypes.h>
#include <stdlib.h>

#define SILENCE_MS INT64_C(300000)

/* One entry in the directory of its command. */
struct day_step {
    const struct state_view *before, *view;
    struct directory_row directory; /* as it was before */
    struct source_row source;       /* likewise */
    const struct users_command *command;
    const struct users_answer *answer;
};

static struct last_days_row list_in(const struct state_view *view, const struct day_step *step,
                                    enum last_days_list list)
{
    struct row row = {TABLE_LAST_DAYS, .last_days = {step->directory.number, .list = list}};
    (void)view_get(view, &row);
    return row.last_days;
}

static bool is_listed(const struct state_view *view, const struct day_step *step,
                      enum last_days_list list, uint64_t user)
{
    for (struct reader in = reader_of(list_in(view, step, list).entries); reader_left(&in) > 0;)
        if (get_u64(&in) == user)
            return true;
    return false;
}

/* Returns 1 for an active user, 0 for an inactive one, and -1 if there is none. */
static int activity(const struct state_view *view, const struct day_step *step, uint64_t id)
{
    struct row row = row_of_ref(step->directory.number, ref_of(ITEM_USER, id));
    return !view_get(view, &row) ? -1 : (row.user.flags & PERSON_INACTIVE) == 0;
}

static bool may_run(const struct day_step *step)
{
    return step->source.type == SOURCE_FILE && step->directory.frozen == 0 &&
           step->source.life > step->view->counters.id_base &&
           directory_profile(step->before, step->directory.number).match == MATCH_EXTERNAL_ID;
}

static bool has_ended(const struct day_step *step, struct users_last_day asked)
{
    struct reader in = reader_of(list_in(step->before, step, LIST_DAYS).entries);
    if (step->source.running != 0 &&
        llabs((int64_t)(asked.now_ms - step->source.renewed_ms)) < SILENCE_MS)
        return false;
    while (reader_left(&in) > 0) {
        struct last_day day = get_last_day(&in);
        if (day.user == asked.id && day.ends_s <= asked.now_ms / 1000)
            return true;
    }
    return false;
}

static void check_event(const struct day_step *step, struct users_last_day asked)
{
    struct row row = {TABLE_EVENTS,
                      .event = {step->directory.number, .sequence = step->directory.last_event}};
    struct bytes actor = asked.is_approved != 0
                             ? list_in(step->before, step, LIST_APPROVED).approver
                             : bytes_of_text("last-day");
    struct map_cursor cursor;
    map_seek(&cursor, &step->view->rows, view_range_after(step->view, &row, 1));
    while (view_next(&cursor, &row))
        if (row.event.type == EVENT_USER_DEACTIVATED)
            RULE(world_now,
                 row.event.ref == ref_of(ITEM_USER, asked.id) &&
                     bytes_equal(row.event.actor, actor) &&
                     row.event.cause == (asked.is_approved != 0 ? CAUSE_APPROVAL : CAUSE_LAST_DAY),
                 "the last day of user %" PRIu64 " has a wrong event", asked.id);
}

static void check_deactivation(const struct day_step *step)
{
    struct users_last_day asked = step->command->last_day;
    bool is_done = step->answer->kind == USERS_DONE && step->answer->done.id != 0;
    bool has_left =
        activity(step->before, step, asked.id) == 1 && activity(step->view, step, asked.id) == 0;
    RULE(world_now, is_done == has_left, "a last day contradicts its answer");
    if (!has_left)
        return;
    bool is_due = asked.is_approved != 0 ? is_listed(step->before, step, LIST_APPROVED, asked.id)
                                         : has_ended(step, asked);
    RULE(world_now, is_due && may_run(step), "user %" PRIu64 " was not due", asked.id);
    RULE(world_now, is_listed(step->view, step, LIST_LAPSED, asked.id) == (asked.is_approved == 0),
         "user %" PRIu64 " has the wrong chance to return", asked.id);
    check_event(step, asked);
}

static void check_replacement(const struct day_step *step)
{
    const struct admin_last_days *wanted = &step->command->admin.wanted.last_days;
    bool succeeds = may_run(step) && step->source.running != 0 && step->source.run == wanted->run;
    RULE(world_now, succeeds == (step->answer->kind == USERS_DONE), "last days get answer %u",
         step->answer->kind);
    struct bytes days = succeeds ? wanted->days : list_in(step->before, step, LIST_DAYS).entries;
    RULE(world_now, bytes_equal(list_in(step->view, step, LIST_DAYS).entries, days),
         "the last days are wrong");
}

static void check_lists(const struct day_step *step)
{
    struct row any = row_of_directory(TABLE_LAST_DAYS, step->directory.number);
    struct map_range rows = view_range(step->view, &any, 1);
    RULE(world_now,
         rows.first == rows.end ||
             sources_get(step->view, step->directory.number).type == SOURCE_FILE,
         "last days have outlived their source");
    struct reader in = reader_of(list_in(step->view, step, LIST_LAPSED).entries);
    while (reader_left(&in) > 0) {
        uint64_t user = get_u64(&in);
        bool has_cause =
            is_listed(step->before, step, LIST_LAPSED, user) ||
            (step->command->kind == USERS_LAST_DAY && step->command->last_day.id == user);
        RULE(world_now, has_cause && activity(step->view, step, user) == 0,
             "user %" PRIu64 " is wrongly lapsed", user);
    }
}

void last_days_check(const struct state_view *view, const struct users_command *command,
                     const struct users_answer *answer)
{
    struct day_step step = {&world_now->service->before, view, .command = command,
                            .answer = answer};
    struct directory_row now;
    if (command == nullptr || answer->replayed || answer->index != view->index ||
        step.before->index == 0 || answer->kind == USERS_DENIED || answer->kind == USERS_REJECTED ||
        !directory_find(step.before, users_directory_of(command), &step.directory) ||
        !directory_find(view, step.directory.name, &now) || now.number != step.directory.number)
        return;
    step.source = sources_get(step.before, now.number);
    if (command->kind == USERS_LAST_DAY)
        check_deactivation(&step);
    if (command->kind == USERS_ADMIN && command->admin.wanted.type == ADMIN_LAST_DAYS)
        check_replacement(&step);
    check_lists(&step);
}
