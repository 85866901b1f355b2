/* Turns the body of a POST, PUT or PATCH into what a USERS_SCIM command carries. */
#ifndef ROLLCALL_APP_SCIM_COMPILE_H
#define ROLLCALL_APP_SCIM_COMPILE_H

#include "app/shared/scim/fault.h"
#include "raft/directory/protocol/command.h"

/* At most this many elements of a user's `groups` are read. */
#define COMPILE_GROUPS_MAX 8192u

struct compiled {
    void *memory;     /* The caller frees it. */
    uint32_t skipped; /* the number of members to add whose ids were malformed */
    /* The `groups` sent with a user, which are not applied, encoded like a change of members.
     * Malformed ids among them count in `skipped`. */
    struct bytes groups;
};

/*
 * The caller sets the verb, type and id of `write`. On success, its `change` and `members` point
 * into `ret_compiled->memory`. The function does no I/O and has no static data, so any thread may
 * call it.
 */
NODISCARD bool scim_compile(struct bytes body, struct users_scim *write,
                            struct compiled *ret_compiled, struct scim_fault *ret_fault);

#endif
