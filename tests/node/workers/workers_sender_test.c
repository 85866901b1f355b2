/* A node serves one sender of webhooks at a time. */
#include "tests/node/workers/workers_admin.h"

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
