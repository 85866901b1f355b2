/* The calls that a SCIM request takes, and what its client gets if the node's answer is missing,
 * broken, cut off or a refusal. */
#include "tests/unit/app/worker/stage.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

TestSuite(scim_reply, .timeout = 60);

#define ANN   "{\"userName\":\"ann\"}"
#define PATCH "{\"Operations\":[{\"op\":\"add\",\"path\":\"displayName\",\"value\":\"deck\"}]}"

/* Every write is done, with this resource at version 5. A query finds `resources`. */
static struct stage *start(uint64_t ref, struct bytes resources, bool breaks)
{
    struct stage *stage = stage_start((struct stage_options){.deadline_ms = breaks ? 500 : 0});
    struct users_answer done = {.index = 5, .kind = USERS_SCIM_DONE, .scim_done = {ref, 5, 0}};
    fake_node_play(&stage->node, (struct fake_script){.answers = true,
                                                      .answer = done,
                                                      .resources = resources,
                                                      .resources_break = breaks});
    return stage;
}

static struct reply *ask(const struct stage *stage, const char *method, const char *uri,
                         const char *body)
{
    return fcgi_ask(stage, &(struct fcgi_ask){.method = method,
                                              .uri = uri,
                                              .body = bytes_of_text(body),
                                              .authorization = "Bearer rcd_1"});
}

static void expect(struct reply *reply, int status, const char *text)
{
    cr_expect(reply->ended && reply->status == status &&
                  (strstr(reply->body, text) != nullptr || strstr(reply->head, text) != nullptr),
              "not %d with %s, but %s%.500s", status, text, reply->head, reply->body);
    free(reply);
}

/* The client has the head of its success, and sees that the rest is missing. */
static void expect_cut(struct reply *reply, int status)
{
    cr_expect(reply->status == status && !reply->ended && reply->closed, "%s", reply->head);
    cr_expect_str_empty(reply_header(reply, "Content-Length"));
    free(reply);
}

static struct bytes resource_with(uint64_t ref, uint64_t links)
{
    static uint8_t store[CALL_CHUNK_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    struct resource resource = {.ref = ref, .version = 5, .document = bytes_of_text("{\"x\":1}")};
    resource_item_put(&out, &(struct resource_item){RESOURCE_ITEM, .resource = resource});
    for (uint64_t id = 1; id <= links; id++)
        resource_item_put(
            &out, &(struct resource_item){RESOURCE_LINK, .link = {.ref = ref_of(ITEM_USER, id)}});
    return writer_bytes(&out);
}

Test(scim_reply, one_call_serves_a_request_and_names_its_token)
{
    static char large[40000];
    snprintf(large, sizeof(large), "{\"userName\":\"ann\",\"title\":\"%030000d\"}", 1);
    const struct {
        const char *method, *uri, *body, *index;
        int status;
    } rows[] = {
        {"POST", "/scim/v2/Users", ANN, "5", 201},
        {"POST", "/directories/a/scim/v2/Users", large, "5", 201},
        {"PATCH", "/scim/v2/Users/7", PATCH, "5", 200},
        {"DELETE", "/scim/v2/Users/7", "", "5", 204},
        {"GET", "/scim/v2/Users/7", "", "99", 200},
        {"POST", "/scim/v2/Users/.search", "{}", "99", 200},
    };
    uint64_t ref = ref_of(ITEM_USER, 7);
    struct stage *stage = start(ref, resource_with(ref, 0), false);
    for (unsigned i = 0; i < ARRAY_LEN(rows); i++) {
        struct reply *reply = ask(stage, rows[i].method, rows[i].uri, rows[i].body);
        cr_expect_str_eq(reply_header(reply, "Rollcall-Token"), "okta");
        cr_expect_str_eq(reply_header(reply, "Raft-Index"), rows[i].index);
        expect(reply, rows[i].status, rows[i].status == 204 ? "" : "\"x\":1");
        cr_expect_eq(fake_node_record(&stage->node).frames, i + 1);
    }
    stage_stop(stage);
}

Test(scim_reply, a_denial_comes_before_any_error_that_the_worker_finds)
{
    static char too_big[70000];
    memset(too_big, ' ', sizeof(too_big) - 1);
    const struct {
        struct fcgi_ask ask;
        int status;
    } rows[] = {
        {{"POST", "/scim/v2/Users", .body = bytes_of_text("{")}, 400},
        {{"GET", "/scim/v2/Users?filter=(", .body = {0}}, 400},
        {{"GET", "/scim/v2/Users/g7", .body = {0}}, 404},
        {{"GET", "/scim/v2/nothing", .body = {0}}, 404},
        {{"DELETE", "/scim/v2/Users", .body = {0}}, 405},
        {{"PATCH", "/scim/v2/Users/7", .body = bytes_of_text(too_big)}, 413},
        {{"POST", "/scim/v2/Users", "text/plain", .body = bytes_of_text(ANN)}, 415},
    };
    static const int statuses[] = {
        [DENIAL_TOKEN] = 401, [DENIAL_DIRECTORY] = 404, [DENIAL_ROLE] = 403};
    struct stage *stage = stage_start((struct stage_options){0});
    for (size_t denial = DENIAL_NONE; denial < ARRAY_LEN(statuses); denial++) {
        fake_node_play(&stage->node, (struct fake_script){.denial = (uint8_t)denial});
        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
            struct fcgi_ask asked = rows[i].ask;
            asked.authorization = "Bearer rcd_1";
            struct reply *reply = fcgi_ask(stage, &asked);
            cr_expect_str_eq(reply_header(reply, "Rollcall-Token"), "okta");
            expect(reply, denial == DENIAL_NONE ? rows[i].status : statuses[denial],
                   denial == DENIAL_DIRECTORY ? "no such directory" : "2.0:Error");
        }
    }
    stage_stop(stage);
}

Test(scim_reply, overload_is_429_and_an_outage_is_503)
{
    static const int rows[][2] = {
        {CALL_BUSY, 429}, {CALL_LIMIT, 429}, {CALL_NO_LEADER, 503}, {CALL_DISK_FULL, 503}};
    struct stage *stage = stage_start((struct stage_options){0});
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        fake_node_play(&stage->node, (struct fake_script){.refuse = (uint8_t)rows[i][0]});
        expect(ask(stage, "POST", "/scim/v2/Users", ANN), rows[i][1], "Retry-After: 1");
        expect(ask(stage, "GET", "/scim/v2/Users", ""), rows[i][1], "Retry-After: 1");
    }
    fake_node_play(&stage->node, (struct fake_script){.refuse = CALL_LOG_BUSY});
    expect(ask(stage, "POST", "/scim/v2/Users", ANN), 429, "Retry-After: 1");
    expect(ask(stage, "POST", "/users", "{\"name\":\"Ann\"}"), 429, "Retry-After: 1");
    fake_node_play(&stage->node, (struct fake_script){.refuse = CALL_BUSY});
    expect(ask(stage, "POST", "/users", "{\"name\":\"Ann\"}"), 503, "Retry-After: 1");
    fake_node_play(&stage->node, (struct fake_script){.refuse = CALL_BUSY, .denial = DENIAL_TOKEN});
    expect(ask(stage, "POST", "/scim/v2/Users", ANN), 401, "invalid_token");
    stage_stop(stage);
}

Test(scim_reply, a_search_that_is_too_costly_is_400)
{
    struct stage *stage = stage_start((struct stage_options){0});
    fake_node_play(&stage->node, (struct fake_script){.refuse = CALL_TOO_COSTLY});
    expect(ask(stage, "GET", "/scim/v2/Users?filter=x+pr", ""), 400, "\"scimType\":\"tooMany\"");
    stage_stop(stage);
}

Test(scim_reply, a_burst_waits_and_gets_nobody_else_refused)
{
    static int fds[1100];
    struct stage *stage = stage_start((struct stage_options){.deadline_ms = patience_ms()});
    struct fcgi_ask write = {"PATCH", "/scim/v2/Users/7", .body = bytes_of_text(PATCH),
                             .authorization = "Bearer rcd_1", .headers = {"REQUEST_CROWDED=1"}};
    fake_node_play(&stage->node, (struct fake_script){.hold_writes = true});
    for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
        fds[i] = fcgi_connect(stage);
        fcgi_send(fds[i], &write);
    }
    WAIT_UNTIL(fake_node_record(&stage->node).writes == ARRAY_LEN(fds), 5000);
    expect(fcgi_get(stage, "/users"), 200, "[]");
    for (size_t i = 0; i < ARRAY_LEN(fds); i++)
        close(fds[i]);
    WAIT_UNTIL(fake_node_record(&stage->node).drops == ARRAY_LEN(fds), 5000);
    stage_stop(stage);
}

Test(scim_reply, a_replay_succeeds_though_its_resource_is_gone)
{
    struct stage *stage = start(ref_of(ITEM_USER, 7), bytes_of_text(""), false);
    expect(ask(stage, "POST", "/scim/v2/Users", ANN), 201, "\"id\":\"7\",\"meta\":{");
    expect(ask(stage, "PATCH", "/scim/v2/Users/7", PATCH), 204, "ETag: W/\"5\"");
    expect(ask(stage, "PATCH", "/scim/v2/Users/7?attributes=id", PATCH), 200, "\"id\":\"7\"}");
    expect(ask(stage, "GET", "/scim/v2/Users/7", ""), 404, "\"status\":\"404\"");
    stage_stop(stage);
}

Test(scim_reply, a_resource_that_cannot_be_read_cuts_the_reply_to_a_write)
{
    struct stage *stage = start(ref_of(ITEM_USER, 7), bytes_of_text("no item"), false);
    expect_cut(ask(stage, "POST", "/scim/v2/Users", ANN), 201);
    expect_cut(ask(stage, "PATCH", "/scim/v2/Users/7", PATCH), 200);
    expect(ask(stage, "GET", "/scim/v2/Users", ""), 503, "Retry-After");
    stage_stop(stage);
}

Test(scim_reply, a_failure_among_members_cuts_a_read_and_a_write)
{
    uint64_t ref = ref_of(ITEM_GROUP, 7);
    struct stage *stage = start(ref, resource_with(ref, 2000), true);
    expect_cut(ask(stage, "GET", "/scim/v2/Groups/g7", ""), 200);
    expect_cut(ask(stage, "POST", "/scim/v2/Groups", "{\"displayName\":\"deck\"}"), 201);
    cr_expect(stage_said(stage, "scim_reply_incomplete"));
    stage_stop(stage);
}

Test(scim_reply, that_cannot_be_written_is_dropped_at_the_node)
{
    uint64_t ref = ref_of(ITEM_GROUP, 7);
    struct stage *stage = start(ref, resource_with(ref, 2000), true);
    int fd = fcgi_connect(stage);
    cr_assert_eq(shutdown(fd, SHUT_RD), 0); /* Only its write tells the worker of this. */
    fcgi_send(fd, &(struct fcgi_ask){.uri = "/scim/v2/Groups/g7", .authorization = "Bearer rcd_1"});
    WAIT_UNTIL(fake_node_record(&stage->node).drops == 1 || stage_said(stage, "Assertion"), 2000);
    cr_expect_not(stage_said(stage, "Assertion"));
    close(fd);
    stage_stop(stage);
}

Test(scim_reply, a_write_in_doubt_is_not_reported_as_denied)
{
    struct stage *stage = stage_start((struct stage_options){.deadline_ms = patience_ms()});
    fake_node_play(&stage->node, (struct fake_script){.hold_writes = true});
    int fd = fcgi_connect(stage);
    fcgi_send(fd, &(struct fcgi_ask){"POST", "/scim/v2/Users", .body = bytes_of_text(ANN),
                                     .authorization = "Bearer rcd_1"});
    WAIT_UNTIL(fake_node_record(&stage->node).writes == 1, 5000);
    stage_node_stop(stage);
    fake_node_play(&stage->node, (struct fake_script){.denial = DENIAL_TOKEN});
    stage_node_start(stage);
    expect(fcgi_receive(fd, 5000), 504, "");
    close(fd);
    stage_stop(stage);
}
