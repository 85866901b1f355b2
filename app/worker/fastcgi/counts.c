#include "app/worker/fastcgi/counts.h"

#include <errno.h>
#include <stdatomic.h>
#include <sys/mman.h>

/* One writer: adding needs no locked instruction. */
typedef _Atomic uint64_t counter;

struct times {
    counter count[HISTOGRAM_BOUNDS + 1];
    counter sum_ns;
};

struct counts_slot {
    alignas(64) counter starts; /* no two slots in one line of a cache */
    counter running, watchers;
    counter beats;
    counter requests[COUNTS_ROUTES][COUNTS_METHODS][COUNTS_STATUSES];
    struct times times[COUNTS_ROUTES][COUNTS_METHODS][COUNTS_CLASSES];
    struct times feeding;
};

struct counts {
    size_t bytes;
    unsigned slots;
    atomic_bool tokens_refused;
    struct counts_slot slot[];
};

static_assert(ATOMIC_LLONG_LOCK_FREE == 2, "counters are shared between processes");

struct status {
    unsigned number;
    const char *text;
};

/* What is none of them is counted in the last. */
static const struct status statuses[] = {
    {COUNTS_CUT, "cut"}, {200, "200"}, {201, "201"}, {202, "202"}, {204, "204"}, {304, "304"},
    {400, "400"},        {401, "401"}, {403, "403"}, {404, "404"}, {405, "405"}, {406, "406"},
    {409, "409"},        {410, "410"}, {412, "412"}, {413, "413"}, {415, "415"}, {422, "422"},
    {428, "428"},        {429, "429"}, {500, "500"}, {501, "501"}, {503, "503"}, {504, "504"},
    {507, "507"},        {1, "other"},
};
#define OTHER_STATUS (ARRAY_LEN(statuses) - 1)
static_assert(ARRAY_LEN(statuses) <= COUNTS_STATUSES, "each is counted");

static unsigned index_of_status(unsigned status)
{
    for (unsigned i = 0; i < OTHER_STATUS; i++)
        if (statuses[i].number == status)
            return i;
    return OTHER_STATUS;
}

static uint64_t read_counter(const counter *counter_)
{
    return atomic_load_explicit(counter_, memory_order_relaxed);
}

static void add(counter *counter_, uint64_t n)
{
    atomic_store_explicit(counter_, read_counter(counter_) + n, memory_order_relaxed);
}

int counts_new(unsigned slots, struct counts **ret_counts)
{
    size_t bytes = sizeof(struct counts) + slots * sizeof(struct counts_slot);
    /* Zeros; a page that nobody counts in takes no memory. */
    void *at = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (at == MAP_FAILED)
        return -errno;
    struct counts *counts = at;
    counts->bytes = bytes;
    counts->slots = slots;
    *ret_counts = counts;
    return 0;
}

void counts_tokens_refused(struct counts *counts, bool refused)
{
    atomic_store_explicit(&counts->tokens_refused, refused, memory_order_relaxed);
}

void counts_starting(struct counts *counts, unsigned slot)
{
    assert(slot < counts->slots);
    add(&counts->slot[slot].starts, 1);
}

void counts_not_started(struct counts *counts, unsigned slot)
{
    assert(slot < counts->slots);
    add(&counts->slot[slot].starts, UINT64_MAX); /* one less */
}

uint64_t counts_beats(const struct counts *counts, unsigned slot)
{
    assert(slot < counts->slots);
    return read_counter(&counts->slot[slot].beats);
}

void counts_free(struct counts *counts)
{
    (void)munmap(counts, counts->bytes);
}

/* --- a worker's ------------------------------------------------------------------------------- */

struct counts_slot *counts_start(struct counts *counts, unsigned slot)
{
    assert(slot < counts->slots);
    atomic_store_explicit(&counts->slot[slot].running, 0, memory_order_relaxed);
    counts_watchers(&counts->slot[slot], 0);
    return &counts->slot[slot];
}

void counts_beat(struct counts_slot *slot)
{
    add(&slot->beats, 1);
}

void counts_begin(struct counts_slot *slot)
{
    add(&slot->running, 1);
}

void counts_end(struct counts_slot *slot, const struct counts_request *request)
{
    unsigned route = request->route, method = request->method, class = request->status / 100;
    assert(route < COUNTS_ROUTES && method < COUNTS_METHODS && class < COUNTS_CLASSES);
    struct times *times = &slot->times[route][method][class];
    add(&slot->running, UINT64_MAX); /* one less */
    add(&slot->requests[route][method][index_of_status(request->status)], 1);
    add(&times->count[histogram_bucket(request->took_ns)], 1);
    add(&times->sum_ns, request->took_ns);
}

void counts_watchers(struct counts_slot *slot, uint64_t watchers)
{
    atomic_store_explicit(&slot->watchers, watchers, memory_order_relaxed);
}

void counts_fed(struct counts_slot *slot, uint64_t took_ns)
{
    add(&slot->feeding.count[histogram_bucket(took_ns)], 1);
    add(&slot->feeding.sum_ns, took_ns);
}

/* --- of all workers --------------------------------------------------------------------------- */

/* Adds up; how many there are. */
static uint64_t add_times(const struct times *times, struct histogram *sum)
{
    uint64_t requests = 0;
    for (unsigned i = 0; i <= HISTOGRAM_BOUNDS; i++) {
        uint64_t count = read_counter(&times->count[i]);
        sum->count[i] += count;
        requests += count;
    }
    sum->sum_ns += read_counter(&times->sum_ns);
    return requests;
}

struct counts_totals counts_totals(const struct counts *counts)
{
    struct counts_totals sum = {.slots = counts->slots, .tokens_refused = counts->tokens_refused};
    for (unsigned i = 0; i < counts->slots; i++) {
        sum.starts += read_counter(&counts->slot[i].starts);
        sum.running += read_counter(&counts->slot[i].running);
        sum.watchers += read_counter(&counts->slot[i].watchers);
        (void)add_times(&counts->slot[i].feeding, &sum.feeding);
    }
    return sum;
}

uint64_t counts_requests(const struct counts *counts, unsigned route, unsigned method,
                         unsigned status)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < counts->slots; i++)
        sum += read_counter(&counts->slot[i].requests[route][method][status]);
    return sum;
}

const char *counts_status_text(unsigned status)
{
    return status < ARRAY_LEN(statuses) ? statuses[status].text : nullptr;
}

bool counts_durations(const struct counts *counts, unsigned route, unsigned method, unsigned class,
                      struct histogram *ret_durations)
{
    struct histogram sum = {.sum_ns = 0};
    uint64_t requests = 0;
    for (unsigned i = 0; i < counts->slots; i++)
        requests += add_times(&counts->slot[i].times[route][method][class], &sum);
    if (requests > 0)
        *ret_durations = sum;
    return requests > 0;
}

const char *counts_class_text(unsigned class)
{
    static const char *const texts[COUNTS_CLASSES] = {"cut", "1xx", "2xx", "3xx", "4xx", "5xx"};
    assert(class < COUNTS_CLASSES);
    return texts[class];
}
