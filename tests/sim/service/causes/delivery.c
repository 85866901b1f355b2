/*
 * The rules of `delivery`. A lane is stuck if its sender has saved a failure of its next webhook,
 * unless the receiver was away, or a smaller request follows at once.
 *
 *  1. A lane is stuck only if the simulated receiver has refused or ignored its directory.
 *  2. The warning begins 15 minutes after the entry that gave the directory a stuck lane of a
 *     running endpoint, and ends with the entry that leaves it none.
 */
#include "tests/sim/service/causes/models.h"
#include "tests/sim/service/deliveries.h"

#include <inttypes.h>

#define WAIT_MS (15 * MINUTE_MS)

static bool is_stuck(const struct webhook_row *endpoint, const struct position_row *lane)
{
    bool is_page = lane->type != 0, is_batch = lane->through > lane->failed;
    bool is_owed =
        lane->failed > lane->sequence && endpoint->succeeded == 0 && (!is_page || endpoint->sync);
    if (!is_owed)
        return false;
    if (lane->kind == WEBHOOK_UNTYPED || lane->kind == WEBHOOK_BLAMELESS)
        return lane->status != 0;
    bool backs_off = lane->attempts > 0 || lane->retry_after_until_ms != 0;
    return backs_off || !(is_page || is_batch);
}

static bool has_stuck_lane(const struct step *step)
{
    struct row row = {.table = TABLE_WEBHOOKS};
    struct map_cursor cursor;
    bool has_any = false;
    map_seek(&cursor, &step->view->rows, view_range(step->view, &row, 0));
    while (view_next(&cursor, &row)) {
        uint64_t id = row.webhook.id;
        struct row lane = {TABLE_POSITIONS, .position = {id, .name = step->directory.name}};
        if (!view_get(step->view, &lane) || !is_stuck(&row.webhook, &lane.position))
            continue;
        RULE(world_now, deliveries_has_refused(id, step->name),
             "endpoint %" PRIu64 " is wrongly blamed for directory %u", id, step->name);
        has_any |= !deliveries_is_paused(id);
    }
    return has_any;
}

void causes_check_delivery(const struct step *step, struct cause_model *model)
{
    struct warning_times shown = WARNING_TIMES(step->profile, WARNING_DELIVERY);
    bool has_cause = has_stuck_lane(step);
    bool stood = model->delivery_ms != 0;
    if (!has_cause) {
        COUNT(COUNT_LATE_DELIVERIES) += stood && model->delivery_ms <= step->now_ms;
        model->delivery_ms = 0;
    } else if (!stood) {
        model->delivery_ms = step->clock_ms + WAIT_MS;
        RULE(world_now, !warning_stands(shown, step->clock_ms),
             "`delivery` of directory %u does not wait", step->name);
    }
    RULE(world_now,
         shown.since_ms == model->delivery_ms &&
             warning_stands(shown, model->delivery_ms) == has_cause,
         "`delivery` of directory %u begins at %" PRIu64 " instead of %" PRIu64, step->name,
         shown.since_ms, model->delivery_ms);
}
