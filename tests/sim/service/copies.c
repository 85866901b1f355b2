#include "tests/sim/service/copies.h"

#include "raft/directory/protocol/document.h"
#include "tests/sim/service/people.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_BYTES     65536u
#define MOVED_SEQUENCE (UINT64_C(1) << 62)
#define REPEATS        16u

struct copies_message {
    unsigned type; /* of an event or a sync */
    uint32_t name;
    uint64_t sequence, from;
    uint32_t gone; /* as bits: the names that sync.directories covers and lacks */
    bool confirms; /* It is the end of the warning `restored`. */
    struct facts facts;
};

struct copies_request {
    uint64_t endpoint;
    bool was_applied;
    size_t items, count;
    struct copies_message *at;
};

struct copies {
    struct truth truth[SERVICE_NAMES];
    struct copy {
        uint64_t sequence;
        uint64_t confirmed; /* the last end of `restored`, until a later sync has finished */
        struct facts facts;
    } at[SERVICE_ENDPOINTS + 1][SERVICE_NAMES];
    bool has_moved;
    size_t requests;
    struct copies_request **request;
};

#define ALL (world_now->service->copies)

struct copies *copies_new(void)
{
    struct copies *all = calloc(1, sizeof(*all));
    assert(all != nullptr);
    return all;
}

void copies_free(struct copies *all)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++) {
        truth_done(&all->truth[name]);
        for (unsigned id = 1; id <= SERVICE_ENDPOINTS; id++)
            free(all->at[id][name].facts.at);
    }
    for (size_t i = 0; i < all->requests; i++) {
        for (size_t k = 0; k < all->request[i]->count; k++)
            free(all->request[i]->at[k].facts.at);
        free(all->request[i]->at);
        free(all->request[i]);
    }
    free((void *)all->request);
    free(all);
}

/* The other cluster has come as close to the reclaim as it can, and has sent a user of its own. */
static void give_up_move(uint64_t reclaimed)
{
    ALL->has_moved = false;
    for (unsigned id = 1; id <= SERVICE_ENDPOINTS; id++) {
        struct copy *copy = &ALL->at[id][SERVICE_MOVER];
        copy->sequence = reclaimed - 1;
        facts_put(&copy->facts,
                  (struct fact){.ref = ref_of(ITEM_USER, USER_ID_MAX), .stamp = copy->sequence});
    }
}

void copies_record(const struct state_view *view)
{
    if (view->counters.undated != 0)
        return; /* The first request renumbers the events of a restore. */
    for (uint32_t name = 0; name < world_now->service->names; name++) {
        struct directory_row directory;
        bool exists = directory_find(view, service_name(name), &directory);
        truth_record(&ALL->truth[name], name, view, exists ? &directory : nullptr);
        if (copies_have_moved(name) && exists && directory.frozen == 0)
            give_up_move(directory.last_event);
        if (name != SERVICE_MOVER || !exists || directory.frozen == 0)
            continue;
        /* The other cluster has sent directory.loaded, and its pages are still to come. */
        ALL->has_moved = true;
        for (unsigned id = 1; id <= SERVICE_ENDPOINTS; id++)
            ALL->at[id][name].sequence = MOVED_SEQUENCE;
    }
}

/* --- reading ---------------------------------------------------------------------------------- */

static uint64_t id_of(struct bytes data, const char *name)
{
    return ref_read(service_text(document_member(data, name), "id"));
}

static struct fact read_resource(struct bytes data, const char *name)
{
    return (struct fact){.ref = id_of(data, name),
                         .value = truth_value(document_member(data, "resource"))};
}

static struct fact read_roles(struct bytes data)
{
    return (struct fact){FACT_ROLES, id_of(data, "user"),
                         .value = people_read_roles(document_member(data, "roles"))};
}

static struct fact read_event(unsigned type, struct bytes data)
{
    uint64_t user = id_of(data, "user");
    if (type == EVENT_MEMBER_ADDED || type == EVENT_MEMBER_REMOVED)
        return (struct fact){id_of(data, "group"), .ref = user != 0 ? user : id_of(data, "member")};
    return read_resource(data, user != 0 ? "user" : "group");
}

static size_t read_page(struct copies_message *page, struct bytes data)
{
    struct bytes item, array = document_member(data, "users");
    for (struct reader in = reader_of(array); document_next_element(&in, array, &item);) {
        facts_put(&page->facts, read_resource(item, "user"));
        facts_put(&page->facts, read_roles(item));
    }
    size_t users = page->facts.count / 2;
    array = document_member(data, "groups");
    for (struct reader in = reader_of(array); document_next_element(&in, array, &item);)
        facts_put(&page->facts, read_resource(item, "group"));
    array = document_member(data, "members");
    for (struct reader in = reader_of(array); document_next_element(&in, array, &item);)
        facts_put(&page->facts, (struct fact){ref_read(service_text(item, "group")),
                                              .ref = ref_read(service_text(item, "member"))});
    return page->facts.count - users;
}

static bool is_above(struct bytes a, struct bytes b)
{
    int order = memcmp(a.at, b.at, a.len < b.len ? a.len : b.len);
    return order != 0 ? order > 0 : a.len > b.len;
}

static size_t read_names(struct copies_message *message, struct bytes data)
{
    struct bytes after = service_text(data, "after"), through = service_text(data, "through");
    struct bytes item, array = document_member(data, "names");
    size_t count = 0;
    for (uint32_t name = 0; name < SERVICE_NAMES; name++)
        if (is_above(service_name(name), after) &&
            (through.len == 0 || !is_above(service_name(name), through)))
            message->gone |= 1u << name;
    for (struct reader in = reader_of(array); document_next_element(&in, array, &item); count++)
        message->gone &= ~(1u << service_name_of(bytes_of(item.at + 1, item.len - 2)));
    return count;
}

static void read_message(struct copies_request *request, struct bytes json)
{
    struct bytes data = document_member(json, "data");
    struct copies_message m = {service_type(json), service_name_of(service_text(json, "directory")),
                               .sequence = service_number(json, "sequence")};
    if (m.type == EVENT_WARNING_ENDED)
        m.confirms = bytes_equal(service_text(document_member(data, "warning"), "kind"),
                                 bytes_of_text("restored"));
    if (m.type == SYNC_FINISHED || m.type == SYNC_DIRECTORIES)
        m.from = service_number(data, "from");
    if (m.type == SYNC_DIRECTORIES)
        request->items = read_names(&m, data);
    else if (m.name == SERVICE_NAMES)
        return;
    else if (m.type == SYNC_PAGE)
        request->items = read_page(&m, data);
    else if (m.type <= EVENT_MEMBER_REMOVED)
        facts_put(&m.facts, read_event(m.type, data));
    if (m.type == EVENT_USER_ROLES_CHANGED || m.type == EVENT_USER_DELETED)
        facts_put(&m.facts, read_roles(data));
    if (m.type == SYNC_PAGE || m.type == SYNC_FINISHED) {
        const struct facts *truth = truth_at(&ALL->truth[m.name], m.sequence);
        RULE(world_now, truth != nullptr && facts_beyond(&m.facts, truth) == nullptr,
             "a page is not the truth: %.*s", (int)json.len, (const char *)json.at);
        RULE(world_now, json.len <= PAGE_BYTES || request->items == 1, "a page has %zu bytes",
             json.len);
    }
    if (m.type == SYNC_FINISHED || m.type == EVENT_DIRECTORY_LIVE)
        RULE(world_now,
             bytes_begin(document_member(data, "live"),
                         truth_is_live(&ALL->truth[m.name], m.sequence) ? "true" : "false"),
             "`live` is not the truth: %.*s", (int)json.len, (const char *)json.at);
    request->at = service_grow(request->at, &request->count, sizeof(m));
    request->at[request->count - 1] = m;
}

struct copies_request *copies_read(uint64_t endpoint, struct bytes body)
{
    struct copies_request *request = calloc(1, sizeof(*request));
    assert(request != nullptr);
    request->endpoint = endpoint;
    ALL->request = service_grow((void *)ALL->request, &ALL->requests, sizeof(void *));
    ALL->request[ALL->requests - 1] = request;
    struct bytes json, messages = service_messages(body);
    for (struct reader in = reader_of(messages); document_next_element(&in, messages, &json);)
        read_message(request, json);
    return request;
}

size_t copies_count_items(const struct copies_request *request)
{
    return request->items;
}

/* --- applying --------------------------------------------------------------------------------- */

static bool are_equal(const struct facts *a, const struct facts *b)
{
    return a->count == b->count && facts_beyond(a, b) == nullptr;
}

static void drop_directories(uint64_t endpoint, const struct copies_message *m)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++) {
        struct copy *copy = &ALL->at[endpoint][name];
        const struct truth *truth = &ALL->truth[name];
        bool is_known = copy->sequence != 0;
        if ((m->gone >> name & 1) == 0 || !is_known || copy->sequence >= m->from)
            continue;
        RULE(world_now, !truth->exists || !truth->is_restored,
             "sync.directories makes endpoint %" PRIu64 " drop directory %u", endpoint, name);
        world_now->counts.stale_directories += copy->facts.count > 0;
        copy->facts.count = 0;
        copy->sequence = m->from;
    }
}

/* The receiver's third rule. */
static void drop_rows(uint64_t endpoint, const struct copies_message *m)
{
    struct copy *copy = &ALL->at[endpoint][m->name];
    const struct facts *truth = truth_at(&ALL->truth[m->name], m->sequence);
    for (size_t i = copy->facts.count; i-- > 0;) {
        struct fact row = copy->facts.at[i];
        if (row.stamp >= m->from)
            continue;
        RULE(world_now, facts_find(truth, row) == nullptr,
             "sync.finished makes endpoint %" PRIu64 " delete a row that directory %u has",
             endpoint, m->name);
        facts_remove(&copy->facts, row);
        world_now->counts.stale_rows++;
    }
    RULE(world_now, m->sequence < copy->sequence || are_equal(&copy->facts, truth),
         "after sync.finished, endpoint %" PRIu64 " differs from directory %u", endpoint, m->name);
}

static void apply_message(uint64_t endpoint, const struct copies_message *m)
{
    struct copy *copy = &ALL->at[endpoint][m->name];
    if (m->type == SYNC_FINISHED)
        drop_rows(endpoint, m);
    if (m->type == SYNC_FINISHED && m->from >= copy->confirmed)
        copy->confirmed = 0;
    if (m->type == SYNC_PAGE ? m->sequence < copy->sequence : m->sequence <= copy->sequence)
        return; /* The first rule. */
    copy->sequence = m->sequence;
    if (m->type == EVENT_DIRECTORY_DELETED)
        copy->confirmed = copy->facts.count = 0;
    if (m->confirms)
        copy->confirmed = m->sequence;
    bool removes = m->type == EVENT_USER_DELETED || m->type == EVENT_GROUP_DELETED ||
                   m->type == EVENT_MEMBER_REMOVED;
    for (size_t i = 0; i < m->facts.count; i++) {
        struct fact row = m->facts.at[i];
        row.stamp = m->sequence; /* The second rule. */
        (removes || fact_is_empty(row) ? facts_remove : facts_put)(&copy->facts, row);
    }
}

void copies_apply(void *context)
{
    struct copies_request *request = context;
    for (size_t i = 0; i < request->count; i++) {
        const struct copies_message *m = &request->at[i];
        TELL(world_now, 0, "endpoint % applies type %: directory %, sequence %", request->endpoint,
             m->type, m->name, m->sequence);
        (m->type == SYNC_DIRECTORIES ? drop_directories : apply_message)(request->endpoint, m);
        world_now->counts.pages += !request->was_applied && m->type == SYNC_PAGE;
        world_now->counts.syncs += !request->was_applied && m->type == SYNC_FINISHED;
    }
    request->was_applied = true;
}

void copies_repeat(void)
{
    for (unsigned i = 0; i < REPEATS && ALL->requests > 0; i++) {
        struct copies_request *request = ALL->request[service_below(ALL->requests)];
        if (request->was_applied)
            copies_apply(request);
    }
}

bool copies_have_moved(uint32_t name)
{
    return name == SERVICE_MOVER && ALL->has_moved;
}

bool copies_equal_state(uint64_t endpoint, uint32_t name)
{
    struct facts truth = truth_now(&ALL->truth[name]);
    const struct copy *copy = &ALL->at[endpoint][name];
    bool awaits_sync = copy->confirmed != 0 && ALL->truth[name].exists;
    return !awaits_sync && are_equal(&copy->facts, &truth);
}
