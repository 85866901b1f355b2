/* SCIM commands on users, for the tests of writes and of queries. */
#ifndef ROLLCALL_TESTS_DIRECTORY_SCIM_PEOPLE_SUPPORT_H
#define ROLLCALL_TESTS_DIRECTORY_SCIM_PEOPLE_SUPPORT_H

#include "raft/directory/scim/select.h"
#include "tests/unit/raft/directory/scim/programs.h"
#include "tests/unit/raft/directory/script.h"

static inline struct users_answer post_user(struct script *script, const char *document)
{
    return RUN(script, USERS_SCIM, scim, SCIM_CREATE, ITEM_USER, .change = quoted(document));
}

static inline struct users_answer put_user(struct script *script, uint64_t id, const char *document)
{
    return RUN(script, USERS_SCIM, scim, SCIM_REPLACE, ITEM_USER, id, .change = quoted(document));
}

/* Replaces an attribute, or removes it if `value` is nullptr. */
static inline struct users_answer patch_user(struct script *script, uint64_t id, const char *path,
                                             const char *value)
{
    struct writer out = room(RESOURCE_DOCUMENT_BYTES_MAX);
    put_edit(&out, 1, &(struct edit){value ? PATCH_REPLACE : PATCH_REMOVE, path, .value = value});
    return RUN(script, USERS_SCIM, scim, SCIM_PATCH, ITEM_USER, id, .change = writer_bytes(&out));
}

static inline struct users_answer set_email(struct script *script, uint64_t id, const char *email)
{
    return RUN(script, USERS_PATCH, patch, id, USERS_SETS(USER_TEXT_email), {.email = T(email)});
}

#endif
