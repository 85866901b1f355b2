/*
 * A spreadsheet may reformat a key (externalId) that looks like a number. A row is therefore
 * refused if its key looks like 1.16E+20, 263801284.0, 263,801,284 or #N/A. Spreadsheets keep only
 * 15 significant digits, so a key of 20 or more digits with only zeros after the 15th is refused
 * too. The key of a SCIM resource is not checked.
 */
#include "app/shared/reader/damage.h"

#include <regex.h>
#include <string.h>

static const struct {
    const char *pattern, *phrase;
} damages[] = {
    /* A decimal mark or a plus is required, because 12345e67 may be a valid hexadecimal key. */
    {"^[0-9]+([.,][0-9]+[Ee][-+]?|[Ee][+])[0-9]+$", "has an exponent"},
    {"^([1-9][0-9]{0,2}(,[0-9]{2,3})*,[0-9]{3}|"
     "[1-9][0-9]{0,2}(([. ']|\u00a0|\u202f|\u2019)[0-9]{3}){2,})([.,]0+)?$",
     "has separators of thousands"},
    {"^[0-9]+[.,]0+$", "has decimal places"},
    /* Five trailing zeros are required, because with fewer, too many valid keys would match. */
    {"^[1-9][0-9]{14}0{5,}$", "is rounded to 15 digits"},
    {"^'[0-9]+'$", "stands between apostrophes"},
    {"^#(#+|N/A|NV|[A-Z/0]+[!?])$", "is an error value"},
};

const char *damage_of_key(struct bytes key)
{
    static regex_t compiled[ARRAY_LEN(damages)];
    static size_t ready;
    char text[64];
    if (key.len == 0 || key.len >= sizeof(text))
        return nullptr;
    memcpy(text, key.at, key.len);
    text[key.len] = '\0';
    /* Most keys begin with a letter or are short numbers, and the patterns are slow. */
    if (key.at[0] > '9' || (key.len < 20 && strspn(text, "0123456789") == key.len))
        return nullptr;
    for (; ready < ARRAY_LEN(damages); ready++) {
        int result = regcomp(&compiled[ready], damages[ready].pattern, REG_EXTENDED | REG_NOSUB);
        assert(result == 0);
    }
    for (size_t i = 0; i < ARRAY_LEN(damages); i++)
        if (regexec(&compiled[i], text, 0, nullptr, 0) == 0)
            return damages[i].phrase;
    return nullptr;
}
