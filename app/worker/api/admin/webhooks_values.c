/* Parses and validates the URL and the custom headers of a webhook endpoint. */
#include "app/worker/api/admin/webhooks.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* --- the URL ---------------------------------------------------------------------------------- */

/* Returns the length of the host name or address with which the text begins, or 0. */
static size_t host_length(char *text)
{
    size_t len = strcspn(text, text[0] == '[' ? "]" : ":/?");
    struct in6_addr address;
    if (text[0] != '[') {
        for (size_t i = 0; i < len; i++)
            if (!isalnum((uint8_t)text[i]) && strchr("-_", text[i]) == nullptr &&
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
    if (strchr(host, '#') != nullptr)
        return "url: a fragment is never sent; leave out the # and what follows";
    if (memchr(host, '@', strcspn(host, "/?")) != nullptr)
        return "url: it must have no user name or password; the receiver verifies the signature "
               "instead";
    size_t len = host_length(host);
    if (len == 0 || strchr(":/?", host[len]) == nullptr)
        return "url: it has no valid host name or address";
    struct reader in =
        reader_of(bytes_of(host + len + 1, host[len] == ':' ? strcspn(host + len + 1, "/?") : 0));
    uint64_t port = json_get_u64(&in);
    return host[len] != ':' || (reader_done(&in) && port >= 1 && port <= UINT16_MAX)
               ? nullptr
               : "url: its port must be a number from 1 to 65535";
}

/* --- headers ---------------------------------------------------------------------------------- */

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
        if (why != nullptr) {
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
