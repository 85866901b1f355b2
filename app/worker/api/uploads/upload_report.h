/*
 * Reports the run of a child that has ended as failed. The worker cannot know whether the child has
 * sent a report of its own. If it has, the run is no longer current, and the node refuses this one.
 *
 * The report is sent without the upload's token, which may have been revoked. If it cannot be
 * delivered for a minute, the source becomes overdue later (raft/directory/admin/sources.c).
 */
#ifndef ROLLCALL_APP_UPLOAD_REPORT_H
#define ROLLCALL_APP_UPLOAD_REPORT_H

#include "raft/base/bytes.h"

struct service;

/* Unless this fails, `on_tried` is called later, when the first attempt has ended. */
NODISCARD int upload_report_failure(struct service *service, struct bytes directory, uint64_t run,
                                    void (*on_tried)(void *context), void *context);

#endif
