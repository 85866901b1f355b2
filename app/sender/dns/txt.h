/*
 * Looks up the TXT record of a claimed domain, with c-ares on libuv.
 *
 * Each lookup has its own channel of c-ares. So it reads the current resolv.conf, asks from a new
 * port, and shares no cache, TCP connection or adaptive timeout with another customer's lookup.
 */
#ifndef ROLLCALL_APP_SENDER_DNS_TXT_H
#define ROLLCALL_APP_SENDER_DNS_TXT_H

#include "app/shared/resolvers.h"
#include "raft/directory/protocol/domain.h"

#include <uv.h>

#define TXT_DEADLINE_MS 4000u

struct txt_question {
    const char *domain;
    const char *value; /* It must last until on_done. */
    void *context;
    /* This is called once, and never from within txt_ask. `error` explains DNS_FAILED. */
    void (*on_done)(void *context, enum domain_dns outcome, const char *error);
};

/* Initializes c-ares. Call it once. */
[[nodiscard]] bool txt_open(void);

/* With an empty list of resolvers, it asks those of the system. It aborts if memory runs out. */
void txt_ask(uv_loop_t *loop, const struct resolvers *resolvers, struct txt_question question);

/* Returns what a DNS message says about the record of `host`. A malformed one gives DNS_FAILED. */
enum domain_dns txt_outcome(struct bytes message, const char *host, const char *value);

#endif
