#include "raft/directory/protocol/event.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/protocol/sync_scan.h"

#define put_number   key_put_number
#define get_number   key_get_number
#define print_number print_u64

SCHEMA_CODEC(resource, RESOURCE_ITEM_FIELDS)
#define put_resource(out, value)         resource_put(out, &(value))
#define print_resource(out, name, value) resource_print(out, &(value))

static struct resource get_resource(struct reader *in)
{
    struct resource resource;
    resource_get(in, &resource);
    return resource;
}

SCHEMA_FIELD_CODEC(event_choice, EVENT_CHOICE_FIELDS)
SCHEMA_CODEC(event, EVENT_FIELDS)

static bool packs_roles(const struct event *event)
{
    return event->type == EVENT_USER_ROLES_CHANGED || event->type == SYNC_PAGE;
}

static bool packs_cause(const struct event *event)
{
    return event->type == EVENT_USER_ROLES_CHANGED || event->type == EVENT_USER_DEACTIVATED;
}

void put_event(struct writer *out, struct event event)
{
    const struct event *value = &event;
    if (packs_cause(value))
        event.first = event.cause_group << 8 | event.cause;
    event_put(out, value);
    if (packs_roles(value)) {
        EVENT_ROLE_FIELDS(SCHEMA_PUT)
    }
}

struct event get_event(struct reader *in)
{
    struct event event = {0}, *value = &event;
    event_get(in, value);
    if (packs_cause(value)) {
        event.cause = (uint8_t)event.first;
        event.cause_group = event.first >> 8;
        event.first = 0;
    }
    if (packs_roles(value)) {
        EVENT_ROLE_FIELDS(SCHEMA_GET)
    }
    return event;
}

#define NAME_OF(TYPE, number, name) [TYPE] = (name),

const char *event_type_name(uint64_t type)
{
    static const char *const names[] = {EVENT_TYPES(NAME_OF)};
    return type < ARRAY_LEN(names) ? names[type] : nullptr;
}

const char *event_cause_name(uint64_t cause)
{
    static const char *const names[] = {
        [CAUSE_GOING_LIVE] = "going_live",     [CAUSE_MAPPING] = "mapping",
        [CAUSE_DEFAULT_ROLE] = "default_role", [CAUSE_RULES] = "rules",
        [CAUSE_ROLE_DELETED] = "role_deleted", [CAUSE_GROUP] = "group",
        [CAUSE_LAST_DAY] = "last_day",         [CAUSE_APPROVAL] = "approval"};
    static_assert(ARRAY_LEN(names) == EVENT_CAUSES, "every cause has a name");
    return cause < ARRAY_LEN(names) ? names[cause] : nullptr;
}

unsigned event_type_named(struct bytes name)
{
    for (unsigned type = 1; event_type_name(type) != nullptr; type++)
        if (bytes_equal(name, bytes_of_text(event_type_name(type))))
            return type;
    return 0;
}
