/* The writes under /webhooks. */
#include "app/api/admin/webhooks.h"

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

/* The forms are closed, because a misspelt `directory` would send every customer's events. */
enum { URL, TYPES, BATCH, PAUSED, HEADERS, DIRECTORY, SINCE, MEMBERS };
#define MEMBER_NAMES                                                       \
    {                                                                      \
        "url", "types", "batch", "paused", "headers", "directory", "since" \
    }

static bool read_number(struct bytes value, uint64_t max, uint64_t *ret_number)
{
    struct reader in = reader_of(value);
    *ret_number = json_get_u64(&in);
    return reader_done(&in) && *ret_number >= 1 && *ret_number <= max;
}

static bool read_types(struct bytes value, uint64_t *types)
{
    struct reader in = reader_of(value);
    struct bytes element;
    for (bool is_array = json_open_array(&in); is_array && json_next_element(&in, &element);) {
        uint8_t name[32];
        struct writer store = writer_of(name, sizeof(name));
        *types |= UINT64_C(1) << event_type_named(body_string(element, &store));
    }
    return *types != 0 && (*types & 1) == 0;
}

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

/* Returns false if the request has been answered. */
static bool take_headers(struct exchange *x, struct bytes value)
{
    struct writer out = writer_of(x->webhooks.headers, sizeof(x->webhooks.headers));
    struct body_fault fault;
    if (!webhooks_read_headers(value, &out, &fault)) {
        respond_problem(x, PROBLEM_INVALID_BODY, fault.what);
        return false;
    }
    x->webhooks.command.webhook.headers = writer_bytes(&out);
    return true;
}

/* Reads the members that a PATCH can set too. Returns NULL, or what is wrong. */
static const char *read_settings(const struct bytes *values, struct writer *store,
                                 struct users_webhook *wanted)
{
    static const uint8_t parts[] = {[URL] = WEBHOOK_URL,
                                    [TYPES] = WEBHOOK_TYPES,
                                    [BATCH] = WEBHOOK_BATCH,
                                    [PAUSED] = WEBHOOK_PAUSED,
                                    [HEADERS] = WEBHOOK_HEADERS};
    uint64_t batch = 1;
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        wanted->sets |= values[i].len > 0 ? parts[i] : 0;
    wanted->paused = bytes_begin(values[PAUSED], "true");
    if (body_has(values[PAUSED]) && wanted->paused == 0 && !bytes_begin(values[PAUSED], "false"))
        return "paused: it must be true or false";
    if (body_has(values[TYPES]) && !read_types(values[TYPES], &wanted->types))
        return "types: it must be an array of one or more types of events, such as "
               "[\"user.deactivated\"], or null for all";
    if (body_has(values[BATCH]) && !read_number(values[BATCH], WEBHOOK_BATCH_MAX, &batch))
        return "batch: it must be an integer from 1 to 1000";
    wanted->batch = (uint32_t)batch;
    wanted->url = body_string(values[URL], store);
    return values[URL].len > 0 || wanted->verb == WEBHOOK_CREATE ? webhooks_url_fault(wanted->url)
                                                                 : NULL;
}

/* --- answers ---------------------------------------------------------------------------------- */

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    char detail[128];
    uint8_t verb = x->webhooks.command.webhook.verb;
    if (answer->kind == USERS_WEBHOOK_DONE && (verb == WEBHOOK_TEST || verb == WEBHOOK_SEEK)) {
        respond(x,
                &(struct response){.status = verb == WEBHOOK_TEST ? 202 : 204,
                                   .length_is = verb == WEBHOOK_TEST ? LENGTH_OF_BODY : LENGTH_NONE,
                                   .at_index = true,
                                   .raft_index = answer->index,
                                   .replayed = answer->replayed});
    } else if (answer->kind == USERS_WEBHOOK_DONE) {
        webhooks_show_written(x, answer);
    } else if (answer->kind == USERS_NOT_FOUND && answer->not_found.id != 0) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_WEBHOOK);
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_INVALID_BODY,
                              verb == WEBHOOK_SEEK
                                  ? "directory: this endpoint gets the events of no such directory"
                                  : "directory: " NO_SUCH_DIRECTORY);
    } else if (answer->kind == USERS_OVER_LIMIT && verb == WEBHOOK_SEEK) {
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

/* Returns the request's command. It has a new secret if its verb takes one. */
static struct users_command *begin(struct exchange *x, enum webhook_verb verb)
{
    struct webhooks_request *r = &x->webhooks;
    r->command = (struct users_command){
        .kind = USERS_WEBHOOK, .webhook = {.verb = (uint8_t)verb, .id = x->request.user_id}};
    if (verb == WEBHOOK_CREATE || verb == WEBHOOK_ROTATE) {
        ssize_t got = getrandom(r->secret, sizeof(r->secret), 0);
        assert(got ==
               (ssize_t)sizeof(r->secret)); /* getrandom(2) gives up to 256 bytes in one piece */
        r->command.webhook.secret = bytes_of(r->secret, sizeof(r->secret));
    }
    return &r->command;
}

static void submit(struct exchange *x, const char *fault)
{
    if (fault != NULL)
        respond_problem(x, PROBLEM_INVALID_BODY, fault);
    else
        writes_submit(x, &x->webhooks.command, on_written);
}

#define BAD_SINCE "since: it must be \"now\", or a cursor of this cluster's events, as in `next`"

static void on_cursor_checked(struct node_call *call, const struct node_answer *answer)
{
    struct exchange *x = exchange_of(call);
    if (answer->kind == NODE_REFUSED)
        respond_refusal(x, answer->refused);
    else if (answer->kind == NODE_DENIED)
        respond_denial(x, answer->denied->index, answer->denied->denial);
    else
        submit(x, answer->changes->result == CALL_FEED_GOOD ||
                          answer->changes->result == CALL_FEED_NOT_YET
                      ? NULL
                      : BAD_SINCE);
}

/* Only the node knows which feeds are this cluster's. A cursor that names no newer state than its
 * place lies at the end of an entry, whatever its step. */
static void check_cursor(struct exchange *x, const struct cursor *cursor)
{
    struct users_webhook *wanted = &x->webhooks.command.webhook;
    wanted->sets |= WEBHOOK_SINCE;
    wanted->since = cursor->after;
    wanted->sequence =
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

void webhooks_post(struct exchange *x)
{
    static const struct body_form form = {MEMBERS, MEMBER_NAMES, .closed = true};
    struct users_command *command = begin(x, WEBHOOK_CREATE);
    struct bytes values[MEMBERS];
    struct writer store = writer_of(x->text, sizeof(x->text));
    if (!writes_read_object(x, command, &form, values) || !take_headers(x, values[HEADERS]))
        return;
    const char *fault = read_settings(values, &store, &command->webhook);
    command->webhook.directory = body_string(values[DIRECTORY], &store);
    struct bytes since = body_string(values[SINCE], &store);
    bool has_cursor = body_has(values[SINCE]) && !bytes_equal(since, bytes_of_text("now"));
    struct cursor cursor;
    if (fault == NULL && body_has(values[DIRECTORY]) &&
        !directory_name_valid(command->webhook.directory))
        fault = "directory: it must be the name of a directory, or null for all";
    if (fault == NULL && has_cursor && changes_cursor_read(since, &cursor) != 0)
        fault = BAD_SINCE;
    if (fault == NULL && has_cursor)
        check_cursor(x, &cursor);
    else
        submit(x, fault);
}

void webhooks_patch(struct exchange *x)
{
    static const struct body_form form = {DIRECTORY, MEMBER_NAMES, .closed = true};
    struct users_command *command = begin(x, WEBHOOK_CHANGE);
    struct bytes values[MEMBERS];
    struct writer store = writer_of(x->text, sizeof(x->text));
    if (writes_read_object(x, command, &form, values) && take_headers(x, values[HEADERS]))
        submit(x, read_settings(values, &store, &command->webhook));
}

void webhooks_seek(struct exchange *x)
{
    static const struct body_form form = {2, {"directory", "sequence"}, .closed = true};
    struct users_command *command = begin(x, WEBHOOK_SEEK);
    struct bytes values[2];
    struct writer store = writer_of(x->text, sizeof(x->text));
    if (!writes_read_object(x, command, &form, values))
        return;
    command->webhook.directory = body_string(values[0], &store);
    submit(x, !directory_name_valid(command->webhook.directory)
                  ? "directory: it must be the name of a directory"
              : !read_number(values[1], USER_ID_MAX, &command->webhook.sequence)
                  ? "sequence: it must be an integer from 1 on"
                  : NULL);
}

static void submit_bare(struct exchange *x, enum webhook_verb verb)
{
    if ((verb == WEBHOOK_DELETE || exchange_knows_query(x, "")) &&
        writes_read_fields(x, begin(x, verb)))
        submit(x, NULL);
}

void webhooks_delete(struct exchange *x)
{
    submit_bare(x, WEBHOOK_DELETE);
}

void webhooks_test(struct exchange *x)
{
    submit_bare(x, WEBHOOK_TEST);
}

void webhooks_rotate(struct exchange *x)
{
    submit_bare(x, WEBHOOK_ROTATE);
}
