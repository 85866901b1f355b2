/*
 * If a request has several faults, they are reported in the order 404, 405, 415, 413, 400, 422.
 */
#include "app/worker/http/serve.h"

#include "app/worker/http/idempotency.h"
#include "raft/sys/clock.h"

#define WRONG_BASE_URL "there is nothing at this path; " ROUTE_SCIM_ADVICE
#define TOKEN_ADVICE   "; create a token at /tokens, or with `rollcallctl token` for --tokens FILE"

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
    case ACCESS_CLOSED:
        respond_no_token(x, "a token is required: " ACCESS_CLOSED_ADVICE);
        return false;
    case ACCESS_FORWARDED:
        respond_no_token(x, "a token is required: a trial (--trial) serves no request that a proxy "
                            "has forwarded, and none with ROLLCALL_PUBLIC_URL" TOKEN_ADVICE);
        return false;
    case ACCESS_FOREIGN_HOST:
        respond_no_token(x, "a token is required: a trial (--trial) serves only the host names "
                            "localhost, addresses and ROLLCALL_NAMES" TOKEN_ADVICE);
        return false;
    case ACCESS_CROSS_ORIGIN:
        respond_no_token(x, "a token is required: a trial (--trial) takes no writes from a web "
                            "page of another origin" TOKEN_ADVICE);
        return false;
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

/* Returns true if handlers of this method read the body. For these methods, dispatch leaves the 413
 * for an overlong body to the handler, which must first check for a wrong media type (415). */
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

/* Passes the request to the fair queue (pacing.h), which calls on_turn. If the node has not checked
 * the token yet, the work is charged to the shared account FAIR_UNCHECKED. Otherwise anybody could
 * slow a directory down by putting its name into a URL. */
static void pace(struct exchange *x, bool is_large)
{
    x->paced.step = on_turn;
    x->paced.is_large = is_large;
    x->paced.item.since_ms = clock_ms();
    pacing_run(&x->service->pacing,
               x->unchecked ? bytes_of_text(FAIR_UNCHECKED) : exchange_account(x), &x->paced,
               &x->request.body, clock_ms() + (is_large ? PACING_LARGE_WAIT_MS : FAIR_WAIT_MS));
}

/* Runs the route's handler, or answers OPTIONS, 404 or 405. */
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

void serve_large_body(struct exchange *x, struct bytes body, bool too_big)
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
    /* The node denies a token that is bound to another directory than the request's. That denial is
     * ignored for a path such as /openapi.json, which shows no directory's data and needs no
     * admin. */
    if (granted || (answer->denied->denial == DENIAL_DIRECTORY && !route->in_directory &&
                    route->role != TOKEN_ADMIN))
        dispatch(x);
    else
        respond_denial(x, answer->denied->index, answer->denied->denial);
}

/* Returns true if pacing may delay the request. Its token is then checked first, so that it waits
 * in its own directory's account. */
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
    /* Most handlers call the node (`asks`), which checks the token during that call, so no separate
     * check is needed. If such a handler finds an error before its call, respond() has the token
     * checked before it reveals the error. */
    bool asks =
        route->kind == ROUTE_HANDLER && !route->constant && (route->in_directory || route->guarded);
    bool loads = route->large && fastcgi_body_is_unread(x->connection);
    if (asks && !loads && !route->mistakable && !x->request.probe && !may_wait(x)) {
        x->unchecked = true;
        dispatch(x);
        return;
    }
    if (!asks) /* These handlers read no body, so it need not be copied. */
        x->request.body = bytes_of_text("");
    if (pacing_keep(&x->paced, &x->request.body))
        exchange_authorize(x, !asks, on_authorized);
    else
        respond_refused(x, "the worker has no memory");
}

/*
 * Returns true if the request may come from an identity provider, which always sends a token. A
 * client that has no token and does not ask for SCIM gets the errors of the plain API.
 */
static bool may_be_provider(const struct request *request)
{
    return request->authorization.len > 0 ||
           request_prefers(request, SCIM_MEDIA_TYPE, "application/json");
}

/*
 * Authorization comes first, so unauthenticated clients cannot probe which paths exist. The checks
 * for 404 and 405 follow, and the handler validates the rest. tests/e2e/api/parity.txt tests this
 * order.
 */
void serve_request(struct exchange *x)
{
    struct bytes body = bytes_of_text("");
    exchange_began(x);
    x->scope = (struct access_scope){0}; /* Forget the rights of the previous request. */
    bool too_big = fastcgi_body(x->connection, &body) != 0;
    const char *fault =
        request_read(fastcgi_environment(x->connection), body, too_big, &x->request);
    x->request.route = route_find(x->service->routes, x->request.method, x->request.path);
    const struct route *route = &x->request.route;
    x->request.astray = (route->astray && may_be_provider(&x->request)) ||
                        (route->mistakable && access_has_scim_form(&x->request));
    /* A SCIM request counts in its endpoint's metrics even if its token is wrong. A probe, by which
     * nginx asks whether it may read a large body, does not count there, because the real request
     * follows and would be counted twice. */
    if (route->scim && !x->request.probe)
        x->counted_as = route->index;
    if (fault != nullptr) {
        respond_problem(x, PROBLEM_BAD_REQUEST, fault);
        return;
    }
    /* When too many calls wait for the node, a worker normally answers 503. Requests for SCIM or
     * for a named directory wait instead, because the node already limits the load of each
     * directory. */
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
