/*
 * rollcall-app: the FastCGI worker. A loop over its FastCGI connections and one connection to the
 * node; a request that waits costs no thread. `serve` is a request's table of contents.
 */
#include "app/worker/api/brand.h"
#include "app/worker/api/state.h"
#include "app/worker/http/access.h"
#include "app/worker/http/exchange.h"
#include "app/worker/fastcgi/acceptor.h"
#include "app/worker/fastcgi/fastcgi.h"
#include "app/worker/http/idempotency.h"
#include "app/shared/options.h"
#include "app/shared/public_url.h"
#include "app/worker/http/route.h"
#include "app/worker/fastcgi/supervisor.h"
#include "app/worker/api/feeds/watchers.h"
#include "app/worker/routes.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"
#include "raft/sys/signals.h"
#include "raft/sys/streams.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define LISTEN_FD          STDIN_FILENO /* FastCGI's contract: FCGI_LISTENSOCK_FILENO */
#define DESCRIPTORS_WANTED 65536u
#define BEAT_MS            1000u

_Static_assert(_Alignof(union handler_state) <= _Alignof(struct exchange), "x->state follows x");

static struct access who_may; /* the parent's, of which each worker begins with a copy */

/* --- a request -------------------------------------------------------------------------------- */

#define WRONG_BASE_URL "there is nothing at this path; " ROUTE_SCIM_ADVICE

static void respond_allow(struct exchange *x, const struct route *route)
{
    struct response response = {.status = 204, .length_is = LENGTH_NONE};
    if (route->kind != ROUTE_OPTIONS)
        response = response_of_problem(
            PROBLEM_METHOD_NOT_ALLOWED,
            "this resource does not support the method; `Allow` lists those that it does");
    response.allow = route->allow;
    response.accept_patch = route->accept_patch;
    respond(x, &response);
}

static void respond_no_token(struct exchange *x, const char *detail)
{
    struct response response = response_of_problem(PROBLEM_UNAUTHORIZED, detail);
    response.www_authenticate = CHALLENGE;
    respond(x, &response);
}

/* Returns true unless the worker itself denies the request, which it then answers. */
static bool is_granted(struct exchange *x)
{
    unsigned needed = x->request.route.role | x->request.route.support;
    switch (access_authorize(x->service->access, needed, &x->request, &x->scope)) {
    case ACCESS_GRANTED:
        return true;
    case ACCESS_REPLICATED:
        x->target.token = bytes_of(x->scope.hash, sizeof(x->scope.hash));
        return true;
    case ACCESS_GUARDED:
        respond_no_token(
            x, "a token is required: /directories and /tokens are served without one only "
               "on loopback, with no ROLLCALL_PUBLIC_URL and no `Forwarded` or "
               "`X-Forwarded-*` header; see `rollcallctl token`");
        return false;
    case ACCESS_NO_TOKEN:
        respond_no_token(x, "a token is required: send `Authorization: Bearer` and the token");
        return false;
    case ACCESS_UNKNOWN_TOKEN:
        respond_denial(x, 0, DENIAL_TOKEN);
        return false;
    case ACCESS_TOO_SMALL:
        respond_denial(x, 0, DENIAL_ROLE);
        return false;
    case ACCESS_UNSET:
        respond_problem(x, PROBLEM_FORBIDDEN,
                        "this address is not loopback, and there are no tokens: start rollcall-app "
                        "with --tokens FILE (ROLLCALL_TOKENS), or with --open-access "
                        "(ROLLCALL_OPEN_ACCESS=yes) to let everybody in");
        return false;
    }
    UNREACHABLE();
}

/* Whether a body of this method is read: then its handler refuses too long a one, after what it
 * refuses before. */
static bool reads_body(enum method method)
{
    return method == METHOD_POST || method == METHOD_PUT || method == METHOD_PATCH;
}

static const char *detail_of_nothing(const struct route *route)
{
    if (route->scim || (route->astray && route->misnamed))
        return "there is nothing at this path: " ROUTE_NAME_ADVICE "; " ROUTE_SCIM_ADVICE;
    if (route->misnamed)
        return "there is nothing at this path: " ROUTE_NAME_ADVICE;
    if (route->astray)
        return WRONG_BASE_URL;
    return "there is nothing at this path; the users are at /users, SCIM at "
           "/directories/{name}/scim/v2, the description "
           "of the API at /openapi.json, and the console at /console/";
}

static bool is_long(const struct request *request)
{
    return request->body.len + request->query.len > PACING_LONG_BYTES;
}

static void on_turn(struct paced *paced, bool is_late)
{
    struct exchange *x = CONTAINER_OF(paced, struct exchange, paced);
    if (is_late)
        respond_refusal(x, node_refusal_of(CALL_LIMIT));
    else if (paced->is_large)
        fastcgi_load_body(x->connection);
    else
        x->request.route.handler(x);
}

/* An unchecked request is charged to no directory, because anybody can name one. */
static void pace(struct exchange *x, bool is_large)
{
    x->paced.step = on_turn;
    x->paced.is_large = is_large;
    x->paced.item.since_ms = clock_ms();
    pacing_run(&x->service->pacing,
               x->unchecked ? bytes_of_text(FAIR_UNCHECKED) : exchange_account(x), &x->paced,
               &x->request.body, clock_ms() + (is_large ? PACING_LARGE_WAIT_MS : FAIR_WAIT_MS));
}

/* Answers a request whose sender may ask. */
static void dispatch(struct exchange *x)
{
    const struct route *route = &x->request.route;
    if (x->request.probe) {
        if (route->large)
            respond(x, &(struct response){.status = 204, .length_is = LENGTH_NONE});
        else
            respond_problem(x, PROBLEM_FORBIDDEN,
                            "Rollcall-Probe is only for SCIM writes that take large bodies");
        return;
    }
    bool is_provider = x->scope.role == TOKEN_WRITE && x->noted.directory[0] != '\0';
    if (route->mistakable && (is_provider || x->request.astray)) {
        x->request.astray = true;
        respond_problem(x, PROBLEM_NOT_FOUND, WRONG_BASE_URL);
        return;
    }
    x->counted_as = route->index;
    switch (route->kind) {
    case ROUTE_HANDLER:
        if (route->large && fastcgi_body_is_unread(x->connection))
            pace(x, true);
        else if (x->request.too_big && !reads_body(x->request.method))
            respond_too_big(x);
        else if (!reads_body(x->request.method) && !exchange_knows_query(x, route->parameters))
            return;
        else if (is_long(&x->request))
            pace(x, false);
        else
            route->handler(x);
        return;
    case ROUTE_OPTIONS:
        if (exchange_knows_query(x, route->parameters))
            respond_allow(x, route);
        return;
    case ROUTE_NOT_ALLOWED:
        respond_allow(x, route);
        return;
    case ROUTE_NOT_FOUND:
        respond_problem(x, PROBLEM_NOT_FOUND, detail_of_nothing(route));
        return;
    }
    UNREACHABLE();
}

static void on_body(struct exchange *x, struct bytes body, bool too_big)
{
    x->request.body = body;
    x->request.too_big = too_big;
    x->request.route.handler(x);
}

static void on_authorized(struct node_call *call, const struct node_answer *answer)
{
    struct exchange *x = exchange_of(call);
    const struct route *route = &x->request.route;
    if (answer->kind == NODE_REFUSED) {
        respond_refusal(x, answer->refused);
        return;
    }
    bool granted = answer->kind == NODE_GRANTED;
    /* A token that is bound to another directory may still ask for what belongs to none. */
    if (granted || (answer->denied->denial == DENIAL_DIRECTORY && !route->in_directory &&
                    route->role != TOKEN_ADMIN))
        dispatch(x);
    else
        respond_denial(x, answer->denied->index, answer->denied->denial);
}

/* A request that may have to wait is checked first, so that it waits in its own account. */
static bool may_wait(const struct exchange *x)
{
    const struct pacing *pacing = &x->service->pacing;
    return is_long(&x->request) && (pacing_would_wait(pacing, bytes_of_text(FAIR_UNCHECKED)) ||
                                    pacing_would_wait(pacing, exchange_account(x)));
}

/* Lets the node decide about the request's replicated token and its directory. */
static void authorize(struct exchange *x)
{
    const struct route *route = &x->request.route;
    /* The node decides when such a handler reads or writes, or before it answers an error. */
    bool asks =
        route->kind == ROUTE_HANDLER && !route->constant && (route->in_directory || route->guarded);
    bool loads = route->large && fastcgi_body_is_unread(x->connection);
    if (asks && !loads && !route->mistakable && !x->request.probe && !may_wait(x)) {
        x->unchecked = true;
        dispatch(x);
        return;
    }
    if (!asks) /* The body ends with this call, and no such handler reads it. */
        x->request.body = bytes_of_text("");
    if (pacing_keep(&x->paced, &x->request.body))
        exchange_authorize(x, !asks, on_authorized);
    else
        respond_refused(x, "the worker has no memory");
}

/* Every provider sends a token. A client without one keeps the errors of the plain API. */
static bool may_be_provider(const struct request *request)
{
    return request->authorization.len > 0 ||
           request_prefers(request, SCIM_MEDIA_TYPE, "application/json");
}

/*
 * Authorization comes first, so unauthenticated clients cannot probe which paths exist. Then 404
 * and 405, here; the endpoint validates the rest. tests/e2e/api/parity.txt fixes this order.
 */
static void serve(struct exchange *x)
{
    struct bytes body = bytes_of_text("");
    exchange_began(x);
    x->scope = (struct access_scope){0}; /* not who asked on this connection before */
    bool too_big = fastcgi_body(x->connection, &body) != 0;
    const char *fault =
        request_read(fastcgi_environment(x->connection), body, too_big, &x->request);
    x->request.route = route_find(x->service->routes, x->request.method, x->request.path);
    const struct route *route = &x->request.route;
    x->request.astray = (route->astray && may_be_provider(&x->request)) ||
                        (route->mistakable && access_has_scim_form(&x->request));
    /* A provider with a wrong token shows in the metrics of its endpoint. */
    if (route->scim && !x->request.probe)
        x->counted_as = route->index;
    if (fault != NULL) {
        respond_problem(x, PROBLEM_BAD_REQUEST, fault);
        return;
    }
    x->call.patient = route->scim || route->directory.len > 0;
    x->target = (struct scope){.directory = route->directory};
    if (!is_granted(x))
        return;
    notes_read_body(x);
    idempotency_narrow(x->scope.at, route->directory);
    if (scope_is_empty(x->target))
        dispatch(x);
    else
        authorize(x);
}

/* --- the worker ------------------------------------------------------------------------------- */

struct worker {
    uv_loop_t loop;
    struct service service;
    struct counts *counts;
    struct fastcgi *fastcgi;
    uv_signal_t signals[SIGNALS_MAX]; /* by index; not all are watched */
    uv_timer_t overtime;
    uv_timer_t beat;
    unsigned deadline_ms;
    bool stopping;
};

static void on_stopped(struct service *service)
{
    struct worker *worker = CONTAINER_OF(service, struct worker, service);
    uv_stop(&worker->loop);
}

/* Every request has had its deadline by now; what is left are readers that do not read. */
static void on_overtime(uv_timer_t *timer)
{
    log_event("stop-overtime", "text=\"connections are still open, ending anyway\"");
    uv_stop(timer->loop);
}

/* The parent sees by it that this loop turns. */
static void on_beat(uv_timer_t *timer)
{
    const struct worker *worker = timer->data;
    counts_beat(worker->service.slot);
}

static void stop(struct worker *worker, int signal)
{
    if (worker->stopping)
        return;
    worker->stopping = true;
    log_event("stopping", "signal=%d", signal);
    uv_timer_start(&worker->overtime, on_overtime, worker->deadline_ms + 1000, 0);
    watchers_stop(worker->service.watchers); /* before: who waits gets its answer */
    fastcgi_stop(worker->fastcgi);
}

/* Reads the file of the tokens; 0 when what it says holds from now on. */
static int load_tokens(void)
{
    struct token_file_fault fault;
    int error = access_load(&who_may, &fault);
    if (error != 0)
        log_event("tokens-refused", "file=%s line=%u text=\"%s\"", who_may.path, fault.line,
                  fault.what);
    else if (who_may.path != NULL)
        log_event("tokens-loaded", "file=%s count=%zu", who_may.path, who_may.count);
    else
        log_event("tokens-none", "text=\"there is no token file (--tokens)\"");
    return error;
}

static void on_signal(uv_signal_t *handle, int signal)
{
    struct worker *worker = handle->data;
    switch (signal) {
    case SIGTERM:
    case SIGINT:
    case SIGQUIT:
        stop(worker, signal);
        return;
    case SIGHUP: {
        int error = load_tokens();
        counts_tokens_refused(worker->counts, error != 0);
        if (error == 0) /* who waits comes back, and shows a token that is good now, or does not */
            watchers_end_all(worker->service.watchers);
        return;
    }
    default:
        supervisor_ignored(signal);
    }
}

static int watch_signals(struct worker *worker)
{
    /* After FCGX_Init, which sets handlers of its own, for SIGPIPE even where it was ignored. */
    if (signal(SIGPIPE, SIG_IGN) == SIG_ERR)
        return -errno;
    int error = 0;
    for (int number = 1; number < SIGNALS_MAX && error == 0; number++) {
        uv_signal_t *handle = &worker->signals[number];
        if (signal_is_left_alone(number))
            continue;
        handle->data = worker;
        error = uv_signal_init(&worker->loop, handle);
        error = error != 0 ? error : uv_signal_start(handle, on_signal, number);
    }
    sigset_t signals;
    supervisor_signals(&signals);
    if (error == 0 && sigprocmask(SIG_UNBLOCK, &signals, NULL) != 0)
        error = -errno;
    return error;
}

static int worker_init(struct worker *worker, const struct options *options)
{
    worker->deadline_ms = options->deadline_ms;
    worker->service.loop = &worker->loop;
    worker->service.access = &who_may;
    worker->service.routes = &routes;
    worker->service.state_bytes = sizeof(union handler_state);
    const struct fastcgi_events events = {
        .service = &worker->service,
        .on_open = exchange_open,
        .on_close = exchange_close,
        .on_request = serve,
        .on_body = on_body,
        .on_hangup = exchange_hung_up,
        .on_room = exchange_on_room,
        .on_stopped = on_stopped,
    };
    int error = uv_loop_init(&worker->loop);
    error = error != 0 ? error : uv_timer_init(&worker->loop, &worker->overtime);
    error = error != 0 ? error : pacing_init(&worker->service.pacing, &worker->loop);
    worker->beat.data = worker;
    error = error != 0 ? error : uv_timer_init(&worker->loop, &worker->beat);
    error = error != 0 ? error : uv_timer_start(&worker->beat, on_beat, 0, BEAT_MS);
    error = error != 0 ? error
                       : node_client_open(&worker->loop, options->node, options->deadline_ms,
                                          &worker->service.node);
    error = error != 0 ? error
                       : watchers_open(&worker->loop, worker->service.node, worker->service.slot,
                                       &worker->service.pacing, &worker->service.watchers);
    if (error == 0 &&
        (worker->service.notes = notes_open(&worker->loop, worker->service.node)) == NULL)
        error = -ENOMEM;
    error = error != 0 ? error : fastcgi_open(&worker->loop, LISTEN_FD, &events, &worker->fastcgi);
    return error != 0 ? error : watch_signals(worker);
}

/* The process's status. */
static int worker_run(const struct options *options, struct counts *counts, unsigned slot)
{
    static struct worker worker;
    worker.service.counts = worker.counts = counts;
    worker.service.slot = counts_start(counts, slot);
    int error = worker_init(&worker, options);
    if (error != 0) {
        log_event("start-failed", "text=\"%s\"", uv_strerror(error));
        return 1;
    }
    log_event("worker-up", "node=%s deadline_ms=%u", options->node, options->deadline_ms);
    uv_run(&worker.loop, UV_RUN_DEFAULT);
    log_event("stopped", "status=0");
    return 0;
}

/* A connection is a descriptor, and the usual soft limit of 1024 is kept only for select(). */
static void raise_descriptor_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    rlim_t wanted = limit.rlim_max < DESCRIPTORS_WANTED ? limit.rlim_max : DESCRIPTORS_WANTED;
    if (limit.rlim_cur < wanted) {
        limit.rlim_cur = wanted;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

int main(int argc, char **argv)
{
    struct options options;
    streams_open();
    umask(077);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0}); /* it would hold users and tokens */
    enum settings_result result = options_read(argc, argv, &options);
    if (result != SETTINGS_RUN)
        return (int)result;
    if (!acceptor_is_listening(LISTEN_FD)) {
        fprintf(stderr, "rollcall-app: standard input is not a listening socket; start it with "
                        "spawn-fcgi (see --help)\n");
        return 2;
    }
    brand_set(options.brand);
    public_url_set(options.public_url);
    access_init(&who_may, options.tokens, options.open_access);
    who_may.proxied = options.public_url != NULL;
    if (load_tokens() != 0)
        return 1; /* not 2: it may be mended while this is tried again */
    raise_descriptor_limit();
    (void)setenv("UV_THREADPOOL_SIZE", "1", 1); /* One large body is compiled at a time. */
    /* libfcgi allocates two buffers of 8 KiB a request, and glibc tidies up its fast bins at every
     * allocation of that size: without them a request costs a tenth less. */
    (void)mallopt(M_MXFAST, 0);
    static const struct supervised worker = {.run = worker_run, .reload = load_tokens};
    int status = supervisor_run(&options, &worker);
    access_done(&who_may);
    return status;
}
