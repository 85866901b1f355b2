#include "app/worker/api/scim/parameters.h"

#include "app/worker/http/idempotency.h"
#include "app/worker/api/scim/discovery.h"
#include "app/shared/scim/parse.h"
#include "raft/base/json.h"

#include <errno.h>

/* Converts a JSON value to the form that it would have in a query string. A string loses its quotes
 * and escapes. If `is_list` is set, the array ["a","b"] becomes `a,b,`. */
static bool put_value(struct writer *out, struct bytes json, bool is_list)
{
    struct reader in = reader_of(json);
    if (json.at[0] == '"') {
        json_get_string(&in, out);
    } else if (is_list && json_open_array(&in)) {
        for (struct bytes element; json_next_element(&in, &element); put_u8(out, ','))
            if (element.at[0] == '"')
                in.bad |= !put_value(out, element, false);
    } else {
        put_raw(out, json);
    }
    return !in.bad && !out->bad;
}

/* Writes the value of the parameter `name` to `out`. The value comes from `search`, the JSON body
 * of a POST to .search, or else from the query string. If a list parameter is repeated in the query
 * string, its values are joined with commas. */
static int get_parameter(const struct request *request, struct bytes search, const char *name,
                         bool is_list, struct writer *out)
{
    struct reader in = reader_of(search);
    struct json_member member;
    int found = 0;
    for (bool open = search.len > 0 && json_open_object(&in);
         open && json_next_member(&in, &member);) {
        struct bytes key = bytes_of(member.key.at + 1, member.key.len - 2);
        if (member.value.at[0] == 'n' || !attribute_name_is(key, name))
            continue;
        if (found++ > 0 || !put_value(out, member.value, is_list))
            return -EINVAL;
    }
    if (found > 0 || !is_list)
        return found > 0 ? found : request_parameter(request, name, out);
    in = reader_of(request->query);
    while ((found = request_parameter_next(&in, name, out)) > 0)
        put_u8(out, ',');
    return found;
}

bool parameters_read_projection(struct exchange *x, struct bytes search,
                                struct scim_fault *ret_fault)
{
    static const char *const names[] = {"attributes", "excludedAttributes"};
    struct scim_reply *r = x->scim;
    struct writer out = writer_of(r->store.at, REPLY_PARAMETERS_BYTES_MAX);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const uint8_t *start = out.at;
        if (get_parameter(&x->request, search, names[i], true, &out) < 0 ||
            !projection_add(&r->rendering.projection, writer_since(&out, start), i > 0))
            return scim_refuse(ret_fault, "invalidValue",
                               "%s: it must be a list of at most %u names in %u bytes, "
                               "percent-encoded in a URL",
                               names[i], PROJECTION_NAMES_MAX, REPLY_PARAMETERS_BYTES_MAX);
    }
    r->store.at = out.at;
    return true;
}

/* Reads an integer parameter, clamped to the range from 0 to USER_ID_MAX. If the parameter is
 * missing, `*value` is unchanged. Returns false if the parameter is malformed. */
static bool read_integer(const struct request *request, struct bytes search, const char *name,
                         uint64_t *value)
{
    uint8_t text[64];
    struct writer out = writer_of(text, sizeof(text));
    if (get_parameter(request, search, name, false, &out) < 0)
        return false;
    size_t len = writer_len(&out);
    bool negative = len > 1 && text[0] == '-';
    uint64_t number = 0;
    for (size_t i = negative; i < len; i++) {
        if (text[i] < '0' || text[i] > '9')
            return false;
        number = number * 10 + (uint64_t)(text[i] - '0');
        number = number < USER_ID_MAX ? number : USER_ID_MAX;
    }
    if (len > 0)
        *value = negative ? 0 : number;
    return true;
}

/* Compiles the filter for each requested resource type. Also hashes types, directory and filter
 * into `cursor_salt`, so that a cursor is valid only for the same query. */
static bool read_filter(struct exchange *x, struct bytes search, struct scim_fault *ret_fault)
{
    struct scim_reply *r = x->scim;
    struct call_query *query = &x->call.ask.query;
    uint8_t store[FILTER_TEXT_BYTES_MAX + DIRECTORY_NAME_BYTES_MAX + 8];
    struct writer asked = writer_of(store, sizeof(store));
    put_u8(&asked, query->types);
    put_bytes(&asked, x->target.directory);
    struct writer text = writer_of(asked.at, FILTER_TEXT_BYTES_MAX);
    if (get_parameter(&x->request, search, "filter", false, &text) < 0)
        return scim_refuse(ret_fault, "invalidFilter",
                           "filter: it must be at most %u bytes long, given once, and "
                           "percent-encoded in a URL",
                           FILTER_TEXT_BYTES_MAX);
    asked.at = text.at;
    struct request_id digest = idempotency_digest(writer_bytes(&asked));
    struct reader salt = reader_of(bytes_of(digest.at, sizeof(digest.at)));
    r->cursor_salt = get_u64(&salt);
    for (enum item_type type = ITEM_USER; type <= ITEM_GROUP; type++) {
        struct writer out = writer_of(r->store.at, FILTER_BYTES_MAX);
        if (writer_len(&text) == 0 || (query->types & 1u << type) == 0)
            continue;
        if (!scim_parse_filter(type, writer_bytes(&text), &out, ret_fault))
            return false;
        *(type == ITEM_USER ? &query->user_filter : &query->group_filter) = writer_bytes(&out);
        r->store.at = out.at;
    }
    return true;
}

bool parameters_read_list(struct exchange *x, struct bytes search, struct scim_fault *ret_fault)
{
    struct scim_reply *r = x->scim;
    struct call_query *query = &x->call.ask.query;
    uint8_t store[32];
    struct writer cursor = writer_of(store, sizeof(store));
    int by_cursor = get_parameter(&x->request, search, "cursor", false, &cursor);
    uint64_t start = 1, count = DISCOVERY_PAGE_DEFAULT;
    if (!read_filter(x, search, ret_fault))
        return false;
    if (!read_integer(&x->request, search, "startIndex", &start))
        return scim_refuse(ret_fault, "invalidValue", "startIndex: it must be one integer");
    if (!read_integer(&x->request, search, "count", &count) ||
        (by_cursor != 0 && count > RESOURCE_PAGE_MAX))
        return scim_refuse(ret_fault, by_cursor != 0 ? "invalidCount" : "invalidValue",
                           "count: it must be one integer from 0 to %u", RESOURCE_PAGE_MAX);
    r->count = count < RESOURCE_PAGE_MAX ? count : RESOURCE_PAGE_MAX;
    query->limit = (uint32_t)r->count;
    if (by_cursor == 0) {
        r->start_index = start > 0 ? start : 1;
        query->skip = r->start_index - 1;
        return true;
    }
    if (start > 1)
        return scim_refuse(ret_fault, "invalidValue", "give `cursor` or `startIndex`, not both");
    /* One extra resource is requested, to learn whether there is a next page. */
    query->limit += count > 0;
    query->after = reply_read_cursor(r, writer_bytes(&cursor));
    if (by_cursor < 0 || (writer_len(&cursor) > 0 && query->after == 0))
        return scim_refuse(ret_fault, "invalidCursor",
                           "cursor: it must be empty, or the `nextCursor` of a page with the same "
                           "path and filter");
    return true;
}
