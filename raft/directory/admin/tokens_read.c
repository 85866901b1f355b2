/* Finding a directory's tokens, and revoked secrets. */
#include "raft/directory/admin/admin_private.h"
#include "raft/directory/protocol/key.h"

uint64_t tokens_next_bound(const struct state_view *view, struct bytes directory, uint64_t after)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_TOKENS, directory.len);
    put_raw(&key, directory);
    return view_index_next(view, key, after);
}

/* Loading a backup can bring a revoked secret back, so one secret may be revoked twice. This
 * function finds the latest revocation. */
bool tokens_find_revoked(const struct state_view *view, struct bytes hash,
                         struct revoked_row *ret_revoked)
{
    uint8_t buffer[MAP_KEY_MAX], found[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_REVOKED, 0);
    struct map_row latest;
    put_raw(&key, hash);
    if (!map_find_from(&view->indexes, writer_bytes(&key), writer_len(&key), found, &latest))
        return false;
    struct reader rest = reader_of(bytes_from(latest.key, writer_len(&key)));
    struct row row = ROW(TABLE_REVOKED, revoked, .hash = hash);
    row.revoked.version = UINT64_MAX - key_get_number(&rest);
    row.revoked.directory = key_get_number(&rest);
    if (!view_get(view, &row))
        return false;
    *ret_revoked = row.revoked;
    return true;
}
