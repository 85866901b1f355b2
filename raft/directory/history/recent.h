/*
 * A worker reports a refused request or a sign-in up to a second late, and a later action (an
 * "act") may have made the report obsolete by then. Some acts leave no other trace, for example a
 * write that changes nothing. So TABLE_RECENT remembers them for some minutes.
 */
#ifndef ROLLCALL_DIRECTORY_RECENT_H
#define ROLLCALL_DIRECTORY_RECENT_H

#include "raft/directory/store/store_private.h"

/* An act is identified by the reference of the user or group that was written, or by one of these
 * constants. The numbers are stored. */
#define RECENT_RELEASE   UINT64_MAX       /* ADMIN_RELEASE cleared all externalIds. */
#define RECENT_DISMISSAL (UINT64_MAX - 1) /* The warning `refused` was dismissed. */
/* This bit is added to a user's reference if the write decided the user's access, for example by
 * setting `active` (unsettled.h). */
#define RECENT_DECISION (UINT64_C(1) << 62)
/* This bit is added to a directory's `writer` when a newer token replaces it (admin/cut_off.h). */
#define RECENT_WRITER (UINT64_C(1) << 61)

void recent_add(const struct applying *entry, uint64_t directory, uint64_t act);
/* Returns true if the act last happened after entry `index`, and not before this time. */
bool recent_has(const struct state_view *view, uint64_t directory, uint64_t act, uint64_t index,
                uint64_t time_ms);
/* Does the same for the acts from `first` to `last`. It examines only the lowest few. */
bool recent_has_any(const struct state_view *view, uint64_t directory, uint64_t first,
                    uint64_t last, uint64_t index, uint64_t time_ms);

#endif
