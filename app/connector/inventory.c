#include "app/connector/inventory.h"

#include "app/connector/display.h"
#include "app/connector/pick.h"
#include "raft/directory/protocol/resource.h"
#include "raft/directory/protocol/user.h"

#include <errno.h>
#include <string.h>

#define PAGE_COUNT       1000u
#define CURSOR_BYTES_MAX 256u

uint64_t inventory_ref(struct bytes value)
{
    return bytes_begin(value, "\"") ? ref_read(bytes_of(value.at + 1, value.len - 2)) : 0;
}

uint32_t inventory_find(const struct records *records, uint64_t ref)
{
    bool is_user = ref_type(ref) == ITEM_USER;
    uint32_t low = is_user ? 0 : records->users, high = is_user ? records->users : records->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (records->at[middle].id == ref_id(ref))
            return middle;
        if (records->at[middle].id < ref_id(ref))
            low = middle + 1;
        else
            high = middle;
    }
    return RECORD_NONE;
}

uint32_t inventory_find_user(const struct records *records, uint64_t id)
{
    return inventory_find(records, ref_of(ITEM_USER, id));
}

/* Finds the record with the object's `id`, which may be a JSON string or, for a user, a number. */
static uint32_t find_object(const struct records *records, struct bytes object)
{
    struct bytes id = pick_member(object, "id");
    return inventory_find(records, bytes_begin(id, "\"") ? inventory_ref(id) : ref_read(id));
}

static uint32_t find_membership(const struct records *records, struct bytes object)
{
    uint32_t edge = records_find_edge(records, find_object(records, pick_member(object, "group")),
                                      find_object(records, pick_member(object, "member")));
    return edge == RECORD_NONE ? edge : records->count + edge;
}

void inventory_list_held(const struct records *records, struct bytes answer, struct doubt *doubt)
{
    for (enum doubt_kind kind = 0; kind < DOUBT_KINDS; kind++) {
        struct bytes list = pick_member(answer, doubt_kind_names[kind]), item;
        struct reader in = reader_of(list);
        if (list.len == 0 || !json_open_array(&in))
            continue;
        while (json_next_element(&in, &item))
            doubt_list(doubt, kind,
                       kind == DOUBT_MEMBERSHIPS ? find_membership(records, item)
                                                 : find_object(records, item));
    }
}

/*
 * Extracts several fields in one pass. Names are compared as bytes, because the server never
 * escapes the names of SCIM attributes.
 */
static void pick_all(struct bytes object, const char *const *names, size_t count,
                     struct bytes *values)
{
    struct reader in = reader_of(object);
    struct json_member member;
    if (object.len == 0 || !json_open_object(&in))
        return;
    while (json_next_member(&in, &member)) {
        const char *key = (const char *)member.key.at + 1;
        size_t len = member.key.len - 2;
        for (size_t i = 0; i < count; i++) {
            if (names[i][0] == key[0] && strncmp(names[i], key, len) == 0 && !names[i][len])
                values[i] = member.value;
        }
    }
}

/*
 * Picks one value from a user's SCIM `emails`. For a user with an externalId (`claimed`), it is the
 * work email, because that is the one the connector updates. Any other user has yet to be matched
 * to a source entry, which uses the main email: the primary one, else the work email, else the
 * first.
 */
static struct bytes pick_email(struct bytes emails, bool claimed)
{
    static const char *const names[] = {"value", "type", "primary"};
    struct bytes best = {0}, element;
    struct reader in = reader_of(emails);
    if (emails.len == 0 || !json_open_array(&in))
        return best;
    for (int best_rank = -1; json_next_element(&in, &element);) {
        struct bytes part[ARRAY_LEN(names)] = {{0}};
        pick_all(element, names, ARRAY_LEN(names), part);
        bool is_work = user_text_compare(part[1], bytes_of_text("\"work\"")) == 0;
        int rank = 2 * pick_is(part[2], "true") + is_work;
        if (rank > best_rank && (!claimed || is_work || part[1].len == 0)) {
            best = part[0];
            best_rank = rank;
        }
    }
    return best;
}

static bool has_closing_mark(struct bytes entitlements)
{
    struct reader in = reader_of(entitlements);
    if (entitlements.len == 0 || !json_open_array(&in))
        return false;
    for (struct bytes element; json_next_element(&in, &element);) {
        if (pick_is(pick_member(element, "value"), "\"" STEP_CLOSING_MARK "\""))
            return true;
    }
    return false;
}

bool inventory_add(struct records *records, struct bytes resource)
{
    enum {
        ID,
        KEY,
        USER_NAME,
        DISPLAY_NAME,
        NAME,
        EMAILS,
        TITLE,
        ACTIVE,
        ENTERPRISE,
        ENTITLEMENTS,
        MEMBERS
    };
    static const char *const names[MEMBERS] = {
        "id",     "externalId", "userName", "displayName",   "name",
        "emails", "title",      "active",   STEP_ENTERPRISE, "entitlements"};
    static const char *const name_parts[] = {"givenName", "familyName"};
    static const char *const enterprise_parts[] = {"department", "employeeNumber", "costCenter",
                                                   "manager"};
    struct bytes value[MEMBERS] = {{0}};
    pick_all(resource, names, MEMBERS, value);
    uint64_t ref = inventory_ref(value[ID]);
    uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer texts = writer_of(buffer, sizeof buffer);
    struct record_input input = {.kind = ref_type(ref) == ITEM_USER ? RECORD_USER : RECORD_GROUP,
                                 .key = pick_text(value[KEY], &texts)};
    const struct record_item *last = records->count ? &records->at[records->count - 1] : nullptr;
    if (ref == 0 ||
        (last && (last->kind == input.kind ? last->id >= ref_id(ref) : input.kind == RECORD_USER)))
        return false;
    input.field[RECORD_NAME] = value[input.kind == RECORD_USER ? USER_NAME : DISPLAY_NAME];
    if (input.kind == RECORD_USER) {
        input.disabled = pick_is(value[ACTIVE], "false");
        input.field[RECORD_DISPLAY_NAME] = value[DISPLAY_NAME];
        pick_all(value[NAME], name_parts, ARRAY_LEN(name_parts), &input.field[RECORD_GIVEN_NAME]);
        input.field[RECORD_EMAIL] = pick_email(value[EMAILS], input.key.len > 0);
        input.field[RECORD_TITLE] = value[TITLE];
        pick_all(value[ENTERPRISE], enterprise_parts, ARRAY_LEN(enterprise_parts),
                 &input.field[RECORD_DEPARTMENT]);
        input.field[RECORD_MANAGER] = pick_member(input.field[RECORD_MANAGER], "value");
    }
    for (size_t i = 0; i < RECORD_FIELDS; i++)
        input.field[i] = pick_text(input.field[i], &texts);
    uint32_t number = records_add_stored(records, &input, ref_id(ref));
    if (number != RECORD_NONE)
        records->at[number].has_closing_mark = has_closing_mark(value[ENTITLEMENTS]);
    return true;
}

/*
 * Adds a group's memberships. A group or member that was created after the users and groups were
 * read is left for the next run.
 */
static bool add_members(struct records *records, struct bytes resource)
{
    uint64_t ref = inventory_ref(pick_member(resource, "id"));
    struct bytes members = pick_member(resource, "members"), element;
    struct reader in = reader_of(members);
    if (ref == 0 || ref_type(ref) != ITEM_GROUP || (members.len > 0 && !json_open_array(&in)))
        return false;
    uint32_t group = inventory_find(records, ref);
    while (members.len > 0 && json_next_element(&in, &element)) {
        ref = inventory_ref(pick_member(element, "value"));
        if (ref == 0)
            return false;
        records_join(records, group, inventory_find(records, ref));
    }
    return true;
}

struct inventory_list {
    const char *path, *what;
    bool (*add)(struct records *records, struct bytes resource);
    uint32_t seen;
    char cursor[CURSOR_BYTES_MAX];
};

static bool add_page(struct inventory_list *list, struct records *records, struct bytes page)
{
    static const char *const names[] = {"Resources", "nextCursor"};
    struct bytes value[ARRAY_LEN(names)] = {{0}}, resource;
    pick_all(page, names, ARRAY_LEN(names), value);
    struct reader in = reader_of(value[0]);
    if (value[0].len == 0 || !json_open_array(&in))
        return false;
    uint32_t before = list->seen;
    for (; !records->fault && json_next_element(&in, &resource); list->seen++) {
        if (list->seen > RECORDS_MAX || !list->add(records, resource))
            return false;
    }
    struct writer cursor = writer_of(list->cursor, sizeof list->cursor);
    list->cursor[0] = '\0';
    return value[1].len == 0 || (pick_text(value[1], &cursor).len > 0 && list->seen > before);
}

static int read_list(struct scim_target *target, struct inventory_list *list,
                     struct records *records, struct error_text *ret_error)
{
    for (uint32_t count = PAGE_COUNT;;) {
        char path[4 * CURSOR_BYTES_MAX] = "";
        struct writer out = writer_of(path, sizeof path - 1);
        put_text(&out, list->path);
        put_text(&out, "&count=");
        put_decimal(&out, count);
        put_text(&out, "&cursor=");
        http_put_escaped(&out, bytes_of_text(list->cursor));
        struct http_answer answer;
        struct error_text error;
        int r = target_send(target, "GET", path, bytes_of_text(""), &answer, &error);
        if (r == -EFBIG && count > 1) {
            count /= 10;
            continue;
        }
        if (r != 0)
            return error_set(ret_error, "%s", error.text);
        if (answer.status != 200 || !add_page(list, records, answer.body))
            return target_explain(&answer, ret_error);
        if (records->fault)
            return error_set(ret_error, "The directory cannot be read: %s.", records->fault);
        display_progress(list->what, list->seen);
        if (!list->cursor[0])
            return 0;
    }
}

int inventory_read(struct scim_target *target, struct records *records,
                   struct error_text *ret_error)
{
    struct inventory_list lists[] = {
        {"/scim/v2/Users?excludedAttributes=groups,meta", "Comparing users", .add = inventory_add},
        {"/scim/v2/Groups?attributes=externalId,displayName", "Comparing groups",
         .add = inventory_add},
        {"/scim/v2/Groups?attributes=members.value", "Comparing members", .add = add_members},
    };
    int r = 0;
    for (size_t i = 0; i < ARRAY_LEN(lists) && r == 0; i++)
        r = read_list(target, &lists[i], records, ret_error);
    records_sort(records);
    return r;
}
