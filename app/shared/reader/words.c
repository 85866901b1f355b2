#include "app/shared/reader/words.h"

#include "app/shared/reader/columns.h"

#include <ctype.h>
#include <string.h>

#define ACTIVE " current hired onboarding "
#define ON_LEAVE                                                                  \
    " leave onleave leaveofabsence onleaveofabsence parentalleave maternityleave" \
    " paternityleave sickleave medicalleave paidleave unpaidleave "
#define LEAVING                                             \
    " left leaver former resigned retired separated exited" \
    " ausgetreten ausgeschieden "
#define INACTIVE             " exemployee deceased dismissed laidoff "

#define KNOWN_WORD_BYTES_MAX 24u

bool words_has_leave(struct bytes text)
{
    for (size_t begin = 0, end = 0; end <= text.len; end++) {
        if (end < text.len && isalpha(text.at[end]))
            continue;
        struct bytes word = bytes_of(text.at + begin, end - begin);
        if (word.len == strlen("leave") && columns_is_among(word, " leave "))
            return true;
        begin = end + 1;
    }
    return false;
}

enum words_status words_read_status(struct bytes text)
{
    for (size_t len = 1; len <= text.len && len <= KNOWN_WORD_BYTES_MAX; len++) {
        struct bytes words = bytes_of(text.at, len), rest = bytes_from(text, len);
        bool ends_word = rest.len == 0 || ispunct(rest.at[0]) || csv_blank_len(rest) > 0;
        if (!ends_word || ispunct(words.at[len - 1]))
            continue;
        if (columns_is_among(words, WORDS_DISABLED INACTIVE))
            return WORDS_INACTIVE;
        if (columns_is_among(words, LEAVING))
            return words_has_leave(rest) ? WORDS_LEAVING_OR_ON_LEAVE : WORDS_LEAVING;
    }
    if (columns_is_among(text, ON_LEAVE))
        return WORDS_ON_LEAVE;
    return columns_is_among(text, ACTIVE) ? WORDS_ACTIVE : WORDS_UNKNOWN;
}
