#include "app/ctl/import/managers.h"

#include "app/ctl/import/entity.h"
#include "app/shared/scim/attributes.h"
#include "raft/directory/store/person.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <stdlib.h>

/* --- sets of numbers -------------------------------------------------------------------------- */

/* Returns 0 for a text that is no number. */
static uint64_t number_of(struct bytes text)
{
    return text.len > 0 ? ref_read(text) : 0;
}

static uint64_t number_of_json(struct bytes json)
{
    uint8_t store[32];
    struct writer text = writer_of(store, sizeof(store));
    return number_of(entity_text(json, &text));
}

static bool add(struct manager_numbers *set, uint64_t number)
{
    if (number == 0)
        return true;
    if (set->count == set->capacity) {
        size_t capacity = set->capacity > 0 ? 2 * set->capacity : 1024;
        uint64_t *at = reallocarray(set->at, capacity, sizeof(*at));
        if (at == NULL)
            return false;
        set->at = at;
        set->capacity = capacity;
    }
    set->at[set->count++] = number;
    return true;
}

static int compare(const void *left, const void *right)
{
    const uint64_t *a = left, *b = right;
    return (*a > *b) - (*a < *b);
}

static void sort(struct manager_numbers *set)
{
    if (set->count > 0)
        qsort(set->at, set->count, sizeof(*set->at), compare);
}

static bool contains(const struct manager_numbers *set, uint64_t number)
{
    return set->count > 0 && bsearch(&number, set->at, set->count, sizeof(number), compare) != NULL;
}

/* --- collecting ------------------------------------------------------------------------------- */

struct bytes managers_object(struct bytes document)
{
    return entity_member(entity_member(document, URN_ENTERPRISE), "manager");
}

bool managers_add_row(struct managers *managers, struct import_row *row, struct bytes id)
{
    static uint8_t store[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    struct users_scim create;
    if (row->kind == ROW_GROUP)
        return true;
    if (!add(&managers->ids, number_of(id)))
        return false;
    if (number_of(id) != 0 && id.len > managers->id_digits)
        managers->id_digits = id.len;
    if (row->kind == ROW_FLAT)
        return add(&managers->external_ids, number_of(row->fields.at[COLUMN_EXTERNAL_ID].text));

    /* Providers spell a manager in many ways, and the compiled document has only one. */
    struct bytes document = entity_compile(row, &out, &create) ? create.change : row->resource;
    struct bytes sent = entity_link(managers_object(document));
    managers->has_any |= sent.len > 0;
    return add(&managers->sent, number_of_json(sent)) &&
           add(&managers->external_ids, number_of_json(entity_member(document, "externalId")));
}

static int add_external_id(void *set, struct reader *in)
{
    struct resource_item item;
    resource_item_get(in, &item);
    if (in->bad || item.kind != RESOURCE_ITEM)
        return -EBADMSG;
    return add(set, number_of_json(person_key(item.resource.document))) ? 0 : -ENOMEM;
}

int managers_add_directory(struct managers *managers, struct caller *caller, struct scope scope)
{
    return caller_resources(caller, scope, 1u << ITEM_USER, false, add_external_id,
                            &managers->external_ids);
}

void managers_done(struct managers *managers)
{
    free(managers->sent.at);
    free(managers->ids.at);
    free(managers->external_ids.at);
}

/* --- deciding --------------------------------------------------------------------------------- */

void managers_decide(struct managers *managers)
{
    size_t only_ids = 0, only_external = 0, both = 0;
    if (managers->by != MANAGER_BY_EXTERNAL_ID || managers->external_ids.count == 0)
        return;
    sort(&managers->sent);
    sort(&managers->ids);
    sort(&managers->external_ids);
    for (size_t i = 0; i < managers->sent.count; i++) {
        uint64_t number = managers->sent.at[i];
        if (i > 0 && number == managers->sent.at[i - 1])
            continue;
        bool is_id = contains(&managers->ids, number);
        bool is_external = contains(&managers->external_ids, number);
        only_ids += is_id && !is_external;
        only_external += is_external && !is_id;
        both += is_id && is_external;
    }
    /* An absent manager's external ID can be a row's id by chance. So ids overrule `manager_by`
     * only if they find more managers, and external IDs miss at least half of those found. */
    size_t external = only_external + both;
    bool are_ids = only_ids > only_external && only_ids >= external;
    managers->are_external_ids = !are_ids;
    managers->is_doubtful = are_ids && external > 0;
    if (external > 0 && only_ids + both > 0)
        log_event("import_unclear_managers",
                  "ids=%zu external_ids=%zu text=\"the managers' numbers match both ids and "
                  "external IDs, and are taken for %s. If they are ids, set the directory's "
                  "manager_by to id before you import\"",
                  only_ids + both, external, are_ids ? "ids" : "external IDs");
}

bool managers_is_external_id(const struct managers *managers, uint64_t number)
{
    return managers->by == MANAGER_BY_EXTERNAL_ID && contains(&managers->external_ids, number);
}

bool managers_keep(const struct managers *managers, struct bytes value)
{
    uint64_t number = number_of(value);
    if (managers->by != MANAGER_BY_EXTERNAL_ID)
        return managers->by != MANAGER_BY_ID;
    if (managers->are_external_ids)
        return number != 0;
    /* After a change of provider, an export can have both kinds. An external ID that is no longer
     * than the ids could also be the id of an absent user. */
    return value.len > managers->id_digits && managers_is_external_id(managers, number);
}
