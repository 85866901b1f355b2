/* /whoami: what the request's token may do, so that a client need not find out by trying. */
#include "app/api/whoami.h"

#include "raft/base/json.h"

static void answer(struct exchange *x, enum token_role role, struct bytes directory, bool may_map)
{
    uint8_t body[256];
    struct writer out = writer_of(body, sizeof(body));
    json_begin(&out, NULL, '{');
    json_add_string_or_null(&out, "name", bytes_of_text(x->scope.name));
    json_add_string(&out, "role", bytes_of_text(token_role_text(role)));
    json_add_string_or_null(&out, "directory", directory);
    if (may_map)
        json_add_bool(&out, "may_map", true);
    json_end(&out, '}');
    assert(!out.bad);
    respond(x, &(struct response){.status = 200,
                                  .content_type = "application/json",
                                  .cache_control = "no-store",
                                  .body = writer_bytes(&out)});
}

/* Returns true if the worker would let this request pass at a path that needs the role. */
static bool would_pass(const struct exchange *x, enum token_role role, bool guarded)
{
    struct request request = x->request;
    struct access_scope scope;
    request.guarded = guarded;
    return access_judge(x->service->access, role, &request, &scope) == ACCESS_GRANTED;
}

static void on_token(struct node_call *call, const struct node_answer *given)
{
    struct exchange *x = exchange_of(call);
    if (given->kind == NODE_REFUSED)
        respond_refusal(x, given->refused);
    else if (given->kind == NODE_GRANTED)
        answer(x, (enum token_role)given->granted->token.role, given->granted->token.directory,
               given->granted->token.may_map != 0);
    else
        respond_denial(x, given->denied->index, given->denied->denial);
}

void whoami_get(struct exchange *x)
{
    if (x->target.token.len > 0) {
        x->call.ask =
            (struct call){.kind = CALL_AUTHORIZE,
                          .authorize = {.role = TOKEN_NONE, .global = 1, .scope = x->target}};
        exchange_ask(x, on_token);
    } else if (!would_pass(x, TOKEN_READ, true)) {
        answer(x, TOKEN_WRITE, bytes_of_text(DIRECTORY_DEFAULT), false);
    } else {
        answer(x,
               would_pass(x, TOKEN_ADMIN, true)   ? TOKEN_ADMIN
               : would_pass(x, TOKEN_WRITE, true) ? TOKEN_WRITE
                                                  : TOKEN_READ,
               bytes_of(NULL, 0), false);
    }
}
