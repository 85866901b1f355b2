/* Prints a run's progress and changes. error_set replaces the control characters in users' text. */
#ifndef ROLLCALL_APP_CONNECTOR_DISPLAY_H
#define ROLLCALL_APP_CONNECTOR_DISPLAY_H

#include "app/connector/plan.h"

struct display_label {
    char text[224];
};

/* Returns a label such as `user "ann"`. A record without a name is shown by its key. */
struct display_label display_label(const struct record_item *record);

/* Shows "what: count" in place if stderr is a terminal, until display_clear. */
void display_progress(const char *what, uint64_t count);
void display_clear(void);

/* These print a line for each change to stdout. */
void display_step(const struct plan_step *step);
void display_held(const struct source_plan *plan);

#endif
