#include "raft/directory/store/change_index.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/scattered.h"
#include "raft/directory/store/view.h"

struct bytes change_index_key(uint8_t buffer[CHANGE_KEY_BYTES_MAX], uint8_t index,
                              const uint64_t *numbers, size_t count)
{
    struct writer key = writer_of(buffer, CHANGE_KEY_BYTES_MAX);
    put_u8(&key, index);
    for (size_t i = 0; i < count; i++)
        key_put_number(&key, numbers[i]);
    assert(!key.bad);
    return writer_bytes(&key);
}

static void set(struct map *indexes, bool add, struct bytes value, enum view_index index,
                const uint64_t *numbers, size_t count)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    struct bytes key = change_index_key(buffer, (uint8_t)index, numbers, count);
    if (value.len == 0)
        scattered_set(indexes, add, key);
    else
        (void)(add ? map_put(indexes, key, value) : map_delete(indexes, key));
}

static void set_change(struct map *indexes, bool add, uint64_t directory, uint64_t version,
                       struct feed_step step)
{
    static const enum view_index own[] = {[FEED_USER] = INDEX_CHANGES,
                                          [FEED_GROUP] = INDEX_GROUP_CHANGES,
                                          [FEED_DEPARTURE] = INDEX_DEPARTURES,
                                          [FEED_TOMBSTONE] = INDEX_DELETED_USERS};
    const struct bytes none = bytes_of_text("");
    set(indexes, add, none, INDEX_ALL_CHANGES,
        NUMBERS(version, step.kind, step.first, step.second, directory));
    if (step.kind != FEED_REMOVAL && (step.kind != FEED_TOMBSTONE || step.first == ITEM_USER))
        set(indexes, add, none, own[step.kind],
            NUMBERS(directory, version, step.first, step.second));
}

/* Returns the log index up to which the directory's tombstones may be missing. A new directory's
 * `floor` is the index of its creation, which is ignored here because nothing has expired yet. */
static uint64_t floor_of(const struct directory_row *directory)
{
    uint64_t floor = directory->floor > directory->created ? directory->floor : 0;
    return floor > directory->departures_floor ? floor : directory->departures_floor;
}

/* When a directory is loaded from a backup, the change feed gets a start marker and an end marker.
 * The start marker sorts before the loaded rows. The end marker sorts after all changes of the log
 * entry `finished`, and is omitted while `finished` is 0. */
static void set_load(struct map *indexes, bool add, uint64_t directory, uint64_t version,
                     uint64_t finished)
{
    const struct bytes none = bytes_of_text("");
    set(indexes, add, none, INDEX_ALL_CHANGES, NUMBERS(version, 0, 0, 1, directory));
    if (finished != 0)
        set(indexes, add, none, INDEX_ALL_CHANGES,
            NUMBERS(finished, FEED_LOAD, version, 0, directory));
}

void change_index(struct map *indexes, bool add, const struct row *row)
{
    if (row->table == TABLE_USERS) {
        set_change(indexes, add, row->user.directory, row->user.version,
                   (struct feed_step){FEED_USER, ITEM_USER, row->user.id});
    } else if (row->table == TABLE_GROUPS) {
        set_change(indexes, add, row->group.directory, row->group.version,
                   (struct feed_step){FEED_GROUP, row->group.id, 0});
    } else if (row->table == TABLE_MEMBERS) {
        set_change(indexes, add, row->member.directory, row->member.version,
                   (struct feed_step){FEED_GROUP, row->member.group, row->member.member});
    } else if (row->table == TABLE_DEPARTURES) {
        set_change(indexes, add, row->departure.directory, row->departure.version,
                   (struct feed_step){FEED_DEPARTURE, row->departure.group, row->departure.member});
    } else if (row->table == TABLE_TOMBSTONES) {
        set_change(indexes, add, row->tombstone.directory, row->tombstone.version,
                   (struct feed_step){FEED_TOMBSTONE, row->tombstone.type, row->tombstone.id});
    } else if (row->table == TABLE_REMOVALS) {
        set_change(indexes, add, 0, row->removal.version, (struct feed_step){FEED_REMOVAL, 0, 0});
    } else if (row->table == TABLE_LOADS) {
        set_load(indexes, add, row->load.directory, row->load.version, 0);
    } else if (row->table == TABLE_DIRECTORIES) {
        const struct directory_row *directory = &row->directory;
        if (directory->loaded != 0)
            set_load(indexes, add, directory->number, directory->loaded, directory->created);
        set(indexes, add, directory->name, INDEX_DIRECTORIES, NUMBERS(directory->number));
        set(indexes, add, bytes_of_text(""), INDEX_FLOORS,
            NUMBERS(floor_of(directory), directory->number));
    }
}
