/* A client protocol of peer_load. Each connection has one request under way. */
#ifndef ROLLCALL_BENCH_PEERS_PROTOCOL_H
#define ROLLCALL_BENCH_PEERS_PROTOCOL_H

#define PROTOCOL_TEXT_BYTES 16384

struct protocol {
    const char *name;
    /* Returns a connection, and its socket. */
    void *(*open)(const char *address, int *ret_socket);
    /* Sends a request, which is a text of several lines. It may change the text. All requests with
     * one `step` have the same first line, apart from their placeholders. */
    void (*send)(void *connection, unsigned step, char *request);
    /* Reads what has arrived. Returns nullptr until the answer is complete, and then a text that
     * begins with "ok" if the request succeeded. */
    const char *(*receive)(void *connection);
};

extern const struct protocol protocol_http, protocol_postgres, protocol_ldap;

#endif
