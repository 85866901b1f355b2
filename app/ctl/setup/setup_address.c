#include "raft/node/peers/address.h"
#include "app/ctl/setup/setup_address.h"

#include "raft/core/types.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define NOT_HOSTS \
    "expected addresses or names of hosts, separated by commas, as in 10.0.0.1,10.0.0.2"

bool setup_is_loopback(const char *address)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    return address_read(address, host, &port) == 0 && address_is_loopback(host);
}

bool setup_address(const char *text, size_t len, char ret_address[SETUP_ADDRESS_BYTES])
{
    char host[ADDRESS_HOST_BYTES], word[256];
    struct in6_addr v6;
    uint16_t port;
    if (len == 0 || len >= sizeof(word))
        return false;
    snprintf(word, sizeof(word), "%.*s", (int)len, text);
    bool bare = inet_pton(AF_INET6, word, &v6) == 1;
    if (!bare && address_read(word, host, &port) == 0)
        snprintf(ret_address, SETUP_ADDRESS_BYTES, "%s", word);
    else
        snprintf(ret_address, SETUP_ADDRESS_BYTES, bare ? "[%s]:" SETUP_PORT : "%s:" SETUP_PORT,
                 word);
    return address_read(ret_address, host, &port) == 0 && !address_is_any(host);
}

/* The next of a list; false where it is no address. */
static bool next_address(const char **at, char ret_address[SETUP_ADDRESS_BYTES])
{
    *at += strspn(*at, " ");
    const char *word = *at;
    size_t len = strcspn(word, ", ");
    *at += len + strspn(word + len, " ");
    if (**at == ',' && *++*at == '\0')
        return false;
    return setup_address(word, len, ret_address);
}

static bool resolve(const char *address, struct addrinfo **ret_found)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
    return address_read(address, host, &port) == 0 &&
           getaddrinfo(host, "0", &hints, ret_found) == 0;
}

/* Whether this machine has the address: only then a socket can be bound to it. */
static bool is_here(const char *address)
{
    struct addrinfo *found;
    if (!resolve(address, &found))
        return false;
    int file = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool here = file >= 0 && bind(file, found->ai_addr, found->ai_addrlen) == 0;
    if (file >= 0)
        close(file);
    freeaddrinfo(found);
    return here;
}

static bool is_loopback_here(const char *address)
{
    struct addrinfo *found;
    char host[NI_MAXHOST];
    if (!resolve(address, &found))
        return false;
    bool loopback = true;
    for (const struct addrinfo *at = found; at != nullptr && loopback; at = at->ai_next)
        loopback = getnameinfo(at->ai_addr, at->ai_addrlen, host, sizeof(host), nullptr, 0,
                               NI_NUMERICHOST) == 0 &&
                   address_is_loopback(host);
    freeaddrinfo(found);
    return loopback;
}

bool setup_is_cut_off(const struct setup_cluster *cluster)
{
    bool elsewhere = false;
    for (unsigned id = 1; id <= cluster->count; id++)
        elsewhere =
            elsewhere || (id != cluster->self && !setup_is_loopback(cluster->address[id - 1]));
    return elsewhere && is_loopback_here(cluster->address[cluster->self - 1]);
}

const char *setup_found(const char *hosts, const char *id, struct setup_cluster *ret_cluster)
{
    char number[16];
    struct setup_cluster cluster = {.self = 0};
    while (*hosts != '\0') {
        if (cluster.count == RAFT_MEMBERS_MAX)
            return "a cluster has at most 7 voters: begin with fewer hosts, and let others join";
        char *address = cluster.address[cluster.count++];
        if (!next_address(&hosts, address))
            return NOT_HOSTS;
        snprintf(number, sizeof(number), "%u", cluster.count);
        if (id != nullptr ? strcmp(id, number) != 0 : !is_here(address))
            continue;
        if (cluster.self != 0)
            return "more than one of these addresses belongs to this host: choose one with --id (1 "
                   "for the first)";
        cluster.self = cluster.count;
    }
    if (cluster.self == 0)
        return id != nullptr ? "--id must be the place of this host in the list"
                             : "none of these addresses belongs to this host: say which one it is "
                               "with --id (1 for the first)";
    *ret_cluster = cluster;
    return nullptr;
}
