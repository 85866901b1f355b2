#include "app/connector/display.h"

#include "app/connector/error.h"
#include "raft/base/json.h"
#include "raft/sys/clock.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#define NAME_BYTES_SHOWN  200u
#define PROGRESS_EVERY_MS 100u

static uint64_t shown_ms; /* when the progress was printed, or 0 if the line is clear */

void display_progress(const char *what, uint64_t count)
{
    if (clock_ms() - shown_ms < PROGRESS_EVERY_MS || !isatty(STDERR_FILENO))
        return;
    shown_ms = clock_ms();
    fprintf(stderr, "\r%s: %" PRIu64 "\033[K", what, count);
}

void display_clear(void)
{
    if (shown_ms != 0)
        fputs("\r\033[K", stderr);
    shown_ms = 0;
}

void display_error(const char *format, ...)
{
    struct error_text line;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line.text, sizeof line.text, format, arguments);
    va_end(arguments);
    error_set(&line, "%s", line.text);
    fprintf(stderr, "rollcall-connector: %s\n", line.text);
}

struct display_label display_label(const struct record_item *record)
{
    const char *name = record->field[RECORD_NAME];
    struct error_text safe;
    error_set(&safe, "%s", name[0] ? name : record->key);
    struct bytes shown = json_utf8_cut(bytes_of_text(safe.text), NAME_BYTES_SHOWN);
    struct display_label label;
    snprintf(label.text, sizeof label.text, "%s %s\"%.*s\"",
             record->kind == RECORD_USER ? "user" : "group", name[0] ? "" : "with the id ",
             (int)shown.len, (const char *)shown.at);
    return label;
}

void display_step(const struct plan_step *step)
{
    static const char *const verbs[] = {
        [STEP_DEACTIVATE] = "deactivate",
        [STEP_DELETE] = "delete",
        [STEP_LEAVE] = "remove",
        [STEP_CLAIM] = "claim",
        [STEP_RELEASE] = "free the name of",
        [STEP_UPDATE] = "update",
        [STEP_CREATE] = "create",
        [STEP_ACTIVATE] = "reactivate",
        [STEP_JOIN] = "add",
        [STEP_CLOSE] = "deactivate",
        [STEP_REOPEN] = "reactivate",
        [STEP_UNMARK] = "remove the closing mark of",
    };
    static const char *const fields[RECORD_FIELDS] = {
        [RECORD_NAME] = "name",
        [RECORD_DISPLAY_NAME] = "display name",
        [RECORD_GIVEN_NAME] = "given name",
        [RECORD_FAMILY_NAME] = "family name",
        [RECORD_EMAIL] = "email",
        [RECORD_TITLE] = "title",
        [RECORD_DEPARTMENT] = "department",
        [RECORD_EMPLOYEE_NUMBER] = "employee number",
        [RECORD_COST_CENTER] = "cost center",
        [RECORD_MANAGER] = "manager",
    };
    const struct record_item *record = step->subject.record;
    struct display_label subject = display_label(record);
    display_clear();
    for (uint32_t i = 0; i < step->members; i++)
        printf("%s %s %s %s\n", verbs[step->verb], display_label(step->member[i].record).text,
               step->verb == STEP_JOIN ? "to" : "from", subject.text);
    if (step->members > 0)
        return;
    printf("%s %s%s", verbs[step->verb], subject.text, record->disabled ? " (inactive)" : "");
    for (uint32_t i = 0, shown = 0; i < RECORD_FIELDS; i++) {
        struct error_text value;
        if (step->fields >> i & 1) {
            error_set(&value, "%s", record->field[i]);
            printf("%s %s \"%s\"", shown++ ? "," : ":", fields[i], value.text);
        }
    }
    putchar('\n');
}

void display_held(const struct source_plan *plan)
{
    const struct records *directory = plan->directory;
    display_clear();
    for (uint32_t i = 0; i < directory->count; i++) {
        if (plan->state[i] == PLAN_ITEM_MISSING)
            printf("held: %s %s\n", directory->at[i].kind == RECORD_USER ? "deactivate" : "delete",
                   display_label(&directory->at[i]).text);
    }
    for (uint32_t i = 0; i < directory->edges; i++) {
        struct record_edge edge = directory->edge[i];
        if (plan->state[directory->count + i] == PLAN_ITEM_MISSING)
            printf("held: remove %s from %s\n", display_label(&directory->at[edge.member]).text,
                   display_label(&directory->at[edge.group]).text);
    }
}

void display_managers(const struct source_plan *plan)
{
    struct plan_managers managers = plan_count_managers(plan);
    if (managers.several.users > 0)
        printf("Users with several managers: %" PRIu32 ", such as %s. Only the first manager is "
               "copied, so remove the others.\n",
               managers.several.users,
               display_label(&plan->source->at[managers.several.example]).text);
    if (managers.unresolved.users > 0)
        printf("Users whose manager was not found: %" PRIu32 ", such as %s. They get no manager. "
               "Correct their entries, or include their managers in the base and the filter.\n",
               managers.unresolved.users,
               display_label(&plan->source->at[managers.unresolved.example]).text);
}
