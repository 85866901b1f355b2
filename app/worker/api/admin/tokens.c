/*
 * /tokens and /tokens/{id}. Only the request that creates a token sees its secret. The cluster
 * stores a hash.
 *
 * A POST with an unknown field gets 422, because ignoring a misspelt `directory` would create a
 * token for all directories. A customer who creates a token through a set-up link may not name it
 * `rollcallctl` or `console-session`, which are names that Rollcall itself uses.
 */
#include "app/worker/api/admin/admin.h"

#include "app/shared/digest.h"
#include "app/worker/http/idempotency.h"
#include "app/shared/public_url.h"
#include "app/worker/api/reading.h"
#include "app/worker/api/writes.h"
#include "raft/sys/clock.h"

#include <sys/random.h>

#define PATH          "/tokens"
#define NO_SUCH_TOKEN "there is no token with this id"

static void add_secret(struct writer *out, const struct exchange *x, uint64_t role)
{
    struct bytes secret = bytes_of(x->text, TOKENS_SECRET_BYTES);
    json_add_string(out, "token", secret);
    /* The secret goes in the URL's fragment, which browsers never send. */
    if (role == TOKEN_SETUP) {
        uint8_t store[OPTIONS_URL_BYTES_MAX + TOKENS_SECRET_BYTES + 16];
        struct writer url = writer_of(store, sizeof(store));
        put_raw(&url, public_url().len > 0 ? public_url() : x->request.origin);
        put_text(&url, "/setup/#");
        put_raw(&url, secret);
        json_add_string(out, "url", writer_bytes(&url));
    }
}

/* --- reads ------------------------------------------------------------------------------------ */

/* Writes the query parameters of the link to the next page, including any `directory` filter. */
static void put_after(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct reader like = reader_of(x->call.ask.list.text);
    struct bytes directory = get_admin_object(&like).token.directory;
    objects_put_after(out, x, in);
    put_text(out, directory.len > 0 ? "&directory=" : "");
    put_raw(out, directory);
}

static const struct listing_kind kind = {PATH, CALL_BY_FIELDS, objects_put, put_after,
                                         NO_SUCH_TOKEN};

void tokens_get_all(struct exchange *x)
{
    if (overviews_get(x, ADMIN_TOKEN))
        return;
    const char *fault = listing_begin(x, &kind);
    if (reading_number(&x->request, "after", 0, USER_ID_MAX, &x->call.ask.list.after) < 0)
        fault = "`after` must be the id of a token, given once";
    struct writer name = writer_of(x->text, DIRECTORY_NAME_BYTES_MAX);
    int found = request_parameter(&x->request, "directory", &name);
    if (found < 0 || (found > 0 && !directory_name_valid(writer_bytes(&name))))
        fault = "`directory` must be the name of a directory, given once; leave it out for all";
    objects_select(x, (struct admin_object){ADMIN_TOKEN, .token.directory = writer_bytes(&name)});
    listing_ask(x, fault);
}

void tokens_get(struct exchange *x)
{
    objects_get(x, &kind, ADMIN_TOKEN);
}

/* --- writes ----------------------------------------------------------------------------------- */

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    if (answer->kind == USERS_OBJECT && x->request.method == METHOD_POST) {
        fields_put(&out, x, &answer->object.now);
        add_secret(&out, x, answer->object.now.token.role);
        objects_answer(x, answer, PATH, &out);
    } else if (answer->kind == USERS_NOT_FOUND && answer->not_found.id == 0) {
        writes_answer_problem(x, answer, PROBLEM_INVALID_BODY, "directory: " NO_SUCH_DIRECTORY);
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_TOKEN);
    } else if (answer->kind == USERS_REJECTED &&
               (x->noted.directory[0] != '\0' || x->scope.role == TOKEN_SUPPORT)) {
        writes_answer_problem(x, answer, PROBLEM_INVALID_BODY,
                              "name: a set-up link cannot use `rollcallctl` or `" TOKEN_OF_CONSOLE
                              "`; choose another name");
    } else if (answer->kind == USERS_OVER_LIMIT) {
        writes_answer_problem(x, answer, PROBLEM_CONFLICT,
                              "too many tokens in this directory, or too many repeats under this "
                              "key: revoke a token first");
    } else {
        return false;
    }
    return true;
}

/* Returns the request's first error, or nullptr. If the role does not fit the directory, that error
 * is reported before an error in `expires`. */
static const char *fault_of(const struct fields_request *r)
{
    const struct admin_token *token = &r->command.admin.wanted.token;
    bool expires = body_has(r->values[ADMIN_TOKEN_expires_ms]);
    if ((r->fault == nullptr || expires) && admin_token_fault(token) != nullptr)
        return admin_token_fault(token);
    bool has_passed = r->fault == nullptr && expires && token->expires_ms <= clock_wall_ms();
    return has_passed ? "expires: this time has passed" : r->fault;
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
 * Creates a token. The request may be retried, also at another worker, and each try generates a
 * different secret. All tries have the same idempotency key and fingerprint (a digest of the
 * command without the secret), so the node creates only one token. tokens_make_secret gives each
 * try its own request id, so the node still applies each try, and adds its secret to that token.
 * Whichever response reaches the client therefore has a valid secret.
 */
void tokens_post(struct exchange *x)
{
    struct fields_request r;
    uint8_t hash[DIGEST_BYTES];
    struct writer encoded = writer_of(x->command, sizeof(x->command));
    if (!fields_read(x, ADMIN_TOKEN, ADMIN_CREATE, &r))
        return;
    r.fault = fault_of(&r);
    struct users_command wanted = {.kind = USERS_ADMIN, .admin = r.command.admin};
    /* The fingerprint is stored with the idempotency key, and a retry must have the same one after
     * any upgrade. So it is computed from the command's old encoding, where there is one. */
    released_downgrade(&wanted);
    users_command_put(&encoded, &wanted);
    r.command.key.fingerprint = idempotency_digest(writer_bytes(&encoded));
    if (!r.command.keyed)
        r.command.key.id = idempotency_scoped(&x->request.id, x->scope.at);
    r.command.keyed = true;
    tokens_make_secret(x, hash);
    r.command.admin.wanted.token.hash = bytes_of(hash, sizeof(hash));
    objects_submit(x, &r, on_written);
}

void tokens_delete(struct exchange *x)
{
    struct fields_request r;
    if (fields_read(x, ADMIN_TOKEN, ADMIN_DELETE, &r))
        objects_submit(x, &r, on_written);
}
