#include "app/worker/api/metrics.h"

#include "app/worker/fastcgi/counts.h"
#include "app/worker/http/page.h"
#include "app/worker/http/route.h"

#include <stdlib.h>

/* No line of ours is longer. */
#define LINE_BYTES_MAX 192u
#define LINES_MAX \
    (COUNTS_ROUTES * COUNTS_METHODS * (COUNTS_STATUSES + COUNTS_CLASSES * METRIC_HISTOGRAM_LINES))
/* Memory of which only what is written is ever touched. */
#define PAGE_BYTES_MAX ((LINES_MAX + 32u) * LINE_BYTES_MAX + CALL_METRICS_BYTES_MAX)

static_assert(METHOD_OTHER < COUNTS_METHODS, "each method is counted");

/* --- the workers' part ------------------------------------------------------------------------ */

/* The samples of one route and method. Their labels are these two, and a third. */
struct series {
    unsigned route, method;
    struct metric_label labels[3];
};

static void put_requests(struct writer *out, const struct counts *counts, struct series s)
{
    for (unsigned i = 0; counts_status_text(i) != nullptr; i++) {
        uint64_t requests = counts_requests(counts, s.route, s.method, i);
        s.labels[2] = (struct metric_label){"status", bytes_of_text(counts_status_text(i))};
        if (requests > 0)
            metric_sample(out, "rollcall_http_requests_total", s.labels, 3, requests);
    }
}

static void put_durations(struct writer *out, const struct counts *counts, struct series s)
{
    for (unsigned i = 0; i < COUNTS_CLASSES; i++) {
        struct histogram times;
        s.labels[2] = (struct metric_label){"class", bytes_of_text(counts_class_text(i))};
        if (counts_durations(counts, s.route, s.method, i, &times))
            metric_histogram(out, "rollcall_http_request_duration_seconds", s.labels, 3, &times);
    }
}

/* Combinations that there was no request of have no sample. */
static void put_each(struct writer *out, const struct service *service,
                     void (*put)(struct writer *, const struct counts *, struct series))
{
    for (struct series s = {0}; route_template(service->routes, s.route) != nullptr; s.route++) {
        const char *route = route_template(service->routes, s.route);
        s.labels[0] = (struct metric_label){"route", bytes_of_text(route)};
        for (s.method = METHOD_GET; s.method <= METHOD_OTHER; s.method++) {
            s.labels[1] = (struct metric_label){"method", bytes_of_text(method_names[s.method])};
            put(out, service->counts, s);
        }
    }
}

static void put_workers(struct writer *out, const struct service *service)
{
    struct counts_totals totals = counts_totals(service->counts);
    metric_family(out, "rollcall_http_requests_total", METRIC_COUNTER,
                  "Requests that this host's workers answered.");
    put_each(out, service, put_requests);
    metric_family(out, "rollcall_http_request_duration_seconds", METRIC_HISTOGRAM,
                  "Time from receiving a request until its answer is written.");
    put_each(out, service, put_durations);
    metric_gauge(out, "rollcall_http_requests_in_flight", "Requests that workers are answering.",
                 totals.running);
    metric_gauge(out, "rollcall_watchers", "Clients that are waiting for changes at this host.",
                 totals.watchers);
    metric_family(
        out, "rollcall_feed_duration_seconds", METRIC_HISTOGRAM,
        "Time from receiving a batch of changes until all watchers of the worker have it.");
    metric_histogram(out, "rollcall_feed_duration_seconds", nullptr, 0, &totals.feeding);
    metric_gauge(out, "rollcall_workers", "Workers that this host should have.", totals.slots);
    metric_counter(out, "rollcall_worker_starts_total",
                   "Workers started; those above rollcall_workers replaced workers that ended.",
                   totals.starts);
    metric_gauge(out, "rollcall_tokens_refused",
                 "1 when the token file was invalid at the last reload: the old tokens stay valid.",
                 totals.tokens_refused);
}

/* --- the page --------------------------------------------------------------------------------- */

/* `node` is nullptr when it is away. */
static void answer(struct exchange *x, const struct call_metrics_response *node)
{
    uint8_t *store = malloc(PAGE_BYTES_MAX);
    if (store == nullptr) {
        respond_refused(x, "out of memory");
        return;
    }
    struct writer text = writer_of(store, PAGE_BYTES_MAX);
    metric_gauge(&text, "rollcall_node_up", "1 when the node of this host answers its workers.",
                 node != nullptr);
    put_workers(&text, x->service);
    if (node != nullptr)
        put_raw(&text, node->text);
    assert(!text.bad);
    struct response response = {
        .status = 200,
        .content_type = "text/plain; version=0.0.4; charset=utf-8",
        .cache_control = "no-store",
    };
    page_respond(x, &response, writer_bytes(&text), store);
}

static void on_metrics_answer(struct node_call *call, const struct node_answer *given)
{
    struct exchange *x = exchange_of(call);
    const struct call_metrics_response *metrics =
        given->kind == NODE_METRICS ? given->metrics : nullptr;
    if (metrics != nullptr && metrics->text.len > CALL_METRICS_BYTES_MAX) {
        node_client_distrust(x->service->node, "its metrics are too long");
        metrics = nullptr;
    }
    answer(x, metrics);
}

void metrics_get(struct exchange *x)
{
    x->call.ask.kind = CALL_METRICS;
    x->call.on_answer = on_metrics_answer;
    /* Metrics are about now: no waiting for a node to come back. */
    if (!node_client_connected(x->service->node) ||
        node_client_ask(x->service->node, &x->call) != 0)
        answer(x, nullptr);
}
