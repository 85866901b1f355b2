/*
 * The lists that a file source stores about its users (admin/last_days.h, history/holds.h). They
 * have only ids and times, packed as numbers of 8 bytes.
 */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_LAST_DAYS_H
#define ROLLCALL_DIRECTORY_PROTOCOL_LAST_DAYS_H

#include "raft/base/bytes.h"

#define LAST_DAYS_MAX           2000u
#define LAST_DAYS_ROWS_MAX      2u
#define LAST_DAYS_SECONDS_MAX   UINT64_C(253402387200) /* a day after the end of the year 9999 */
#define LAST_DAYS_ACTOR         "last-day"

#define LAST_DAYS_ID_BYTES      8u
#define LAST_DAYS_ENTRY_BYTES   16u
#define LAST_DAYS_BYTES_MAX     (LAST_DAYS_MAX * LAST_DAYS_ENTRY_BYTES)
#define LAST_DAYS_IDS_BYTES_MAX (LAST_DAYS_MAX * LAST_DAYS_ID_BYTES)

/* The user's access ends at `ends_s`, in seconds since 1970. */
struct last_day {
    uint64_t user, ends_s;
};
void put_last_day(struct writer *out, struct last_day day);
struct last_day get_last_day(struct reader *in);

/* Returns true for a list of struct last_day in ascending order of time. */
bool last_days_valid(struct bytes list);
bool last_days_ids_valid(struct bytes list);
static inline uint64_t last_days_count_ids(struct bytes list)
{
    return list.len / LAST_DAYS_ID_BYTES;
}

/* These take a list whose entries have `entry_bytes` and begin with a user's id. The second writes
 * the entries of all other users, and returns them. */
bool last_days_list_has(struct bytes list, size_t entry_bytes, uint64_t user);
struct bytes last_days_put_without(struct writer *out, struct bytes list, size_t entry_bytes,
                                   uint64_t user);

#endif
