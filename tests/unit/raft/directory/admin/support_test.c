/* The role `support` and set-up links in the state. tests/e2e/api/support_test.py has the API. */
#include "tests/unit/raft/directory/history/events_support.h"

#include <string.h>

TestSuite(support, .fini = end, .timeout = 120);

/* The first token has the secret hash_of(1). */
static enum users_answer_kind issue(struct admin_token token)
{
    uint8_t hash[TOKEN_HASH_BYTES] = {0};
    struct users_command command = {.keyed = true, .kind = USERS_ADMIN};
    memcpy(hash + 8, &s.view->index, sizeof(s.view->index));
    memcpy(command.key.id.at, hash, sizeof(command.key.id.at));
    token.name = T("it");
    token.hash = s.view->counters.tokens == 0 ? hash_of(1) : bytes_of(hash, sizeof(hash));
    command.admin = (struct users_admin){ADMIN_CREATE, {ADMIN_TOKEN, .token = token}};
    return run(&s, command).kind;
}

static uint64_t last_account(void)
{
    struct row row = {TABLE_AUDIT, .audit.sequence = s.view->counters.audited};
    must(view_get(s.view, &row));
    return row.audit.account;
}

Test(support, begins_with_format_7_and_has_an_audit_account_of_its_own)
{
    struct admin_token sue = {.role = TOKEN_SUPPORT};
    struct admin_token link = {.role = TOKEN_SETUP, .directory = T("acme"), .contact = T("Sue")};
    begin(FORMAT_ADMIN, 0);
    must(issue(sue) == USERS_REJECTED && issue(link) == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_SUPPORT);
    must(issue(sue) == USERS_OBJECT);
    uint64_t of_admins = last_account();
    s.token = 1;
    must(issue(link) == USERS_OBJECT && last_account() != of_admins);
    must(issue(sue) == USERS_DENIED);
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_DELETE, {ADMIN_TOKEN, .token.id = 1}).kind ==
         USERS_DENIED);
}

Test(support, adds_users_from_format_8_on)
{
    begin(FORMAT_SUPPORT, 0);
    must(issue((struct admin_token){.role = TOKEN_SUPPORT}) == USERS_OBJECT);
    struct admin_object new = {ADMIN_DIRECTORY, .directory = {.name = T("new"), .rehearses = 1}};
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_CREATE, new).kind == USERS_OBJECT);
    s.token = 1;
    s.directory = "new";
    must(RUN(&s, USERS_CREATE, create, {.name = T("Ann")}).kind == USERS_DENIED);
    state_skip(s.state, s.view->index + 1, FORMAT_EVIDENCE);
    must(RUN(&s, USERS_CREATE, create, {.name = T("Ann")}).kind == USERS_CREATED);
    s.directory = "acme";
    must(RUN(&s, USERS_CREATE, create, {.name = T("Ann")}).kind == USERS_DENIED);
    struct users_command of_file = {.kind = USERS_CREATE, .is_of_support = true};
    must(users_traits_of(&of_file).format == FORMAT_EVIDENCE); /* Release 0.6.0 cannot decode it. */
}

Test(support, only_expired_links_make_room)
{
    begin(FORMAT_ADMIN, 0);
    struct admin_token link = {.role = TOKEN_SETUP, .directory = T("acme")}, brief = link;
    brief.expires_ms = s.time_ms + DAY_MS;
    for (unsigned i = 2; i < DIRECTORY_TOKENS_MAX; i++)
        must(issue(link) == USERS_OBJECT);
    must(issue(brief) == USERS_OBJECT);
    brief.role = TOKEN_WRITE;
    must(issue(brief) == USERS_OBJECT);
    s.time_ms += 2 * DAY_MS;
    must(issue(link) == USERS_OVER_LIMIT);
    state_skip(s.state, s.view->index + 1, FORMAT_SUPPORT);
    must(issue(link) == USERS_OBJECT);
    must(issue(link) == USERS_OVER_LIMIT);
    must(!view_get(s.view, &(struct row){TABLE_TOKENS, .token.id = DIRECTORY_TOKENS_MAX - 1}));
    must(rows_in(&s, TABLE_SECRETS) == DIRECTORY_TOKENS_MAX);
}
