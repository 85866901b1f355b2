#include "raft/directory/admin/rules.h"

#include "raft/directory/admin/admin_private.h"
#include "raft/directory/admin/warnings.h"
#include "raft/directory/roles/kept.h"
#include "raft/directory/roles/roles.h"
#include "raft/directory/store/rule_index.h"

bool rules_row_valid(const struct rules_row *row)
{
    return row->id == 0 && row->list.len > 0 && rule_list_valid(row->list);
}

bool rules_lack_role(const struct state_view *view, const struct rules_row *row,
                     struct users_answer *ret_refusal)
{
    struct bytes list = row->list;
    for (struct role_rule rule; rule_list_next(&list, &rule);)
        if (catalogue_lacks(view, row->directory, rule.roles, ret_refusal))
            return true;
    return false;
}

/* --- the warning ------------------------------------------------------------------------------ */

static bool reads_roles(const struct state_view *view, uint64_t directory)
{
    struct rule_attributes attributes = rule_index_attributes(view, directory);
    unsigned count = attributes.count;
    return rule_attributes_add(&attributes, bytes_of_text("roles.value")) < count;
}

/* Begins or ends the old form of the warning `roles_kept`. Before FORMAT_CAUSES, that warning was
 * one flag for the whole directory, whereas later formats mark individual users (roles/kept.h). The
 * flag is stored as `has_old_cause`, so that rules_follow_patch can still end it after an
 * upgrade. */
static void set_warning(struct applying *entry, bool stands)
{
    warnings_set(entry->view, &entry->directory, WARNING_ROLES_KEPT,
                 (struct warning_values){.has_old_cause = stands}, entry->time_ms);
}

static struct warning_state warning_in(const struct profile_row *profile)
{
    return warning_states_get(profile->warning_states, WARNING_ROLES_KEPT);
}

void rules_follow_patch(struct applying *entry, struct bytes operations)
{
    struct roles_patch patch = kept_read_patch(operations);
    if (!(patch.adds_text || patch.replaces) || !reads_roles(entry->view, entry->directory.number))
        return;
    struct profile_row profile = directory_profile(entry->view, entry->directory.number);
    if (entry->view->counters.format < FORMAT_CAUSES ||
        warning_in(&profile).values.has_old_cause != 0)
        set_warning(entry, !patch.replaces);
}

void rules_settle_warning(struct state_view *view, const struct directory_row *directory,
                          uint64_t now_ms)
{
    struct profile_row profile = directory_profile(view, directory->number);
    struct warning_state state = warning_in(&profile);
    bool has_cause = kept_has_active_user(view, &profile) && reads_roles(view, directory->number);
    struct warning_values values = {.has_old_cause = state.values.has_old_cause,
                                    .has_marked_users = has_cause};
    if (has_cause != (state.values.has_marked_users != 0))
        warnings_set(view, directory, WARNING_ROLES_KEPT, values, now_ms);
}

/* --- replacing -------------------------------------------------------------------------------- */

/* Finds the rule in `list` with the same attribute and value as `like`, and returns its roles. The
 * result is empty if there is no such rule. */
static struct bytes roles_in(struct bytes list, struct role_rule like)
{
    for (struct role_rule rule; rule_list_next(&list, &rule); work_meter += 20)
        if (bytes_equal(rule.value, like.value) && bytes_equal(rule.attribute, like.attribute))
            return rule.roles;
    return (struct bytes){0};
}

static void record(const struct applying *entry, struct role_rule rule, struct bytes old,
                   struct bytes now)
{
    struct admin_object before = {
        ADMIN_RULE, .rule = {.attribute = rule.attribute, .value = rule.value, .roles = old}};
    struct admin_object after = before;
    after.rule.roles = now;
    const char *verb = old.len == 0 ? "created" : now.len == 0 ? "deleted" : "updated";
    if (!bytes_equal(old, now))
        audit_add(entry, (struct audit_act){"rule", verb, entry->directory.name,
                                            old.len > 0 ? &before : nullptr,
                                            now.len > 0 ? &after : nullptr, .more = UINT64_MAX});
}

/* The old and new lists do not fit into one audit record, so each changed rule gets a record. */
static void record_all(const struct applying *entry, struct bytes now)
{
    struct state_view pinned = view_pin(entry->view);
    struct bytes old = roles_rules(&pinned, entry->directory.number);
    struct role_rule rule;
    for (struct bytes rest = old; rule_list_next(&rest, &rule);)
        record(entry, rule, rule.roles, roles_in(now, rule));
    for (struct bytes rest = now; rule_list_next(&rest, &rule);)
        if (roles_in(old, rule).len == 0)
            record(entry, rule, (struct bytes){0}, rule.roles);
    view_unpin(&pinned);
}

static void replace(struct applying *entry, struct bytes list)
{
    struct state_view *view = entry->view;
    struct row row = ROW(TABLE_RULES, rules, entry->directory.number, .list = list);
    if (bytes_equal(list, roles_rules(view, row.rules.directory)))
        return;
    record_all(entry, list);
    if (list.len > 0)
        view_put(view, &row);
    else
        (void)view_delete(view, &row);
    struct row profile = {TABLE_PROFILES, .profile = directory_profile(view, row.rules.directory)};
    directory_settle_roles(view, &profile.profile);
    view_store(view, &profile);
    entry->state->pending.has_new_rules = true;
    if (!reads_roles(view, entry->directory.number))
        set_warning(entry, false);
}

struct users_answer rules_apply(struct applying *entry)
{
    const struct users_command *command = entry->command;
    struct rules_row row = {entry->directory.number, .list = command->admin.wanted.rule.list};
    uint64_t etag = rule_list_etag(roles_rules(entry->view, row.directory));
    struct users_answer refusal;
    /* apply.c takes the ETag in an answer for a row's version, and adds `etag_base` to it. The ETag
     * of the rules is computed from their content and must reach the client unchanged, so the base
     * is subtracted here to cancel that addition. */
    if (!conditions_hold(&command->if_match, &command->if_none_match, etag))
        return ANSWER(USERS_CONDITION_FAILED, condition_failed, 0,
                      etag - entry->directory.etag_base);
    if (rules_lack_role(entry->view, &row, &refusal))
        return refusal;
    replace(entry, row.list);
    return ANSWER(USERS_DONE, done, 0);
}

void rules_strip(struct applying *entry, struct bytes role)
{
    static uint8_t packed[RULES_BYTES_MAX], names[ROLE_LIST_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    struct bytes list = roles_rules(entry->view, entry->directory.number);
    for (struct role_rule rule; rule_list_next(&list, &rule);) {
        struct writer kept = writer_of(names, sizeof(names));
        rule.roles = role_list_without(&kept, rule.roles, role);
        if (rule.roles.len > 0)
            put_role_rule(&out, rule);
    }
    replace(entry, writer_bytes(&out));
}
