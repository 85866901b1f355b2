/* /refusals: the last failures of a directory's SCIM requests. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/reading.h"
#include "app/shared/timestamp.h"

static_assert(JSON_STRING_BYTES_MAX(NOTE_BYTES_MAX) < LISTING_ITEM_BYTES_MAX, "a refusal fits");

static void put_item(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct refusal refusal = get_refusal(in);
    (void)x;
    json_begin(out, nullptr, '{');
    timestamp_add(out, "time", refusal.time_us / 1000);
    json_add_u64(out, "count", refusal.count);
    json_add_string(out, "method", refusal.method);
    json_add_string(out, "path", refusal.path);
    json_add_u64(out, "status", refusal.status);
    json_add_string_or_null(out, "scimType", refusal.scim_type);
    json_add_string(out, "detail", refusal.detail);
    json_add_string(out, "token", refusal.token);
    json_add_string_or_null(out, "subject", refusal.subject);
    struct refusal_summary summary = refusal_summary_unpack(refusal.ref);
    enum refusal_clue clue = summary.clue;
    if (summary.cause == REFUSED_OTHER) /* An earlier format may have stored the refusal. */
        summary.cause = refusal_cause_of(&refusal);
    json_add_string(out, "cause", bytes_of_text(refusal_cause_text(summary.cause)));
    json_add_bool(out, "open", summary.is_open);
    if (summary.has_changed)
        json_add_bool(out, "changed_since", true);
    if (clue != CLUE_NONE)
        json_add_string(out, "clue",
                        bytes_of_text(clue == CLUE_USER_NAME ? "userName" : "externalId"));
    json_end(out, '}');
}

void refusals_get(struct exchange *x)
{
    static const struct listing_kind kind = {"/refusals", CALL_BY_REFUSALS, put_item,
                                             .put_after = nullptr};
    const char *fault = listing_begin(x, &kind);
    x->state->listing.limit = 0; /* no pagination */
    x->call.ask.list.limit = x->call.ask.list.count = 0;
    listing_ask(x, fault);
}
