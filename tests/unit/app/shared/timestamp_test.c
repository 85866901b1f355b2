#include "app/shared/timestamp.h"

#include <criterion/criterion.h>

Test(timestamp, is_read_with_any_offset_and_fraction_and_written_in_utc)
{
    static const char *const rows[][2] = {
        {"1970-01-01T00:00:00Z", "\"1970-01-01T00:00:00Z\""},
        {"2040-02-29t23:30:00.29z", "\"2040-02-29T23:30:00.290Z\""},
        {"2040-01-01T01:00:00.123456789+05:30", "\"2039-12-31T19:30:00.123Z\""},
        {"2039-12-31T23:00:00.007-01:00", "\"2040-01-01T00:00:00.007Z\""},
        {"2016-12-31T23:59:60Z", "\"2017-01-01T00:00:00Z\""},
        {"9999-12-31T23:59:59.999-00:00", "\"9999-12-31T23:59:59.999Z\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char text[64] = "";
        struct writer out = writer_of(text, sizeof(text));
        uint64_t ms = 0;
        cr_expect(timestamp_read(bytes_of_text(rows[i][0]), &ms), "%s", rows[i][0]);
        timestamp_add(&out, nullptr, ms);
        cr_expect_str_eq(text, rows[i][1]);
    }
}

Test(timestamp, of_another_form_or_out_of_range_is_refused)
{
    static const char *const texts[] = {
        "",
        "2040-01-01",
        "2040-01-01T00:00:00",
        "2040-01-01 00:00:00Z",
        "2040-1-1T0:0:0Z",
        "2040-01-01T00:00Z",
        "2040-01-01T00:00:00.Z",
        "2040-01-01T00:00:00+01",
        "2040-01-01T00:00:00+0100",
        "2040-01-01T00:00:00+24:00",
        "2040-01-01T00:00:00Z ",
        "2040-01-01T24:00:00Z",
        "2040-01-01T00:00:61Z",
        "2040-13-01T00:00:00Z",
        "2041-02-29T00:00:00Z",
        "2040-04-31T00:00:00Z",
        "1969-12-31T23:59:59Z",
        "9999-12-31T23:59:59-01:00",
    };
    uint64_t ms;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        cr_expect(!timestamp_read(bytes_of_text(texts[i]), &ms), "%s", texts[i]);
    cr_expect(!timestamp_read(bytes_of("2040-01-01T00:00:00Z\0x", 22), &ms));
}
