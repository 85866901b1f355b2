#include "app/worker/api/person_search.h"

#include "app/shared/timestamp.h"
#include "app/worker/api/reading.h"
#include "app/worker/api/state.h"

#include <string.h>

static_assert(PERSON_SEARCH_JSON_BYTES_MAX < LISTING_ITEM_BYTES_MAX, "a user fits");

const char *person_search_read(struct exchange *x, struct bytes *ret_text)
{
    struct writer out = writer_of(x->text, FOUND_TEXT_BYTES_MAX);
    int found = request_parameter(&x->request, "person", &out);
    struct bytes text = writer_bytes(&out);
    while (text.len > 0 && text.at[text.len - 1] <= ' ')
        text.len--;
    while (text.len > 0 && text.at[0] <= ' ')
        text = bytes_from(text, 1);
    if (found < 0 || text.len == 0 || !json_utf8_valid(text))
        return "`person` must be 1 to 256 bytes of UTF-8, percent-encoded, and given once";
    if (memchr(text.at, '@', text.len) != nullptr)
        listing_restore_pluses(x->request.query, x->text + (text.at - x->text), text.len);
    *ret_text = text;
    return nullptr;
}

void person_search_put(struct writer *out, const struct exchange *x, struct reader *in)
{
    static const char *const matches[] = {[FOUND_CURRENT] = "current",
                                          [FOUND_FORMER] = "former",
                                          [FOUND_DELETED] = "deleted",
                                          [FOUND_WITHDRAWN] = "withdrawn"};
    static_assert(ARRAY_LEN(matches) == FOUND_MATCHES, "every match has a name");
    struct found_user user = get_found_user(in);
    (void)x;
    in->bad |= user.match >= FOUND_MATCHES;
    if (in->bad)
        return;
    put_text(out, "{\"id\":");
    put_decimal(out, user.id);
    json_add_string(out, "name", user.name);
    if (user.email.len > 0)
        json_add_string(out, "email", user.email);
    json_add_bool(out, "active", user.is_active != 0);
    json_add_string(out, "match", bytes_of_text(matches[user.match]));
    if (user.match != FOUND_CURRENT) {
        timestamp_add(out, "time", user.time_ms);
        json_add_string_or_null(out, "actor", user.actor);
    }
    json_end(out, '}');
}

static const char *read_query(struct exchange *x)
{
    static const char *const others[] = {"name",  "email", "prefix", "after",   "from",
                                         "limit", "count", "active", "claimed", "confirmed"};
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        if (request_has_parameter(&x->request, others[i]))
            return "with `person`, leave out the other parameters that select, page or count users";
    return person_search_read(x, &x->call.ask.list.text);
}

void person_search_get(struct exchange *x)
{
    static const struct listing_kind kind = {"/users", CALL_BY_PERSON, person_search_put, nullptr,
                                             nullptr};
    const char *fault = listing_begin(x, &kind);
    listing_ask(x, fault != nullptr ? fault : read_query(x));
}
