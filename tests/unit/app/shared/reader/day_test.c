#include "app/shared/reader/day.h"

#include <criterion/criterion.h>

static void reads_as(const char *text, struct day_form form, const char *wanted)
{
    char found[DAY_TEXT_BYTES];
    int32_t day = day_read_as(bytes_of_text(text), form);
    day_format(day, found);
    cr_expect_str_eq(day == DAY_NONE ? "none" : day == DAY_BAD ? "bad" : found, wanted, "%s", text);
}

static void reads(const char *text, enum day_order order, const char *wanted)
{
    reads_as(text, (struct day_form){.order = order}, wanted);
}

Test(day, has_one_meaning_in_each_usual_form)
{
    static const char *const forms[] = {"2026-04-03",
                                        "2026/4/3",
                                        "2026.04.03",
                                        "20260403",
                                        "2026-04-03T23:59:00Z",
                                        "2026-04-03 08:00",
                                        "2026-04-03-08:00",
                                        "3-Apr-26",
                                        "03-APR-2026",
                                        "3 April 2026",
                                        "3/Apr/2026",
                                        "April 3, 2026",
                                        "Apr. 3 2026",
                                        "46115",
                                        "46115.5",
                                        "46115,5",
                                        " 2026-04-03 "};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        for (enum day_order order = 0; order < DAY_ORDERS; order++)
            reads(forms[i], order, "2026-04-03");
    }
}

Test(day, with_slashes_needs_the_order_unless_both_orders_agree)
{
    reads("3/4/2026", DAY_ORDER_UNKNOWN, "bad");
    reads("3/4/2026", DAY_ORDER_DMY, "2026-04-03");
    reads("3/4/26 12:00 AM", DAY_ORDER_MDY, "2026-03-04");
    reads("03-04-2026", DAY_ORDER_MDY, "2026-03-04");
    reads("25/4/2026", DAY_ORDER_MDY, "bad");
    reads("4/4/2026", DAY_ORDER_UNKNOWN, "2026-04-04");
}

Test(day, of_eight_digits_follows_the_order_unless_it_begins_with_the_year)
{
    reads("03152026", DAY_ORDER_MDY, "2026-03-15");
    reads("15032026", DAY_ORDER_DMY, "2026-03-15");
    reads("03042026", DAY_ORDER_UNKNOWN, "bad");
    reads("03152026", DAY_ORDER_DMY, "bad");
    reads("20122012", DAY_ORDER_DMY, "2012-12-20");
    reads("20121220", DAY_ORDER_DMY, "2012-12-20");
    reads("01011900", DAY_ORDER_UNKNOWN, "none");
}

Test(day, with_dots_begins_with_the_day_unless_months_come_first)
{
    static const char *const forms[] = {"3.4.2026", "03.04.26", "3. 4. 2026"};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        reads(forms[i], DAY_ORDER_UNKNOWN, "2026-04-03");
        reads(forms[i], DAY_ORDER_DMY, "2026-04-03");
        reads(forms[i], DAY_ORDER_MDY, "bad");
        reads_as(forms[i], (struct day_form){DAY_ORDER_MDY, DAY_ORDER_DMY, false}, "2026-04-03");
        reads_as(forms[i], (struct day_form){DAY_ORDER_MDY, DAY_ORDER_MDY, false}, "2026-03-04");
    }
    reads("25.4.2026", DAY_ORDER_MDY, "2026-04-25");
    reads("4.25.2026", DAY_ORDER_MDY, "2026-04-25");
    reads("4.25.2026", DAY_ORDER_DMY, "bad");
    cr_expect(day_order_of_dots(bytes_of_text("25.4.2026")) == DAY_ORDER_DMY);
    cr_expect(day_order_of_dots(bytes_of_text("4.25.2026")) == DAY_ORDER_MDY);
    cr_expect(day_order_of_dots(bytes_of_text("4/25/2026 0:00:00.000")) == DAY_ORDER_UNKNOWN);
}

Test(day, that_may_be_oracles_end_of_time_is_bad_only_as_an_end)
{
    reads_as("31-DEC-12", (struct day_form){.is_end = true}, "bad");
    reads_as("31-DEC-12", (struct day_form){.is_end = false}, "2012-12-31");
    reads_as("31-DEC-2012", (struct day_form){.is_end = true}, "2012-12-31");
}

Test(day, that_stands_for_no_date_is_not_in_the_past)
{
    static const char *const forms[] = {"",
                                        "-",
                                        "0",
                                        "NULL",
                                        "n/a",
                                        "0000-00-00",
                                        "0000-00-00 00:00:00",
                                        "00/00/0000",
                                        "00.01.1900",
                                        "1/0/1900",
                                        "1900-01-01",
                                        "1899-12-30",
                                        "1753-01-01 00:00:00.000",
                                        "0001-01-01T00:00:00",
                                        "12/31/99",
                                        "1/1/00",
                                        "1970-01-01",
                                        "1/1/70",
                                        "25569",
                                        "-0001-11-30",
                                        "NaT",
                                        "NaN",
                                        "1601-01-01",
                                        "00010101"};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        reads(forms[i], DAY_ORDER_MDY, "none");
    reads("9999-12-31", DAY_ORDER_UNKNOWN, "9999-12-31");
    reads("2958465", DAY_ORDER_UNKNOWN, "9999-12-31");
}

Test(day, that_is_cut_or_impossible_is_bad)
{
    static const char *const forms[] = {
        "2026",       "2026-04",    "2026-04-",         "3.4.202",     "3.4.2",    "26-04-03",
        "2026-02-30", "2026-13-01", "2026-04-031",      "2026-04-03x", "1234",     "01234",
        "81,000.00",  "yes",        "Marzipan 3, 2026", "3 4 April",   "########", "15/03/0026",
        "0026-03-15", "15030026",   "20261301",         "20110229"};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        reads(forms[i], DAY_ORDER_DMY, "bad");
}
