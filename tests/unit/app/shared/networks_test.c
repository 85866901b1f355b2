/* The guard on addresses, as a pure function: nothing here opens a socket. */
#include "app/shared/networks.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static bool allows_six(const struct networks *own, const char *text)
{
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    cr_assert(inet_pton(AF_INET6, text, &six.sin6_addr) == 1, "%s", text);
    return networks_allow(own, (const struct sockaddr *)&six);
}

/* Each address of the list gets this verdict, one of IPv4 also in its mapped form. */
static void expect(const char *own_text, bool verdict, const char *addresses)
{
    struct networks own;
    char text[INET6_ADDRSTRLEN], mapped[64];
    cr_assert(networks_read(own_text, &own));
    for (int len; sscanf(addresses, "%45s%n", text, &len) == 1; addresses += len) {
        struct sockaddr_in four = {.sin_family = AF_INET};
        bool is_four = inet_pton(AF_INET, text, &four.sin_addr) == 1;
        snprintf(mapped, sizeof(mapped), "%s%s", is_four ? "::ffff:" : "", text);
        cr_assert(allows_six(&own, mapped) == verdict, "%s", mapped);
        cr_assert(!is_four || networks_allow(&own, (const struct sockaddr *)&four) == verdict, "%s",
                  text);
    }
}

Test(networks, the_first_and_last_address_of_each_special_range_are_refused)
{
    expect("", false,
           "0.0.0.0 0.255.255.255 10.0.0.0 10.255.255.255 100.64.0.0 100.127.255.255 127.0.0.0 "
           "127.255.255.255 168.63.129.16 169.254.0.0 169.254.255.255 172.16.0.0 172.31.255.255 "
           "192.0.0.0 192.0.0.255 192.0.2.0 192.0.2.255 192.88.99.0 192.88.99.255 192.168.0.0 "
           "192.168.255.255 198.18.0.0 198.19.255.255 198.51.100.0 198.51.100.255 203.0.113.0 "
           "203.0.113.255 224.0.0.0 255.255.255.255 "
           ":: ::1 1fff:ffff:: 2001:: 2001:1ff:ffff:: 2001:db8:: 2001:db8:ffff:: 3fff:: "
           "3fff:fff:ffff:: 4000:: fc00:: fdff:ffff:: fe80::1 fec0::1 ff02::1");
}

Test(networks, the_addresses_beside_those_ranges_are_public)
{
    expect("", true,
           "1.0.0.0 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 126.255.255.255 128.0.0.0 "
           "168.63.129.15 168.63.129.17 169.253.255.255 169.255.0.0 172.15.255.255 172.32.0.0 "
           "191.255.255.255 192.0.1.0 192.0.1.255 192.0.3.0 192.88.98.255 192.88.100.0 "
           "192.167.255.255 192.169.0.0 198.17.255.255 198.20.0.0 198.51.99.255 198.51.101.0 "
           "203.0.112.255 203.0.114.0 223.255.255.255 "
           "2000:: 2001:200:: 2001:db7:ffff:: 2001:db9:: 2003:: 3ffe:ffff:: 3fff:1000::");
}

Test(networks, forms_of_ipv6_that_carry_an_address_of_ipv4_are_refused)
{
    expect("", false,
           "::10.0.0.1 ::ffff:0:10.0.0.1 64:ff9b::10.0.0.1 64:ff9b:1::10.0.0.1 2002:a00:1:: "
           "2001:0:a00:1::");
}

Test(networks, an_address_of_nat64_counts_as_the_address_in_it)
{
    expect("", true, "64:ff9b::11.0.0.1");
    expect("", false, "64:ff9b::1:11.0.0.1 64:ff9b:1::11.0.0.1");
    expect("64:ff9b::/96", true, "64:ff9b::11.0.0.1");
    expect("64:ff9b::/96 ::/0", false, "64:ff9b::10.0.0.1 64:ff9b::127.0.0.1");
    expect("10.0.0.1 64:ff9b::10.1.0.0/112", true, "64:ff9b::10.0.0.1 64:ff9b::10.1.2.3");
    expect("10.0.0.1 64:ff9b::10.1.0.0/112", false, "64:ff9b::10.0.0.2 10.1.2.3");
}

Test(networks, the_operator_opens_exactly_what_is_listed)
{
    const char *own = " 127.0.0.1,10.1.2.3/23, fd00:1::/33 ::ffff:192.168.0.0/120,";
    expect(own, true, "127.0.0.1 10.1.2.0 10.1.3.255 fd00:1:7fff:: 192.168.0.255 11.0.0.0");
    expect(own, false, "127.0.0.2 ::1 10.1.1.255 10.1.4.0 fd00:1:8000:: 192.168.1.0");
    expect("::/0", true, "::1");
    expect("::/0", false, "127.0.0.1");
    expect("0.0.0.0/0", true, "127.0.0.1");
    expect("0.0.0.0/0", false, "::1");
    cr_assert(!networks_allow(&(struct networks){0}, &(struct sockaddr){.sa_family = AF_UNIX}));
}

Test(networks, a_list_with_anything_else_is_refused)
{
    static const char *const bad[] = {"localhost",   "10.0.0",       "10.0.0.0/",    "10.0.0.0/33",
                                      "10.0.0.0/-1", "::/129",       "/8",           "[::1]",
                                      "::1/8/8",     "::1;10.0.0.1", "::/4294967297"};
    struct networks own;
    char many[4 * (NETWORKS_MAX + 1) + 1] = "";
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        cr_assert(!networks_read(bad[i], &own), "%s", bad[i]);
    for (size_t i = 0; i <= NETWORKS_MAX; i++) {
        memcpy(many + 4 * i, "::1,", 5);
        cr_assert(networks_read(many, &own) == (i < NETWORKS_MAX));
    }
}
