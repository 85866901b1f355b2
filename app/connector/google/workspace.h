/* Reads the users, groups and members of one Workspace. A failure sets workspace->api.error. */
#ifndef ROLLCALL_APP_CONNECTOR_GOOGLE_WORKSPACE_H
#define ROLLCALL_APP_CONNECTOR_GOOGLE_WORKSPACE_H

#include "app/connector/google/api.h"
#include "app/connector/google/emails.h"

struct workspace {
    struct google_api api;
    struct google_word id; /* the customerId that the directory is bound to */
    /*
     * The lower-case emails of the groups that the customer selected; if there are none, everything
     * is copied.
     */
    struct records selected;

    /* The customer's users and groups, selected or not. Here RECORD_MANAGER holds an email. */
    struct records listed;
    struct email_index emails; /* finds a user of `listed`; empty unless managers are copied */
    struct records unlisted;   /* nested groups that Google's list of groups did not include */
    struct records *copied;    /* the run's record set, which receives the result */
    struct error_text missing; /* the error about a selected group that does not exist, or "" */
    bool uses_cost_centers;    /* They are declared, and a user of `listed` has one. */
};

void workspace_init(struct workspace *workspace, struct records *copied);
void workspace_done(struct workspace *workspace);

void workspace_select(struct workspace *workspace, struct google_word address);
/*
 * Reads the Workspace into `copied`. A group whose members cannot be read does not fail the call,
 * but is marked with records_doubt.
 */
[[nodiscard]] int workspace_read(struct workspace *workspace);
/* Finds a user or group in `listed`, or else asks Google and adds it. The record is valid until the
 * next call. It returns -ENOENT also for a user of another Workspace. */
[[nodiscard]] int workspace_find(struct workspace *workspace, enum record_class kind,
                                 const char *id, const struct record_item **ret_record);

#endif
