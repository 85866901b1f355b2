/* Compiles the body of a SCIM POST, PUT or PATCH into the payload of a USERS_SCIM command. */
#ifndef ROLLCALL_APP_SCIM_COMPILE_H
#define ROLLCALL_APP_SCIM_COMPILE_H

#include "app/shared/scim/fault.h"
#include "raft/directory/protocol/command.h"

/* At most this many elements of a user's `groups` are read. */
#define COMPILE_GROUPS_MAX 8192u

struct compiled {
    void *memory;     /* The caller frees it. */
    uint32_t skipped; /* the number of members to add whose ids were malformed */
    /* The ids in a user's `groups` attribute, in the same encoding as `write->members`. The
     * attribute is read-only, so they change no membership. Malformed ids are counted in
     * `skipped`. */
    struct bytes groups;
};

/* Compiles `body` into `write`, whose verb, type and id the caller has set. On success,
 * `write->change` and `write->members` point into `ret_compiled->memory`. The function does no I/O
 * and has no static data, so any thread may call it. */
[[nodiscard]] bool scim_compile(struct bytes body, struct users_scim *write,
                                struct compiled *ret_compiled, struct scim_fault *ret_fault);

#endif
