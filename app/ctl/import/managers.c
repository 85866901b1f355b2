#include "app/ctl/import/managers.h"

#include "app/ctl/import/scim_row.h"
#include "app/shared/reader/entity.h"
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
        if (at == nullptr)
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
    return set->count > 0 &&
           bsearch(&number, set->at, set->count, sizeof(number), compare) != nullptr;
}

/* --- collecting ------------------------------------------------------------------------------- */

const char *managers_word(enum admin_manager_by by)
{
    static const char *const words[] = {MANAGER_BY_WORDS};
    return (size_t)by < ARRAY_LEN(words) ? words[by] : "unknown";
}

/* Returns false if the row's `meta` does not say how it names its manager. */
static bool read_stated(const struct import_row *row, enum admin_manager_by *ret_by)
{
    uint8_t store[32];
    struct writer text = writer_of(store, sizeof(store));
    struct bytes meta = entity_member(row->resource, "meta");
    struct bytes word = entity_text(entity_member(meta, MANAGERS_META_FIELD), &text);
    for (enum admin_manager_by by = 0; by <= MANAGER_BY_EMPLOYEE_NUMBER; by++) {
        if (bytes_equal(word, bytes_of_text(managers_word(by)))) {
            *ret_by = by;
            return true;
        }
    }
    return false;
}

struct bytes managers_object(struct bytes document)
{
    return entity_member(entity_member(document, URN_ENTERPRISE), "manager");
}

static bool add_user(struct managers *managers, struct bytes id, uint64_t external_id)
{
    uint64_t number = number_of(id);
    if (number != 0 && id.len > managers->id_digits)
        managers->id_digits = id.len;
    return add(&managers->ids, number) && add(&managers->external_ids, external_id) &&
           (number != external_id || add(&managers->agreed, number));
}

static bool add_manager(struct managers *managers, const struct import_row *row, struct bytes sent)
{
    enum admin_manager_by by = MANAGER_BY_EXTERNAL_ID;
    if (sent.len == 0)
        return true;
    uint64_t number = number_of_json(sent);
    managers->has_any = true;
    managers->has_unstated |= !read_stated(row, &by) && number != 0;
    if (by == MANAGER_BY_EXTERNAL_ID)
        return add(&managers->sent, number);
    managers->stated = by;
    return true;
}

bool managers_add_row(struct managers *managers, struct import_row *row, struct bytes id)
{
    static uint8_t store[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    struct users_scim create;
    if (row->kind == ROW_GROUP)
        return true;
    if (row->kind == ROW_FLAT)
        return add_user(managers, id, number_of(row->fields.at[COLUMN_EXTERNAL_ID].text));

    /* Providers spell a manager in many ways, and the compiled document has only one. */
    struct bytes document = scim_row_compile(row, &out, &create) ? create.change : row->resource;
    return add_user(managers, id, number_of_json(entity_member(document, "externalId"))) &&
           add_manager(managers, row, entity_link(managers_object(document)));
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
    free(managers->agreed.at);
}

/* --- deciding --------------------------------------------------------------------------------- */

/* How many distinct numbers each reading finds. */
struct manager_counts {
    size_t only_ids, only_external;
    size_t agreed, contested; /* Both readings find the same user, or different ones. */
};

static struct manager_counts count_matches(const struct managers *managers)
{
    struct manager_counts matches = {0};
    for (size_t i = 0; i < managers->sent.count; i++) {
        uint64_t number = managers->sent.at[i];
        if (i > 0 && number == managers->sent.at[i - 1])
            continue;
        bool is_id = contains(&managers->ids, number);
        bool is_external = contains(&managers->external_ids, number);
        bool is_agreed = contains(&managers->agreed, number);
        matches.only_ids += is_id && !is_external;
        matches.only_external += is_external && !is_id;
        matches.agreed += is_agreed;
        matches.contested += is_id && is_external && !is_agreed;
    }
    return matches;
}

/* An absent manager's number can match by chance, so a narrow lead decides nothing. */
static enum manager_reading reading_of(struct manager_counts matches)
{
    size_t for_ids = matches.only_ids + matches.contested;
    size_t for_external = matches.only_external + matches.contested;
    size_t external = for_external + matches.agreed;
    if (external == 0 || (matches.only_ids > for_external && matches.only_ids >= external))
        return READING_IDS;
    return for_ids == 0 || matches.only_external > for_ids ? READING_EXTERNAL_IDS : READING_TIE;
}

static void report_reading(const struct managers *managers, size_t ids, size_t external)
{
    const char *text = nullptr;
    if (managers->is_doubtful)
        text = "the managers' numbers match both ids and external IDs, and are taken for ids";
    else if (!managers->has_unstated || managers->reading == READING_TIE)
        return; /* The linker reports what a tie costs. */
    else if (ids > 0 && external > 0)
        text = "the managers' numbers match both ids and external IDs, and are taken for external "
               "IDs";
    else if (ids + external == 0 && managers->external_ids.count > 0)
        text = "the managers' numbers match no external ID, and are taken for ids";
    if (text != nullptr)
        log_event("import_unclear_managers",
                  "ids=%zu external_ids=%zu text=\"%s. To decide, import with --manager-by id or "
                  "--manager-by externalId\"",
                  ids, external, text);
}

void managers_decide(struct managers *managers)
{
    sort(&managers->sent);
    sort(&managers->ids);
    sort(&managers->external_ids);
    sort(&managers->agreed);
    enum admin_manager_by named = managers->is_chosen ? managers->chosen : managers->stated;
    bool is_named = managers->is_chosen || named != MANAGER_BY_EXTERNAL_ID;
    if (managers->has_any && is_named && named != managers->by)
        log_event("import_other_manager_by",
                  "files=%s directory=%s text=\"the directory's manager_by differs from how the "
                  "files name managers, so /profiles can name the wrong people until you set it\"",
                  managers_word(named), managers_word(managers->by));
    if (managers->is_chosen || managers->by != MANAGER_BY_EXTERNAL_ID)
        return;
    struct manager_counts matches = count_matches(managers);
    size_t both = matches.agreed + matches.contested;
    size_t ids = matches.only_ids + both, external = matches.only_external + both;
    managers->reading = reading_of(matches);
    managers->has_ids = ids > 0;
    managers->is_doubtful = managers->reading == READING_IDS && external > 0;
    report_reading(managers, ids, external);
}

bool managers_is_external_id(const struct managers *managers, uint64_t number)
{
    return managers->by == MANAGER_BY_EXTERNAL_ID && contains(&managers->external_ids, number);
}

static enum manager_use use_in_tie(const struct managers *managers, uint64_t number)
{
    if (contains(&managers->agreed, number))
        return MANAGER_KEPT;
    bool is_only_id =
        contains(&managers->ids, number) && !contains(&managers->external_ids, number);
    return is_only_id ? MANAGER_IF_SAME : MANAGER_DROPPED;
}

enum manager_use managers_use(const struct managers *managers, const struct import_row *row,
                              struct bytes value)
{
    enum admin_manager_by by = managers->is_chosen ? managers->chosen : managers->by;
    bool is_stated = !managers->is_chosen && by == MANAGER_BY_EXTERNAL_ID && read_stated(row, &by);
    if (managers->is_chosen || by != MANAGER_BY_EXTERNAL_ID)
        return by == MANAGER_BY_ID ? MANAGER_REPLACED : MANAGER_KEPT;
    uint64_t number = number_of(value);
    if (number == 0)
        return MANAGER_REPLACED;
    if (is_stated && (managers->reading != READING_IDS || !managers->has_ids))
        return MANAGER_KEPT;
    /* After a change of provider, an export can have both kinds. An external ID that is no longer
     * than the ids could also be the id of an absent user. */
    if (value.len > managers->id_digits && managers_is_external_id(managers, number))
        return MANAGER_KEPT;
    switch (managers->reading) {
    case READING_IDS:
        return MANAGER_REPLACED;
    case READING_EXTERNAL_IDS:
        return MANAGER_KEPT;
    case READING_TIE:
        return use_in_tie(managers, number);
    }
    UNREACHABLE();
}
