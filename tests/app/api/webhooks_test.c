/* The URLs that an endpoint may have. tests/e2e/webhooks_test.py has the routes. */
#include "app/api/webhooks.h"

#include <criterion/criterion.h>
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
        cr_assert(webhooks_url_fault(bytes_of_text(good[i])) == NULL, "%s", good[i]);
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
        cr_assert(fault != NULL && strstr(fault, bad[i][1]) != NULL, "%s", bad[i][0]);
    }
    cr_assert(webhooks_url_fault(bytes_of("http://a\0b", 10)) != NULL);
}

Test(webhooks_url, has_at_most_1024_bytes_and_its_host_253)
{
    char url[WEBHOOK_URL_BYTES_MAX + 1] = "http://";
    memset(url + 7, 'a', sizeof(url) - 7);
    cr_assert(webhooks_url_fault(bytes_of(url, 7 + 254)) != NULL);
    url[8] = '/';
    cr_assert(webhooks_url_fault(bytes_of(url, sizeof(url) - 1)) == NULL);
    cr_assert(webhooks_url_fault(bytes_of(url, sizeof(url))) != NULL);
}
