#include "app/sender/dns/lookups.h"

#include <stdio.h>
#include <stdlib.h>

struct lookups_directory {
    uint64_t number;
    TAILQ_HEAD(, lookups_claim) claims;
    /* The idle claims that are due first, with and without a request, or nullptr. */
    struct lookups_claim *requested, *repeated;
    uint64_t turn;        /* the value of `turns` at its last lookup */
    uint64_t refilled_ms; /* when it has its whole burst again */
    size_t asking;
    bool is_writing;
    bool has_requests; /* If not, the frequent listings of requests skip its claims. */
    TAILQ_ENTRY(lookups_directory) link;
};

static void find_first_due(struct lookups_directory *d)
{
    d->requested = d->repeated = nullptr;
    for (struct lookups_claim *c = TAILQ_FIRST(&d->claims); c != nullptr; c = TAILQ_NEXT(c, link)) {
        if (c->state != LOOKUPS_IDLE || !c->is_listed)
            continue;
        if (c->is_requested &&
            (d->requested == nullptr || c->earliest_ms < d->requested->earliest_ms))
            d->requested = c;
        if (!c->is_requested && (d->repeated == nullptr || c->repeat_ms < d->repeated->repeat_ms))
            d->repeated = c;
    }
}

void lookups_init(struct lookups *lookups)
{
    *lookups = (struct lookups){.cursor = nullptr};
    TAILQ_INIT(&lookups->directories);
}

void lookups_done(struct lookups *lookups)
{
    for (struct lookups_directory *d = TAILQ_FIRST(&lookups->directories), *after; d != nullptr;
         d = after) {
        after = TAILQ_NEXT(d, link);
        for (struct lookups_claim *c = TAILQ_FIRST(&d->claims), *next; c != nullptr; c = next) {
            next = TAILQ_NEXT(c, link);
            free(c);
        }
        free(d);
    }
}

/* --- listings --------------------------------------------------------------------------------- */

void lookups_begin_listing(struct lookups *lookups, enum domain_list queue)
{
    lookups->queue = queue;
    lookups->listings++;
    lookups->cursor = TAILQ_FIRST(&lookups->directories);
}

/* Moves the cursor to the directory, which is added if it is new. */
static struct lookups_directory *seek(struct lookups *lookups, uint64_t number)
{
    while (lookups->cursor != nullptr && lookups->cursor->number < number)
        lookups->cursor = TAILQ_NEXT(lookups->cursor, link);
    if (lookups->cursor != nullptr && lookups->cursor->number == number)
        return lookups->cursor;

    struct lookups_directory *d = calloc(1, sizeof(*d));
    if (d == nullptr)
        abort();
    d->number = number;
    TAILQ_INIT(&d->claims);
    if (lookups->cursor != nullptr)
        TAILQ_INSERT_BEFORE(lookups->cursor, d, link);
    else
        TAILQ_INSERT_TAIL(&lookups->directories, d, link);
    lookups->cursor = d;
    return d;
}

static uint64_t first_wait_ms(const struct admin_domain *domain, uint64_t wall_ms)
{
    uint64_t age_ms = wall_ms > domain->created_ms ? wall_ms - domain->created_ms : 0;
    return domain->dns == DNS_UNCHECKED && age_ms < LOOKUPS_NEW_MS ? LOOKUPS_NEW_MS - age_ms : 0;
}

static bool is_same(const struct lookups_claim *c, const struct admin_domain *domain)
{
    return bytes_equal(domain->value, bytes_of_text(c->value)) &&
           bytes_equal(domain->name, bytes_of_text(c->name)) &&
           bytes_equal(domain->owner, bytes_of_text(c->owner));
}

void lookups_list(struct lookups *lookups, const struct admin_domain *domain, uint64_t now_ms,
                  uint64_t wall_ms)
{
    struct lookups_directory *d = seek(lookups, domain->directory);
    struct lookups_claim *c = TAILQ_FIRST(&d->claims);
    while (c != nullptr && !is_same(c, domain))
        c = TAILQ_NEXT(c, link);
    if (c != nullptr) {
        TAILQ_REMOVE(&d->claims, c, link);
    } else {
        if ((c = calloc(1, sizeof(*c))) == nullptr)
            abort();
        snprintf(c->owner, sizeof(c->owner), "%.*s", (int)domain->owner.len, domain->owner.at);
        snprintf(c->name, sizeof(c->name), "%.*s", (int)domain->name.len, domain->name.at);
        snprintf(c->value, sizeof(c->value), "%.*s", (int)domain->value.len, domain->value.at);
        c->directory = d;
        c->repeat_ms = now_ms + first_wait_ms(domain, wall_ms);
    }
    /* The claim moves to the end, so that the search finds the listing's next one at the front. */
    TAILQ_INSERT_TAIL(&d->claims, c, link);
    if (c->written_in == lookups->listings)
        return;
    c->listed_in = lookups->listings;
    c->stored = (enum domain_dns)domain->dns;
    c->is_requested = lookups->queue == DOMAINS_REQUESTED;
    d->has_requests |= c->is_requested;
}

/* Frees the claims that the listing lacked, unless they are in use or rule 4 needs them. */
static void sweep(const struct lookups *lookups, struct lookups_directory *d, uint64_t now_ms)
{
    d->has_requests = false;
    for (struct lookups_claim *c = TAILQ_FIRST(&d->claims), *next; c != nullptr; c = next) {
        next = TAILQ_NEXT(c, link);
        d->has_requests |= c->is_requested;
        bool is_of_queue = c->is_requested == (lookups->queue == DOMAINS_REQUESTED);
        if (!is_of_queue || c->written_in == lookups->listings)
            continue;
        c->is_listed = c->listed_in == lookups->listings;
        if (!c->is_listed && c->state == LOOKUPS_IDLE && now_ms >= c->earliest_ms) {
            TAILQ_REMOVE(&d->claims, c, link);
            free(c);
        }
    }
}

void lookups_end_listing(struct lookups *lookups, uint64_t now_ms)
{
    for (struct lookups_directory *d = TAILQ_FIRST(&lookups->directories), *next; d != nullptr;
         d = next) {
        next = TAILQ_NEXT(d, link);
        if (lookups->queue == DOMAINS_REQUESTED && !d->has_requests)
            continue;
        sweep(lookups, d, now_ms);
        find_first_due(d);
        if (TAILQ_EMPTY(&d->claims) && now_ms >= d->refilled_ms) {
            TAILQ_REMOVE(&lookups->directories, d, link);
            free(d);
        }
    }
    lookups->cursor = nullptr;
}

/* --- lookups ---------------------------------------------------------------------------------- */

static struct lookups_claim *due_in(const struct lookups_directory *d, uint64_t now_ms)
{
    bool has_budget = d->refilled_ms <= now_ms + (LOOKUPS_BURST - 1) * LOOKUPS_REFILL_MS;
    if (d->requested != nullptr && d->requested->earliest_ms <= now_ms && has_budget)
        return d->requested;
    return d->repeated != nullptr && d->repeated->repeat_ms <= now_ms ? d->repeated : nullptr;
}

static bool precedes(const struct lookups_claim *a, const struct lookups_claim *b)
{
    if (a->is_requested != b->is_requested)
        return a->is_requested;
    return a->directory->turn < b->directory->turn;
}

struct lookups_claim *lookups_next(struct lookups *lookups, uint64_t now_ms)
{
    struct lookups_claim *first = nullptr;
    struct lookups_directory *d;
    for (d = TAILQ_FIRST(&lookups->directories); d != nullptr; d = TAILQ_NEXT(d, link)) {
        bool has_room = d->asking < LOOKUPS_OWN_MAX || lookups->asking < LOOKUPS_SHARED_MAX;
        struct lookups_claim *c = has_room ? due_in(d, now_ms) : nullptr;
        if (c != nullptr && (first == nullptr || precedes(c, first)))
            first = c;
    }
    if (first == nullptr)
        return nullptr;

    first->state = LOOKUPS_ASKING;
    first->earliest_ms = now_ms + LOOKUPS_GAP_MS;
    first->repeat_ms = now_ms + LOOKUPS_REPEAT_MS;
    d = first->directory;
    if (first->is_requested)
        d->refilled_ms = (d->refilled_ms > now_ms ? d->refilled_ms : now_ms) + LOOKUPS_REFILL_MS;
    d->turn = ++lookups->turns;
    d->asking++;
    lookups->asking++;
    find_first_due(d);
    return first;
}

/* --- writes ----------------------------------------------------------------------------------- */

static bool is_news(const struct lookups_claim *c)
{
    if (c->is_requested || c->stored == DNS_UNCHECKED)
        return true;
    return c->outcome != c->stored && c->outcome != DNS_FAILED;
}

static struct lookups_claim *next_write(struct lookups_directory *d)
{
    struct lookups_claim *c = d->is_writing ? nullptr : TAILQ_FIRST(&d->claims);
    while (c != nullptr && c->state != LOOKUPS_UNWRITTEN)
        c = TAILQ_NEXT(c, link);
    if (c != nullptr) {
        c->state = LOOKUPS_WRITING;
        d->is_writing = true;
    }
    return c;
}

struct lookups_claim *lookups_answered(struct lookups *lookups, struct lookups_claim *claim,
                                       enum domain_dns outcome)
{
    assert(claim->state == LOOKUPS_ASKING);
    lookups->asking--;
    claim->directory->asking--;
    claim->outcome = outcome;
    claim->state = claim->is_listed && is_news(claim) ? LOOKUPS_UNWRITTEN : LOOKUPS_IDLE;
    find_first_due(claim->directory);
    return next_write(claim->directory);
}

struct lookups_claim *lookups_written(const struct lookups *lookups, struct lookups_claim *claim)
{
    assert(claim->state == LOOKUPS_WRITING);
    claim->state = LOOKUPS_IDLE;
    claim->is_listed = claim->is_requested = false;
    claim->written_in = lookups->listings;
    claim->directory->is_writing = false;
    return next_write(claim->directory);
}
