#include "app/shared/timestamp.h"

#include "raft/base/json.h"

#include <ctype.h>
#include <regex.h>
#include <string.h>
#include <time.h>

#define YEAR_10000_S INT64_C(253402300800)

/* Checks the syntax of RFC 3339 §5.6. strptime alone would also accept spaces, numbers with too few
 * digits, and other forms of the UTC offset. */
static bool is_well_formed(const char *text)
{
    static const char pattern[] = "^[0-9]{4}(-[0-9]{2}){2}T([0-9]{2}:){2}([0-5][0-9]|60)"
                                  "(\\.[0-9]+)?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$";
    regex_t regex;
    if (regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB) != 0)
        return false;
    bool matches = regexec(&regex, text, 0, nullptr, 0) == 0;
    regfree(&regex);
    return matches;
}

bool timestamp_read(struct bytes text, uint64_t *ret_ms)
{
    char upper[64] = "";
    struct tm tm = {0};
    for (size_t i = 0; i < text.len && i + 1 < sizeof(upper); i++)
        upper[i] = (char)toupper(text.at[i]);
    if (strlen(upper) != text.len || !is_well_formed(upper))
        return false;
    const char *at = strptime(upper, "%Y-%m-%dT%H:%M:%S", &tm);
    if (at == nullptr)
        return false;
    uint64_t fraction_ms = 0;
    at += *at == '.';
    for (uint64_t unit = 100; isdigit((unsigned char)*at); unit /= 10)
        fraction_ms += unit * (uint64_t)(*at++ - '0');
    if (strptime(at, "%z", &tm) == nullptr)
        return false;
    /* timegm normalizes an invalid date such as February 30, which is detected by the changed day.
     * The seconds are added separately, because a leap second could change the day too. */
    int day = tm.tm_mday;
    int64_t seconds = tm.tm_sec - tm.tm_gmtoff;
    tm.tm_sec = 0;
    seconds += timegm(&tm);
    if (tm.tm_mday != day || seconds < 0 || seconds >= YEAR_10000_S)
        return false;
    *ret_ms = (uint64_t)seconds * 1000 + fraction_ms;
    return true;
}

bool timestamp_is_cut(struct bytes text)
{
    const size_t fraction = strlen("2026-01-31T12:00:00.");
    for (size_t i = fraction; i < text.len && isdigit(text.at[i]); i++)
        if (i >= fraction + 3 && text.at[i] != '0')
            return true;
    return false;
}

static void put_two_digits(struct writer *out, uint8_t before, int number)
{
    uint8_t text[] = {before, (uint8_t)('0' + number / 10), (uint8_t)('0' + number % 10)};
    put_raw(out, bytes_of(text, sizeof(text)));
}

void timestamp_add(struct writer *out, const char *name, uint64_t ms)
{
    struct tm tm = {0};
    (void)gmtime_r(&(time_t){(time_t)(ms / 1000)}, &tm);
    json_begin(out, name, '"');
    put_decimal(out, (uint64_t)tm.tm_year + 1900);
    put_two_digits(out, '-', tm.tm_mon + 1);
    put_two_digits(out, '-', tm.tm_mday);
    put_two_digits(out, 'T', tm.tm_hour);
    put_two_digits(out, ':', tm.tm_min);
    put_two_digits(out, ':', tm.tm_sec);
    if (ms % 1000 != 0) {
        put_two_digits(out, '.', (int)(ms % 1000 / 10));
        put_decimal(out, ms % 10);
    }
    put_text(out, "Z\"");
}
