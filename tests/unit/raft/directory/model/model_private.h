/* What the files of the model share. */
#ifndef ROLLCALL_TESTS_DIRECTORY_MODEL_PRIVATE_H
#define ROLLCALL_TESTS_DIRECTORY_MODEL_PRIVATE_H

#include "tests/unit/raft/directory/model/model.h"

#include <stdlib.h>
#include <string.h>

#define RESULT(KIND, arm, ...) ((struct users_answer){.kind = (KIND), .arm = {__VA_ARGS__}})

/* The capacity of a list is the power of two that `next` needs. */
static inline size_t capacity_for(uint64_t count)
{
    size_t capacity = 1;
    while (capacity < count)
        capacity *= 2;
    return capacity;
}

static inline void *resized(void *at, uint64_t count, size_t size)
{
    void *more = realloc(at, capacity_for(count) * size);
    assert(more != nullptr);
    return more;
}

static inline void *duplicated(const void *at, uint64_t count, size_t size)
{
    return count > 0 ? memcpy(resized(nullptr, count, size), at, count * size) : nullptr;
}

#define APPEND(list, item)                                                 \
    do {                                                                   \
        if (((list).next & ((list).next - 1)) == 0)                        \
            (list).at = resized((list).at, (list).next + 1, sizeof(item)); \
        (list).at[(list).next++] = (item);                                 \
    } while (0)
#define REMOVE(list, position)                                  \
    memmove((list).at + (position), (list).at + (position) + 1, \
            (--(list).next - (position)) * sizeof(*(list).at))
#define DUPLICATE(list) ((list).at = duplicated((list).at, (list).next, sizeof(*(list).at)))

static inline uint64_t id_after(const struct model *m, uint64_t last)
{
    return (last > m->id_base ? last : m->id_base) + 1;
}

static inline uint64_t time_of_rows(const struct model *m)
{
    return m->format >= FORMAT_ROWS ? m->wall_ms : 0;
}

static inline bool is_listed(const struct condition *condition, uint64_t tag)
{
    bool listed = false;
    for (size_t i = 0; i + 8 <= condition->tags.len; i += 8) {
        uint64_t at;
        memcpy(&at, condition->tags.at + i, 8); /* little-endian, like every machine here */
        listed |= at == tag;
    }
    return listed;
}

static inline bool holds(const struct users_command *command, uint64_t tag)
{
    const struct condition *match = &command->if_match, *none = &command->if_none_match;
    if (match->kind == CONDITION_LIST && !is_listed(match, tag))
        return false;
    return none->kind != CONDITION_ANY && !(none->kind == CONDITION_LIST && is_listed(none, tag));
}

static inline bool is_over_quota(const struct model_directory *d, uint64_t bytes)
{
    return d->quota_bytes != 0 && bytes > d->quota_bytes && bytes > d->bytes;
}

/* The attributes that the model knows. The name of a group is its displayName. */
struct model_document {
    struct bytes login, name;
    bool inactive;
};

/* model_scim.c: gives what a document or its operations set, and leaves the other attributes. */
void model_read_change(const struct users_scim *scim, struct model_document *document);
/* Carries out a SCIM, STAGE or FINISH command. */
struct users_answer model_scim(const struct model *m, struct model_directory *d,
                               const struct users_command *command);
/* Removes the parts of this FINISH, and returns how many there were. */
uint32_t model_drop_parts(const struct model *m, struct model_directory *d,
                          const struct users_finish *finish);

/* model_users.c: model_write_user takes a SCIM command, and the other a command of /users. */
struct users_answer model_write_user(const struct model *m, struct model_directory *d,
                                     const struct users_command *command);
struct users_answer model_write_simple(const struct model *m, struct model_directory *d,
                                       const struct users_command *command);

/* model_groups.c */
struct users_answer model_write_group(const struct model *m, struct model_directory *d,
                                      const struct users_command *command);
/* Ends the memberships of a deleted user or group. */
void model_leave(const struct model *m, struct model_directory *d, uint64_t ref);

#endif
