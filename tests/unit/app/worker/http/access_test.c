/* Who may ask for what. The tokens here are "reader", "writer" and "admin", whose SHA-256 these
 * are. */
#include "app/worker/http/access.h"

#include "tests/unit/app/worker/stage.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

#define READER "3d0941964aa3ebdcb00ccef58b1bb399f9f898465e9886d5aec7f31090a0fb30"
#define WRITER "b93006774cbdd4b299389a03ac3d88c3a76b460d538795bc12718011a909fba5"
#define ADMIN  "8c6976e5b5410415bde908bd4dee15dfb167a9c873fc4bb8a81f6f2ab448a918"
#define OTHER  "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d"

static const char file_of_three[] = "# who may ask\n\n" READER " read rita\n  " WRITER
                                    "\twrite  walter\n" ADMIN " admin anna\n \t# the end\n";

TestSuite(access, .timeout = 60);

/* --- the file --------------------------------------------------------------------------------- */

/* Loads a file that holds this. */
static int load(struct access *access, struct bytes text, struct token_file_fault *ret_fault)
{
    static char path[] = "/tmp/rollcall-tokens-XXXXXX";
    snprintf(path, sizeof(path), "/tmp/rollcall-tokens-XXXXXX");
    int fd = mkstemp(path);
    cr_assert(fd >= 0 && write(fd, text.at, text.len) == (ssize_t)text.len);
    close(fd);
    access->path = path;
    int error = access_load(access, ret_fault);
    unlink(path);
    return error;
}

static struct access access_of_three(void)
{
    struct access access;
    struct token_file_fault fault;
    access_init(&access, nullptr, false);
    cr_assert(eq(int, load(&access, bytes_of_text(file_of_three), &fault), 0), "%s", fault.what);
    cr_assert(eq(sz, access.count, 3));
    return access;
}

Test(access, file_that_is_no_good_is_refused_by_line_and_the_old_one_stays)
{
    const struct {
        const char *text;
        unsigned line;
        const char *what;
    } rows[] = {
        {OTHER " read a\n\n" OTHER " chief b\n", 3, "role"},
        {OTHER " read a\n" OTHER " read b\n", 2, "hash is also"},
        {OTHER " read a\n" READER " write a\n", 2, "name is also"},
        {OTHER " read a", 1, "cut off"},
        {OTHER " read a\n#", 2, "cut off"},
        {"\ufeff" OTHER " read a\r\n\r\n" READER " write a\n", 3, "name is also"},
        {"secret in the clear\n", 1, "digits"},
    };
    struct access access = access_of_three();
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct token_file_fault fault;
        cr_expect(eq(int, load(&access, bytes_of_text(rows[i].text), &fault), -EBADMSG));
        cr_expect(eq(uint, fault.line, rows[i].line), "row %zu", i);
        cr_expect(strstr(fault.what, rows[i].what) != nullptr, "row %zu: %s", i, fault.what);
        cr_expect(eq(sz, access.count, 3));
    }
    struct token_file_fault fault;
    access.path = "/nowhere/tokens";
    cr_expect(eq(int, access_load(&access, &fault), -ENOENT));
    cr_expect(strstr(fault.what, "No such file") != nullptr);
    access_done(&access);
}

Test(access, file_without_a_line_is_nobody)
{
    const char *const texts[] = {"", "# nobody\n"};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct access access = access_of_three();
        struct token_file_fault fault;
        cr_expect(eq(int, load(&access, bytes_of_text(texts[i]), &fault), 0));
        cr_expect(eq(sz, access.count, 0));
        access_done(&access);
    }
}

Test(access, file_has_room_for_so_many_tokens_and_no_more)
{
    static char text[TOKEN_FILE_TOKENS_MAX * 96 + 96];
    for (unsigned more = 0; more < 2; more++) {
        size_t len = 0;
        for (unsigned i = 0; i < TOKEN_FILE_TOKENS_MAX + more; i++)
            len += (size_t)snprintf(text + len, sizeof(text) - len, "%064x read n%u\n", i, i);
        struct access access;
        struct token_file_fault fault;
        access_init(&access, nullptr, false);
        cr_expect(eq(int, load(&access, bytes_of(text, len), &fault), more == 0 ? 0 : -EBADMSG));
        cr_expect(more == 0 || fault.line == TOKEN_FILE_TOKENS_MAX + 1);
        access_done(&access);
    }
    struct access access;
    struct token_file_fault fault;
    char *long_one = calloc(1, 1 << 20);
    memset(long_one, '\n', 1 << 20);
    access_init(&access, nullptr, false);
    cr_expect(eq(int, load(&access, bytes_of(long_one, 1 << 20), &fault), -EBADMSG));
    cr_expect(strstr(fault.what, "1 MiB") != nullptr, "%s", fault.what);
    free(long_one);
    access_done(&access);
}

/* --- a request -------------------------------------------------------------------------------- */

static struct request ask(const char *authorization)
{
    return (struct request){.authorization = bytes_of_text(authorization),
                            .address = bytes_of_text("192.0.2.1")};
}

static enum access_verdict judge(const struct access *access, enum token_role needed,
                                 const char *authorization)
{
    struct access_scope scope;
    struct request request = ask(authorization);
    return access_authorize(access, needed, &request, &scope);
}

/* Which path takes which role: access_table_test.c. */
Test(access, each_role_may_do_what_the_smaller_ones_may)
{
    static const char *const tokens[] = {"Bearer reader", "Bearer writer", "Bearer admin"};
    struct access access = access_of_three();
    for (enum token_role needed = TOKEN_NONE; needed <= TOKEN_ADMIN; needed++) {
        enum access_verdict bare = needed == TOKEN_NONE ? ACCESS_GRANTED : ACCESS_NO_TOKEN;
        cr_expect(eq(int, judge(&access, needed, ""), bare));
        for (enum token_role role = TOKEN_READ; role <= TOKEN_ADMIN; role++)
            cr_expect(eq(int, judge(&access, needed, tokens[role - 1]),
                         role >= needed ? ACCESS_GRANTED : ACCESS_TOO_SMALL),
                      "%s as %s", token_role_text(needed), token_role_text(role));
    }
    access_done(&access);
}

Test(access, credentials_are_read_as_they_are_written)
{
    static const struct {
        const char *authorization;
        enum access_verdict verdict;
    } rows[] = {
        {"Bearer reader", ACCESS_GRANTED},
        {"bEARER \t reader ", ACCESS_GRANTED},
        {"", ACCESS_NO_TOKEN},
        {"Basic cmVhZGVyOg==", ACCESS_NO_TOKEN},
        {"reader", ACCESS_NO_TOKEN},
        {"Bearerreader", ACCESS_NO_TOKEN},
        {"Bearer", ACCESS_UNKNOWN_TOKEN},
        {"Bearer ", ACCESS_UNKNOWN_TOKEN},
        {"Bearer Reader", ACCESS_UNKNOWN_TOKEN},
        {"Bearer reade", ACCESS_UNKNOWN_TOKEN},
        {"Bearer readers", ACCESS_UNKNOWN_TOKEN},
        {"Bearer reader writer", ACCESS_NO_TOKEN},
        {"Bearer reader, Bearer writer", ACCESS_NO_TOKEN},
        {"Bearer " READER, ACCESS_UNKNOWN_TOKEN}, /* what the file says opens nothing */
    };
    struct access access = access_of_three();
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        cr_expect(eq(int, judge(&access, TOKEN_READ, rows[i].authorization), rows[i].verdict), "%s",
                  rows[i].authorization);
    access_done(&access);
}

Test(access, scim_takes_a_token_in_further_forms_and_says_which_came)
{
    static const struct {
        const char *authorization;
        enum access_verdict verdict;
        const char *form;
    } rows[] = {
        {"reader", ACCESS_GRANTED, "bare"},
        {" \treader ", ACCESS_GRANTED, "bare"},
        {"rcd_1", ACCESS_REPLICATED, "bare"},
        {"Bearerreader", ACCESS_UNKNOWN_TOKEN, "bare"},
        {"Bearer Bearer reader", ACCESS_GRANTED, "doubled"},
        {"bearer \t BEARER  rcd_1 ", ACCESS_REPLICATED, "doubled"},
        {"Basic OnJlYWRlcg==", ACCESS_GRANTED, "password of"},       /* :reader */
        {"bASIC \t YTpyZWFkZXI ", ACCESS_GRANTED, "password of"},    /* a:reader */
        {"Basic /+86cmVhZGVy", ACCESS_GRANTED, "password of"},       /* two bytes, then :reader */
        {"Basic YTpyY2RfMQ==", ACCESS_REPLICATED, "password of"},    /* a:rcd_1 */
        {"Basic YTo6cmVhZGVy", ACCESS_UNKNOWN_TOKEN, "password of"}, /* a::reader */
        {"Basic cmVhZGVyOg==", ACCESS_NO_TOKEN, "base64"},           /* reader: */
        {"Basic cmVhZGVy", ACCESS_NO_TOKEN, "base64"},               /* reader */
        {"Basic /+86cmVhZGVyA", ACCESS_NO_TOKEN, "base64"},
        {"Basic OnJl YWRlcg==", ACCESS_NO_TOKEN, "base64"},
        {"Basic a:reader", ACCESS_NO_TOKEN, "base64"},
        {"Basic", ACCESS_NO_TOKEN, "base64"},
        {"Token reader", ACCESS_NO_TOKEN, "another scheme"},
        {"Bearer writer reader", ACCESS_NO_TOKEN, "more words"},
        {"Bearer Bearer reader writer", ACCESS_NO_TOKEN, "more words"},
        {"Bearer ", ACCESS_UNKNOWN_TOKEN, "nothing came"},
        {"", ACCESS_NO_TOKEN, "no `Authorization`"},
    };
    struct access access = access_of_three();
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct access_scope scope;
        struct request request = ask(rows[i].authorization);
        request.route.scim = true;
        cr_expect(eq(int, access_authorize(&access, TOKEN_READ, &request, &scope), rows[i].verdict),
                  "%s", rows[i].authorization);
        cr_expect(strstr(access_describe(&request), rows[i].form) != nullptr, "%s",
                  rows[i].authorization);
    }
    access_done(&access);
}

Test(access, scope_names_whoever_has_a_known_token_also_when_it_may_not)
{
    struct access access = access_of_three();
    struct access_scope scope;
    struct request request = ask("Bearer reader");
    cr_assert(eq(int, access_authorize(&access, TOKEN_WRITE, &request, &scope), ACCESS_TOO_SMALL));
    cr_expect(eq(str, scope.name, access.tokens[0].name));
    request = ask("Bearer nobody");
    cr_assert(
        eq(int, access_authorize(&access, TOKEN_READ, &request, &scope), ACCESS_UNKNOWN_TOKEN));
    cr_expect(eq(str, scope.name, ""));
    access_done(&access);
}

Test(access, scope_is_the_tokens_own_and_zeros_without_one)
{
    static const struct access_scope none;
    struct access access = access_of_three();
    struct access_scope scope;
    struct request request = ask("Bearer reader");
    cr_assert(eq(int, access_authorize(&access, TOKEN_READ, &request, &scope), ACCESS_GRANTED));
    char hex[33];
    for (size_t i = 0; i < sizeof(scope.at); i++)
        snprintf(hex + 2 * i, 3, "%02x", scope.at[i]);
    cr_expect(strncmp(hex, READER, 32) == 0, "%s", hex);
    request = ask("Bearer reader");
    cr_assert(eq(int, access_authorize(&access, TOKEN_NONE, &request, &scope), ACCESS_GRANTED));
    cr_expect(memcmp(&scope, &none, sizeof(scope)) == 0);
    access_done(&access);

    access_init(&access, nullptr, true);
    memset(&scope, 1, sizeof(scope));
    request = ask("Bearer reader");
    cr_assert(eq(int, access_authorize(&access, TOKEN_READ, &request, &scope), ACCESS_GRANTED));
    cr_expect(memcmp(&scope, &none, sizeof(scope)) == 0);
}

Test(access, without_tokens_is_for_a_trial_on_loopback_alone)
{
    static const struct {
        const char *address;
        enum access_verdict verdict;
    } rows[] = {
        {"127.0.0.1", ACCESS_GRANTED},
        {"127.8.9.1", ACCESS_GRANTED},
        {"::1", ACCESS_GRANTED},
        {"unix:", ACCESS_GRANTED},
        {"192.0.2.1", ACCESS_UNSET},
        {"0.0.0.0", ACCESS_UNSET},
        {"2001:db8::1", ACCESS_UNSET},
        {"::11", ACCESS_UNSET},
        {"12.7.0.0", ACCESS_UNSET},
        {"127:0:0:1::1", ACCESS_UNSET},
        {"1270::1", ACCESS_UNSET},
        {"::ffff:12.7.0.1", ACCESS_UNSET},
        {"::ffff:127.0.0.1", ACCESS_GRANTED},
        {"", ACCESS_UNSET},
    };
    struct access closed, trial = {.trial = true}, open;
    access_init(&closed, nullptr, false);
    access_init(&open, nullptr, true);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct access_scope scope;
        struct request request = ask("");
        request.address = bytes_of_text(rows[i].address);
        cr_expect(eq(int, access_authorize(&trial, TOKEN_WRITE, &request, &scope), rows[i].verdict),
                  "%s", rows[i].address);
        cr_expect(eq(int, access_authorize(&closed, TOKEN_WRITE, &request, &scope), ACCESS_CLOSED));
        cr_expect(eq(int, access_authorize(&open, TOKEN_WRITE, &request, &scope), ACCESS_GRANTED));
        cr_expect(eq(int, access_authorize(&closed, TOKEN_NONE, &request, &scope), ACCESS_GRANTED));
    }
}

/* --- the worker ------------------------------------------------------------------------------- */

static int status_of(const struct stage *stage, struct fcgi_ask ask)
{
    struct reply *reply = fcgi_ask(stage, &ask);
    int status = reply->status;
    free(reply);
    return status;
}

static void expect_denied(const struct stage *stage, struct fcgi_ask ask, int status,
                          const char *challenge, const char *detail)
{
    struct reply *reply = fcgi_ask(stage, &ask);
    cr_expect(eq(int, reply->status, status));
    cr_expect(eq(str, (char *)reply_header(reply, "WWW-Authenticate"), (char *)challenge));
    cr_expect(eq(str, (char *)reply_header(reply, "Content-Type"), "application/problem+json"));
    cr_expect(strstr(reply->body, detail) != nullptr, "%s", reply->body);
    free(reply);
}

#define BOB .method = "POST", .body = bytes_of_text("{\"name\":\"Bob\"}")

Test(access, worker_says_what_is_missing)
{
    struct stage *stage = stage_start((struct stage_options){.tokens = file_of_three});
    const char *unknown = "Bearer realm=\"rollcall\", error=\"invalid_token\"";
    expect_denied(stage, (struct fcgi_ask){BOB}, 401, "Bearer realm=\"rollcall\"",
                  "/problems/unauthorized");
    expect_denied(stage, (struct fcgi_ask){.uri = "/nowhere"}, 401, "Bearer realm=\"rollcall\"",
                  "/problems/unauthorized");
    expect_denied(stage, (struct fcgi_ask){.method = "BREW"}, 401, "Bearer realm=\"rollcall\"",
                  "/problems/unauthorized");
    expect_denied(stage, (struct fcgi_ask){.authorization = "Bearer x"}, 401, unknown,
                  "is unknown");
    expect_denied(stage, (struct fcgi_ask){BOB, .authorization = "Bearer reader"}, 403,
                  "Bearer realm=\"rollcall\", error=\"insufficient_scope\", scope=\"write\"",
                  "role write");
    expect_denied(stage, (struct fcgi_ask){.uri = "/cluster", .authorization = "Bearer writer"},
                  403, "Bearer realm=\"rollcall\", error=\"insufficient_scope\", scope=\"admin\"",
                  "role admin");
    cr_expect(eq(uint, fake_node_record(&stage->node).frames, 0)); /* nobody asked the node */
    cr_expect(eq(int, status_of(stage, (struct fcgi_ask){.uri = "/livez"}), 200));
    cr_expect(
        eq(int, status_of(stage, (struct fcgi_ask){BOB, .authorization = "Bearer writer"}), 201));
    cr_expect(
        eq(int,
           status_of(stage, (struct fcgi_ask){.uri = "/nowhere", .authorization = "bearer reader"}),
           404));
    cr_expect(eq(int,
                 status_of(stage, (struct fcgi_ask){.authorization = "Bearer reader",
                                                    .address = "192.0.2.1"}),
                 200));
    stage_stop(stage);
}

Test(access, worker_without_tokens_answers_at_loopback_and_says_elsewhere_what_to_set)
{
    struct stage *stage = stage_start((struct stage_options){0});
    cr_expect(eq(int, status_of(stage, (struct fcgi_ask){BOB}), 201));
    expect_denied(stage, (struct fcgi_ask){BOB, .address = "192.0.2.1"}, 403, "", "--open-access");
    expect_denied(stage, (struct fcgi_ask){BOB, .address = ""}, 403, "", "ROLLCALL_TOKENS");
    cr_expect(eq(uint, fake_node_record(&stage->node).created, 1));
    cr_expect(eq(int, stage_app_stop(stage), 0));
    stage_app_start(stage, (struct stage_options){.open_access = true});
    cr_expect(eq(int, status_of(stage, (struct fcgi_ask){BOB, .address = "192.0.2.1"}), 201));
    stage_stop(stage);
}

Test(access, worker_that_is_no_trial_says_how_to_get_a_token)
{
    struct stage *stage = stage_start((struct stage_options){.closed = true});
    const char *challenge = "Bearer realm=\"rollcall\"";
    expect_denied(stage, (struct fcgi_ask){BOB}, 401, challenge, "rollcallctl setup --token");
    expect_denied(stage, (struct fcgi_ask){.uri = "/tokens"}, 401, challenge, "with --trial");
    cr_expect(eq(int, status_of(stage, (struct fcgi_ask){.uri = "/livez"}), 200));
    cr_expect(eq(uint, fake_node_record(&stage->node).created, 0));
    stage_stop(stage);
}

Test(access, a_trial_serves_no_proxy_no_foreign_name_and_no_foreign_page)
{
    static const struct {
        char *parameters[3];
        enum access_verdict verdict;
    } rows[] = {
        {{"HTTP_X_FORWARDED_FOR=192.0.2.1"}, ACCESS_FORWARDED},
        {{"HTTP_FORWARDED=for=192.0.2.1"}, ACCESS_FORWARDED},
        {{"HTTP_X_REAL_IP=192.0.2.1"}, ACCESS_FORWARDED},
        {{"HTTP_VIA=1.1 proxy"}, ACCESS_FORWARDED},
        {{"HTTP_HOST=LOCALHOST.:99"}, ACCESS_GRANTED},
        {{"HTTP_HOST=192.0.2.7:80"}, ACCESS_GRANTED},
        {{"HTTP_HOST=[::1]:8080"}, ACCESS_GRANTED},
        {{"HTTP_HOST=B.test:8080"}, ACCESS_GRANTED},
        {{"HTTP_HOST=a.test.example"}, ACCESS_FOREIGN_HOST},
        {{"HTTP_HOST=test"}, ACCESS_FOREIGN_HOST},
        {{"HTTP_HOST=localhost.example"}, ACCESS_FOREIGN_HOST},
        {{"HTTP_HOST=127.0.0.1.example"}, ACCESS_FOREIGN_HOST},
        {{"HTTP_HOST=:80"}, ACCESS_FOREIGN_HOST},
        {{"HTTP_SEC_FETCH_SITE=same-origin", "HTTP_ORIGIN=null"}, ACCESS_GRANTED},
        {{"HTTP_SEC_FETCH_SITE=same-site"}, ACCESS_CROSS_ORIGIN},
        {{"HTTP_SEC_FETCH_SITE=cross-site"}, ACCESS_CROSS_ORIGIN},
        {{"HTTP_HOST=localhost:80", "HTTP_ORIGIN=null"}, ACCESS_CROSS_ORIGIN},
        {{"HTTP_HOST=localhost:81", "HTTP_ORIGIN=http://localhost:81"}, ACCESS_GRANTED},
        {{"HTTP_HOST=localhost:81", "HTTP_ORIGIN=http://localhost:810"}, ACCESS_CROSS_ORIGIN},
        {{"HTTP_HOST=localhost", "HTTP_ORIGIN=http://localhost.example"}, ACCESS_CROSS_ORIGIN},
        {{"HTTP_HOST=[::1]", "SERVER_PORT=81", "HTTP_ORIGIN=http://[::1]:81"}, ACCESS_GRANTED},
        {{"HTTP_HOST=a.test", "SERVER_PORT=80", "HTTP_ORIGIN=http://a.test"}, ACCESS_GRANTED},
        {{"HTTP_HOST=a.test", "SERVER_PORT=81", "HTTP_ORIGIN=http://a.test"}, ACCESS_CROSS_ORIGIN},
        {{"HTTP_HOST=localhost", "SERVER_ORIGIN=http://a.test", "HTTP_ORIGIN=http://a.test"},
         ACCESS_GRANTED},
        {{"HTTP_ORIGIN=http://localhost"}, ACCESS_CROSS_ORIGIN},
    };
    const struct access trial = {.trial = true, .names = " a.test\tb.test "};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char *const *more = rows[i].parameters;
        char *environment[] = {"REQUEST_METHOD=POST",
                               "REQUEST_URI=/users",
                               "SERVER_ADDR=::1",
                               more[0],
                               more[1],
                               more[2],
                               nullptr};
        struct request request;
        struct access_scope scope;
        enum access_verdict verdict = rows[i].verdict;
        cr_assert_null(request_read(environment, bytes_of_text(""), false, &request));
        cr_expect_eq(access_authorize(&trial, TOKEN_WRITE, &request, &scope), verdict, "%zu", i);
        request.method = METHOD_GET;
        cr_expect_eq(access_authorize(&trial, TOKEN_READ, &request, &scope),
                     verdict == ACCESS_CROSS_ORIGIN ? ACCESS_GRANTED : verdict, "%zu", i);
    }
}

static bool has_status(const struct stage *stage, const char *authorization, int status)
{
    return status_of(stage, (struct fcgi_ask){.authorization = authorization}) == status;
}

/* Whichever worker answers: each connection may have another. */
static bool all_have_status(const struct stage *stage, const char *authorization, int status)
{
    for (int i = 0; i < 16; i++)
        if (!has_status(stage, authorization, status))
            return false;
    return true;
}

Test(access, sighup_has_all_workers_read_the_tokens_again)
{
    struct stage *stage =
        stage_start((struct stage_options){.tokens = file_of_three, .workers = 2});
    cr_assert(stage_said(stage, " event=tokens-loaded file=") && stage_said(stage, " count=3"));
    for (int round = 0; round < 3; round++) {
        stage_write_tokens(stage, ADMIN " admin anna\n");
        cr_assert(eq(int, kill(stage->app, SIGHUP), 0));
        WAIT_UNTIL(all_have_status(stage, "Bearer reader", 401), 5000);
        stage_write_tokens(stage, file_of_three);
        cr_assert(eq(int, kill(stage->app, SIGHUP), 0));
        WAIT_UNTIL(all_have_status(stage, "Bearer reader", 200), 5000);
    }
    stage_write_tokens(stage, "");
    cr_assert(eq(int, kill(stage->app, SIGHUP), 0));
    WAIT_UNTIL(all_have_status(stage, "Bearer reader", 401), 5000);
    cr_expect(stage_said(stage, " count=1") && stage_said(stage, " count=0"));
    pid_t pids[2];
    cr_expect(eq(uint, stage_pids(stage, pids, 2), 2));
    cr_expect(not(stage_said(stage, "event=worker-died")));
    stage_stop(stage);
}

Test(access, bad_new_file_is_refused_and_a_worker_that_starts_then_has_the_old_one)
{
    struct stage *stage =
        stage_start((struct stage_options){.tokens = file_of_three, .workers = 2});
    stage_write_tokens(stage, ADMIN " admin anna\n" READER " reed rita\n");
    kill(stage->app, SIGHUP);
    WAIT_UNTIL(stage_said(stage, "event=tokens-refused"), 5000);
    cr_expect(stage_said(stage, "line=2 text=\"a role is wanted"));
    cr_expect(all_have_status(stage, "Bearer reader", 200));
    pid_t pids[2];
    cr_assert(eq(uint, stage_pids(stage, pids, 2), 2));
    kill(pids[0], SIGKILL);
    kill(pids[1], SIGKILL);
    WAIT_UNTIL(all_have_status(stage, "Bearer reader", 200), 5000);
    stage_stop(stage);
}

static bool says_refused(const struct stage *stage, const char *value)
{
    struct reply *reply =
        fcgi_ask(stage, &(struct fcgi_ask){.uri = "/metrics", .authorization = "Bearer admin"});
    bool said = strstr(reply->body, value) != nullptr;
    free(reply);
    return said;
}

/* Whether a parent has told it or not. */
Test(access, bad_new_file_is_counted_by_a_worker_that_reads_it)
{
    struct stage *stage = stage_start((struct stage_options){.tokens = file_of_three});
    cr_assert(says_refused(stage, "\nrollcall_tokens_refused 0\n"));
    stage_write_tokens(stage, "nonsense\n");
    kill(stage->app, SIGHUP);
    WAIT_UNTIL(says_refused(stage, "\nrollcall_tokens_refused 1\n"), 5000);
    stage_write_tokens(stage, file_of_three);
    kill(stage->app, SIGHUP);
    WAIT_UNTIL(says_refused(stage, "\nrollcall_tokens_refused 0\n"), 5000);
    stage_stop(stage);
}

Test(access, sighup_without_tokens_ends_nobody)
{
    for (unsigned workers = 0; workers < 3; workers += 2) {
        struct stage *stage = stage_start((struct stage_options){.workers = workers});
        kill(stage->app, SIGHUP);
        ms_sleep(50);
        cr_expect(eq(int, status_of(stage, (struct fcgi_ask){BOB}), 201));
        cr_expect(not(stage_said(stage, "event=worker-died")));
        stage_stop(stage);
    }
}
