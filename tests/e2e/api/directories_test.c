/* Directories and replicated tokens, through nginx. */
#include "tests/e2e/http.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define ACME   "/directories/acme"
#define GLOBEX "/directories/globex"
#define ANN    "{\"name\":\"Ann\",\"email\":\"ann@example.org\"}"

/* A port, and up to two header lines for each request. */
struct sender {
    int port;
    char token[160];
    const char *header;
};

/* The last answer. */
static struct answer last;

static long ask(const struct sender *sender, const char *method, const char *path, const char *body)
{
    struct request request = {.method = method,
                              .path = path,
                              .headers = {"Content-Type: application/json"},
                              .body = bytes_of_text(body)};
    size_t count = 1;
    if (sender->token[0] != '\0')
        request.headers[count++] = sender->token;
    request.headers[count] = sender->header;
    answer_done(&last);
    last = http_send(sender->port, &request);
    return last.status;
}

/* `text` must be in the body or among the headers. */
static void expect(const struct sender *sender, const char *method, const char *path,
                   const char *body, long status, const char *text)
{
    cr_assert(ask(sender, method, path, body) == status &&
                  (strstr(last.body, text) != nullptr || strstr(last.head, text) != nullptr),
              "%s %s: not %ld with %s, but %s%s", method, path, status, text, last.head, last.body);
}

static void expect_get(const struct sender *sender, const char *path, long status, const char *text)
{
    expect(sender, "GET", path, "", status, text);
}

/* Creates a token with these members besides its name. */
static struct sender new_token(const struct sender *admin, const char *members)
{
    struct sender sender = {.port = admin->port};
    char body[256];
    snprintf(body, sizeof body, "{\"name\":\"okta\",%s}", members);
    expect(admin, "POST", "/tokens", body, 201, "Cache-Control: no-store");
    const char *secret = strstr(last.body, "rcd_");
    cr_assert_not_null(secret);
    snprintf(sender.token, sizeof sender.token, "Authorization: Bearer %.*s",
             (int)strcspn(secret, "\""), secret);
    return sender;
}

#define WRITES_ACME "\"role\":\"write\",\"directory\":\"acme\""

static void expect_confined(const struct sender *bound)
{
    static const char *const others[] = {
        GLOBEX "/users",    GLOBEX "/users/1", GLOBEX "/changes",          GLOBEX "/users?q=a",
        GLOBEX "/whatever", "/users",          "/directories/nobody/users"};
    static const char *const methods[] = {"GET", "POST", "PUT", "DELETE", "OPTIONS"};
    static const char *const global[] = {ACME, "/metrics", "/tokens", "/cluster"};
    expect_get(bound, others[0], 404, "no such directory");
    char *first = strdup(last.body);
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        for (size_t m = 0; m < ARRAY_LEN(methods); m++)
            expect(bound, methods[m], others[i], *methods[m] == 'P' ? ANN : "", 404, first);
    free(first);
    for (size_t i = 0; i < ARRAY_LEN(global); i++)
        expect_get(bound, global[i], 403, i < 2 ? "bound to no directory" : "admin");
    expect_get(bound, "/directories", 403, "bound to no directory");
    expect_get(bound, "/directories?limit=x", 403, "bound to no directory");
    expect(bound, "POST", "/tokens", "{\"name\":\"a\",\"role\":\"admin\"}", 403, "admin");
    expect_get(bound, "/openapi.json", 200, "openapi");
}

static bool log_names_token_and_directory(void *stack)
{
    return stack_shell(stack,
                       "grep -q '\"directory\":\"acme\",\"status\":201,.*\"token\":\"okta\"' "
                       "$D/log/access.log",
                       nullptr, 0) == 0;
}

Test(directories, are_isolated_and_a_revocation_holds_at_every_node, .timeout = 120)
{
    struct stack stack = stack_prepare_nodes(3);
    struct sender admin = {.port = stack.port};
    operator_draws(&stack, "admin", "anna", admin.token);
    stack_up(&stack);
    expect(&admin, "POST", "/directories", "{\"name\":\"acme\"}", 201,
           "\"quota_bytes\":1073741824");
    expect(&admin, "POST", "/directories", "{\"name\":\"acme\"}", 409, "exists");
    expect(&admin, "POST", "/directories", "{\"name\":\"globex\"}", 201, GLOBEX "/scim/v2");
    struct sender old = new_token(&admin, WRITES_ACME), new = new_token(&admin, WRITES_ACME);
    struct sender reader = new_token(&admin, "\"role\":\"read\",\"directory\":\"default\"");

    /* Ids, emails and keys are a directory's own. */
    admin.header = old.header = "Idempotency-Key: one";
    expect(&admin, "POST", "/users", ANN, 201, "Location: /users/1\r");
    expect(&admin, "POST", GLOBEX "/users", ANN, 201, "Location: " GLOBEX "/users/1\r");
    expect(&old, "POST", ACME "/users", ANN, 201, "Location: " ACME "/users/1\r");
    admin.header = nullptr;
    expect(&new, "POST", ACME "/users", "{\"name\":\"Bob\"}", 201, "\"id\":2");
    expect_get(&new, ACME "/users?limit=1", 200, "Link: <" ACME "/users?limit=1&after=1>");
    expect_get(&new, ACME "/changes", 200, "Bob");
    expect_get(&admin, GLOBEX "/users", 200,
               "[{\"id\":1,\"name\":\"Ann\",\"email\":\"ann@example.org\"}]");
    expect_get(&reader, "/directories/default/users/1", 200, "Ann");
    expect_get(&reader, "/users/2", 404, "no user");
    expect(&reader, "DELETE", "/users/1", "", 403, "write");
    expect_confined(&new);
    expect_get(&reader, "/directories", 403, "bound to no directory");

    struct sender unbound = new_token(&admin, "\"role\":\"read\"");
    expect_get(&unbound, "/directories", 200, "globex");
    expect_get(&unbound, "/webhooks", 403, "admin");
    expect(&unbound, "POST", "/directories", "{\"name\":\"a\"}", 403, "admin");
    expect(&admin, "DELETE", "/tokens/4", "", 204, "");

    /* Rotation. Not even the remembered answer is left to the old token. */
    expect(&admin, "DELETE", "/tokens/1", "", 204, "");
    for (int node = 1; node <= 3; node++) {
        old.port = new.port = stack.port + node;
        expect(&old, "POST", ACME "/users", ANN, 401, "invalid_token");
        expect_get(&old, ACME "/users", 401, "invalid_token");
        expect_get(&old, "/openapi.json", 401, "invalid_token");
        expect_get(&new, ACME "/users/2", 200, "Bob");
    }

    expect(&admin, "DELETE", ACME, "", 400, "even owners, unless it calls `disconnect` first");

    /* A successor has neither the users nor the tokens, and gives no id again. */
    expect(&admin, "DELETE", ACME "?confirm=acme", "", 204, "");
    expect_get(&admin, ACME "/users", 404, "no such directory");
    expect(&admin, "POST", "/directories", "{\"name\":\"acme\"}", 201, "\"users\":0");
    expect_get(&new, ACME "/users", 401, "invalid_token");
    expect(&admin, "POST", ACME "/users", ANN, 201, "\"id\":3");
    expect_get(&admin, "/tokens", 200, "[{\"id\":3,");
    cr_expect(wait_for(log_names_token_and_directory, &stack, 10));
    operator_does(&stack, 1, nullptr, "grep -rlsD skip 'rcd_[0-9a-f]' $D");
    stack_stop(&stack);
}

static bool is_unauthorized(void *sender)
{
    return ask(sender, "GET", "/users", "") == 401;
}

Test(directories, tokens_expire_and_a_repeated_request_creates_one, .timeout = 60)
{
    struct stack stack = stack_start();
    struct sender local = {.port = stack.port};
    static const char *const repeats[] = {"Rollcall-Request-Id: 0123456789abcdef0123456789abcdef",
                                          "Idempotency-Key: one"};
    for (size_t i = 0; i < ARRAY_LEN(repeats); i++) {
        local.header = repeats[i];
        struct sender first = new_token(&local, "\"role\":\"admin\"");
        struct sender second = new_token(&local, "\"role\":\"admin\"");
        expect(&local, "POST", "/tokens", "{\"name\":\"okta\",\"role\":\"read\"}", 422,
               i == 0 ? "request-id-reused" : "idempotency-key-reused");
        expect_get(&first, "/tokens?count=true", 200, "Rollcall-Total: 1\r");
        expect(&second, "DELETE", i == 0 ? "/tokens/1" : "/tokens/2", "", 204, "");
        cr_expect(is_unauthorized(&first) && is_unauthorized(&second));
    }
    local.header = nullptr;

    char members[96];
    time_t expires = time(nullptr) + 4;
    struct tm tm;
    strftime(members, sizeof members, "\"role\":\"read\",\"expires\":\"%FT%T.5+02:00\"",
             gmtime_r(&(time_t){expires + 7200}, &tm));
    struct sender brief = new_token(&local, members);
    cr_expect(wait_for(is_unauthorized, &brief, 20));
    cr_expect_geq(time(nullptr), expires);
    stack_stop(&stack);
}

Test(directories, over_the_quota_only_growth_is_refused, .timeout = 60, .description = "slow")
{
    struct stack stack = stack_start();
    struct sender local = {.port = stack.port};
    expect(&local, "POST", "/directories", "{\"name\":\"acme\"}", 201, "\"bytes\":0");
    expect(&local, "POST", ACME "/users", ANN, 201, "");
    expect(&local, "PATCH", ACME, "{\"quota_bytes\":10}", 200, "\"quota_bytes\":10,");
    expect(&local, "PATCH", ACME, "{}", 200, "\"quota_bytes\":10,");
    expect(&local, "POST", ACME "/users", "{\"name\":\"Bob\"}", 507, "of 10 bytes");
    expect(&local, "PATCH", ACME "/users/1", "{\"name\":\"Ann Lee\"}", 507, "over-quota");
    expect(&local, "PATCH", ACME "/users/1", "{\"email\":null}", 200, "");
    expect(&local, "DELETE", ACME "/users/1", "", 204, "");
    expect(&local, "PATCH", ACME, "{\"quota_bytes\":null}", 200,
           "\"bytes\":0,\"quota_bytes\":null");
    expect(&local, "POST", ACME "/users", ANN, 201, "\"id\":2");
    stack_stop(&stack);
}

Test(directories, behind_a_public_url_need_a_token_also_on_loopback, .timeout = 60,
     .description = "slow")
{
    struct stack stack = stack_start();
    struct sender local = {.port = stack.port}, admin = new_token(&local, "\"role\":\"admin\"");
    stack_down(&stack);
    setenv("ROLLCALL_PUBLIC_URL", "https://example.org/people/", 1);
    stack_up(&stack);
    expect_get(&local, "/users", 401, "ROLLCALL_PUBLIC_URL");
    expect_get(&local, "/directories", 401, "ROLLCALL_PUBLIC_URL");
    expect(&admin, "POST", "/directories", "{\"name\":\"acme\"}", 201,
           "\"scim_url\":\"https://example.org/people" ACME "/scim/v2\"");
    cr_expect_str_eq(answer_header(&last, "Location"), "https://example.org/people" ACME);
    expect(&admin, "POST", ACME "/users", ANN, 201, "https://example.org/people" ACME "/users/1\r");
    stack_stop(&stack);
}

/* They fill more than one chunk of the node. */
Test(directories, are_listed_whole_and_in_pages, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(
        &stack, 0, "[1001,1001,true]",
        "u=localhost:$P; for i in $(seq 1000); do printf "
        "'next\\nurl=%s\\njson={\"name\":\"%060d\"}\\n' "
        "$u/directories $i; done | tail -n +2 | curl -sfZK - >/dev/null && "
        "{ curl -sf $u/directories; next='/directories?limit=900'; while [ -n \"$next\" ]; do "
        "curl -sfD $D/head \"$u$next\"; next=$(sed -n 's/^Link: <\\(.*\\)>.*/\\1/p' $D/head); "
        "done; } | "
        "jq -sc '[.[0], (.[1:] | add)] | [(.[] | length), .[0] == (.[1] | sort_by(.name))]'");
    stack_stop(&stack);
}

/* nginx limits 127.0.0.2 once it trusts 127.0.0.1 alone. The polls outlast a try of the front. */
Test(directories, allow_an_address_more_requests_than_the_root_does, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start_nodes(2);
    operator_does(&stack, 0, nullptr, "sed -i 's|127.0.0.0/8|127.0.0.1|' $D/guard.conf");
    operator_reloads_nginx(&stack, "$D");
    const char *statuses = operator_does(
        &stack, 0, nullptr,
        "for at in /directories/default ''; do for path in 'changes?since=now&wait=2&_=[1-100]' "
        "'users/x?_=[1-2000]'; do curl -s --no-progress-meter -Z --parallel-max 100 "
        "--parallel-immediate "
        "--interface 127.0.0.2 -o /dev/null -w '%{http_code}\\n' \"127.0.0.1:$P$at/$path\" | "
        "grep -cE '429|503' | sed 's/^[1-9].*/some/'; done; done | xargs");
    cr_expect_str_eq(statuses, "0 0 some some\n");
    stack_stop(&stack);
}

Test(directories, whoami_tells_each_client_its_rights, .timeout = 60, .description = "slow")
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "{\"name\":null,\"role\":\"admin\",\"directory\":null}",
                  "curl -s localhost:$P/whoami");
    stack_down(&stack);
    setenv("ROLLCALL_OPEN_ACCESS", "yes", 1);
    stack_up(&stack);
    operator_does(&stack, 0, "{\"name\":null,\"role\":\"write\",\"directory\":\"default\"}",
                  "curl -s localhost:$P/whoami -H 'X-Forwarded-For: 192.0.2.1'");
    operator_does(&stack, 0, "\"role\":\"write\",\"directory\":\"acme\"}",
                  CTL "directory add acme --socket $N/raft.sock | grep -o 'rcd_.*' >$D/token; "
                      "curl -s localhost:$P/whoami -H \"Authorization: Bearer $(cat $D/token)\"");
    operator_does(&stack, 0, "\"status\":401",
                  "curl -s -X DELETE localhost:$P/tokens/1; "
                  "curl -s localhost:$P/whoami -H \"Authorization: Bearer $(cat $D/token)\"");
    stack_stop(&stack);
}
