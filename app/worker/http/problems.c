#include "app/worker/http/problems.h"

#include "app/shared/public_url.h"

/* Most bytes of a page; the longest is the index. */
#define HTML_BYTES_MAX ((8u << 10) + PROBLEMS_COUNT * OPTIONS_URL_BYTES_MAX)
static_assert(HTML_BYTES_MAX + RESPONSE_HEAD_BYTES_MAX < FASTCGI_WRITE_BYTES_MAX,
              "an answer of one piece");

#define NOTHING "No. Nothing was changed, and no id was used."
/* The replicated state gives these answers, so it also remembers them. */
#define KEPT                                                                                   \
    " Under an <code>Idempotency-Key</code> this answer is kept for a day: use a new key for " \
    "the next request."
#define PERHAPS "Perhaps. A request that reads changes nothing; a write may have been executed."

/* W(name, was anything executed?, what it means, what to do): as HTML. One for each of PROBLEMS. */
/* clang-format off */
#define PROBLEM_WORDS(W) \
    W(PROBLEM_BAD_REQUEST, NOTHING, \
      "The request is not well-formed HTTP, or one of its header fields cannot be read: the " \
      "field is repeated, <code>If-Match</code> is not a list of entity tags, or " \
      "<code>Idempotency-Key</code> is not a valid key.", \
      "Correct the request as <code>detail</code> says. The same request will be refused " \
      "again.") \
    W(PROBLEM_MALFORMED_JSON, NOTHING, \
      "The body is not one valid JSON value; <code>detail</code> gives the line and column.", \
      "Send valid JSON in UTF-8, with nothing after it.") \
    W(PROBLEM_INVALID_PARAMETER, NOTHING, \
      "A query parameter is repeated, has an invalid value, is misspelt, or is another API's " \
      "word for paging, filtering or sorting. Other unknown parameters are ignored.", \
      "Correct the parameter that <code>detail</code> names.") \
    W(PROBLEM_UNAUTHORIZED, NOTHING, \
      "This server requires a token, and the request had none, or one that is unknown, " \
      "revoked or expired.", \
      "Send <code>Authorization: Bearer</code> and the token. The operator of this server " \
      "creates tokens with <code>rollcallctl token</code> or at <code>/tokens</code>.") \
    W(PROBLEM_FORBIDDEN, NOTHING, \
      "The token is valid, but its role does not allow this request: <em>read</em> may read " \
      "users, <em>write</em> may also change them, <em>admin</em> may also see the cluster " \
      "and its metrics, and manage directories and tokens. Or there are no tokens, and only " \
      "this machine itself may send requests.", \
      "Use a token with the role that <code>detail</code> names.") \
    W(PROBLEM_NOT_FOUND, NOTHING, \
      "There is no such user, directory or token, or this path does not exist. A token that " \
      "is bound to a directory finds no other. Ids of deleted users are never reused.", \
      "Find the user by <code>/users?email=</code> or <code>/users?name=</code>, or in the " \
      "list. To create one, POST to <code>/users</code>; the server chooses the id." KEPT) \
    W(PROBLEM_METHOD_NOT_ALLOWED, NOTHING, \
      "This path exists, but does not support this method.", \
      "Use a method that <code>Allow</code> names.") \
    W(PROBLEM_EMAIL_TAKEN, NOTHING, \
      "Another user already has this email. Emails that differ only in the case of ASCII " \
      "letters count as equal. <code>detail</code> names the user who has it.", \
      "Use another email, or remove it from that user first." KEPT) \
    W(PROBLEM_CONFLICT, NOTHING, \
      "The directory exists already, is <code>default</code> and cannot be deleted, or has as " \
      "many tokens as it may have.", \
      "Choose another name, or revoke a token, as <code>detail</code> says." KEPT) \
    W(PROBLEM_OTHER_APPLICATION, NOTHING, \
      "A token with another name reports the removals of this directory. Only one " \
      "application may, so that it cannot confirm what another has failed to do.", \
      "Switch the option <code>report</code> off in one application. To hand the report over, " \
      "DELETE the directory's <code>/warnings/application</code>." KEPT) \
    W(PROBLEM_LIST_CHANGED, NOTHING, \
      "Going live deactivates the unmatched users, and one of them was added or changed after " \
      "the index that <code>seen</code> names.", \
      "Read <code>/users?claimed=false</code> again, review it, and send its " \
      "<code>Raft-Index</code>." KEPT) \
    W(PROBLEM_CREATION_REFUSED, NOTHING, \
      "Going live would deactivate a user whom the identity provider has tried to send. The " \
      "directory's <code>/connection</code> lists such users.", \
      "Correct the failure that <code>/refusals</code> shows, and let the provider retry. To go " \
      "live anyway, first DELETE the directory's <code>/warnings/refused</code>." KEPT) \
    W(PROBLEM_CHANGES_GONE, NOTHING, \
      "The feed cannot continue from this cursor. Either deletions that came after it " \
      "are forgotten (the server remembers a million deletions, for 30 days), or the cursor " \
      "is from another directory, view or cluster, as after a restore.", \
      "Begin again: read <code>/changes</code> without <code>since</code>. After the last " \
      "page, remove every user from your copy that was on none of the pages.") \
    W(PROBLEM_PRECONDITION_FAILED, NOTHING, \
      "The user has changed since you read it, or its state does not match " \
      "<code>If-Match</code> or <code>If-None-Match</code>. A weak tag never matches " \
      "<code>If-Match</code>: if a compressing proxy has added <code>W/</code>, remove it.", \
      "GET it again, look at what others changed, and send the request with the new " \
      "<code>ETag</code>. (The <code>ETag</code> of this answer is the current one.)" KEPT) \
    W(PROBLEM_BODY_TOO_LARGE, NOTHING, \
      "The body is longer than 65,536 bytes.", \
      "Send a shorter one: a user needs no more than a few thousand bytes.") \
    W(PROBLEM_MEDIA_TYPE, NOTHING, \
      "The type of the body is not supported: POST, PUT and PATCH take " \
      "<code>application/json</code>, PATCH also " \
      "<code>application/merge-patch+json</code>. " \
      "Or the body has a <code>Content-Encoding</code>, such as gzip; none is supported.", \
      "Send a type that <code>Accept</code> or <code>Accept-Patch</code> names, and name it " \
      "in <code>Content-Type</code>. If the answer has <code>Accept-Encoding: " \
      "identity</code>, send the body without <code>Content-Encoding</code>.") \
    W(PROBLEM_INVALID_USER, NOTHING, \
      "The body is JSON, but not a valid user: a member is missing, repeated, of the wrong " \
      "type or too long.", \
      "Correct the member that <code>detail</code> names. A name is a string of at most " \
      "1,024 bytes. An email is an address of at most 254 bytes, without blanks or invisible " \
      "characters.") \
    W(PROBLEM_INVALID_BODY, NOTHING, \
      "The body is JSON, but not a valid directory or token.", \
      "Correct the member that <code>detail</code> names.") \
    W(PROBLEM_ID_REUSED, \
      "Not this request: it changed nothing. The first request with this id was answered.", \
      "This <code>Rollcall-Request-Id</code> was already used for another request, with " \
      "another method, path, condition or body.", \
      "Leave this header field out: the server gives each request its own id. A proxy that " \
      "sets it must use a new id for each request of a client.") \
    W(PROBLEM_KEY_REUSED, \
      "Not this request: it changed nothing. The first request with this key was answered.", \
      "This <code>Idempotency-Key</code> was already used for another request, with another " \
      "method, path, condition or body.", \
      "Use a new key for each request. Use a key again only to repeat exactly the same " \
      "request.") \
    W(PROBLEM_TOO_MANY_REQUESTS, NOTHING, \
      "This client sends more requests than one client may, or its directory has too many " \
      "requests, streams or long lists under way, or is frozen.", \
      "Wait as long as <code>Retry-After</code> says, then repeat the request, and send " \
      "fewer per second.") \
    W(PROBLEM_NOT_CONFIGURED, NOTHING, \
      "The operator of this server has not switched this feature on.", \
      "Ask the operator for the settings that <code>detail</code> names.") \
    W(PROBLEM_UNAVAILABLE, NOTHING, \
      "The request could not be executed just now: too many requests are under way, the " \
      "cluster has no leader, the node cannot be reached or is overloaded, or its disk is " \
      "full.", \
      "Wait as long as <code>Retry-After</code> says, then repeat the request. It was " \
      "certainly not executed.") \
    W(PROBLEM_OUTCOME_UNKNOWN, PERHAPS, \
      "No answer came in time. The request may have been executed, or may still be.", \
      "Repeat exactly the same request with the same <code>Idempotency-Key</code>: it then " \
      "happens once, and you get the first answer. Without a key, check the current state " \
      "before you repeat it.") \
    W(PROBLEM_OVER_QUOTA, NOTHING, \
      "This write would make the directory larger than its quota.", \
      "Delete users, or ask an administrator to raise <code>quota_bytes</code> of the " \
      "directory." KEPT)
/* clang-format on */

static_assert(0 PROBLEM_WORDS(PROBLEM_ONE) == PROBLEMS_COUNT, "there are words on each");

/* Two of one name do not compile, so that those are all different. */
#define WORDS_OF(name, executed, meaning, remedy) [name] = {executed, meaning, remedy},
static const struct {
    const char *executed, *meaning, *remedy;
} words[] = {PROBLEM_WORDS(WORDS_OF)};

bool problems_find(struct bytes path, enum problem *ret_problem)
{
    for (size_t i = 0; i < PROBLEMS_COUNT; i++) {
        if (bytes_equal(path, bytes_of_text(problem_texts[i].type))) {
            *ret_problem = (enum problem)i;
            return true;
        }
    }
    return false;
}

static void put_top(struct writer *out, const char *title)
{
    put_text(out, "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<title>");
    put_text(out, title);
    put_text(out, "</title>\n<h1>");
    put_text(out, title);
    put_text(out, "</h1>\n");
}

static void put_about(struct writer *out, const char *heading, const char *text)
{
    put_text(out, "<h2>");
    put_text(out, heading);
    put_text(out, "</h2>\n<p>");
    put_text(out, text);
    put_text(out, "</p>\n");
}

static void respond_html(struct exchange *x, struct writer *body)
{
    assert(!body->bad);
    struct response response = {
        .status = 200,
        .content_type = "text/html; charset=utf-8",
        .cache_control = "no-cache",
        .body = writer_bytes(body),
    };
    respond(x, &response);
}

void problems_get_one(struct exchange *x)
{
    enum problem problem = PROBLEM_NOT_FOUND;
    bool found = problems_find(x->request.path, &problem);
    assert(found); /* route.c has looked */
    uint8_t store[HTML_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    put_top(&out, problem_texts[problem].title);
    put_text(&out, "<p>Status ");
    put_decimal(&out, problem_texts[problem].status);
    put_text(&out, ", type <code>");
    public_url_put(&out, problem_texts[problem].type);
    put_text(&out, "</code></p>\n");
    put_about(&out, "What it means", words[problem].meaning);
    put_about(&out, "Was anything executed?", words[problem].executed);
    put_about(&out, "What to do", words[problem].remedy);
    put_text(&out, "<p><a href=\"");
    public_url_put(&out, "/problems");
    put_text(&out, "\">All problems</a></p>\n");
    respond_html(x, &out);
}

void problems_get_all(struct exchange *x)
{
    uint8_t store[HTML_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    put_top(&out, "Problems");
    put_text(&out, "<ul>\n");
    for (size_t i = 0; i < PROBLEMS_COUNT; i++) {
        put_text(&out, "<li><a href=\"");
        public_url_put(&out, problem_texts[i].type);
        put_text(&out, "\">");
        put_text(&out, problem_texts[i].title);
        put_text(&out, "</a>: ");
        put_decimal(&out, problem_texts[i].status);
        put_text(&out, "</li>\n");
    }
    put_text(&out, "</ul>\n");
    respond_html(x, &out);
}
