/* GET /sign-ins lists recent failed sign-ins. They come from GET /access (login.c) in two ways.
 * Either the application reports a failure with the parameter `missed`, or its lookup finds nobody
 * although a user has the email that it sent as `hint`. */
#include "app/worker/api/admin/admin.h"

#include "app/shared/event_json.h"
#include "app/shared/timestamp.h"

static void put_item(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct sign_in miss = get_sign_in(in);
    enum miss_reason reason = sign_in_reason(&miss);
    (void)x;
    json_begin(out, nullptr, '{');
    timestamp_add(out, "time", miss.time_us / 1000);
    json_add_u64(out, "count", miss.count);
    json_add_string(out, "key", miss.key);
    if (miss.user != 0)
        event_json_add_ref(out, "user", ref_of(ITEM_USER, miss.user));
    else
        json_add_string(out, "user", bytes_of_text(""));
    if (reason != MISS_OF_KEY)
        json_add_string(out, "reason", bytes_of_text(miss_reason_text(reason)));
    json_end(out, '}');
}

void sign_ins_get(struct exchange *x)
{
    static const struct listing_kind kind = {"/sign-ins", CALL_BY_SIGN_INS, put_item,
                                             .put_after = nullptr};
    const char *fault = listing_begin(x, &kind);
    x->state->listing.limit = 0; /* no pagination */
    x->call.ask.list.limit = x->call.ask.list.count = 0;
    listing_ask(x, fault);
}

static void add_time(struct writer *out, const char *label, uint64_t time_ms)
{
    if (time_ms != 0)
        timestamp_add(out, label, time_ms);
    else
        json_add_raw(out, label, bytes_of_text("null"));
}

void sign_ins_add(struct writer *out, const char *label, const struct admin_directory *directory)
{
    json_begin(out, label, '{');
    add_time(out, "last_found", directory->found_ms);
    add_time(out, "last_missed", directory->missed_ms);
    json_end(out, '}');
}
