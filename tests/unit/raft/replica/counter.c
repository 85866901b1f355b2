/*
 * The table of totals has one row, with the total and the time. The table of replies has a row for
 * each request: its amount, and the total after it. In Redis, fields and values are hexadecimal.
 */
#include "tests/unit/raft/replica/counter.h"

#include <errno.h>
#include <stdlib.h>

enum { TOTALS = 1, REPLIES };

struct counter {
    struct fsm fsm;
    uint64_t index;
    struct map rows;
};

/* The value of every row. */
struct counter_pair {
    uint64_t total, other;
};

bool counter_is_slow;
uint64_t counter_work, counter_expected, counter_erased;
static const struct bytes totals_key = {(const uint8_t *)"\1t", 2};

static bool get_pair(const struct fsm *fsm, struct bytes key, struct counter_pair *ret_pair)
{
    struct bytes value = bytes_of_text("");
    bool found = map_get(&((const struct counter *)fsm)->rows, key, &value);
    struct reader in = reader_of(value);
    ret_pair->total = get_u64(&in);
    ret_pair->other = get_u64(&in);
    return found;
}

static void put_pair(struct fsm *fsm, struct bytes key, struct counter_pair pair)
{
    uint8_t value[16];
    struct writer out = writer_of(value, sizeof(value));
    put_u64(&out, pair.total);
    put_u64(&out, pair.other);
    (void)map_put(&((struct counter *)fsm)->rows, key, writer_bytes(&out));
}

static struct fsm *create(const struct fsm *like)
{
    struct counter *counter = calloc(1, sizeof(*counter));
    (void)like;
    assert(counter != nullptr);
    counter->fsm.ops = &counter_ops;
    return &counter->fsm;
}

struct fsm *counter_new(void)
{
    return create(nullptr);
}

uint64_t counter_total(const struct fsm *fsm)
{
    struct counter_pair totals;
    (void)get_pair(fsm, totals_key, &totals);
    return totals.total;
}

static void destroy(struct fsm *fsm)
{
    map_drop(&((struct counter *)fsm)->rows);
    free(fsm);
}

static struct fsm_status status(const struct fsm *fsm)
{
    const struct counter *counter = (const struct counter *)fsm;
    struct counter_pair totals;
    (void)get_pair(fsm, totals_key, &totals);
    uint64_t erased = counter_erased <= counter->index ? counter_erased : 0;
    return (struct fsm_status){counter->index, totals.other, counter->rows.digest, erased};
}

/* --- entries ---------------------------------------------------------------------------------- */

static bool can_read(struct bytes command)
{
    return command.len == 8;
}

static uint64_t amount_of(struct bytes command)
{
    struct reader in = reader_of(command);
    return get_u64(&in);
}

/* The amount 0 stands for a command of a format that no cluster has yet. */
static int check(struct bytes command, uint32_t format)
{
    if (!can_read(command))
        return -EBADMSG;
    return amount_of(command) == 0 && format < UINT32_MAX ? -EPROTONOSUPPORT : 0;
}

static struct bytes reply_key(uint8_t key[17], const struct fsm_request *request)
{
    struct writer out = writer_of(key, 17);
    put_u8(&out, REPLIES);
    put_request_id(&out, request->id);
    return writer_bytes(&out);
}

static enum fsm_answered answered(const struct fsm *fsm, const struct fsm_request *request,
                                  struct writer *answer)
{
    uint8_t key[17];
    struct counter_pair reply;
    if (!get_pair(fsm, reply_key(key, request), &reply))
        return FSM_UNANSWERED;
    if (reply.other != amount_of(request->command))
        return FSM_ID_REUSED;
    put_u64(answer, reply.total);
    return FSM_ANSWERED;
}

static void skip(struct fsm *fsm, uint64_t index, uint32_t format)
{
    (void)format;
    ((struct counter *)fsm)->index = index;
}

/* Odd and even amounts have an account each. */
static struct fsm_cost cost(const struct fsm *fsm, struct bytes command)
{
    (void)fsm;
    return amount_of(command) % 2 != 0 ? (struct fsm_cost){"odd", .work = counter_expected}
                                       : (struct fsm_cost){.account = "even"};
}

static int apply(struct fsm *fsm, uint64_t index, const struct fsm_request *request,
                 uint64_t budget, struct writer *answer)
{
    (void)budget;
    uint8_t key[17];
    if (!can_read(request->command))
        return -EBADMSG;
    if (counter_is_slow)
        return -EAGAIN;
    skip(fsm, index, 0);
    if (answered(fsm, request, answer) != FSM_UNANSWERED)
        return 0;
    uint64_t amount = amount_of(request->command), total = counter_total(fsm) + amount;
    put_pair(fsm, totals_key, (struct counter_pair){total, request->time_ms});
    put_pair(fsm, reply_key(key, request), (struct counter_pair){total, amount});
    put_u64(answer, total);
    work_meter += counter_work;
    return 0;
}

/* A restored counter keeps its index. */
static uint64_t base(const struct fsm *fsm, uint64_t seed)
{
    (void)seed;
    return status(fsm).index;
}

static void move_to_base(struct fsm *fsm, uint64_t seed)
{
    (void)fsm, (void)seed;
}

/* --- rows ------------------------------------------------------------------------------------- */

static struct fsm_version pin(const struct fsm *fsm)
{
    const struct counter *counter = (const struct counter *)fsm;
    return (struct fsm_version){counter->index, map_pin(&counter->rows)};
}

static int load(struct fsm *fsm, struct map_row row)
{
    (void)map_put(&((struct counter *)fsm)->rows, row.key, row.value);
    return 0;
}

static int loaded(struct fsm *fsm, const struct fsm_summary *summary)
{
    const struct map *rows = &((struct counter *)fsm)->rows;
    skip(fsm, summary->index, 0);
    return rows->count == summary->rows && rows->digest == summary->digest ? 0 : -EBADMSG;
}

static const char *name_of(unsigned table)
{
    return table == TOTALS ? "totals" : table == REPLIES ? "replies" : nullptr;
}

static void value_put(struct writer *out, struct map_row row)
{
    put_hex_bytes(out, row.value);
}

static struct bytes from_hex(struct writer *out, struct bytes text)
{
    const uint8_t *start = out->at;
    struct reader in = reader_of(text);
    while (!in.bad && reader_left(&in) > 0)
        put_u8(out, (uint8_t)get_hex(&in, 2));
    out->bad = out->bad || in.bad;
    return writer_since(out, start);
}

static int load_text(struct fsm *fsm, unsigned table, struct bytes field, struct bytes value)
{
    uint8_t buffer[64];
    struct writer out = writer_of(buffer, sizeof(buffer));
    struct map_row row;
    (void)table;
    row.key = from_hex(&out, field);
    row.value = from_hex(&out, value);
    return out.bad ? -EBADMSG : load(fsm, row);
}

const struct fsm_ops counter_ops = {
    .create = create,
    .destroy = destroy,
    .status = status,
    .can_read = can_read,
    .check = check,
    .cost = cost,
    .apply = apply,
    .skip = skip,
    .answered = answered,
    .base = base,
    .move_to_base = move_to_base,
    .pin = pin,
    .load = load,
    .loaded = loaded,
    .table_name = name_of,
    .field_put = put_hex_bytes,
    .value_put = value_put,
    .load_text = load_text,
};
