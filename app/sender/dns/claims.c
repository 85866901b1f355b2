#include "app/sender/dns/claims.h"

#include <stdio.h>
#include <stdlib.h>

struct claims_directory {
    uint64_t number;
    TAILQ_HEAD(, claims_entry) entries;
    /* The idle claims that are due first, with and without a request, or NULL. */
    struct claims_entry *requested, *repeated;
    uint64_t turn;        /* the value of `turns` at its last lookup */
    uint64_t refilled_ms; /* when it has its whole burst again */
    size_t asking;
    bool is_writing;
    bool has_requests; /* If not, the frequent listings of requests skip its claims. */
    TAILQ_ENTRY(claims_directory) link;
};

static void find_first_due(struct claims_directory *d)
{
    d->requested = d->repeated = NULL;
    for (struct claims_entry *c = TAILQ_FIRST(&d->entries); c != NULL; c = TAILQ_NEXT(c, link)) {
        if (c->state != CLAIMS_IDLE || !c->is_listed)
            continue;
        if (c->is_requested && (d->requested == NULL || c->earliest_ms < d->requested->earliest_ms))
            d->requested = c;
        if (!c->is_requested && (d->repeated == NULL || c->repeat_ms < d->repeated->repeat_ms))
            d->repeated = c;
    }
}

void claims_init(struct claims *claims)
{
    *claims = (struct claims){.cursor = NULL};
    TAILQ_INIT(&claims->directories);
}

void claims_done(struct claims *claims)
{
    for (struct claims_directory *d = TAILQ_FIRST(&claims->directories), *after; d != NULL;
         d = after) {
        after = TAILQ_NEXT(d, link);
        for (struct claims_entry *c = TAILQ_FIRST(&d->entries), *next; c != NULL; c = next) {
            next = TAILQ_NEXT(c, link);
            free(c);
        }
        free(d);
    }
}

/* --- listings --------------------------------------------------------------------------------- */

void claims_begin_listing(struct claims *claims, enum domain_list queue)
{
    claims->queue = queue;
    claims->listings++;
    claims->cursor = TAILQ_FIRST(&claims->directories);
}

/* Moves the cursor to the directory, which is added if it is new. */
static struct claims_directory *seek(struct claims *claims, uint64_t number)
{
    while (claims->cursor != NULL && claims->cursor->number < number)
        claims->cursor = TAILQ_NEXT(claims->cursor, link);
    if (claims->cursor != NULL && claims->cursor->number == number)
        return claims->cursor;

    struct claims_directory *d = calloc(1, sizeof(*d));
    if (d == NULL)
        abort();
    d->number = number;
    TAILQ_INIT(&d->entries);
    if (claims->cursor != NULL)
        TAILQ_INSERT_BEFORE(claims->cursor, d, link);
    else
        TAILQ_INSERT_TAIL(&claims->directories, d, link);
    claims->cursor = d;
    return d;
}

static uint64_t first_wait_ms(const struct admin_domain *domain, uint64_t wall_ms)
{
    uint64_t age_ms = wall_ms > domain->created_ms ? wall_ms - domain->created_ms : 0;
    return domain->dns == DNS_UNCHECKED && age_ms < CLAIMS_NEW_MS ? CLAIMS_NEW_MS - age_ms : 0;
}

static bool is_same(const struct claims_entry *c, const struct admin_domain *domain)
{
    return bytes_equal(domain->value, bytes_of_text(c->value)) &&
           bytes_equal(domain->name, bytes_of_text(c->name)) &&
           bytes_equal(domain->owner, bytes_of_text(c->owner));
}

void claims_list(struct claims *claims, const struct admin_domain *domain, uint64_t now_ms,
                 uint64_t wall_ms)
{
    struct claims_directory *d = seek(claims, domain->directory);
    struct claims_entry *c = TAILQ_FIRST(&d->entries);
    while (c != NULL && !is_same(c, domain))
        c = TAILQ_NEXT(c, link);
    if (c != NULL) {
        TAILQ_REMOVE(&d->entries, c, link);
    } else {
        if ((c = calloc(1, sizeof(*c))) == NULL)
            abort();
        snprintf(c->owner, sizeof(c->owner), "%.*s", (int)domain->owner.len, domain->owner.at);
        snprintf(c->name, sizeof(c->name), "%.*s", (int)domain->name.len, domain->name.at);
        snprintf(c->value, sizeof(c->value), "%.*s", (int)domain->value.len, domain->value.at);
        c->directory = d;
        c->repeat_ms = now_ms + first_wait_ms(domain, wall_ms);
    }
    /* The claim moves to the end, so that the search finds the listing's next one at the front. */
    TAILQ_INSERT_TAIL(&d->entries, c, link);
    if (c->written_in == claims->listings)
        return;
    c->listed_in = claims->listings;
    c->stored = (enum domain_dns)domain->dns;
    c->is_requested = claims->queue == DOMAINS_REQUESTED;
    d->has_requests |= c->is_requested;
}

/* Frees the claims that the listing lacked, unless they are in use or rule 4 needs them. */
static void sweep(const struct claims *claims, struct claims_directory *d, uint64_t now_ms)
{
    d->has_requests = false;
    for (struct claims_entry *c = TAILQ_FIRST(&d->entries), *next; c != NULL; c = next) {
        next = TAILQ_NEXT(c, link);
        d->has_requests |= c->is_requested;
        bool is_of_queue = c->is_requested == (claims->queue == DOMAINS_REQUESTED);
        if (!is_of_queue || c->written_in == claims->listings)
            continue;
        c->is_listed = c->listed_in == claims->listings;
        if (!c->is_listed && c->state == CLAIMS_IDLE && now_ms >= c->earliest_ms) {
            TAILQ_REMOVE(&d->entries, c, link);
            free(c);
        }
    }
}

void claims_end_listing(struct claims *claims, uint64_t now_ms)
{
    for (struct claims_directory *d = TAILQ_FIRST(&claims->directories), *next; d != NULL;
         d = next) {
        next = TAILQ_NEXT(d, link);
        if (claims->queue == DOMAINS_REQUESTED && !d->has_requests)
            continue;
        sweep(claims, d, now_ms);
        find_first_due(d);
        if (TAILQ_EMPTY(&d->entries) && now_ms >= d->refilled_ms) {
            TAILQ_REMOVE(&claims->directories, d, link);
            free(d);
        }
    }
    claims->cursor = NULL;
}

/* --- lookups ---------------------------------------------------------------------------------- */

static struct claims_entry *due_in(const struct claims_directory *d, uint64_t now_ms)
{
    bool has_budget = d->refilled_ms <= now_ms + (CLAIMS_BURST - 1) * CLAIMS_REFILL_MS;
    if (d->requested != NULL && d->requested->earliest_ms <= now_ms && has_budget)
        return d->requested;
    return d->repeated != NULL && d->repeated->repeat_ms <= now_ms ? d->repeated : NULL;
}

static bool precedes(const struct claims_entry *a, const struct claims_entry *b)
{
    if (a->is_requested != b->is_requested)
        return a->is_requested;
    return a->directory->turn < b->directory->turn;
}

struct claims_entry *claims_next(struct claims *claims, uint64_t now_ms)
{
    struct claims_entry *first = NULL;
    struct claims_directory *d;
    for (d = TAILQ_FIRST(&claims->directories); d != NULL; d = TAILQ_NEXT(d, link)) {
        bool has_room = d->asking < CLAIMS_OWN_LOOKUPS || claims->asking < CLAIMS_SHARED_LOOKUPS;
        struct claims_entry *c = has_room ? due_in(d, now_ms) : NULL;
        if (c != NULL && (first == NULL || precedes(c, first)))
            first = c;
    }
    if (first == NULL)
        return NULL;

    first->state = CLAIMS_ASKING;
    first->earliest_ms = now_ms + CLAIMS_GAP_MS;
    first->repeat_ms = now_ms + CLAIMS_REPEAT_MS;
    d = first->directory;
    if (first->is_requested)
        d->refilled_ms = (d->refilled_ms > now_ms ? d->refilled_ms : now_ms) + CLAIMS_REFILL_MS;
    d->turn = ++claims->turns;
    d->asking++;
    claims->asking++;
    find_first_due(d);
    return first;
}

/* --- writes ----------------------------------------------------------------------------------- */

static bool is_news(const struct claims_entry *c)
{
    if (c->is_requested || c->stored == DNS_UNCHECKED)
        return true;
    return c->outcome != c->stored && c->outcome != DNS_FAILED;
}

static struct claims_entry *next_write(struct claims_directory *d)
{
    struct claims_entry *c = d->is_writing ? NULL : TAILQ_FIRST(&d->entries);
    while (c != NULL && c->state != CLAIMS_UNWRITTEN)
        c = TAILQ_NEXT(c, link);
    if (c != NULL) {
        c->state = CLAIMS_WRITING;
        d->is_writing = true;
    }
    return c;
}

struct claims_entry *claims_answered(struct claims *claims, struct claims_entry *claim,
                                     enum domain_dns outcome)
{
    assert(claim->state == CLAIMS_ASKING);
    claims->asking--;
    claim->directory->asking--;
    claim->outcome = outcome;
    claim->state = claim->is_listed && is_news(claim) ? CLAIMS_UNWRITTEN : CLAIMS_IDLE;
    find_first_due(claim->directory);
    return next_write(claim->directory);
}

struct claims_entry *claims_written(const struct claims *claims, struct claims_entry *claim)
{
    assert(claim->state == CLAIMS_WRITING);
    claim->state = CLAIMS_IDLE;
    claim->is_listed = claim->is_requested = false;
    claim->written_in = claims->listings;
    claim->directory->is_writing = false;
    return next_write(claim->directory);
}
