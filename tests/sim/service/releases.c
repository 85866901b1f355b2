#include "tests/sim/service/releases.h"

#include "raft/directory/admin/sources.h"
#include "raft/directory/roles/roles.h"
#include "raft/directory/scim/takeover.h"
#include "tests/sim/service/people.h"

#define BEFORE (&world_now->service->before)

static struct bytes text_of(const struct group_row *group, const char *name)
{
    return group->document.len > 0 ? service_text(group->document, name) : bytes_of_text("");
}

static unsigned count_providers(const struct state_view *view, struct bytes directory)
{
    struct row row = {.table = TABLE_TOKENS};
    struct map_cursor cursor;
    unsigned count = 0;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);)
        count += row.token.role == TOKEN_WRITE && bytes_equal(row.token.directory, directory);
    return count;
}

/* Rule 1. */
static unsigned check_release(const struct state_view *view, uint64_t directory,
                              const struct users_command *command, bool is_done)
{
    const struct admin_directory *wanted = &command->admin.wanted.directory;
    struct source_row old = sources_get(BEFORE, directory), now = sources_get(view, directory);
    bool may = !command->is_of_support || directory_profile(BEFORE, directory).never_live != 0;
    RULE(world_now, is_done == (may && (old.type == SOURCE_NONE || wanted->source_choice != 0)),
         "a release is wrongly %s", is_done ? "accepted" : "refused");
    if (!is_done)
        return 0;
    world_now->counts.identities[COUNT_RELEASES]++;
    RULE(world_now,
         now.running == 0 &&
             now.type == (wanted->source_choice == CHOICE_KEEP ? old.type : SOURCE_NONE),
         "a release has left a wrong source");
    struct row row = row_of_directory(TABLE_WAITING, directory);
    RULE(world_now, !view_find_from(view, &row, 1), "a mapping waits after a release");
    for (row = row_of_directory(TABLE_GROUPS, directory); view_find_from(view, &row, 1);
         row.group.id++)
        RULE(world_now,
             row.group.mark != 0 && row.group.writer == WRITER_NONE &&
                 (wanted->is_of_ctl != 0 || text_of(&row.group, "externalId").len == 0),
             "a release has passed over a group");
    unsigned had = count_providers(BEFORE, wanted->name),
             left = count_providers(view, wanted->name);
    RULE(world_now, left == (wanted->is_of_ctl != 0 ? had : 0), "a release has left %u tokens",
         left);
    return had - left + (now.type != old.type);
}

/* Closing a directory leaves a record for each revoked token, and one for its source. */
static unsigned count_closed(const struct state_view *view, uint64_t directory)
{
    return (unsigned)(view_count(BEFORE, TABLE_TOKENS) - view_count(view, TABLE_TOKENS)) +
           (sources_get(BEFORE, directory).type != SOURCE_NONE);
}

/* Rules 2 and 3. */
static void check_takeover(const struct users_command *command, const struct group_row *old,
                           const struct group_row *now)
{
    struct row row = row_of_directory(TABLE_GROUPS, now->directory);
    uint64_t namesakes = 0, marked = 0;
    for (; view_find_from(BEFORE, &row, 1); row.group.id++) {
        if (bytes_equal(text_of(&row.group, "displayName"), text_of(now, "displayName")))
            marked = ++namesakes == 1 && row.group.mark != 0 ? row.group.id : 0;
    }
    RULE(world_now, marked == 0 || old->version != 0, "a marked group is not taken over");
    row = ROW(TABLE_SECRETS, secret, .hash = command->scope.token);
    if (!view_get(BEFORE, &row))
        return;
    bool is_own = old->version == 0 || old->writer == WRITER_NONE ||
                  old->writer == WRITER_NONE + row.secret.token;
    RULE(world_now,
         now->mark == 0 &&
             now->writer == (is_own ? WRITER_NONE + row.secret.token : WRITER_UNKNOWN),
         "a provider's write of a group is not noted");
    RULE(world_now,
         is_own || text_of(old, "externalId").len > 0 || text_of(now, "externalId").len == 0 ||
             roles_of_mapping(BEFORE, now->directory, now->id).len == 0 ||
             directory_profile(BEFORE, now->directory).rehearses != 0 ||
             count_providers(BEFORE, users_directory_of(command)) == 1,
         "a second provider takes a mapped group");
}

/* Rules 2 to 4. Returns true if a mapping has returned. */
static bool check_group(const struct state_view *view, const struct users_command *command,
                        uint64_t directory, uint64_t id)
{
    struct row old = ROW(TABLE_GROUPS, group, directory, .id = id), now = old;
    struct row row = ROW(TABLE_WAITING, waiting, directory, .group = id);
    struct bytes had = roles_of_mapping(BEFORE, directory, id),
                 has = roles_of_mapping(view, directory, id);
    bool is_new = !view_get(BEFORE, &old), has_waited = false, is_due = false;
    if (!view_get(view, &now)) {
        RULE(world_now,
             view_get(view, &row) == (had.len > 0 && text_of(&old.group, "externalId").len > 0),
             "the wrong mappings wait");
        return false;
    }
    check_takeover(command, &old.group, &now.group);
    for (row.waiting.group = 0; view_find_from(BEFORE, &row, 1); row.waiting.group++) {
        if (!bytes_equal(row.waiting.group_key, text_of(&now.group, "externalId")))
            continue;
        has_waited |= bytes_equal(row.waiting.roles, has);
        is_due |= is_new && now.group.created_ms < row.waiting.time_ms + MAPPINGS_WAIT_MS &&
                  bytes_equal(row.waiting.group_name, text_of(&now.group, "displayName"));
    }
    bool returns = !bytes_equal(had, has);
    RULE(world_now, returns ? has_waited && had.len == 0 : !is_due, "a group has a wrong mapping");
    world_now->counts.identities[COUNT_RETURNED_MAPPINGS] += returns;
    return returns;
}

/* Rule 5. The sweep of a deleted directory may take its own roles first. */
static void check_roles(const struct state_view *view, uint64_t directory)
{
    struct row row = row_of_directory(TABLE_WAITING, 0);
    for (; view_find_from(view, &row, 0); row.waiting.group++) {
        uint64_t unknown = people_set_of(row.waiting.roles) & ~people_known(view, directory);
        RULE(world_now, (row.waiting.directory == directory ? unknown : unknown & ~PEOPLE_OWN) == 0,
             "a deleted role waits");
    }
}

unsigned releases_record(const struct state_view *view, const struct users_command *command,
                         const struct users_answer *answer)
{
    struct directory_row home;
    if (command == nullptr || answer->replayed || answer->index != view->index ||
        BEFORE->index == 0 || answer->kind == USERS_FROZEN ||
        !directory_find(BEFORE, users_directory_of(command), &home))
        return 0;
    struct directory_row left;
    check_roles(view, directory_find(view, home.name, &left) ? left.number : UINT64_MAX);
    if (command->kind == USERS_ADMIN && command->admin.verb == ADMIN_RELEASE)
        return check_release(view, home.number, command, answer->kind == USERS_OBJECT);
    if (command->kind == USERS_ADMIN && command->admin.verb == ADMIN_CLOSE)
        return answer->kind == USERS_DONE ? count_closed(view, home.number) : 0;
    return (command->kind == USERS_SCIM || command->kind == USERS_FINISH) &&
           answer->kind == USERS_SCIM_DONE && ref_type(answer->scim_done.ref) == ITEM_GROUP &&
           directory_profile(view, home.number).match == MATCH_EXTERNAL_ID &&
           check_group(view, command, home.number, ref_id(answer->scim_done.ref));
}
