#include "raft/directory/language/event.h"

#include "raft/directory/language/key.h"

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
SCHEMA_FIELD_CODEC(event, EVENT_FIELDS)

#define NAME_OF(TYPE, number, name) [TYPE] = (name),

const char *event_type_name(uint64_t type)
{
    static const char *const names[] = {EVENT_TYPES(NAME_OF)};
    return type < ARRAY_LEN(names) ? names[type] : NULL;
}

unsigned event_type_named(struct bytes name)
{
    for (unsigned type = 1; event_type_name(type) != NULL; type++)
        if (bytes_equal(name, bytes_of_text(event_type_name(type))))
            return type;
    return 0;
}
