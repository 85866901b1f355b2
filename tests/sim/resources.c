#include "tests/sim/resources.h"

#include "raft/directory/scim/select.h"
#include "tests/sim/world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define GROUPS_MAX 64u /* The clients have fewer names for groups. */
#define NAME_BYTES 64u

const struct ledger_version *resources_find(const struct ledger *ledger,
                                            const struct resource *resource)
{
    char members[MODEL_ATTRIBUTES][MODEL_MEMBER_BYTES];
    const struct ledger_version *version =
        ledger_find(ledger, ref_type(resource->ref), ref_id(resource->ref), resource->version);
    if (version == nullptr || version->deleted)
        return nullptr;
    if (version->type == ITEM_USER) {
        struct user user = ledger_user(version);
        model_user_document(&user, version->login, members);
    } else {
        snprintf(members[0], sizeof(members[0]), "\"displayName\":\"%.*s\"",
                 (int)version->group.name.len, (const char *)version->group.name.at);
        members[1][0] = '\0';
    }
    struct bytes document = resource->document;
    size_t len = 1;
    for (unsigned i = 0; i < MODEL_ATTRIBUTES && members[i][0] != '\0'; i++) {
        if (memmem(document.at, document.len, members[i], strlen(members[i])) == nullptr)
            return nullptr;
        len += strlen(members[i]) + 1;
    }
    return len == document.len ? version : nullptr;
}

/* A query that is being compared with the ledger. */
struct listing {
    struct world *world;
    const struct state_view *view;
    struct selection selection;
    const struct ledger_version *group[GROUPS_MAX]; /* all that the directory has */
    uint32_t groups;
    const struct ledger_version *current; /* whose links come next */
    uint64_t links_left, last_link, last_id[LEDGER_TYPES], count;
    char (*names)[NAME_BYTES]; /* If it is not nullptr, it gets each resource's type and name. */
};

static void expect(const struct listing *listing, bool holds, const char *what)
{
    RULE(listing->world, holds, "after entry %" PRIu64 ", a SCIM read and the ledger differ in %s",
         listing->view->index, what);
}

static void take_resource(struct listing *listing, const struct resource *resource)
{
    const struct ledger_version *version = resources_find(&listing->world->rules.ledger, resource);
    enum item_type type = ref_type(resource->ref);
    expect(listing, listing->links_left == 0, "the number of memberships");
    expect(listing,
           version != nullptr && version->id > listing->last_id[type] &&
               ledger_shows(version, type, (uint32_t)listing->selection.directory,
                            listing->view->index),
           "a resource");
    if (version == nullptr || listing->world->broken)
        return;
    listing->current = version;
    listing->last_id[type] = version->id;
    listing->last_link = 0;
    listing->links_left = version->group.members.next;
    for (uint32_t i = 0; type == ITEM_USER && i < listing->groups; i++)
        listing->links_left += model_member(&listing->group[i]->group, resource->ref) != nullptr;
    if (listing->names != nullptr) { /* The name is the value of a document's first member. */
        char *name = listing->names[listing->count];
        snprintf(name, NAME_BYTES, "%.*s", (int)resource->document.len,
                 (const char *)resource->document.at);
        name[strcspn(name, ",")] = '\0';
    }
    listing->count++;
}

static void take_link(struct listing *listing, const struct resource_link *link)
{
    const struct ledger_version *current = listing->current;
    bool is_known = current != nullptr && model_member(&current->group, link->ref) != nullptr;
    for (uint32_t i = 0; current != nullptr && current->type == ITEM_USER && i < listing->groups;
         i++) {
        const struct model_group *group = &listing->group[i]->group;
        is_known |= link->ref == ref_of(ITEM_GROUP, group->id) &&
                    bytes_equal(link->display, group->name) &&
                    model_member(group, ref_of(ITEM_USER, current->id)) != nullptr;
    }
    expect(listing, is_known && link->ref > listing->last_link, "a membership");
    listing->last_link = link->ref;
    listing->links_left--;
}

/* Collects the directory's groups, and returns how many resources the query must give. */
static uint64_t survey(struct listing *listing)
{
    const struct ledger *ledger = &listing->world->rules.ledger;
    const struct selection *selection = &listing->selection;
    uint64_t count = 0;
    for (uint32_t i = 0; i < ledger->versions; i++) {
        const struct ledger_version *version = &ledger->version[i];
        if (version->span.until <= listing->view->index ||
            !ledger_shows(version, version->type, (uint32_t)selection->directory,
                          listing->view->index))
            continue;
        assert(listing->groups < GROUPS_MAX);
        if (version->type == ITEM_GROUP)
            listing->group[listing->groups++] = version;
        count += selection->ref != 0 ? selection->ref == ref_of(version->type, version->id)
                                     : selection->types >> version->type & 1u;
    }
    return count;
}

static void check(struct listing *listing)
{
    static uint8_t chunk[2 * SELECT_ITEM_BYTES_MAX];
    uint64_t count = survey(listing);
    listing->selection.links = listing->selection.types;
    listing->selection.limit = listing->selection.ref != 0 ? 1 : UINT32_MAX;
    for (bool last = false; !last && !listing->world->broken;) {
        struct writer out = writer_of(chunk, sizeof(chunk));
        last = select_next(listing->view, &listing->selection, &out);
        struct reader in = reader_of(writer_bytes(&out));
        for (struct resource_item item; reader_left(&in) > 0 && !listing->world->broken;) {
            resource_item_get(&in, &item);
            assert(!in.bad);
            if (item.kind == RESOURCE_ITEM)
                take_resource(listing, &item.resource);
            else
                take_link(listing, &item.link);
        }
    }
    expect(listing, listing->links_left == 0, "the number of memberships");
    expect(listing, listing->count == count && listing->selection.total == count,
           "the number of resources");
}

void resources_check_read(struct world *world, const struct state_view *view, uint32_t directory,
                          uint64_t ref)
{
    uint8_t types = (uint8_t)(1u << (ref != 0 ? ref_type(ref) : ITEM_GROUP));
    check(&(struct listing){.world = world,
                            .view = view,
                            .selection = {.directory = directory, .types = types, .ref = ref}});
}

static int compare_names(const void *a, const void *b)
{
    return strcasecmp(a, b);
}

void resources_check_all(struct world *world, const struct state_view *view, uint32_t directory)
{
    struct listing listing = {
        .world = world,
        .view = view,
        .selection = {.directory = directory, .types = 1u << ITEM_USER | 1u << ITEM_GROUP},
        .names = malloc(((size_t)world->rules.ledger.versions + 1) * NAME_BYTES)};
    assert(listing.names != nullptr);
    check(&listing);
    qsort(listing.names, listing.count, NAME_BYTES, compare_names);
    for (uint64_t i = 1; i < listing.count; i++)
        RULE(world, compare_names(listing.names[i - 1], listing.names[i]) != 0,
             "two resources begin with %s", listing.names[i]);
    free(listing.names);
}
