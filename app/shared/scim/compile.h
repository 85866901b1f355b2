/* Turns the body of a POST, PUT or PATCH into what a USERS_SCIM command carries. */
#ifndef ROLLCALL_APP_SCIM_COMPILE_H
#define ROLLCALL_APP_SCIM_COMPILE_H

#include "app/shared/scim/fault.h"
#include "raft/directory/protocol/command.h"

/* So many of the `groups` of a user are read. */
#define COMPILE_GROUPS_MAX 8192u

struct compiled {
    void *memory;     /* The caller frees it. */
    uint32_t skipped; /* members to add whose ids are of a shape that no resource has */
    /* The ignored `groups` of a user, as a change of members. `skipped` counts them likewise. */
    struct bytes groups;
};

/*
 * `write` comes with its verb, type and id. On success its `change` and `members` point into
 * `ret_compiled->memory`. It does no I/O and has no static data, so any thread may call it.
 */
NODISCARD bool scim_compile(struct bytes body, struct users_scim *write,
                            struct compiled *ret_compiled, struct scim_fault *ret_fault);

#endif
