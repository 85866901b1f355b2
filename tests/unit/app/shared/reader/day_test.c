#include "app/shared/reader/day.h"

#include <criterion/criterion.h>

static void reads(const char *text, enum day_order order, const char *wanted)
{
    char found[DAY_TEXT_BYTES];
    int32_t day = day_read(bytes_of_text(text), order);
    day_format(day, found);
    cr_expect_str_eq(day == DAY_NONE ? "none" : day == DAY_BAD ? "bad" : found, wanted, "%s", text);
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
                                        "3.4.2026",
                                        "03.04.26",
                                        "3. 4. 2026",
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
                                        "1/1/00"};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        reads(forms[i], DAY_ORDER_MDY, "none");
    reads("9999-12-31", DAY_ORDER_UNKNOWN, "9999-12-31");
    reads("2958465", DAY_ORDER_UNKNOWN, "9999-12-31");
}

Test(day, that_is_cut_or_impossible_is_bad)
{
    static const char *const forms[] = {
        "2026",       "2026-04",    "2026-04-",         "3.4.202",     "3.4.2",   "26-04-03",
        "2026-02-30", "2026-13-01", "2026-04-031",      "2026-04-03x", "1234",    "01234",
        "81,000.00",  "yes",        "Marzipan 3, 2026", "3 4 April",   "########"};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        reads(forms[i], DAY_ORDER_DMY, "bad");
}
