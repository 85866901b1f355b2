/*
 * The addresses that the sender may connect to: public ones, and those in the operator's networks.
 * An IPv4 address counts as its IPv4-mapped IPv6 form, so both spellings get the same verdict.
 * An address of NAT64 counts as the IPv4 address in it.
 */
#ifndef ROLLCALL_SHARED_NETWORKS_H
#define ROLLCALL_SHARED_NETWORKS_H

#include "raft/base/attr.h"

#include <netinet/in.h>

#define NETWORKS_MAX 64u

struct networks {
    size_t count;
    struct networks_range {
        struct in6_addr address;
        unsigned bits;
    } at[NETWORKS_MAX];
};

/* Parses a list of ADDRESS or ADDRESS/BITS, separated by commas or spaces. Returns false if the
 * list is malformed or too long. */
[[nodiscard]] bool networks_read(const char *text, struct networks *ret_networks);

bool networks_allow(const struct networks *own, const struct sockaddr *address);

#endif
