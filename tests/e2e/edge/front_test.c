/*
 * What a front makes of nodes that cannot do what they are asked: the one of deploy/local, which
 * asks their workers, and one on a host of its own, which asks their nginx.
 */
#include "tests/e2e/http.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODES  3
#define FRONTS 2

/* docs/operate/install.md, "Retry writes at another host"; its host is 127.0.0.9. */
static const char other_host[] =
    "F=$D/far; mkdir -p $F/log $F/tmp; cd \"$ROOT/deploy/nginx\" && "
    "cp {listen,errors,problems,log,guard,watchers,headers,console}.conf $F && "
    "cp front.conf $F/nginx.conf && cd $F && "
    "sed -i \"s|/usr/local/share/rollcall|$ROOT|\" console.conf && "
    "sed -i \"s|/var/lib/rollcall|$F|; s|127.0.0.1:8080|127.0.0.1:$((P + 50))|; "
    "s|10.0.0.1:8080|127.0.0.1:$((P + 1))|; s|10.0.0.2:8080|127.0.0.1:$((P + 2))|; "
    "s|10.0.0.3:8080|127.0.0.1:$((P + 3))|; s|^ *proxy_http_version|proxy_bind 127.0.0.9; &|\" "
    "nginx.conf listen.conf; u=; [ $(id -u) != 0 ] || u='user root;'; "
    "nginx -p $F -c $F/nginx.conf -e $F/log/nginx.log -g \"$u\"";

/* Three nodes, and the ports of both fronts. */
static struct stack start(int ret_ports[FRONTS])
{
    struct stack stack;

    setenv("ROLLCALL_FRONTS", "127.0.0.9", 1);
    stack = stack_start_nodes(NODES);
    operator_does(&stack, 0, nullptr, other_host);
    ret_ports[0] = stack.port;
    ret_ports[1] = stack.port + 50;
    return stack;
}

static void stop(struct stack *stack)
{
    operator_does(
        stack, 0, nullptr,
        "kill -QUIT $(cat $D/far/nginx.pid); while [ -e $D/far/nginx.pid ]; do sleep 0.05; "
        "done");
    stack_stop(stack);
}

static pid_t raft_of(const struct stack *stack, int node)
{
    char file[32];

    snprintf(file, sizeof file, "../node-%d/raft.pid", node);
    return stack_pid(stack, file);
}

static struct answer ask(int port, const char *method, const char *path)
{
    return http_send(
        port, &(struct request){.method = method,
                                .path = path,
                                .headers = {"Content-Type: application/json"},
                                .body = bytes_of_text(*method == 'P' ? "{\"name\":\"A\"}" : "")});
}

static void expect_unavailable(int port, const char *method, const char *path)
{
    struct answer answer = ask(port, method, path);

    cr_expect_eq(answer.status, 503, "%d: %s %s: %ld %s", port, method, path, answer.status,
                 answer.body);
    cr_expect_str_eq(answer_header(&answer, "Retry-After"), "1", "%s %s", method, path);
    answer_done(&answer);
}

static void expect_scim_error(int port, const char *method, long status)
{
    struct request request = {
        .method = method,
        .path = "/directories/acme/scim/v2/Users",
        .headers = {"Authorization: Bearer rcd_1", "Accept: application/json"}};
    struct answer answer = http_send(port, &request);

    cr_expect(answer.status == status && strstr(answer.body, ":2.0:Error\"]") != nullptr,
              "%d: %s: %ld %s", port, method, answer.status, answer.body);
    cr_expect_str_eq(answer_header(&answer, "Content-Type"), "application/json");
    answer_done(&answer);
}

static void expect_large_unavailable(int port)
{
    struct answer answer = http_raw(
        port,
        bytes_of_text("PUT /scim/v2/Groups/g1 HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                      "Authorization: Bearer rcd_1\r\nContent-Length: 1000000\r\n\r\n"));

    cr_expect_eq(answer.status, 503, "%d: %ld %s", port, answer.status, answer.body);
    answer_done(&answer);
}

/* Expects a stream that contains `text`, for an EventSource. */
static void expect_stream(const struct stack *stack, int port, const char *text)
{
    char command[256];

    snprintf(command, sizeof command,
             "sed '/^\\(id\\|retry\\):/q' <(curl -siNm 30 -H 'Accept: text/event-stream' "
             "-H 'Cache-Control: no-cache' localhost:%d/changes?since=now); kill $! 2>&-; :",
             port);
    const char *said = operator_does(stack, 0, text, command);
    cr_expect_not_null(strstr(said, "HTTP/1.1 200 OK\r\n"), "%s", said);
    cr_expect_not_null(strstr(said, "Content-Type: text/event-stream\r\n"), "%s", said);
}

/* Workers hold what they are asked while a node starts again, for some seconds; from then on they
 * refuse at once. Which of the two answers, nobody knows. */
static void wait_until_refused(const struct stack *stack, int node)
{
    for (int i = 0; i < 8; i++) {
        struct answer answer = http_get(stack->port + node, "/users");

        cr_expect_eq(answer.status, 503, "node %d: %ld %s", node, answer.status, answer.body);
        answer_done(&answer);
    }
}

/* Every node's workers say so, and not one write was executed: neither was it perhaps. */
Test(front, passes_on_that_no_node_has_executed_it, .timeout = 120)
{
    static const char *const asked[][2] = {
        {"POST", "/users"}, {"GET", "/users/1"},        {"DELETE", "/users/1"},
        {"GET", "/users"},  {"GET", "/readyz?verbose"}, {"PUT", "/users/1"},
    };
    int ports[FRONTS];
    struct stack stack = start(ports);

    for (int node = 1; node <= NODES; node++)
        stack_kill(raft_of(&stack, node));
    for (int node = 1; node <= NODES; node++)
        wait_until_refused(&stack, node);
    for (int round = 0; round < 2 * FRONTS; round++)
        for (size_t i = 0; i < ARRAY_LEN(asked); i++)
            expect_unavailable(ports[round % FRONTS], asked[i][0], asked[i][1]);
    for (int front = 0; front < FRONTS; front++) {
        expect_unavailable(ports[front], "GET", "/changes");
        expect_scim_error(ports[front], "GET", 503);
        expect_large_unavailable(ports[front]);
        expect_scim_error(ports[front], "TRACE", 405); /* The front answers by itself. */
        expect_stream(&stack, ports[front], "retry: 1000");
    }
    stop(&stack);
}

/* One of three cannot: the others are asked, whatever it is. */
Test(front, asks_another_node_when_one_says_that_it_cannot, .timeout = 120, .description = "slow")
{
    int ports[FRONTS];
    struct stack stack = start(ports);

    stack_kill(raft_of(&stack, 2));
    wait_until_refused(&stack, 2);
    for (int i = 0; i < 60; i++) {
        const char *method = i % 2 != 0 ? "GET" : "POST";
        struct answer answer = ask(ports[i / 30], method, "/users");

        cr_expect_eq(answer.status, *method == 'P' ? 201 : 200, "%s: %ld %s", method, answer.status,
                     answer.body);
        answer_done(&answer);
    }
    for (int i = 0; i < NODES * FRONTS; i++)
        expect_stream(&stack, ports[i / NODES], "X-Accel-Buffering: no");
    /* A large body is sent only with a token, and a node that is down fails neither case. */
    operator_does(&stack, 0, "401 0,201 2000019,401 0,201 2000019,401 0,201 2000019,",
                  "F=localhost:$((P + 50)); J='Content-Type: application/json'; "
                  "T=$(curl -sH \"$J\" $F/tokens -d '{\"name\":\"a\",\"role\":\"write\"}' | "
                  "grep -o 'rcd_[0-9a-f]*'); for i in 1 2 3; do "
                  "printf '{\"displayName\":\"%d\"}%2000000s' $i >$D/body; for t in rcd_1 $T; do "
                  "curl -so /dev/null -w '%{http_code} %{size_upload},' --expect100-timeout 60 "
                  "-H \"$J\" -H \"Authorization: Bearer $t\" --data-binary @$D/body "
                  "$F/scim/v2/Groups; done; done; printf '{\"userName\":\"a\"}%200000s' | "
                  "curl -sfo /dev/null -H \"$J\" -H \"Authorization: $T\" -T - -X POST "
                  "$F/scim/v2/users");
    stop(&stack);
}

static void *posts(void *port)
{
    struct answer answer = ask(*(const int *)port, "POST", "/users");
    long status = answer.status;

    answer_done(&answer);
    return (void *)status;
}

/* All workers of a node die with requests in hand: perhaps they were executed, and another node
 * knows. */
Test(front, asks_another_node_when_one_does_not_know_what_became_of_a_write, .timeout = 120)
{
    int ports[FRONTS];
    struct stack stack = start(ports);
    pthread_t threads[6 * FRONTS];
    void *status;

    operator_does(&stack, 0, nullptr, "kill -STOP $(cat $N/app.pid)");
    for (size_t i = 0; i < ARRAY_LEN(threads); i++)
        cr_assert_eq(pthread_create(&threads[i], nullptr, posts, &ports[i % FRONTS]), 0);
    sleep_ms(300); /* one in three is at node 1, and not yet given up by the front */
    operator_does(&stack, 0, nullptr, "kill -KILL $(cat $N/app-master.pid) $(cat $N/app.pid)");
    for (size_t i = 0; i < ARRAY_LEN(threads); i++) {
        pthread_join(threads[i], &status);
        cr_expect_eq((long)status, 201, "front %zu: %ld", i % FRONTS, (long)status);
    }
    stop(&stack);
}

Test(front, passes_on_the_origin_and_the_proxy_headers_of_its_client, .timeout = 120,
     .description = "slow")
{
    int ports[FRONTS];
    struct stack stack = start(ports);

    operator_does(&stack, 0, nullptr,
                  "for u in localhost:$P/directories localhost:$((P + 50))/directories; do "
                  "curl -s -H 'Rollcall-Front-Origin: http://other' $u | "
                  "grep \"http://${u%/*}/scim/v2\" && "
                  "curl -s -H 'X-Forwarded-Proto: https' $u | grep :401, || exit; done");
    stop(&stack);
}

Test(front, and_a_node_give_https_urls_to_a_proxy_that_ends_tls, .timeout = 120,
     .description = "slow")
{
    int ports[FRONTS];
    struct stack stack = start(ports);

    operator_does(&stack, 0, nullptr,
                  "token=$(curl -fs --retry 20 localhost:$P/tokens "
                  "--json '{\"name\":\"proxied\",\"role\":\"admin\"}' | jq -r .token); "
                  "gives() { curl -s --retry 20 -H \"X-Forwarded-Proto: $1\" "
                  "--oauth2-bearer $token $host/directories | grep -o \"$2://$host/scim/v2\"; }; "
                  "for host in localhost:{$P,$((P + 1)),$((P + 50))}; do "
                  "gives https https && gives 'HTTPS, http' https && "
                  "gives 'http, https' http && gives httpsx http || exit; done");
    stop(&stack);
}

Test(front, passes_on_the_503_of_the_doctor_and_asks_no_other_node, .timeout = 120,
     .description = "slow")
{
    int ports[FRONTS];
    struct stack stack = start(ports);

    for (int node = 1; node <= NODES; node++)
        stack_kill(raft_of(&stack, node));
    operator_does(&stack, 0, nullptr,
                  "curl -s localhost:{$P,$((P + 50))}/doctor; "
                  "for log in $D/{,far/}log/access.log; do "
                  "until grep /doctor $log; do sleep 0.1; done; "
                  "grep -q '/doctor.*\"upstream_status\":\"503\"' $log || exit; done");
    stop(&stack);
}

/* Reading leaves nothing behind that could be unknown. */
Test(front, says_of_a_read_that_it_was_not_executed_however_long_it_waited, .timeout = 120,
     .description = "slow")
{
    int ports[FRONTS];
    struct stack stack = start(ports);

    for (int i = 0; i < FRONTS; i++) {
        expect_unavailable(ports[i], "GET", "/users?min_index=100000");
        expect_unavailable(ports[i], "HEAD", "/users/1?min_index=100000");
    }
    stack_kill(raft_of(&stack, 2));
    stack_kill(raft_of(&stack, 3));
    for (int i = 0; i < FRONTS; i++) {
        struct answer answer;

        expect_unavailable(ports[i], "GET", "/users/1");
        answer = ask(ports[i], "POST", "/users");
        cr_expect(answer.status == 503 || answer.status == 504, "%ld", answer.status);
        answer_done(&answer);
    }
    stop(&stack);
}

static void expect_told(int port, const char *method, long status, const char *type)
{
    struct answer answer = http_send(
        port, &(struct request){.method = method,
                                .path = "/users",
                                .headers = {"Content-Type: application/json"},
                                .body = bytes_of_text(*method == 'P' ? "{\"name\":\"A\"}" : "")});

    cr_expect_eq(answer.status, status, "%s: %ld %s", method, answer.status, answer.body);
    cr_expect_not_null(strstr(answer.body, type), "%s: %s", method, answer.body);
    answer_done(&answer);
}

/* Workers that hang: nginx gives up, and knows of a write only that it sent it. */
Test(front, and_a_node_tell_a_write_that_was_sent_from_a_read, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();
    pid_t workers[2];

    cr_assert_eq(stack_workers(&stack, workers), 2);
    for (int i = 0; i < 2; i++)
        kill(workers[i], SIGSTOP);
    expect_told(stack.port, "POST", 504, "/problems/outcome-unknown");
    expect_told(stack.port + 1, "POST", 504, "/problems/outcome-unknown");
    expect_told(stack.port + 1, "GET", 503, "/problems/unavailable");
    for (int i = 0; i < 2; i++)
        kill(workers[i], SIGCONT);
    stack_stop(&stack);
}

/* --- crowds: overload.py ---------------------------------------------------------------------- */

#define OVERLOAD "\"$ROOT\"/tests/e2e/edge/overload.py "

/* Runs a test at a node and at both fronts, which limit 127.0.0.2 like another host. */
static void run_everywhere(const char *test)
{
    int ports[FRONTS];
    struct stack stack = start(ports);
    char command[128];

    operator_does(&stack, 0, nullptr,
                  "sed -i 's|127.0.0.0/8|127.0.0.1|' {$D,$N,$D/far}/guard.conf");
    operator_reloads_nginx(&stack, "$D");
    operator_reloads_nginx(&stack, "$N");
    operator_reloads_nginx(&stack, "$D/far");
    snprintf(command, sizeof command, OVERLOAD "%s $((P + 1)) %d %d", test, ports[0], ports[1]);
    operator_does(&stack, 0, nullptr, command);
    stop(&stack);
}

Test(front, and_a_node_refuse_a_crowd_with_429_under_scim_and_with_503_elsewhere, .timeout = 120,
     .description = "slow")
{
    run_everywhere("refusals");
}

Test(front, and_a_node_let_a_burst_of_1000_scim_writes_from_one_address_wait, .timeout = 120,
     .description = "slow")
{
    run_everywhere("burst");
}

/* A busy machine causes no election within two seconds. */
Test(front, and_a_node_refuse_paced_writes_with_429_and_execute_none_of_them, .timeout = 300,
     .description = "slow")
{
    setenv("ROLLCALL_ELECTION_MS", "2000", 1);
    run_everywhere("paced");
}

Test(front, and_a_node_wait_longer_than_what_they_ask, .timeout = 120, .description = "slow")
{
    int ports[FRONTS];
    struct stack stack = start(ports);

    operator_does(&stack, 0, nullptr, "\"$ROOT\"/tests/e2e/edge/timeouts.py");
    stop(&stack);
}

Test(front, and_a_node_count_large_bodies_by_token_however_it_is_spelt, .timeout = 120,
     .description = "slow")
{
    run_everywhere("spellings");
}

Test(front, and_a_node_answer_since_now_while_connections_are_closed, .timeout = 120,
     .description = "slow")
{
    run_everywhere("since_now");
}

Test(front, keeps_the_429_of_a_second_try_unless_the_first_may_have_been_executed, .timeout = 120,
     .description = "slow")
{
    int ports[FRONTS];
    struct stack stack = start(ports);

    operator_does(&stack, 0, nullptr,
                  "sed -i \"s/:$((P + 1)) /:$((P + 52)) /; s/:\\($((P + 2))\\|$((P + 3))\\) /:$((P "
                  "+ 51)) /\" "
                  "$D/far/nginx.conf");
    operator_reloads_nginx(&stack, "$D/far");
    operator_does(&stack, 0, nullptr, OVERLOAD "second_tries $((P + 50))");
    stop(&stack);
}

Test(front, lets_no_client_choose_its_address_at_a_node, .timeout = 120)
{
    int ports[FRONTS];

    setenv("ROLLCALL_PROXIES", "127.0.0.8/29", 1); /* It covers the front and the client. */
    struct stack stack = start(ports);
    operator_does(&stack, 0, "\"client\":\"127.0.0.10\"",
                  "curl -s --interface 127.0.0.10 -H 'X-Forwarded-For: 192.0.2.1' -d name=A "
                  "127.0.0.1:$((P + 50))/users && "
                  "until grep -h POST $D/node-*/log/access.log; do sleep 0.1; done");
    stop(&stack);
}
