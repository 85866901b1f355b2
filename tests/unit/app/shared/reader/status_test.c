/* The status that import reads from last days, and from the words of HR systems. */
#include "app/shared/reader/day.h"
#include "app/shared/reader/status.h"

#include <criterion/criterion.h>
#include <time.h>

static void reads(struct column column, const char *text, enum import_status wanted)
{
    cr_expect(status_read_for_import(&column, bytes_of_text(text)) == wanted, "`%s` in `%s`", text,
              column.name);
}

static void reads_end(const char *text, enum import_status wanted)
{
    reads((struct column){.name = "end_date", .field = COLUMN_BLOCKED}, text, wanted);
    reads((struct column){.name = "Termination Date", .field = COLUMN_BLOCKED}, text, wanted);
    reads((struct column){.name = "Planned leaving", .field = COLUMN_BLOCKED}, text, wanted);
}

Test(status, of_an_end_that_is_to_come_or_absent_disables_nobody)
{
    static const char *const forms[] = {"2061-12-31", "31-Dec-61",   "12/31/61", "31.12.61",
                                        "1/2/2061",   "20611231",    "12312061", "59170",
                                        "2903299200", "never",       "infinity", "1970-01-01",
                                        "1900-01-01", "-0001-11-30", "NaT"};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        reads_end(forms[i], STATUS_SILENT);
}

Test(status, of_a_past_end_disables)
{
    static const char *const forms[] = {"2021-12-31", "31-Dec-21",  "1/2/21",
                                        "20211231",   "1640908800", "yes"};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        reads_end(forms[i], STATUS_DISABLED);
}

Test(status, of_an_unreadable_end_is_unknown)
{
    reads_end("31-DEC-12", STATUS_UNKNOWN);
    reads_end("31. Dezember 2061", STATUS_UNKNOWN);
}

/* On most days of the year, one of these dates is past in only one order. */
Test(status, of_an_end_that_is_past_in_only_one_order_is_unknown)
{
    time_t now = time(nullptr);
    struct tm today;
    gmtime_r(&now, &today);
    char text[32];
    snprintf(text, sizeof text, "1/12/%d", today.tm_year + 1900);
    int32_t day = (int32_t)(now / DAY_S);
    int32_t january = day_read(bytes_of_text(text), DAY_ORDER_MDY);
    int32_t december = day_read(bytes_of_text(text), DAY_ORDER_DMY);
    reads_end(text, day <= january    ? STATUS_SILENT
                    : day <= december ? STATUS_UNKNOWN
                                      : STATUS_DISABLED);
}

Test(status, has_the_words_of_hr_systems_that_need_no_last_day)
{
    struct column status = columns_describe(&columns_usual, bytes_of_text("Status"));
    reads(status, "On leave", STATUS_ENABLED);
    reads(status, "Terminated - Voluntary", STATUS_DISABLED);
    reads(status, "Resigned", STATUS_UNKNOWN);
    reads(columns_describe(&columns_usual, bytes_of_text("enabledUser")), "false", STATUS_DISABLED);
}
