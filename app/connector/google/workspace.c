/*
 * Google's fields are copied as follows:
 *
 *  - `id` is the key. `primaryEmail` is the userName and the work email.
 *  - `name.fullName` is the displayName. `name.givenName` and `name.familyName` keep their names.
 *  - A `suspended` or `archived` user is inactive. A user whose status is unreadable is skipped.
 *  - `title`, `department` and `costCenter` come from the primary organization, or else the first.
 *    If nobody in the Workspace has a cost center, the stored ones stay as they are.
 *  - `employeeNumber` is the first of `externalIds` with the type `organization`, which the Admin
 *    console calls "Employee ID".
 *  - The first of `relations` with the type `manager` holds the manager's email. An alias only
 *    keeps a stored manager (records_allow_manager). A renamed user has the old email as an alias,
 *    but so may the colleague who reads a leaver's mail.
 *  - A group's displayName is its `name`, or else its email. It is selected by its email or an
 *    alias, in any case.
 *  - A group's owners and managers count as members. A member of type CUSTOMER stands for all
 *    users. People and groups from outside the Workspace are left out.
 *
 * Requests are sent one after another. An unchanged Workspace costs one for every 500 users, one
 * for every 200 groups, and at least one for each copied group. Google's default quota is 2,400 a
 * minute for each user and project.
 */
#include "app/connector/google/workspace.h"

#include "app/connector/pick.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <strings.h>

/* The progress of workspace_read. */
struct workspace_walk {
    struct workspace *workspace;
    struct records found; /* the emails of the selected groups that the listing contained */
    uint32_t group;       /* the copied group whose members are being listed */
    bool has_everybody;
};

void workspace_init(struct workspace *workspace, struct records *copied)
{
    workspace->copied = copied;
    workspace->api.seed = copied->seed;
    workspace->selected = workspace->listed = workspace->unlisted =
        (struct records){.seed = copied->seed, .declared = copied->declared};
    workspace->emails = (struct email_index){.seed = copied->seed};
}

void workspace_done(struct workspace *workspace)
{
    http_close(&workspace->api.http);
    records_done(&workspace->selected);
    records_done(&workspace->listed);
    records_done(&workspace->unlisted);
    email_index_done(&workspace->emails);
}

static struct bytes to_lower_case(struct google_word *address)
{
    for (char *at = address->text; *at; at++)
        *at = (char)tolower((unsigned char)*at);
    return bytes_of_text(address->text);
}

static void add_key(struct records *groups, struct bytes key)
{
    records_add(groups, &(struct record_input){.kind = RECORD_GROUP, .key = key});
}

void workspace_select(struct workspace *workspace, struct google_word address)
{
    add_key(&workspace->selected, to_lower_case(&address));
}

static int check_room(struct workspace *workspace)
{
    const struct records *sets[] = {&workspace->selected, &workspace->listed, &workspace->unlisted,
                                    workspace->copied};

    for (size_t i = 0; i < ARRAY_LEN(sets); i++) {
        if (sets[i]->fault)
            return error_set(&workspace->api.error, "The Workspace cannot be copied: %s.",
                             sets[i]->fault);
    }
    if (workspace->emails.full)
        return error_set(&workspace->api.error,
                         "The Workspace cannot be copied: it has too many email aliases.");
    return 0;
}

/* Returns the primary organization, or else the first. */
static struct bytes organization_of(struct bytes user)
{
    struct reader in = google_elements(pick_member(user, "organizations"));
    struct bytes chosen = bytes_of_text("");

    for (struct bytes one; json_next_element(&in, &one);) {
        if (chosen.len == 0 || pick_is(pick_member(one, "primary"), "true"))
            chosen = one;
    }
    return chosen;
}

/* Returns the `value` of the first element of this type in one of a user's lists. */
static struct bytes first_of_type(struct bytes user, const char *list, const char *type)
{
    struct reader in = google_elements(pick_member(user, list));

    for (struct bytes one; json_next_element(&in, &one);) {
        if (strcmp(google_word_at(one, "type").text, type) == 0)
            return pick_member(one, "value");
    }
    return bytes_of_text("");
}

/* Returns the first manager's email. An overlong one becomes "?", which counts as unresolved. */
static struct google_word manager_of(struct bytes user)
{
    struct bytes value = first_of_type(user, "relations", "manager");
    struct google_word email = google_word_of(value);

    if (!email.text[0] && value.len > RECORD_KEY_BYTES_MAX)
        return (struct google_word){"?"};
    return email;
}

static bool has_another_manager(struct bytes user, const char *first)
{
    struct reader in = google_elements(pick_member(user, "relations"));

    for (struct bytes one; json_next_element(&in, &one);) {
        struct google_word email = google_word_at(one, "value");
        bool is_manager = strcmp(google_word_at(one, "type").text, "manager") == 0;

        if (is_manager && email.text[0] && strcasecmp(email.text, first) != 0)
            return true;
    }
    return false;
}

static bool have_same_local_part(const char *email, const char *other)
{
    return strncasecmp(email, other, strcspn(email, "@") + 1) == 0;
}

/*
 * Indexes the emails that Google itself takes for a user's. The field `emails` is ignored, because
 * it accepts anybody's email.
 *
 * `nonEditableAliases` repeats the primary email and each alias under the Workspace's domain
 * aliases. A repetition of the primary email counts as the primary email, and the others as
 * aliases.
 */
static void index_emails(struct workspace *workspace, struct bytes row, uint32_t user)
{
    const struct email_owner as_primary = {.user = user};
    const struct email_owner as_alias = {.user = user, .is_alias = true};
    struct google_word primary = google_word_at(row, "primaryEmail");
    struct reader aliases = google_elements(pick_member(row, "aliases"));
    struct reader domain_aliases = google_elements(pick_member(row, "nonEditableAliases"));

    email_index_add(&workspace->emails, primary.text, as_primary);
    for (struct bytes one; json_next_element(&aliases, &one);)
        email_index_add(&workspace->emails, google_word_of(one).text, as_alias);
    for (struct bytes one; json_next_element(&domain_aliases, &one);) {
        struct google_word email = google_word_of(one);

        email_index_add(&workspace->emails, email.text,
                        have_same_local_part(email.text, primary.text) ? as_primary : as_alias);
    }
}

/* Adds a row to `listed`, unless it is a deleted user or a user of another Workspace. */
static int add_row(struct workspace *workspace, enum record_class kind, struct bytes row)
{
    char room[64 << 10]; /* Google limits a name to 1 KB, and the organizations to 10 KB. */
    struct writer out = writer_of(room, sizeof room);
    struct google_word id = google_word_at(row, "id"), owner = google_word_at(row, "customerId");
    struct google_word manager = {""};
    struct record_input input = {.kind = kind, .key = bytes_of_text(id.text)};
    struct bytes *field = input.field, name = pick_member(row, "name");
    bool has_managers = records_have_field(&workspace->listed, RECORD_MANAGER);

    if (!id.text[0]) {
        records_skip(workspace->copied, "Google sent an entry without an id.");
        return 0;
    }
    if ((owner.text[0] && strcmp(owner.text, workspace->id.text) != 0) ||
        google_word_at(row, "deletionTime").text[0])
        return 0;
    if (kind == RECORD_GROUP) {
        field[RECORD_EMAIL] = pick_text(pick_member(row, "email"), &out);
        field[RECORD_NAME] = pick_text(name, &out);
    } else {
        struct bytes organization = organization_of(row);

        field[RECORD_EMAIL] = pick_text(pick_member(row, "primaryEmail"), &out);
        field[RECORD_DISPLAY_NAME] = pick_text(pick_member(name, "fullName"), &out);
        field[RECORD_GIVEN_NAME] = pick_text(pick_member(name, "givenName"), &out);
        field[RECORD_FAMILY_NAME] = pick_text(pick_member(name, "familyName"), &out);
        field[RECORD_TITLE] = pick_text(pick_member(organization, "title"), &out);
        field[RECORD_DEPARTMENT] = pick_text(pick_member(organization, "department"), &out);
        if (records_have_field(&workspace->listed, RECORD_COST_CENTER))
            field[RECORD_COST_CENTER] = pick_text(pick_member(organization, "costCenter"), &out);
        workspace->uses_cost_centers |= field[RECORD_COST_CENTER].len > 0;
        if (records_have_field(&workspace->listed, RECORD_EMPLOYEE_NUMBER))
            field[RECORD_EMPLOYEE_NUMBER] =
                pick_text(first_of_type(row, "externalIds", "organization"), &out);
        if (has_managers)
            manager = manager_of(row);
        field[RECORD_MANAGER] = bytes_of_text(manager.text);
        input.disabled = pick_is(pick_member(row, "suspended"), "true") ||
                         pick_is(pick_member(row, "archived"), "true");
    }
    if (field[RECORD_NAME].len == 0)
        field[RECORD_NAME] = field[RECORD_EMAIL];

    uint32_t next = workspace->listed.count;
    if (records_add(&workspace->listed, &input) == next && kind == RECORD_USER && has_managers) {
        index_emails(workspace, row, next);
        workspace->listed.at[next].has_several_managers = has_another_manager(row, manager.text);
    }
    return check_room(workspace);
}

int workspace_find(struct workspace *workspace, enum record_class kind, const char *id,
                   const struct record_item **ret_record)
{
    if (records_find(&workspace->listed, kind, bytes_of_text(id)) == RECORD_NONE) {
        struct bytes row;
        int r = google_get(&workspace->api, (struct google_list){.kind = kind}, id, &row);

        if (r == 0)
            r = add_row(workspace, kind, row);
        if (r < 0)
            return r;
    }

    uint32_t number = records_find(&workspace->listed, kind, bytes_of_text(id));
    if (number == RECORD_NONE)
        return -ENOENT;
    *ret_record = &workspace->listed.at[number];
    return 0;
}

/*
 * Copies a record from `listed` to `copied`. Returns its number there, or RECORD_NONE if `listed`
 * lacks this id.
 */
static uint32_t copy(struct workspace *workspace, enum record_class kind, const char *id)
{
    struct record_input input = {.kind = kind, .key = bytes_of_text(id)};
    uint32_t number = records_find(&workspace->listed, kind, input.key);

    if (number == RECORD_NONE)
        return RECORD_NONE;

    const struct record_item *record = &workspace->listed.at[number];
    input.disabled = record->disabled;
    for (size_t i = 0; i < RECORD_FIELDS; i++) {
        if (kind == RECORD_USER ? i != RECORD_MANAGER : i == RECORD_NAME)
            input.field[i] = bytes_of_text(record->field[i]);
    }
    number = records_add(workspace->copied, &input);
    if (number != RECORD_NONE) {
        workspace->copied->at[number].flaw = record->flaw;
        workspace->copied->at[number].has_several_managers = record->has_several_managers;
    }
    if (record->doubt)
        records_doubt(workspace->copied, number, record->doubt);
    return number;
}

/* Adds all listed users to `copied`. Unless `group` is RECORD_NONE, they become its members. */
static void copy_everybody(struct workspace *workspace, uint32_t group)
{
    for (uint32_t i = 0; i < workspace->listed.count; i++)
        records_join(workspace->copied, group,
                     copy(workspace, RECORD_USER, workspace->listed.at[i].key));
}

/*
 * Adds a user from Google's listing. An incomplete row is fetched again, because a suspended user
 * would look active if the `suspended` field were missing.
 */
static int visit_user(void *context, struct bytes row)
{
    struct workspace *workspace = context;
    struct google_word id = google_word_at(row, "id");
    struct bytes suspended = pick_member(row, "suspended");
    bool whole = (pick_is(suspended, "false") || pick_is(suspended, "true")) &&
                 pick_member(row, "name").len > 0 && pick_member(row, "primaryEmail").len > 0 &&
                 pick_member(row, "customerId").len > 0;

    if (whole || !id.text[0])
        return add_row(workspace, RECORD_USER, row);

    const struct record_item *record;
    int r = workspace_find(workspace, RECORD_USER, id.text, &record);
    if (r == 0 || r == -ENOENT)
        return 0;
    r = add_row(workspace, RECORD_USER, row);
    records_doubt(&workspace->listed,
                  records_find(&workspace->listed, RECORD_USER, bytes_of_text(id.text)),
                  workspace->api.error.text);
    return r;
}

static bool is_selected(struct workspace_walk *walk, struct bytes value)
{
    struct google_word address = google_word_of(value);
    struct bytes key = to_lower_case(&address);

    if (records_find(&walk->workspace->selected, RECORD_GROUP, key) == RECORD_NONE)
        return false;
    add_key(&walk->found, key);
    return true;
}

static int add_group(struct workspace *workspace, struct bytes row, bool wanted)
{
    int r = add_row(workspace, RECORD_GROUP, row);

    if (r == 0 && wanted)
        copy(workspace, RECORD_GROUP, google_word_at(row, "id").text);
    return r;
}

static int visit_group(void *context, struct bytes row)
{
    struct workspace_walk *walk = context;
    struct reader aliases = google_elements(pick_member(row, "aliases"));
    bool wanted =
        walk->workspace->selected.count == 0 || is_selected(walk, pick_member(row, "email"));

    for (struct bytes alias; json_next_element(&aliases, &alias);)
        wanted |= is_selected(walk, alias);
    return add_group(walk->workspace, row, wanted);
}

/* Fetches a selected group that the listing did not show under this email. */
static int fetch_selected(struct workspace *workspace, const char *address)
{
    struct bytes row;
    int r = google_get(&workspace->api, (struct google_list){.kind = RECORD_GROUP}, address, &row);

    /*
     * All three errors get the same message. Otherwise a customer could enter the email of another
     * company's group, and learn from the message whether that group exists.
     */
    if (r == -ENOENT || r == -EACCES || r == -EINVAL) {
        error_set(&workspace->missing,
                  "Your Workspace has no group %s. Correct the address, or remove it from "
                  "the selected groups.",
                  address);
        records_skip(workspace->copied, workspace->missing.text);
        return 0;
    }
    return r < 0 ? r : add_group(workspace, row, true);
}

/*
 * Adds a member to the current group if the member's id is among this Workspace's users or groups.
 * The row's type is not enough, because people outside the Workspace can have the type USER too.
 */
static int visit_member(void *context, struct bytes row)
{
    struct workspace_walk *walk = context;
    struct workspace *workspace = walk->workspace;
    struct google_word id = google_word_at(row, "id");
    bool is_group = pick_is(pick_member(row, "type"), "\"GROUP\"");
    uint32_t member = is_group ? RECORD_NONE : copy(workspace, RECORD_USER, id.text);

    if (member == RECORD_NONE)
        member = copy(workspace, RECORD_GROUP, id.text);
    if (member == RECORD_NONE && is_group && id.text[0])
        add_key(&workspace->unlisted, bytes_of_text(id.text));
    records_join(workspace->copied, walk->group, member);
    walk->has_everybody |= strcmp(id.text, workspace->id.text) == 0;
    return check_room(workspace);
}

static int read_members(struct workspace_walk *walk, bool selected)
{
    struct workspace *workspace = walk->workspace;
    struct google_api *api = &workspace->api;
    const char *id = workspace->copied->at[walk->group].key;
    struct bytes row;

    walk->has_everybody = false;

    int r = google_each(api, (struct google_list){.group = id}, visit_member, walk);
    if (walk->has_everybody)
        copy_everybody(workspace, walk->group);
    if (r != -ENOENT || selected)
        return r;

    /* If the group was deleted after it was listed, treat it as empty. The next run removes it. */
    r = google_get(api, (struct google_list){.kind = RECORD_GROUP}, id, &row);
    if (r == 0)
        return google_malformed(api, "no list of members for an existing group");
    return r == -ENOENT ? 0 : r;
}

/* Returns the number in `copied` of a user of `listed`, or RECORD_NONE. */
static uint32_t find_copy(const struct workspace *workspace, uint32_t listed)
{
    if (listed == RECORD_NONE)
        return RECORD_NONE;
    return records_find(workspace->copied, RECORD_USER,
                        bytes_of_text(workspace->listed.at[listed].key));
}

static void copy_managers(struct workspace *workspace)
{
    for (uint32_t i = 0; i < workspace->listed.count; i++) {
        const char *email = workspace->listed.at[i].field[RECORD_MANAGER];
        uint32_t user = email[0] ? find_copy(workspace, i) : RECORD_NONE;

        if (user == RECORD_NONE)
            continue;

        struct email_owner owner = email_index_find(&workspace->emails, email);
        uint32_t manager = find_copy(workspace, owner.user);
        if (owner.is_alias && manager != RECORD_NONE)
            records_allow_manager(workspace->copied, user, manager);
        else
            records_set_manager(workspace->copied, user, manager);
    }
}

int workspace_read(struct workspace *workspace)
{
    struct workspace_walk walk = {.workspace = workspace, .found.seed = workspace->api.seed};
    struct google_list users = {.kind = RECORD_USER, .customer = workspace->id.text};
    struct google_list groups = {.kind = RECORD_GROUP, .customer = workspace->id.text};
    int r = google_each(&workspace->api, users, visit_user, workspace);

    /*
     * A vendor may write cost centers itself for a customer who keeps none in Google. All listed
     * users count, so that the selection of groups does not decide who owns the attribute. If the
     * listing has omitted everybody who has one, the change only waits for a later run.
     */
    if (!workspace->uses_cost_centers)
        records_omit_field(workspace->copied, RECORD_COST_CENTER);
    if (workspace->selected.count == 0)
        copy_everybody(workspace, RECORD_NONE);
    if (r == 0)
        r = google_each(&workspace->api, groups, visit_group, &walk);
    for (uint32_t i = 0; r == 0 && i < workspace->selected.count; i++) {
        const char *address = workspace->selected.at[i].key;

        if (records_find(&walk.found, RECORD_GROUP, bytes_of_text(address)) == RECORD_NONE)
            r = fetch_selected(workspace, address);
    }
    records_done(&walk.found);
    /*
     * Even a failed run deactivates the users who are disabled in Google. A Rollcall user without
     * an externalId is recognised only by the name or email of a record in `copied`. The selected
     * groups' members will not be read now, so copy every listed user instead.
     */
    if (r < 0)
        copy_everybody(workspace, RECORD_NONE);

    /*
     * read_members appends nested groups to `copied`, so this loop reads them too. Each group is
     * appended only once, so a cycle of groups cannot make the loop endless.
     */
    uint32_t roots = workspace->selected.count ? workspace->copied->count : 0;
    for (; r == 0 && walk.group < workspace->copied->count; walk.group++) {
        if (workspace->copied->at[walk.group].kind == RECORD_GROUP &&
            read_members(&walk, walk.group < roots) < 0)
            records_doubt(workspace->copied, walk.group, workspace->api.error.text);
        r = check_room(workspace);
    }
    if (r < 0)
        return r;
    copy_managers(workspace);
    return check_room(workspace);
}
