/*
 * An import can keep the ids in its file. That takes two steps, so that the order of a file does
 * not matter:
 *
 *  1. RESERVE raises the directory's last id, and answers with the previous value. The ids in
 *     between are now reserved: no ordinary creation will get one, and no directory of this name
 *     has ever used one.
 *  2. KEEP creates a user or a group under one of these ids. The state does not remember which ids
 *     are reserved for whom, so only an administrator may send KEEP.
 */
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/store/values.h"

static uint64_t *last_of(struct directory_row *directory, enum item_type type)
{
    return type == ITEM_USER ? &directory->last_id : &directory->last_group;
}

struct users_answer ids_reserve(struct applying *entry)
{
    struct counters_row *counters = &entry->view->counters;
    uint64_t ref = entry->command->reserve.ref, id = ref_id(ref), index = entry->view->index;
    if (id > USERS_KEPT_ID_MAX)
        return ANSWER(USERS_REJECTED, rejected, 0);
    uint64_t *last = last_of(&entry->directory, ref_type(ref));
    uint64_t before = larger(*last, counters->id_base);
    if (id > before) {
        *last = id;
        counters->id_lead = larger(counters->id_lead, larger(id, index) - index);
    }
    return ANSWER(USERS_SCIM_DONE, scim_done, .ref = ref_of(ref_type(ref), before));
}

/* Returns true if a user or group has this id. A deleted group still counts until groups_sweep has
 * removed its leftover rows, which a new group with the same id would otherwise inherit. */
static bool is_in_use(const struct applying *entry, uint64_t ref)
{
    uint64_t directory = entry->directory.number;
    struct row row = row_of_ref(directory, ref);
    return view_get(entry->view, &row) ||
           (ref_type(ref) == ITEM_GROUP &&
            view_get(entry->view, &ROW(TABLE_DEAD_GROUPS, dead_group, directory, ref_id(ref))));
}

static bool is_creation(const struct users_command *command)
{
    uint8_t verb = command->kind == USERS_SCIM ? command->scim.verb : 0;
    return command->kind == USERS_CREATE ||
           ((verb == SCIM_CREATE || verb == SCIM_CREATE_SIMPLE || verb == SCIM_CREATE_NUMBERED) &&
            command->scim.members.len == 0);
}

struct users_answer ids_keep(struct applying *entry)
{
    const struct users_command *keep = entry->command;
    const struct counters_row *counters = &entry->view->counters;
    uint64_t id = keep->keep.id;
    struct users_command create;
    if (users_command_decode(keep->keep.create, &create) != 0 || !is_creation(&create))
        return ANSWER(USERS_REJECTED, rejected, 0);
    bool is_scim = create.kind == USERS_SCIM;
    enum item_type type = is_scim && create.scim.type == ITEM_GROUP ? ITEM_GROUP : ITEM_USER;
    if (id <= counters->id_base || id > *last_of(&entry->directory, type))
        return ANSWER(USERS_REJECTED, rejected, 0);
    if (is_in_use(entry, ref_of(type, id)))
        return ANSWER(USERS_CONDITION_FAILED, condition_failed, id, 0);
    entry->command = &create;
    entry->kept_id = id;
    struct users_answer answer = is_scim ? scim_write(entry, &create.scim) : users_create(entry);
    entry->command = keep;
    return answer.kind == USERS_CREATED
               ? ANSWER(USERS_SCIM_DONE, scim_done, .ref = ref_of(type, id),
                        .etag = answer.created.etag)
               : answer;
}
