#include "app/shared/event_json.h"

#include "app/shared/warning_json.h"
#include "app/shared/public_url.h"
#include "app/shared/timestamp.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/guest.h"
#include "raft/directory/protocol/role.h"
#include "raft/directory/protocol/scope.h"
#include "raft/directory/protocol/user.h"

#include <stdlib.h>
#include <string.h>

void event_json_add_ref(struct writer *out, const char *name, uint64_t ref)
{
    json_begin(out, name, '"');
    ref_put(out, ref);
    put_u8(out, '"');
}

void event_json_add_roles(struct writer *out, const char *name, struct bytes roles, bool has_roles)
{
    if (has_roles)
        role_list_json(out, name, roles);
    else
        json_add_null(out, name);
}

void event_json_put_resource(struct writer *out, const struct resource *resource,
                             struct bytes directory)
{
    uint8_t text[RENDER_BASE_BYTES_MAX];
    struct writer base = writer_of(text, sizeof(text));
    if (public_url().len > 0) {
        put_raw(&base, public_url());
        if (!bytes_equal(directory, bytes_of_text(DIRECTORY_DEFAULT))) {
            put_text(&base, "/directories/");
            put_raw(&base, directory);
        }
        put_text(&base, "/scim/v2");
    }
    scim_render(out, resource, writer_bytes(&base));
}

void event_json_put_id(struct writer *out, const struct event *event)
{
    put_text(out, "evt_");
    put_hex(out, event->nonce, 16);
    put_hex(out, event->sequence, 16);
}

/* --- summaries. An erased user has only its id. ----------------------------------------------- */

static void add_attribute(struct writer *out, struct bytes document, const char *name)
{
    struct bytes value = document_member(document, name);
    json_add_raw(out, name, value.len > 0 ? value : bytes_of_text("null"));
}

static void add_group(struct writer *out, const char *name, uint64_t ref, struct bytes document)
{
    json_begin(out, name, '{');
    event_json_add_ref(out, "id", ref);
    add_attribute(out, document, "displayName");
    add_attribute(out, document, "externalId");
    json_end(out, '}');
}

void event_json_add_user(struct writer *out, const struct event *event)
{
    struct bytes document = event->subject.document;
    uint8_t buffer[USER_EMAIL_BYTES_MAX];
    struct writer texts = writer_of(buffer, sizeof(buffer));
    json_begin(out, "user", '{');
    event_json_add_ref(out, "id", event->subject.ref);
    if (document.len > 0) {
        struct bytes login = document_text(document_member(document, "userName"), &texts);
        bool stands_in = event->email.len == 0 && user_email_valid(login) && !guest_is_name(login);
        add_attribute(out, document, "userName");
        add_attribute(out, document, "externalId");
        json_add_string(out, "name", event->name);
        json_add_string_or_null(out, "email", stands_in ? login : event->email);
        json_add_bool(out, "active", event->inactive == 0);
    }
    json_end(out, '}');
}

/* --- `previous` ------------------------------------------------------------------------------- */

/* The top-level fields of a document. The array cannot overflow, because each field takes at least
 * five bytes of JSON. */
struct attributes {
    size_t count;
    struct json_member at[RESOURCE_DOCUMENT_BYTES_MAX / 5];
};

static int compare_keys(const void *first, const void *second)
{
    struct bytes a = ((const struct json_member *)first)->key,
                 b = ((const struct json_member *)second)->key;
    int order = memcmp(a.at, b.at, a.len < b.len ? a.len : b.len);
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

/* Collects a document's fields, sorted by key. There may be thousands, and sorting lets
 * add_previous compare two documents in a single pass. */
static void sort_attributes(struct bytes document, struct attributes *all)
{
    struct reader in = reader_of(document);
    bool is_object = json_open_object(&in);
    for (all->count = 0; is_object && all->count < ARRAY_LEN(all->at) &&
                         json_next_member(&in, &all->at[all->count]);)
        all->count++;
    qsort(all->at, all->count, sizeof(all->at[0]), compare_keys);
}

static void add_previous(struct writer *out, const struct event *event)
{
    static struct attributes old, now;
    sort_attributes(event->other, &old);
    sort_attributes(event->subject.document, &now);
    json_begin(out, "previous", '{');
    const char *comma = "";
    for (size_t i = 0, k = 0; i < old.count || k < now.count;) {
        int order = i == old.count ? 1 : k == now.count ? -1 : compare_keys(&old.at[i], &now.at[k]);
        if (order != 0 || !document_same(old.at[i].value, now.at[k].value, event->nonce)) {
            put_text(out, comma);
            put_raw(out, order <= 0 ? old.at[i].key : now.at[k].key);
            put_u8(out, ':');
            put_raw(out, order <= 0 ? old.at[i].value : bytes_of_text("null"));
            comma = ",";
        }
        i += order <= 0;
        k += order >= 0;
    }
    json_end(out, '}');
}

/* --- the event -------------------------------------------------------------------------------- */

static bool is_of_warning(const struct event *event)
{
    return event->type == EVENT_WARNING || event->type == EVENT_WARNING_ENDED;
}

static void add_cause(struct writer *out, const struct event *event)
{
    const char *name = event_cause_name(event->cause);
    if (name == nullptr)
        return;
    json_begin(out, "cause", '{');
    json_add_string(out, "type", bytes_of_text(name));
    if (event->cause_group != 0)
        add_group(out, "group", event->cause_group, event->other);
    json_end(out, '}');
}

void event_json_add_data(struct writer *out, const struct event *event)
{
    const struct resource *subject = &event->subject;
    if (event->type == EVENT_LOST) {
        json_add_u64(out, "first", event->first);
        json_add_u64(out, "last", event->sequence);
    }
    if (event->type == EVENT_DIRECTORY_LIVE)
        json_add_bool(out, "live", event->inactive == 0);
    if (is_of_warning(event)) {
        struct reader in = reader_of(event->other);
        warning_json_add(out, "warning", get_warning(&in), event->type == EVENT_WARNING_ENDED);
        return;
    }
    if (event->group != 0)
        add_group(out, "group", event->group, event->other);
    if (subject->ref == 0)
        return;
    if (ref_type(subject->ref) == ITEM_USER)
        event_json_add_user(out, event);
    else
        add_group(out, event->group != 0 ? "member" : "group", subject->ref, subject->document);
    if (event->type == EVENT_USER_DELETED && event->first == DELETION_ERASED)
        json_add_bool(out, "erased", true);
    if (event->type == EVENT_USER_DELETED && event->first == DELETION_WITHDRAWN)
        json_add_bool(out, "withdrawn", true);
    add_cause(out, event);
    if (event->type == EVENT_USER_ROLES_CHANGED) {
        role_list_json(out, "roles", event->roles);
        event_json_add_roles(out, "previous_roles", event->previous_roles, event->had_roles != 0);
        return;
    }
    if (event->group != 0 || subject->document.len == 0)
        return;
    put_text(out, ",\"resource\":");
    event_json_put_resource(out, subject, event->directory);
    if (event->other.len > 0)
        add_previous(out, event);
}

static bool is_document(struct bytes json)
{
    return json.len == 0 || document_valid(json);
}

struct event event_json_put(struct writer *out, struct reader *packed)
{
    struct event event = get_event(packed);
    packed->bad |= event_type_name(event.type) == nullptr || !is_document(event.subject.document) ||
                   !(is_of_warning(&event) ? warning_list_valid : is_document)(event.other);
    if (packed->bad)
        return event;
    put_text(out, "{\"id\":\"");
    event_json_put_id(out, &event);
    put_u8(out, '"');
    json_add_string(out, "type", bytes_of_text(event_type_name(event.type)));
    timestamp_add(out, "timestamp", event.time_ms);
    if (event.type != EVENT_WEBHOOK_TEST) {
        json_add_string(out, "directory", event.directory);
        json_add_string_or_null(out, "customer_id", event.customer_id);
        json_add_u64(out, "sequence", event.sequence);
        json_add_u64(out, "index", event.index);
        json_add_string_or_null(out, "actor", event.actor);
    }
    json_begin(out, "data", '{');
    event_json_add_data(out, &event);
    put_text(out, "}}");
    return event;
}
