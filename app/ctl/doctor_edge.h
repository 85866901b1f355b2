/* The doctor's request to nginx and the workers, which the node cannot see. */
#ifndef ROLLCALL_CTL_DOCTOR_EDGE_H
#define ROLLCALL_CTL_DOCTOR_EDGE_H

enum doctor_edge {
    DOCTOR_EDGE_UNKNOWN, /* No nginx belongs to this node, or this user may not ask it. */
    DOCTOR_EDGE_SILENT,
    DOCTOR_EDGE_NO_WORKER,
    DOCTOR_EDGE_WITHOUT_TOKENS,
    DOCTOR_EDGE_WITH_TOKENS,
};

/* Asks at the unix socket of that node's nginx, because another program may have taken its port. */
enum doctor_edge doctor_ask_edge(const char *node_socket);

#endif
