/* A whole run of a file, which stores last days and may hold a removal, and then its approval. */
#include "raft/directory/admin/sources.h"
#include "tests/sim/service/customers/customer.h"

#define HOLD bytes_of_text("b")

static void ask(struct customer *c, uint8_t verb, struct admin_object wanted,
                void (*then)(struct customer *, const struct users_answer *))
{
    c->then = then;
    c->goes_on_when_done = true;
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = {verb, wanted}));
}

static void approve(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    c->scope.token.len = 0;
    ask(c, ADMIN_SYNC, (struct admin_object){ADMIN_SOURCE, .source.approved = HOLD}, nullptr);
}

static void end_run(struct customer *c, const struct users_answer *answer)
{
    uint8_t lists[64];
    struct writer out = writer_of(lists, sizeof(lists));
    struct admin_source report = {c->file.run, .read_users = 1};
    (void)answer;
    if (CHANCE(2)) {
        report.held = HOLD;
        report.held_users = report.is_itemized = 1;
        report.held_others = CHANCE(3);
        if (report.held_others != 0)
            put_u64(&out, c->file.users[0]);
        report.returns = writer_bytes(&out);
        put_decimal(&out, c->file.users[2]);
        report.items = bytes_from(writer_bytes(&out), report.returns.len);
    }
    ask(c, ADMIN_END_RUN, (struct admin_object){ADMIN_SOURCE, .source = report},
        report.held.len > 0 ? approve : nullptr);
}

/* The first day has ended already, and the second ends soon. Some runs are never reported. */
static void send_last_days(struct customer *c, const struct users_answer *answer)
{
    uint8_t lists[2 * LAST_DAYS_ENTRY_BYTES + LAST_DAYS_ID_BYTES];
    struct writer out = writer_of(lists, sizeof(lists));
    if (answer->kind != USERS_OBJECT)
        return;
    c->file.run = answer->object.now.source.run;
    struct admin_last_days wanted = {.run = c->file.run + CHANCE(12)};
    put_last_day(&out, (struct last_day){c->file.users[0], c->file.now_s});
    put_last_day(&out, (struct last_day){c->file.users[1], c->file.now_s + service_below(20)});
    wanted.days = writer_bytes(&out);
    if (CHANCE(3))
        put_u64(&out, c->file.users[2]);
    wanted.lapsed = bytes_from(writer_bytes(&out), wanted.days.len);
    ask(c, ADMIN_PUT, (struct admin_object){ADMIN_LAST_DAYS, .last_days = wanted},
        CHANCE(8) ? nullptr : end_run);
}

void customer_run_file(struct customer *c)
{
    uint64_t type = sources_get(c->view, c->directory.number).type;
    struct admin_source refusal = {.is_refused = 1, .error = bytes_of_text("refused")};
    struct admin_source run = {.type = SOURCE_FILE, .every = 1};
    if (type != SOURCE_NONE && type != SOURCE_FILE) {
        customer_use_source(c);
        return;
    }
    c->file.now_s = c->view->counters.time_ms / 1000;
    for (size_t i = 0; i < ARRAY_LEN(c->file.users); i++)
        c->file.users[i] = larger(customer_any_id(c, ITEM_USER), 1);
    if (CHANCE(8))
        ask(c, ADMIN_ADMIT_FILE, (struct admin_object){ADMIN_SOURCE, .source = refusal}, nullptr);
    else
        ask(c, ADMIN_BEGIN_RUN, (struct admin_object){ADMIN_SOURCE, .source = run}, send_last_days);
}
