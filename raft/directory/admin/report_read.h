/* The part of an application's report (report.h) that only some callers may read. */
#ifndef ROLLCALL_DIRECTORY_ADMIN_REPORT_READ_H
#define ROLLCALL_DIRECTORY_ADMIN_REPORT_READ_H

#include "raft/directory/admin/query.h"

/* Packs the struct report_details of the grant's directory, and the names that follow it. Only
 * staff and set-up links with `may_map` get the people. So does a grant without a token, for which
 * the worker decides. */
void report_pack_details(const struct state_view *view, const struct grant *grant,
                         struct writer *out);

#endif
