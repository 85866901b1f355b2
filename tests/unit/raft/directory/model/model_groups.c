/* The model's groups. A command makes a whole new list of members, which then replaces the old. */
#include "tests/unit/raft/directory/model/model_private.h"

struct model_group *model_group(const struct model_directory *d, uint64_t id)
{
    for (uint64_t i = 0; i < d->groups.next; i++)
        if (d->groups.at[i].id == id)
            return &d->groups.at[i];
    return nullptr;
}

const struct model_member *model_member(const struct model_group *group, uint64_t ref)
{
    for (uint64_t i = 0; i < group->members.next; i++)
        if (group->members.at[i].ref == ref)
            return &group->members.at[i];
    return nullptr;
}

struct model_group model_group_copy(const struct model_group *group)
{
    struct model_group copy = *group;
    DUPLICATE(copy.members);
    return copy;
}

static uint64_t bytes_of_group(const struct model_group *group)
{
    return strlen("{\"displayName\":\"\"}") + group->name.len + 64 * group->members.next;
}

static void remove_member(struct model_group *group, const struct model_member *member)
{
    assert(group->members.at != nullptr);
    uint64_t position = (uint64_t)(member - group->members.at);
    REMOVE(group->members, position);
}

void model_leave(const struct model *m, struct model_directory *d, uint64_t ref)
{
    for (uint64_t i = 0; i < d->groups.next; i++) {
        struct model_group *group = &d->groups.at[i];
        const struct model_member *member = model_member(group, ref);
        if (member == nullptr)
            continue;
        d->bytes -= bytes_of_group(group);
        remove_member(group, member);
        d->bytes += bytes_of_group(group);
        group->index = m->index;
    }
}

static bool exists(const struct model_directory *d, uint64_t ref)
{
    return ref_type(ref) == ITEM_USER ? model_user(d, ref_id(ref)) != nullptr
                                      : model_group(d, ref_id(ref)) != nullptr;
}

/* Gives `now` its members, and returns how many were skipped. */
static uint32_t change_members(const struct model *m, const struct model_directory *d,
                               const struct model_group *old, struct bytes change,
                               struct model_group *now)
{
    struct reader in = reader_of(change);
    uint32_t skipped = 0;
    if (change.len > 0 && get_u8(&in) == MEMBERS_REPLACE)
        now->members.next = 0;
    for (uint64_t previous = 0; reader_left(&in) > 0;) {
        struct member_change wish = member_change_get(&in, &previous);
        const struct model_member *present = model_member(now, wish.ref);
        const struct model_member *former = model_member(old, wish.ref);
        struct model_member member = {wish.ref, former != nullptr ? former->index : m->index};
        if (wish.remove && present != nullptr)
            remove_member(now, present);
        else if (!wish.remove && !exists(d, wish.ref))
            skipped++;
        else if (!wish.remove && present == nullptr)
            APPEND(now->members, member);
    }
    return skipped;
}

static bool same_group(const struct model_group *a, const struct model_group *b)
{
    bool same = bytes_equal(a->name, b->name) && a->members.next == b->members.next;
    for (uint64_t i = 0; same && i < a->members.next; i++)
        same = model_member(b, a->members.at[i].ref) != nullptr;
    return same;
}

/* A new group has the index 0, and is not in the list yet. */
static struct users_answer store_group(const struct model *m, struct model_directory *d,
                                       struct model_group *old, const struct users_scim *scim)
{
    struct model_document document = {.name = old->name};
    model_read_change(scim, &document);
    for (uint64_t i = 0; i < d->groups.next; i++) {
        const struct model_group *other = &d->groups.at[i];
        if (other != old && model_same_email(other->name, document.name))
            return RESULT(USERS_SCIM_REFUSED, scim_refused, SCIM_NAME_TAKEN, 0,
                          ref_of(ITEM_GROUP, other->id));
    }
    struct model_group now = model_group_copy(old);
    now.name = document.name;
    uint32_t skipped = change_members(m, d, old, scim->members, &now);
    uint64_t bytes = d->bytes + bytes_of_group(&now) - (old->index != 0 ? bytes_of_group(old) : 0);
    bool removes = false;
    for (uint64_t i = 0; i < old->members.next; i++)
        removes |= model_member(&now, old->members.at[i].ref) == nullptr;
    bool is_spared = m->format >= FORMAT_WARNINGS && removes && 8 * bytes <= 9 * d->quota_bytes;
    if (is_over_quota(d, bytes) && !is_spared) {
        free(now.members.at);
        return RESULT(USERS_OVER_LIMIT, over_limit, d->bytes, d->quota_bytes);
    }
    if (!same_group(old, &now)) {
        now.index = m->index;
        d->modified_ms = time_of_rows(m);
        d->bytes = bytes;
    }
    free(old->members.at);
    if (old->index == 0) {
        APPEND(d->groups, now);
        d->last_group = now.id;
    } else {
        *old = now;
    }
    return RESULT(USERS_SCIM_DONE, scim_done, ref_of(ITEM_GROUP, now.id), now.index, skipped);
}

struct users_answer model_write_group(const struct model *m, struct model_directory *d,
                                      const struct users_command *command)
{
    const struct users_scim *scim = &command->scim;
    if (scim->verb == SCIM_CREATE)
        return store_group(m, d, &(struct model_group){.id = id_after(m, d->last_group)}, scim);
    struct model_group *group = model_group(d, scim->id);
    if (group == nullptr)
        return RESULT(USERS_NOT_FOUND, not_found, scim->id);
    if (!holds(command, group->index))
        return RESULT(USERS_CONDITION_FAILED, condition_failed, scim->id, group->index);
    if (scim->verb != SCIM_DELETE)
        return store_group(m, d, group, scim);
    uint64_t position = (uint64_t)(group - d->groups.at), ref = ref_of(ITEM_GROUP, scim->id);
    d->bytes -= bytes_of_group(group);
    d->modified_ms = time_of_rows(m);
    d->deleted_groups++;
    free(group->members.at);
    REMOVE(d->groups, position);
    model_leave(m, d, ref);
    return RESULT(USERS_SCIM_DONE, scim_done, ref, m->index, 0);
}
