/* /tokens and /tokens/{id}. A secret exists only in the exchange of the request that creates it. */
#include "app/api/admin/admin.h"

#include "app/http/digest.h"
#include "app/http/idempotency.h"
#include "app/http/public_url.h"
#include "app/api/reading.h"
#include "app/http/timestamp.h"
#include "app/api/writes.h"
#include "raft/sys/clock.h"

#include <sys/random.h>

#define PATH          "/tokens"
#define NO_SUCH_TOKEN "there is no token with this id"

/* `secret` is empty if it is not to be shown. */
static void put_json(struct writer *out, const struct exchange *x, struct token_info info,
                     struct bytes secret)
{
    enum token_role role = info.role <= TOKEN_SETUP ? (enum token_role)info.role : TOKEN_NONE;
    json_begin(out, NULL, '{');
    json_add_u64(out, "id", info.id);
    json_add_string(out, "name", info.name);
    json_add_string(out, "role", bytes_of_text(token_role_text(role)));
    if (info.directory.len > 0)
        json_add_string(out, "directory", info.directory);
    timestamp_add(out, "created", info.created_ms);
    if (info.expires_ms != 0)
        timestamp_add(out, "expires", info.expires_ms);
    timestamp_add_or_null(out, "last_used", info.used_ms);
    if (secret.len > 0)
        json_add_string(out, "token", secret);
    if (secret.len > 0 && role == TOKEN_SETUP) { /* A browser sends no fragment to any server. */
        uint8_t store[OPTIONS_URL_BYTES_MAX + TOKENS_SECRET_BYTES + 16];
        struct writer url = writer_of(store, sizeof(store));
        put_raw(&url, public_url().len > 0 ? public_url() : x->request.origin);
        put_text(&url, "/setup/#");
        put_raw(&url, secret);
        json_add_string(out, "url", writer_bytes(&url));
    }
    json_end(out, '}');
}

/* --- reads ------------------------------------------------------------------------------------ */

static void put_item(struct writer *out, const struct exchange *x, struct reader *in)
{
    put_json(out, x, get_token_info(in), bytes_of(NULL, 0));
}

static void put_after(struct writer *out, const struct exchange *x, struct reader *in)
{
    (void)x;
    put_text(out, "&after=");
    put_decimal(out, get_token_info(in).id);
}

static const struct listing_kind kind = {PATH, CALL_BY_TOKENS, put_item, put_after, NO_SUCH_TOKEN};

void tokens_get_all(struct exchange *x)
{
    const char *fault = listing_begin(x, &kind);
    if (reading_number(&x->request, "after", 0, USER_ID_MAX, &x->call.ask.list.after) < 0)
        fault = "`after` must be the id of a token, given once";
    listing_ask(x, fault);
}

void tokens_get(struct exchange *x)
{
    listing_get_one(x, &kind);
}

/* --- writes ----------------------------------------------------------------------------------- */

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX], location[32];
    struct writer out = writer_of(body, sizeof(body)), path = writer_of(location, sizeof(location));
    if (answer->kind == USERS_TOKEN && x->request.method == METHOD_POST) {
        put_json(&out, x, answer->token.info, bytes_of(x->text, TOKENS_SECRET_BYTES));
        put_text(&path, PATH "/");
        put_decimal(&path, answer->token.info.id);
        writes_answer_json(x, answer, writer_bytes(&out), writer_bytes(&path));
    } else if (answer->kind == USERS_NOT_FOUND && answer->not_found.id == 0) {
        writes_answer_problem(x, answer, PROBLEM_INVALID_BODY, "directory: " NO_SUCH_DIRECTORY);
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_TOKEN);
    } else if (answer->kind == USERS_OVER_LIMIT) {
        writes_answer_problem(x, answer, PROBLEM_CONFLICT,
                              "too many tokens in this directory, or too many repeats under this "
                              "key: revoke a token first");
    } else {
        return false;
    }
    return true;
}

/* The form is closed, because a misspelt `directory` or `expires` would give a stronger token. */
enum { NAME, ROLE, DIRECTORY, EXPIRES, MEMBERS };
static const struct body_form form = {
    MEMBERS, {"name", "role", "directory", "expires"}, .closed = true};

/* Returns NULL, or what is wrong with the members. */
static const char *read_token(const struct bytes values[MEMBERS], struct writer *store,
                              struct users_add_token *token)
{
    char name[TOKEN_NAME_MAX + 1];
    enum token_role role = TOKEN_SETUP;
    token->name = body_string(values[NAME], store);
    if (!token_name_read(token->name, name))
        return "name: it must be a string of 1 to 64 letters, digits, '-', '_', '.' and '@'";
    struct bytes role_text = body_string(values[ROLE], store);
    if (!token_role_read(role_text, &role) &&
        !bytes_equal(role_text, bytes_of_text(token_role_text(TOKEN_SETUP))))
        return "role: it must be \"read\", \"write\", \"admin\" or \"setup\"";
    token->role = (uint8_t)role;
    token->directory = body_string(values[DIRECTORY], store);
    if (body_has(values[DIRECTORY]) && !directory_name_valid(token->directory))
        return "directory: it must be the name of a directory, or null for all";
    if (token->directory.len > 0 && role == TOKEN_ADMIN)
        return "role: a token that is bound to a directory has the role \"read\" or \"write\"";
    if (token->directory.len == 0 && role == TOKEN_SETUP)
        return "directory: a set-up link must be bound to one";
    if (!body_has(values[EXPIRES]))
        return NULL;
    if (!timestamp_read(body_string(values[EXPIRES], store), &token->expires_ms))
        return "expires: it must be a time as in RFC 3339, such as \"2040-01-31T12:00:00Z\", or "
               "null";
    return token->expires_ms > clock_wall_ms() ? NULL : "expires: this time has passed";
}

void tokens_make_secret(struct exchange *x, uint8_t ret_hash[static TOKEN_HASH_BYTES])
{
    uint8_t random[32];
    ssize_t got = getrandom(random, sizeof(random), 0);
    assert(got == (ssize_t)sizeof(random)); /* getrandom(2) gives up to 256 bytes in one piece */
    struct writer secret = writer_of(x->text, TOKENS_SECRET_BYTES);
    put_text(&secret, TOKEN_PREFIX);
    put_hex_bytes(&secret, bytes_of(random, sizeof(random)));
    digest_sha256(writer_bytes(&secret), ret_hash);
    x->request.id = idempotency_scoped(&x->request.id, ret_hash);
}

/*
 * Each try of a request, at whichever worker, has a secret of its own. All tries have one key and
 * one fingerprint, so they create one token. Their request ids differ, so the node adds each secret
 * to that token, and whichever answer reaches the client is valid.
 */
void tokens_post(struct exchange *x)
{
    struct users_command command = {.kind = USERS_ADD_TOKEN};
    struct bytes values[MEMBERS];
    uint8_t texts[256], hash[DIGEST_BYTES];
    struct writer store = writer_of(texts, sizeof(texts));
    if (!writes_read_object(x, &command, &form, values))
        return;
    const char *fault = read_token(values, &store, &command.add_token);
    if (fault != NULL) {
        respond_problem(x, PROBLEM_INVALID_BODY, fault);
        return;
    }
    struct users_command wanted = {.kind = USERS_ADD_TOKEN, .add_token = command.add_token};
    struct writer encoded = writer_of(x->command, sizeof(x->command));
    users_command_put(&encoded, &wanted);
    command.key.fingerprint = idempotency_digest(writer_bytes(&encoded));
    if (!command.keyed)
        command.key.id = idempotency_scoped(&x->request.id, x->scope.at);
    command.keyed = true;
    tokens_make_secret(x, hash);
    command.add_token.hash = bytes_of(hash, sizeof(hash));
    writes_submit(x, &command, on_written);
}

void tokens_delete(struct exchange *x)
{
    struct users_command command = {.kind = USERS_REVOKE_TOKEN,
                                    .revoke_token = {x->request.user_id}};
    if (writes_read_fields(x, &command))
        writes_submit(x, &command, on_written);
}
