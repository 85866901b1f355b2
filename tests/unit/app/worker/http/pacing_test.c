/* A real worker that one directory floods with bodies that are slow to read. */
#include "app/worker/http/pacing.h"
#include "tests/unit/app/worker/stage.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FLOOD = 2 * PACING_WAITING_MAX };

static struct stage *stage;
static int flood[FLOOD];

/* Returns a PATCH of 60 KB whose last operation is invalid. */
static struct fcgi_ask costly(const char *uri)
{
    static uint8_t body[62000];
    struct writer out = writer_of(body, sizeof(body));
    put_text(&out, "{\"Operations\":[");
    while (writer_room(&out) > 100)
        put_text(&out, "{\"op\":\"add\",\"value\":{\"emails\":[\"a\",\"b\",\"c\",\"d\"]}},");
    put_text(&out, "{\"op\":\"shuffle\"}]}");
    return (struct fcgi_ask){
        .method = "PATCH", .uri = uri, .body = writer_bytes(&out), .authorization = "Bearer rcd_1"};
}

static void begin_flood(uint8_t denial)
{
    struct fcgi_ask ask = costly("/directories/bad/scim/v2/Users/1");
    stage = stage_start((struct stage_options){0});
    fake_node_play(&stage->node, (struct fake_script){.denial = denial});
    for (unsigned i = 0; i < FLOOD; i++)
        fcgi_send(flood[i] = fcgi_connect(stage), &ask);
}

/* Returns how many requests of the flood got 429. All others must get `status`. */
static unsigned end_flood(int status)
{
    unsigned limited = 0;
    for (unsigned i = 0; i < FLOOD; i++) {
        struct reply *reply = fcgi_receive(flood[i], 30000);
        cr_assert(reply->status == status || reply->status == 429, "%s", reply->head);
        cr_assert(reply->status != 400 || strstr(reply->body, "`op` must be"), "%s", reply->body);
        cr_assert(reply->status != 429 || *reply_header(reply, "Retry-After") != '\0');
        limited += reply->status == 429;
        free(reply);
        close(flood[i]);
    }
    return limited;
}

static int status_of(struct fcgi_ask ask)
{
    struct reply *reply = fcgi_ask(stage, &ask);
    int status = reply->status;
    free(reply);
    return status;
}

static void end(void)
{
    stage_stop(stage);
}

TestSuite(pacing, .fini = end, .timeout = 120);

Test(pacing, refuses_a_flood_but_no_short_request_and_no_other_directory, .description = "slow")
{
    begin_flood(DENIAL_NONE);
    cr_assert_eq(status_of(costly("/directories/good/scim/v2/Users/1")), 400);
    struct fcgi_ask brief = costly("/directories/bad/scim/v2/Users/1");
    brief.body.len = PACING_LONG_BYTES;
    cr_assert_eq(status_of(brief), 400);
    cr_assert_gt(end_flood(400), 0);
}

Test(pacing, charges_no_directory_for_requests_with_a_wrong_token)
{
    begin_flood(DENIAL_TOKEN);
    cr_assert_eq(end_flood(401), 0);
    fake_node_play(&stage->node, (struct fake_script){0});
    cr_assert_eq(status_of(costly("/directories/bad/scim/v2/Users/1")), 400);
}

Test(pacing, forgets_the_requests_whose_clients_hang_up, .description = "slow")
{
    begin_flood(DENIAL_NONE);
    WAIT_UNTIL(fake_node_record(&stage->node).authorizes >= FLOOD, 30000);
    for (unsigned i = 0; i < FLOOD; i++)
        close(flood[i]);
    WAIT_UNTIL(status_of(costly("/directories/bad/scim/v2/Users/1")) == 400, 5000);
}

static unsigned steps[2]; /* by whether they were late */

static void count_step(struct paced *paced, bool is_late)
{
    (void)paced;
    steps[is_late]++;
}

Test(pacing_bodies, of_one_directory_wait_for_each_other_and_hold_up_nothing_else)
{
    static struct pacing pacing;
    static struct paced large[PACING_WAITING_MAX + 1];
    struct paced other = {.step = count_step, .is_large = true}, small = {.step = count_step};
    struct bytes name = bytes_of_text("a"), none = {0};
    cr_assert_eq(pacing_init(&pacing, uv_default_loop()), 0);
    for (size_t i = 0; i < ARRAY_LEN(large); i++) {
        large[i] = other;
        pacing_run(&pacing, name, &large[i], &none, UINT64_MAX);
    }
    pacing_run(&pacing, bytes_of_text("b"), &other, &none, UINT64_MAX);
    pacing_run(&pacing, name, &small, &none, UINT64_MAX);
    (void)uv_run(uv_default_loop(), UV_RUN_NOWAIT);
    cr_assert(steps[false] == 3 && steps[true] == 1);
    pacing_leave(&pacing, &large[0]);
    (void)uv_run(uv_default_loop(), UV_RUN_NOWAIT);
    cr_assert(steps[false] == 4 && large[1].blocked != nullptr);
}
