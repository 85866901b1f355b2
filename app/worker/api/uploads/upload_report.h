/*
 * Tells the node what an upload's child cannot tell it. A report is sent without the upload's
 * token, which may have been revoked.
 */
#ifndef ROLLCALL_APP_UPLOAD_REPORT_H
#define ROLLCALL_APP_UPLOAD_REPORT_H

#include "raft/base/bytes.h"

struct service;
struct upload_report;

struct upload_listener {
    /* Is called later, when the first attempt has ended. */
    void (*on_tried)(void *context, bool is_delivered);
    void *context;
};

/* These two return nullptr if there is no memory. The report is valid until `on_tried` is called.
 */

/*
 * Reports the run of a child that has ended as failed. The worker cannot know whether the child has
 * sent a report of its own. If it has, the run is no longer current, and the node refuses this one.
 * It is tried for a minute. After that, the run counts as lost because its writes no longer renew
 * it.
 */
struct upload_report *upload_report_failure(struct service *service, struct bytes directory,
                                            uint64_t run, struct upload_listener listener);
/*
 * Reports an unattended file that was refused with this status before a run began, which raises the
 * source's warning. It is tried once, because a late report could follow the next file's success.
 */
struct upload_report *upload_report_refusal(struct service *service, struct bytes directory,
                                            unsigned status, struct upload_listener listener);

/* The report goes on, but its listener is not called. */
void upload_report_abandon(struct upload_report *report);

#endif
