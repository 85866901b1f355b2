/* What the worker itself decides about directories and tokens, and what it sends to the node. */
#include "app/worker/http/access.h"
#include "app/shared/digest.h"
#include "tests/unit/app/worker/stage.h"

#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

#define TOKEN "Bearer rcd_1"
#define ID    "0123456789abcdef0123456789abcdef"
#define OKTA  "{\"name\":\"okta\",\"role\":\"write\""

TestSuite(admin, .timeout = 60);

static void expect(const struct stage *stage, struct fcgi_ask ask, int status, const char *text)
{
    struct reply *reply = fcgi_ask(stage, &ask);
    cr_expect(reply->status == status &&
                  (strstr(reply->body, text) != nullptr || strstr(reply->head, text) != nullptr),
              "%s %.*s: %s%s", ask.uri, (int)ask.body.len, ask.body.at, reply->head, reply->body);
    free(reply);
}

static struct fcgi_ask post(const char *uri, const char *body)
{
    return (struct fcgi_ask){.method = "POST", .uri = uri, .body = bytes_of_text(body), .id = ID};
}

static struct users_command command_in(const struct fake_record *record)
{
    struct users_command command;
    cr_assert_eq(users_command_decode(bytes_of(record->command, record->command_len), &command), 0);
    return command;
}

Test(admin, an_invalid_body_is_refused_with_the_name_of_its_member)
{
    static const char *const rows[][3] = {
        {"/directories", "[]", "one JSON object"},
        {"/directories", "{}", "name: "},
        {"/directories", "{\"name\":7}", "name: "},
        {"/directories", "{\"name\":\"Acme\"}", "name: "},
        {"/directories", "{\"name\":\"-a\"}", "name: "},
        {"/directories", "{\"name\":\"a\\u0000\"}", "name: "},
        {"/directories", "{\"name\":\"" ID ID "\"}", "name: "},
        {"/directories", "{\"name\":\"a\",\"n\\u0061me\":\"b\"}", "name: it is repeated"},
        {"/directories", "{\"name\":\"a\",\"quota_bytes\":0}", "quota_bytes: "},
        {"/directories", "{\"name\":\"a\",\"quota_bytes\":-1}", "quota_bytes: "},
        {"/directories", "{\"name\":\"a\",\"quota_bytes\":1.5}", "quota_bytes: "},
        {"/directories", "{\"name\":\"a\",\"quota_bytes\":\"1\"}", "quota_bytes: "},
        {"/directories", "{\"name\":\"a\",\"quota_bytes\":9007199254740992}", "quota_bytes: "},
        {"/tokens", "{\"role\":\"read\"}", "name: "},
        {"/tokens", "{\"name\":\"a b\",\"role\":\"read\"}", "name: "},
        {"/tokens", "{\"name\":\"a\"}", "role: "},
        {"/tokens", "{\"name\":\"a\",\"role\":\"admin\",\"directory\":\"acme\"}", "role: "},
        {"/tokens", OKTA ",\"directory\":\"\"}", "directory: "},
        {"/tokens", OKTA ",\"directory\":false}", "directory: "},
        {"/tokens", OKTA ",\"directory\":\"" ID ID ID ID ID ID ID ID ID "\"}", "directory: "},
        {"/tokens", OKTA ",\"directroy\":\"acme\"}", "directroy"},
        {"/tokens", OKTA ",\"directory\\u0000\":\"acme\"}", "unknown"},
        {"/tokens", OKTA ",\"expires\":4102444800}", "expires: "},
        {"/tokens", OKTA ",\"expires\":\"1970-01-01T00:00:00Z\"}", "has passed"},
    };
    struct stage *stage = stage_start((struct stage_options){0});
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        expect(stage, post(rows[i][0], rows[i][1]), 422, rows[i][2]);
    expect(stage, post("/tokens", "{"), 400, "malformed-json");
    expect(stage, (struct fcgi_ask){.method = "DELETE", .uri = "/directories/a"}, 400, "confirm");
    expect(stage, (struct fcgi_ask){.method = "DELETE", .uri = "/directories/a?confirm=b"}, 400,
           "confirm");
    expect(stage,
           (struct fcgi_ask){.method = "DELETE", .uri = "/directories/default?confirm=default"},
           409, "");
    cr_expect_eq(fake_node_record(&stage->node).writes, 0);
    expect(stage, post("/tokens", OKTA ", \"directory\" : null , \"expires\":null}"), 201, "rcd_");
    expect(stage, post("/directories", "{\"quota_bytes\": 7 ,\"name\":\"a\"}"), 201, ":7,");
    stage_stop(stage);
}

Test(admin, a_proxy_closes_the_new_paths_and_no_others)
{
    static const char *const headers[] = {"HTTP_FORWARDED=for=192.0.2.1",
                                          "HTTP_X_FORWARDED_FOR=", "HTTP_X_FORWARDED_PREFIX=/a"};
    struct stage *stage = stage_start((struct stage_options){.open_access = true});
    for (size_t i = 0; i < ARRAY_LEN(headers); i++) {
        struct fcgi_ask ask = {.uri = "/users", .headers = {headers[i]}};
        expect(stage, ask, 200, "");
        ask.uri = "/directories/default/users";
        expect(stage, ask, 401, "X-Forwarded-*");
        ask.uri = "/tokens";
        expect(stage, ask, 401, "X-Forwarded-*");
        ask.authorization = TOKEN;
        expect(stage, ask, 200, "[]");
    }
    stage_stop(stage);
    struct request request = {.address = bytes_of_text("127.0.0.1"), .route.guarded = true};
    struct access_scope scope;
    cr_expect_eq(access_authorize(&(struct access){.open = true, .proxied = true}, TOKEN_ADMIN,
                                  &request, &scope),
                 ACCESS_GUARDED);
}

Test(admin, the_node_decides_about_a_replicated_token_before_any_other_error)
{
    const struct {
        const char *uri;
        uint8_t denial;
        int status;
        unsigned authorizes; /* none if the node decides with the read itself */
        bool global, fresh;
    } rows[] = {
        {"/users", DENIAL_NONE, 200, 0, false, false},
        {"/users?limit=x", DENIAL_TOKEN, 401, 1, false, false},
        {"/users?limit=x", DENIAL_NONE, 400, 1, false, false},
        {"/users", DENIAL_DIRECTORY, 404, 0, false, false},
        {"/directories/a/users?limit=x", DENIAL_DIRECTORY, 404, 1, false, false},
        {"/directories/a/scim/v2/Schemas", DENIAL_DIRECTORY, 404, 1, false, true},
        {"/directories", DENIAL_ROLE, 403, 0, false, false},
        {"/directories?limit=x", DENIAL_ROLE, 403, 1, true, false},
        {"/cluster", DENIAL_ROLE, 403, 1, true, true},
        {"/metrics", DENIAL_NONE, 200, 1, true, true},
        {"/openapi.json", DENIAL_DIRECTORY, 200, 1, false, true},
        {"/openapi.json", DENIAL_TOKEN, 401, 1, false, true},
    };
    struct stage *stage = stage_start((struct stage_options){0});
    struct fake_script script = fake_node_script(&stage->node);
    struct fcgi_ask ask = {.authorization = TOKEN, .address = "192.0.2.1"};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        script.denial = rows[i].denial;
        fake_node_play(&stage->node, script);
        ask.uri = rows[i].uri;
        unsigned before = fake_node_record(&stage->node).authorizes;
        expect(stage, ask, rows[i].status, "Rollcall-Token: okta");
        struct fake_record record = fake_node_record(&stage->node);
        cr_expect_eq(record.authorizes - before, rows[i].authorizes, "%s", rows[i].uri);
        cr_expect(rows[i].authorizes == 0 || (record.last_authorize.global == rows[i].global &&
                                              record.last_authorize.fresh == rows[i].fresh),
                  "%s", rows[i].uri);
    }
    script.denial = DENIAL_NONE;
    script.refuse = CALL_NO_LEADER;
    fake_node_play(&stage->node, script);
    expect(stage, ask, 503, "");
    stage_stop(stage);
}

Test(admin, a_write_carries_its_scope_and_its_request_id_depends_on_it)
{
    static const char *const rows[][3] = {
        {"/users", nullptr, ""},
        {"/users", TOKEN, ""},
        {"/directories/a/users", nullptr, "a"},
        {"/directories/b/users", nullptr, "b"},
        {"/directories/b/users", TOKEN, "b"},
    };
    struct stage *stage = stage_start((struct stage_options){0});
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct fcgi_ask ask = post(rows[i][0], "{\"name\":\"Ann\"}");
        ask.authorization = rows[i][1];
        expect(stage, ask, 201, rows[i][0]); /* in Location */
        struct fake_record record = fake_node_record(&stage->node);
        struct scope scope = command_in(&record).scope;
        cr_expect(bytes_equal(scope.directory, bytes_of_text(rows[i][2])));
        cr_expect_eq(scope.token.len, rows[i][1] != nullptr ? TOKEN_HASH_BYTES : 0);
        cr_expect_eq(record.created, i + 1);
    }
    expect(stage, post("/directories/default/users", "{\"name\":\"Ann\"}"), 201, "\"id\":1,");
    stage_stop(stage);
}

Test(admin, tries_of_a_new_token_share_their_key_and_send_only_the_hash_of_their_own_secret)
{
    static const char *const bodies[] = {OKTA "}", OKTA "}", OKTA ",\"directory\":\"a\"}"};
    struct stage *stage = stage_start((struct stage_options){0});
    struct users_key keys[3];
    struct request_id ids[3];
    for (size_t i = 0; i < ARRAY_LEN(bodies); i++) {
        struct fcgi_ask ask = post("/tokens", bodies[i]);
        struct reply *reply = fcgi_ask(stage, &ask);
        const char *secret = strstr(reply->body, TOKEN_PREFIX);
        cr_assert(secret != nullptr, "%s", reply->body);
        cr_expect_str_eq(reply_header(reply, "Cache-Control"), "no-store");
        uint8_t hash[DIGEST_BYTES];
        digest_sha256(bytes_of(secret, strcspn(secret, "\"")), hash);
        struct fake_record record = fake_node_record(&stage->node);
        struct users_command command = command_in(&record);
        cr_expect(command.keyed &&
                  bytes_equal(command.admin.wanted.token.hash, bytes_of(hash, 32)));
        cr_expect_null(memmem(record.command, record.command_len, TOKEN_PREFIX, 4));
        keys[i] = command.key;
        ids[i] = record.last_write;
        free(reply);
    }
    cr_expect(memcmp(&keys[0], &keys[1], sizeof(keys[0])) == 0);
    cr_expect(!request_id_equal(&ids[0], &ids[1]));
    cr_expect(!request_id_equal(&keys[0].fingerprint, &keys[2].fingerprint));
    static const uint8_t of_0_4_0[27] = {USERS_ADD_TOKEN, 0, 4, 0, 0, 0, 'o', 'k', 't', 'a',
                                         TOKEN_WRITE};
    uint8_t fingerprint[DIGEST_BYTES];
    digest_sha256(bytes_of(of_0_4_0, sizeof(of_0_4_0)), fingerprint);
    cr_expect(memcmp(keys[0].fingerprint.at, fingerprint, sizeof(struct request_id)) == 0);
    stage_stop(stage);
}
