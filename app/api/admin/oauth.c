/* POST /oauth/token: the client credentials grant of RFC 6749 §4.4. A client is a replicated token.
 */
#include "app/api/admin/admin.h"

#include "app/api/writes.h"
#include "app/http/digest.h"
#include "raft/sys/clock.h"

#define VALUE_BYTES_MAX 256u

static void refuse(struct exchange *x, unsigned status, const char *code, const char *detail)
{
    respond(x, &(struct response){.status = status, .scim_type = code, .detail = detail});
}

/* An access token ends with its client's token, if that comes first. */
static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[256];
    struct writer out = writer_of(body, sizeof(body));
    if (answer->kind != USERS_OBJECT)
        return false;
    uint64_t now_ms = clock_wall_ms(), end_ms = answer->object.now.token.expires_ms;
    bool ends_first = end_ms != 0 && end_ms < now_ms + TOKEN_ACCESS_MS;
    json_begin(&out, NULL, '{');
    json_add_string(&out, "access_token", bytes_of(x->text, TOKENS_SECRET_BYTES));
    json_add_string(&out, "token_type", bytes_of_text("Bearer"));
    json_add_u64(&out, "expires_in",
                 (!ends_first       ? TOKEN_ACCESS_MS
                  : end_ms > now_ms ? end_ms - now_ms
                                    : 0) /
                     1000);
    json_end(&out, '}');
    writes_answer_json(x, answer, writer_bytes(&out), bytes_of_text(""));
    return true;
}

/* Both halves of Basic are form-encoded (§2.3.1). Returns NULL, or what is wrong with the request.
 */
static const char *read_client(const struct request *form, struct writer *id, struct writer *secret)
{
    uint8_t halves[2][3 * VALUE_BYTES_MAX];
    struct writer user = writer_of(halves[0], sizeof(halves[0])),
                  password = writer_of(halves[1], sizeof(halves[1]));
    if (!access_read_basic(form, &user, &password))
        return request_parameter(form, "client_id", id) < 0 ||
                       request_parameter(form, "client_secret", secret) < 0
                   ? "client_id and client_secret must each be given once, and be form-encoded"
                   : NULL;
    if (request_has_parameter(form, "client_secret"))
        return "send client_secret either by Basic or in the form, not in both";
    return request_decode(writer_bytes(&user), id) != 0 ||
                   request_decode(writer_bytes(&password), secret) != 0
               ? "both halves of Basic must be form-encoded"
               : NULL;
}

void oauth_post(struct exchange *x)
{
    uint8_t values[3][VALUE_BYTES_MAX], hash[DIGEST_BYTES];
    struct writer grant = writer_of(values[0], VALUE_BYTES_MAX),
                  id = writer_of(values[1], VALUE_BYTES_MAX),
                  secret = writer_of(values[2], VALUE_BYTES_MAX);
    struct request form = x->request;
    form.query = form.body;
    const char *fault =
        !request_is_form(&form) || request_is_coded(&form) || form.too_big
            ? "send a short, uncompressed body of the type application/x-www-form-urlencoded"
        : request_parameter(&form, "grant_type", &grant) <= 0 ? "grant_type must be given once"
                                                              : read_client(&form, &id, &secret);
    struct reader in = reader_of(writer_bytes(&id));
    struct users_command command = {.kind = USERS_EXCHANGE,
                                    .exchange = {json_get_u64(&in), bytes_of(hash, sizeof(hash))}};
    if (fault != NULL) {
        refuse(x, 400, NULL, fault);
    } else if (!bytes_equal(writer_bytes(&grant), bytes_of_text("client_credentials"))) {
        refuse(x, 400, "unsupported_grant_type", "grant_type must be client_credentials");
    } else if (!reader_done(&in) || !bytes_begin(writer_bytes(&secret), TOKEN_PREFIX)) {
        refuse(x, 401, NULL, NULL);
    } else {
        digest_sha256(writer_bytes(&secret), x->scope.hash);
        x->target = (struct scope){.token = bytes_of(x->scope.hash, sizeof(x->scope.hash))};
        x->call.patient = true;
        tokens_make_secret(x, hash);
        writes_submit(x, &command, on_written);
    }
}
