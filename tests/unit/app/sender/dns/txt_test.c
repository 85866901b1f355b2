#include "app/sender/dns/txt.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

/* The parts of an answer about the name x.y, in octal escapes. */
#define HEAD(rcode, records) "\0\0\201" rcode "\0\1\0" records "\0\0\0\0\1x\1y\0\0\20\0\1"
#define HOST                 "\300\14"
#define TXT                  "\0\20\0\1\0\0\0\0\0"
#define VALUE                TXT "\4\3abc"
#define CNAME                HOST "\0\5\0\1\0\0\0\0\0\3\1z\0"
#define OUTCOME(message)     outcome(message, sizeof(message) - 1)

/* The copy lets a sanitizer see a read beyond the end. */
static enum domain_dns outcome(const char *message, size_t len)
{
    void *copy = malloc(len);
    cr_assert_not_null(copy);
    enum domain_dns result = txt_outcome(bytes_of(memcpy(copy, message, len), len), "x.y", "abc");
    free(copy);
    return result;
}

Test(txt, counts_only_a_record_of_the_name_itself)
{
    cr_expect_eq(OUTCOME(HEAD("\0", "\1") "\1X\1Y\0" VALUE), DNS_FOUND);
    cr_expect_eq(OUTCOME(HEAD("\0", "\1") "\1z\0" VALUE), DNS_MISSING);
    cr_expect_eq(OUTCOME(HEAD("\3", "\1") HOST VALUE), DNS_MISSING);
    cr_expect_eq(OUTCOME(HEAD("\0", "\2") CNAME HOST VALUE), DNS_ALIAS);
    cr_expect_eq(OUTCOME(HEAD("\0", "\2") HOST VALUE CNAME), DNS_ALIAS);
}

Test(txt, fails_on_a_malformed_answer)
{
    static const char whole[] = HEAD("\0", "\2") HOST VALUE HOST TXT "\1\0";
    cr_expect_eq(OUTCOME(whole), DNS_FOUND);
    for (size_t len = 1; len < sizeof(whole) - 1; len++)
        cr_expect_eq(outcome(whole, len), DNS_FAILED, "%zu bytes", len);
    cr_expect_eq(OUTCOME(HEAD("\0", "\1") "\300\25" VALUE), DNS_FAILED, "a name that loops");
    cr_expect_eq(OUTCOME(HEAD("\0", "\1") HOST TXT "\4\4abc"), DNS_FAILED, "a string too long");
    cr_expect_eq(OUTCOME(HEAD("\11", "\1") HOST VALUE), DNS_FAILED, "an unknown error");
}
