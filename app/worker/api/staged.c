#include "app/worker/api/staged.h"

#include "app/worker/http/exchange.h"
#include "raft/directory/protocol/cut.h"

#include <stdlib.h>

struct staged {
    struct cut cut;
    struct call_write last;
    uint32_t number; /* the number of the part that is being sent */
    bool in_doubt;   /* the final entry, which executes the command, has an unknown outcome */
    void (*on_answer)(struct node_call *, const struct node_answer *);
    uint8_t entry[CUT_ENTRY_BYTES_MAX];
    uint8_t command[];
};

static void on_entry(struct node_call *call, const struct node_answer *answer);

static void give_up(struct exchange *x, struct node_refusal refusal)
{
    struct node_answer answer = {.kind = x->staged->in_doubt ? NODE_UNKNOWN : NODE_REFUSED,
                                 .refused = refusal};
    x->staged->on_answer(&x->call, &answer);
}

static void send_entry(struct exchange *x)
{
    struct staged *staged = x->staged;
    if (uv_now(x->service->loop) >= exchange_last_try_ms(x)) {
        give_up(x, (struct node_refusal){.why = "the write took too long"});
        return;
    }
    struct writer out = writer_of(staged->entry, sizeof(staged->entry));
    cut_put(&out, &staged->cut, staged->number);
    assert(!out.bad);
    bool is_last = staged->number == cut_parts(&staged->cut);
    x->call.ask = (struct call){
        .kind = CALL_WRITE,
        .write = is_last ? staged->last : (struct call_write){.request = request_random_id()},
    };
    x->call.ask.write.command = writer_bytes(&out);
    struct node_refusal refusal = exchange_try_ask(x, on_entry);
    if (refusal.why != nullptr)
        give_up(x, refusal);
}

static void on_entry(struct node_call *call, const struct node_answer *answer)
{
    struct exchange *x = exchange_of(call);
    struct staged *staged = x->staged;
    bool is_last = staged->number == cut_parts(&staged->cut);
    struct users_answer result = {.kind = USERS_REJECTED};
    if (answer->kind == NODE_WRITTEN && !is_last)
        (void)!users_answer_decode(answer->written->answer, &result);
    staged->in_doubt |= is_last && answer->kind == NODE_UNKNOWN;
    staged->number += result.kind == USERS_SCIM_DONE;

    if (result.kind == USERS_SCIM_DONE || (answer->kind == NODE_UNKNOWN && !x->request.elsewhere))
        send_entry(x);
    else if (answer->kind == NODE_REFUSED)
        give_up(x, answer->refused);
    else if (answer->kind == NODE_UNKNOWN || (answer->kind == NODE_DENIED && staged->in_doubt))
        give_up(x, (struct node_refusal){.why = "the node did not answer"});
    else if (result.kind == USERS_OVER_LIMIT) /* The directory has too many unfinished parts. */
        give_up(x, node_refusal_of(CALL_LIMIT));
    else
        staged->on_answer(call, answer);
}

void staged_submit(struct exchange *x, const struct users_command *command, struct call_write last,
                   void (*on_answer)(struct node_call *, const struct node_answer *))
{
    size_t capacity = cut_command_bytes(command), size = sizeof(struct staged) + capacity;
    bool fits = x->service->staged_bytes + size <= STAGED_BYTES_MAX / (x->unchecked ? 2 : 1);
    struct staged *staged = fits ? malloc(size) : nullptr;
    if (staged == nullptr) {
        respond_refusal(x, (struct node_refusal){"too many large writes are waiting", CALL_BUSY});
        return;
    }
    struct writer out = writer_of(staged->command, capacity);
    users_command_put(&out, command);
    staged->cut = (struct cut){writer_bytes(&out), last.request, CUT_PART_BYTES};
    staged->last = last;
    assert(!out.bad);
    staged->number = 0;
    staged->in_doubt = false;
    staged->on_answer = on_answer;
    x->staged_bytes = size;
    x->service->staged_bytes += size;
    x->staged = staged;
    send_entry(x);
}
