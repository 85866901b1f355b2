#include "raft/directory/protocol/report.h"

#include "raft/directory/protocol/user.h"

SCHEMA_FIELD_CODEC(report_entry, REPORT_ENTRY_FIELDS)
SCHEMA_FIELD_CODEC(report_details, REPORT_DETAILS_FIELDS)

#define REASON_WORD(name, word) [name] = (word),
static const char *const words[] = {REPORT_REASON_WORDS(REASON_WORD)};

enum report_reason report_reason_named(struct bytes word)
{
    for (enum report_reason reason = 0; reason < REPORT_REASONS; reason++)
        if (bytes_equal(word, bytes_of_text(words[reason])))
            return reason;
    return REASON_OTHER;
}

const char *report_reason_text(unsigned reason)
{
    return words[reason < REPORT_REASONS ? reason : REASON_OTHER];
}

static bool entries_valid(struct bytes entries, bool is_sorted)
{
    struct reader in = reader_of(entries);
    for (unsigned least = 0; reader_left(&in) > 0;) {
        struct report_entry entry = get_report_entry(&in);
        if (in.bad || entry.reason < least || entry.reason >= REPORT_REASONS || entry.number == 0 ||
            entry.number > USER_ID_MAX)
            return false;
        least = is_sorted ? entry.reason + 1u : 0;
    }
    return true;
}

bool report_people_valid(struct bytes people)
{
    return entries_valid(people, false);
}

bool report_totals_valid(struct bytes totals)
{
    return entries_valid(totals, true);
}
