/* The URLs and headers that an endpoint may have. tests/e2e/webhooks/webhooks_test.py has the
 * routes. */
#include "app/worker/api/admin/webhooks.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

Test(webhooks_url, that_can_work_is_taken)
{
    static const char *const good[] = {"https://app.example",
                                       "HTTP://App.Example./",
                                       "http://a_b-c:1?to=a@b",
                                       "https://app.example/a@b:c",
                                       "http://127.0.0.1:65535/%20",
                                       "http://[::1]",
                                       "https://[::ffff:192.0.2.1]:8443/hook"};
    for (size_t i = 0; i < ARRAY_LEN(good); i++)
        cr_assert(webhooks_url_fault(bytes_of_text(good[i])) == nullptr, "%s", good[i]);
}

Test(webhooks_url, that_cannot_work_is_refused_with_the_reason)
{
    static const char *const bad[][2] = {{"", "must be a string"},
                                         {"app.example/hook", "begin with"},
                                         {"file:///hook", "begin with"},
                                         {"https:/a", "begin with"},
                                         {"http://a/b c", "blank"},
                                         {"http://a/\r\nb", "blank"},
                                         {"http://a\\b", "backslash"},
                                         {"http://b\xc3\xbc.example", "punycode"},
                                         {"http://a/#b", "fragment"},
                                         {"http://u:p@a/", "password"},
                                         {"http://", "host"},
                                         {"http:///hook", "host"},
                                         {"http://:80", "host"},
                                         {"http://a..b", "host"},
                                         {"http://.a", "host"},
                                         {"http://%61", "host"},
                                         {"http://[::1", "host"},
                                         {"http://[::1]a", "host"},
                                         {"http://[a]", "host"},
                                         {"http://::1", "host"},
                                         {"http://a:", "port"},
                                         {"http://a:0", "port"},
                                         {"http://a:65536", "port"},
                                         {"http://[::1]:8o/", "port"}};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        const char *fault = webhooks_url_fault(bytes_of_text(bad[i][0]));
        cr_assert(fault != nullptr && strstr(fault, bad[i][1]) != nullptr, "%s", bad[i][0]);
    }
    cr_assert(webhooks_url_fault(bytes_of("http://a\0b", 10)) != nullptr);
}

Test(webhooks_url, has_at_most_1024_bytes_and_its_host_253)
{
    char url[WEBHOOK_URL_BYTES_MAX + 1] = "http://";
    memset(url + 7, 'a', sizeof(url) - 7);
    cr_assert(webhooks_url_fault(bytes_of(url, 7 + 254)) != nullptr);
    url[8] = '/';
    cr_assert(webhooks_url_fault(bytes_of(url, sizeof(url) - 1)) == nullptr);
    cr_assert(webhooks_url_fault(bytes_of(url, sizeof(url))) != nullptr);
}

/* Returns the lines, or the fault. */
static const char *read_headers(const char *json)
{
    static char lines[WEBHOOK_HEADERS_BYTES_MAX + 1];
    static struct body_fault fault;
    struct writer out = writer_of(lines, WEBHOOK_HEADERS_BYTES_MAX);
    if (!webhooks_read_headers(bytes_of_text(json), &out, &fault))
        return fault.what;
    cr_assert(!out.bad && webhook_headers_valid(writer_bytes(&out)));
    lines[writer_len(&out)] = '\0';
    return lines;
}

Test(webhooks_headers, become_lines)
{
    cr_assert_str_eq(read_headers("{\"X-\\u004bey\": \"a: \\\"b\", \"Hosts\":\"c\"}"),
                     "X-Key: a: \"b\nHosts: c\n");
    cr_assert_str_eq(read_headers("{}"), "");
    cr_assert_str_eq(read_headers("null"), "");
}

Test(webhooks_headers, that_cannot_work_are_refused_without_being_quoted)
{
    static const char *const bad[][2] = {
        {"[\"sesame\"]", "an object"},
        {"{\"\":\"sesame\"}", "letters"},
        {"{\"A:sesame\":\"b\"}", "letters"},
        {"{\"A\\n\":\"b\"}", "letters"},
        {"{\"Host \":\"b\"}", "letters"},
        {"{\"HOST\":\"b\"}", "sets this"},
        {"{\"Webhook-Id\":\"b\"}", "sets this"},
        {"{\"Transfer-Encoding\":\"b\"}", "sets this"},
        {"{\"A\":\"b\",\"a\":\"c\"}", "header 2: its name is repeated"},
        {"{\"A\":1}", "a string"},
        {"{\"A\":\"\"}", "not empty"},
        {"{\"A\":\"sesame \"}", "blank"},
        {"{\"A\":\"sesame\\nB: c\"}", "control"},
        {"{\"A\":\"b\\u0000\"}", "control"},
        {"{\"A\":\"\\u007f\"}", "control"},
        {"{\"A\":\"\\u0085\"}", "control"}};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        const char *fault = read_headers(bad[i][0]);
        cr_assert(strstr(fault, bad[i][1]) != nullptr && strstr(fault, "sesame") == nullptr, "%s",
                  bad[i][0]);
    }
}

Test(webhooks_headers, are_at_most_8_with_4096_bytes)
{
    static const char seven[] =
        "{\"a\":\"1\",\"b\":\"1\",\"c\":\"1\",\"d\":\"1\",\"e\":\"1\",\"f\":\"1\",\"g\":\"1\"";
    char json[5000];
    snprintf(json, sizeof(json), "%s,\"h\":\"%04081d\"}", seven, 0);
    cr_assert(strlen(read_headers(json)) == WEBHOOK_HEADERS_BYTES_MAX);
    snprintf(json, sizeof(json), "%s,\"h\":\"%04082d\"}", seven, 0);
    cr_assert(strstr(read_headers(json), "header 8: an endpoint has at most") != nullptr);
    snprintf(json, sizeof(json), "%s,\"h\":\"1\",\"i\":\"1\"}", seven);
    cr_assert(strstr(read_headers(json), "header 9: an endpoint has at most") != nullptr);
}
