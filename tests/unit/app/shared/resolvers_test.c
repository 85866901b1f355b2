#include "app/shared/resolvers.h"

#include <criterion/criterion.h>

Test(resolvers, have_addresses_of_both_families_and_optional_ports)
{
    struct resolvers r;
    cr_assert(resolvers_read(" 127.0.0.2:5353, ::53 [::1]:65535", &r));
    cr_assert_eq(r.count, 3);
    cr_assert(r.at[0].family == AF_INET && r.at[0].address[3] == 2 && r.at[0].port == 5353);
    cr_assert(r.at[1].family == AF_INET6 && r.at[1].address[15] == 0x53 && r.at[1].port == 53);
    cr_assert(r.at[2].family == AF_INET6 && r.at[2].address[15] == 1 && r.at[2].port == 65535);
    cr_assert(resolvers_read("127.0.0.1,[::1]", &r) && r.at[0].port == 53 && r.at[1].port == 53);
    cr_assert(resolvers_read("", &r) && r.count == 0);
    cr_assert(resolvers_read(nullptr, &r) && r.count == 0);
}

Test(resolvers, are_refused_if_malformed_or_too_many)
{
    static const char *const texts[] = {
        "ns.test",     "127.1", "127.0.0.1:", "127.0.0.1:0", "127.0.0.1:65536", "127.0.0.1:53x",
        "127.0.0.0/8", ":53",   "[::1",       "[::1]53",     "[127.0.0.1]",     "::1 ::2 ::3 ::4"};
    struct resolvers r;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        cr_expect_not(resolvers_read(texts[i], &r), "%s", texts[i]);
}
