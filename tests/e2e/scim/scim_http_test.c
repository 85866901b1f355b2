/* How the SCIM endpoints speak HTTP, through nginx. */
#include "tests/e2e/http.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <json-c/json.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCIM   "/scim/v2"
#define ACME   "/directories/acme" SCIM
#define USERS  ACME "/Users"
#define GROUPS ACME "/Groups"
#define ANN                                          \
    "{\"userName\":\"ann\",\"externalId\":\"00u1\"," \
    "\"name\":{\"givenName\":\"Ann\",\"familyName\":\"Lee\"}}"
#define REPLACE(path, value) \
    "{\"Operations\":[{\"op\":\"replace\",\"path\":\"" path "\",\"value\":\"" value "\"}]}"

static struct client *client;
static char token[160];    /* the Authorization line of each request, or empty */
static const char *header; /* one more line, for the next request only */
static struct answer last;

/* `text` must be in the body or among the headers. An error must be a SCIM error. */
static void expect(const char *method, const char *path, const char *body, long status,
                   const char *text)
{
    struct request request = {.method = method, .path = path, .body = bytes_of_text(body)};
    size_t count = 0;
    if (header == nullptr || strncmp(header, "Content-Type", 12) != 0)
        request.headers[count++] = "Content-Type: application/scim+json; charset=utf-8";
    if (token[0] != '\0')
        request.headers[count++] = token;
    request.headers[count] = header;
    header = nullptr;
    answer_done(&last);
    last = client_send(client, &request);
    cr_assert(last.status == status &&
                  (strstr(last.body, text) != nullptr || strstr(last.head, text) != nullptr),
              "%s %.200s: not %ld with %s, but %s%.2000s", method, path, status, text, last.head,
              last.body);
    char error[128];
    snprintf(error, sizeof(error),
             "{\"schemas\":[\"urn:ietf:params:scim:api:messages:2.0:Error\"],\"status\":\"%ld\",",
             status);
    cr_assert(status < 400 ||
                  (strncmp(last.body, error, strlen(error)) == 0 &&
                   strstr(last.body, "\"detail\":\"") != nullptr &&
                   strcmp(answer_header(&last, "Content-Type"), "application/scim+json") == 0),
              "%s %.200s: %s%s", method, path, last.head, last.body);
}

static void expect_get(const char *path, long status, const char *text)
{
    expect("GET", path, "", status, text);
}

/* Sends the following requests with a new token that has these members. */
static void use_token(const char *members)
{
    char body[128];
    snprintf(body, sizeof(body), "{\"name\":\"okta\",%s}", members);
    token[0] = '\0';
    expect("POST", "/tokens", body, 201, "rcd_");
    snprintf(token, sizeof(token), "Authorization: Bearer %.68s", strstr(last.body, "rcd_"));
}

static struct stack start_acme(void)
{
    struct stack stack = stack_start();
    client = client_open(stack.port, true);
    expect("POST", "/directories", "{\"name\":\"acme\"}", 201, ACME);
    use_token("\"role\":\"write\",\"directory\":\"acme\"");
    return stack;
}

static void stop(struct stack *stack)
{
    answer_done(&last);
    client_close(client);
    stack_stop(stack);
}

static void expect_versions(int port)
{
    char location[128], if_match[64], if_none_match[64], strong[64];
    snprintf(location, sizeof(location), "Location: http://127.0.0.1:%d" USERS "/1\r\n", port);
    header = "Idempotency-Key: first";
    expect("POST", USERS, ANN, 201, location);
    header = "Idempotency-Key: first";
    expect("POST", USERS, ANN, 201, "Idempotency-Replayed: true");
    const char *tag = answer_header(&last, "ETag");
    snprintf(if_match, sizeof(if_match), "If-Match: %s", tag);
    snprintf(if_none_match, sizeof(if_none_match), "If-None-Match: %s", tag);
    snprintf(strong, sizeof(strong), "If-Match: %s", tag + strlen("W/"));
    expect("POST", USERS, ANN, 409, "\"scimType\":\"uniqueness\"");
    header = if_none_match;
    expect_get(USERS "/1", 304, "ETag: W/\"");
    header = strong;
    expect("PUT", USERS "/1?", ANN, 200, "\"active\":true");
    header = if_match;
    expect("PATCH", USERS "/1?attributes=title", REPLACE("title", "Pilot"), 200,
           "\"id\":\"1\",\"title\":\"Pilot\"}");
    header = if_match;
    expect("DELETE", USERS "/1", "", 412, "ETag: W/\"");
}

static void expect_refusals(void)
{
    static char long_path[20000] = USERS "?filter=", long_body[70000];
    memset(long_path + strlen(long_path), 'a', 17000);
    memset(long_body, ' ', sizeof(long_body) - 1);
    expect_get(USERS "/ann@example.org", 404, "no resource");
    expect_get(USERS "/g1", 404, "no resource");
    expect("PUT", USERS "/9", ANN, 404, "no resource");
    expect_get(ACME "/Devices", 404, "/Users");
    expect_get(SCIM "/Users", 404, "no such directory");
    expect_get("/directories/Acme" SCIM "/Users", 404, "such a name");
    expect("DELETE", USERS, "", 405, "Allow: GET,HEAD,POST");
    expect("POST", ACME "/Bulk", "{}", 501, "not supported");
    expect_get(ACME "/Me", 501, "not supported");
    expect_get(USERS "?filter=secret+like+1", 400, "invalidFilter");
    expect_get(USERS "?count=many", 400, "invalidValue");
    expect("POST", USERS "/.search", "[", 400, "invalidSyntax");
    header = "Content-Type: text/plain";
    expect("POST", USERS, ANN, 415, "Content-Type: application/scim+json`");
    expect("PATCH", USERS "/1", long_body, 413, "65536");
    /* nginx answers these itself. */
    expect("TRACE", USERS "/1", "", 405, "Allow: GET,HEAD,PUT,PATCH,DELETE");
    expect_get(long_path, 414, "request line");
    header = "Host: elsewhere.example";
    expect_get(USERS, 421, "host name");
}

/* A user is created at /users, found and disabled by SCIM, and then written at /users again. */
static void expect_simple_view(void)
{
    const char *bob = "{\"name\":\"Bob\",\"email\":\"bob@example.org\",\"active\":true}";
    const char *disabled = "\"email\":\"bob@example.org\",\"active\":false}";
    header = "Content-Type: application/json";
    expect("POST", "/directories/acme/users", bob, 201, "{\"id\":2,");
    expect_get(USERS "?filter=userName+eq+%22BOB@example.org%22", 200, "\"id\":\"2\"");
    expect("PATCH", USERS "/2", REPLACE("active", "False"), 200, "\"active\":false");
    header = "Content-Type: application/json";
    expect("PUT", "/directories/acme/users/2", bob, 200, disabled);
    header = "Content-Type: application/json";
    expect("PATCH", "/directories/acme/users/2", "{\"name\":\"Bob\"}", 200, disabled);
    expect_get("/directories/acme/users/2", 200, disabled);
    expect_get("/directories/acme/users?email=Bob@example.org", 200, disabled);
    expect_get("/directories/acme/changes", 200, disabled);
    header = "Accept: application/x-ndjson";
    expect_get("/directories/acme/users", 200, disabled);
    expect("DELETE", USERS "/2", "", 204, "");
}

static bool logs_tell(void *stack)
{
    return stack_shell(
               stack,
               "grep -q '\"directory\":\"acme\",\"status\":409,.*\"scimType\":\"uniqueness' "
               "$D/log/access.log && grep -q invalidFilter $D/log/access.log && "
               "! grep -E 'secret|/ann' $D/log/access.log && "
               "grep -rq 'members_skipped.*directory=acme group=g1 count=2' $N/log",
               nullptr, 0) == 0;
}

Test(scim_http, serves_resources_and_refuses_with_scim_errors, .timeout = 120)
{
    struct stack stack = start_acme();
    expect_versions(stack.port);
    expect("POST", GROUPS "/",
           "{\"displayName\":\"crew\",\"members\":[{\"value\":\"1\"},{\"value\":\"9\"},"
           "{\"value\":\"x\"}]}",
           201, "\"members\":[{\"value\":\"1\",\"type\":\"User\",\"$ref\":\"http://");
    expect("PATCH", GROUPS "/g1", REPLACE("displayName", "deck"), 204, "ETag: W/\"");
    expect_get(USERS "/1", 200, "\"groups\":[{\"value\":\"g1\",\"display\":\"deck\"");
    expect_get(GROUPS "?excludedAttributes=members,meta", 200, "\"displayName\":\"deck\"}]");
    header = "Accept: application/json";
    expect_get(USERS "/?&flag&page=2&filter=userName+eq+%22ANN%22&", 200, "\"totalResults\":1,");
    cr_assert_str_eq(answer_header(&last, "Content-Type"), "application/json");
    expect_get(ACME "?attributes=id", 200, "\"id\":\"g1\"}],\"totalResults\":2,");
    expect("HEAD", USERS "/1", "", 200, "Content-Length");
    expect_get(ACME "/ServiceProviderConfig", 200, "\"patch\":{\"supported\":true}");
    expect_get(ACME "/Schemas/urn%3Aietf:params:scim:schemas:core:2.0:Group", 200, "\"members\"");
    expect_get(ACME "/ResourceTypes/Device", 404, "");
    use_token("\"role\":\"write\""); /* A provider finds no user without an external ID. */
    expect_simple_view();
    use_token("\"role\":\"write\",\"directory\":\"acme\"");
    expect_refusals();
    expect("DELETE", GROUPS "/g1", "", 204, "");
    expect_get(GROUPS "/g1", 404, "no resource");

    use_token("\"role\":\"read\"");
    expect("POST", ACME "/.search", "{\"filter\":\"title pr\",\"attributes\":[\"name.givenName\"]}",
           200, "\"id\":\"1\",\"name\":{\"givenName\":\"Ann\"}}]");
    expect("DELETE", USERS "/1", "", 403, "role write");
    token[0] = '\0';
    expect_get(SCIM "/users", 401, "WWW-Authenticate: Bearer");
    expect_get(SCIM "/Schemas", 401, "a token is required");
    header = "Authorization: Bearer wrong";
    expect_get(USERS, 401, "unknown");
    expect_get("/metrics", 200, "route=\"/scim/v2/Users\",method=\"GET\",status=\"401\"} 2");
    cr_expect(wait_for(logs_tell, &stack, 10));

    header = "Content-Type: application/json";
    expect("PATCH", "/directories/acme", "{\"quota_bytes\":1}", 200, "");
    use_token("\"role\":\"write\"");
    expect("POST", GROUPS, "{\"displayName\":\"crew\"}", 507, "quota");
    stop(&stack);
}

enum { PEOPLE = 1010 };

/* Asserts that the last answer lists `count` users from the id `first` on. Returns its nextCursor,
 * which is empty if there is none. */
static const char *expect_page(long first, long count)
{
    static char cursor[64];
    struct json_object *list = json_tokener_parse(last.body);
    struct json_object *users = json_object_object_get(list, "Resources");
    cr_assert(users != nullptr && (long)json_object_array_length(users) == count);
    cr_assert_eq(json_object_get_int(json_object_object_get(list, "itemsPerPage")), count);
    for (long i = 0; i < count; i++) {
        struct json_object *user = json_object_array_get_idx(users, (size_t)i);
        cr_assert_eq(json_object_get_int(json_object_object_get(user, "id")), first + i);
    }
    const char *next = json_object_get_string(json_object_object_get(list, "nextCursor"));
    snprintf(cursor, sizeof(cursor), "%s", next != nullptr ? next : "");
    json_object_put(list);
    return cursor;
}

/* A group of all users takes several pieces, also as the answer to its POST. */
static void expect_streamed_group(void)
{
    static char body[20 * PEOPLE + 64] = "{\"displayName\":\"all\",\"members\":[";
    size_t len = strlen(body);
    for (int id = 1; id <= PEOPLE; id++)
        len += (size_t)snprintf(body + len, sizeof(body) - len, "{\"value\":\"%d\"}%s", id,
                                id < PEOPLE ? "," : "]}");
    expect("POST", GROUPS, body, 201, "Transfer-Encoding: chunked");
    struct json_object *group = json_tokener_parse(last.body);
    cr_assert_not_null(group);
    cr_assert_eq(json_object_array_length(json_object_object_get(group, "members")), PEOPLE);
    json_object_put(group);
}

static void expect_deletions_to_end_memberships(void)
{
    expect_get(GROUPS "?filter=members+eq+%227%22&count=0", 200, "\"totalResults\":1,");
    expect("DELETE", "/directories/acme/users/7", "", 204, "");
    expect_get(GROUPS "?filter=members+eq+%227%22&count=0", 200, "\"totalResults\":0,");
    expect_get(USERS "?filter=groups+pr&count=0", 200, "\"totalResults\":1008,");
    expect("DELETE", GROUPS "/g1", "", 204, "");
    expect_get(USERS "?filter=groups+pr&count=0", 200, "\"totalResults\":0,");
}

Test(scim_http, pages_by_index_and_by_cursor, .timeout = 300)
{
    struct stack stack = start_acme();
    char text[256];
    for (int id = 1; id <= PEOPLE; id++) {
        snprintf(text, sizeof(text),
                 "{\"userName\":\"person %d\",\"externalId\":\"k%d\",\"title\":\"%0100d\"}", id, id,
                 id);
        expect("POST", USERS, text, 201, "");
    }
    expect_streamed_group();
    expect_get(USERS "?startIndex=-4", 200, "\"totalResults\":1010,");
    expect_page(1, 100);
    expect_get(USERS "?startIndex=3&count=99999999999999999999999", 200, "\"startIndex\":3}");
    expect_page(3, 1000);
    expect_get(USERS "?count=-1", 200, "\"totalResults\":1010,");
    expect_page(1, 0);
    expect("POST", USERS "/.search", "{\"startIndex\":1009,\"count\":5}", 200, "");
    expect_page(1009, 2);

    expect_get(USERS "?cursor&count=1000", 200, "\"totalResults\":1010,");
    snprintf(text, sizeof(text), USERS "?count=10&cursor=%s", expect_page(1, 1000));
    expect("DELETE", USERS "/1000", "", 204, "");
    expect_get(text, 200, "\"totalResults\":1009,");
    cr_assert_str_empty(expect_page(1001, 10));
    size_t len = strlen(text);
    snprintf(text + len, sizeof(text) - len, "&filter=title+pr");
    expect_get(text, 400, "invalidCursor");
    expect_get(USERS "?cursor=7", 400, "invalidCursor");
    expect_get(USERS "?cursor=&count=1001", 400, "invalidCount");
    expect_deletions_to_end_memberships();
    stop(&stack);
}
