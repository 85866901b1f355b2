/* The DNS resolvers that ROLLCALL_DNS_SERVERS names. */
#ifndef ROLLCALL_SHARED_RESOLVERS_H
#define ROLLCALL_SHARED_RESOLVERS_H

#include "raft/base/attr.h"

#include <netinet/in.h>

#define RESOLVERS_MAX 3u /* As in resolv.conf. A lookup has no time to try more. */
#define RESOLVERS_WANTED \
    "at most 3 IP addresses with optional ports, such as 10.0.0.2,10.0.0.3:5353,[fd00::2]:53"

struct resolvers {
    size_t count;
    struct resolvers_entry {
        int family;
        uint8_t address[sizeof(struct in6_addr)];
        uint16_t port;
    } at[RESOLVERS_MAX];
};

/* Parses a list that is separated by commas or spaces. nullptr counts as an empty list. Returns
 * false if the list is malformed or too long. */
[[nodiscard]] bool resolvers_read(const char *text, struct resolvers *ret_resolvers);

#endif
