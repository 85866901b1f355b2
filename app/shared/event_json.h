/* Events as JSON, for /events and for webhooks. */
#ifndef ROLLCALL_APP_EVENT_JSON_H
#define ROLLCALL_APP_EVENT_JSON_H

#include "app/shared/scim/render.h"
#include "raft/directory/protocol/event.h"

/* The maximum size of an event's JSON. An event has three large parts: the rendered resource, the
 * `user` or `group` summary, and the old values in `previous`. The last two are each allowed the
 * size of a stored document. */
#define EVENT_JSON_BYTES_MAX (RENDER_BYTES_MAX + 2u * RESOURCE_DOCUMENT_BYTES_MAX + (32u << 10))

/* Reads one event from `packed` (see events_next), writes it as JSON without a leading comma, and
 * returns it. Sets `packed->bad` if the event is invalid. */
struct event event_json_put(struct writer *out, struct reader *packed);

/* Adds the fields of `data` to an open object. The event's documents must be valid. */
void event_json_add_data(struct writer *out, const struct event *event);
/* Writes "evt_" and 32 hexadecimal digits. */
void event_json_put_id(struct writer *out, const struct event *event);

/* Writes a resource without members and groups. `meta.location` is written only if
 * ROLLCALL_PUBLIC_URL is set. The request's own host is not used in its place, because an event
 * must look the same to every client at every node. */
void event_json_put_resource(struct writer *out, const struct resource *resource,
                             struct bytes directory);
/* Adds the field `user`, a summary of the user whom the event is about. */
void event_json_add_user(struct writer *out, const struct event *event);
/* Adds the id of a user or a group to an object. */
void event_json_add_ref(struct writer *out, const char *name, uint64_t ref);
/* Adds the roles as a JSON array. If `has_roles` is false, adds null instead. */
void event_json_add_roles(struct writer *out, const char *name, struct bytes roles, bool has_roles);

#endif
