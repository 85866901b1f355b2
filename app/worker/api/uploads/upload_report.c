#include "app/worker/api/uploads/upload_report.h"

#include "app/worker/http/exchange.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#define PAUSE_MS    UINT64_C(1000)
#define PATIENCE_MS UINT64_C(60000)

struct report {
    struct node_client *node;
    struct node_call call;
    uv_timer_t timer;
    uint64_t run, give_up_ms;
    void (*on_tried)(void *context); /* NULL after the first attempt */
    void *context;
    uint8_t command[USERS_COMMAND_BYTES_MAX + sizeof(SOURCE_FILE_INTERRUPTED)];
};

static void on_closed(uv_handle_t *timer)
{
    free(timer->data);
}

static void on_timer(uv_timer_t *timer);

static void end_attempt(struct report *report, bool is_delivered)
{
    if (report->on_tried != NULL)
        report->on_tried(report->context);
    report->on_tried = NULL;
    if (!is_delivered && uv_now(report->timer.loop) < report->give_up_ms) {
        (void)uv_timer_start(&report->timer, on_timer, PAUSE_MS, 0);
        return;
    }
    if (!is_delivered)
        log_event("upload-unreported", "run=%" PRIu64 " text=\"the node took no report\"",
                  report->run);
    uv_close((uv_handle_t *)&report->timer, on_closed);
}

/* A denial means that the directory was deleted, so nothing is left to report. */
static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    end_attempt(CONTAINER_OF(call, struct report, call),
                answer->kind == NODE_WRITTEN || answer->kind == NODE_DENIED);
}

static void on_timer(uv_timer_t *timer)
{
    struct report *report = timer->data;
    report->call.ask.write.request = request_random_id();
    if (node_client_ask(report->node, &report->call) != 0)
        end_attempt(report, false);
}

int upload_report_failure(struct service *service, struct bytes directory, uint64_t run,
                          void (*on_tried)(void *context), void *context)
{
    struct report *report = malloc(sizeof(*report));
    if (report == NULL)
        return -ENOMEM;
    *report = (struct report){.node = service->node,
                              .run = run,
                              .give_up_ms = uv_now(service->loop) + PATIENCE_MS,
                              .on_tried = on_tried,
                              .context = context};
    struct admin_source failure = {.run = run, .error = bytes_of_text(SOURCE_FILE_INTERRUPTED)};
    struct users_command command = {.kind = USERS_ADMIN,
                                    .scope.directory = directory,
                                    .admin = {ADMIN_END_RUN, {ADMIN_SOURCE, .source = failure}}};
    struct writer out = writer_of(report->command, sizeof(report->command));
    users_command_put(&out, &command);
    assert(!out.bad);
    report->call = (struct node_call){.ask = {CALL_WRITE, .write.command = writer_bytes(&out)},
                                      .patient = true,
                                      .on_answer = on_answer};
    (void)uv_timer_init(service->loop, &report->timer);
    report->timer.data = report;
    (void)uv_timer_start(&report->timer, on_timer, 0, 0);
    return 0;
}
