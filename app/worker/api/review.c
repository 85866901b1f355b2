/*
 * The whole page is buffered in x->page, so that the node need not keep an old version of its state
 * for a slow client.
 *
 * Each page is read from one version of the state, and no user appears twice. Unlike /access, these
 * routes record no sign-in.
 *
 * /access-list?role= also finds users who have the role as the directory's default role. It finds
 * nobody while the directory gives no roles, which responses show as "roles":null.
 *
 * /attribute-values merges values that a role rule (see admin/rules.c) treats as equal. It shows
 * the spelling of the first user on the page who has the value.
 */
#include "app/worker/api/review.h"

#include "app/worker/api/declarations.h"
#include "app/worker/api/login.h"
#include "app/worker/api/reading.h"
#include "raft/base/json.h"
#include "raft/directory/protocol/review.h"
#include "raft/directory/protocol/rule.h"

#include <stdlib.h>

#define ROLE_FAULT "`role` must be a common role or one of this directory's own, given once"
#define UNREADABLE "the node's answer could not be read"

/* Appends text to the page. Returns nullptr or an error message, as the next three functions do. */
static const char *append(struct page *page, struct bytes more)
{
    size_t size = page->left.len + more.len;
    uint8_t *text = realloc(page->owned, size);
    if (text == nullptr)
        return "the worker has no memory";
    struct writer out = writer_of(text + page->left.len, more.len);
    put_raw(&out, more);
    *page = (struct page){.owned = text, .left = bytes_of(text, size)};
    return nullptr;
}

static const char *add_part(struct page *page, struct reader *in, struct call_users chunk)
{
    uint8_t flags = get_u8(in);
    chunk.users = get_bytes(in);
    chunk.last = (flags & REVIEW_LAST_PART) != 0;
    return in->bad ? UNREADABLE : login_gather(page, &chunk, (flags & REVIEW_FIRST_PART) != 0);
}

static const char *add_value(struct page *page, struct reader *in)
{
    uint8_t buffer[JSON_STRING_BYTES_MAX(RULE_VALUE_BYTES_MAX) + 64];
    struct writer out = writer_of(buffer, sizeof(buffer));
    uint64_t users = get_u64(in);
    put_text(&out, page->left.at[page->left.len - 1] == '[' ? "{" : ",{");
    json_add_string(&out, "value", get_bytes(in));
    json_add_u64(&out, "users", users);
    json_end(&out, '}');
    return in->bad || out.bad ? UNREADABLE : append(page, writer_bytes(&out));
}

static const char *add_end(struct page *page, uint64_t next, bool has_more)
{
    uint8_t buffer[64];
    struct writer out = writer_of(buffer, sizeof(buffer));
    put_text(&out, "],\"next\":\"");
    put_decimal(&out, next);
    put_text(&out, has_more ? "\",\"more\":true}" : "\",\"more\":false}");
    return append(page, writer_bytes(&out));
}

static void take(struct exchange *x, const struct call_users *chunk)
{
    bool has_values = x->call.ask.list.by == CALL_BY_VALUES;
    struct reader in = reader_of(chunk->users);
    uint8_t state = get_u8(&in);
    const char *fault = in.bad ? UNREADABLE : nullptr;
    if (fault == nullptr && x->page.left.len == 0)
        fault = append(&x->page, bytes_of_text(has_values ? "{\"values\":[" : "{\"users\":["));
    if (fault == nullptr && x->call.ask.list.by == CALL_BY_PROFILES)
        fault = append(&x->page, get_raw(&in, reader_left(&in)));
    while (fault == nullptr && reader_left(&in) > 0)
        fault = has_values ? add_value(&x->page, &in) : add_part(&x->page, &in, *chunk);
    if (fault == nullptr && chunk->last != 0)
        fault = add_end(&x->page, chunk->total, state == REVIEW_MORE);
    if (state == REVIEW_UNKNOWN_ROLE)
        respond_problem(x, PROBLEM_INVALID_PARAMETER, ROLE_FAULT);
    else if (fault != nullptr)
        respond_refused(x, fault);
    else if (chunk->last == 0)
        node_client_more(x->service->node, &x->call);
    else
        login_respond(x, chunk->index);
}

/* Returns nullptr or what is wrong with the query, as the next three functions do. */
static const char *read_manager_by(struct exchange *x)
{
    static const char *const words[] = {MANAGER_BY_WORDS};
    uint8_t buffer[32];
    struct writer word = writer_of(buffer, sizeof(buffer));
    int found = request_parameter(&x->request, "by", &word);
    if (found == 0)
        return nullptr;
    for (size_t i = 0; found > 0 && i < ARRAY_LEN(words); i++) {
        if (bytes_equal(writer_bytes(&word), bytes_of_text(words[i]))) {
            x->call.ask.list.after_by = (uint8_t)(i + 1);
            return nullptr;
        }
    }
    return "`by` must be " MANAGER_BY_DEMAND ", given once";
}

static const char *read_profiles_query(struct exchange *x)
{
    static_assert(DECLARED_MAX * (DECLARED_NAME_BYTES_MAX + 1) <= sizeof(x->text), "names fit");
    struct call_list *ask = &x->call.ask.list;
    struct writer names = writer_of(x->text, sizeof(x->text));
    const struct declared *declared = declarations_all();
    for (unsigned i = 0; i < declared->count; i++) {
        put_text(&names, i > 0 ? "," : "");
        put_text(&names, declared->at[i].name);
    }
    ask->text = writer_bytes(&names);
    uint64_t user = 0;
    int found = reading_number(&x->request, "user", 1, USER_ID_MAX, &user);
    if (found < 0 || (found > 0 && ask->after != 0))
        return "`user` must be the id of a user, given once and without `since`";
    if (found > 0) {
        ask->after = user - 1;
        ask->count = 1;
    }
    return read_manager_by(x);
}

static const char *read_text(struct exchange *x, enum call_by by)
{
    static_assert(RULE_ATTRIBUTE_BYTES_MAX <= sizeof(x->text), "an attribute fits");
    struct call_list *ask = &x->call.ask.list;
    struct writer text = writer_of(x->text, RULE_ATTRIBUTE_BYTES_MAX);
    int found = request_parameter(&x->request, by == CALL_BY_ACCESS ? "role" : "attribute", &text);
    ask->text = writer_bytes(&text);
    if (by == CALL_BY_ACCESS)
        return found == 0 || (found > 0 && role_name_valid(ask->text)) ? nullptr : ROLE_FAULT;
    if (found <= 0 || !rule_attribute_valid(ask->text))
        return "`attribute` must be `roles.value`, `entitlements.value`, `userType`, `title` or "
               "the path of an extension's attribute, given once";
    return nullptr;
}

static const char *read_query(struct exchange *x, enum call_by by)
{
    struct call_list *ask = &x->call.ask.list;
    uint64_t limit = REVIEW_ITEMS_MAX;
    if (reading_number(&x->request, "since", 0, USER_ID_MAX, &ask->after) < 0)
        return "`since` must be the `next` of an earlier page, given once";
    if (by != CALL_BY_VALUES && reading_number(&x->request, "limit", 1, limit, &limit) < 0)
        return "`limit` must be a number from 1 to 1000, given once";
    ask->by = (uint8_t)by;
    ask->limit = (uint32_t)limit;
    return by == CALL_BY_PROFILES ? read_profiles_query(x) : read_text(x, by);
}

static void get(struct exchange *x, enum call_by by)
{
    const char *fault = reading_begin(x);
    login_begin_page(x);
    reading_ask(x, fault != nullptr ? fault : read_query(x, by), take, respond_refusal);
}

void review_get_access(struct exchange *x)
{
    get(x, CALL_BY_ACCESS);
}

void review_get_values(struct exchange *x)
{
    get(x, CALL_BY_VALUES);
}

void review_get_profiles(struct exchange *x)
{
    get(x, CALL_BY_PROFILES);
}
