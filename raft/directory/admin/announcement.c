/*
 * Emits the events that announce the beginning and the end of a warning. The leader proposes an
 * ANNOUNCE command when such an event is due. Ordinary writes do not emit them, because warnings
 * also change as time passes, and a provider's writes could turn a warning on and off rapidly.
 * Each kind of warning has a struct warning_state, which follows these rules:
 *
 *  1. A kind's `announced` is the `since` of its last directory.warning event, or 0 once its end
 *     was announced. For `source`, `announced_cause` is the `state` in that event.
 *  2. The beginning of a kind is announced at most once in BEGIN_PAUSE_MS. A warning that begins
 *     again sooner is announced after the pause, if it is still active.
 *
 * From FORMAT_CAUSES on:
 *
 *  3. An application can also learn of a warning by a read or a sync, and then needs an event for
 *     its end. So `announced` is also set for a warning that was active without an event. A bit in
 *     `unannounced` records that its beginning had no event.
 *  4. A leaver may lose its groups just before it is deactivated, so the event for `roles_lost`
 *     waits for LOSS_PAUSE_MS. When the loss becomes large, that is announced despite rule 2, and
 *     `announced_large` is set.
 */
#include "raft/directory/admin/warnings.h"
#include "raft/directory/history/history_private.h"
#include "raft/directory/protocol/event.h"

#define BEGIN_PAUSE_MS (UINT64_C(3600) * 1000)
#define LOSS_PAUSE_MS  (UINT64_C(20) * 1000)

static void store_state(struct state_view *view, struct profile_row profile, unsigned kind,
                        struct warning_state state)
{
    uint8_t states[WARNING_STATES_BYTES_MAX];
    profile.warning_states = warning_states_set(profile.warning_states, kind, state, states);
    view_put(view, &(struct row){TABLE_PROFILES, .profile = profile});
}

void warnings_owe_end(struct state_view *view, uint64_t directory, unsigned kind, uint64_t since_ms)
{
    struct profile_row profile = directory_profile(view, directory);
    struct warning_state state = warning_states_get(profile.warning_states, kind);
    if (view->counters.format < FORMAT_CAUSES || state.announced != 0)
        return;
    state.announced = since_ms;
    profile.unannounced |= UINT64_C(1) << kind;
    store_state(view, profile, kind, state);
}

void warnings_set_known_large(struct state_view *view, uint64_t directory, bool is_large)
{
    struct profile_row profile = directory_profile(view, directory);
    struct warning_state state = warning_states_get(profile.warning_states, WARNING_ROLES_LOST);
    state.values.announced_large = is_large;
    store_state(view, profile, WARNING_ROLES_LOST, state);
}

/* Returns true if the two times are less than `pause_ms` apart. A `then_ms` far in the future came
 * from a wrong clock, and must not delay the event. */
static bool is_within(uint64_t pause_ms, uint64_t then_ms, uint64_t now_ms)
{
    return then_ms != 0 && now_ms < then_ms + pause_ms && then_ms < now_ms + pause_ms;
}

static bool has_begun(const struct profile_row *profile, unsigned kind, struct warning_state state)
{
    return state.announced != 0 && (profile->unannounced >> kind & 1) == 0;
}

static bool is_loss(const struct state_view *view, unsigned kind)
{
    return kind == WARNING_ROLES_LOST && view->counters.format >= FORMAT_CAUSES;
}

/* Returns the type of the event that is due, or 0. */
static unsigned due_event(const struct state_view *view, const struct profile_row *profile,
                          unsigned kind, uint64_t now_ms)
{
    struct warning_state state = warning_states_get(profile->warning_states, kind);
    bool is_unset = kind >= WARNING_KEYS && state.since_ms == 0; /* This saves a second decoding. */
    if (is_unset || !WARNING_STANDS(*profile, kind, now_ms))
        return state.announced != 0 ? EVENT_WARNING_ENDED : 0;
    if (is_loss(view, kind) && is_within(LOSS_PAUSE_MS, profile->lost_since_ms, now_ms))
        return 0;
    if (is_loss(view, kind) && profile->lost_peak != 0 && state.values.announced_large == 0)
        return EVENT_WARNING;
    if (!has_begun(profile, kind, state))
        return is_within(BEGIN_PAUSE_MS, state.announced_ms, now_ms) ? 0 : EVENT_WARNING;
    uint64_t source = warning_source_state(profile->source_state, profile->warning_states, now_ms);
    return kind == WARNING_SOURCE && source != state.values.announced_cause ? EVENT_WARNING : 0;
}

bool warnings_have_news(const struct state_view *view, const struct directory_row *directory,
                        uint64_t now_ms)
{
    struct profile_row profile = directory_profile(view, directory->number);
    for (unsigned kind = 0; kind < WARNING_KINDS && directory->frozen == 0; kind++)
        if (due_event(view, &profile, kind, now_ms) != 0)
            return true;
    return false;
}

static void announce(struct applying *entry, unsigned kind, uint64_t now_ms)
{
    uint8_t packed[WARNINGS_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    struct profile_row profile = directory_profile(entry->view, entry->directory.number);
    unsigned type = due_event(entry->view, &profile, kind, now_ms);
    if (type == 0)
        return;
    struct warning_state state = warning_states_get(profile.warning_states, kind);
    struct admin_object shown = directory_fields(entry->view, &entry->directory);
    struct warning warning = {(uint8_t)kind, .since_ms = state.announced};
    if (type == EVENT_WARNING)
        warning = warning_of(&shown.directory, kind, now_ms);
    put_warning(&out, warning);
    if (kind == WARNING_SOURCE)
        state.values.announced_cause = warning.values.cause;
    if (type == EVENT_WARNING && is_loss(entry->view, kind))
        state.values.announced_large = profile.lost_peak != 0;
    if (type == EVENT_WARNING && !has_begun(&profile, kind, state))
        state.announced_ms = now_ms;
    state.announced = type == EVENT_WARNING ? warning.since_ms : 0;
    profile.unannounced &= ~(UINT64_C(1) << kind);
    store_state(entry->view, profile, kind, state);
    events_add(entry, (struct event_row){.type = type, .warning = writer_bytes(&out)});
    retention_expire_table(entry->state, &entry->directory, TABLE_EVENTS, 0,
                           ROW_BYTES + writer_len(&out));
}

struct users_answer warnings_announce(struct applying *entry)
{
    for (unsigned kind = 0; kind < WARNING_KINDS; kind++)
        announce(entry, kind, entry->command->announce.now_ms);
    return ANSWER(USERS_DONE, done, 0);
}
