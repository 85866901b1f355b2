#include "app/worker/api/users.h"
#include "app/worker/http/route.h"

#include "app/worker/api/documents.h"
#include "app/worker/api/health.h"
#include "app/worker/api/metrics.h"
#include "app/worker/http/problems.h"
#include "app/worker/routes.h"

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

static struct route find(enum method method, const char *path)
{
    return route_find(&routes, method, bytes_of_text(path));
}

Test(route, leads_each_method_to_its_handler)
{
    cr_assert(find(METHOD_GET, "/users").handler == api_users_list);
    cr_assert(find(METHOD_HEAD, "/users").handler == api_users_list);
    cr_assert(find(METHOD_POST, "/users").handler == api_users_post);
    cr_assert(eq(int, find(METHOD_PUT, "/users").kind, ROUTE_NOT_ALLOWED));
    cr_assert(eq(int, find(METHOD_DELETE, "/users").kind, ROUTE_NOT_ALLOWED));
    cr_assert(find(METHOD_GET, "/livez").handler == health_get_livez);
    cr_assert(find(METHOD_GET, "/readyz").handler == health_get_readyz);
    cr_assert(find(METHOD_HEAD, "/cluster").handler == health_get_cluster);
    cr_assert(find(METHOD_GET, "/metrics").handler == metrics_get);
    cr_assert(find(METHOD_GET, "/openapi.json").handler == documents_get_openapi);
    cr_assert(find(METHOD_GET, "/problems").handler == problems_get_all);
    cr_assert(find(METHOD_HEAD, "/problems/email-taken").handler == problems_get_one);
}

/* By which requests are counted: bounded, whatever is asked for. */
Test(route, has_an_index_for_each_resource_and_one_for_all_else)
{
    static const char *const paths[] = {"/users",   "/livez",        "/readyz",  "/cluster",
                                        "/metrics", "/openapi.json", "/problems"};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        const char *at_index = route_template(&routes, find(METHOD_GET, paths[i]).index);
        cr_expect(eq(str, (char *)at_index, (char *)paths[i]));
        cr_expect(eq(uint, find(METHOD_OTHER, paths[i]).index, find(METHOD_GET, paths[i]).index));
    }
    const char *templated = route_template(&routes, find(METHOD_GET, "/problems/not-found").index);
    cr_expect(eq(str, (char *)templated, "/problems/{type}"));
    cr_expect(eq(uint, find(METHOD_GET, "/problems/none").index, ROUTE_ELSEWHERE));
    cr_expect(eq(uint, find(METHOD_GET, "/nope").index, ROUTE_ELSEWHERE));
    cr_expect(eq(str, (char *)route_template(&routes, ROUTE_ELSEWHERE), "elsewhere"));
    unsigned indexes = 0;
    while (route_template(&routes, indexes) != nullptr)
        indexes++;
    cr_expect(indexes > ARRAY_LEN(paths) && indexes <= COUNTS_ROUTES);
    cr_expect(route_template(&routes, UINT32_MAX) == nullptr);
}

Test(route, allows_on_users_exactly_what_the_reference_says)
{
    struct route route = find(METHOD_OTHER, "/users");
    cr_assert(eq(int, route.kind, ROUTE_NOT_ALLOWED));
    cr_assert(eq(str, (char *)route.allow, "GET,HEAD,POST"));
    route = find(METHOD_OPTIONS, "/users");
    cr_assert(eq(int, route.kind, ROUTE_OPTIONS));
    cr_assert(eq(str, (char *)route.allow, "GET,HEAD,POST"));
}

Test(route, leads_to_an_item_by_its_id)
{
    static const char *const paths[] = {"/users/1", "/users/70", "/users/9007199254740991"};
    static const uint64_t ids[] = {1, 70, USER_ID_MAX};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        cr_expect(find(METHOD_GET, paths[i]).handler == api_users_get);
        cr_expect(find(METHOD_HEAD, paths[i]).handler == api_users_get);
        cr_expect(find(METHOD_PUT, paths[i]).handler == api_users_put);
        cr_expect(find(METHOD_PATCH, paths[i]).handler == api_users_patch);
        cr_expect(find(METHOD_DELETE, paths[i]).handler == api_users_delete);
        cr_expect(eq(u64, find(METHOD_DELETE, paths[i]).user_id, ids[i]));
        cr_expect(eq(int, find(METHOD_POST, paths[i]).kind, ROUTE_NOT_ALLOWED));
        struct route options = find(METHOD_OPTIONS, paths[i]);
        cr_expect(eq(int, options.kind, ROUTE_OPTIONS));
        cr_expect(eq(str, (char *)options.allow, "GET,HEAD,PUT,PATCH,DELETE"));
        cr_expect(eq(str, (char *)options.accept_patch, MERGE_PATCH));
    }
}

Test(route, allows_only_reading_elsewhere)
{
    static const char *const paths[] = {
        "/livez",        "/readyz",   "/cluster",           "/metrics",
        "/openapi.json", "/problems", "/problems/not-found"};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        cr_expect(eq(int, find(METHOD_GET, paths[i]).kind, ROUTE_HANDLER));
        cr_expect(eq(int, find(METHOD_POST, paths[i]).kind, ROUTE_NOT_ALLOWED));
        cr_expect(eq(int, find(METHOD_OTHER, paths[i]).kind, ROUTE_NOT_ALLOWED));
        cr_expect(eq(str, (char *)find(METHOD_OPTIONS, paths[i]).allow, "GET,HEAD"));
    }
}

Test(route, knows_no_path_that_only_looks_like_one)
{
    static const char *const paths[] = {"",
                                        "/",
                                        "*",
                                        "/users/",
                                        "//users",
                                        "/Users",
                                        "/user%73",
                                        "/./users",
                                        "/users;x",
                                        "/users%2F",
                                        "/user",
                                        "/userss",
                                        "/users/1/",
                                        "/nope",
                                        "users",
                                        "/users/0",
                                        "/users/01",
                                        "/users/-1",
                                        "/users/x",
                                        "/users/1x",
                                        "/users/+1",
                                        "/users/%31",
                                        "/users/9007199254740992",
                                        "/users/18446744073709551617",
                                        "/users/1/2",
                                        "/users/1;"};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        for (enum method method = METHOD_GET; method <= METHOD_OTHER; method++)
            cr_expect(eq(int, find(method, paths[i]).kind, ROUTE_NOT_FOUND), "%s", paths[i]);
}
