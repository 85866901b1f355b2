/*
 * The people for whom an application's report says that it has not done what the directory asks,
 * and why. A report stores only their ids, so erasing a user need not change it.
 */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_REPORT_H
#define ROLLCALL_DIRECTORY_PROTOCOL_REPORT_H

#include "raft/base/schema.h"

/* clang-format off */
/* The numbers are stored, so a new reason goes at the end, and needs a new format. */
#define REPORT_REASON_WORDS(R) \
    R(REASON_OTHER,        "other") \
    R(REASON_STILL_MEMBER, "still_member") \
    R(REASON_PENDING,      "pending") \
    R(REASON_EMAIL,        "email") \
    R(REASON_STAFF,        "staff") \
    R(REASON_CONFLICT,     "conflict") \
    R(REASON_SEAT,         "seat") \
    R(REASON_RESTORED,     "restored") \
    R(REASON_REMOVED,      "removed") \
    R(REASON_FORMER,       "former") \
    R(REASON_OWNER,        "owner") \
    R(REASON_UNVERIFIED,   "unverified") \
    R(REASON_DOMAIN,       "domain")
#define REPORT_REASON_VALUE(name, word) name,
/* clang-format on */
enum report_reason { REPORT_REASON_WORDS(REPORT_REASON_VALUE) REPORT_REASONS };

/* A client may be newer than the server, so an unknown word or number means REASON_OTHER. */
enum report_reason report_reason_named(struct bytes word);
const char *report_reason_text(unsigned reason);

/* A report's `people` and `totals` are sequences of these entries. `number` is a user's id in the
 * first, and a count in the second. It is never 0. */
#define REPORT_ENTRY_FIELDS(F) F(u8, reason) F(u64, number)
SCHEMA_STRUCT(report_entry, REPORT_ENTRY_FIELDS)
#define REPORT_ENTRY_BYTES      9u
#define REPORT_PEOPLE_MAX       100u
#define REPORT_PEOPLE_BYTES_MAX (REPORT_PEOPLE_MAX * REPORT_ENTRY_BYTES)
#define REPORT_TOTALS_BYTES_MAX (REPORT_REASONS * REPORT_ENTRY_BYTES)

void put_report_entry(struct writer *out, struct report_entry entry);
struct report_entry get_report_entry(struct reader *in);
void print_report_entry(struct writer *out, const char *name, struct report_entry entry);

bool report_people_valid(struct bytes people);
/* Totals are sorted by reason, and have each reason at most once. */
bool report_totals_valid(struct bytes totals);

/* In a node's answer, this follows the report. A name follows it for each of its `people`, which is
 * empty if the directory has no such user. */
#define REPORT_DETAILS_FIELDS(F) F(bytes, totals) F(u8, shows_people) F(bytes, people)
SCHEMA_STRUCT(report_details, REPORT_DETAILS_FIELDS)

void put_report_details(struct writer *out, struct report_details details);
struct report_details get_report_details(struct reader *in);
void print_report_details(struct writer *out, const char *name, struct report_details details);

#endif
