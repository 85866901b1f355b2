#include "raft/directory/admin/connection.h"

#include "raft/directory/admin/admin_private.h"
#include "raft/directory/admin/cut_off.h"
#include "raft/directory/admin/provider.h"
#include "raft/directory/admin/sources.h"
#include "raft/directory/history/note_time.h"
#include "raft/directory/history/open_refusals.h"
#include "raft/directory/protocol/warning.h"
#include "raft/directory/scim/matching.h"

static void store(struct state_view *view, struct connection_row connection)
{
    view_store(view, &(struct row){TABLE_CONNECTIONS, .connection = connection});
}

static void set_token(struct connection_row *connection, struct provider_token token,
                      enum provider_kind kind)
{
    connection->token = token.id != SOURCE_TOKEN_ID ? token.id : 0;
    connection->token_name = token.name;
    connection->token_kind = kind;
}

/* --- who sent a note's request ---------------------------------------------------------------- */

struct note_sender {
    struct provider_token token; /* Its name borrows from the view or from the note. */
    enum refusal_cause fault;    /* why the token would get 401 */
    bool is_superseded;
};

static struct note_sender sender_of_row(const struct applying *entry, const struct token_row *token)
{
    bool has_expired = token->expires_ms != 0 && token->expires_ms <= entry->time_ms;
    return (struct note_sender){{token->id, token->name, token->role, token->directory.len > 0},
                                .fault =
                                    has_expired ? REFUSED_EXPIRED_TOKEN : REFUSED_WRONG_CLIENT};
}

/* The state knows most tokens by their secret or their id. The worker's flags describe the others,
 * whose name the note then has in its refusal. */
static struct note_sender sender_of(const struct applying *entry,
                                    const struct directory_row *directory, const struct note *note,
                                    struct note_facts facts)
{
    const struct state_view *view = entry->view;
    struct bytes hash = facts.secret.len > 0 ? facts.secret : facts.other_secret;
    struct row secret = ROW(TABLE_SECRETS, secret, .hash = hash);
    bool is_stored = hash.len > 0 && view_get(view, &secret);
    struct row row = ROW(TABLE_TOKENS, token, .id = is_stored ? secret.secret.token : note->token);
    struct revoked_row revoked;
    if (view_get(view, &row))
        return sender_of_row(entry, &row.token);
    if (hash.len > 0 && tokens_find_revoked(view, hash, &revoked)) {
        /* Revocations before FORMAT_CAUSES recorded neither the id nor the role. */
        struct provider_token token = {larger(revoked.token, 1), revoked.name,
                                       revoked.role != TOKEN_NONE ? revoked.role : TOKEN_WRITE,
                                       revoked.bound.len > 0};
        bool is_superseded = cut_off_ignores(entry, directory, hash) &&
                             !cut_off_was_current(view, directory->number, &revoked, note);
        return (struct note_sender){token, REFUSED_REVOKED_TOKEN, is_superseded};
    }
    if ((facts.flags & NOTE_SUCCEEDED) != 0) /* A stored note of 0.14.0 has only this flag. */
        facts.flags |= NOTE_WRITER | NOTE_BOUND;
    struct provider_token token = {note->token, note->refusal.token,
                                   (facts.flags & NOTE_WRITER) != 0 ? TOKEN_WRITE : TOKEN_NONE,
                                   (facts.flags & NOTE_BOUND) != 0};
    return (struct note_sender){token, .fault = REFUSED_REVOKED_TOKEN};
}

static bool is_of_staff(struct provider_token token)
{
    return token.role == TOKEN_ADMIN || token.role == TOKEN_SUPPORT;
}

static enum refusal_cause cause_of(const struct refusal *refusal, struct note_facts facts,
                                   const struct note_sender *sender)
{
    if (refusal->status == 401)
        return sender->fault;
    if ((facts.flags & NOTE_WRONG_URL) != 0)
        return REFUSED_WRONG_URL;
    return facts.cause != REFUSED_OTHER ? facts.cause : refusal_cause_of(refusal);
}

/* --- passes and blocks ------------------------------------------------------------------------ */

/* Returns true if a stored time is after the note's, and not merely from a clock that was wrong. */
static bool is_later(const struct applying *entry, uint64_t stored_us, uint64_t note_us)
{
    return stored_us > note_us && !note_time_is_ahead(entry, stored_us / 1000, note_us / 1000);
}

static void take_pass(const struct applying *entry, const struct directory_row *directory,
                      struct provider_token token, enum provider_kind kind, uint64_t time_us)
{
    struct connection_row connection = directory_connection(entry->view, directory->number);
    bool ends_block = connection.block != 0 && !is_later(entry, connection.block_us, time_us);
    if (!is_later(entry, connection_passed_us(directory, &connection), time_us))
        set_token(&connection, token, kind);
    if (!is_later(entry, connection.passed_us, time_us))
        connection.passed_us = time_us;
    if (ends_block)
        connection.block = connection.block_us = 0;
    store(entry->view, connection);
}

static void take_block(const struct applying *entry, const struct directory_row *directory,
                       enum refusal_cause cause, uint64_t time_us)
{
    struct connection_row connection = directory_connection(entry->view, directory->number);
    if (is_later(entry, connection_passed_us(directory, &connection), time_us) ||
        is_later(entry, connection.block_us, time_us))
        return;
    connection.block = cause;
    connection.block_us = time_us;
    store(entry->view, connection);
}

/* The first write with a token of the file is applied before the state knows that token's role. */
static void take_write(struct applying *entry, struct directory_row *directory, uint64_t time_ms)
{
    if (directory->wrote_ms != 0)
        return;
    directory->wrote_ms = time_ms;
    if (directory->number == entry->directory.number)
        entry->directory.wrote_ms = time_ms; /* apply.c stores this copy. */
    else
        view_put(entry->view, &(struct row){TABLE_DIRECTORIES, .directory = *directory});
}

/* The vendor's application may read with an unbound `write` token, also while the provider's bound
 * token is refused. So only a write shows that the provider has changed to an unbound token. */
static bool is_bystander(const struct state_view *view, const struct directory_row *directory,
                         enum provider_kind kind, struct note_facts facts)
{
    return (kind == PROVIDER_UNBOUND || kind == PROVIDER_OF_FILE) &&
           (facts.flags & NOTE_WROTE) == 0 &&
           directory_connection(view, directory->number).token_kind == PROVIDER_BOUND;
}

bool connection_take_note(struct applying *entry, struct directory_row *directory,
                          const struct note *note, struct note_facts facts,
                          struct refusal_verdict *ret_verdict)
{
    const struct state_view *view = entry->view;
    struct note_sender sender = sender_of(entry, directory, note, facts);
    enum provider_kind kind = provider_kind_of(view, directory, sender.token);
    bool has_failed = note->refusal.status != 0;
    bool is_closed = directory_profile(view, directory->number).provider_state == PROVIDER_CLOSED;
    bool is_upload = kind == PROVIDER_TEMPORARY && sender.token.id != SOURCE_TOKEN_ID;
    if (is_of_staff(sender.token) || (is_upload && has_failed) ||
        (!has_failed && is_bystander(view, directory, kind, facts)) ||
        (is_closed && (kind != PROVIDER_NONE || sender.is_superseded)))
        return false;
    *ret_verdict = (struct refusal_verdict){
        .is_of_provider = kind != PROVIDER_NONE && !sender.is_superseded,
        .has_source = has_failed && sources_get(view, directory->number).type != SOURCE_NONE,
        .cause = has_failed ? cause_of(&note->refusal, facts, &sender) : REFUSED_OTHER};
    if (!ret_verdict->is_of_provider)
        return true;
    if (facts.email.len > 0 && matching_applies(view, directory->number))
        ret_verdict->unmatched = matching_find_unclaimed(view, directory->number, facts.email);
    uint64_t time_us = note->refusal.time_us;
    if (time_us / 1000 > entry->clock_ms) /* The worker's clock is ahead. */
        time_us = entry->clock_ms * 1000 + 999;
    bool has_name = token_name_read(sender.token.name, (char[TOKEN_NAME_MAX + 1]){0});
    sender.token.name.len = has_name ? sender.token.name.len : 0;
    if ((facts.flags & (NOTE_PASSED | NOTE_SUCCEEDED)) != 0)
        take_pass(entry, directory, sender.token, kind, time_us);
    else if (refusal_cause_blocks(ret_verdict->cause))
        take_block(entry, directory, ret_verdict->cause, time_us);
    if ((facts.flags & NOTE_WROTE) != 0)
        take_write(entry, directory, time_us / 1000);
    return true;
}

void connection_follow_write(struct applying *entry)
{
    struct connection_row connection = directory_connection(entry->view, entry->directory.number);
    bool ends_block = connection.block != 0;
    /* Every write stores the directory's row anyway, so most writes store nothing else here. */
    entry->directory.wrote_ms = entry->clock_ms;
    bool has_same_token = entry->token == SOURCE_TOKEN_ID
                              ? connection.token_kind == PROVIDER_TEMPORARY
                              : connection.token == entry->token;
    if (has_same_token && !ends_block)
        return;
    struct provider_token token = {entry->token, entry->actor, TOKEN_WRITE, entry->is_bound};
    set_token(&connection, token, provider_kind_of(entry->view, &entry->directory, token));
    connection.block = connection.block_us = 0;
    store(entry->view, connection);
}

void connection_close(struct state_view *view, uint64_t directory)
{
    uint64_t passed_us = directory_connection(view, directory).passed_us;
    store(view, (struct connection_row){directory, .passed_us = passed_us});
}

/* --- upgrades and loads ----------------------------------------------------------------------- */

/* Returns the token that has worked last, or else an unbound one that has written, or zeros. After
 * a Google run, `writer` is the id of whichever token was created next. */
static struct token_row last_worker(const struct state_view *view,
                                    const struct directory_row *directory, uint64_t writer)
{
    struct bytes name = directory->name;
    struct row row = ROW(TABLE_TOKENS, token, .id = writer);
    bool is_unbound =
        view_get(view, &row) && row.token.directory.len == 0 &&
        provider_kind_of(view, directory,
                         (struct provider_token){writer, row.token.name, row.token.role, false}) !=
            PROVIDER_NONE;
    struct token_row last = is_unbound ? row.token : (struct token_row){0};
    for (row.token.id = 0; (row.token.id = provider_next_bound(view, name, row.token.id)) != 0;)
        if (view_get(view, &row) && row.token.worked_ms > last.worked_ms)
            last = row.token;
    return last;
}

static struct warning_values cut_of(const struct profile_row *profile)
{
    return warning_states_get(profile->warning_states, WARNING_CUT_OFF).values;
}

static void adopt_token(const struct state_view *view, const struct directory_row *directory,
                        const struct profile_row *profile, struct connection_row *connection)
{
    struct token_row last = last_worker(view, directory, profile->writer);
    struct provider_token token = {last.id, last.name, TOKEN_WRITE, last.directory.len > 0};
    uint64_t passed_ms = last.worked_ms != 0 ? last.worked_ms : profile->request_ms;
    connection->passed_us = 1000 * passed_ms;
    if (last.id != 0)
        set_token(connection, token, provider_kind_of(view, directory, token));
    else if (sources_get(view, directory->number).type != SOURCE_NONE)
        connection->token_kind = PROVIDER_TEMPORARY;
    else if (profile->match != MATCH_USER_NAME || cut_of(profile).from_ms != 0)
        /* The token that worked is gone. Matching by userName also admits unbound tokens, which a
         * backup of one directory lacks, so only `cut_off` shows that there. */
        connection->token_kind = PROVIDER_BOUND;
}

void connection_adopt(struct state_view *view, struct directory_row directory)
{
    if (view->counters.format < FORMAT_CONNECTION)
        return;
    struct profile_row profile = directory_profile(view, directory.number);
    struct connection_row connection = {.directory = directory.number};
    bool has_users = search_count(view, directory.number) > 0;
    if (profile.provider_state == PROVIDER_WORKED || profile.provider_state == PROVIDER_DISMISSED)
        adopt_token(view, &directory, &profile, &connection);
    struct warning_values cut = cut_of(&profile);
    if (cut.from_ms != 0 && !warning_cut_cause_waits(cut.cause)) {
        connection.block = cut.cause == CUT_WRONG_URL ? REFUSED_WRONG_URL : REFUSED_REVOKED_TOKEN;
        connection.block_us = 1000 * cut.from_ms;
    }
    /* A load forgets the `writer`, and formats before FORMAT_CAUSES had none. In a first rehearsal,
     * the users may be imported ones. */
    bool is_loaded = directory.created == view->index;
    if (profile.writer != 0 || (has_users && (is_loaded || profile.never_live == 0)))
        directory.wrote_ms = connection.passed_us / 1000;
    if (search_count_by(view, directory.number, ACTIVITY_UNCLAIMED) > 0)
        directory.seen_from = directory.changed;
    if (connection.passed_us != 0 || connection.block != 0)
        store(view, connection);
    if (directory.wrote_ms != 0 || directory.seen_from != 0)
        view_put(view, &(struct row){TABLE_DIRECTORIES, .directory = directory});
    open_refusals_adopt(view, directory.number);
}

void connection_adopt_all(struct state_view *view)
{
    struct row row = {.table = TABLE_DIRECTORIES};
    struct map_cursor cursor;
    while (view_first_row(view, view_range_after(view, &row, 0), &cursor, &row))
        connection_adopt(view, row.directory);
}
