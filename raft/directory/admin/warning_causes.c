/* Stores the state of a warning, and derives the warnings `token` and `delivery` from a directory's
 * tokens and lanes. A lane is the queue of one directory's events for one webhook endpoint. */
#include "raft/directory/admin/sources.h"
#include "raft/directory/admin/warnings.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/store/store_private.h"
#include "raft/directory/webhooks/backlog.h"

#include <string.h>

void warnings_store(struct state_view *view, const struct directory_row *directory,
                    enum warning_kind kind, struct warning_state state, uint64_t now_ms)
{
    uint8_t buffer[WARNING_STATES_BYTES_MAX], name[DIRECTORY_NAME_BYTES_MAX];
    struct profile_row profile = directory_profile(view, directory->number);
    struct warning_state old = warning_states_get(profile.warning_states, kind);
    assert(kind >= WARNING_KEYS);
    state.announced = old.announced;
    state.announced_ms = old.announced_ms;
    if (view->counters.format < FORMAT_EVIDENCE || memcmp(&old, &state, sizeof(state)) == 0)
        return;
    /* The name is copied, because it may point into an index that view_put changes below. */
    profile.listed_as =
        bytes_of(memcpy(name, directory->name.at, directory->name.len), directory->name.len);
    struct warning_times before = WARNING_TIMES(profile, kind);
    profile.warning_states = warning_states_set(profile.warning_states, kind, state, buffer);
    view_put(view, &(struct row){TABLE_PROFILES, .profile = profile});
    if (warning_stands(before, now_ms) && !WARNING_STANDS(profile, kind, now_ms))
        warnings_owe_end(view, directory->number, kind, before.since_ms);
}

void warnings_set(struct state_view *view, const struct directory_row *directory,
                  enum warning_kind kind, struct warning_values values, uint64_t now_ms)
{
    struct profile_row profile = directory_profile(view, directory->number);
    struct warning_state state = warning_states_get(profile.warning_states, kind);
    bool waits = kind == WARNING_DELIVERY && values.waits == DELIVERY_WAITS;
    state.values = values;
    if ((values.amount | values.detail) == 0)
        state.since_ms = 0;
    else if (state.since_ms == 0)
        state.since_ms = larger(now_ms, 1) + (waits ? WARNINGS_DELIVERY_MS : 0);
    warnings_store(view, directory, kind, state, now_ms);
}

void warnings_clear(struct state_view *view, const struct directory_row *directory,
                    enum warning_kind kind, uint64_t now_ms)
{
    warnings_set(view, directory, kind, (struct warning_values){0}, now_ms);
}

/* Returns the directory's `write` token that was used last, or a row of zeros. */
static struct token_row token_in_use(const struct state_view *view, struct bytes name)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_USED_TOKENS, name.len);
    put_raw(&key, name);
    key_put_number(&key, view_index_next(view, key, 0));
    struct row row = ROW(TABLE_TOKENS, token, .id = UINT64_MAX - view_index_next(view, key, 0));
    return view_get(view, &row) ? row.token : (struct token_row){0};
}

void warnings_follow_tokens(struct state_view *view, struct bytes name, uint64_t now_ms)
{
    struct directory_row directory;
    if (name.len == 0 || !directory_find(view, name, &directory))
        return;
    struct token_row token = token_in_use(view, name);
    struct source_row source = sources_get(view, directory.number);
    if (source.type == SOURCE_GOOGLE || sources_ignores_token(&source, &token))
        token.expires_ms = 0;
    bool is_long = token.expires_ms > token.created_ms + WARNINGS_TOKEN_MS;
    struct warning_state state = {token.expires_ms - (is_long ? WARNINGS_TOKEN_MS : 0),
                                  .values.expires_ms = token.expires_ms};
    warnings_store(view, &directory, WARNING_TOKEN, state, now_ms);
}

void warnings_follow_lanes(struct state_view *view, struct bytes name, uint64_t now_ms)
{
    struct directory_row directory;
    if (name.len == 0 || !directory_find(view, name, &directory))
        return;
    bool is_refused = backlog_is_refused(view, name);
    bool waits = is_refused && view->counters.format >= FORMAT_CAUSES;
    struct warning_values values = {.is_refused = is_refused, .waits = waits ? DELIVERY_WAITS : 0};
    warnings_set(view, &directory, WARNING_DELIVERY, values, now_ms);
}

static void follow_notes(struct state_view *view, struct bytes notes, uint64_t now_ms)
{
    for (struct reader in = reader_of(notes); !in.bad && reader_left(&in) > 0;) {
        struct row row = ROW(TABLE_TOKENS, token, .id = get_note(&in).token);
        if (view_get(view, &row))
            warnings_follow_tokens(view, row.token.directory, now_ms);
    }
}

/* Recomputes `delivery` for every directory in which that warning stands or is pending. */
static void review_deliveries(struct state_view *view, uint64_t now_ms)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer kind = view_index_key(buffer, INDEX_WARNINGS, WARNING_DELIVERY);
    struct bytes name;
    uint64_t from_ms = 0;
    do {
        struct writer key = kind;
        key_put_number(&key, from_ms);
        for (uint64_t next = 0; (next = view_index_next(view, key, next)) != 0;)
            if (directory_name_of(view, next - 1, &name))
                warnings_follow_lanes(view, name, now_ms);
    } while ((from_ms = view_index_next(view, kind, from_ms)) != 0);
}

static void follow_reports(struct state_view *view, struct bytes reports, uint64_t now_ms)
{
    bool is_gone = false;
    for (struct reader in = reader_of(reports); !in.bad && reader_left(&in) > 0;) {
        struct webhook_report report = get_webhook_report(&in);
        struct directory_row directory;
        is_gone |= report.failure.status == 410;
        if (in.bad || !directory_name_valid(report.directory) ||
            !directory_find(view, report.directory, &directory))
            continue;
        struct profile_row profile = directory_profile(view, directory.number);
        if (report.failure.sequence != 0 || WARNING_TIMES(profile, WARNING_DELIVERY).since_ms != 0)
            warnings_follow_lanes(view, report.directory, now_ms);
    }
    bool has_paused = is_gone && view->counters.webhooks_changed == view->index;
    if (has_paused && view->counters.format >= FORMAT_CAUSES)
        review_deliveries(view, now_ms);
}

/* Recomputes the warning `delivery` after a webhook endpoint was changed. The change, such as a
 * pause, may end the warning, so all directories that have it are checked. Resuming may bring the
 * warning back, so the directories with a failed delivery to this endpoint are checked too. */
static void follow_endpoint(struct state_view *view, uint64_t id, uint64_t now_ms)
{
    review_deliveries(view, now_ms);
    struct row lane = ROW(TABLE_POSITIONS, position, .webhook = id);
    struct map_cursor cursor;
    while (view_first_row(view, view_range_after(view, &lane, 1), &cursor, &lane))
        if (lane.position.failed != 0)
            warnings_follow_lanes(view, lane.position.name, now_ms);
}

void warnings_follow_command(const struct applying *entry)
{
    const struct users_command *command = entry->command;
    /* A delayed warning is stored with a future start time, and is shown once the wall clock
     * reaches it. So that time is computed from the leader's wall clock (`clock_ms`). The log's
     * time (`time_ms`) may be far ahead, and would postpone the warning. */
    uint64_t now_ms =
        entry->view->counters.format >= FORMAT_CAUSES ? entry->clock_ms : entry->time_ms;
    if (command->kind == USERS_NOTES)
        follow_notes(entry->view, command->notes.notes, now_ms);
    if (command->kind == USERS_EVIDENCE)
        follow_notes(entry->view, command->evidence.notes, now_ms);
    if (command->kind == USERS_DELIVERED)
        follow_reports(entry->view, command->delivered.reports, now_ms);
    if (command->kind != USERS_ADMIN)
        return;
    warnings_follow_tokens(entry->view, users_directory_of(command), now_ms);
    if (command->admin.wanted.type == ADMIN_WEBHOOK)
        follow_endpoint(entry->view, command->admin.wanted.webhook.id, now_ms);
    else if (command->admin.verb == ADMIN_LOAD || command->admin.verb == ADMIN_CREATE)
        warnings_follow_lanes(entry->view, users_directory_of(command), now_ms);
}
