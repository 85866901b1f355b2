#include "app/shared/resolvers.h"

#include "raft/base/json.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#define DEFAULT_PORT 53

/* Reads what follows the address: nothing, or a colon and a number. */
static bool read_port(const char *text, struct resolvers_entry *entry)
{
    if (*text != ':')
        return *text == '\0';
    struct reader in = reader_of(bytes_of_text(text + 1));
    uint64_t port = json_get_u64(&in);
    entry->port = (uint16_t)port;
    return reader_done(&in) && port >= 1 && port <= UINT16_MAX;
}

static bool read_entry(const char *word, size_t len, struct resolvers_entry *entry)
{
    char text[INET6_ADDRSTRLEN + sizeof("[]:65535")];
    if (len >= sizeof(text))
        return false;
    snprintf(text, sizeof(text), "%.*s", (int)len, word);
    *entry = (struct resolvers_entry){.family = AF_INET6, .port = DEFAULT_PORT};
    if (inet_pton(AF_INET6, text, entry->address) == 1)
        return true;

    bool has_brackets = text[0] == '[';
    char *end = has_brackets ? strchr(text, ']') : text + strcspn(text, ":");
    if (end == nullptr || !read_port(has_brackets ? end + 1 : end, entry))
        return false;
    *end = '\0';
    entry->family = has_brackets ? AF_INET6 : AF_INET;
    return inet_pton(entry->family, has_brackets ? text + 1 : text, entry->address) == 1;
}

bool resolvers_read(const char *text, struct resolvers *ret_resolvers)
{
    struct resolvers resolvers = {.count = 0};
    for (size_t len; text != nullptr && *(text += strspn(text, ", ")) != '\0'; text += len) {
        len = strcspn(text, ", ");
        if (resolvers.count == RESOLVERS_MAX ||
            !read_entry(text, len, &resolvers.at[resolvers.count++]))
            return false;
    }
    *ret_resolvers = resolvers;
    return true;
}
