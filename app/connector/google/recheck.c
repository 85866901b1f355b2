/*
 * The predicates in this file that return int give 1 for yes, 0 for no, or a negative API error.
 *
 * A user or group is deleted if Google answers 404 for its id, answers 412 `conditionNotMet` for a
 * user, or names another Workspace.
 *
 * Suppose that the user Noor moves from one selected group to another, Bakers, and Google's lists
 * show her in neither. The run then asks Google about her membership in each group. She stays
 * active if Google confirms that she is in Bakers, or if Bakers cannot be read. In two cases she is
 * wrongly deactivated until a later run finds her: the run has reached GUESSES_MAX, or Bakers is a
 * newly nested group that Google's lists omit too.
 */
#include "app/connector/google/recheck.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/*
 * A missing user may have moved to another group, whose listing does not show the user yet. A
 * "guess" asks Google about such a membership, which the Rollcall directory does not have. To stay
 * within Google's quota, a run makes at most this many guesses.
 */
enum { GUESSES_MAX = 2000 };

static int get_member(struct recheck *recheck, const char *group, const char *key)
{
    struct bytes row;
    int r = google_get(&recheck->workspace->api, (struct google_list){.group = group}, key, &row);

    return r == 0 ? 1 : r == -ENOENT ? 0 : r;
}

static int has_member(struct recheck *recheck, const char *group, const struct record_item *member)
{
    int r = get_member(recheck, group, member->key);

    /* Google reportedly rejects some member ids with 400, so retry with the member's email. */
    if (r == -EINVAL && member->field[RECORD_EMAIL][0])
        r = get_member(recheck, group, member->field[RECORD_EMAIL]);
    return r;
}

static int has_everybody(struct recheck *recheck, const char *group)
{
    if (strcmp(recheck->group.text, group) != 0) {
        int r = get_member(recheck, group, recheck->workspace->id.text);

        if (r < 0 && r != -EINVAL)
            return r;
        snprintf(recheck->group.text, sizeof recheck->group.text, "%s", group);
        recheck->group_has_everybody = r == 1;
    }
    return recheck->group_has_everybody;
}

static uint32_t number_in(const struct records *records, const struct record_item *record)
{
    return records_find(records, record->kind, bytes_of_text(record->key));
}

static bool had_member(const struct recheck *recheck, const struct record_item *group,
                       const struct record_item *member)
{
    return records_find_edge(recheck->directory, number_in(recheck->directory, group),
                             number_in(recheck->directory, member)) != RECORD_NONE;
}

/*
 * Asks Google whether any group in recheck->scope, from index `first` on, has this member. The
 * groups that contain the member in the Rollcall directory are checked first.
 */
static int scope_has_member(struct recheck *recheck, uint32_t first,
                            const struct record_item *member)
{
    const struct records *scope = &recheck->scope;
    struct error_text *error = &recheck->workspace->api.error, cause = {{0}};

    for (uint32_t pass = 0; pass < 2; pass++) {
        bool is_guess = pass == 1;

        for (uint32_t i = first; i < scope->count; i++) {
            const struct record_item *group = &scope->at[i];

            /* The member may be in this unreadable group, so fail unless another group has it. */
            if (group->doubt) {
                error_set(&cause, "%s", group->doubt);
                continue;
            }
            if (is_guess && (recheck->guesses == GUESSES_MAX || cause.text[0]))
                break;
            if (had_member(recheck, group, member) == is_guess)
                continue;
            recheck->guesses += is_guess;

            int r = has_member(recheck, group->key, member);
            if (r == 1)
                return 1;
            if (r < 0)
                cause = *error;
        }
    }
    return cause.text[0] ? error_set(error, "%s", cause.text) : 0;
}

/*
 * Returns true if the key could be a Google id. A key from an earlier identity provider may be an
 * email or a path. It must not be looked up, because the URL would name a different resource.
 */
static bool may_be_id(const char *key)
{
    return key[0] && key[0] != '.' && !strpbrk(key, "@/ =") && strlen(key) <= RECORD_KEY_BYTES_MAX;
}

static int find(struct recheck *recheck, enum record_class kind, const char *key,
                const struct record_item **ret_record)
{
    if (!may_be_id(key))
        return -ENOENT;
    return workspace_find(recheck->workspace, kind, key, ret_record);
}

static uint32_t add_group(struct records *groups, const char *key)
{
    return records_add(groups,
                       &(struct record_input){.kind = RECORD_GROUP, .key = bytes_of_text(key)});
}

/*
 * Adds groups from `candidates` to recheck->scope, skipping those that this Workspace does not
 * have. If `first` is RECORD_NONE, all others are added. Otherwise only nested groups are added:
 * those that are a member of a group in `scope` at index `first` or later.
 */
static void widen_scope(struct recheck *recheck, const struct records *candidates, uint32_t first)
{
    for (uint32_t i = 0; i < candidates->count; i++) {
        const struct record_item *group = &candidates->at[i];

        if (group->kind != RECORD_GROUP || number_in(&recheck->scope, group) != RECORD_NONE)
            continue;

        int r = find(recheck, RECORD_GROUP, group->key, &group);
        if ((r == -EACCES || r == -EINVAL) && number_in(recheck->directory, group) != RECORD_NONE)
            recheck->scope_is_uncertain = true;
        if (r == -ENOENT || r == -EACCES || r == -EINVAL)
            continue;
        if (r == 0)
            r = first == RECORD_NONE ? 1 : scope_has_member(recheck, first, group);
        if (r == 0)
            continue;

        uint32_t number = add_group(&recheck->scope, group->key);
        const char *doubt = r < 0 ? recheck->workspace->api.error.text : candidates->at[i].doubt;
        if (doubt)
            records_doubt(&recheck->scope, number, doubt);
    }
}

static void find_scope(struct recheck *recheck)
{
    struct records *scope = &recheck->scope;

    recheck->has_scope = true;
    scope->seed = recheck->outside.seed = recheck->workspace->api.seed;
    widen_scope(recheck, recheck->workspace->copied, RECORD_NONE);
    widen_scope(recheck, &recheck->workspace->unlisted, RECORD_NONE);
    for (uint32_t asked = 0; asked < scope->count;) {
        uint32_t first = asked;

        asked = scope->count;
        widen_scope(recheck, recheck->directory, first);
    }
    for (uint32_t i = 0; i < scope->count && !recheck->scope_has_everybody; i++) {
        int r = scope->at[i].doubt ? 0 : has_everybody(recheck, scope->at[i].key);

        if (r < 0)
            records_doubt(scope, i, recheck->workspace->api.error.text);
        recheck->scope_has_everybody = r == 1;
    }
    for (uint32_t i = 0; i < recheck->directory->count; i++) {
        const struct record_item *group = &recheck->directory->at[i];

        if (group->kind == RECORD_GROUP && may_be_id(group->key) &&
            number_in(scope, group) == RECORD_NONE)
            add_group(&recheck->outside, group->key);
    }
}

/* `record` is passed by value, because find_scope may reallocate the array that it comes from. */
static int is_in_scope(struct recheck *recheck, struct record_item record)
{
    if (recheck->workspace->selected.count == 0)
        return 1;

    if (!recheck->has_scope)
        find_scope(recheck);
    if (recheck->scope.fault || recheck->outside.fault)
        return google_malformed(&recheck->workspace->api, "too many groups");
    if (record.kind == RECORD_USER)
        return recheck->scope_has_everybody ? 1 : scope_has_member(recheck, 0, &record);

    uint32_t number = number_in(&recheck->scope, &record);
    if (number == RECORD_NONE)
        return 0;

    const char *doubt = recheck->scope.at[number].doubt;
    return doubt ? error_set(&recheck->workspace->api.error, "%s", doubt) : 1;
}

static bool was_in_lost_group(const struct recheck *recheck, const struct record_item *member)
{
    for (uint32_t i = 0; i < recheck->outside.count; i++) {
        if (had_member(recheck, &recheck->outside.at[i], member))
            return true;
    }
    return false;
}

static int is_in_group(struct recheck *recheck, const char *group, const struct record_item *record)
{
    int r = record->kind == RECORD_USER ? has_everybody(recheck, group) : 0;

    return r == 0 ? has_member(recheck, group, record) : r;
}

static int report_doubt(struct recheck *recheck, enum presence *ret_presence)
{
    error_set(&recheck->workspace->api.error,
              "Google does not say whether some missing users or groups still exist. Check "
              "that the administrator may read all users and groups. If they have left "
              "your Workspace, approve their removal.");
    *ret_presence = PRESENCE_DOUBTFUL;
    return 0;
}

/*
 * Sets *ret_presence to PRESENCE_GONE, with one exception. The customer selects groups by email. If
 * Google has no group for one of those emails (workspace->missing), the email may just be mistyped
 * or outdated. The directory stores no group emails, so any vanished group may be the one that was
 * meant. Removing a vanished group or one of its members (`follows_group`) then needs approval, and
 * the result is PRESENCE_DOUBTFUL.
 */
static int report_gone(struct recheck *recheck, bool follows_group, enum presence *ret_presence)
{
    struct workspace *workspace = recheck->workspace;

    *ret_presence = PRESENCE_GONE;
    if (follows_group && workspace->missing.text[0]) {
        workspace->api.error = workspace->missing;
        *ret_presence = PRESENCE_DOUBTFUL;
    }
    return 0;
}

void recheck_done(struct recheck *recheck)
{
    records_done(&recheck->scope);
    records_done(&recheck->outside);
}

int recheck_absence(struct recheck *recheck, const struct absence *absence,
                    enum presence *ret_presence)
{
    const struct record_item *record = nullptr;
    int r = find(recheck, absence->kind, absence->key, &record);

    recheck->directory = absence->directory;
    if (r == -ENOENT)
        return report_gone(recheck, absence->kind == RECORD_GROUP, ret_presence);
    /*
     * For an account that moved to another Workspace, Google returns these errors permanently. Hold
     * the removal for approval, or every run would fail.
     */
    if (r == -EACCES || r == -EINVAL)
        return report_doubt(recheck, ret_presence);
    if (r < 0)
        return r;
    if (record->disabled && !absence->group_key) {
        *ret_presence = PRESENCE_DISABLED;
        return 0;
    }
    r = absence->group_key ? is_in_group(recheck, absence->group_key, record)
                           : is_in_scope(recheck, *record);
    if (r < 0)
        return r;
    if (r == 1 || absence->group_key) {
        *ret_presence = r == 1 ? PRESENCE_THERE : PRESENCE_GONE;
        return 0;
    }

    bool follows_group =
        absence->kind == RECORD_GROUP || was_in_lost_group(recheck, absence->stored);
    if (follows_group && recheck->scope_is_uncertain)
        return report_doubt(recheck, ret_presence);
    return report_gone(recheck, follows_group, ret_presence);
}
