#include "raft/directory/admin/provider.h"

uint64_t provider_next_bound(const struct state_view *view, struct bytes directory, uint64_t after)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_WRITERS, directory.len);
    put_raw(&key, directory);
    return view_index_next(view, key, after);
}

enum provider_kind provider_kind_of(const struct state_view *view,
                                    const struct directory_row *directory,
                                    struct provider_token token)
{
    if (token.id == SOURCE_TOKEN_ID)
        return PROVIDER_TEMPORARY;
    if (token.role != TOKEN_WRITE)
        return PROVIDER_NONE;
    if (token.is_bound)
        return bytes_equal(token.name, bytes_of_text(TOKEN_OF_UPLOAD)) ? PROVIDER_TEMPORARY
                                                                       : PROVIDER_BOUND;
    if (bytes_equal(token.name, bytes_of_text(TOKEN_OF_CONSOLE)) ||
        provider_next_bound(view, directory->name, 0) != 0)
        return PROVIDER_NONE;
    struct profile_row profile = directory_profile(view, directory->number);
    if (profile.match != MATCH_USER_NAME || profile.provider_state == PROVIDER_CLOSED)
        return PROVIDER_NONE;
    return token.id != 0 ? PROVIDER_UNBOUND : PROVIDER_OF_FILE;
}

/* A command has only the name of a token of the token file. The state knows that this is a `write`
 * token if a worker has reported it as that of the last pass. */
static bool is_file_writer(const struct applying *entry)
{
    if (entry->actor.len == 0)
        return false;
    struct connection_row connection = directory_connection(entry->view, entry->directory.number);
    return connection.token_kind == PROVIDER_OF_FILE &&
           bytes_equal(connection.token_name, entry->actor);
}

bool provider_sent_command(const struct applying *entry, unsigned role)
{
    if (entry->view->counters.format < FORMAT_CONNECTION)
        return false;
    if (entry->token == 0)
        role = is_file_writer(entry) ? TOKEN_WRITE : TOKEN_NONE;
    struct provider_token token = {entry->token, entry->actor, role, entry->is_bound};
    return provider_kind_of(entry->view, &entry->directory, token) != PROVIDER_NONE;
}
