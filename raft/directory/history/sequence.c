#include "raft/directory/history/sequence.h"

#include "raft/directory/store/store_private.h"

/* Clock times are clamped to the year 2100, so that sequence numbers stay below 2^53. */
#define CLOCK_MS_MAX UINT64_C(4102444800000)
/* sequence_lift normally takes the new sequence number from the clock. If that would not raise the
 * number, it adds this amount instead, to get past the events that another copy of the directory
 * may have added. */
#define BLIND_SKIP UINT64_C(1000000)

uint64_t sequence_of_clock(uint64_t clock_ms)
{
    return (UINT64_C(1) << 52) + 1000 * (clock_ms < CLOCK_MS_MAX ? clock_ms : CLOCK_MS_MAX);
}

uint64_t sequence_lift(uint64_t known, uint64_t clock_ms)
{
    uint64_t now = sequence_of_clock(clock_ms);
    return now > known ? now : known + BLIND_SKIP;
}

uint64_t sequence_reached(const struct state_view *view, uint64_t last_event)
{
    return larger(last_event, larger(view->counters.id_base, view->counters.event_base));
}
