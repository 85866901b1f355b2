#include "app/shared/sender_options.h"

#include <criterion/criterion.h>

Test(sender_options, take_each_form_of_a_proxy_that_libcurl_takes)
{
    static const char *const good[] = {"proxy",
                                       "proxy:3128",
                                       "a:b@proxy:3128",
                                       "HTTP://my_proxy./",
                                       "http:/proxy",
                                       "http://proxy:",
                                       "https://a%40b:c%23:!$%@proxy:65535/path?a#b",
                                       "http://dom\\a:@[fe80::1%25eth0]:1",
                                       "[::1]",
                                       "socks://proxy",
                                       "socks4://proxy",
                                       "socks4a://proxy",
                                       "socks5://proxy",
                                       "socks5h://localhost/run/a@b.sock",
                                       "http://büro"};
    for (size_t i = 0; i < ARRAY_LEN(good); i++)
        cr_expect(sender_options_proxy_fault(good[i]) == nullptr, "%s", good[i]);
}

Test(sender_options, refuse_a_proxy_whose_url_would_be_misread)
{
    static const char *const bad[] = {"http://a:b#c@proxy",  "http://a:12#c@proxy",
                                      "http://a:12/c@proxy", "http://a:?c@proxy",
                                      "a:/c@proxy",          "http://a:b@c@proxy",
                                      "http://a:b c@proxy",  "http://a:b@proxy\r",
                                      "htp://a:b@proxy",     "http://a:b@",
                                      "http://a:b",          "http://:1",
                                      "proxy:65536",         "proxy:1x",
                                      "http://[::1",         "http://[::1]x",
                                      "http://::1",          "http://$HOST:1",
                                      "http:////proxy"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        cr_expect(sender_options_proxy_fault(bad[i]) != nullptr, "%s", bad[i]);
}
