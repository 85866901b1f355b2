/* The lists that a sender asks of a scripted node. The module is compiled here, so that its calls
 * can be replaced in a program that also has the real client. */
#define node_client_ask       scripted_ask
#define node_client_cancel    scripted_cancel
#define node_client_connected scripted_connected
#define node_client_node      scripted_node
#include "app/sender/sender.c" // NOLINT(bugprone-suspicious-include)

#include "tests/unit/raft/directory/support.h"

static struct sender *tested;

int scripted_ask(struct node_client *client, struct node_call *call)
{
    (void)client;
    call->state = NODE_CALL_SENT;
    return 0;
}

void scripted_cancel(struct node_client *client, struct node_call *call)
{
    (void)client;
    call->state = NODE_CALL_CLOSED;
}

bool scripted_connected(const struct node_client *client)
{
    (void)client;
    return true;
}

uint64_t scripted_node(const struct node_client *client)
{
    (void)client;
    return 1;
}

static void ignore_timer(void *context, uint64_t in_ms)
{
    (void)context, (void)in_ms;
}

static void reply(struct node_call *call, struct node_answer answer)
{
    cr_assert(call->state == NODE_CALL_SENT);
    call->state = NODE_CALL_CLOSED;
    call->on_answer(call, &answer);
    sender_check(tested);
}

static void outdate(void)
{
    struct call_changes changes = {.result = CALL_FEED_OUTDATED};
    reply(&tested->heads, (struct node_answer){NODE_CHANGES, .changes = &changes});
}

/* Lists one running endpoint that changed at this index. Returns the `since` that was asked for. */
static uint64_t list_at(uint64_t index)
{
    static uint8_t packed[WEBHOOK_ITEM_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    struct call_status_response status = {
        .role = CALL_LEADER, .format = FORMAT_NEWEST, .applied = index};
    reply(&tested->status, (struct node_answer){NODE_STATUS, .status = &status});
    struct reader in = reader_of(tested->list.ask.list.after_text);
    uint64_t since = get_u64(&in);
    struct webhook_endpoint endpoint = {.id = 1, .version = index, .retry_epoch = 1};
    webhook_item_put(&out, &(struct webhook_item){WEBHOOK_ENDPOINT, .endpoint = endpoint});
    struct call_users chunk = {.index = index, .last = 1, .users = writer_bytes(&out)};
    reply(&tested->list, (struct node_answer){NODE_USERS, .users = &chunk});
    return since;
}

static void begin_sending(void)
{
    tested = sender_new((struct sender_host){.wake = ignore_timer, .requests = 4});
    ask_status(tested);
    cr_assert(eq(u64, list_at(10), 0));
}

static void end_sending(void)
{
    sender_free(tested);
}

TestSuite(sender_lists, .init = begin_sending, .fini = end_sending);

Test(sender_lists, a_change_asks_only_for_lanes_woken_since_the_last_list)
{
    for (uint64_t index = 20; index <= 30; index += 10) {
        outdate();
        cr_assert(eq(u64, list_at(index), index - 10));
        cr_assert(eq(u64, tested->heads.ask.follow.after, 10));
    }
}

/* A 410 pauses the schedule at once. If a test or a seek overtakes its report, the node never
 * learns of the pause, during which events woke no lanes. */
Test(sender_lists, the_end_of_an_unsaved_pause_asks_for_all_lanes)
{
    LIST_FIRST(&tested->receivers)->schedule.is_paused = true;
    outdate();
    cr_assert(eq(u64, list_at(20), 10));
    cr_assert(eq(u64, list_at(21), 0));
    cr_assert(eq(u64, tested->heads.ask.follow.after, 21));
}
