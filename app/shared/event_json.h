/* Events as JSON, for /events and for webhooks. */
#ifndef ROLLCALL_APP_EVENT_JSON_H
#define ROLLCALL_APP_EVENT_JSON_H

#include "app/shared/scim/render.h"
#include "raft/directory/protocol/event.h"

/* The resource, its names once more, the old values, and the names of new attributes. */
#define EVENT_JSON_BYTES_MAX (RENDER_BYTES_MAX + 2u * RESOURCE_DOCUMENT_BYTES_MAX + (32u << 10))

/* Writes the next of the packed events (events_next), and returns it. No comma is written before
 * it. The reader becomes bad if there is no valid event. */
struct event event_json_put(struct writer *out, struct reader *packed);

/* Adds the members of `data` to an open object. The documents must be valid. */
void event_json_add_data(struct writer *out, const struct event *event);
/* Writes "evt_" and 32 hexadecimal digits. */
void event_json_put_id(struct writer *out, const struct event *event);

/* Writes a resource of this directory without members and groups. It is the same for every client
 * at every node, so only a public URL gives it a `location`. */
void event_json_put_resource(struct writer *out, const struct resource *resource,
                             struct bytes directory);
/* Adds the subject as `user`. */
void event_json_add_user(struct writer *out, const struct event *event);
/* Adds the id of a user or a group to an object. */
void event_json_add_ref(struct writer *out, const char *name, uint64_t ref);
/* Adds a list of roles as an array, or null unless the directory `has_roles`. */
void event_json_add_roles(struct writer *out, const char *name, struct bytes roles, bool has_roles);

#endif
