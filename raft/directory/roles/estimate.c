/* Estimates the work that a command causes by changing roles. This affects only scheduling. */
#include "raft/directory/roles/roles_private.h"
#include "raft/directory/store/links.h"

/* The estimated work of changing one user's roles, and of reading one membership. */
#define USER_WORK (10 * WORK_US)
#define LINK_WORK WORK_US
/* The estimated work of validating, indexing and auditing one byte of role rules. */
#define RULE_BYTE_WORK 300u
/* The sample visits at most this many groups, and this many of their members. */
#define SAMPLE_MAX 128u

struct roles_sample {
    const struct state_view *view;
    uint64_t directory;
    uint64_t groups[SAMPLE_MAX];
    unsigned count, members;
    bool is_whole; /* Assume that every user is affected, also when the sample overflows. */
    uint64_t work;
};

static void add_group(struct roles_sample *sample, uint64_t id)
{
    for (unsigned i = 0; i < sample->count; i++)
        if (sample->groups[i] == id)
            return;
    if (sample->count < SAMPLE_MAX)
        sample->groups[sample->count++] = id;
    else
        sample->is_whole = true;
}

static void add_parents(struct roles_sample *sample, uint64_t ref)
{
    struct map_range ranks = links_ranks(sample->view, sample->directory, ref);
    sample->work += LINK_WORK * (ranks.end - ranks.first);
}

static uint64_t count_rows(const struct roles_sample *sample, enum table table)
{
    struct row like = row_of_directory(table, sample->directory);
    struct map_range range = view_range(sample->view, &like, 1);
    return range.end - range.first;
}

/* Adds the work for the members and subgroups of the sampled groups, and returns the estimate. */
static struct roles_estimate descend(struct roles_sample *sample)
{
    const struct state_view *view = sample->view;
    uint64_t directory = sample->directory;
    for (unsigned i = 0, links = 0; i < sample->count && !sample->is_whole; i++) {
        uint64_t id = sample->groups[i], group = ref_of(ITEM_GROUP, id);
        sample->work += USER_WORK * links_count_members(view, directory, id);
        add_parents(sample, group);
        for (uint64_t ref = 0; sample->members++ < SAMPLE_MAX &&
                               (ref = links_members_next(view, directory, group, ref)) != 0;)
            add_parents(sample, ref);
        for (uint64_t inner = 0; !sample->is_whole &&
                                 (inner = links_subgroups_next(view, directory, id, inner)) != 0;) {
            sample->is_whole = ++links > SAMPLE_MAX;
            add_group(sample, inner);
        }
    }
    if (sample->is_whole)
        sample->work =
            USER_WORK * (count_rows(sample, TABLE_USERS) + count_rows(sample, TABLE_GROUPS)) +
            2 * LINK_WORK * count_rows(sample, TABLE_MEMBERS);
    return (struct roles_estimate){sample->work, sample->is_whole || sample->count > 0 ||
                                                     sample->members > SAMPLE_MAX};
}

/* Samples a SCIM write to a group. The estimate is made before all earlier log entries are applied,
 * and one of those may give the group a role. So subgroups in the request are counted even if the
 * group has no role now. `scim->members` may be malformed. */
static void add_scim(struct roles_sample *sample, const struct users_scim *scim)
{
    bool gives = role_mask_any(
        role_masks_get(sample->view, sample->directory, ref_of(ITEM_GROUP, scim->id)));
    struct reader in = reader_of(scim->members);
    bool replaces = scim->members.len > 0 && get_u8(&in) == MEMBERS_REPLACE;
    if (gives && (replaces || scim->verb == SCIM_CREATE || scim->verb == SCIM_DELETE))
        add_group(sample, scim->id);
    for (uint64_t previous = 0; !in.bad && reader_left(&in) > 0 && !sample->is_whole;) {
        struct member_change change = member_change_get(&in, &previous);
        sample->work += gives ? USER_WORK : 0;
        if (ref_type(change.ref) == ITEM_GROUP)
            add_group(sample, ref_id(change.ref));
        else if (change.remove && sample->members++ < SAMPLE_MAX)
            add_parents(sample, change.ref);
    }
}

/* Returns true if the command may change the roles of every user. It is called for changes to a
 * directory or its role rules, and for a mapping in a directory that has no roles yet. */
static bool concerns_all(const struct users_admin *admin, struct profile_row profile)
{
    if (admin->wanted.type == ADMIN_MAPPING || admin->wanted.type == ADMIN_RULE)
        return profile.never_live == 0;
    return admin->verb == ADMIN_LOAD || admin->verb == ADMIN_RELEASE || profile.rehearses != 0 ||
           admin_has(&admin->wanted, ADMIN_DIRECTORY_default_role);
}

static struct roles_estimate estimate_known(const struct state_view *view,
                                            const struct users_command *command)
{
    const struct admin_object *wanted = &command->admin.wanted;
    struct bytes name = roles_directory_of(command);
    bool is_scim =
        command->kind == USERS_SCIM && command->scim.type == ITEM_GROUP && command->scim.id != 0;
    if (!is_scim && name.len == 0)
        return (struct roles_estimate){0};
    struct directory_row directory = {0};
    if (!is_scim && command->admin.verb == ADMIN_LOAD)
        directory.number = wanted->directory.load;
    else if (!directory_find(view, is_scim ? command->scope.directory : name, &directory) ||
             (is_scim && directory.grants == 0))
        return (struct roles_estimate){0};
    struct roles_sample sample = {view, .directory = directory.number};
    if (is_scim)
        add_scim(&sample, &command->scim);
    else if (wanted->type == ADMIN_MAPPING && directory.grants != 0)
        add_group(&sample, wanted->mapping.group);
    else
        sample.is_whole = concerns_all(&command->admin, directory_profile(view, directory.number));
    return descend(&sample);
}

static struct roles_estimate estimate_unmap(const struct state_view *view,
                                            const struct users_command *command)
{
    const struct admin_own_role *role = &command->admin.wanted.own_role;
    struct directory_row directory;
    if (command->admin.verb != ADMIN_DELETE || !role_name_is_own(role->name) ||
        !directory_find(view, command->scope.directory, &directory))
        return (struct roles_estimate){0};
    struct roles_sample sample = {view, .directory = directory.number};
    sample.is_whole = role->unmap != 0 && roles_is_used(view, directory.number, role->name);
    return (struct roles_estimate){
        descend(&sample).work + LINK_WORK * count_rows(&sample, TABLE_WAITING), true};
}

/* Estimates the work that role rules cause, when a command replaces them or updates a user. An
 * update can change which rules match the user, and all its groups must then be searched to see
 * which roles it keeps. */
static uint64_t rules_work(const struct state_view *view, const struct users_command *command)
{
    bool replaces = command->kind == USERS_ADMIN && command->admin.wanted.type == ADMIN_RULE;
    bool changes_user =
        command->kind == USERS_SCIM && command->scim.type == ITEM_USER && command->scim.id != 0;
    struct directory_row directory;
    if (!(replaces || changes_user) || !directory_find(view, command->scope.directory, &directory))
        return 0;
    struct roles_sample sample = {view, .directory = directory.number};
    if (replaces)
        return RULE_BYTE_WORK *
               (roles_rules(view, directory.number).len + command->admin.wanted.rule.list.len);
    if (directory.grants != 0 && roles_rules(view, directory.number).len > 0)
        add_parents(&sample, ref_of(ITEM_USER, command->scim.id));
    return sample.work;
}

/* A write to a group may bring back the role mapping of a deleted group (waiting.h), which can
 * affect every user. So `may_exceed` is set if the directory has such mappings. */
struct roles_estimate roles_estimate(const struct state_view *view,
                                     const struct users_command *command)
{
    if (command->kind == USERS_ADMIN && command->admin.wanted.type == ADMIN_OWN_ROLE)
        return estimate_unmap(view, command);
    struct roles_estimate estimate = estimate_known(view, command);
    struct directory_row directory;
    if (command->kind == USERS_SCIM && command->scim.type == ITEM_GROUP &&
        command->scim.change.len > 0 && directory_find(view, command->scope.directory, &directory))
        estimate.may_exceed |= view_retained_bytes(view, directory.number, TABLE_WAITING) > 0;
    estimate.work += rules_work(view, command);
    return estimate;
}
