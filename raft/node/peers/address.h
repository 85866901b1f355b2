/* "HOST:PORT", as options, files and lists of members have it. */
#ifndef ROLLCALL_NODE_ADDRESS_H
#define ROLLCALL_NODE_ADDRESS_H

#include "raft/base/attr.h"

#include <uv.h>

/* A host and its NUL. */
#define ADDRESS_HOST_BYTES 256u

/* "ADDR:PORT", "[ADDR]:PORT" or "NAME:PORT"; the host is returned without brackets. -EINVAL: it is
 * none of these. */
[[nodiscard]] int address_read(const char *address, char ret_host[ADDRESS_HOST_BYTES],
                               uint16_t *ret_port);

/* Reads the first address of a list with commas, and moves `*list` past it. */
[[nodiscard]] int address_next(const char **list, char ret_host[ADDRESS_HOST_BYTES],
                               uint16_t *ret_port);

/* Returns false if the host is a name, which address_resolve must look up. */
bool address_is_numeric(const char *host, uint16_t port, struct sockaddr_storage *ret_address);
/* Looks up the TCP addresses of a host, as uv_getaddrinfo does. */
[[nodiscard]] int address_resolve(uv_loop_t *loop, uv_getaddrinfo_t *request, const char *host,
                                  uint16_t port, uv_getaddrinfo_cb on_resolved);

/* Whether only this machine can reach what listens on this host. No name but localhost is looked
 * up. */
bool address_is_loopback(const char *host);
/* 0.0.0.0 or ::, where one can listen, and which nobody can call. */
bool address_is_any(const char *host);

#endif
