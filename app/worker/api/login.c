/*
 * The whole response is buffered in x->page before it is sent, so that a node's failure cannot
 * leave the client with half of it.
 *
 * A lookup by email also finds a user who has no email, but whose userName is that email. The
 * lookup gets 409 if over 16 users have Unicode variants of the email.
 */
#include "app/worker/api/login.h"

#include "app/shared/event_json.h"
#include "app/worker/api/listing.h"
#include "app/worker/api/reading.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/login.h"
#include "raft/directory/protocol/role.h"

#include <stdlib.h>
#include <string.h>

/* A response body of up to this size is sent together with the HTTP headers. */
#define SMALL_BYTES_MAX 4096u

static const char *const key_names[] = {[LOGIN_USER_NAME] = "userName",
                                        [LOGIN_ID] = "id",
                                        [LOGIN_EXTERNAL_ID] = "externalId",
                                        [LOGIN_EMAIL] = "email"};
static_assert(ARRAY_LEN(key_names) == LOGIN_KEYS, "every key has a name");

static void add_state(struct writer *out, const struct call_users *chunk)
{
    json_add_u64(out, "sequence", chunk->changed);
    json_add_bool(out, "live", !chunk->rehearses);
}

static void add_user(struct writer *out, struct reader *in, const struct call_users *chunk)
{
    struct event user = get_event(in);
    in->bad |= !document_valid(user.subject.document);
    if (in->bad)
        return;
    json_begin(out, nullptr, '{');
    event_json_add_user(out, &user);
    json_add_bool(out, "allowed", user.inactive == 0);
    event_json_add_roles(out, "roles", user.roles, user.had_roles != 0);
    add_state(out, chunk);
    json_add_bool(out, "confirmed", user.index != EVENT_UNCONFIRMED);
    json_begin(out, "groups", '[');
}

/* Writes the `rules` field. add_user has already started the `groups` array when the rules arrive,
 * so this function removes that text, writes the rules, and starts the array again. */
static void add_rules(struct writer *out, struct bytes list)
{
    out->at -= strlen(",\"groups\":[");
    rule_list_json(out, "rules", list);
    json_begin(out, "groups", '[');
}

/* Writes one item from the node: a group, or the rules that match the user. Returns false if the
 * item only signals that the node has truncated the list of groups. */
static bool add_group(struct writer *out, struct login_group group)
{
    if (group.ref == 0)
        return false;
    if (group.ref == LOGIN_RULES) {
        add_rules(out, group.name);
        return true;
    }
    json_begin(out, nullptr, '{');
    event_json_add_ref(out, "id", group.ref);
    json_add_raw(out, "displayName", group.name);
    json_add_bool(out, "direct", ref_type(group.member) == ITEM_USER);
    role_list_json(out, "roles", group.roles);
    if (ref_type(group.member) == ITEM_GROUP)
        event_json_add_ref(out, "through", group.member);
    json_end(out, '}');
    return true;
}

const char *login_gather(struct page *page, const struct call_users *chunk, bool is_first)
{
    size_t size = page->left.len + JSON_STRING_BYTES_MAX(chunk->users.len) + 256;
    uint8_t *text = realloc(page->owned, size);
    if (text == nullptr)
        return "the worker has no memory";
    struct writer out = writer_of(text, size);
    struct reader in = reader_of(chunk->users);
    bool is_whole = true;
    out.at += page->left.len;
    if (is_first)
        add_user(&out, &in, chunk);
    while (!in.bad && reader_left(&in) > 0)
        is_whole = add_group(&out, get_login_group(&in));
    if (chunk->last != 0)
        put_text(&out, is_whole ? "]}" : "],\"more_groups\":true}");
    *page = (struct page){.owned = text, .left = writer_bytes(&out)};
    return in.bad || out.bad ? "the node's answer could not be read" : nullptr;
}

void login_respond(struct exchange *x, uint64_t index)
{
    struct response response = reading_response(x, index, 0);
    struct page page = x->page;
    response.etagged = false;
    if (page.left.len <= SMALL_BYTES_MAX) {
        response.body = page.left;
        respond(x, &response);
    } else {
        x->page.owned = nullptr;
        page_respond(x, &response, page.left, page.owned);
    }
}

static void answer_no_user(struct exchange *x, const struct call_users *chunk)
{
    uint8_t store[96];
    struct writer more = writer_of(store, sizeof(store));
    struct response response =
        response_of_problem(PROBLEM_NOT_FOUND, "no user of this directory has this value");
    response.reason = "no_user";
    json_begin(&more, nullptr, '{');
    json_add_string(&more, "reason", bytes_of_text(response.reason));
    add_state(&more, chunk);
    json_end(&more, '}');
    response_extend_problem(&response, writer_bytes(&more));
    response.at_index = true;
    response.raft_index = chunk->index;
    respond(x, &response);
}

static void take(struct exchange *x, const struct call_users *chunk)
{
    const char *fault =
        chunk->total == 1 ? login_gather(&x->page, chunk, x->page.left.len == 0) : nullptr;
    if (chunk->evidence.outcome != LOGIN_UNNOTED)
        notes_take_sign_in(x->service->notes, x, chunk, MISS_OF_KEY);
    if (chunk->total == 0)
        answer_no_user(x, chunk);
    else if (chunk->total > 1)
        respond_problem(x, PROBLEM_CONFLICT,
                        "several users have this value, so it identifies nobody; correct the "
                        "duplicates, or ask by `id`");
    else if (fault != nullptr)
        respond_refused(x, fault);
    else if (chunk->last == 0)
        node_client_more(x->service->node, &x->call);
    else
        login_respond(x, chunk->index);
}

/*
 * Returns the query if a parameter other than `hint` contains %20, and otherwise an empty text.
 *
 * The result is for listing_restore_pluses, which turns the spaces in a decoded email back into
 * `+`, unless the query that it is given contains %20. `hint` is left out of that test, because a
 * hint must not change which user is found.
 */
static struct bytes encoding_sample(struct bytes query)
{
    uint8_t store[REQUEST_NAME_BYTES_MAX];
    struct reader in = reader_of(query);
    struct bytes name;
    for (const uint8_t *blank; (blank = memmem(in.at, reader_left(&in), "%20", 3)) != nullptr &&
                               request_next_name(&in, store, &name);)
        if (blank < in.at && !bytes_equal(name, bytes_of_text("hint")))
            return query;
    return bytes_of_text("");
}

/* Returns the first `hint` parameter (the person's email), stored in x->text. A malformed or
 * overlong hint is ignored. */
static struct bytes read_hint(struct exchange *x)
{
    static_assert(USER_EMAIL_BYTES_MAX <= sizeof(x->text), "an address fits");
    struct writer out = writer_of(x->text, USER_EMAIL_BYTES_MAX);
    struct reader in = reader_of(x->request.query);
    if (request_parameter_next(&in, "hint", &out) <= 0)
        return bytes_of_text("");
    for (uint8_t *blank; (blank = memchr(x->text, ' ', writer_len(&out))) != nullptr;)
        *blank = '+'; /* No email has a space, so this was a plus that was not encoded. */
    return writer_bytes(&out);
}

/* Encodes the lookup's attribute and value in x->long_command. Returns nullptr, or what is wrong
 * with the query. */
static const char *read_question(struct exchange *x)
{
    unsigned key = 0, given = 0;
    for (unsigned i = 0; i < LOGIN_KEYS; i++) {
        if (request_has_parameter(&x->request, key_names[i])) {
            key = i;
            given++;
        }
    }
    if (given != 1)
        return "exactly one of `userName`, `id`, `externalId` and `email` must be given";
    struct writer out = writer_of(x->long_command, x->request.query.len);
    put_u8(&out, (uint8_t)key);
    if (request_parameter(&x->request, key_names[key], &out) < 0 ||
        !login_question_valid(writer_bytes(&out)))
        return "`userName`, `id`, `externalId` or `email` must be 1 to 4096 bytes of UTF-8, "
               "percent-encoded, and given once";
    if (key == LOGIN_EMAIL)
        listing_restore_pluses(encoding_sample(x->request.query), x->long_command,
                               writer_len(&out));
    if (key == LOGIN_EMAIL || key == LOGIN_EXTERNAL_ID) {
        x->call.ask.list.count = 1;
        x->call.ask.list.after_text = read_hint(x);
    }
    x->call.ask.list.by = CALL_BY_LOGIN;
    x->call.ask.list.text = writer_bytes(&out);
    return nullptr;
}

/* Parses the query parameter `missed`. Returns MISS_OF_KEY if its value is invalid. */
static enum miss_reason read_reason(const struct request *request)
{
    int choice = reading_choice(request, "missed", miss_reason_text(MISS_OTHER_ISSUER),
                                miss_reason_text(MISS_NO_CLAIM));
    if (choice < 0)
        return MISS_OF_KEY;
    return choice == 0 ? MISS_OTHER_ISSUER : MISS_NO_CLAIM;
}

/*
 * Reads a request with the `missed` parameter, by which the application reports a failed sign-in.
 * Returns nullptr, or what is wrong with the query.
 *
 * The report is sent as a sign-in lookup by LOGIN_ID, which tells the node only to find the user
 * whose email is in `hint`. The id is a placeholder: 0, which no user has.
 */
static const char *read_report(struct exchange *x)
{
    static const uint8_t question[] = {LOGIN_ID, '0'};
    if (read_reason(&x->request) == MISS_OF_KEY)
        return "`missed` must be `other_issuer` or `no_claim`, given once";
    for (unsigned i = 0; i < LOGIN_KEYS; i++)
        if (request_has_parameter(&x->request, key_names[i]))
            return "`missed` takes no `userName`, `id`, `externalId` or `email`; send the "
                   "person's email as `hint`";
    x->call.ask.list.by = CALL_BY_LOGIN;
    x->call.ask.list.text = bytes_of(question, sizeof(question));
    x->call.ask.list.count = 1;
    x->call.ask.list.after_text = read_hint(x);
    return nullptr;
}

static void take_report(struct exchange *x, const struct call_users *chunk)
{
    if (chunk->evidence.outcome == LOGIN_REPORTED)
        notes_take_sign_in(x->service->notes, x, chunk, read_reason(&x->request));
    struct response response = reading_response(x, chunk->index, 0);
    response.status = 204;
    response.length_is = LENGTH_NONE;
    response.content_type = nullptr;
    response.etagged = false;
    respond(x, &response);
}

static void free_text(struct exchange *x)
{
    free(x->page.owned);
}

void login_begin_page(struct exchange *x)
{
    static const struct body_sender gatherer = {.done = free_text};
    x->sender = &gatherer;
    x->page = (struct page){0};
}

void login_get(struct exchange *x)
{
    const char *fault = reading_begin(x);
    x->is_login = true;
    if (request_has_parameter(&x->request, "missed")) {
        reading_ask(x, fault != nullptr ? fault : read_report(x), take_report, respond_refusal);
        return;
    }
    login_begin_page(x);
    x->long_command = malloc(x->request.query.len + 1);
    if (x->long_command == nullptr)
        respond_refused(x, "the worker has no memory");
    else
        reading_ask(x, fault != nullptr ? fault : read_question(x), take, respond_refusal);
}
