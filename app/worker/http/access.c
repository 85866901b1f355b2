#include "app/worker/http/access.h"

#include "app/shared/digest.h"
#include "raft/directory/protocol/scope.h"

#include <stdlib.h>
#include <string.h>

void access_init(struct access *access, const char *path, bool open)
{
    assert(path == nullptr || !open); /* options.c refuses both */
    *access = (struct access){.path = path, .open = open};
}

void access_done(struct access *access)
{
    free(access->tokens);
    *access = (struct access){0};
}

int access_load(struct access *access, struct token_file_fault *ret_fault)
{
    if (access->path == nullptr)
        return 0;
    struct token *tokens;
    size_t count;
    int error = token_file_read(access->path, &tokens, &count, ret_fault);
    if (error != 0)
        return error;
    free(access->tokens);
    access->tokens = tokens;
    access->count = count;
    return 0;
}

/* --- a request -------------------------------------------------------------------------------- */

/* By the address that was asked. What is not known is not loopback. */
static bool is_loopback(struct bytes address)
{
    return bytes_begin(address, "127.") || bytes_begin(address, "::ffff:127.") ||
           bytes_begin(address, "unix:") || bytes_equal(address, bytes_of_text("::1"));
}

/* The forms of an Authorization header. Those from FORM_BEARER on have a token. */
enum form {
    FORM_NONE,
    FORM_OTHER,
    FORM_BAD_BASIC,
    FORM_BEARER,
    FORM_DOUBLED,
    FORM_BARE,
    FORM_BASIC
};

#define PASSWORD_BYTES_MAX 1024u

static bool is_scheme(struct bytes word, const char *scheme)
{
    return word.len == strlen(scheme) && strncasecmp((const char *)word.at, scheme, word.len) == 0;
}

/*
 * Writes what follows the first colon in a base64 text (RFC 7617), and to `user` what precedes it;
 * false if nothing follows. Every further spelling that it accepted would be one more key for
 * $sender in deploy/nginx/guard.conf.
 */
static bool put_password(struct writer *out, struct writer *user, struct bytes text)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    unsigned bits = 0, count = 0;
    bool after_colon = false;
    while (text.len > 0 && text.at[text.len - 1] == '=')
        text.len--;
    for (size_t i = 0; i < text.len; i++) {
        const char *digit = memchr(digits, text.at[i], sizeof(digits) - 1);
        if (digit == nullptr)
            return false;
        bits = (bits & 0xff) << 6 | (unsigned)(digit - digits);
        count += 6;
        if (count < 8)
            continue;
        count -= 8;
        uint8_t byte = (uint8_t)(bits >> count);
        if (after_colon || byte != ':')
            put_u8(after_colon ? out : user, byte);
        after_colon |= byte == ':';
    }
    return text.len % 4 != 1 && !out->bad && writer_len(out) > 0;
}

/* Schemes ignore case (RFC 9110 §11.1). The token borrows from the header, or from `store`. */
static enum form form_of(struct bytes authorization, uint8_t store[static PASSWORD_BYTES_MAX],
                         struct bytes *ret_token)
{
    struct reader in = reader_of(authorization);
    struct writer password = writer_of(store, PASSWORD_BYTES_MAX);
    struct bytes first = token_word(&in), second = token_word(&in), third = token_word(&in);
    if (is_scheme(first, "basic")) {
        bool good = third.len == 0 && put_password(&password, &(struct writer){0}, second);
        *ret_token = writer_bytes(&password);
        return good ? FORM_BASIC : FORM_BAD_BASIC;
    }
    if (!is_scheme(first, "bearer")) {
        *ret_token = first;
        return first.len == 0 ? FORM_NONE : second.len == 0 ? FORM_BARE : FORM_OTHER;
    }
    *ret_token = third.len == 0 ? second : third;
    if (third.len == 0)
        return FORM_BEARER;
    return is_scheme(second, "bearer") && token_word(&in).len == 0 ? FORM_DOUBLED : FORM_OTHER;
}

bool access_read_basic(const struct request *request, struct writer *user, struct writer *password)
{
    struct reader in = reader_of(request->authorization);
    return is_scheme(token_word(&in), "basic") && put_password(password, user, token_word(&in)) &&
           !user->bad && token_word(&in).len == 0;
}

bool access_has_scim_form(const struct request *request)
{
    uint8_t store[PASSWORD_BYTES_MAX];
    struct bytes token;
    return form_of(request->authorization, store, &token) > FORM_BEARER;
}

const char *access_describe(const struct request *request)
{
    static const char *const texts[] = {
        [FORM_NONE] = "no `Authorization` header came",
        [FORM_OTHER] = "the header had another scheme, or more words than a scheme and a token",
        [FORM_BAD_BASIC] = "the header had `Basic`, but no `user:password` in base64",
        [FORM_BEARER] = "it came after `Bearer`",
        [FORM_DOUBLED] = "it came after a doubled `Bearer`",
        [FORM_BARE] = "it came bare, without `Bearer`",
        [FORM_BASIC] = "it came as the password of `Basic`",
    };
    static_assert(ARRAY_LEN(texts) == FORM_BASIC + 1, "every form has a text");
    uint8_t store[PASSWORD_BYTES_MAX];
    struct bytes token;
    enum form form = form_of(request->authorization, store, &token);
    return form == FORM_BEARER && token.len == 0 ? "nothing came after `Bearer`" : texts[form];
}

/* Looks at every token, so that the time it takes says nothing about any. */
static const struct token *find_token(const struct access *access,
                                      const uint8_t hash[static DIGEST_BYTES])
{
    static_assert(DIGEST_BYTES == TOKEN_HASH_BYTES, "a token is known by its SHA-256");
    const struct token *found = nullptr;
    for (size_t i = 0; i < access->count; i++)
        if (digest_equal(access->tokens[i].hash, hash))
            found = &access->tokens[i];
    return found;
}

/* Returns true if the bytes are not empty, and each is one of the characters. */
static bool consists_of(struct bytes text, const char *characters)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.at[i] == '\0' || strchr(characters, text.at[i]) == nullptr)
            return false;
    return text.len > 0;
}

static bool is_same_word(struct bytes a, struct bytes b)
{
    return a.len == b.len && strncasecmp((const char *)a.at, (const char *)b.at, a.len) == 0;
}

/*
 * A foreign web page can make its own name point to this machine (DNS rebinding), but no address.
 * deploy/nginx/guard.conf has the same rule, and an operator's own `location` does not.
 */
static bool is_known_host(const struct access *access, struct bytes host)
{
    if (host.len == 0 || host.at[0] == '[')
        return true;
    const uint8_t *colon = memchr(host.at, ':', host.len);
    struct bytes name = bytes_of(host.at, colon != nullptr ? (size_t)(colon - host.at) : host.len);
    if (name.len > 0 && name.at[name.len - 1] == '.')
        name.len--;
    if (consists_of(name, "0123456789.") || is_same_word(name, bytes_of_text("localhost")))
        return true;
    for (const char *at = access->names; at != nullptr && *at != '\0';
         at += strspn(at, " \t\r\n")) {
        size_t len = strcspn(at, " \t\r\n");
        if (len > 0 && is_same_word(name, bytes_of(at, len)))
            return true;
        at += len;
    }
    return false;
}

static bool is_write(enum method method)
{
    return method != METHOD_GET && method != METHOD_HEAD && method != METHOD_OPTIONS;
}

static enum access_verdict authorize_in_trial(const struct access *access,
                                              const struct request *request)
{
    if (!is_loopback(request->address))
        return request->route.guarded ? ACCESS_GUARDED : ACCESS_UNSET;
    if (access->proxied || request->forwarded)
        return ACCESS_FORWARDED;
    if (!is_known_host(access, request->host))
        return ACCESS_FOREIGN_HOST;
    if (request->cross_origin && is_write(request->method))
        return ACCESS_CROSS_ORIGIN;
    return ACCESS_GRANTED;
}

static enum access_verdict authorize_without_token(const struct access *access,
                                                   const struct request *request)
{
    if (!access->open)
        return access->trial ? authorize_in_trial(access, request) : ACCESS_CLOSED;
    bool is_direct = is_loopback(request->address) && !access->proxied && !request->forwarded;
    if (request->route.guarded)
        return is_direct ? ACCESS_GRANTED : ACCESS_GUARDED;
    return ACCESS_GRANTED;
}

enum access_verdict access_authorize(const struct access *access, unsigned needed,
                                     const struct request *request, struct access_scope *ret_scope)
{
    *ret_scope = (struct access_scope){0};
    if (needed == TOKEN_NONE)
        return ACCESS_GRANTED;
    uint8_t store[PASSWORD_BYTES_MAX];
    struct bytes text;
    enum form form = form_of(request->authorization, store, &text);
    bool has_token =
        request->route.scim || request->astray ? form >= FORM_BEARER : form == FORM_BEARER;
    bool replicated = has_token && bytes_begin(text, TOKEN_PREFIX);
    if (access->path == nullptr && !replicated && !request->route.scim)
        return authorize_without_token(access, request);
    if (!has_token)
        return ACCESS_NO_TOKEN;
    digest_sha256(text, ret_scope->hash);
    const struct token *token = find_token(access, ret_scope->hash);
    if (token == nullptr && !replicated)
        return ACCESS_UNKNOWN_TOKEN;
    memcpy(ret_scope->at, ret_scope->hash, sizeof(ret_scope->at));
    if (token == nullptr)
        return ACCESS_REPLICATED;
    memcpy(ret_scope->name, token->name, sizeof(ret_scope->name));
    ret_scope->role = token->role;
    if (!token_role_suffices(token->role, needed))
        return ACCESS_TOO_SMALL;
    return ACCESS_GRANTED;
}
