/* /whoami: what the request's token may do, so that a client need not find out by trying. */
#include "app/worker/api/whoami.h"

#include "raft/base/json.h"

static void answer(struct exchange *x, struct token_info token)
{
    uint8_t body[JSON_STRING_BYTES_MAX(SCOPE_INFO_BYTES_MAX)];
    struct writer out = writer_of(body, sizeof(body));
    json_begin(&out, nullptr, '{');
    json_add_string_or_null(&out, "name", bytes_of_text(x->scope.name));
    json_add_string(&out, "role", bytes_of_text(token_role_text((enum token_role)token.role)));
    json_add_string_or_null(&out, "directory", token.directory);
    if (token.may_map != 0)
        json_add_bool(&out, "may_map", true);
    if (token.return_url.len > 0)
        json_add_string(&out, "return_url", token.return_url);
    if (token.contact.len > 0)
        json_add_string(&out, "contact", token.contact);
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
    request.route.guarded = guarded;
    return access_authorize(x->service->access, role, &request, &scope) == ACCESS_GRANTED;
}

static void on_token(struct node_call *call, const struct node_answer *given)
{
    struct exchange *x = exchange_of(call);
    if (given->kind == NODE_REFUSED)
        respond_refusal(x, given->refused);
    else if (given->kind == NODE_GRANTED)
        answer(x, given->granted->token);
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
        answer(x, (struct token_info){.role = TOKEN_WRITE,
                                      .directory = bytes_of_text(DIRECTORY_DEFAULT)});
    } else {
        enum token_role role = would_pass(x, TOKEN_ADMIN, true) ? TOKEN_ADMIN : x->scope.role;
        answer(x, (struct token_info){.role = (uint8_t)role});
    }
}
