/* Which query parameters the real worker ignores, and which it refuses. */
#include "tests/unit/app/worker/stage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

TestSuite(unknown_parameters, .timeout = 120);

static struct reply *ask(const struct stage *stage, const char *method, const char *path,
                         const char *query)
{
    char uri[256];
    snprintf(uri, sizeof(uri), "%s?%s", path, query);
    return fcgi_ask(stage, &(struct fcgi_ask){.method = method,
                                              .uri = uri,
                                              .content_type = "application/merge-patch+json",
                                              .body = bytes_of_text("{\"name\":\"Ann\"}")});
}

Test(unknown_parameters, are_ignored_on_every_route_and_a_usual_word_on_none)
{
    static const char harmless[] = "x=1&_=1700000000&foo&=1&&%zz=%&utm_source=a&x=2&%00&timestamp&"
                                   "a_name_that_is_longer_than_any_that_is_known";
    static const char *const rows[][2] = {
        {"POST", "/users"},    {"GET", "/users"},       {"HEAD", "/users"},
        {"OPTIONS", "/users"}, {"GET", "/users/1"},     {"GET", "/livez"},
        {"GET", "/readyz"},    {"GET", "/cluster"},     {"GET", "/openapi.json"},
        {"GET", "/problems"},  {"OPTIONS", "/changes"}, {"GET", "/problems/not-found"},
    };
    struct stage *stage = stage_start((struct stage_options){0});
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct reply *plain = ask(stage, rows[i][0], rows[i][1], "");
        struct reply *ignored = ask(stage, rows[i][0], rows[i][1], harmless);
        struct reply *refused = ask(stage, rows[i][0], rows[i][1], "x=1&page=2");
        cr_expect(eq(int, ignored->status, plain->status), "%s %s", rows[i][0], rows[i][1]);
        cr_expect(ne(int, plain->status, 400));
        cr_expect(eq(int, refused->status, 400), "%s %s", rows[i][0], rows[i][1]);
        free(plain);
        free(ignored);
        free(refused);
    }
    stage_stop(stage);
}

Test(unknown_parameters, that_would_mislead_are_refused_with_what_to_use_instead)
{
    static const struct {
        const char *method, *path, *query, *advice;
    } rows[] = {
        {"GET", "/users", "emial=x@y", "`emial`; use `email` instead"},
        {"GET", "/users", "EMAIL=x@y", "`EMAIL`; use `email` instead"},
        {"GET", "/users", "%6Cimt=1", "`limt`; use `limit` instead"},
        {"GET", "/users", "limit%=1", "use `limit`"},
        {"GET", "/users", "limit%5B%5D=1", "use `limit`"},
        {"GET", "/users", "l%C3%AFm%C3%AFt=1", "use `limit`"},
        {"GET", "/users", "ilmti=1", "use `limit`"},
        {"GET", "/users", "name=a&minIndex=1", "use `min_index`"},
        {"GET", "/users", "nsistency=stale", "use `consistency`"},
        {"GET", "/users", "offset=1", "use `limit`, `after` instead"},
        {"GET", "/users", "Page=1", "use `limit`, `after` instead"},
        {"GET", "/users", "per%5Fpage=1", "use `limit`, `after` instead"},
        {"GET", "/users", "filter=a", "use `name`, `email`, `prefix` instead"},
        {"GET", "/users", "search=a", "use `name`, `email`, `prefix` instead"},
        {"GET", "/users", "q", "use `name`, `email`, `prefix` instead"},
        {"GET", "/users", "sort=name", "use `prefix` instead"},
        {"GET", "/users/1", "consistancy=stale", "use `consistency`"},
        {"GET", "/users/1", "q=a", "takes only consistency min_index"},
        {"GET", "/changes", "offset=1", "use `limit`, `since` instead"},
        {"GET", "/changes", "wiat=1", "use `wait`"},
        {"GET", "/readyz", "verbos", "use `verbose`"},
        {"GET", "/metrics", "filter=a", "takes no parameters"},
        {"PUT", "/users/1", "filter=a", "takes no parameters"},
        {"PATCH", "/users/1", "filter=a", "takes no parameters"},
        {"DELETE", "/users/1", "filter=a", "takes only erase"},
        {"DELETE", "/users/1", "erasee=true", "use `erase`"},
    };
    struct stage *stage = stage_start((struct stage_options){0});
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct reply *reply = ask(stage, rows[i].method, rows[i].path, rows[i].query);
        cr_expect(eq(int, reply->status, 400), "%s", rows[i].query);
        cr_expect(strstr(reply->body, "invalid-parameter") != nullptr, "%s", reply->body);
        cr_expect(strstr(reply->body, rows[i].advice) != nullptr, "%s", reply->body);
        free(reply);
    }
    cr_expect(eq(uint, fake_node_record(&stage->node).frames, 0));
    stage_stop(stage);
}

Test(unknown_parameters, three_edits_away_or_of_another_endpoint_are_ignored)
{
    static const char *const rows[][3] = {
        {"GET", "/users", "sistency=1"}, {"GET", "/users", "limitxyz=1"},
        {"GET", "/users", "lxxxt=1"},    {"GET", "/users/1", "limit=0"},
        {"POST", "/users", "limit=0"},
    };
    struct stage *stage = stage_start((struct stage_options){0});
    free(fcgi_post(stage, "{\"name\":\"Ann\"}"));
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct reply *reply = ask(stage, rows[i][0], rows[i][1], rows[i][2]);
        cr_expect(eq(int, reply->status / 100, 2), "%s: %s", rows[i][2], reply->body);
        free(reply);
    }
    stage_stop(stage);
}
