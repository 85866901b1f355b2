/* The interface of a source (LDAP or Google). Its calls block, and report errors by error_set. */
#ifndef ROLLCALL_APP_CONNECTOR_SOURCE_H
#define ROLLCALL_APP_CONNECTOR_SOURCE_H

#include "app/connector/memo.h"
#include "app/connector/record.h"
#include "app/connector/error.h"

/*
 * A user, group or membership that the directory has and `read` did not return. Its keys may have
 * any form, because an earlier identity provider may have set them.
 */
struct absence {
    enum record_class kind;
    const char *key;
    const char *group_key; /* If not NULL, only the membership in this group is missing. */
    /* The whole directory, with sorted memberships, and its record of this user or group. */
    const struct records *directory;
    const struct record_item *stored;
};

enum presence {
    PRESENCE_THERE,    /* it still exists and the listing only omitted it, so it stays */
    PRESENCE_GONE,     /* it is deleted or out of scope, or its key is not one of this source */
    PRESENCE_DISABLED, /* the user exists and is disabled, inside or outside the scope */
    /* The item may only be hidden, so its removal needs approval. `ret_error` has the reason. */
    PRESENCE_DOUBTFUL,
};

struct source_reader {
    const char *type; /* "ldap" or "google" */
    void *context;
    /*
     * Reads all users, groups and memberships into `records`, which starts empty and lives until
     * the run ends. If this call fails, the run only deactivates the disabled people. So report an
     * error that concerns only one entry with records_doubt or records_skip instead.
     */
    int (*read)(void *context, struct records *records, struct error_text *ret_error);
    /*
     * Looks up one absent item by its key. The calls for one group's members are consecutive. An
     * error leaves only this absence unconfirmed. Return an error also for a user who may be in
     * scope through an unreadable group. After -ECONNABORTED the run makes no further call.
     */
    int (*confirm)(void *context, const struct absence *absence, enum presence *ret_presence,
                   struct error_text *ret_error);
    /*
     * Returns true if this user is known to be disabled. The run calls it for each missing user for
     * whom `confirm` gave no answer, because `confirm` or `read` failed or the limit DOUBT_SAMPLE
     * was reached. There may be many such users, so the call must be cheap. The pointer may be
     * NULL.
     */
    bool (*is_disabled)(void *context, const char *key);
    /*
     * The state that is kept between runs (memo.h), or NULL. The run loads it before calling
     * `read`, and `read` adds its settings with memo_add_scope.
     */
    struct source_memo *memo;
};

#endif
