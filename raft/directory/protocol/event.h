/* Events, as nodes send them to workers and to the sender of webhooks. */
#ifndef ROLLCALL_DIRECTORY_EVENT_H
#define ROLLCALL_DIRECTORY_EVENT_H

#include "raft/directory/protocol/resource.h"
#include "raft/directory/protocol/scope.h"

/* clang-format off */
/* The event types. Their numbers are stored, so they must never change. */
#define EVENT_TYPES(T) \
    T(EVENT_USER_CREATED,       1, "user.created") \
    T(EVENT_USER_UPDATED,       2, "user.updated") \
    T(EVENT_USER_DEACTIVATED,   3, "user.deactivated") \
    T(EVENT_USER_REACTIVATED,   4, "user.reactivated") \
    T(EVENT_USER_DELETED,       5, "user.deleted") \
    T(EVENT_GROUP_CREATED,      6, "group.created") \
    T(EVENT_GROUP_UPDATED,      7, "group.updated") \
    T(EVENT_GROUP_DELETED,      8, "group.deleted") \
    T(EVENT_MEMBER_ADDED,       9, "group.member_added") \
    T(EVENT_MEMBER_REMOVED,    10, "group.member_removed") \
    T(EVENT_DIRECTORY_DELETED, 11, "directory.deleted") \
    T(EVENT_DIRECTORY_LOADED,  12, "directory.loaded") \
    T(EVENT_LOST,              13, "events.lost") \
    T(EVENT_WEBHOOK_TEST,      14, "webhook.test") \
    T(EVENT_DIRECTORY_RESTORED, 15, "directory.restored") \
    T(EVENT_USER_ROLES_CHANGED, 16, "user.roles_changed") \
    T(EVENT_DIRECTORY_LIVE,    17, "directory.live") \
    T(EVENT_WARNING,           18, "directory.warning") \
    T(EVENT_WARNING_ENDED,     19, "directory.warning_ended")
#define EVENT_ENUM(TYPE, number, name) TYPE = (number),
enum event_type { EVENT_TYPES(EVENT_ENUM) EVENT_TYPES_END };

/*
 * Selects the events that a reader wants. `order` is an enum event_order. `types` has the bit
 * 1 << type for each wanted type, and `user` and `group` are references (resource.h). For these
 * three, 0 selects all. EVENT_LOST is never left out.
 *
 * Only the sender of webhooks sets `revision`, the log index at which it listed the endpoints. If
 * it sets `webhook`, it reads one lane (webhook.h) of that endpoint; see webhooks/backlog.h.
 */
#define EVENT_CHOICE_FIELDS(F) \
    F(number, order) F(number, types) F(number, user) F(number, group) F(number, revision) \
    F(number, webhook)

/*
 * An event. `after` and `step` are the reader's cursor after this event. `nonce` and `sequence`
 * make up its id. EVENT_LOST stands for the sequence numbers from `first` to `sequence`. In an
 * EVENT_USER_DELETED, `first` is an enum event_deletion.
 *
 * `subject` is the user or group that changed, or the member, as of the event; after a deletion,
 * as it was last. Its document is empty if it was erased. `name`, `email` and `inactive` are those
 * of /users. For an update, `other` is the document before it. In an EVENT_DIRECTORY_LIVE and a
 * SYNC_FINISHED, `inactive` is 1 if the directory is not live.
 *
 * For a membership, `other` is the document of `group`, and both documents have only the
 * attributes that name their resources. In the events of warnings and in a SYNC_FINISHED, `other`
 * has packed warnings (warning.h).
 *
 * Only an EVENT_USER_ROLES_CHANGED and an item of a SYNC_PAGE pack the fields of roles, so other
 * events are as in release 0.4.0. `had_roles` is 0 if the directory had no roles before it.
 *
 * `cause` is an enum event_cause. With CAUSE_MAPPING and CAUSE_GROUP, `cause_group` is the group's
 * reference, and `other` has the attributes that name it. Both numbers are packed in place of
 * `first`, which these events do not need.
 *
 * This struct also carries a user in a SYNC_PAGE and in the answer to a login. There is no log
 * index to report then, so `index` is reused as a flag: EVENT_UNCONFIRMED if JSON is to show
 * `confirmed` as false, and otherwise 0.
 */
#define EVENT_UNCONFIRMED 1u
#define SCHEMA_TYPE_resource struct resource
#define EVENT_FIELDS(F) \
    F(number, after) F(feed_step, step) F(number, type) F(number, nonce) F(number, sequence) \
    F(number, first) F(number, index) F(number, time_ms) F(bytes, directory) F(bytes, actor) \
    F(resource, subject) F(bytes, name) F(bytes, email) F(u8, inactive) F(number, group) \
    F(bytes, other) F(bytes, customer_id)
#define EVENT_ROLE_FIELDS(F) F(bytes, roles) F(bytes, previous_roles) F(u8, had_roles)
#define EVENT_ALL_FIELDS(F) \
    EVENT_FIELDS(F) EVENT_ROLE_FIELDS(F) F(u8, cause) F(number, cause_group)
/* clang-format on */

/* Selects the events of one actor in the interval [`from_ms`, `until_ms`). Zeros select all. The
 * struct has no padding, so memcmp can compare it. put_event_choice leaves the filter out. */
struct event_filter {
    uint64_t from_ms, until_ms;
    char actor[TOKEN_NAME_MAX + 8];
};
#define SCHEMA_TYPE_event_filter struct event_filter
#define EVENT_CHOICE_MEMBERS(F)  EVENT_CHOICE_FIELDS(F) F(event_filter, filter)
SCHEMA_STRUCT(event_choice, EVENT_CHOICE_MEMBERS)
SCHEMA_STRUCT(event, EVENT_ALL_FIELDS)

enum event_deletion { DELETION_PLAIN, DELETION_ERASED, DELETION_WITHDRAWN };

/* Why a user was deactivated or got other roles, if the write has no other event about the
 * user that shows it. The numbers are stored, so they must never change. */
enum event_cause {
    CAUSE_NONE,
    CAUSE_GOING_LIVE,
    CAUSE_MAPPING,
    CAUSE_DEFAULT_ROLE,
    CAUSE_RULES,
    CAUSE_ROLE_DELETED,
    CAUSE_GROUP, /* A group above the user's own groups was deleted, or gained or lost a subgroup.
                  */
    CAUSE_LAST_DAY,
    CAUSE_APPROVAL,
    EVENT_CAUSES
};

/* Which events a reader gets, and in which order. The value 0 means that it asks for no events. */
enum event_order {
    EVENTS_ASCENDING = 1,
    EVENTS_DESCENDING,
    EVENTS_HEADS, /* one event for each log entry of any directory, without its resources */
    EVENTS_END,   /* no events, only the cursor after the last one */
};

#define EVENT_BYTES_MAX (2u * RESOURCE_DOCUMENT_BYTES_MAX + 2304u) /* the largest encoded event */
#define EVENTS_PAGE_MAX 1000u

void put_event(struct writer *out, struct event event);
struct event get_event(struct reader *in);
void put_event_choice(struct writer *out, struct event_choice choice);
struct event_choice get_event_choice(struct reader *in);
void print_event_choice(struct writer *out, const char *name, struct event_choice choice);

/* Returns nullptr if there is no such type. */
const char *event_type_name(uint64_t type);
/* Returns nullptr for CAUSE_NONE, and if there is no such cause. */
const char *event_cause_name(uint64_t cause);
/* Returns 0 if no type has this name. */
unsigned event_type_named(struct bytes name);

#endif
