/* The daemon's blocking requests to its node. Each returns false if no answer came in time. */
#ifndef ROLLCALL_APP_CONNECTOR_DAEMON_NODE_H
#define ROLLCALL_APP_CONNECTOR_DAEMON_NODE_H

#include "app/shared/node/node_client.h"

#define DAEMON_TICK_MS 250u

typedef void daemon_node_visit(const struct admin_object *object);

/* Sets up the client. It connects, and reconnects, while the other functions run the event loop. */
[[nodiscard]] bool daemon_node_open(const char *path);
/* Runs the event loop until the next timer tick, which comes every DAEMON_TICK_MS. */
void daemon_node_pause(void);
/* Makes the current call and all later ones fail. A signal handler may call it. */
void daemon_node_stop(void);
bool daemon_node_is_stopped(void);

/* Gets the node's status. `role` is 0 if the node is down. Only the numeric fields are valid. */
[[nodiscard]] bool daemon_node_status(struct call_status_response *ret_status);
/* Asks the node for the admin objects of the same type as `like`, and calls `visit` for each. */
[[nodiscard]] bool daemon_node_list(struct admin_object like, daemon_node_visit *visit);
/* Sends an admin command. Returns false also if the node refuses it. `ret_run` may be nullptr. */
[[nodiscard]] bool daemon_node_write(const char *directory, enum admin_verb verb,
                                     struct admin_source source, uint64_t *ret_run);

#endif
