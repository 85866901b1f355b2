/*
 * Replicated tokens. A token is found by the hash of one of its secrets. For a revocation, indexes
 * list the secrets of each token.
 *
 * A token expires by the later of the log's time and the node's own clock. Only a majority can tell
 * that a token is unknown, so without one the answer is 503 instead of 401.
 *
 * At DIRECTORY_TOKENS_MAX, a new token replaces the set-up link that expired first. That removal
 * has no audit record.
 */
#include "raft/directory/admin/admin_private.h"
#include "raft/directory/admin/cut_off.h"
#include "raft/directory/admin/sources.h"
#include "raft/directory/history/unsettled.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/protocol/warning.h"

static struct token_info info_of(const struct token_row *token)
{
    return (struct token_info){
        .id = token->id,
        .name = token->name,
        .role = (uint8_t)token->role,
        .directory = token->directory,
        .created_ms = token->created_ms,
        .expires_ms = token->expires_ms,
        .may_map = token->may_map != 0,
        .return_url = token->return_url,
        .contact = token->contact,
    };
}

static bool has_expired(uint64_t expires_ms, uint64_t now_ms)
{
    return expires_ms != 0 && expires_ms <= now_ms;
}

/* The rows of an index whose keys begin with a number and a text. */
struct indexed {
    uint64_t count;
    struct reader rest; /* the first row's key after that prefix; it borrows from `cursor` */
    struct map_cursor cursor;
};

/* Finds the index rows whose keys begin with `number` and `text`. Returns false if none exists. */
static bool find_indexed(const struct state_view *view, enum view_index index, uint64_t number,
                         struct bytes text, struct indexed *ret_rows)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer prefix = view_index_key(buffer, index, number);
    put_raw(&prefix, text);
    struct map_range range = map_prefix(&view->indexes, writer_bytes(&prefix));
    struct map_row first;
    ret_rows->count = range.end - range.first;
    map_seek(&ret_rows->cursor, &view->indexes, range);
    if (!map_next(&ret_rows->cursor, &first))
        return false;
    ret_rows->rest = reader_of(first.key);
    (void)get_raw(&ret_rows->rest, writer_len(&prefix));
    return true;
}

static void find_revoked(const struct state_view *view, struct bytes hash, uint64_t now_ms,
                         struct grant *grant)
{
    struct revoked_row revoked;
    struct directory_row home;
    if (tokens_find_revoked(view, hash, &revoked) &&
        now_ms < revoked.time_ms + table_retention(TABLE_REVOKED).age_ms &&
        directory_find(view, revoked.bound, &home) && home.number == revoked.directory)
        *grant = (struct grant){{.name = revoked.name, .directory = revoked.bound},
                                .cause = DENIAL_REVOKED};
}

static bool find_token(const struct state_view *view, struct bytes hash, uint64_t now_ms,
                       struct grant *grant)
{
    struct row secret = ROW(TABLE_SECRETS, secret, .hash = hash);
    if (!view_get(view, &secret)) {
        find_revoked(view, hash, now_ms, grant);
        return sources_find_token(view, hash, &grant->token);
    }
    struct row row = ROW(TABLE_TOKENS, token, .id = secret.secret.token);
    if (!view_get(view, &row))
        return false;
    bool is_valid = !has_expired(row.token.expires_ms, now_ms) &&
                    !has_expired(secret.secret.expires_ms, now_ms);
    if (!is_valid && !has_expired(row.token.expires_ms, now_ms))
        grant->cause = DENIAL_RENEW;
    grant->token =
        is_valid ? info_of(&row.token)
                 : (struct token_info){.name = row.token.name, .directory = row.token.directory};
    return is_valid;
}

enum denial tokens_authorize(const struct state_view *view, struct scope scope, struct need need,
                             uint64_t now_ms, struct grant *ret_grant)
{
    struct token_info *token = &ret_grant->token;
    *ret_grant = (struct grant){0};
    now_ms = larger(now_ms, view->counters.time_ms);
    if (scope.token.len > 0 && !find_token(view, scope.token, now_ms, ret_grant))
        return DENIAL_TOKEN;
    bool is_bound = token->directory.len > 0, is_link = token->role == TOKEN_SETUP;
    if (is_link && (need.role & (token->may_map != 0 ? OR_LINKS : OR_ANY_LINK)) != 0)
        need.role = TOKEN_SETUP;
    need.role &= ~(is_link ? OR_LINKS | OR_SUPPORT : OR_LINKS);
    if (is_link && need.role != TOKEN_NONE && need.role != TOKEN_SETUP)
        return DENIAL_ROLE;
    if (!need.global && (!directory_find(view, scope.directory, &ret_grant->directory) ||
                         (is_bound && !bytes_equal(token->directory, ret_grant->directory.name))))
        return DENIAL_DIRECTORY;
    if (scope.token.len > 0 && need.role != TOKEN_NONE && !is_link &&
        (!token_role_suffices((enum token_role)token->role, need.role) ||
         (is_bound && need.global)))
        return DENIAL_ROLE;
    return DENIAL_NONE;
}

/* Returns true if a set-up link of this directory may create and revoke such a token. */
static bool is_for_link(const struct admin_token *token, struct bytes directory)
{
    return token->role == TOKEN_WRITE && bytes_equal(token->directory, directory);
}

/* Returns true if a support token may send this command. The only tokens that it may create or
 * revoke are set-up links, and it may add users only to a directory that was never live. */
static bool is_for_support(const struct state_view *view, const struct users_command *command,
                           uint64_t directory)
{
    if (command->kind == USERS_CREATE)
        return view->counters.format >= FORMAT_EVIDENCE &&
               directory_profile(view, directory).never_live != 0;
    if (!token_role_suffices(TOKEN_SUPPORT, users_traits_of(command).role))
        return false;
    if (command->kind != USERS_ADMIN || command->admin.wanted.type != ADMIN_TOKEN)
        return true;
    struct row row = row_of_object(TABLE_TOKENS, &command->admin.wanted);
    return (command->admin.verb == ADMIN_DELETE && !view_get(view, &row)) ||
           row.token.role == TOKEN_SETUP;
}

/* Returns true if the command dismisses a warning that links may dismiss only at other times. */
static bool is_closed_to_links(const struct state_view *view, const struct users_command *command)
{
    if (command->kind != USERS_ADMIN || command->admin.wanted.type != ADMIN_DIRECTORY ||
        command->admin.verb != ADMIN_CHANGE)
        return false;
    uint64_t kind = command->admin.wanted.directory.warning - 1;
    struct directory_row directory;
    if (kind == WARNING_ROLES_LOST || kind == WARNING_ROLES_KEPT)
        return view->counters.format < FORMAT_CAUSES;
    if (kind != WARNING_REFUSED)
        return false;
    /* A link may settle open refusals, but must not hide the warning from the vendor. */
    return view->counters.format < FORMAT_CONNECTION ||
           (directory_find(view, users_directory_of(command), &directory) &&
            unsettled_count(view, directory.number, ITEM_USER) +
                    unsettled_count(view, directory.number, ITEM_GROUP) >
                0);
}

enum denial tokens_authorize_command(const struct state_view *view,
                                     const struct users_command *command, struct grant *ret_grant)
{
    struct users_traits traits = users_traits_of(command);
    struct need need = {traits.role, traits.global};
    if (is_closed_to_links(view, command))
        need.role &= ~OR_LINKS;
    enum denial denial = tokens_authorize(view, command->scope, need, 0, ret_grant);
    if (command->is_of_support && command->scope.token.len == 0)
        ret_grant->token.role = TOKEN_SUPPORT;
    if (denial == DENIAL_NONE && ret_grant->token.role == TOKEN_SUPPORT)
        return is_for_support(view, command, ret_grant->directory.number) ? DENIAL_NONE
                                                                          : DENIAL_ROLE;
    if (denial != DENIAL_NONE || ret_grant->token.role != TOKEN_SETUP)
        return denial;
    if ((need.role & OR_LINKS) != 0)
        return bytes_equal(users_directory_of(command), ret_grant->token.directory)
                   ? DENIAL_NONE
                   : DENIAL_DIRECTORY;
    struct users_command asked = *command;
    released_upgrade(&asked);
    return asked.kind == USERS_ADMIN && asked.admin.wanted.type == ADMIN_TOKEN &&
                   (asked.admin.verb == ADMIN_DELETE ||
                    is_for_link(&asked.admin.wanted.token, ret_grant->token.directory))
               ? DENIAL_NONE
               : DENIAL_ROLE;
}

struct admin_object tokens_describe(const struct state_view *view, const struct row *row)
{
    (void)view;
    return row_to_object(ADMIN_TOKEN, row);
}

uint64_t tokens_count_expiring(const struct state_view *view, uint64_t from_ms, uint64_t to_ms)
{
    uint8_t buffers[2][MAP_KEY_MAX];
    struct writer from = view_index_key(buffers[0], INDEX_EXPIRIES, from_ms),
                  to = view_index_key(buffers[1], INDEX_EXPIRIES, to_ms);
    return map_prefix(&view->indexes, writer_bytes(&to)).end -
           map_prefix(&view->indexes, writer_bytes(&from)).end;
}

/* --- commands --------------------------------------------------------------------------------- */

struct users_answer tokens_add_secret(struct applying *entry, uint64_t id)
{
    struct state_view *view = entry->view;
    struct row token = ROW(TABLE_TOKENS, token, .id = id);
    struct row secret =
        ROW(TABLE_SECRETS, secret, entry->command->admin.wanted.token.hash, .token = id);
    struct indexed secrets;
    if (!view_get(view, &token))
        return ANSWER(USERS_NOT_FOUND, not_found, id);
    if (!view_get(view, &secret)) {
        if (find_indexed(view, INDEX_SECRETS, id, (struct bytes){0}, &secrets) &&
            secrets.count >= STATE_SECRETS_MAX)
            return ANSWER(USERS_OVER_LIMIT, over_limit, secrets.count, STATE_SECRETS_MAX);
        view_put(view, &secret);
        /* Read the token again, because view_put may have moved it. */
        (void)view_get(view, &token);
    }
    if (secret.secret.token != id)
        return ANSWER(USERS_REJECTED, rejected, 0);
    /* The times of last use are left out, so that a retry gets the same answer as the first
     * attempt. */
    token.token.used_ms = token.token.worked_ms = 0;
    return ANSWER(USERS_OBJECT, object, tokens_describe(view, &token));
}

/* If the set-up link that creates the token `add` has `token_days`, makes the token expire after at
 * most that many days. */
static void limit_lifetime(const struct applying *entry, struct token_row *add)
{
    struct row secret = ROW(TABLE_SECRETS, secret, .hash = entry->command->scope.token);
    (void)view_get(entry->view, &secret);
    struct row link = ROW(TABLE_TOKENS, token, .id = secret.secret.token);
    if (!view_get(entry->view, &link) || link.token.token_days == 0)
        return;
    uint64_t end_ms = entry->time_ms + link.token.token_days * 24 * 3600 * 1000;
    if (!has_expired(add->expires_ms, end_ms))
        add->expires_ms = end_ms;
}

static void end_secrets(struct state_view *view, uint64_t id, const struct row *trace);

/* Removes the directory's link that expired first. Returns false if none has expired. */
static bool remove_expired_link(const struct applying *entry, struct bytes directory)
{
    struct indexed links;
    if (entry->view->counters.format < FORMAT_SUPPORT ||
        !find_indexed(entry->view, INDEX_LINKS, directory.len, directory, &links) ||
        !has_expired(key_get_number(&links.rest), entry->time_ms))
        return false;
    uint64_t id = key_get_number(&links.rest);
    end_secrets(entry->view, id, nullptr);
    return view_delete(entry->view, &ROW(TABLE_TOKENS, token, .id = id));
}

static struct users_answer create(struct applying *entry, struct token_row *add, struct bytes hash)
{
    struct state_view *view = entry->view;
    uint64_t id = view_next_id(view, view->counters.tokens);
    struct directory_row directory;
    struct indexed bound;
    bool is_link = add->role == TOKEN_SETUP;
    if (id == 0 || (is_link && view->counters.format < FORMAT_BOUNDS) ||
        view_get(view, &ROW(TABLE_SECRETS, secret, .hash = hash)))
        return ANSWER(USERS_REJECTED, rejected, 0);
    if ((entry->is_of_link || entry->is_of_support) && view->counters.format >= FORMAT_ADMIN &&
        admin_is_own_actor(add->name))
        return ANSWER(USERS_REJECTED, rejected, 0);
    if (!directory_find(view, add->directory, &directory))
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    if (find_indexed(view, INDEX_TOKENS, add->directory.len, add->directory, &bound) &&
        bound.count >= DIRECTORY_TOKENS_MAX && !remove_expired_link(entry, add->directory))
        return ANSWER(USERS_OVER_LIMIT, over_limit, bound.count, DIRECTORY_TOKENS_MAX);
    view->counters.tokens = add->id = id;
    add->created_ms = entry->time_ms;
    if (entry->is_of_link)
        limit_lifetime(entry, add);
    if (is_link && add->expires_ms == 0)
        add->expires_ms = entry->time_ms + TOKEN_SETUP_MS;
    view_put(view, &ROW(TABLE_SECRETS, secret, hash, .token = id));
    if (add->role == TOKEN_WRITE && add->directory.len > 0)
        cut_off_reopen(view, directory.number);
    return ADMIN_ACCEPTED;
}

/* Deletes the secrets of token `id` that `index` lists, earliest expiry first, until `left` remain.
 * `trace` is nullptr, or a template for a row of TABLE_REVOKED, which is then stored once with the
 * hash of each deleted secret. */
static void delete_secrets(struct state_view *view, enum view_index index, uint64_t id,
                           uint64_t left, const struct row *trace)
{
    struct indexed secrets;
    while (find_indexed(view, index, id, (struct bytes){0}, &secrets) && secrets.count > left) {
        (void)get_raw(&secrets.rest, reader_left(&secrets.rest) - TOKEN_HASH_BYTES);
        struct bytes hash = get_raw(&secrets.rest, TOKEN_HASH_BYTES);
        (void)view_delete(view, &ROW(TABLE_SECRETS, secret, .hash = hash));
        if (trace != nullptr) {
            struct row row = *trace;
            row.revoked.hash = hash;
            view_put(view, &row);
        }
    }
}

/* Exchanges a token's secret for an OAuth access token. An access token cannot itself be exchanged,
 * because its holder could then renew it forever. */
struct users_answer tokens_exchange(struct applying *entry)
{
    struct state_view *view = entry->view;
    const struct users_exchange *exchange = &entry->command->exchange;
    struct row secret = ROW(TABLE_SECRETS, secret, .hash = entry->command->scope.token);
    if (!view_get(view, &secret) || secret.secret.expires_ms != 0)
        return ANSWER(USERS_DENIED, denied, DENIAL_TOKEN);
    struct row token = ROW(TABLE_TOKENS, token, .id = secret.secret.token);
    if (!view_get(view, &token) || exchange->client == 0 ||
        (exchange->client != token.token.id && exchange->client != token.token.client))
        return ANSWER(USERS_DENIED, denied, DENIAL_TOKEN);
    if (view_get(view, &ROW(TABLE_SECRETS, secret, .hash = exchange->hash)))
        return ANSWER(USERS_REJECTED, rejected, 0);
    delete_secrets(view, INDEX_ACCESS, token.token.id, TOKEN_ACCESS_MAX - 1, nullptr);
    view_put(view, &ROW(TABLE_SECRETS, secret, exchange->hash, token.token.id,
                        entry->time_ms + TOKEN_ACCESS_MS));
    (void)view_get(view, &token);
    return ANSWER(USERS_TOKEN, token, info_of(&token.token));
}

static void end_secrets(struct state_view *view, uint64_t id, const struct row *trace)
{
    delete_secrets(view, INDEX_SECRETS, id, 0, trace);
    delete_secrets(view, INDEX_ACCESS, id, 0, trace);
}

static void revoke_secrets(struct applying *entry, const struct admin_token *token)
{
    struct state_view *view = entry->view;
    struct directory_row home = {.number = 0};
    bool is_kept = view->counters.format >= FORMAT_ADMIN && token->role <= TOKEN_WRITE &&
                   directory_find(view, token->directory, &home);
    struct row trace =
        ROW(TABLE_REVOKED, revoked, home.number, view->index, .time_ms = entry->time_ms,
            .name = token->name, .bound = token->directory);
    if (view->counters.format >= FORMAT_CAUSES) {
        trace.revoked.token = token->id;
        trace.revoked.role = token->role;
    }
    end_secrets(view, token->id, is_kept ? &trace : nullptr);
    if (is_kept)
        retention_expire_table(entry->state, &home, TABLE_REVOKED,
                               STATE_SECRETS_MAX + TOKEN_ACCESS_MAX, 0);
}

/* If a set-up link tries to revoke a token that it may not revoke, the answer is "not found". */
struct users_answer tokens_prepare(struct applying *entry, struct admin_change *change)
{
    if (change->verb == ADMIN_CREATE)
        return create(entry, &change->row.token, change->wanted->token.hash);
    if (entry->is_of_link && !is_for_link(&change->before->token, entry->directory.name))
        return ANSWER(USERS_NOT_FOUND, not_found, change->row.token.id);
    revoke_secrets(entry, &change->before->token);
    return ADMIN_ACCEPTED;
}

void tokens_revoke_role(struct applying *entry, struct bytes directory, enum token_role role)
{
    struct state_view old = view_pin(entry->view);
    struct row row = ROW(TABLE_TOKENS, token, .id = 0);
    while ((row.token.id = tokens_next_bound(&old, directory, row.token.id)) != 0) {
        if (!view_get(&old, &row) || row.token.role != role)
            continue;
        struct admin_object before = tokens_describe(&old, &row);
        revoke_secrets(entry, &before.token);
        audit_add(entry, (struct audit_act){"token", "deleted", directory, .before = &before});
        (void)view_delete(entry->view, &row);
        cut_off_follow_revocation(entry, &row.token);
    }
    view_unpin(&old);
}

void tokens_revoke_bound(struct state_view *view, struct bytes directory)
{
    for (uint64_t id = 0; (id = tokens_next_bound(view, directory, id)) != 0;) {
        (void)view_delete(view, &ROW(TABLE_TOKENS, token, .id = id));
        end_secrets(view, id, nullptr);
    }
}
