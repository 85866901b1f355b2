/*
 * Checks the edge, which is nginx and the FastCGI workers. The node cannot observe these processes,
 * so `doctor` sends them an HTTP request.
 */
#ifndef ROLLCALL_CTL_DOCTOR_EDGE_H
#define ROLLCALL_CTL_DOCTOR_EDGE_H

enum doctor_edge {
    DOCTOR_EDGE_UNKNOWN, /* The node has no nginx, or this Unix user may not open its socket. */
    DOCTOR_EDGE_SILENT,
    DOCTOR_EDGE_NO_WORKER,
    DOCTOR_EDGE_WITHOUT_TOKENS, /* The workers serve a trial, or access is open. */
    DOCTOR_EDGE_CLOSED,         /* They have no token file, and serve nobody without a token. */
    DOCTOR_EDGE_WITH_TOKENS,
};

/*
 * Probes the nginx that belongs to the node at `node_socket`. The request goes to nginx's unix
 * socket, because another program may have taken its TCP port.
 */
enum doctor_edge doctor_ask_edge(const char *node_socket);

#endif
