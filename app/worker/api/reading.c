#include "app/worker/api/reading.h"

#include "raft/base/json.h"

#include <errno.h>
#include <string.h>

int reading_number(const struct request *request, const char *name, uint64_t min, uint64_t max,
                   uint64_t *ret_value)
{
    uint8_t text[24];
    struct writer out = writer_of(text, sizeof(text));
    int found = request_parameter(request, name, &out);
    if (found <= 0)
        return found;
    struct reader in = reader_of(writer_bytes(&out));
    uint64_t value = json_get_u64(&in);
    if (!reader_done(&in) || value < min || value > max)
        return -EINVAL;
    *ret_value = value;
    return 1;
}

int reading_choice(const struct request *request, const char *name, const char *usual,
                   const char *other)
{
    uint8_t text[16];
    struct writer out = writer_of(text, sizeof(text));
    int found = request_parameter(request, name, &out);
    if (found <= 0)
        return found;
    if (bytes_equal(writer_bytes(&out), bytes_of_text(other)))
        return 1;
    return bytes_equal(writer_bytes(&out), bytes_of_text(usual)) ? 0 : -EINVAL;
}

const char *reading_freshness(const struct request *request, uint8_t *ret_consistency,
                              uint64_t *ret_min_index)
{
    uint64_t min_index = 0;
    int stale = reading_choice(request, "consistency", "linearizable", "stale");
    if (stale < 0)
        return "`consistency` must be `linearizable` or `stale`, given once";
    if (reading_number(request, "min_index", 0, USER_ID_MAX, &min_index) < 0)
        return "`min_index` must be a number up to 9007199254740991, as in `Raft-Index`, given "
               "once";
    *ret_consistency = stale > 0 ? CALL_STALE : CALL_LINEARIZABLE;
    *ret_min_index = min_index;
    return nullptr;
}

const char *reading_begin(struct exchange *x)
{
    struct call_list *list = &x->call.ask.list;
    x->call.ask = (struct call){.kind = CALL_LIST, .list = {.scope = x->target}};
    return reading_freshness(&x->request, &list->consistency, &list->min_index);
}

static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    struct exchange *x = exchange_of(call);
    if (answer->kind == NODE_USERS)
        x->on_users(x, answer->users);
    else if (answer->kind == NODE_DENIED)
        respond_denial(x, answer->denied->index, answer->denied->denial);
    else
        x->on_refused(x, answer->refused);
}

void reading_ask(struct exchange *x, const char *query_fault,
                 void (*on_users)(struct exchange *x, const struct call_users *users),
                 void (*on_refused)(struct exchange *x, struct node_refusal refusal))
{
    const char *fault = preconditions_read(&x->request, x->tags, &x->conditions);
    x->on_users = on_users;
    x->on_refused = on_refused;
    if (query_fault != nullptr)
        respond_problem(x, PROBLEM_INVALID_PARAMETER, query_fault);
    else if (fault != nullptr)
        respond_problem(x, PROBLEM_BAD_REQUEST, fault);
    else
        exchange_ask(x, on_answer);
}

struct response reading_response(const struct exchange *x, uint64_t index, uint64_t etag)
{
    return (struct response){
        .status = 200,
        .content_type = "application/json",
        .cache_control = "private, no-cache",
        .etagged = true,
        .etag = etag,
        .at_index = true,
        .raft_index = index,
        .raft_node = node_client_node(x->service->node),
        .token = x->scope.name,
        .omit_body = x->request.method == METHOD_HEAD,
    };
}

/* Returns true if If-None-Match has the response's tag: in its `weak` form, or else in any. */
static bool has_tag(const struct request *request, const struct response *response, bool weak)
{
    char store[RESPONSE_TAG_BYTES];
    const char *tag = response_tag(response, weak, store);
    for (uint32_t i = 0; i < request->if_none_match.count; i++)
        if (strstr(request->if_none_match.line[i], tag) != nullptr)
            return true;
    return false;
}

bool reading_answers(struct exchange *x, const struct response *response)
{
    const struct preconditions *wanted = &x->conditions;
    if (wanted->if_match.kind != CONDITION_NONE &&
        !condition_matches(&wanted->if_match, response->etag)) {
        struct response failed = response_of_problem(PROBLEM_PRECONDITION_FAILED, IS_ANOTHER);
        failed.at_index = failed.etagged = true;
        failed.raft_index = response->raft_index;
        failed.etag = response->etag;
        respond(x, &failed);
        return true;
    }
    /* A format without a tag must not be taken for the stored copy of the format that has one. */
    if (wanted->if_none_match.kind != CONDITION_ANY &&
        !(response->etagged && has_tag(&x->request, response, false)))
        return false;
    struct response not_modified = *response;
    /* nginx weakens the tag of a list that it compresses. A 304 must repeat the tag of the 200 (RFC
     * 9110 §15.4.5), and the client's If-None-Match shows which form that had. */
    not_modified.weak = x->request.route.user_id == 0 && has_tag(&x->request, response, true);
    not_modified.status = 304;
    not_modified.content_type = nullptr;
    not_modified.length_is = LENGTH_NONE;
    respond(x, &not_modified);
    return true;
}
