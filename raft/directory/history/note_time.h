/*
 * Workers' notes arrive out of order, so a time that they set normally only rises. But a time from
 * a clock that was years ahead would then hide all later notes. From FORMAT_CLOCKS on, the next
 * note replaces such a time.
 */
#ifndef ROLLCALL_DIRECTORY_NOTE_TIME_H
#define ROLLCALL_DIRECTORY_NOTE_TIME_H

#include "raft/directory/store/store_private.h"

/* Clocks that differ by no more than this count as correct. */
#define NOTE_TIME_SKEW_MS (UINT64_C(10) * 60 * 1000)

/* Returns true if a stored time is far ahead of both the note and the leader's clock. The note
 * alone proves nothing, because it may be late. */
static inline bool note_time_is_ahead(const struct applying *entry, uint64_t stored_ms,
                                      uint64_t note_ms)
{
    return entry->view->counters.format >= FORMAT_CLOCKS &&
           stored_ms > larger(entry->clock_ms, note_ms) + NOTE_TIME_SKEW_MS;
}

/* Returns the time to store for the last occurrence of what the note reports. */
static inline uint64_t note_time_latest(const struct applying *entry, uint64_t stored_ms,
                                        uint64_t note_ms)
{
    return note_time_is_ahead(entry, stored_ms, note_ms) ? note_ms : larger(stored_ms, note_ms);
}

/* Returns the time `gap_ms` before a note, but never 0, which stands for no time. */
static inline uint64_t note_time_before(uint64_t note_ms, uint64_t gap_ms)
{
    return note_ms > gap_ms ? note_ms - gap_ms : 1;
}

#endif
