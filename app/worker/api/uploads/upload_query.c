#include "app/worker/api/uploads/upload_query.h"

#include "raft/base/json.h"

#include <stdio.h>
#include <string.h>

/* Returns true if `name` is one of the words of the route's list of parameters. */
static bool is_known(const struct route *route, struct bytes name)
{
    for (struct reader in = reader_of(bytes_of_text(route->parameters)); reader_left(&in) > 0;)
        if (bytes_equal(token_word(&in), name))
            return true;
    return false;
}

static const char *refuse(struct upload_query *query, struct bytes name, const char *why)
{
    name = json_utf8_cut(name, REQUEST_NAME_BYTES_MAX);
    if (!json_utf8_valid(name) || memchr(name.at, '\0', name.len) != nullptr)
        name = bytes_of_text("?");
    snprintf(query->fault, sizeof(query->fault), "%.*s: %s", (int)name.len, (const char *)name.at,
             why);
    return query->fault;
}

/* Returns false if the parameter is repeated, or its value cannot be an argument of a program. */
static bool add_option(const struct request *request, struct bytes name, struct upload_query *query)
{
    char text[REQUEST_NAME_BYTES_MAX + 1];
    uint8_t store[UPLOAD_QUERY_VALUE_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    snprintf(text, sizeof(text), "%.*s", (int)name.len, (const char *)name.at);
    if (request_parameter(request, text, &out) != 1)
        return false;
    struct bytes value = writer_bytes(&out);
    if (!json_utf8_valid(value) || memchr(value.at, '\0', value.len) != nullptr)
        return false;
    assert(query->count < UPLOAD_QUERY_PARAMETERS_MAX); /* No known name is added twice. */
    snprintf(query->options[query->count++], sizeof(query->options[0]), "--%s=%.*s", text,
             (int)value.len, (const char *)value.at);
    return true;
}

const char *upload_query_read(const struct request *request, struct upload_query *query)
{
    uint8_t store[REQUEST_NAME_BYTES_MAX];
    struct bytes name;
    query->count = 0;
    for (struct reader in = reader_of(request->query); request_next_name(&in, store, &name);) {
        if (name.len == 0) /* as in "?&every=3600" */
            continue;
        if (!is_known(&request->route, name))
            return refuse(query, name, "this route has no such parameter");
        if (!add_option(request, name, query))
            return refuse(query, name,
                          "it must be given once, with at most 4000 bytes of percent-encoded "
                          "UTF-8 and without NUL");
    }
    if (request->method == METHOD_PUT && query->count > 0 &&
        !request_has_parameter(request, "confirm"))
        return "confirm: settings take effect only with the `plan` of their preview; send the "
               "file to …/source/preview first, or leave all parameters out";
    return nullptr;
}
