/*
 * The change feed as its clients see it: pages, waits and streams, at any node, through crashes,
 * restarts and a restore. tests/e2e/api/follow is a client that keeps a copy.
 */
#include "tests/e2e/http.h"
#include "tests/e2e/load.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* In shell: a page of node $1's feed; where the last one that was asked for goes on. */
#define FEED                                                                             \
    "feed() { curl -s \"localhost:$((P + $1))/changes?$2\"; }; "                         \
    "next() { sed 's/.*\"next\":\"\\([^\"]*\\)\".*/\\1/'; }; "                           \
    "add() { curl -sf localhost:$P/users -H 'Content-Type: application/json' -d \"$1\" " \
    ">/dev/null; }; "

Test(feed, tells_at_any_node_what_changed_since, .timeout = 120)
{
    struct stack stack = stack_start_nodes(3);
    operator_enrols(stack.port, 1, 5);
    operator_does(&stack, 0, "\"changes\":[],\"next\":",
                  FEED "feed 1 | next >$D/cursor; feed 2 since=$(cat $D/cursor)");
    operator_does(&stack, 0, "\"id\":2,\"deleted\":true}],",
                  FEED "curl -sX DELETE localhost:$P/users/2; feed 3 since=$(cat $D/cursor)");
    /* Who begins now hears nothing of who is gone, and goes on from any page at any node. */
    operator_does(&stack, 0, "1 3 4 5 6",
                  FEED "add '{\"name\":\"Zoe\"}'; C=$(feed 1 limit=2 | tee $D/1 | next); "
                       "C=$(feed 2 \"limit=2&since=$C\" | tee $D/2 | next); "
                       "feed 3 since=$C >$D/3; cat $D/1 $D/2 $D/3 | jq .changes[].id | "
                       "paste -sd' '");
    /* A wait ends with the change. */
    operator_does(&stack, 0, "\"name\":\"Eve\"",
                  FEED "C=$(feed 1 | next); (sleep 0.5; add '{\"name\":\"Eve\"}') & "
                       "feed 2 \"wait=60&since=$C\"");
    operator_does(&stack, 0, "[][\"Max\"]", /* who begins with `now` hears nothing of before */
                  FEED "feed 1 since=now | tee $D/now | jq -cj .changes; add '{\"name\":\"Max\"}'; "
                       "feed 2 since=$(next <$D/now) | jq -c '[.changes[].user.name]'");
    operator_does(&stack, 0, "/problems/invalid-parameter", FEED "feed 1 since=7");
    operator_does(&stack, 0, "text/event-stream", /* and no length */
                  "curl -sI -H 'Accept: text/event-stream' localhost:$P/changes | "
                  "sed -n 's/^Content-[^:]*: //p'");
    /* Whoever hears nothing before the stream ends goes on from its first id (WHATWG, 9.2.6). */
    operator_does(
        &stack, 0, "[\"Ada\"]",
        FEED
        "E='Accept: text/event-stream'; ID=$(timeout 2 curl -sNH \"$E\" "
        "\"localhost:$P/changes?since=now\" | sed -n 's/^id: //p'); "
        "add '{\"name\":\"Ada\"}'; timeout 2 curl -sNH \"$E\" -H \"Last-Event-ID: $ID\" "
        "\"localhost:$P/changes?since=now\" | sed -n 's/^data: //p' | jq -cs '[.[].user.name]'");
    operator_does(
        &stack, 0, "application/json", /* who takes both gets what ends */
        "curl -sI -H 'Accept: text/event-stream, application/json' localhost:$P/changes | "
        "sed -n 's/^Content-Type: //p'");
    operator_does(&stack, 0, "200", /* half of a hang-up is none */
                  "python3 -c 'import socket, sys; s = socket.create_connection((\"localhost\", "
                  "int(sys.argv[1]))); s.sendall(b\"GET /changes HTTP/1.0\\r\\n\\r\\n\"); "
                  "s.shutdown(1); print(s.recv(99).split()[1].decode())' $P");
    stack_stop(&stack);
}

/* Whoever waits when a worker is told to stop hears that nothing changed, and goes on after that.
 */
Test(feed, ends_all_waits_at_a_stop, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    operator_enrols(stack.port, 1, 3);
    operator_does(&stack, 0, "[] 0 0",
                  FEED
                  "C=$(feed 1 | next); (feed 1 \"wait=60&since=$C\" >$D/page; echo $? >$D/a) & "
                  "(curl -sN -H 'Accept: text/event-stream' localhost:$((P + 1))/changes "
                  ">$D/events; echo $? >$D/b) & "
                  "until curl -s localhost:$((P + 1))/metrics | grep -q '^rollcall_watchers 2'; "
                  "do sleep 0.05; done; kill $(cat $N/app.pid); "
                  "until [ -s $D/a -a -s $D/b ]; do sleep 0.05; done; "
                  "echo $(jq -c .changes $D/page) $(cat $D/a $D/b)");
    operator_does(&stack, 0, "3", "grep -c '^data: ' $D/events");
    stack_up(&stack);
    operator_does(&stack, 0, "\"changes\":[],", FEED "feed 1 since=$(next <$D/page)");
    stack_stop(&stack);
}

/* A worker that dies takes its watchers along: nginx asks another one, for as long as they wait. */
Test(feed, waits_through_the_death_of_a_worker, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    operator_enrols(stack.port, 1, 1);
    operator_does(&stack, 0, "12 [\"Eve\"]",
                  FEED
                  "C=$(feed 1 | next); for I in $(seq 12); do "
                  "(feed 1 \"wait=60&since=$C\" >$D/$I; echo >>$D/ended) & done; "
                  "until curl -s localhost:$((P + 1))/metrics | grep -q '^rollcall_watchers 12'; "
                  "do sleep 0.05; done; kill -9 $(head -n 1 $N/app.pid); "
                  "sleep 7; add '{\"name\":\"Eve\"}'; " /* longer than other requests may take */
                  "until [ $(wc -l <$D/ended) = 12 ]; do sleep 0.05; done; "
                  "echo $(for I in $(seq 12); do jq -c '[.changes[].user.name]' $D/$I; done | "
                  "sort | uniq -c)");
    stack_stop(&stack);
}

/* Old workers of nginx go on until nobody waits for an answer there. */
Test(feed, waits_through_a_reload_of_nginx, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    operator_enrols(stack.port, 1, 1);
    operator_does(&stack, 0, "[]",
                  FEED "C=$(feed 1 | next); (sleep 0.5; kill -HUP $(cat $N/nginx.pid)) & "
                       "feed 1 \"wait=12&since=$C\" | jq -c .changes");
    stack_stop(&stack);
}

/* Whose token is taken back hears no more, however long it has been listening. */
Test(feed, ends_with_the_token, .timeout = 120)
{
    struct stack stack = stack_prepare();
    char reader[160];
    operator_draws(&stack, "read", "rita", reader);
    setenv("READER", reader, 1);
    stack_up(&stack);
    operator_does(&stack, 0, "401",
                  "(curl -sN -H \"$READER\" -H 'Accept: text/event-stream' "
                  "localhost:$((P + 1))/changes >$D/events; echo $? >$D/ended) & "
                  "until [ -s $D/events ]; do sleep 0.05; done; echo >$D/tokens; "
                  "kill -HUP $(cat $N/app.pid); until [ -s $D/ended ]; do sleep 0.05; done; "
                  "curl -s -o $D/said -w '%{http_code}' -H \"$READER\" "
                  "localhost:$((P + 1))/changes");
    stack_stop(&stack);
}

/* --- a client that does not read -------------------------------------------------------------- */

struct events {
    long first, last; /* users, each enrolled once: their ids have no gap */
    char id[80];      /* of the last event that is whole */
};

/* Asks for a stream after this event; the client's buffer is as small as can be. */
static int open_stream(int port, const char *id)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_addr = {htonl(INADDR_LOOPBACK)},
                             .sin_port = htons((uint16_t)port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), small = 4096;
    char text[256];
    cr_assert_eq(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof small), 0);
    cr_assert_eq(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    int len = snprintf(text, sizeof text,
                       "GET /changes HTTP/1.0\r\nAccept: text/event-stream\r\n%s%s\r\n\r\n",
                       id[0] != '\0' ? "Last-Event-ID: " : "X: ", id);
    cr_assert_eq(write(fd, text, (size_t)len), len);
    return fd;
}

/* Reads until the stream ends, or the user `until` has come. */
static void read_stream(int fd, long until, struct events *events)
{
    FILE *in = fdopen(fd, "r");
    char *line = nullptr;
    size_t room = 0;
    long id = 0;
    while ((until == 0 || events->last < until) && getline(&line, &room, in) > 0) {
        const char *user = strstr(line, "\"user\":{\"id\":");
        if (strncmp(line, "data: ", 6) == 0 && user != nullptr)
            id = strtol(user + 13, nullptr, 10);
        if (strncmp(line, "id: ", 4) != 0)
            continue;
        cr_assert(events->last == 0 || id == events->last + 1, "%ld after %ld", id, events->last);
        events->first = events->first == 0 ? id : events->first;
        events->last = id;
        snprintf(events->id, sizeof events->id, "%.*s", (int)strcspn(line + 4, "\n"), line + 4);
    }
    free(line);
    fclose(in);
}

static bool nobody_watches(int port)
{
    struct answer answer = http_get(port, "/metrics");
    bool none = answer.status == 200 && strstr(answer.body, "\nrollcall_watchers 0\n") != nullptr;
    answer_done(&answer);
    return none;
}

/* A stream whose client does not read is cut; where it goes on from its last event nothing lacks.
 */
Test(feed, leaves_nothing_out_for_a_slow_reader, .timeout = 200, .description = "slow")
{
    struct stack stack = stack_start();
    struct client *client = client_open(stack.port + 1, true);
    struct events events = {.last = 0};
    char name[1001];
    long users = 0;
    int fd = open_stream(stack.port + 1, "");
    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    while (nobody_watches(stack.port + 1))
        sleep_ms(10);
    while (!nobody_watches(stack.port + 1)) {
        for (int i = 0; i < 200; i++, users++) {
            struct answer answer = http_post_name(client, name);
            cr_assert_eq(answer.status, 201);
            answer_done(&answer);
        }
        cr_assert_lt(users, 30000);
    }
    read_stream(fd, 0, &events);
    cr_assert(events.first == 1 && events.last < users, "%ld of %ld", events.last, users);
    read_stream(open_stream(stack.port + 1, events.id), users, &events);
    cr_assert_eq(events.last, users);
    client_close(client);
    stack_stop(&stack);
}

/* Users come, change and go while nodes, workers and the front are killed; the copy is complete. */
Test(feed, keeps_a_copy_through_a_storm, .timeout = 300, .description = "slow")
{
    setenv("ROLLCALL_SNAPSHOT_ENTRIES", "200", 1);
    struct stack stack = stack_start_nodes(3);
    struct load *load = load_start(stack.port, 4, false);
    operator_does(&stack, 0, nullptr,
                  "( $ROOT/tests/e2e/api/follow localhost:$P $D/copy & echo $! >$D/follow.pid ) "
                  ">/dev/null 2>&1; "
                  "( while [ -d $D -a ! -e $D/calm ]; do I=$((RANDOM % 300 + 1)); "
                  "curl -s -X DELETE localhost:$P/users/$((RANDOM % 300 + 1)); "
                  "curl -s -X PATCH -H 'Content-Type: application/merge-patch+json' "
                  "-d \"{\\\"name\\\":\\\"n$RANDOM\\\"}\" localhost:$P/users/$I; done ) "
                  ">/dev/null 2>&1 &");
    for (int i = 0; i < 9; i++) {
        char command[200];
        snprintf(command, sizeof command, "kill -9 $(cat $D/node-%d/%s.pid | head -n1); sleep 0.%d",
                 i % 3 + 1, i % 2 == 0 ? "raft" : "app", 3 + i % 5);
        operator_does(&stack, 0, nullptr, command);
        stack_up(&stack);
    }
    (void)load_stop(load);
    operator_does(&stack, 0, nullptr,
                  "touch $D/calm; sleep 0.5; for I in $(seq 300); do "
                  "[ \"$(ls -v $D/copy/users | sed \"s|^|$D/copy/users/|\" | xargs cat | "
                  "paste -sd,)\" = \"$(curl -s localhost:$P/users | sed 's/^.//;s/.$//')\" ] && "
                  "break; sleep 0.1; done; kill $(cat $D/follow.pid); [ $I -lt 300 ]");
    load_free(load);
    stack_stop(&stack);
}

/* A restored cluster has another history: its feed begins anew, and says so. */
Test(feed, begins_again_after_a_restore, .timeout = 200, .description = "slow")
{
    struct stack first = stack_start(), second;
    operator_enrols(first.port, 1, 20);
    operator_does(&first, 0, nullptr,
                  FEED "feed 1 | next >$D/cursor; " CTL "backup $D/file --socket $N/raft.sock");
    second = stack_prepare();
    setenv("FROM", first.dir, 1);
    operator_does(&second, 0, nullptr, CTL "restore $FROM/file --dir $N/wal --cluster second");
    setenv("ROLLCALL_CLUSTER", "second", 1);
    stack_up(&second);
    unsetenv("ROLLCALL_CLUSTER");
    operator_does(&second, 0, "/problems/changes-gone", FEED "feed 1 since=$(cat $FROM/cursor)");
    operator_does(&second, 0, "20", FEED "feed 1 | jq '.changes | length'");
    stack_stop(&second);
    stack_stop(&first);
}
