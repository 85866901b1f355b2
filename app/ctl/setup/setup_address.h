/* Addresses of hosts, as an operator types them, and which of them is this host. */
#ifndef ROLLCALL_CTL_SETUP_ADDRESS_H
#define ROLLCALL_CTL_SETUP_ADDRESS_H

#include "raft/node/config.h"

/* Of the node, where an address has none. */
#define SETUP_PORT          "7000"
#define SETUP_ADDRESS_BYTES 300u

struct setup_cluster {
    unsigned self,
        count; /* number of this host, which is its place in the list from 1; and of hosts */
    char address[CONFIG_MEMBERS_MAX][SETUP_ADDRESS_BYTES]; /* ADDR:PORT */
};

/* Reads "10.0.0.1,10.0.0.2,10.0.0.3". `id` is this host's; nullptr: the one whose address this
 * machine has. Returns nullptr, or what is wrong. */
[[nodiscard]] const char *setup_found(const char *hosts, const char *id,
                                      struct setup_cluster *ret_cluster);

/* Whether other hosts of the cluster cannot connect to this one, because its address is a loopback
 * address here. Debian's installer has a machine's own name stand for 127.0.1.1. */
bool setup_is_cut_off(const struct setup_cluster *cluster);

/* ADDR:PORT of an address or name that may lack a port. An IPv6 address needs no brackets then. */
[[nodiscard]] bool setup_address(const char *text, size_t len,
                                 char ret_address[SETUP_ADDRESS_BYTES]);

/* Of ADDR:PORT. */
bool setup_is_loopback(const char *address);

#endif
