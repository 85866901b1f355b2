/*
 * Tells the administrator what the steps of a plan (summary.h) do not show: which rows give no
 * access, whose access will end, and how many of the people who stay lose groups.
 */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_EFFECTS_H
#define ROLLCALL_APP_CONNECTOR_FILE_EFFECTS_H

#include "app/connector/file/review.h"

#define EFFECTS_LOSSES_BYTES (64u << 10)

/* The answer may be written after the plan has been freed, so this keeps what it needs. */
struct effects {
    struct effects_rows {
        uint32_t count; /* of all such rows, although only the first ones are kept */
        uint32_t at[SUMMARY_LISTED_MAX];
    } without_access, last_days;
    struct bytes losses; /* JSON */
    uint8_t store[EFFECTS_LOSSES_BYTES];
};

/* Examines a plan after its last step. Returns false if there is no memory. */
[[nodiscard]] bool effects_find(struct effects *effects, const struct review *review,
                                const struct source_plan *plan);
/*
 * Writes `group_losses`, `without_access` and its count, and for a preview `last_days` and its
 * count. Those lists end early if `out` runs short of room.
 */
void effects_put(struct writer *out, const struct effects *effects, const struct roster *roster,
                 bool is_preview);

#endif
