#include "raft/directory/admin/cut_off.h"

#include "raft/directory/admin/admin_private.h"
#include "raft/directory/admin/connection.h"
#include "raft/directory/admin/provider.h"
#include "raft/directory/admin/sources.h"
#include "raft/directory/admin/warnings.h"
#include "raft/directory/history/recent.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/scim/matching.h"

/* A token's `worked_ms` is updated once in this interval, so most writes do not change its row. */
#define WORKED_STEP_MS UINT64_C(10000)
/* working_token examines at most this many tokens, starting with the one that succeeded last. */
#define TOKENS_SEARCHED 16u

static bool applies(const struct state_view *view)
{
    return view->counters.format >= FORMAT_CAUSES;
}

/* --- tokens ----------------------------------------------------------------------------------- */

/* Returns a row of zeros if there is no such token. */
static struct token_row token_of(const struct state_view *view, uint64_t id)
{
    struct row row = ROW(TABLE_TOKENS, token, .id = id);
    return view_get(view, &row) ? row.token : (struct token_row){0};
}

/* Returns the directory's valid token that succeeded last, or a row of zeros. */
static struct token_row working_token(const struct applying *entry, struct bytes name)
{
    const struct state_view *view = entry->view;
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_WORKING_TOKENS, name.len);
    struct map_cursor cursor;
    struct map_row indexed;
    put_raw(&key, name);
    map_seek(&cursor, &view->indexes, map_prefix(&view->indexes, writer_bytes(&key)));
    for (unsigned i = 0; i < TOKENS_SEARCHED && map_next(&cursor, &indexed); i++) {
        struct reader id = reader_of(indexed.value);
        struct token_row token = token_of(view, key_get_number(&id));
        if (token.expires_ms == 0 || token.expires_ms > entry->time_ms)
            return token;
    }
    return (struct token_row){0};
}

bool cut_off_ignores(const struct applying *entry, const struct directory_row *directory,
                     struct bytes secret)
{
    struct revoked_row revoked;
    if (secret.len == 0 || view_get(entry->view, &ROW(TABLE_SECRETS, secret, .hash = secret)) ||
        !tokens_find_revoked(entry->view, secret, &revoked))
        return false;
    /* Normally a revoked token counts as replaced if its id is below `writer`, the newest token
     * that has written. Revocations before FORMAT_CAUSES did not record the id. Such a token counts
     * as replaced if another token has succeeded since the revocation. An earlier success does not
     * count, because it may have been only a test. */
    if (revoked.token == 0 &&
        working_token(entry, directory->name).worked_ms >= larger(revoked.time_ms, 1))
        return true;
    return revoked.role == TOKEN_READ ||
           revoked.token < directory_profile(entry->view, directory->number).writer;
}

bool cut_off_was_current(const struct state_view *view, uint64_t directory,
                         const struct revoked_row *revoked, const struct note *note)
{
    uint64_t time_ms = note->refusal.time_us / 1000;
    return (revoked->version > note->index && revoked->time_ms >= time_ms) ||
           recent_has_any(view, directory, RECENT_WRITER, RECENT_WRITER | revoked->token,
                          note->index, time_ms);
}

/* --- the cause -------------------------------------------------------------------------------- */

struct cause {
    uint64_t from_ms; /* when the warning `cut_off` begins, or 0 if it has no cause */
    uint64_t kind;    /* an enum warning_cut_cause */
};

static struct cause cause_of(const struct profile_row *profile)
{
    struct warning_state state = warning_states_get(profile->warning_states, WARNING_CUT_OFF);
    return (struct cause){state.values.from_ms, state.values.cause};
}

static bool is_in_service(const struct directory_row *directory, const struct profile_row *profile)
{
    return directory->frozen == 0 && profile->never_live == 0;
}

/* Stores the cause of the warning `cut_off`. The warning stays hidden while the directory is frozen
 * or has never been live (rule 5 of cut_off.h). */
static void set_cause(const struct applying *entry, const struct directory_row *directory,
                      struct cause cause)
{
    struct profile_row profile = directory_profile(entry->view, directory->number);
    if (sources_get(entry->view, directory->number).type != SOURCE_NONE)
        cause = (struct cause){0};
    struct warning_state state = {is_in_service(directory, &profile) ? cause.from_ms : 0,
                                  .values = {.from_ms = cause.from_ms, .cause = cause.kind}};
    warnings_store(entry->view, directory, WARNING_CUT_OFF, state, entry->clock_ms);
}

/* Records a cause of the warning `cut_off`, if the provider has worked before. Some causes raise
 * the warning at once, and others after CUT_OFF_WAIT_MS (rules 3 and 4 of cut_off.h). If a cause is
 * already recorded, a new delayed cause is ignored. A new immediate cause replaces the old one, and
 * the earlier start time is kept. */
static void add_cause(const struct applying *entry, const struct directory_row *directory,
                      enum warning_cut_cause kind)
{
    struct profile_row profile = directory_profile(entry->view, directory->number);
    uint64_t earlier_ms = cause_of(&profile).from_ms;
    bool waits = warning_cut_cause_waits(kind);
    uint64_t from_ms = larger(entry->clock_ms, 1) + (waits ? CUT_OFF_WAIT_MS : 0);
    if (profile.provider_state != PROVIDER_WORKED || (waits && earlier_ms != 0))
        return;
    if (earlier_ms != 0 && earlier_ms < from_ms)
        from_ms = earlier_ms;
    set_cause(entry, directory, (struct cause){from_ms, kind});
}

static void set_provider_state(struct state_view *view, uint64_t directory,
                               enum admin_provider_state state)
{
    struct row row = {TABLE_PROFILES, .profile = directory_profile(view, directory)};
    row.profile.provider_state = state;
    view_store(view, &row);
}

void cut_off_settle(const struct applying *entry, const struct directory_row *directory)
{
    struct profile_row profile = directory_profile(entry->view, directory->number);
    if (applies(entry->view) && cause_of(&profile).from_ms != 0)
        set_cause(entry, directory, cause_of(&profile));
}

void cut_off_dismiss(const struct applying *entry, const struct directory_row *directory)
{
    set_provider_state(entry->view, directory->number, PROVIDER_DISMISSED);
    set_cause(entry, directory, (struct cause){0});
}

void cut_off_close(const struct applying *entry, const struct directory_row *directory)
{
    struct state_view *view = entry->view;
    struct row row = {TABLE_PROFILES, .profile = directory_profile(view, directory->number)};
    row.profile.provider_state = PROVIDER_CLOSED;
    row.profile.writer = view->counters.tokens + 1;
    view_store(view, &row);
    set_cause(entry, directory, (struct cause){0});
}

void cut_off_reopen(struct state_view *view, uint64_t directory)
{
    /* As after a dismissal, the warning stays away until the next provider has worked. */
    if (directory_profile(view, directory).provider_state == PROVIDER_CLOSED)
        set_provider_state(view, directory, PROVIDER_DISMISSED);
}

/* --- successes -------------------------------------------------------------------------------- */

/* Records a successful request of the identity provider, which clears the warning (rule 1 of
 * cut_off.h). A sync from Google Workspace has no stored token, so `token` is then all zeros.
 * Returns the profile's `writer`, which spares each write another reading of that large row. */
static uint64_t follow_success(const struct applying *entry, const struct directory_row *directory,
                               struct token_row token, uint64_t time_ms)
{
    struct state_view *view = entry->view;
    bool is_current = token.worked_ms != 0 && time_ms < token.worked_ms + WORKED_STEP_MS &&
                      token.worked_ms <= entry->clock_ms;
    if (token.directory.len > 0 && !is_current) {
        token.worked_ms = larger(time_ms, 1);
        view_put(view, &(struct row){TABLE_TOKENS, .token = token});
    }
    struct profile_row profile = directory_profile(view, directory->number);
    struct cause cause = cause_of(&profile);
    /* A success from before the source was disconnected does not clear the warning. Workers report
     * reads with a delay, so such a success can arrive after the disconnection. */
    if (cause.kind == CUT_NO_SOURCE && time_ms + CUT_OFF_WAIT_MS < cause.from_ms &&
        time_ms < entry->clock_ms)
        return profile.writer;
    if (profile.provider_state != PROVIDER_WORKED)
        set_provider_state(view, directory->number, PROVIDER_WORKED);
    /* A block that is still open came after this success, although its note came first. */
    if (cause.from_ms != 0 && directory_connection(view, directory->number).block == 0)
        set_cause(entry, directory, (struct cause){0});
    return profile.writer;
}

/* A directory's first write supersedes nobody, unless one of its tokens was revoked before. */
static bool may_supersede(const struct applying *entry, uint64_t recorded)
{
    struct row revoked = ROW(TABLE_REVOKED, revoked, .directory = entry->directory.number);
    return recorded != 0 || view_find_from(entry->view, &revoked, 1);
}

/* Tracks in the profile's `writer` which token the provider uses (rule 2 of cut_off.h). A write
 * with a newer token (a higher id) always takes over. An older token takes over only if the
 * recorded one is idle, for example because somebody merely tested it. A sync from Google has no
 * stored token, and counts as newer than all existing ones. So does a token of the token file. */
static void follow_writer(const struct applying *entry, uint64_t recorded)
{
    struct state_view *view = entry->view;
    bool is_stored = entry->token != SOURCE_TOKEN_ID && entry->token != 0;
    uint64_t id = is_stored ? entry->token : view->counters.tokens + 1;
    if (id == recorded)
        return;
    struct row row = {TABLE_PROFILES, .profile = directory_profile(view, entry->directory.number)};
    struct token_row writer = token_of(view, row.profile.writer);
    bool is_at_work = bytes_equal(writer.directory, entry->directory.name) &&
                      entry->clock_ms <= writer.worked_ms + CUT_OFF_TRUST_MS;
    bool returns = entry->is_bound && !is_at_work;
    if (id < recorded && !returns)
        return;
    row.profile.writer = id;
    view_store(view, &row);
    if (view->counters.format >= FORMAT_CONNECTION && id > recorded &&
        may_supersede(entry, recorded))
        recent_add(entry, entry->directory.number, RECENT_WRITER | recorded);
}

/* Only the replay of formats before FORMAT_CONNECTION uses this. A write with an unbound token then
 * counted as the provider's in every directory that matched by userName. */
static bool was_of_provider(const struct applying *entry, const struct token_row *token)
{
    return (token->role == TOKEN_WRITE || entry->token == SOURCE_TOKEN_ID) &&
           (entry->is_bound || !matching_applies(entry->view, entry->directory.number));
}

void cut_off_follow_write(const struct applying *entry)
{
    bool is_current = entry->view->counters.format >= FORMAT_CONNECTION;
    if (!applies(entry->view) || (is_current ? !entry->is_of_provider : entry->token == 0))
        return;
    struct token_row token = token_of(entry->view, entry->token);
    if (!is_current && !was_of_provider(entry, &token))
        return;
    uint64_t writer = follow_success(entry, &entry->directory, token, entry->clock_ms);
    /* A file that is sent on the set-up page does not replace the job that sends one each night. */
    if (!is_current || !bytes_equal(entry->actor, bytes_of_text(TOKEN_OF_UPLOAD)))
        follow_writer(entry, writer);
}

void cut_off_adopt(struct state_view *view, const struct directory_row *directory)
{
    struct profile_row profile = directory_profile(view, directory->number);
    if (!applies(view) || profile.provider_state != PROVIDER_UNSEEN || profile.request_ms == 0 ||
        search_count(view, directory->number) == 0)
        return;
    set_provider_state(view, directory->number, PROVIDER_WORKED);
    for (uint64_t id = 0; (id = tokens_next_bound(view, directory->name, id)) != 0;) {
        struct token_row token = token_of(view, id);
        token.worked_ms = token.used_ms;
        if (token.role == TOKEN_WRITE && token.used_ms != 0)
            view_put(view, &(struct row){TABLE_TOKENS, .token = token});
    }
}

/* --- losing the provider ---------------------------------------------------------------------- */

/* Revoking the last working token causes `cut_off` (rule 3 of cut_off.h). An older token may still
 * be valid, although the provider stopped using it at a rotation. Such a token does not prevent the
 * warning. */
void cut_off_follow_revocation(const struct applying *entry, const struct token_row *token)
{
    struct directory_row directory;
    if (token->worked_ms == 0 || !directory_find(entry->view, token->directory, &directory))
        return;
    uint64_t writer = directory_profile(entry->view, directory.number).writer;
    struct token_row other = working_token(entry, token->directory);
    bool has_successor = writer > token->id && token_of(entry->view, writer).role == TOKEN_WRITE;
    bool is_left_behind =
        other.id < writer && other.worked_ms + CUT_OFF_TRUST_MS < token->worked_ms;
    if (!has_successor && (other.id == 0 || is_left_behind))
        add_cause(entry, &directory, CUT_NO_TOKEN);
}

/* Disconnecting a source that has synced successfully causes `cut_off`. If the source never synced,
 * a SCIM provider may be supplying the users instead, so the warning is raised only if the
 * directory has no working token. */
void cut_off_follow_disconnection(const struct applying *entry, const struct source_row *source)
{
    if (!applies(entry->view))
        return;
    if (source->success_ms != 0)
        set_provider_state(entry->view, entry->directory.number, PROVIDER_WORKED);
    if (source->success_ms != 0 || working_token(entry, entry->directory.name).id == 0)
        add_cause(entry, &entry->directory, CUT_NO_SOURCE);
}

/* --- notes ------------------------------------------------------------------------------------ */

static void follow_read(const struct applying *entry, const struct directory_row *directory,
                        uint64_t id, uint64_t time_ms)
{
    struct token_row token = token_of(entry->view, id);
    if (token.id != 0) {
        (void)follow_success(entry, directory, token, time_ms);
    } else if (directory_profile(entry->view, directory->number).provider_state ==
               PROVIDER_UNSEEN) {
        /* The provider's first token was revoked before the worker reported its success. */
        set_provider_state(entry->view, directory->number, PROVIDER_WORKED);
        add_cause(entry, directory, CUT_NO_TOKEN);
    }
}

/* A request that was refused for a revoked token or a wrong URL can cause the warning `cut_off`
 * (rule 4 of cut_off.h). */
static void follow_block(const struct applying *entry, const struct directory_row *directory,
                         enum refusal_cause cause, uint64_t time_ms)
{
    struct profile_row profile = directory_profile(entry->view, directory->number);
    struct token_row working = working_token(entry, directory->name);
    struct connection_row connection = directory_connection(entry->view, directory->number);
    /* Only bound tokens record their successes. */
    bool is_unbound =
        connection.token_kind == PROVIDER_UNBOUND || connection.token_kind == PROVIDER_OF_FILE;
    uint64_t worked_ms =
        is_unbound ? connection_passed_us(directory, &connection) / 1000 : working.worked_ms;
    bool is_excused = worked_ms != 0 && time_ms < worked_ms + CUT_OFF_TRUST_MS;
    if (!is_in_service(directory, &profile) || connection.block == 0)
        return;
    if (cause == REFUSED_REVOKED_TOKEN)
        add_cause(entry, directory, is_excused ? CUT_NO_TOKEN : CUT_REVOKED_TOKEN);
    else if (cause == REFUSED_WRONG_URL && !is_excused)
        add_cause(entry, directory, CUT_WRONG_URL);
}

/* The replay of formats before FORMAT_CONNECTION uses this instead of follow_block. */
static void follow_refusal(const struct applying *entry, const struct directory_row *directory,
                           struct note_facts facts, uint64_t time_ms)
{
    const struct state_view *view = entry->view;
    struct profile_row profile = directory_profile(view, directory->number);
    struct token_row working = working_token(entry, directory->name);
    struct row secret = ROW(TABLE_SECRETS, secret, .hash = facts.secret);
    struct revoked_row revoked;
    if (!is_in_service(directory, &profile) ||
        (working.id != 0 && time_ms < working.worked_ms + CUT_OFF_TRUST_MS))
        return;
    if (view_get(view, &secret)) {
        if ((facts.flags & NOTE_WRONG_URL) != 0 &&
            token_of(view, secret.secret.token).role == TOKEN_WRITE)
            add_cause(entry, directory, CUT_WRONG_URL);
    } else if (tokens_find_revoked(view, facts.secret, &revoked)) {
        add_cause(entry, directory, CUT_REVOKED_TOKEN);
    }
}

void cut_off_follow_note(const struct applying *entry, const struct directory_row *directory,
                         const struct note *note, struct note_facts facts, enum refusal_cause cause)
{
    bool is_current = entry->view->counters.format >= FORMAT_CONNECTION;
    uint64_t time_ms = note->refusal.time_us / 1000;
    if (time_ms > entry->clock_ms) /* The worker's clock is ahead. */
        time_ms = entry->clock_ms;
    if ((facts.flags & NOTE_SUCCEEDED) != 0)
        follow_read(entry, directory, note->token, time_ms);
    else if (is_current && (facts.flags & (NOTE_PASSED | NOTE_BOUND)) == NOTE_PASSED)
        /* A worker reports the successes only of bound tokens, so any other pass counts as one. */
        (void)follow_success(entry, directory, (struct token_row){0}, time_ms);
    else if (is_current && refusal_cause_blocks(cause))
        follow_block(entry, directory, cause, time_ms);
    else if (!is_current && facts.secret.len > 0)
        follow_refusal(entry, directory, facts, time_ms);
}
