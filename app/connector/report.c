#include "app/connector/report.h"

#include "raft/base/json.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#define REPORT_BYTES_MAX (128u << 10)

static void add_held(struct writer *out, const struct run_observer *observer,
                     const struct doubt *doubt, const struct source_plan *plan)
{
    json_begin(out, "held", '{');
    json_add_string(out, "id", bytes_of_text(doubt->id));
    for (size_t i = 0; i < DOUBT_KINDS; i++)
        json_add_u64(out, doubt_kind_names[i], doubt->missing[i]);
    json_begin(out, "items", '[');
    uint32_t items = plan->directory->count + plan->directory->edges;
    for (uint32_t i = 0, listed = 0; i < items && listed < DOUBT_LISTED_MAX; i++) {
        if (plan->state[i] != PLAN_ITEM_MISSING)
            continue;
        uint8_t buffer[48];
        struct writer item = writer_of(buffer, sizeof buffer);
        doubt_put_item(&item, plan->directory, i);
        json_add_string(out, nullptr, writer_bytes(&item));
        listed++;
    }
    json_end(out, ']');
    if (observer)
        observer->extend_hold(observer->context, doubt, out);
    json_end(out, '}');
}

static int send_report(const struct connector_run *run, struct bytes body,
                       struct error_text *ret_error)
{
    char path[48];
    snprintf(path, sizeof path, "/source/runs/%" PRIu64, run->target->run);
    struct http_answer answer;
    if (target_send(run->target, "PUT", path, body, &answer, ret_error))
        return -EIO;
    return answer.status == 204 ? 0 : target_explain(&answer, ret_error);
}

int report_hold(struct connector_run *run, const struct doubt *doubt,
                const struct source_plan *plan)
{
    uint8_t buffer[REPORT_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof buffer);
    json_begin(&out, nullptr, '{');
    json_add_bool(&out, "interim", true);
    json_add_string_or_null(&out, "error", bytes_of_text(doubt->suspicion.text));
    add_held(&out, run->options->observer, doubt, plan);
    json_end(&out, '}');
    assert(!out.bad);
    return send_report(run, writer_bytes(&out), &run->error);
}

static void add_memo(struct writer *out, const struct connector_run *run)
{
    uint8_t buffer[MEMO_BYTES_MAX];
    struct writer memo = writer_of(buffer, sizeof buffer);
    doubt_put_memo(&memo, &run->doubt, run->reader->memo);
    if (writer_len(&memo) > 0)
        json_add_string(out, "memo", writer_bytes(&memo));
}

int report_result(const struct connector_run *run, struct error_text *ret_error)
{
    struct error_text cause = run->error, error;
    if (run->doubt.held)
        error_append(&cause, run->hold_reason.text);
    error_set(&error, "%s%s%s", cause.text, cause.text[0] && run->refused ? " " : "",
              run->refusals.text);
    uint8_t buffer[REPORT_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof buffer);
    json_begin(&out, nullptr, '{');
    json_add_string_or_null(&out, "error", bytes_of_text(error.text));
    /*
     * An incomplete run reports 0 users and 0 groups. The server takes that to mean that nothing
     * was decided, and keeps the removals that an earlier run held, and any approval of them.
     */
    json_add_u64(&out, "users", run->complete ? run->source.users : 0);
    json_add_u64(&out, "groups", run->complete ? run->source.groups : 0);
    /* If `refused` is not 0, the directory treats `error` as a list of refusals, not a failure. */
    json_add_u64(&out, "refused", run->error.text[0] ? 0 : run->refused);
    if (run->complete && run->reader->memo)
        add_memo(&out, run);
    else if (run->complete && run->options->memo)
        json_add_string(&out, "memo", bytes_of_text(run->options->memo));
    json_add_u64(&out, "written", run->written);
    if (run->doubt.held)
        add_held(&out, run->options->observer, &run->doubt, &run->plan);
    else
        json_add_null(&out, "held");
    json_end(&out, '}');
    assert(!out.bad);
    return send_report(run, writer_bytes(&out), ret_error);
}
