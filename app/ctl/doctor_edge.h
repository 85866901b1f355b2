/* The edge is nginx with the workers. The node cannot see them, so `doctor` sends a request. */
#ifndef ROLLCALL_CTL_DOCTOR_EDGE_H
#define ROLLCALL_CTL_DOCTOR_EDGE_H

enum doctor_edge {
    DOCTOR_EDGE_UNKNOWN, /* No nginx belongs to this node, or this user may not ask it. */
    DOCTOR_EDGE_SILENT,
    DOCTOR_EDGE_NO_WORKER,
    DOCTOR_EDGE_WITHOUT_TOKENS,
    DOCTOR_EDGE_WITH_TOKENS,
};

/* Probes the nginx of that node. The request goes to nginx's unix socket, because another program
 * may have taken its TCP port. */
enum doctor_edge doctor_ask_edge(const char *node_socket);

#endif
