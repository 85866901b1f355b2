/* The writes under /webhooks. */
#include "app/api/admin/webhooks.h"

#include "app/api/admin/admin.h"
#include "app/api/writes.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

/* --- the URL ---------------------------------------------------------------------------------- */

/* Returns the length of the host name or address with which the text begins, or 0. */
static size_t host_length(char *text)
{
    size_t len = strcspn(text, text[0] == '[' ? "]" : ":/?");
    struct in6_addr address;
    if (text[0] != '[') {
        for (size_t i = 0; i < len; i++)
            if (!isalnum((uint8_t)text[i]) && strchr("-_", text[i]) == NULL &&
                (text[i] != '.' || i == 0 || text[i - 1] == '.'))
                return 0;
        return len <= 253 ? len : 0;
    }
    if (text[len] != ']')
        return 0;
    text[len] = '\0';
    return inet_pton(AF_INET6, text + 1, &address) == 1 ? len + 1 : 0;
}

const char *webhooks_url_fault(struct bytes url)
{
    char text[WEBHOOK_URL_BYTES_MAX + 1];
    if (url.len == 0 || url.len > WEBHOOK_URL_BYTES_MAX)
        return "url: it must be a string of at most 1024 bytes, such as "
               "\"https://app.example/hook\"";
    for (size_t i = 0; i < url.len; i++)
        if (url.at[i] <= ' ' || url.at[i] > '~' || url.at[i] == '\\')
            return "url: it has a blank, a backslash or a character beyond ASCII; percent-encode "
                   "it, and write a host name in punycode";
    snprintf(text, sizeof(text), "%.*s", (int)url.len, url.at);
    char *host = text + (strncasecmp(text, "https://", 8) == 0  ? 8
                         : strncasecmp(text, "http://", 7) == 0 ? 7
                                                                : 0);
    if (host == text)
        return "url: it must begin with https:// or http://";
    if (strchr(host, '#') != NULL)
        return "url: a fragment is never sent; leave out the # and what follows";
    if (memchr(host, '@', strcspn(host, "/?")) != NULL)
        return "url: it must have no user name or password; the receiver verifies the signature "
               "instead";
    size_t len = host_length(host);
    if (len == 0 || strchr(":/?", host[len]) == NULL)
        return "url: it has no valid host name or address";
    struct reader in =
        reader_of(bytes_of(host + len + 1, host[len] == ':' ? strcspn(host + len + 1, "/?") : 0));
    uint64_t port = json_get_u64(&in);
    return host[len] != ':' || (reader_done(&in) && port >= 1 && port <= UINT16_MAX)
               ? NULL
               : "url: its port must be a number from 1 to 65535";
}

/* --- bodies ----------------------------------------------------------------------------------- */

bool webhooks_read_headers(struct bytes value, struct writer *out, struct body_fault *ret_fault)
{
    static uint8_t texts[USERS_ENTRY_BYTES_MAX];
    struct reader in = reader_of(value);
    struct json_member member;
    if (!body_has(value))
        return true;
    if (!json_open_object(&in)) {
        *ret_fault =
            (struct body_fault){.what = "headers: it must be an object such as "
                                        "{\"Authorization\":\"Bearer abc\"}, or null for none"};
        return false;
    }
    for (unsigned number = 1; json_next_member(&in, &member); number++) {
        struct writer store = writer_of(texts, sizeof(texts));
        struct webhook_header header = {.name = body_string(member.key, &store)};
        header.value = body_string(member.value, &store);
        const char *why = webhook_header_fault(writer_bytes(out), header);
        if (why != NULL) {
            *ret_fault = (struct body_fault){.malformed = false};
            snprintf(ret_fault->what, sizeof(ret_fault->what), "headers: header %u: %s", number,
                     why);
            return false;
        }
        put_raw(out, header.name);
        put_text(out, ": ");
        put_raw(out, header.value);
        put_u8(out, '\n');
    }
    return true;
}

/* --- answers ---------------------------------------------------------------------------------- */

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    char detail[128];
    uint8_t verb = x->webhooks.asked.command.admin.verb;
    if (answer->kind == USERS_WEBHOOK_DONE && (verb == ADMIN_TEST || verb == ADMIN_SEEK)) {
        respond(x,
                &(struct response){.status = verb == ADMIN_TEST ? 202 : 204,
                                   .length_is = verb == ADMIN_TEST ? LENGTH_OF_BODY : LENGTH_NONE,
                                   .at_index = true,
                                   .raft_index = answer->index,
                                   .replayed = answer->replayed});
    } else if (answer->kind == USERS_WEBHOOK_DONE) {
        webhooks_show_written(x, answer);
    } else if (answer->kind == USERS_NOT_FOUND && answer->not_found.id != 0) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_WEBHOOK);
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_INVALID_BODY,
                              verb == ADMIN_SEEK
                                  ? "directory: this endpoint gets the events of no such directory"
                                  : "directory: " NO_SUCH_DIRECTORY);
    } else if (answer->kind == USERS_OVER_LIMIT && verb == ADMIN_SEEK) {
        snprintf(detail, sizeof(detail),
                 "sequence: it must be at most %" PRIu64
                 ", which is that of the directory's next event",
                 answer->over_limit.limit);
        writes_answer_problem(x, answer, PROBLEM_INVALID_BODY, detail);
    } else if (answer->kind == USERS_OVER_LIMIT) {
        writes_answer_problem(x, answer, PROBLEM_CONFLICT,
                              "there are 100 endpoints already: delete one first");
    } else {
        return false;
    }
    return true;
}

/* --- requests --------------------------------------------------------------------------------- */

#define BAD_SINCE "since: it must be \"now\", or a cursor of this cluster's events, as in `next`"

static void on_cursor_checked(struct node_call *call, const struct node_answer *answer)
{
    struct exchange *x = exchange_of(call);
    if (answer->kind == NODE_REFUSED)
        respond_refusal(x, answer->refused);
    else if (answer->kind == NODE_DENIED)
        respond_denial(x, answer->denied->index, answer->denied->denial);
    else if (answer->changes->result == CALL_FEED_GOOD ||
             answer->changes->result == CALL_FEED_NOT_YET)
        objects_submit(x, &x->webhooks.asked, on_written);
    else
        respond_problem(x, PROBLEM_INVALID_BODY, BAD_SINCE);
}

/* Only the node knows which feeds are this cluster's. A cursor that names no newer state than its
 * place lies at the end of an entry, whatever its step. */
static void check_cursor(struct exchange *x, const struct cursor *cursor)
{
    struct admin_object *wanted = &x->webhooks.asked.command.admin.wanted;
    wanted->sets |= ADMIN_BIT(ADMIN_WEBHOOK_since);
    wanted->webhook.since = cursor->after;
    wanted->webhook.step =
        cursor->step.kind == FEED_EVENT && cursor->seen != 0 ? cursor->step.first : 0;
    x->call.ask = (struct call){
        .kind = CALL_FOLLOW,
        .follow = {.cluster = cursor->cluster,
                   .after = cursor->after,
                   .min_index = cursor->seen,
                   .consistency = CALL_LINEARIZABLE,
                   .scim = true,
                   .events = {.order = EVENTS_END},
                   .step = cursor->step.kind == FEED_EVENT ? cursor->step : (struct feed_step){0},
                   .scope = {bytes_of_text(DIRECTORY_ALL), x->target.token}}};
    exchange_ask(x, on_cursor_checked);
}

static void submit(struct exchange *x, enum admin_verb verb)
{
    struct webhooks_request *r = &x->webhooks;
    struct writer store = writer_of(x->text, sizeof(x->text));
    struct cursor cursor;
    if (!fields_read(x, ADMIN_WEBHOOK, verb, &r->asked))
        return;
    if (verb == ADMIN_CREATE || verb == ADMIN_ROTATE) {
        ssize_t got = getrandom(r->secret, sizeof(r->secret), 0);
        assert(got == WEBHOOK_SECRET_BYTES); /* getrandom(2) gives up to 256 bytes in one piece */
        r->asked.command.admin.wanted.webhook.secret = bytes_of(r->secret, sizeof(r->secret));
    }
    struct bytes value = r->asked.values[ADMIN_WEBHOOK_since], since = body_string(value, &store);
    if (r->asked.fault != NULL || !body_has(value) || bytes_equal(since, bytes_of_text("now")))
        objects_submit(x, &r->asked, on_written);
    else if (changes_cursor_read(since, &cursor) != 0)
        respond_problem(x, PROBLEM_INVALID_BODY, BAD_SINCE);
    else
        check_cursor(x, &cursor);
}

void webhooks_post(struct exchange *x)
{
    submit(x, ADMIN_CREATE);
}

void webhooks_patch(struct exchange *x)
{
    submit(x, ADMIN_CHANGE);
}

void webhooks_seek(struct exchange *x)
{
    submit(x, ADMIN_SEEK);
}

void webhooks_delete(struct exchange *x)
{
    submit(x, ADMIN_DELETE);
}

void webhooks_test(struct exchange *x)
{
    submit(x, ADMIN_TEST);
}

void webhooks_rotate(struct exchange *x)
{
    submit(x, ADMIN_ROTATE);
}
