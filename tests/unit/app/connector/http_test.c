#include "app/connector/http.h"

#include <criterion/criterion.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* RFC 3986, §2.3. */
Test(connector_http, escapes_each_byte_that_is_not_unreserved)
{
    for (int value = 0; value < 256; value++) {
        const uint8_t text[] = {(uint8_t)value, 'x'};
        bool unreserved = value != 0 && (isalnum(value) || strchr("-._~", value));
        char room[8], wanted[8];
        snprintf(wanted, sizeof wanted, unreserved ? "%c" : "%%%02X", value);
        struct writer out = writer_of(room, sizeof room);

        http_put_escaped(&out, bytes_of(text, 1));
        cr_assert(bytes_equal(writer_bytes(&out), bytes_of_text(wanted)), "byte %d", value);
    }
}

Test(connector_http, an_empty_text_stays_empty_whatever_follows_it)
{
    char room[8];
    struct writer out = writer_of(room, sizeof room);

    http_put_escaped(&out, bytes_of("next", 0));
    cr_assert(!out.bad && writer_len(&out) == 0);
}
