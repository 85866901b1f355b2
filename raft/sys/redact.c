#include "raft/sys/redact.h"

#include <stdio.h>
#include <string.h>

/* Returns where the secret end of a value begins, or the value's end if it has none. */
static const char *find_tail(const char *value)
{
    const char *tail = value + strlen(value);
    const char *url = strstr(value, "://");
    const char *query = url != nullptr ? strpbrk(url, "?#") : nullptr;
    const char *option = strcasestr(value, "password=");
    if (query != nullptr)
        tail = query + 1;
    return option != nullptr && option < tail ? option + strlen("password=") : tail;
}

struct redacted redact(const char *value)
{
    struct redacted shown;
    const char *colon = strchrnul(value, ':'), *at = strrchr(value, '@');
    const char *user = value, *host = value, *tail = find_tail(value);
    if (at != nullptr && *colon != '\0') {
        if (colon < at && colon < tail && strncmp(colon, "://", 3) == 0)
            user = colon + 3;
        host = at;
    }
    int host_len = host < tail ? (int)(tail - host) : 0;
    snprintf(shown.text, sizeof(shown.text), "%.*s%s%.*s%s", (int)(user - value), value,
             user < host ? "***" : "", host_len, host, host_len > 0 && *tail != '\0' ? "***" : "");
    return shown;
}
