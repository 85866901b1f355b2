/* Replicated tokens. A secret's hash leads to its token, and indexes lead back for revocation. */
#include "raft/directory/key.h"
#include "raft/directory/state_private.h"

static struct token_info info_of(const struct token_row *token)
{
    return (struct token_info){
        .id = token->id,
        .name = token->name,
        .role = (uint8_t)token->role,
        .directory = token->directory,
        .created_ms = token->created_ms,
        .expires_ms = token->expires_ms,
    };
}

static bool find_token(const struct state_view *view, struct bytes hash, uint64_t now_ms,
                       struct token_info *ret_token)
{
    struct row secret = ROW(TABLE_SECRETS, secret, .hash = hash);
    if (!view_get(view, &secret))
        return false;
    struct row row = ROW(TABLE_TOKENS, token, .id = secret.secret.token);
    if (!view_get(view, &row) || (row.token.expires_ms != 0 && row.token.expires_ms <= now_ms))
        return false;
    *ret_token = info_of(&row.token);
    return true;
}

enum denial tokens_authorize(const struct state_view *view, struct scope scope, struct need need,
                             uint64_t now_ms, struct grant *ret_grant)
{
    struct token_info *token = &ret_grant->token;
    *ret_grant = (struct grant){0};
    now_ms = larger(now_ms, view->counters.time_ms);
    if (scope.token.len > 0 && !find_token(view, scope.token, now_ms, token))
        return DENIAL_TOKEN;
    bool is_bound = token->directory.len > 0;
    if (!need.global && (!directory_find(view, scope.directory, &ret_grant->directory) ||
                         (is_bound && !bytes_equal(token->directory, ret_grant->directory.name))))
        return DENIAL_DIRECTORY;
    if (scope.token.len > 0 && need.role != TOKEN_NONE &&
        (token->role < need.role || (is_bound && need.global)))
        return DENIAL_ROLE;
    return DENIAL_NONE;
}

static void put_info(struct writer *out, const struct state_view *view, const struct row *row)
{
    (void)view;
    put_token_info(out, info_of(&row->token));
}

uint32_t tokens_list(const struct state_view *view, uint64_t after, uint32_t limit,
                     struct writer *out, bool *ret_last)
{
    return view_list(view, &ROW(TABLE_TOKENS, token, .id = after), limit, put_info, out, ret_last);
}

/* --- commands --------------------------------------------------------------------------------- */

/* The rows of an index whose keys begin with a number and a text. */
struct indexed {
    uint64_t count;
    struct reader rest; /* of the first row's key; it borrows from `cursor` */
    struct map_cursor cursor;
};

/* Returns false if there are none. */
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

struct users_answer tokens_add_secret(struct applying *entry, uint64_t id)
{
    struct state_view *view = entry->view;
    struct row token = ROW(TABLE_TOKENS, token, .id = id);
    struct row secret = ROW(TABLE_SECRETS, secret, entry->command->add_token.hash, id);
    struct indexed secrets;
    if (!view_get(view, &token))
        return ANSWER(USERS_NOT_FOUND, not_found, id);
    if (!view_get(view, &secret)) {
        if (find_indexed(view, INDEX_SECRETS, id, (struct bytes){0}, &secrets) &&
            secrets.count >= STATE_SECRETS_MAX)
            return ANSWER(USERS_OVER_LIMIT, over_limit, secrets.count, STATE_SECRETS_MAX);
        view_put(view, &secret);
        (void)view_get(view, &token); /* The put may have moved what the row borrowed. */
    }
    if (secret.secret.token != id)
        return ANSWER(USERS_REJECTED, rejected, 0);
    return ANSWER(USERS_TOKEN, token, info_of(&token.token));
}

struct users_answer tokens_add(struct applying *entry)
{
    struct state_view *view = entry->view;
    const struct users_add_token *add = &entry->command->add_token;
    uint64_t id = view_next_id(view, view->counters.tokens);
    struct directory_row directory;
    struct indexed bound;
    if (id == 0 || view_get(view, &ROW(TABLE_SECRETS, secret, .hash = add->hash)))
        return ANSWER(USERS_REJECTED, rejected, 0);
    if (!directory_find(view, add->directory, &directory))
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    if (find_indexed(view, INDEX_TOKENS, add->directory.len, add->directory, &bound) &&
        bound.count >= DIRECTORY_TOKENS_MAX)
        return ANSWER(USERS_OVER_LIMIT, over_limit, bound.count, DIRECTORY_TOKENS_MAX);
    view->counters.tokens = id;
    view_put(view, &ROW(TABLE_TOKENS, token, id, add->name, add->role, add->directory,
                        entry->time_ms, add->expires_ms));
    return tokens_add_secret(entry, id);
}

struct users_answer tokens_revoke(struct state_view *view, uint64_t id)
{
    struct indexed secrets;
    if (!view_delete(view, &ROW(TABLE_TOKENS, token, .id = id)))
        return ANSWER(USERS_NOT_FOUND, not_found, id);
    while (find_indexed(view, INDEX_SECRETS, id, (struct bytes){0}, &secrets)) {
        struct bytes hash = get_raw(&secrets.rest, TOKEN_HASH_BYTES);
        (void)view_delete(view, &ROW(TABLE_SECRETS, secret, .hash = hash));
    }
    return ANSWER(USERS_DELETED, deleted, id);
}

void tokens_revoke_bound(struct state_view *view, struct bytes directory)
{
    struct indexed bound;
    while (find_indexed(view, INDEX_TOKENS, directory.len, directory, &bound))
        (void)tokens_revoke(view, key_get_number(&bound.rest));
}
