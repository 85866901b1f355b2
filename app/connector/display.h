/* Prints a run's progress and changes. Control characters in names and values are shown as '?'. */
#ifndef ROLLCALL_APP_CONNECTOR_DISPLAY_H
#define ROLLCALL_APP_CONNECTOR_DISPLAY_H

#include "app/connector/plan.h"

struct display_label {
    char text[224];
};

/* Returns a label such as `user "ann"`. A record without a name is shown by its key. */
struct display_label display_label(const struct record_item *record);

/* If stderr is a terminal, shows "what: count" on one line, which display_clear erases. */
void display_progress(const char *what, uint64_t count);
void display_clear(void);
/* Prints an error or a warning to stderr. Control characters become '?', as in error_set. */
[[gnu::format(printf, 1, 2)]] void display_error(const char *format, ...);

/*
 * display_step prints a line to stdout for each change in the step. display_held prints a line for
 * each removal that awaits an administrator's approval.
 */
void display_step(const struct plan_step *step);
void display_held(const struct source_plan *plan);
/* Prints a line to stdout for each count of plan_count_managers that is not 0. */
void display_managers(const struct source_plan *plan);

#endif
