/* Which secrets of a webhook endpoint the sender is given, and until when. */
#include "raft/directory/webhooks/backlog.h"
#include "tests/unit/raft/directory/history/events_support.h"

TestSuite(rotation, .fini = end, .timeout = 60);

/* Writes endpoint 1, and returns it as it is listed. A secret is named by a number; 0 is none. */
static struct webhook_endpoint write_endpoint(uint8_t verb, uint8_t secret)
{
    struct writer out = room(65536);
    struct webhook_item item = {0};
    struct users_answer answer = RUN(&s, USERS_WEBHOOK, webhook, .verb = verb,
                                     .id = verb != WEBHOOK_CREATE, .secret = hash_of(secret));
    must(answer.kind == USERS_WEBHOOK_DONE &&
         backlog_list(s.view, &(struct backlog_walk){0}, &out));
    struct reader in = reader_of(writer_bytes(&out));
    webhook_item_get(&in, &item);
    must(!in.bad && item.kind == WEBHOOK_ENDPOINT);
    return item.endpoint;
}

Test(rotation, the_previous_secret_ends_a_day_after_its_rotation)
{
    begin(FORMAT_WEBHOOKS, 0);
    must(write_endpoint(WEBHOOK_CREATE, 1).old_ms == 0);
    for (uint8_t previous = 1, secret = 2; secret <= 3; previous = secret++) {
        uint64_t rotated_ms = s.time_ms += 5000;
        struct webhook_endpoint endpoint = write_endpoint(WEBHOOK_ROTATE, secret);
        must(bytes_equal(endpoint.secret, hash_of(secret)));
        must(bytes_equal(endpoint.old_secret, hash_of(previous)));
        cr_assert(eq(u64, endpoint.old_ms, rotated_ms + DAY_MS));
        s.time_ms += 5000;
        cr_assert(eq(u64, write_endpoint(WEBHOOK_CHANGE, 0).old_ms, rotated_ms + DAY_MS));
    }
}
