#include "app/shared/networks.h"

#include "raft/base/json.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#define MAPPED_BITS 96u

/* An address is public if it is in `unicast` and not in `special`, which lists IANA's
 * special-purpose ranges, multicast, and Azure's platform address. */
static const char unicast[] = "0.0.0.0/0 2000::/3";
static const char special[] =
    "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16 169.254.0.0/16 172.16.0.0/12 "
    "192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24 "
    "203.0.113.0/24 224.0.0.0/3 2001::/23 2001:db8::/32 2002::/16 3fff::/20";

static struct in6_addr mapped(struct in_addr address)
{
    struct in6_addr result = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
    memcpy(result.s6_addr + MAPPED_BITS / 8, &address, sizeof(address));
    return result;
}

static bool read_network(const char *word, size_t len, struct networks_range *network)
{
    char text[INET6_ADDRSTRLEN];
    const char *slash = memchr(word, '/', len);
    size_t address_len = slash != nullptr ? (size_t)(slash - word) : len;
    struct in_addr four;
    if (address_len >= sizeof(text))
        return false;
    snprintf(text, sizeof(text), "%.*s", (int)address_len, word);
    bool is_four = inet_pton(AF_INET, text, &four) == 1;
    if (is_four)
        network->address = mapped(four);
    else if (inet_pton(AF_INET6, text, &network->address) != 1)
        return false;
    network->bits = 128;
    if (slash == nullptr)
        return true;
    struct reader in = reader_of(bytes_of(slash + 1, len - address_len - 1));
    uint64_t bits = json_get_u64(&in);
    network->bits = (unsigned)bits + (is_four ? MAPPED_BITS : 0);
    return reader_done(&in) && bits <= (is_four ? 32 : 128);
}

bool networks_read(const char *text, struct networks *ret_networks)
{
    struct networks networks = {.count = 0};
    for (size_t len; *(text += strspn(text, ", ")) != '\0'; text += len) {
        len = strcspn(text, ", ");
        if (networks.count == NETWORKS_MAX ||
            !read_network(text, len, &networks.at[networks.count++]))
            return false;
    }
    *ret_networks = networks;
    return true;
}

/* Returns true if the address has the NAT64 prefix 64:ff9b::/96 (RFC 6052). */
static bool is_nat64(const struct in6_addr *address)
{
    static const uint8_t prefix[MAPPED_BITS / 8] = {0, 0x64, 0xff, 0x9b};
    return memcmp(address->s6_addr, prefix, sizeof(prefix)) == 0;
}

/*
 * Returns true if one of the networks contains the address.
 *
 * IPv4-mapped and NAT64 addresses carry an IPv4 address after their first 96 bits. A wide IPv6
 * network such as ::/0 covers them, and would allow every IPv4 host by accident. So an IPv4-mapped
 * address matches only networks of /96 or longer, and a NAT64 address only those of /97 or longer.
 */
static bool contains(const struct networks *networks, const struct in6_addr *address)
{
    unsigned least = is_nat64(address)               ? MAPPED_BITS + 1
                     : IN6_IS_ADDR_V4MAPPED(address) ? MAPPED_BITS
                                                     : 0;
    for (const struct networks_range *it = networks->at; it < networks->at + networks->count;
         it++) {
        unsigned same = 0;
        while (same < it->bits && ((address->s6_addr[same / 8] ^ it->address.s6_addr[same / 8]) &
                                   0x80 >> same % 8) == 0)
            same++;
        if (same == it->bits && it->bits >= least)
            return true;
    }
    return false;
}

bool networks_allow(const struct networks *own, const struct sockaddr *address)
{
    struct networks all, refused;
    struct in6_addr six;
    if (address->sa_family == AF_INET)
        six = mapped(((const struct sockaddr_in *)(const void *)address)->sin_addr);
    else if (address->sa_family == AF_INET6)
        six = ((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
    else
        return false;
    if (is_nat64(&six) && !contains(own, &six))
        six = mapped((struct in_addr){six.s6_addr32[3]});
    return contains(own, &six) ||
           (networks_read(unicast, &all) && networks_read(special, &refused) &&
            contains(&all, &six) && !contains(&refused, &six));
}
