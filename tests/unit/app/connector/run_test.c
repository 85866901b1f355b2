/* Runs against a scripted HTTP server on loopback. */
#include "app/connector/run.h"

#include "tests/unit/raft/directory/scim/programs.h"

#include <arpa/inet.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <criterion/redirect.h>

TestSuite(connector_run, .timeout = 120);

#define SETTINGS   "200 {'leavers_lose_groups':false}"
#define BEGUN      "201 {'run':7}", SETTINGS, "200 []"
#define EMPTY      "200 {'Resources':[]}"
#define SERVE(...) serve((const char *const[]){__VA_ARGS__, nullptr})

static const char *const *answers; /* "STATUS BODY", or "" to close the connection */
static char requests[16][4096], url[64];
static unsigned served, connections;
static int listener;
static pthread_t thread;
static struct scim_target target = {.url = url, .token = "secret"};

static bool receive(int peer, char *request)
{
    for (size_t len = 0; !strstr(request, "\r\n\r\n"); len++)
        if (read(peer, request + len, 1) != 1)
            return false;
    const char *length = strstr(request, "Content-Length:");
    return !length ||
           recv(peer, strchr(request, 0), strtoul(length + 15, nullptr, 10), MSG_WAITALL) > 0;
}

static void *answer_all([[maybe_unused]] void *context)
{
    for (int peer; (peer = accept(listener, nullptr, nullptr)) >= 0; close(peer)) {
        connections++;
        while (served < ARRAY_LEN(requests) && receive(peer, requests[served])) {
            const char *answer = *answers ? *answers++ : "500 ";
            served++;
            if (!answer[0])
                break;
            struct bytes body = quoted(answer + 4);
            dprintf(peer, "HTTP/1.1 %.3s X\r\nLocation: /moved\r\nContent-Length: %zu\r\n\r\n%.*s",
                    answer, body.len, (int)body.len, body.at);
        }
    }
    return nullptr;
}

static void serve(const char *const *script)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof address;
    answers = script;
    listener = socket(AF_INET, SOCK_STREAM, 0);
    must(bind(listener, (struct sockaddr *)&address, len) == 0 && listen(listener, 4) == 0);
    must(getsockname(listener, (struct sockaddr *)&address, &len) == 0);
    snprintf(url, sizeof url, "http://127.0.0.1:%u/d/scim/v2/", ntohs(address.sin_port));
    must(pthread_create(&thread, nullptr, answer_all, nullptr) == 0);
}

static void stop(void)
{
    http_close(&target.http);
    shutdown(listener, SHUT_RDWR);
    pthread_join(thread, nullptr);
    must(*answers == nullptr);
}

static int read_two([[maybe_unused]] void *context, struct records *records,
                    [[maybe_unused]] struct error_text *error)
{
    const char *names[] = {"ann", "b\033[2J\n\xc2\x9bé"};
    for (size_t i = 0; i < 2; i++)
        records_add(records, &(struct record_input){.key = bytes_of(names[i], 1),
                                                    .field = {bytes_of_text(names[i])}});
    return 0;
}

static enum run_status run(bool dry_run)
{
    enum run_status status = run_once(&target, &(struct source_reader){"ldap", .read = read_two},
                                      &(struct run_options){.dry_run = dry_run, .quiet = true});
    stop();
    return status;
}

Test(connector_run, a_write_is_repeated_under_one_key)
{
    SERVE(BEGUN, EMPTY, EMPTY, EMPTY, "429 ", "503 ", "504 ", "", "201 {'id':'1'}",
          "201 {'id':'2'}", "204 ");
    must(run(false) == RUN_OK && connections == 2 && strstr(requests[6], "Rollcall-Run: 7\r"));
    for (unsigned i = 7; i < 11; i++)
        cr_assert_str_eq(requests[i], requests[6]);
    const char *key = strstr(requests[6], "Idempotency-Key:");
    must(key && !memmem(requests[11], sizeof requests[11], key, strcspn(key, "\r")));
}

Test(connector_run, a_refused_person_is_named_and_stops_nobody)
{
    SERVE(BEGUN, EMPTY, EMPTY, EMPTY, "409 {'detail':'taken'}", "201 {'id':'2'}", "204 ");
    must(run(false) == RUN_REFUSED && strstr(requests[8], "PUT /d/source/runs/7 "));
    must(strstr(requests[8], "Refused user \\\"ann\\\": taken."));
}

Test(connector_run, a_run_that_breaks_off_reports_no_counts_so_that_a_hold_stays)
{
    SERVE(BEGUN, EMPTY, EMPTY, EMPTY, "409 ", "500 ", "204 ");
    must(run(false) == RUN_FAILED && strstr(requests[8], "\"users\":0,\"groups\":0,\"refused\":0"));
}

Test(connector_run, a_superseded_run_ends_at_once)
{
    SERVE(BEGUN, EMPTY, EMPTY, EMPTY, "412 ");
    must(run(false) == RUN_FAILED && served == 7);
}

Test(connector_run, a_page_that_repeats_fails_the_run)
{
    const char *page = "200 {'Resources':[{'id':'1','userName':'x'}],'nextCursor':'a+b'}";
    SERVE(BEGUN, page, page, "204 ");
    must(run(false) == RUN_FAILED && strstr(requests[4], "&cursor=a%2Bb "));
    must(strstr(requests[5], "cannot be understood"));
}

Test(connector_run, a_dry_run_only_reads_and_prints_names_as_text, .init = cr_redirect_stdout)
{
    SERVE(SETTINGS, "200 []", EMPTY, EMPTY, EMPTY);
    must(run(true) == RUN_OK && served == 5);
    cr_assert_stdout_eq_str("create user \"ann\"\ncreate user \"b?[2J???é\"\n");
}

#define ENTERPRISE "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
#define MANAGER    "{'name':'MANAGER','path':'" ENTERPRISE ":manager'}"

/* Runs against a directory that equals the source, except that Ann has a manager and a number. */
static void run_with_attributes(const char *answer, bool writes)
{
    const char *users = "200 {'Resources':[{'id':'1','externalId':'a','userName':'ann','" ENTERPRISE
                        "':{'employeeNumber':'7','manager':{'value':'b'}}},"
                        "{'id':'2','externalId':'b','userName':'b\\u001b[2J\\n\\u009bé'}]}";
    served = 0;
    memset(requests, 0, sizeof requests);
    SERVE("201 {'run':7}", SETTINGS, answer, users, EMPTY, EMPTY, "204 ", "204 ",
          writes ? "204 " : nullptr);
    must(run(false) == RUN_OK && strstr(requests[2], "GET /d/attributes "));
    must(bytes_begin(bytes_of_text(requests[6]), writes ? "PATCH " : "GET "));
    close(listener);
}

Test(connector_run, a_declaration_is_recognised_by_its_path)
{
    run_with_attributes("200 [7,{'name':'employeeNumber','path':'title'}," MANAGER "]", true);
    must(strstr(requests[6], ":manager.value") && !strstr(requests[6], "employeeNumber"));
    run_with_attributes("200 [{'path':'" ENTERPRISE ":employeeNumber'}]", true);
    must(strstr(requests[6], ":employeeNumber") && !strstr(requests[6], "manager"));
}

Test(connector_run, a_failed_request_for_the_declaration_erases_nothing)
{
    const char *failures[] = {"404 {}",     "403 ",   "307 ",
                              "200 <html>", "200 {}", "500 [" MANAGER "]"};
    for (size_t i = 0; i < ARRAY_LEN(failures); i++)
        run_with_attributes(failures[i], false);
}

Test(connector_run, a_redirect_is_not_followed)
{
    SERVE("307 ");
    must(run(false) == RUN_FAILED && served == 1);
}

Test(connector_run, answers_are_bounded_and_loopback_bypasses_a_proxy)
{
    SERVE("200 1234", "200 12345");
    setenv("http_proxy", url, 1);
    unsetenv("no_proxy");
    unsetenv("NO_PROXY");
    struct http_call call = {"GET", url, .answer_bytes_max = 4};
    struct http_answer answer;
    struct error_text error;
    must(http_send(&target.http, &call, &answer, &error) == 0);
    must(http_send(&target.http, &call, &answer, &error) == -EFBIG);
    stop();
    must(strstr(requests[0], "GET /d/"));
}

Test(connector_run, plain_http_is_only_for_loopback_or_a_socket)
{
    const char *good[] = {"https://x.example", "http://127.0.0.2:1", "http://[::1]",
                          "http://localhost"};
    const char *bad[] = {
        "http://x.example", "http://127.0.0.1.example", "http://localhost@x.example",
        "http://192.0.2.1", "ftp://localhost",          "x.example"};
    for (size_t i = 0; i < ARRAY_LEN(good); i++)
        cr_expect(http_url_fault(good[i], false) == nullptr, "%s", good[i]);
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        cr_expect(http_url_fault(bad[i], false) != nullptr, "%s", bad[i]);
    must(http_url_fault("http://x.example", true) == nullptr);
}
