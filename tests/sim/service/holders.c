#include "tests/sim/service/holders.h"

#include "raft/directory/admin/query.h"

#include <stdlib.h>
#include <string.h>

#define MODEL  (world_now->service->holders)
#define COUNTS (world_now->counts.identities)

struct claim {
    bool exists, is_verified, is_checking;
    uint64_t dns;
    uint8_t value[DOMAIN_VALUE_BYTES];
};

struct claimant {
    uint64_t number; /* of a directory or a load */
    bool exists, is_frozen;
    struct claim claim[HOLDERS_DOMAINS];
};

struct holders {
    struct claimant directory[SERVICE_NAMES];
    size_t loads;
    struct claimant *load;
};

struct holders *holders_new(void)
{
    struct holders *all = calloc(1, sizeof(*all));
    assert(all != nullptr);
    return all;
}

void holders_free(struct holders *all)
{
    free(all->load);
    free(all);
}

void holders_inherit(struct holders *all, const struct holders *old)
{
    memcpy(all->directory, old->directory, sizeof(all->directory));
}

/* The first name is a prefix of the second, and the parent of the third. */
struct bytes holders_domain(uint64_t number)
{
    static const char *const names[HOLDERS_DOMAINS] = {"acme.test", "acme.test.example",
                                                       "eu.acme.test"};
    return bytes_of_text(names[number]);
}

static unsigned number_of(struct bytes domain)
{
    for (unsigned number = 0; number < HOLDERS_DOMAINS; number++)
        if (bytes_equal(holders_domain(number), domain))
            return number;
    abort();
}

static bool has_holder(unsigned domain)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++)
        if (MODEL->directory[name].claim[domain].is_verified)
            return true;
    return false;
}

static bool awaits_lookup(const struct claim *claim)
{
    bool is_settled = claim->is_verified || claim->dns == DNS_FOUND || claim->dns == DNS_TAKEN;
    return claim->exists && (claim->is_checking || !is_settled);
}

static struct claim claim_of(const struct domain_row *row)
{
    struct claim claim = {true, row->verified != 0, row->checking != 0, row->dns, {0}};
    assert(row->value.len == sizeof(claim.value));
    memcpy(claim.value, row->value.at, sizeof(claim.value));
    return claim;
}

static bool are_equal(const struct claim *a, const struct claim *b)
{
    return a->exists == b->exists && a->is_verified == b->is_verified &&
           a->is_checking == b->is_checking && a->dns == b->dns &&
           memcmp(a->value, b->value, sizeof(a->value)) == 0;
}

/* --- directories and loads -------------------------------------------------------------------- */

static void remember_load(const struct users_load_rows *sent)
{
    MODEL->load = service_grow(MODEL->load, &MODEL->loads, sizeof(*MODEL->load));
    struct claimant *load = &MODEL->load[MODEL->loads - 1];
    *load = (struct claimant){.number = sent->load, .exists = true};
    for (struct reader in = reader_of(sent->rows); reader_left(&in) > 0;) {
        struct map_row stored;
        struct row row;
        stored.key = get_bytes(&in);
        stored.value = get_bytes(&in);
        if (row_decode(stored, &row) == 0 && row.table == TABLE_DOMAINS)
            load->claim[number_of(row.domain.name)] = claim_of(&row.domain);
    }
}

static struct claimant new_directory(uint64_t number)
{
    struct claimant directory = {.number = number, .exists = true};
    for (size_t i = 0; i < MODEL->loads; i++)
        if (MODEL->load[i].number == number)
            directory = MODEL->load[i];
    for (unsigned domain = 0; domain < HOLDERS_DOMAINS; domain++) {
        struct claim *claim = &directory.claim[domain];
        if (claim->is_verified && has_holder(domain)) {
            claim->is_verified = false;
            claim->dns = DNS_TAKEN;
            COUNTS[COUNT_TAKEN_AT_LOADS]++;
        }
    }
    return directory;
}

static void follow_directories(const struct state_view *view)
{
    for (uint32_t name = 0; name < world_now->service->names; name++) {
        struct directory_row row;
        if (!directory_find(view, service_name(name), &row)) {
            MODEL->directory[name] = (struct claimant){.exists = false};
            continue;
        }
        if (!MODEL->directory[name].exists)
            MODEL->directory[name] = new_directory(row.number);
        MODEL->directory[name].is_frozen = row.frozen != 0;
    }
}

/* --- commands --------------------------------------------------------------------------------- */

static bool is_permitted(const struct state_view *view, const struct users_command *command)
{
    bool needs_admin = command->admin.verb == ADMIN_TEST ||
                       admin_has(&command->admin.wanted, ADMIN_DOMAIN_verified);
    if (command->scope.token.len == 0)
        return !command->is_of_support || !needs_admin;
    struct row secret = {TABLE_SECRETS, .secret.hash = command->scope.token};
    if (needs_admin || !view_get(view, &secret))
        return false;
    struct row row = {TABLE_TOKENS, .token.id = secret.secret.token};
    return view_get(view, &row) && row.token.role == TOKEN_SETUP &&
           (row.token.expires_ms == 0 || row.token.expires_ms > view->counters.time_ms) &&
           bytes_equal(row.token.directory, users_directory_of(command));
}

static bool take_lookup(struct claim *claim, const struct admin_domain *lookup)
{
    if (!bytes_equal(lookup->value, bytes_of(claim->value, sizeof(claim->value)))) {
        COUNTS[COUNT_LATE_LOOKUPS]++;
        return false;
    }
    if (!awaits_lookup(claim))
        return true;
    claim->is_checking = false;
    claim->dns = lookup->dns;
    if (claim->is_verified) {
        COUNTS[COUNT_KEPT_VERIFICATIONS] += lookup->dns != DNS_FOUND;
    } else if (lookup->dns == DNS_FOUND && has_holder(number_of(lookup->name))) {
        claim->dns = DNS_TAKEN;
        COUNTS[COUNT_TAKEN_AT_LOOKUPS]++;
    } else if (lookup->dns == DNS_FOUND) {
        claim->is_verified = true;
        COUNTS[COUNT_VERIFYING_LOOKUPS]++;
    }
    return true;
}

/* Returns false if the command must be refused. */
static bool change(struct claim *claim, const struct users_admin *asked)
{
    const struct admin_domain *wanted = &asked->wanted.domain;
    if (claim->exists == (asked->verb == ADMIN_CREATE))
        return false;
    if (asked->verb == ADMIN_TEST)
        return take_lookup(claim, wanted);
    if (asked->verb == ADMIN_CREATE)
        *claim = claim_of(&(struct domain_row){.value = wanted->value});
    if (asked->verb == ADMIN_DELETE)
        *claim = (struct claim){.exists = false};
    if (admin_has(&asked->wanted, ADMIN_DOMAIN_verified))
        claim->is_verified = wanted->verified != 0;
    if (wanted->checking != 0)
        claim->is_checking = true;
    return true;
}

static bool follow_command(const struct state_view *view, const struct users_command *command,
                           const struct users_answer *answer)
{
    const struct users_admin *asked = &command->admin;
    struct bytes name = users_directory_of(command);
    struct directory_row home;
    bool may = directory_find(view, name, &home) && is_permitted(view, command);
    RULE(world_now, may != (answer->kind == USERS_DENIED), "verb %u of a domain is wrongly %s",
         asked->verb, may ? "denied" : "permitted");
    struct claim *claim =
        &MODEL->directory[service_name_of(name)].claim[number_of(asked->wanted.domain.name)];
    struct claim old = *claim;
    bool succeeds = may && home.frozen == 0 && change(claim, asked);
    RULE(world_now, succeeds == (answer->kind == USERS_OBJECT || answer->kind == USERS_DONE),
         "verb %u of a domain wrongly gets answer %u", asked->verb, answer->kind);
    old.is_checking = claim->is_checking;
    return !are_equal(&old, claim);
}

/* --- comparing -------------------------------------------------------------------------------- */

static void compare(const struct state_view *view, uint32_t name, unsigned domain)
{
    const struct claim *wanted = &MODEL->directory[name].claim[domain];
    struct row row = {TABLE_DOMAINS, .domain = {.directory = MODEL->directory[name].number,
                                                .name = holders_domain(domain)}};
    struct claim found = {.exists = false};
    if (view_get(view, &row))
        found = claim_of(&row.domain);
    RULE(world_now, !found.is_verified || wanted->is_verified || !has_holder(domain),
         "directory %u has become a second holder of domain %u", name, domain);
    RULE(world_now, found.is_verified || !wanted->is_verified,
         "directory %u lacks its verification of domain %u", name, domain);
    RULE(world_now, are_equal(&found, wanted), "directory %u has a wrong claim of domain %u", name,
         domain);
}

static void check_queue(const struct state_view *view, enum domain_list queue)
{
    unsigned listed[SERVICE_NAMES][HOLDERS_DOMAINS] = {{0}};
    struct admin_walk walk = {.like = {ADMIN_DOMAIN, .domain.list = queue}};
    for (struct admin_object one; admin_next(view, &walk, &one);) {
        uint32_t name = service_name_of(one.domain.owner);
        assert(name < SERVICE_NAMES);
        listed[name][number_of(one.domain.name)]++;
    }
    for (uint32_t name = 0; name < SERVICE_NAMES; name++) {
        for (unsigned i = 0; i < HOLDERS_DOMAINS; i++) {
            const struct claim *claim = &MODEL->directory[name].claim[i];
            bool belongs = awaits_lookup(claim) && !MODEL->directory[name].is_frozen &&
                           claim->is_checking == (queue == DOMAINS_REQUESTED);
            RULE(world_now, listed[name][i] == belongs,
                 "queue %u has domain %u of directory %u %u times", queue, i, name,
                 listed[name][i]);
        }
    }
}

bool holders_record(const struct state_view *view, const struct users_command *command,
                    const struct users_answer *answer)
{
    /* Skip the many SCIM writes for speed. The next other entry would show their damage. */
    if (command == nullptr || command->kind == USERS_SCIM || answer->index != view->index)
        return false;
    bool has_changed = false;
    follow_directories(view);
    if (command->kind == USERS_LOAD_ROWS)
        remember_load(&command->load_rows);
    if (command->kind == USERS_ADMIN && command->admin.wanted.type == ADMIN_DOMAIN)
        has_changed = follow_command(view, command, answer);
    for (uint32_t name = 0; name < SERVICE_NAMES; name++)
        for (unsigned i = 0; i < HOLDERS_DOMAINS && MODEL->directory[name].exists; i++)
            compare(view, name, i);
    check_queue(view, DOMAINS_REQUESTED);
    check_queue(view, DOMAINS_WAITING);
    return has_changed;
}
