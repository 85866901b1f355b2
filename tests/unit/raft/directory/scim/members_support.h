/* Commands on groups, for the tests of members and of slices. */
#ifndef ROLLCALL_TESTS_DIRECTORY_SCIM_MEMBERS_SUPPORT_H
#define ROLLCALL_TESTS_DIRECTORY_SCIM_MEMBERS_SUPPORT_H

#include <stdio.h>

#include "raft/directory/store/links.h"
#include "tests/unit/raft/directory/script.h"

#define USER(id)  ref_of(ITEM_USER, id)
#define GROUP(id) ref_of(ITEM_GROUP, id)

/* Returns a change that adds or removes the users first, ..., last. The next call overwrites it. */
static inline struct bytes users_between(enum members_mode mode, uint64_t first, uint64_t last,
                                         bool remove)
{
    static uint8_t buffer[16 + 2 * RESOURCE_MEMBERS_MAX];
    struct writer out = writer_of(buffer, sizeof(buffer));
    put_u8(&out, (uint8_t)mode);
    for (uint64_t id = first, previous = 0; id <= last; id++)
        member_change_put(&out, &previous, (struct member_change){USER(id), remove});
    return writer_bytes(&out);
}

/* The documents of all these groups are equally long. */
#define GROUP_BYTES (sizeof("{\"displayName\":\"0000\"}") - 1)

/* Returns a command on a group. One that creates it names it after `id`. */
static inline struct users_command group_command(enum scim_verb verb, uint64_t id,
                                                 struct bytes members)
{
    static char document[48];
    (void)snprintf(document, sizeof(document), "{\"displayName\":\"%04u\"}", (unsigned)id);
    bool has_document = verb == SCIM_CREATE || verb == SCIM_REPLACE;
    return (struct users_command){.kind = USERS_SCIM,
                                  .scim = {(uint8_t)verb, ITEM_GROUP, verb == SCIM_CREATE ? 0 : id,
                                           T(has_document ? document : ""), members}};
}

#endif
