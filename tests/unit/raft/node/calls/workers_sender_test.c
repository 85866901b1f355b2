/* A node serves one sender of webhooks at a time. */
#include "raft/node/calls/workers_state.h"
#include "tests/unit/raft/node/calls/workers_admin.h"

static uint8_t follow(struct worker *sender)
{
    struct call_follow heads = {.scim = true,
                                .step = {FEED_EVENT, 0, 0},
                                .events = {.order = EVENTS_HEADS, .revision = 1},
                                .scope = {.directory = bytes_of_text(DIRECTORY_ALL)}};
    worker_send(sender, (struct call){.kind = CALL_FOLLOW, .follow = heads});
    return worker_expect(sender, CALL_CHANGES).changes.result;
}

static bool may_send(struct worker *sender)
{
    worker_send(sender, (struct call){.kind = CALL_STATUS});
    return worker_expect(sender, CALL_STATUS_RESPONSE).status_response.role == CALL_LEADER;
}

Test(workers_sender, a_second_sender_stands_by_until_the_first_is_gone)
{
    struct workers_rig *rig = workers_rig_new();
    struct worker first = worker_greeted(rig), second = worker_greeted(rig);
    admin = worker_greeted(rig);
    add_directory(ACME);
    cr_assert(follow(&first) != CALL_FEED_OUTDATED && may_send(&first));
    cr_assert(follow(&second) == CALL_FEED_OUTDATED && !may_send(&second));
    worker_close(&first);
    workers_rig_turn(rig);
    cr_assert(may_send(&second) && follow(&second) != CALL_FEED_OUTDATED);
    worker_close(&second);
    worker_close(&admin);
    workers_rig_free(rig);
}

Test(workers_sender, the_wait_doubles_up_to_a_limit_until_the_sender_is_heard)
{
    static struct workers workers;
    const uint64_t waits_s[] = {10, 20, 40, 80, 160, 320, 640, 640};
    for (int round = 0; round < 2; round++) {
        workers_sender_heard(&workers);
        uint64_t now_ms = workers.watch.since_ms;
        for (size_t i = 0; i < ARRAY_LEN(waits_s); i++) {
            now_ms += waits_s[i] * 1000;
            cr_assert(not(workers_sender_is_overdue(&workers.watch, true, now_ms - 1)));
            cr_assert(workers_sender_is_overdue(&workers.watch, true, now_ms));
            now_ms += 3600000; /* The time as a follower does not count. */
            cr_assert(not(workers_sender_is_overdue(&workers.watch, false, now_ms)));
        }
    }
}
