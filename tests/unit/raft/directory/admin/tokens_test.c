#include "tests/unit/raft/directory/script.h"

static struct users_answer issue(struct script *s, uint8_t secret, enum token_role role,
                                 const char *directory)
{
    return add_token(s, (struct users_add_token){.role = (uint8_t)role,
                                                 .directory = T(directory),
                                                 .hash = hash_of(secret)});
}

/* `directory` is nullptr for a global need. */
static enum denial ask(const struct script *s, uint8_t secret, enum token_role role,
                       const char *directory)
{
    struct grant grant;
    struct scope scope = {T(directory != nullptr ? directory : ""), hash_of(secret)};
    return tokens_authorize(s->view, scope, (struct need){role, directory == nullptr}, 0, &grant);
}

static struct script with_two_directories(void)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    add_directory(&s, "acme");
    add_directory(&s, "acme2");
    return s;
}

Test(tokens, a_bound_token_reaches_its_directory_alone)
{
    struct script s = with_two_directories();
    issue(&s, 1, TOKEN_WRITE, "acme");
    issue(&s, 2, TOKEN_READ, "default");
    must(issue(&s, 3, TOKEN_READ, "nowhere").kind == USERS_NOT_FOUND);
    must(ask(&s, 1, TOKEN_WRITE, "acme") == DENIAL_NONE);
    must(ask(&s, 1, TOKEN_READ, nullptr) == DENIAL_ROLE &&
         ask(&s, 3, TOKEN_READ, "") == DENIAL_TOKEN);
    must(ask(&s, 2, TOKEN_READ, "") == DENIAL_NONE && ask(&s, 2, TOKEN_WRITE, "") == DENIAL_ROLE);
    must(ask(&s, 2, TOKEN_WRITE, "acme") == DENIAL_DIRECTORY);
    s.token = 1;
    const char *others[] = {"", "default", "acme2", "nowhere"};
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        s.directory = others[i];
        must(is_denied(add_user(&s, "Eve", ""), DENIAL_DIRECTORY));
    }
    s.directory = "acme";
    must(is_denied(remove_directory(&s, "acme"), DENIAL_ROLE));
    must(is_created(add_user(&s, "Alice", ""), 1) && directory_count_users(s.view) == 1);
    script_end(&s);
}

Test(tokens, each_command_needs_its_role)
{
    struct script s = with_two_directories();
    for (uint8_t role = TOKEN_READ; role <= (uint8_t)TOKEN_ADMIN; role++) {
        s.token = 0;
        issue(&s, role, (enum token_role)role, "");
        s.token = role;
        must(is_denied(add_user(&s, "Alice", ""), DENIAL_ROLE) == (role < TOKEN_WRITE));
        must(is_denied(add_directory(&s, "new"), DENIAL_ROLE) == (role < TOKEN_ADMIN));
        must(ask(&s, role, TOKEN_READ, nullptr) == DENIAL_NONE);
    }
    script_end(&s);
}

Test(tokens, a_revoked_token_gets_no_remembered_answer)
{
    struct script s = with_two_directories();
    uint64_t id = issue(&s, 1, TOKEN_WRITE, "").token.info.id;
    struct users_request request = create_request(7, T("Alice"));
    request.command.scope.token = hash_of(1);
    request.command.keyed = true;
    must(is_created(state_apply(s.state, 10, &request), 1));
    must(RUN(&s, USERS_REVOKE_TOKEN, revoke_token, id).kind == USERS_DONE);
    must(RUN(&s, USERS_REVOKE_TOKEN, revoke_token, id).kind == USERS_NOT_FOUND);
    struct users_answer answer;
    must(state_answered(s.state, &request.id, &request.command, &answer));
    must(is_denied(answer, DENIAL_TOKEN));
    must(is_denied(state_apply(s.state, 20, &request), DENIAL_TOKEN));
    request.id = request_id_of(8); /* Now only its key is remembered. */
    must(is_denied(state_apply(s.state, 21, &request), DENIAL_TOKEN));
    must(issue(&s, 2, TOKEN_READ, "").token.info.id == id + 1);
    script_end(&s);
}

Test(tokens, a_duplicate_of_a_denied_entry_has_no_effect)
{
    struct script s = with_two_directories();
    s.directory = "new";
    s.id = 7;
    must(is_denied(add_user(&s, "Alice", ""), DENIAL_DIRECTORY));
    add_directory(&s, "new");
    s.id = 7;
    must(is_denied(add_user(&s, "Alice", ""), DENIAL_DIRECTORY));
    must(is_created(add_user(&s, "Alice", ""), 1));
    script_end(&s);
}

Test(tokens, expire_by_the_later_of_the_two_clocks)
{
    struct script s = with_two_directories();
    struct grant grant;
    struct scope scope = {.token = hash_of(1)};
    struct need need = {.role = TOKEN_READ};
    add_token(&s, (struct users_add_token){.role = TOKEN_WRITE, .expires_ms = 2000, scope.token});
    must(tokens_authorize(s.view, scope, need, 1999, &grant) == DENIAL_NONE && grant.token.id == 1);
    must(tokens_authorize(s.view, scope, need, 2000, &grant) == DENIAL_TOKEN);
    s.token = 1;
    s.time_ms = 2000;
    must(is_denied(add_user(&s, "Alice", ""), DENIAL_TOKEN));
    must(tokens_authorize(s.view, scope, need, 1999, &grant) == DENIAL_TOKEN);
    script_end(&s);
}

Test(tokens, go_with_their_directory_and_do_not_open_its_successor)
{
    struct script s = with_two_directories();
    issue(&s, 1, TOKEN_WRITE, "acme");
    issue(&s, 2, TOKEN_WRITE, "acme2");
    issue(&s, 3, TOKEN_READ, "acme");
    remove_directory(&s, "acme");
    add_directory(&s, "acme");
    must(ask(&s, 1, TOKEN_READ, "acme") == DENIAL_TOKEN);
    must(ask(&s, 3, TOKEN_READ, "acme") == DENIAL_TOKEN);
    must(ask(&s, 2, TOKEN_READ, "acme2") == DENIAL_NONE && rows_in(&s, TABLE_SECRETS) == 1);
    script_end(&s);
}

Test(tokens, a_retry_adds_its_secret_to_the_first_token)
{
    struct script s = with_two_directories();
    issue(&s, 99, TOKEN_READ, "");
    must(issue(&s, 99, TOKEN_ADMIN, "").kind == USERS_REJECTED);
    s.key = 1;
    for (uint8_t secret = 1; secret <= STATE_SECRETS_MAX; secret++) {
        struct users_answer answer = issue(&s, secret, TOKEN_WRITE, "acme");
        must(answer.kind == USERS_TOKEN && answer.token.info.id == 2);
        must(answer.replayed == (secret > 1) && bytes_equal(answer.token.info.name, T("okta")));
        must(ask(&s, secret, TOKEN_WRITE, "acme") == DENIAL_NONE);
    }
    must(issue(&s, 50, TOKEN_WRITE, "acme").kind == USERS_OVER_LIMIT);
    must(issue(&s, 99, TOKEN_WRITE, "acme").kind == USERS_REJECTED);
    s.key = 0;
    RUN(&s, USERS_REVOKE_TOKEN, revoke_token, 2);
    s.key = 1;
    must(issue(&s, 50, TOKEN_WRITE, "acme").kind == USERS_NOT_FOUND);
    must(rows_in(&s, TABLE_TOKENS) == 1 && rows_in(&s, TABLE_SECRETS) == 1);
    script_end(&s);
}

Test(tokens, a_directory_has_so_many_and_they_are_listed_by_id)
{
    struct script s = with_two_directories();
    uint64_t hash[TOKEN_HASH_BYTES / 8] = {0};
    struct users_add_token token = {
        .role = TOKEN_READ, .directory = T("acme"), .hash = bytes_of(hash, sizeof(hash))};
    for (hash[1] = 1; hash[1] <= DIRECTORY_TOKENS_MAX; hash[1]++)
        must(add_token(&s, token).kind == USERS_TOKEN);
    must(add_token(&s, token).kind == USERS_OVER_LIMIT);
    must(issue(&s, 1, TOKEN_READ, "acme2").kind == USERS_TOKEN);
    uint64_t after = 0;
    struct admin_walk walk = {.like = admin_empty(ADMIN_TOKEN)};
    for (struct admin_object object; admin_next(s.view, &walk, &object);)
        must(object.token.id == ++after);
    must(after == DIRECTORY_TOKENS_MAX + 1);
    script_end(&s);
}

/* Token 1 is a link of `acme`, and the script's token. */
static struct script with_a_link(void)
{
    struct script s = script_begin(64, FORMAT_BOUNDS);
    add_directory(&s, "acme");
    add_directory(&s, "acme2");
    must(issue(&s, 1, TOKEN_SETUP, "acme").token.info.expires_ms == s.time_ms + TOKEN_SETUP_MS);
    s.token = 1;
    return s;
}

Test(tokens, a_link_creates_only_write_tokens_of_its_directory)
{
    struct script s = with_a_link();
    const char *homes[] = {"", "default", "acme", "acme2", "nowhere"};
    for (uint8_t role = TOKEN_READ; role <= (uint8_t)TOKEN_SETUP; role++)
        for (size_t i = 0; i < ARRAY_LEN(homes); i++)
            must(is_denied(issue(&s, 2, (enum token_role)role, homes[i]), DENIAL_ROLE) ==
                 (role != TOKEN_WRITE || i != 2));
    must(rows_in(&s, TABLE_TOKENS) == 2 && ask(&s, 2, TOKEN_WRITE, "acme") == DENIAL_NONE);
    script_end(&s);
}

Test(tokens, a_link_revokes_only_write_tokens_of_its_directory)
{
    struct script s = with_a_link();
    s.token = 0;
    issue(&s, 2, TOKEN_READ, "acme");
    issue(&s, 3, TOKEN_WRITE, "acme2");
    issue(&s, 4, TOKEN_WRITE, "");
    issue(&s, 5, TOKEN_WRITE, "acme");
    s.token = 1;
    for (uint64_t id = 1; id <= 5; id++)
        must(RUN(&s, USERS_REVOKE_TOKEN, revoke_token, id).kind ==
             (id == 5 ? USERS_DONE : USERS_NOT_FOUND));
    must(rows_in(&s, TABLE_TOKENS) == 4);
    script_end(&s);
}

#define KIND_OF(kind, ...) kind,

Test(tokens, a_link_is_denied_every_other_command)
{
    static const enum users_command_kind kinds[] = {USERS_COMMANDS(KIND_OF)};
    static const unsigned open[UINT8_MAX] = {[ADMIN_TOKEN] = ON_DELETE,
                                             [ADMIN_SOURCE] = ON_PUT | ON_DELETE | ON_SYNC,
                                             [ADMIN_DOMAIN] = ON_CREATE | ON_DELETE};
    struct script s = with_a_link();
    s.directory = "acme";
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        must(kinds[i] == USERS_ADMIN || is_denied(run(&s, (struct users_command){.kind = kinds[i]}),
                                                  DENIAL_ROLE) == (kinds[i] != USERS_REVOKE_TOKEN));
    for (enum admin_type type = ADMIN_DIRECTORY; admin_resource(type) != nullptr; type++)
        for (unsigned verb = ADMIN_CREATE; verb < ADMIN_VERBS; verb++)
            must(is_denied(RUN(&s, USERS_ADMIN, admin, (uint8_t)verb, admin_empty(type)),
                           DENIAL_ROLE) == ((open[type] >> verb & 1) == 0));
    script_end(&s);
}

Test(tokens, an_access_token_lasts_an_hour_and_gets_no_other)
{
    struct script s = with_a_link();
    issue(&s, 2, TOKEN_WRITE, "acme");
    s.token = 2;
    must(is_denied(RUN(&s, USERS_EXCHANGE, exchange, 1, hash_of(3)), DENIAL_TOKEN));
    must(RUN(&s, USERS_EXCHANGE, exchange, 2, hash_of(3)).kind == USERS_TOKEN);
    s.token = 3;
    must(is_denied(RUN(&s, USERS_EXCHANGE, exchange, 2, hash_of(4)), DENIAL_TOKEN));
    s.directory = "acme";
    s.time_ms += TOKEN_ACCESS_MS - 1;
    must(is_created(add_user(&s, "Alice", ""), 1));
    s.time_ms++;
    must(is_denied(add_user(&s, "Bob", ""), DENIAL_TOKEN));
    must(ask(&s, 2, TOKEN_WRITE, "acme") == DENIAL_NONE);
    script_end(&s);
}

static enum denial cause_at(const struct script *s, uint8_t secret, uint64_t now_ms)
{
    struct grant grant;
    struct scope scope = {.token = hash_of(secret)};
    must(tokens_authorize(s->view, scope, (struct need){TOKEN_NONE, true}, now_ms, &grant) ==
         DENIAL_TOKEN);
    return grant.cause;
}

static void issue_and_revoke(struct script *s, uint8_t secret)
{
    uint64_t id = issue(s, secret, TOKEN_WRITE, "acme").token.info.id;
    must(RUN(s, USERS_REVOKE_TOKEN, revoke_token, id).kind == USERS_DONE);
}

Test(tokens, revoked_secrets_are_known_from_format_6_within_bounds_and_not_to_a_successor)
{
    struct script s = script_begin(64, FORMAT_BOUNDS);
    add_directory(&s, "acme");
    issue_and_revoke(&s, 1);
    must(rows_in(&s, TABLE_REVOKED) == 0);
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    for (uint8_t secret = 1; secret <= 100; secret++) {
        issue_and_revoke(&s, secret);
        must(rows_in(&s, TABLE_REVOKED) <= 64);
    }
    must(cause_at(&s, 1, 0) == DENIAL_NONE);
    must(cause_at(&s, 100, s.time_ms + STATE_TOMBSTONES_MS - 1) == DENIAL_REVOKED);
    must(cause_at(&s, 100, s.time_ms + STATE_TOMBSTONES_MS) == DENIAL_NONE);
    remove_directory(&s, "acme");
    add_directory(&s, "acme");
    must(cause_at(&s, 100, 0) == DENIAL_NONE);
    issue_and_revoke(&s, 100);
    must(cause_at(&s, 100, 0) == DENIAL_REVOKED);
    script_end(&s);
}

Test(tokens, the_end_of_an_access_token_differs_from_that_of_its_token)
{
    struct script s = script_begin(64, FORMAT_ADMIN);
    add_token(&s, (struct users_add_token){
                      .role = TOKEN_WRITE, .expires_ms = 2 * TOKEN_ACCESS_MS, .hash = hash_of(1)});
    s.token = 1;
    must(RUN(&s, USERS_EXCHANGE, exchange, 1, hash_of(2)).kind == USERS_TOKEN);
    must(cause_at(&s, 2, s.time_ms + TOKEN_ACCESS_MS) == DENIAL_RENEW);
    must(cause_at(&s, 2, 2 * TOKEN_ACCESS_MS) == DENIAL_NONE);
    script_end(&s);
}

Test(tokens, a_link_needs_format_5)
{
    struct script s = with_two_directories();
    must(issue(&s, 1, TOKEN_SETUP, "acme").kind == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_BOUNDS);
    must(issue(&s, 1, TOKEN_SETUP, "acme").kind == USERS_TOKEN);
    script_end(&s);
}

Test(tokens, a_link_may_name_a_token_after_a_program_only_in_format_5)
{
    struct script s = with_a_link();
    struct users_command add = {
        .kind = USERS_ADD_TOKEN,
        .add_token = {T("rollcallctl"), TOKEN_WRITE, T("acme"), .hash = hash_of(2)}};
    s.key = 1;
    must(run(&s, add).kind == USERS_TOKEN);
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    add.add_token.hash = hash_of(3);
    s.key = 2;
    must(run(&s, add).kind == USERS_REJECTED);
    script_end(&s);
}
