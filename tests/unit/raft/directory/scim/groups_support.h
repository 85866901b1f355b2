/* A directory that matches by externalId, with a provider, a role and groups that may have keys. */
#ifndef ROLLCALL_TESTS_DIRECTORY_SCIM_GROUPS_SUPPORT_H
#define ROLLCALL_TESTS_DIRECTORY_SCIM_GROUPS_SUPPORT_H

#include "tests/unit/raft/directory/admin/warnings_support.h"

enum { VENDOR, PROVIDER };

#define NOBODY T("")

/* The script then sends as the vendor. */
static inline void begin_matching(uint32_t format, bool rehearses)
{
    s = script_begin(1u << 14, format);
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T("admin")}));
    succeed(ADMIN(ADMIN_CREATE,
                  {ADMIN_DIRECTORY,
                   .directory = {T("acme"), .match = MATCH_EXTERNAL_ID, .rehearses = rehearses}}));
    add_token(&s, (struct users_add_token){
                      .hash = hash_of(PROVIDER), .role = TOKEN_WRITE, .directory = T("acme")});
    s.directory = "acme";
}

static inline void raise_to_defaults(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
}

/* Returns the refusal of a provider's command, or 0 if it succeeds. */
static inline unsigned provide(struct users_command command)
{
    s.token = PROVIDER;
    struct users_answer answer = run(&s, command);
    s.token = VENDOR;
    must(answer.kind == USERS_SCIM_DONE || answer.kind == USERS_SCIM_REFUSED);
    return answer.kind == USERS_SCIM_REFUSED ? answer.scim_refused.refusal : 0;
}

/* Like group_command, but the document has this externalId, unless it is 0. */
static inline struct users_command keyed(enum scim_verb verb, uint64_t id, unsigned key,
                                         struct bytes members)
{
    char document[64];
    struct users_command command = group_command(verb, id, members);
    (void)snprintf(document, sizeof(document), "{'displayName':'%04u','externalId':'k%u'}",
                   (unsigned)id, key);
    if (key != 0)
        command.scim.change = quoted(document);
    return command;
}

static inline struct bytes adding(uint64_t first, uint64_t last)
{
    return users_between(MEMBERS_AMEND, first, last, false);
}

static inline void give_role(uint64_t group, const char *role)
{
    succeed(ADMIN(ADMIN_PUT, {ADMIN_MAPPING, .mapping = {group, .roles = T(role)}}));
}

static inline bool is_in(uint64_t user, uint64_t group)
{
    return links_has(s.view, 1, GROUP(group), USER(user));
}

#endif
