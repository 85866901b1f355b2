/* POST /oauth/token: the client credentials grant of RFC 6749 §4.4. The client_id and client_secret
 * are the id and the secret of a token that is stored in the cluster. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/writes.h"
#include "app/shared/digest.h"
#include "raft/sys/clock.h"

#define VALUE_BYTES_MAX 256u

static void on_identified(struct node_call *call, const struct node_answer *answer)
{
    struct exchange *x = exchange_of(call);
    (void)answer;
    respond(x, &(struct response){.status = x->oauth.status,
                                  .scim_type = x->oauth.code,
                                  .detail = x->oauth.detail});
}

/* Sends an OAuth error. If the request has a client_secret, the node is first asked which token has
 * that secret, so that the failure can be listed in the /refusals of that token's directory. */
static void refuse(struct exchange *x, unsigned status, const char *code, const char *detail)
{
    x->oauth = (struct oauth_request){.status = status, .code = code, .detail = detail};
    x->call.ask = (struct call){.kind = CALL_AUTHORIZE,
                                .authorize = {.role = TOKEN_NONE, .global = 1, .scope = x->target}};
    if (x->target.token.len == 0 || exchange_try_ask(x, on_identified).why != nullptr)
        on_identified(&x->call, nullptr);
}

/* Returns false if the parameter is missing or empty, which RFC 6749 §3.2 treats alike. */
static bool has_value(const struct request *form, const char *name)
{
    uint8_t first;
    struct writer value = writer_of(&first, 1);
    return request_parameter(form, name, &value) < 0 || writer_len(&value) > 0;
}

/* Sends the access token. It expires no later than the token that it was exchanged for. */
static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[256];
    struct writer out = writer_of(body, sizeof(body));
    if (answer->kind != USERS_OBJECT)
        return false;
    uint64_t now_ms = clock_wall_ms(), end_ms = answer->object.now.token.expires_ms;
    bool ends_first = end_ms != 0 && end_ms < now_ms + TOKEN_ACCESS_MS;
    json_begin(&out, nullptr, '{');
    json_add_string(&out, "access_token", bytes_of(x->text, TOKENS_SECRET_BYTES));
    json_add_string(&out, "token_type", bytes_of_text("Bearer"));
    json_add_u64(&out, "expires_in",
                 (!ends_first       ? TOKEN_ACCESS_MS
                  : end_ms > now_ms ? end_ms - now_ms
                                    : 0) /
                     1000);
    /* If the client asked for any scope, the response names the token's role (RFC 6749 §3.3). */
    if (x->oauth.has_scope)
        json_add_string(&out, "scope", bytes_of_text(token_role_text(x->scope.role)));
    json_end(&out, '}');
    writes_answer_json(x, answer, writer_bytes(&out), bytes_of_text(""));
    return true;
}

/* Reads the client's id and secret from the body, or from Basic authentication, where both are
 * form-encoded too (§2.3.1). Returns nullptr, or what is wrong with the request. */
static const char *read_client(const struct request *form, struct writer *id, struct writer *secret)
{
    uint8_t halves[2][3 * VALUE_BYTES_MAX];
    struct writer user = writer_of(halves[0], sizeof(halves[0])),
                  password = writer_of(halves[1], sizeof(halves[1]));
    if (!access_read_basic(form, &user, &password))
        return request_parameter(form, "client_secret", secret) < 0 ||
                       request_parameter(form, "client_id", id) < 0
                   ? "client_id and client_secret must each be given once, and be form-encoded"
                   : nullptr;
    if (request_decode(writer_bytes(&password), secret) != 0 ||
        request_decode(writer_bytes(&user), id) != 0)
        return "both halves of Basic must be form-encoded";
    return has_value(form, "client_secret")
               ? "send client_secret either by Basic or in the form, not in both"
               : nullptr;
}

void oauth_post(struct exchange *x)
{
    uint8_t values[3][VALUE_BYTES_MAX], hash[DIGEST_BYTES];
    struct writer grant = writer_of(values[0], VALUE_BYTES_MAX),
                  id = writer_of(values[1], VALUE_BYTES_MAX),
                  secret = writer_of(values[2], VALUE_BYTES_MAX);
    struct request form = x->request;
    form.query = form.body;
    x->oauth.has_scope = has_value(&form, "scope");
    const char *fault = read_client(&form, &id, &secret);
    if (!request_is_form(&form) || request_is_coded(&form) || form.too_big)
        fault = "send a short, uncompressed body of the type application/x-www-form-urlencoded";
    else if (request_parameter(&form, "grant_type", &grant) <= 0 || writer_len(&grant) == 0)
        fault = "grant_type must be given once";
    digest_sha256(writer_bytes(&secret), x->scope.hash);
    if (bytes_begin(writer_bytes(&secret), TOKEN_PREFIX))
        x->target = (struct scope){.token = bytes_of(x->scope.hash, sizeof(x->scope.hash))};
    struct reader in = reader_of(writer_bytes(&id));
    struct users_command command = {.kind = USERS_EXCHANGE,
                                    .exchange = {json_get_u64(&in), bytes_of(hash, sizeof(hash))}};
    if (fault != nullptr) {
        refuse(x, 400, "invalid_request", fault);
    } else if (!bytes_equal(writer_bytes(&grant), bytes_of_text("client_credentials"))) {
        refuse(x, 400, "unsupported_grant_type", "grant_type must be client_credentials");
    } else if (!reader_done(&in) || x->target.token.len == 0) {
        refuse(x, 401, "invalid_client", WRONG_CLIENT);
    } else {
        x->call.patient = true;
        tokens_make_secret(x, hash);
        writes_submit(x, &command, on_written);
    }
}
