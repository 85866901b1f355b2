/* The report of `restore`: what the backup brings back, and what the operator must do next. */
#ifndef ROLLCALL_CTL_RESTORE_REPORT_H
#define ROLLCALL_CTL_RESTORE_REPORT_H

#include "app/ctl/ctl.h"

/* Logs the report on the state `view`, which a backup has at the log's index `index`. */
void restore_report(const struct ctl_arguments *arguments, const struct state_view *view,
                    uint64_t index);

#endif
