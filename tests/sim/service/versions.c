#include "tests/sim/service/versions.h"

#include "raft/directory/protocol/mapping.h"
#include "raft/directory/roles/headcount.h"
#include "raft/directory/roles/roles.h"
#include "raft/directory/store/links.h"
#include "raft/directory/store/person.h"

#include <inttypes.h>

#define BEFORE (&world_now->service->before)

/* A customer sends at most one tag. */
static bool matches(const struct condition *condition, struct bytes roles)
{
    struct reader in = reader_of(condition->tags);
    if (condition->kind == CONDITION_NONE || roles.len == 0)
        return false;
    return condition->kind == CONDITION_ANY || get_u64(&in) == mapping_etag(roles);
}

static void check_conditions(const struct state_view *view, uint64_t directory,
                             const struct users_command *command, const struct users_answer *answer)
{
    uint64_t group = command->admin.wanted.mapping.group;
    struct bytes mapped = roles_of_mapping(BEFORE, directory, group), roles = mapped;
    struct row row = {TABLE_WAITING, .waiting = {directory, .group = group}};
    if (roles.len == 0 && command->admin.verb == ADMIN_DELETE && view_get(BEFORE, &row))
        roles = row.waiting.roles;
    bool holds = (command->if_match.kind == CONDITION_NONE || matches(&command->if_match, roles)) &&
                 !matches(&command->if_none_match, roles);
    RULE(world_now, holds == (answer->kind != USERS_CONDITION_FAILED),
         "a conditional write of a mapping wrongly gets answer %u", answer->kind);
    if (holds)
        return;
    world_now->counts.identities[COUNT_OVERTAKEN_MAPPINGS]++;
    RULE(world_now, answer->condition_failed.etag == mapping_etag(roles), "a 412 has a wrong ETag");
    RULE(world_now, bytes_equal(mapped, roles_of_mapping(view, directory, group)),
         "a write that got 412 has changed a mapping");
}

/* Searches upward from the user, whereas the product descends from the group. */
static bool is_within(const struct state_view *view, uint64_t directory, uint64_t user,
                      uint64_t group)
{
    uint64_t queue[HEADCOUNT_GROUPS_MAX] = {ref_of(ITEM_USER, user)};
    for (size_t at = 0, count = 1; at < count; at++) {
        for (uint64_t ref = 0; (ref = links_groups_next(view, directory, queue[at], ref)) != 0;) {
            size_t seen = 0;
            if (ref_id(ref) == group)
                return true;
            while (seen < count && queue[seen] != ref)
                seen++;
            if (seen == count && count < ARRAY_LEN(queue))
                queue[count++] = ref;
        }
    }
    return false;
}

static void check_headcount(const struct state_view *view, uint64_t directory, uint64_t group)
{
    uint64_t users = 0;
    for (struct row row = row_of_directory(TABLE_USERS, directory); view_find_from(view, &row, 1);
         row.user.id++)
        users += (row.user.flags & PERSON_INACTIVE) == 0 &&
                 is_within(view, directory, row.user.id, group);
    struct headcount count = headcount_of(view, directory, group);
    RULE(world_now, count.users == users && !count.is_partial,
         "a mapping counts %" PRIu64 " active users instead of %" PRIu64, count.users, users);
}

void versions_check(const struct state_view *view, const struct users_command *command,
                    const struct users_answer *answer)
{
    struct directory_row directory;
    if (command == nullptr || command->kind != USERS_ADMIN ||
        command->admin.wanted.type != ADMIN_MAPPING || BEFORE->index == 0 ||
        answer->index != view->index || !directory_find(view, command->scope.directory, &directory))
        return;
    if (answer->kind == USERS_DONE || answer->kind == USERS_CONDITION_FAILED)
        check_conditions(view, directory.number, command, answer);
    if (answer->kind == USERS_DONE && command->admin.verb == ADMIN_PUT)
        check_headcount(view, directory.number, command->admin.wanted.mapping.group);
}
