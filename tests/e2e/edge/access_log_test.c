/* What both nginx write to their access logs: of each request enough, of nobody too much. */
#include "tests/e2e/http.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <json-c/json.h>
#include <stdio.h>
#include <string.h>

#define GET(path) "GET " path " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"

static bool logs_tell(void *stack)
{
    static const char command[] =
        "for f in $D/log/access.log $N/log/access.log; do "
        "grep -qE '^\\{.*\"id\":\"[0-9a-f]{32}\",.*\"request\":\"POST /users HTTP/1.1\",.*"
        "\"status\":201,.*\"upstream_status\":\"201\","
        "\"upstream_head_seconds\":\"0\\.[0-9]+\",\"upstream_seconds\":\"0\\.[0-9]+\","
        "\"scimType\":\"\","
        "\"raft_index\":\"[23]\",\"raft_node\":\"1\",\"token\":\"\"\\}$' $f || exit; done";

    return stack_shell(stack, command, nullptr, 0) == 0;
}

static bool log_has_the_failed_post(void *stack)
{
    return stack_shell(stack, "grep -q '\"method\":\"POST\".*\"status\":50' $N/log/access.log",
                       nullptr, 0) == 0;
}

Test(access_log, tells_of_a_request_by_its_id_and_where_it_stands_in_the_log, .timeout = 60,
     .description = "slow")
{
    struct stack stack = stack_start();

    operator_enrols(stack.port, 1, 1);
    operator_enrols(stack.port + 1, 2, 2);
    cr_expect(wait_for(logs_tell, &stack, 10));

    /* The method is the client's also when nginx answers with an error page. */
    operator_does(&stack, 0, nullptr,
                  "kill -KILL $(cat $N/app-master.pid $N/app.pid); "
                  "curl -s -d {} http://127.0.0.1:$((P + 1))/users");
    cr_expect(wait_for(log_has_the_failed_post, &stack, 10));
    stack_stop(&stack);
}

static bool log_says_who(void *stack)
{
    static const char command[] =
        "[ \"$(jq -r 'select(.path == \"/users\" or .path == \"/changes\") | [.method, .status, "
        "(.raft_index != \"\"), .token] | join(\" \")' $D/log/access.log | sort -u | paste -sd,)\" "
        "= "
        "'GET 200 true rita,GET 401 true ,POST 201 true walter,POST 403 true rita' ]";

    return stack_shell(stack, command, nullptr, 0) == 0;
}

Test(access_log, names_the_token_of_a_request_and_tells_it_no_client, .timeout = 60)
{
    struct stack stack = stack_prepare();
    char reader[160], writer[160];
    const struct {
        const char *method, *path, *header;
        long status;
    } rows[] = {
        {"POST", "/users", writer, 201},
        {"POST", "/users", reader, 403},
        {"GET", "/users", reader, 200},
        {"GET", "/changes?wait=1&since=now", reader, 200}, /* among the watchers, or not */
        {"GET", "/changes", "Authorization: Bearer rc_0", 401},
    };

    operator_draws(&stack, "read", "rita", reader);
    operator_draws(&stack, "write", "walter", writer);
    stack_up(&stack);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct answer answer = http_send(
            stack.port,
            &(struct request){.method = rows[i].method,
                              .path = rows[i].path,
                              .headers = {"Content-Type: application/json", rows[i].header},
                              .body = bytes_of_text(i < 2 ? "{\"name\":\"Ann\"}" : "")});

        cr_expect_eq(answer.status, rows[i].status, "%zu: %ld %s", i, answer.status, answer.body);
        cr_expect_str_empty(answer_header(&answer, "Rollcall-Token"));
        answer_done(&answer);
    }
    cr_expect(wait_for(log_says_who, &stack, 10));
    stack_stop(&stack);
}

/* Runs the recipe as the manual has it, for the ETag of each creation. */
static bool recipe_finds_each_write(void *stack)
{
    static const char command[] =
        "recipe=$(sed -n 's|^    \\(jq .*\"4711\".*\\) /var/log/rollcall/access.log$|\\1|p' "
        "\"$ROOT\"/docs/operate/monitoring.md); "
        "while read -r _ index; do "
        "found=$(eval \"$(echo \"$recipe\" | sed s/4711/$index/) $D/log/access.log\" | cut -d, "
        "-f2-4); "
        "[ \"$found\" = '\"POST\",\"/scim/v2/Users\",\"okta\"' ] || exit; "
        "done <$D/etags";

    return stack_shell(stack, command, nullptr, 0) == 0;
}

Test(access_log, says_who_changed_a_user_among_concurrent_scim_writes, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();

    operator_does(&stack, 0, "24 created",
                  "url=http://127.0.0.1:$P; "
                  "token=$(curl -s $url/tokens --json '{\"name\":\"okta\",\"role\":\"write\"}' | "
                  "jq -r .token); "
                  "set --; for i in $(seq 24); do set -- \"$@\" --next $url/scim/v2/Users "
                  "--oauth2-bearer $token --json \"{\\\"userName\\\":\\\"u$i\\\"}\"; done; shift; "
                  "curl -sZ --parallel-immediate \"$@\" 2>/dev/null | "
                  "jq -r '.id + \" \" + .meta.version[3:-1]' >$D/etags; "
                  "echo $(grep -c '^[0-9]* [0-9]' $D/etags) created");
    cr_expect(wait_for(recipe_finds_each_write, &stack, 10));
    stack_stop(&stack);
}

/* Every line of the file is JSON: what the parser of json-c in its strict way says. */
static int json_lines(const char *path)
{
    int flags = JSON_TOKENER_STRICT | JSON_TOKENER_VALIDATE_UTF8, count = 0;
    char line[4096];
    FILE *file = fopen(path, "re");

    cr_assert_not_null(file, "%s", path);
    while (fgets(line, sizeof line, file) != nullptr) {
        struct json_tokener *parser = json_tokener_new();
        struct json_object *object;

        json_tokener_set_flags(parser, flags);
        object = json_tokener_parse_ex(parser, line, (int)strcspn(line, "\n"));
        cr_expect_not_null(object, "%s: %s", path, line);
        cr_expect_lt(strlen(line), 1024, "%s", line);
        cr_expect_null(strstr(line, "example.org"), "%s", line);
        json_object_put(object);
        json_tokener_free(parser);
        count++;
    }
    fclose(file);
    return count;
}

static bool logs_are_written(void *stack)
{
    return stack_shell(stack, "grep -q /whoami $D/log/access.log $N/log/access.log", nullptr, 0) ==
           0;
}

Test(access_log, whatever_bytes_come_the_logs_are_short_lines_of_json_that_name_nobody,
     .timeout = 60)
{
    static const char *const asked[] = {
        GET("/users?email=ann@example.org"),
        GET("/users?name=ann%40example.org&limit=1"),
        GET("/users/ann@example.org"),
        GET("/users/\xff\xfe\x80?email=\xc3\x28"),
        GET("/\"\\a\"b"),
        "GET /users?email=ann@example.org\r\n\r\n", /* HTTP/0.9: its status has a nought before it
                                                     */
        "\"\xff ann@example.org \x01\r\n\r\n",
        "GET /users HTTP/1.1\r\nHost: \xff\"ann@example.org\r\nConnection: close\r\n\r\n",
        "PUTann /users HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
    };
    struct stack stack = stack_start();
    char path[128], longer[9000] = "GET /users/";

    memset(longer + 11, 'a', 8000);
    stpcpy(longer + 8011, "?email=ann@example.org HTTP/1.1\r\nHost: localhost\r\n"
                          "Connection: close\r\n\r\n");
    operator_does(&stack, 0, nullptr, /* every line for this once, sampled ones too */
                  "sed -i 's/^    \"100 0\" 0;//' $D/log.conf $N/log.conf && "
                  "kill -HUP $(cat $D/nginx.pid) $(cat $N/nginx.pid)");
    for (int round = 0; round < 2; round++) { /* the old workers may take the first */
        for (int port = stack.port; port <= stack.port + 1; port++) {
            for (size_t i = 0; i < ARRAY_LEN(asked); i++) {
                struct answer answer = http_raw(port, bytes_of_text(asked[i]));

                answer_done(&answer);
            }
            struct answer answer = http_raw(port, bytes_of_text(longer));

            answer_done(&answer);
            answer = http_raw(port, bytes_of_text(GET("/whoami")));
            answer_done(&answer);
        }
    }
    cr_assert(wait_for(logs_are_written, &stack, 20));
    sleep_ms(1100); /* nginx keeps lines for a second */
    snprintf(path, sizeof path, "%s/log/access.log", stack.dir);
    cr_expect_geq(json_lines(path), 11);
    snprintf(path, sizeof path, "%s/log/access.log", stack.node_dir);
    cr_expect_geq(json_lines(path), 11);
    operator_does(&stack, 1, nullptr, "grep -r example.org $D/log $N/log");
    stack_stop(&stack);
}

/* Each route of openapi.json is logged whole, so a new one cannot be forgotten in log.conf. */
Test(access_log, has_a_path_only_as_far_as_it_is_part_of_a_route, .timeout = 60,
     .description = "slow")
{
    struct stack stack = stack_start();

    operator_does(
        &stack, 0, nullptr,
        "cd $D; jq -r '.paths | keys[]' \"$ROOT/app/openapi.json\" | "
        "sed 's/{directory}/acme/; s/{id}/7/; s/{type}/not-found/; "
        "s/{group}/g7/; s/{role}//; s/{domain}.*//; s/{kind}/quota/' >routes; "
        "printf '%s\\n' {,/directories/acme}/scim/v2{,/Users/7,/Groups/g7/,/.search,"
        "/ServiceProviderConfig,/Schemas,/ResourceTypes/User} >>routes; "
        "printf '%s\\n' {,/directories/acme}{,/users,/tokens,/directories,/problems,/roles,"
        "/domains,/scim,/scim/v2,/scim/v2/{users,Users,Groups,Schemas,Users/7}}"
        "/{Zelda,zelda.x,7.zelda,rcd_5ec2e7,users-zelda.x/users} /zelda /users/zelda "
        ">wrong; for path in $(cat routes wrong); do curl -so /dev/null localhost:$P$path; "
        "done; curl -sX DELETE localhost:$P/tokens/rcd_5ec2e7");
    stack_down(&stack); /* nginx flushes its logs */
    operator_does(&stack, 0, nullptr, "! grep -vxFf <(jq -r .path $D/log/access.log) $D/routes");
    operator_does(&stack, 1, nullptr, "grep -rEi 'zelda|5ec2e7' $D/log $N/log");
    stack_stop(&stack);
}
