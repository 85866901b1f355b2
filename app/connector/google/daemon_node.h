/* The daemon's calls of its node, one at a time. Each returns false if no answer came in time. */
#ifndef ROLLCALL_APP_CONNECTOR_DAEMON_NODE_H
#define ROLLCALL_APP_CONNECTOR_DAEMON_NODE_H

#include "app/shared/node/node_client.h"

#define DAEMON_TICK_MS 250u

typedef void daemon_node_visit(const struct admin_object *object);

/* From now on the connection is made, and made again, during the other calls. */
NODISCARD bool daemon_node_open(const char *path);
/* Returns at the next tick. */
void daemon_node_pause(void);
/* Makes the current call and all later ones fail. A signal handler may call it. */
void daemon_node_stop(void);
bool daemon_node_is_stopped(void);

/* A node that is down has the role 0. Only the numbers of the status may be used. */
NODISCARD bool daemon_node_status(struct call_status_response *ret_status);
/* Lists objects of the type of `like`. */
NODISCARD bool daemon_node_list(struct admin_object like, daemon_node_visit *visit);
/* It also returns false if the command was refused. `ret_run` may be NULL. */
NODISCARD bool daemon_node_write(const char *directory, enum admin_verb verb,
                                 struct admin_source source, uint64_t *ret_run);

#endif
