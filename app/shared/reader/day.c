#include "app/shared/reader/day.h"

#include "app/shared/reader/columns.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#define TEXT_BYTES_MAX 48u
/* Spreadsheets write this number for 1970-01-01. */
#define SPREADSHEET_1970 25569

/* One of the three parts of a date. */
struct date_part {
    int number;
    size_t digits; /* 0 for the name of a month */
    uint8_t mark;  /* the character after the part, or 0 */
};

static size_t count_while(struct bytes text, int (*is_wanted)(int))
{
    size_t len = 0;
    while (len < text.len && is_wanted(text.at[len]))
        len++;
    return len;
}

static int number_of(const uint8_t *digits, size_t len)
{
    int number = 0;
    for (size_t i = 0; i < len; i++)
        number = 10 * number + (digits[i] - '0');
    return number;
}

/* Returns the number of an English month whose name begins with `word`, or 0. */
static int month_of(struct bytes word)
{
    static const char *const names[] = {"january",   "february", "march",    "april",
                                        "may",       "june",     "july",     "august",
                                        "september", "october",  "november", "december"};
    for (size_t i = 0; i < ARRAY_LEN(names) && word.len >= 3; i++) {
        if (strncasecmp(names[i], (const char *)word.at, word.len) == 0)
            return (int)i + 1;
    }
    return 0;
}

static int is_punctuation(int character)
{
    return character != '\0' && strchr("-/., ", character) != nullptr;
}

/* Takes a part and the punctuation after it from `*text`. Returns false if there is no part. */
static bool take_part(struct bytes *text, struct date_part *ret_part)
{
    size_t digits = count_while(*text, isdigit);
    size_t len = digits > 0 ? digits : count_while(*text, isalpha);
    if (len == 0 || digits > 4)
        return false;
    int number = digits > 0 ? number_of(text->at, digits) : month_of(bytes_of(text->at, len));
    *ret_part = (struct date_part){number, digits, len < text->len ? text->at[len] : 0};
    *text = bytes_from(*text, len);
    *text = bytes_from(*text, count_while(*text, is_punctuation));
    return digits > 0 || number > 0;
}

static int32_t day_of(int year, int month, int day)
{
    if (year >= 2 && year <= 99) /* 0026 is a typing error. */
        return DAY_BAD;
    /* Programs write 0001-01-01, 1753-01-01, 1899-12-30, 1900-01-01 or 1970-01-01 for no date. */
    if (year <= 1900 || (year == 1970 && month == 1 && day == 1))
        return DAY_NONE;
    struct tm time = {.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    time_t seconds = timegm(&time);
    return time.tm_mon == month - 1 && time.tm_mday == day ? (int32_t)(seconds / DAY_S) : DAY_BAD;
}

static int32_t day_of_parts(struct date_part year, struct date_part month, struct date_part day)
{
    if (day.digits == 0 || day.digits > 2 || month.digits > 2)
        return DAY_BAD;
    if (year.digits != 2)
        return year.digits == 4 ? day_of(year.number, month.number, day.number) : DAY_BAD;
    /* HR systems write 9999-12-31 or 1900-01-01 for no end. A spreadsheet may shorten the year. */
    if ((year.number == 99 && month.number == 12 && day.number == 31) ||
        (year.number == 0 && month.number == 1 && day.number == 1))
        return DAY_NONE;
    /* As in POSIX, the years 69 to 99 belong to the last century. */
    return day_of(year.number + (year.number < 69 ? 2000 : 1900), month.number, day.number);
}

static int32_t choose(int32_t dmy, int32_t mdy, enum day_order order)
{
    if (order == DAY_ORDER_UNKNOWN)
        return dmy == mdy ? dmy : DAY_BAD;
    return order == DAY_ORDER_DMY ? dmy : mdy;
}

static int32_t choose_with_dots(int32_t dmy, int32_t mdy, struct day_form form)
{
    if (form.order != DAY_ORDER_MDY)
        return dmy;
    if (form.dots == DAY_ORDER_UNKNOWN && (dmy == DAY_BAD || mdy == DAY_BAD))
        return dmy == DAY_BAD ? mdy : dmy;
    return choose(dmy, mdy, form.dots);
}

static int32_t read_with_name(struct date_part year, struct date_part month, struct date_part day,
                              bool is_end)
{
    bool may_be_open =
        is_end && year.digits == 2 && year.number == 12 && month.number == 12 && day.number == 31;
    return may_be_open ? DAY_BAD : day_of_parts(year, month, day);
}

static int32_t read_parts(struct bytes text, struct day_form form)
{
    struct date_part first, second, third;
    if (!take_part(&text, &first) || !take_part(&text, &second) || !take_part(&text, &third) ||
        (third.mark != 0 && strchr(" ,TZ+-", third.mark) == nullptr))
        return DAY_BAD;
    if (first.digits == 4)
        return day_of_parts(first, second, third);
    if (first.digits == 0)
        return day_of_parts(third, first, second);
    if (second.digits == 0)
        return read_with_name(third, second, first, form.is_end);
    int32_t dmy = day_of_parts(third, second, first), mdy = day_of_parts(third, first, second);
    if (first.mark == '.')
        return choose_with_dots(dmy, mdy, form);
    if (first.mark != '/' && third.digits != 4) /* 26-04-03 may begin with the year. */
        return DAY_BAD;
    return choose(dmy, mdy, form.order);
}

static int32_t read_eight_digits(const uint8_t *digits, enum day_order order)
{
    int month = number_of(digits + 4, 2), year = number_of(digits + 4, 4);
    if (month >= 1 && month <= 12)
        return day_of(number_of(digits, 4), month, number_of(digits + 6, 2));
    /* 20261301 has a wrong month, and must not pass for a placeholder of the year 1301. */
    if (year != 1 && year < 1753)
        return DAY_BAD;
    int first = number_of(digits, 2), second = number_of(digits + 2, 2);
    return choose(day_of(year, second, first), day_of(year, first, second), order);
}

static int32_t day_of_serial(int serial)
{
    return serial == SPREADSHEET_1970 ? DAY_NONE : serial - SPREADSHEET_1970;
}

static int is_zero_or_mark(int character)
{
    return character == '0' || character == ':' || is_punctuation(character);
}

int32_t day_read_as(struct bytes text, struct day_form form)
{
    text = csv_trim(text);
    if (text.len > TEXT_BYTES_MAX)
        return DAY_BAD;
    /* PHP turns 0000-00-00 into -0001-11-30. */
    if (count_while(text, is_zero_or_mark) == text.len || bytes_begin(text, "0000-00-00") ||
        bytes_begin(text, "-0001-"))
        return DAY_NONE;
    size_t digits = count_while(text, isdigit);
    if (digits == 0 && columns_is_among(text, " null \\n n/a none nat nan "))
        return DAY_NONE;
    if (digits == 8 && (text.len == 8 || text.at[8] == 'T' || text.at[8] == ' '))
        return read_eight_digits(text.at, form.order);
    /* A spreadsheet's number has five digits until the year 2173. 2958465 is its 9999-12-31. */
    if ((digits == 5 || (digits == 7 && bytes_begin(text, "2958465"))) &&
        (text.len == digits || text.at[digits] == '.' || text.at[digits] == ','))
        return text.at[0] != '0' ? day_of_serial(number_of(text.at, digits)) : DAY_BAD;
    return read_parts(text, form);
}

int32_t day_read(struct bytes text, enum day_order order)
{
    return day_read_as(text, (struct day_form){.order = order});
}

enum day_order day_order_of_dots(struct bytes text)
{
    if (text.len == 0 || memchr(text.at, '.', text.len) == nullptr)
        return DAY_ORDER_UNKNOWN;
    int32_t dmy = day_read_as(text, (struct day_form){DAY_ORDER_MDY, DAY_ORDER_DMY, false});
    int32_t mdy = day_read_as(text, (struct day_form){DAY_ORDER_MDY, DAY_ORDER_MDY, false});
    if ((dmy == DAY_BAD) == (mdy == DAY_BAD))
        return DAY_ORDER_UNKNOWN;
    return mdy == DAY_BAD ? DAY_ORDER_DMY : DAY_ORDER_MDY;
}

void day_format(int32_t day, char ret_text[static DAY_TEXT_BYTES])
{
    time_t time = (time_t)day * DAY_S;
    strftime(ret_text, DAY_TEXT_BYTES, "%F", gmtime_r(&time, &(struct tm){0}));
}
