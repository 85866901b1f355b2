#include "app/worker/api/uploads/upload_report.h"

#include "app/worker/http/exchange.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <stdlib.h>

#define PAUSE_MS    UINT64_C(1000)
#define PATIENCE_MS UINT64_C(60000)

/* The customer's administrator reads these on the set-up page. */
#define BADLY_SENT                                                                              \
    "The last file was refused, because it was not sent as the nightly command sends it. Have " \
    "the job checked."
#define NOT_TAKEN "The last file could not be accepted on our side. Ask support."

struct upload_report {
    struct node_client *node;
    struct node_call call;
    uv_timer_t timer;
    uint64_t run;
    uint64_t give_up_ms;             /* 0 for a single attempt */
    struct upload_listener listener; /* empty after the first attempt */
    uint8_t command[USERS_COMMAND_BYTES_MAX + SOURCE_REPORT_BYTES_MAX];
};

static void on_closed(uv_handle_t *timer)
{
    free(timer->data);
}

static void on_timer(uv_timer_t *timer);

static void end_attempt(struct upload_report *report, bool is_delivered)
{
    struct upload_listener listener = report->listener;
    upload_report_abandon(report);
    if (listener.on_tried != nullptr)
        listener.on_tried(listener.context, is_delivered);
    if (!is_delivered && uv_now(report->timer.loop) < report->give_up_ms) {
        (void)uv_timer_start(&report->timer, on_timer, PAUSE_MS, 0);
        return;
    }
    if (!is_delivered && report->give_up_ms != 0)
        log_event("upload-unreported", "run=%" PRIu64 " text=\"the node took no report\"",
                  report->run);
    uv_close((uv_handle_t *)&report->timer, on_closed);
}

/* Nothing is left to report if the directory was deleted, which gives a denial. */
static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    end_attempt(CONTAINER_OF(call, struct upload_report, call),
                answer->kind == NODE_WRITTEN || answer->kind == NODE_DENIED);
}

static void on_timer(uv_timer_t *timer)
{
    struct upload_report *report = timer->data;
    report->call.ask.write.request = request_random_id();
    if (node_client_ask(report->node, &report->call) != 0)
        end_attempt(report, false);
}

static struct upload_report *start(struct service *service, struct bytes directory, uint8_t verb,
                                   struct admin_source source, struct upload_listener listener)
{
    struct upload_report *report = malloc(sizeof(*report));
    if (report == nullptr)
        return nullptr;
    *report = (struct upload_report){
        .node = service->node,
        .run = source.run,
        .give_up_ms = verb == ADMIN_END_RUN ? uv_now(service->loop) + PATIENCE_MS : 0,
        .listener = listener};
    struct users_command command = {.kind = USERS_ADMIN,
                                    .scope.directory = directory,
                                    .admin = {verb, {ADMIN_SOURCE, .source = source}}};
    struct writer out = writer_of(report->command, sizeof(report->command));
    users_command_put(&out, &command);
    assert(!out.bad);
    report->call = (struct node_call){.ask = {CALL_WRITE, .write.command = writer_bytes(&out)},
                                      .patient = true,
                                      .on_answer = on_answer};
    (void)uv_timer_init(service->loop, &report->timer);
    report->timer.data = report;
    (void)uv_timer_start(&report->timer, on_timer, 0, 0);
    return report;
}

struct upload_report *upload_report_failure(struct service *service, struct bytes directory,
                                            uint64_t run, struct upload_listener listener)
{
    struct admin_source failure = {.run = run, .error = bytes_of_text(SOURCE_FILE_INTERRUPTED)};
    return start(service, directory, ADMIN_END_RUN, failure, listener);
}

struct upload_report *upload_report_refusal(struct service *service, struct bytes directory,
                                            unsigned status, struct upload_listener listener)
{
    const char *error = status == 400 || status == 415 ? BADLY_SENT : NOT_TAKEN;
    return start(service, directory, ADMIN_ADMIT_FILE,
                 (struct admin_source){.is_refused = 1, .error = bytes_of_text(error)}, listener);
}

void upload_report_abandon(struct upload_report *report)
{
    report->listener.on_tried = nullptr;
}
