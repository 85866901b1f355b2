#include "raft/directory/admin/admin_private.h"
#include "raft/directory/admin/connection.h"
#include "raft/directory/admin/warnings.h"
#include "raft/directory/history/history_private.h"
#include "raft/directory/roles/roles_private.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/state.h"
#include "raft/directory/webhooks/webhooks_private.h"

#include "raft/directory/store/allocate.h"

static struct directory_row default_of(const struct state *state)
{
    struct directory_row directory = {.name = bytes_of_text(DIRECTORY_DEFAULT)};
    /* The lookup fails only while state_new is running. */
    (void)directory_find(&state->view, directory.name, &directory);
    return directory;
}

struct state *state_new(uint64_t answers_max)
{
    assert(answers_max > 0 && answers_max % REPLIES_PAGE == 0 && answers_max < LOOKUP_CAPACITY_MAX);
    struct state *state = allocate_zeroed(1, sizeof(*state));
    state->answers_max = answers_max;
    state->view.indexes.unhashed = state->load.tallies.unhashed = true;
    state->load.scattered.unhashed = true;
    lookup_init(&state->answers, (uint32_t)answers_max + REPLIES_PAGE);
    struct directory_row directory = default_of(state);
    directory_put(&state->view, &directory);
    return state;
}

void state_free(struct state *state)
{
    if (state == nullptr)
        return;
    view_unpin(&state->view);
    view_unpin(&state->aside);
    members_work_free(state->work);
    roles_end(state);
    lookup_done(&state->answers);
    map_drop(&state->load.tallies);
    map_builder_drop(&state->load.unsorted);
    map_builder_drop(&state->load.scattered);
    free(state);
}

const struct state_view *state_view(const struct state *state)
{
    return &state->view;
}

void state_begin_entry(struct state *state, uint64_t index, uint32_t format)
{
    struct state_view *view = &state->view;
    assert(index > view->index && !state_is_unfinished(state));
    bool follows_restore = view->index != 0 && view->index == view->counters.id_base;
    view->index = index;
    if (format >= FORMAT_LANES && view->counters.format < FORMAT_LANES) {
        view->counters.fence_6 = 1;
        webhooks_heal(view);
    }
    if (format >= FORMAT_PAST && view->counters.format == FORMAT_WEBHOOKS)
        view->counters.rise_6 = index;
    if (format >= FORMAT_ROWS)
        view->counters.format = larger(view->counters.format, format);
    if (view->counters.format >= FORMAT_BOUNDS && view->counters.fence == 0) {
        view->counters.fence = 1;
        view->counters.history = index;
    }
    if (view->counters.format >= FORMAT_PEOPLE && view->counters.rise_7 == 0)
        view->counters.rise_7 = index;
    if (view->counters.format >= FORMAT_EVIDENCE && view->counters.rise_8 == 0)
        view->counters.rise_8 = index;
    if (view->counters.format >= FORMAT_REPORTS && view->counters.rise_9 == 0)
        view->counters.rise_9 = index;
    if (view->counters.format >= FORMAT_ACTIVE && view->counters.rise_10 == 0)
        view->counters.rise_10 = index;
    if (view->counters.format >= FORMAT_DOMAINS && view->counters.rise_11 == 0)
        view->counters.rise_11 = index;
    if (view->counters.format >= FORMAT_FULL_NAMES && view->counters.rise_12 == 0)
        view->counters.rise_12 = index;
    if (view->counters.format >= FORMAT_KEPT_NAMES && view->counters.rise_13 == 0)
        view->counters.rise_13 = index;
    if (view->counters.format >= FORMAT_FILES && view->counters.rise_14 == 0)
        view->counters.rise_14 = index;
    if (view->counters.format >= FORMAT_DEFAULTS && view->counters.rise_15 == 0)
        view->counters.rise_15 = index;
    if (view->counters.format >= FORMAT_RISE_16 && view->counters.rise_16 == 0)
        view->counters.rise_16 = index;
    if (follows_restore && view->counters.format >= FORMAT_NOTICES)
        events_add_restored(view);
    if (follows_restore || view->counters.rise_7 == index || view->counters.rise_8 == index ||
        view->counters.rise_9 == index)
        warnings_settle_all(view, view->counters.time_ms, view->counters.undated != 0);
    if (view->counters.rise_15 == index) {
        connection_adopt_all(view);
        warnings_reschedule_files(view);
    }
    if (format < FORMAT_TOMBSTONES)
        return;
    struct directory_row directory = default_of(state);
    if (directory.floor == 0) {
        directory.floor = index;
        directory_put(view, &directory);
    }
}

void state_skip(struct state *state, uint64_t index, uint32_t format)
{
    struct state_view *view = &state->view;
    state_begin_entry(state, index, format);
    if (view->counters.format >= FORMAT_LANES && view_count(view, TABLE_WEBHOOKS) > 0)
        view->counters.led = index;
}

/* --- restoring -------------------------------------------------------------------------------- */

/* After a restore, new ids start above the new log index, so the index must jump past every id in
 * use. An import may have kept ids up to `id_lead` above the old index, so the jump includes that
 * amount. */
bool state_begin_life(struct state *state, uint64_t seed)
{
    struct state_view *view = &state->view;
    uint64_t gap = view->counters.id_lead + STATE_LIFE + seed % STATE_LIFE_SPREAD;
    gap += STATE_PROVISIONAL - (view->index + gap) % STATE_PROVISIONAL;
    if (view->index > USER_ID_MAX - gap - STATE_LIFE_SPREAD)
        return false;
    view->index += gap;
    view->counters.id_base = view->index;
    view->counters.id_lead = view->counters.backup_ms = 0;
    return true;
}

void state_date_backup(struct state *state, uint64_t made_ms)
{
    if (state->view.counters.format >= FORMAT_WARNINGS)
        state->view.counters.backup_ms = made_ms;
}

uint64_t state_base(const struct state *state, uint64_t seed)
{
    uint64_t index = state->view.index;
    bool provisional = index >= STATE_LIFE && index % STATE_PROVISIONAL == 0;
    return provisional ? index + (seed % STATE_LIFE_SPREAD | 1u) : index;
}

void state_move_to_base(struct state *state, uint64_t seed)
{
    struct state_view *view = &state->view;
    uint64_t gap = state_base(state, seed) - view->index;
    view->index += gap;
    if (view->counters.id_base == 0) {
        /* An earlier release, which had no `id_base`, restored this state. Advance `last_id` as
         * that release did, so that replaying the log assigns the same ids. */
        struct directory_row directory = default_of(state);
        directory.last_id += gap;
        directory_put(view, &directory);
    } else {
        view->counters.id_base += gap;
    }
}
