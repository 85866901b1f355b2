/* Large writes at the worker: how it reads their bodies, and what it answers if the node fails. */
#include "app/worker/fastcgi/fcgi_request.h"
#include "tests/unit/app/worker/stage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <criterion/criterion.h>

static struct stage *stage;
static uint8_t body[REQUEST_LARGE_BYTES_MAX + 1];
static uint8_t records[sizeof(body) + (1u << 20)];

/* The node takes the parts, and finds no such group at the FINISH. */
static const struct fake_script finds_none = {
    .takes_stages = true, .answers = true, .answer = {.index = 9, .kind = USERS_NOT_FOUND}};

static void begin(void)
{
    stage = stage_start((struct stage_options){.deadline_ms = 30000});
    fake_node_play(&stage->node, finds_none);
}

static void end(void)
{
    stage_stop(stage);
}

TestSuite(staged, .init = begin, .fini = end, .timeout = 120);

/* Returns the records of a PUT with a body of `len` bytes. From 1 MiB on, it has two parts. */
static struct bytes put_of(size_t len, const char *parameter)
{
    struct writer text = writer_of(body, len), out = writer_of(records, sizeof(records));
    put_text(&text, "{\"displayName\":\"all\",\"members\":[{\"value\":\"1\"}");
    for (uint64_t i = 1; i < 20000 && writer_room(&text) > 32; i++) {
        put_text(&text, ",{\"value\":\"");
        put_decimal(&text, i << 20);
        put_text(&text, "\"}");
    }
    put_text(&text, "]}");
    memset(text.at, ' ', writer_room(&text));
    put_request(&out, &(struct fcgi_ask){.method = "PUT",
                                         .uri = "/scim/v2/Groups/g1",
                                         .body = bytes_of(body, len),
                                         .authorization = "Bearer rcd_1",
                                         .headers = {parameter}});
    cr_assert(!text.bad && !out.bad);
    return writer_bytes(&out);
}

static int send_bytes(struct bytes bytes)
{
    int fd = fcgi_connect(stage);
    fcgi_send_bytes(fd, bytes);
    return fd;
}

/* The status 0 means that the worker closes the connection without an answer. */
static void expect(int fd, int status)
{
    struct reply *reply = fcgi_receive(fd, 30000);
    cr_expect_eq(reply->status, status, "%s%s", reply->head, reply->body);
    free(reply);
    close(fd);
}

Test(staged, a_body_may_have_16_mib_and_its_memory_is_given_back)
{
    expect(send_bytes(put_of(REQUEST_LARGE_BYTES_MAX, "HTTP_IDEMPOTENCY_KEY=k")), 404);
    cr_expect_eq(fake_node_record(&stage->node).writes, 3);
    expect(send_bytes(put_of(REQUEST_LARGE_BYTES_MAX + 1, nullptr)), 413);
#ifndef __SANITIZE_ADDRESS__
    WAIT_UNTIL(process_kib(stage_worker(stage), "VmRSS") < 16 << 10, 5000);
#endif
}

Test(staged, bodies_are_loaded_in_turn_also_if_a_sender_goes_away)
{
    struct bytes request = put_of(1u << 20, nullptr), first = bytes_of(request.at, 100000);
    int fds[3];
    for (unsigned i = 0; i < ARRAY_LEN(fds); i++) {
        fds[i] = send_bytes(first);
        WAIT_UNTIL(fake_node_record(&stage->node).authorizes == i + 1, 5000);
    }
    close(fds[0]);
    for (size_t i = 1; i < ARRAY_LEN(fds); i++) {
        fcgi_send_bytes(fds[i], bytes_from(request, first.len));
        expect(fds[i], 404);
    }
}

Test(staged, a_denied_request_is_answered_before_its_body_has_arrived)
{
    fake_node_play(&stage->node, (struct fake_script){.denial = DENIAL_TOKEN});
    expect(send_bytes(bytes_of(put_of(1u << 20, nullptr).at, 100000)), 401);
}

Test(staged, a_failure_before_the_finish_is_a_503)
{
    fake_node_play(&stage->node, (struct fake_script){.refuse = CALL_NO_LEADER});
    expect(send_bytes(put_of(1u << 20, nullptr)), 503);
    fake_node_play(&stage->node, (struct fake_script){.lose_writes = 1});
    expect(send_bytes(put_of(1u << 20, "REQUEST_ELSEWHERE=1")), 503);
}

Test(staged, a_finish_in_doubt_is_sent_again_and_is_never_a_503)
{
    struct fake_script script = finds_none;
    script.unknown = true;
    fake_node_play(&stage->node, script);
    expect(send_bytes(put_of(1u << 20, "REQUEST_ELSEWHERE=1")), 0);
    int fd = send_bytes(put_of(1u << 20, nullptr));
    WAIT_UNTIL(fake_node_record(&stage->node).writes >= 3 + 4 + 8, 5000);
    script.refuse = CALL_NO_LEADER;
    fake_node_play(&stage->node, script);
    expect(fd, 504);
}

Test(staged, a_write_of_any_size_waits_while_a_long_entry_is_applied)
{
    for (unsigned i = 0; i < 4; i++) {
        struct fake_script script = finds_none;
        bool is_refused = i >= 2;
        unsigned before = fake_node_record(&stage->node).writes;
        script.unknown = script.is_applying = true;
        fake_node_play(&stage->node, script);
        int fd = send_bytes(put_of(i % 2 ? 1u << 20 : 1000, "REQUEST_ELSEWHERE=1"));
        WAIT_UNTIL(fake_node_record(&stage->node).writes >= before + 20, 5000);
        script.refuse = CALL_LIMIT;
        fake_node_play(&stage->node, is_refused ? script : finds_none);
        expect(fd, is_refused ? 0 : 404); /* A write in doubt gets no 429. */
    }
}

Test(staged, a_large_body_is_compiled_beside_the_loop_and_its_sender_may_go_away)
{
    struct bytes request = put_of(REQUEST_LARGE_BYTES_MAX, nullptr);
    char path[64];
    close(send_bytes(request));
    expect(send_bytes(request), 404);
    (void)snprintf(path, sizeof(path), "/proc/%d/task", (int)stage_worker(stage));
    struct stat tasks;
    cr_assert(stat(path, &tasks) == 0 && tasks.st_nlink == 2 + 2, "it has two threads");
}
