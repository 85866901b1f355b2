/* The change feed: the indexes of users and of deleted users, merged by version. */
#include "raft/directory/store/search.h"

#include "raft/directory/protocol/key.h"

static void seek(struct map_cursor *cursor, const struct state_view *view, enum view_index index,
                 uint64_t directory, uint64_t after, uint64_t id)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, index, directory);
    struct map_range range = map_prefix(&view->indexes, writer_bytes(&key));
    key_put_number(&key, after + 1);
    key_put_number(&key, ITEM_USER);
    key_put_number(&key, id);
    range.first = map_prefix(&view->indexes, writer_bytes(&key)).end;
    map_seek(cursor, &view->indexes, range);
}

/* Reads the next key of INDEX_CHANGES or INDEX_DELETED_USERS. The result is a struct tombstone_row,
 * because the keys of both indexes have the same fields as a tombstone's key. */
static bool next_key(struct map_cursor *cursor, struct tombstone_row *ret_key)
{
    struct map_row next;
    if (!map_next(cursor, &next))
        return false;
    struct reader in = reader_of(bytes_from(next.key, 1));
    ret_key->directory = key_get_number(&in);
    ret_key->version = key_get_number(&in);
    ret_key->type = key_get_number(&in);
    ret_key->id = key_get_number(&in);
    return true;
}

/* next_user and next_tombstone return an item with id 0 when the cursor is at its end. */
static struct user next_user(struct map_cursor *cursor, const struct state_view *view)
{
    struct user user = {.id = 0};
    struct tombstone_row key;
    bool found = !next_key(cursor, &key) || search_get(view, key.directory, key.id, &user);
    assert(found);
    return user;
}

static struct tombstone next_tombstone(struct map_cursor *cursor, const struct state_view *view)
{
    struct row row = {.table = TABLE_TOMBSTONES, .tombstone = {.id = 0}};
    bool found = !next_key(cursor, &row.tombstone) || view_get(view, &row);
    assert(found);
    return (struct tombstone){row.tombstone.id, row.tombstone.version, row.tombstone.time_ms};
}

bool feed_next(const struct state_view *view, const struct directory_row *directory,
               struct feed_position *position, uint32_t limit, struct writer *out, bool *ret_last)
{
    uint64_t after = position->after, id = position->id;
    uint64_t begin = after == 0 && position->begin == 0 ? view->index : position->begin;
    uint64_t known = after > begin ? after : begin;
    if (directory->floor == 0 || known < directory->floor)
        return false;
    struct map_cursor changes, tombstones;
    seek(&changes, view, INDEX_CHANGES, directory->number, after, id);
    seek(&tombstones, view, INDEX_DELETED_USERS, directory->number, known, 0);
    struct user user = next_user(&changes, view);
    struct tombstone tombstone = next_tombstone(&tombstones, view);
    for (uint32_t count = 0; user.id + tombstone.id != 0 && (limit == 0 || count < limit);
         count++) {
        bool deleted = user.id == 0 || (tombstone.id != 0 && tombstone.index < user.index);
        if (writer_room(out) < (deleted ? TOMBSTONE_PACKED_BYTES : user_packed_bytes(&user)))
            break;
        if (deleted) {
            after = tombstone.index;
            id = 0;
            tombstone_put(out, &tombstone);
            tombstone = next_tombstone(&tombstones, view);
        } else {
            struct user sent = user;
            user = next_user(&changes, view);
            sent.is_tied = user.index == sent.index;
            after = sent.index - sent.is_tied;
            id = sent.is_tied ? sent.id : 0;
            user_put(out, &sent);
        }
    }
    *ret_last = user.id == 0 && tombstone.id == 0;
    if (*ret_last && after < view->index)
        after = view->index;
    *position = (struct feed_position){after, begin, id};
    return true;
}
