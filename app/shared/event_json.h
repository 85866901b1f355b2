/* Events as JSON, for /events and for webhooks. */
#ifndef ROLLCALL_APP_EVENT_JSON_H
#define ROLLCALL_APP_EVENT_JSON_H

#include "app/shared/scim/render.h"
#include "raft/directory/protocol/event.h"

/* The maximum size of an event's JSON: the resource, a summary that repeats its names, and
 * `previous` with the old values and the names of added attributes. */
#define EVENT_JSON_BYTES_MAX (RENDER_BYTES_MAX + 2u * RESOURCE_DOCUMENT_BYTES_MAX + (32u << 10))

/* Writes the next of the packed events (events_next), and returns it. No comma is written before
 * it. The reader becomes bad if there is no valid event. */
struct event event_json_put(struct writer *out, struct reader *packed);

/* Adds the fields of `data` to an open object. The event's documents must be valid. */
void event_json_add_data(struct writer *out, const struct event *event);
/* Writes "evt_" and 32 hexadecimal digits. */
void event_json_put_id(struct writer *out, const struct event *event);

/* Writes a resource without members and groups. An event must look the same to every client at
 * every node, so it has a `location` only if ROLLCALL_PUBLIC_URL is set. */
void event_json_put_resource(struct writer *out, const struct resource *resource,
                             struct bytes directory);
/* Adds the field `user`, a summary of the user whom the event is about. */
void event_json_add_user(struct writer *out, const struct event *event);
/* Adds the id of a user or a group to an object. */
void event_json_add_ref(struct writer *out, const char *name, uint64_t ref);
/* Adds a list of roles as an array, or null unless the directory `has_roles`. */
void event_json_add_roles(struct writer *out, const char *name, struct bytes roles, bool has_roles);

#endif
