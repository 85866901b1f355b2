/* Parses and validates the custom HTTP headers of a webhook endpoint. */
#include "raft/directory/protocol/webhook.h"

#include <string.h>

bool webhook_header_next(struct bytes *headers, struct webhook_header *ret_header)
{
    size_t colon = 0, end = 0;
    while (end < headers->len && headers->at[end] != '\n')
        end++;
    while (colon < end && headers->at[colon] != ':')
        colon++;
    if (end == headers->len || !bytes_begin(bytes_from(*headers, colon), ": "))
        return false;
    *ret_header = (struct webhook_header){bytes_of(headers->at, colon),
                                          bytes_from(bytes_of(headers->at, end), colon + 2)};
    *headers = bytes_from(*headers, end + 1);
    return true;
}

static unsigned lower(uint8_t c)
{
    return c >= 'A' && c <= 'Z' ? c | 0x20u : c;
}

static bool is_same_name(struct bytes a, struct bytes b)
{
    size_t i = 0;
    while (i < a.len && i < b.len && lower(a.at[i]) == lower(b.at[i]))
        i++;
    return i == a.len && i == b.len;
}

/* Returns true if the header name is a valid HTTP token (RFC 9110 §5.6.2). */
static bool is_token(struct bytes name)
{
    static const char delimiters[] = "\"(),/:;<=>?@[\\]{}";
    for (size_t i = 0; i < name.len; i++)
        if (name.at[i] <= ' ' || name.at[i] > '~' ||
            memchr(delimiters, name.at[i], sizeof(delimiters)) != nullptr)
            return false;
    return name.len > 0;
}

static bool is_reserved(struct bytes name)
{
    static const char *const names[] = {
        "webhook-id",   "webhook-timestamp", "webhook-signature", "user-agent",
        "content-type", "content-length",    "content-encoding",  "transfer-encoding",
        "host",         "connection",        "proxy-connection",  "keep-alive",
        "te",           "trailer",           "upgrade",           "http2-settings",
        "expect"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (is_same_name(name, bytes_of_text(names[i])))
            return true;
    return false;
}

const char *webhook_header_fault(struct bytes before, struct webhook_header header)
{
    struct bytes value = header.value;
    size_t count = 1, bytes = header.name.len + value.len;
    if (!is_token(header.name))
        return "its name must consist of letters, digits and !#$%&'*+-.^_`|~";
    if (is_reserved(header.name))
        return "Rollcall or HTTP sets this header; leave it out";
    for (struct webhook_header other; webhook_header_next(&before, &other); count++) {
        if (is_same_name(other.name, header.name))
            return "its name is repeated, and names ignore case; join the values with a comma";
        bytes += other.name.len + other.value.len;
    }
    if (count > WEBHOOK_HEADERS_MAX || bytes > WEBHOOK_HEADERS_TEXT_BYTES_MAX)
        return "an endpoint has at most 8 headers, with 4096 bytes of names and values";
    if (value.len == 0 || value.at[0] == ' ' || value.at[value.len - 1] == ' ')
        return "its value must be a string that is not empty and has no blank at either end";
    for (size_t i = 0; i < value.len; i++)
        if (value.at[i] < ' ' || value.at[i] > '~')
            return "its value has a control character or one beyond ASCII; remove or encode it";
    return nullptr;
}

bool webhook_headers_valid(struct bytes headers)
{
    struct webhook_header header;
    for (struct bytes rest = headers; rest.len > 0;) {
        struct bytes before = bytes_of(headers.at, headers.len - rest.len);
        if (!webhook_header_next(&rest, &header) || webhook_header_fault(before, header) != nullptr)
            return false;
    }
    return true;
}
