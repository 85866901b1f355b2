#include "tests/sim/service/identities.h"

#include "raft/base/siphash.h"
#include "raft/directory/admin/query.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"
#include "tests/sim/service/causes/causes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum trait { REF, NAME, KEY, EMAIL, ACTIVE, GROUPS, TRAITS };

/* A user or a group. Texts and the set of groups are hashes, which are 0 if they are empty. */
struct identity {
    uint64_t is[TRAITS];
    uint64_t version;
    uint64_t kept_groups; /* those of a user's groups that have a key or a mark */
    bool is_marked;
};

struct roster {
    size_t count;
    struct identity *at;
};

struct identities {
    struct customer_model {
        struct model_settings {
            uint64_t number;   /* of the directory */
            uint64_t provider; /* a hash */
            uint64_t manager_by;
            bool by_key, loses_groups, rehearses, skips_sign_ins, was_never_live, was_released;
        } settings;
        bool is_known;
        uint64_t last_event;
        struct roster users, groups;
    } at[SERVICE_NAMES];
};

#define COUNT(what) (world_now->counts.identities[what]++)

struct identities *identities_new(void)
{
    struct identities *all = calloc(1, sizeof(*all));
    assert(all != nullptr);
    return all;
}

void identities_free(struct identities *all)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++) {
        free(all->at[name].users.at);
        free(all->at[name].groups.at);
    }
    free(all);
}

void identities_inherit(struct identities *all, const struct identities *old)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++)
        all->at[name].settings = old->at[name].settings;
}

bool identities_is_live(uint32_t name)
{
    return !world_now->service->identities->at[name].settings.rehearses;
}

bool identities_has_been_live(uint32_t name)
{
    return !world_now->service->identities->at[name].settings.was_never_live;
}

/* --- rosters ---------------------------------------------------------------------------------- */

static uint64_t hash_of(struct bytes text)
{
    return text.len > 0 ? siphash((struct siphash_key){0}, text) : 0;
}

static struct identity read_identity(uint64_t ref, struct bytes json)
{
    struct bytes email, emails = document_member(json, "emails");
    struct reader in = reader_of(emails);
    const char *name = ref_type(ref) == ITEM_USER ? "userName" : "displayName";
    struct identity one = {
        .is = {ref, hash_of(service_text(json, name)), hash_of(service_text(json, "externalId"))}};
    one.is[ACTIVE] = !bytes_begin(document_member(json, "active"), "false");
    if (emails.len > 0 && document_next_element(&in, emails, &email))
        one.is[EMAIL] = hash_of(service_text(email, "value"));
    return one;
}

static struct identity *add(struct roster *roster, struct identity one)
{
    roster->at = service_grow(roster->at, &roster->count, sizeof(one));
    return memcpy(&roster->at[roster->count - 1], &one, sizeof(one));
}

static bool is_unclaimed(const struct identity *one)
{
    return one->is[ACTIVE] != 0 && one->is[KEY] == 0;
}

struct matches {
    size_t count, unclaimed, marked;
    struct identity *any, *only_unclaimed;
};

static struct matches find(const struct roster *roster, enum trait trait, uint64_t value)
{
    struct matches found = {0};
    for (size_t i = 0; i < roster->count && value != 0; i++) {
        if (roster->at[i].is[trait] != value)
            continue;
        found.count++;
        found.marked += roster->at[i].is_marked;
        found.any = &roster->at[i];
        if (is_unclaimed(found.any))
            found.only_unclaimed = ++found.unclaimed == 1 ? found.any : nullptr;
    }
    return found;
}

/* It parses only the users whose version differs from that in `known`. */
static void read_rosters(const struct state_view *view, const struct roster *known,
                         struct customer_model *now)
{
    struct map_cursor cursor;
    struct row row = row_of_directory(TABLE_USERS, now->settings.number);
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);) {
        uint8_t plain[PERSON_PLAIN_BYTES_MAX];
        struct writer scratch = writer_of(plain, sizeof(plain));
        uint64_t ref = ref_of(ITEM_USER, row.user.id);
        const struct identity *old = find(known, REF, ref).any;
        struct identity user = old != nullptr && old->version == row.user.version
                                   ? *old
                                   : read_identity(ref, values_document(view, &row.user, &scratch));
        user.version = row.user.version;
        user.is[GROUPS] = user.kept_groups = 0;
        add(&now->users, user);
    }
    row = row_of_directory(TABLE_GROUPS, now->settings.number);
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);)
        add(&now->groups, read_identity(ref_of(ITEM_GROUP, row.group.id), row.group.document))
            ->is_marked = row.group.mark != 0;
    row = row_of_directory(TABLE_MEMBERS, now->settings.number);
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);) {
        struct identity *user = find(&now->users, REF, row.member.member).any;
        struct identity *group = find(&now->groups, REF, ref_of(ITEM_GROUP, row.member.group)).any;
        if (user == nullptr || group == nullptr)
            continue;
        user->is[GROUPS] = 1000003 * user->is[GROUPS] + row.member.group;
        if (group->is[KEY] != 0 || group->is_marked)
            user->kept_groups = 1000003 * user->kept_groups + row.member.group;
    }
}

/* --- the model -------------------------------------------------------------------------------- */

static void set_active(const struct customer_model *model, struct identity *user, bool is_active)
{
    bool leaves_groups = user->is[ACTIVE] != 0 && !is_active && user->is[GROUPS] != 0;
    if (leaves_groups && model->settings.loses_groups) {
        user->is[GROUPS] = 0;
        COUNT(COUNT_LOST_GROUPS);
    } else if (leaves_groups && model->settings.by_key && user->is[GROUPS] != user->kept_groups) {
        user->is[GROUPS] = user->kept_groups;
        COUNT(COUNT_QUIT_GROUPS);
    }
    user->is[ACTIVE] = is_active;
}

/* Returns the user whom a creation with a key brings back or claims, or nullptr. */
static struct identity *match_user(const struct roster *users, const struct identity *wanted)
{
    struct identity *user = find(users, KEY, wanted->is[KEY]).any;
    if (user != nullptr)
        return user->is[ACTIVE] == 0 ? user : nullptr;
    user = find(users, NAME, wanted->is[NAME]).only_unclaimed;
    return user != nullptr ? user : find(users, EMAIL, wanted->is[EMAIL]).only_unclaimed;
}

/* Returns false if the write is refused. A new user gets the reference of `wanted`. */
static bool write_user(struct customer_model *model, const struct users_command *command,
                       struct identity wanted)
{
    bool by_key = model->settings.by_key, is_provider = command->scope.token.len > 0;
    bool creates = command->scim.verb == SCIM_CREATE;
    struct identity *user = find(&model->users, REF, ref_of(ITEM_USER, command->scim.id)).any;
    if (by_key && creates && wanted.is[KEY] != 0)
        user = match_user(&model->users, &wanted);
    uint64_t key = user != nullptr ? user->is[KEY] : 0;
    bool must_pass = by_key && user != nullptr && wanted.is[ACTIVE] == 0;
    bool is_too_late = user != nullptr && user->is[ACTIVE] == 0 && !model->settings.rehearses;
    bool is_wrong = wanted.is[KEY] == 0 ? creates && is_provider
                                        : wanted.is[KEY] != key &&
                                              ((is_provider && (key != 0 || is_too_late)) ||
                                               find(&model->users, KEY, wanted.is[KEY]).count > 0);
    if (by_key && is_wrong && !must_pass) {
        COUNT(COUNT_REFUSED_KEYS);
        return false;
    }
    if (by_key && (is_wrong || wanted.is[KEY] == 0))
        wanted.is[KEY] = key;

    struct identity *rival = find(&model->users, NAME, wanted.is[NAME]).any;
    if (rival != nullptr && rival != user) {
        bool is_announced =
            causes_is_announced(service_name_of(users_directory_of(command)), rival->is[REF]);
        if (by_key && wanted.is[KEY] != 0 && (rival->is[ACTIVE] == 0 || is_announced)) {
            char name[32];
            snprintf(name, sizeof(name), "user-%" PRIu64, ref_id(rival->is[REF]));
            rival->is[NAME] = hash_of(bytes_of_text(name));
            COUNT(is_announced ? COUNT_RENAMED_ANNOUNCEMENTS : COUNT_RENAMED_LEAVERS);
        } else if (must_pass) {
            wanted.is[NAME] = user->is[NAME];
        } else {
            return false;
        }
    }
    if (user == nullptr)
        user = add(&model->users, wanted);
    else if (creates)
        COUNT(key != 0 ? COUNT_RETURNS : COUNT_CLAIMED_USERS);
    for (unsigned trait = NAME; trait <= EMAIL; trait++)
        user->is[trait] = wanted.is[trait];
    set_active(model, user, wanted.is[ACTIVE] != 0);
    RULE(world_now, wanted.is[REF] == 0 || wanted.is[REF] == user->is[REF],
         "a write of user %" PRIu64 " is answered with another id", ref_id(user->is[REF]));
    return true;
}

/* Rule 2. The reference of `wanted` is the answer's. */
static void check_new_group(const struct customer_model *model, struct identity wanted)
{
    const struct identity *claimed = nullptr;
    struct matches named = find(&model->groups, NAME, wanted.is[NAME]);
    if (named.marked > 0 ||
        (model->settings.was_released && named.unclaimed > 0 && named.count > 1))
        return;
    if (model->settings.by_key && wanted.is[KEY] != 0 &&
        find(&model->groups, KEY, wanted.is[KEY]).count == 0)
        claimed = named.only_unclaimed;
    RULE(world_now, claimed == find(&model->groups, REF, wanted.is[REF]).any,
         "a creation wrongly gives group %" PRIu64, ref_id(wanted.is[REF]));
    if (claimed != nullptr)
        COUNT(COUNT_CLAIMED_GROUPS);
}

/* Returns true if the model now has the users that must be there after the command. */
static bool predict_scim(struct customer_model *model, const struct users_command *command,
                         const struct users_answer *answer)
{
    const struct users_scim *scim = &command->scim;
    bool is_done = answer->kind == USERS_SCIM_DONE;
    unsigned refusal = answer->kind == USERS_SCIM_REFUSED ? answer->scim_refused.refusal : 0;
    if (scim->verb == SCIM_DELETE || scim->verb == SCIM_PATCH ||
        (!is_done && answer->kind != USERS_SCIM_REFUSED))
        return !is_done;
    struct identity wanted =
        read_identity(is_done ? answer->scim_done.ref : ref_of(scim->type, 0), scim->change);
    if (scim->type == ITEM_GROUP && scim->verb == SCIM_CREATE && refusal != SCIM_OTHER_PROVIDER &&
        refusal != SCIM_GROUP_REPLACED && refusal != SCIM_GROUP_HELD)
        check_new_group(model, wanted);
    if (scim->type == ITEM_GROUP ||
        (model->settings.by_key && find(&model->users, KEY, wanted.is[KEY]).count > 1))
        return !is_done;
    bool passes = write_user(model, command, wanted);
    RULE(world_now, passes == is_done, "a write of user %" PRIu64 " is wrongly %s: %.*s", scim->id,
         is_done ? "accepted" : "refused", (int)scim->change.len, (const char *)scim->change.at);
    return true;
}

/* Does the same for any command. Of the writes at /users, it follows those without texts. */
static bool predict(struct customer_model *model, const struct users_command *command,
                    const struct users_answer *answer)
{
    if (command->kind == USERS_SCIM)
        return predict_scim(model, command, answer);
    if (answer->kind != USERS_PATCHED)
        return true;
    struct identity *user = find(&model->users, REF, ref_of(ITEM_USER, command->patch.id)).any;
    if (user == nullptr || (command->patch.sets & USERS_SETS_ALL) != 0)
        return false;
    set_active(model, user, command->patch.sets == USERS_SETS_ACTIVE);
    return true;
}

static void configure(struct customer_model *model, const struct users_admin *admin)
{
    struct model_settings *settings = &model->settings;
    const struct admin_object *wanted = &admin->wanted;
    bool rehearsed = settings->rehearses;
    if (admin_has(wanted, ADMIN_DIRECTORY_match))
        settings->by_key = wanted->directory.match == MATCH_EXTERNAL_ID;
    if (admin_has(wanted, ADMIN_DIRECTORY_leavers_lose_groups))
        settings->loses_groups = wanted->directory.leavers_lose_groups != 0;
    if (admin_has(wanted, ADMIN_DIRECTORY_rehearses))
        settings->rehearses = wanted->directory.rehearses != 0;
    if (admin_has(wanted, ADMIN_DIRECTORY_provider))
        settings->provider = hash_of(wanted->directory.provider);
    if (admin_has(wanted, ADMIN_DIRECTORY_skips_sign_ins))
        settings->skips_sign_ins = wanted->directory.skips_sign_ins != 0;
    if (admin_has(wanted, ADMIN_DIRECTORY_manager_by))
        settings->manager_by = wanted->directory.manager_by;
    if (admin->verb == ADMIN_RELEASE) {
        settings->rehearses = settings->was_released = true;
        if (settings->manager_by == MANAGER_BY_ID ||
            settings->manager_by == MANAGER_BY_EMPLOYEE_NUMBER)
            settings->manager_by = MANAGER_BY_RESET;
        for (size_t i = 0; i < model->users.count; i++)
            model->users.at[i].is[KEY] = 0;
    }
    settings->was_never_live =
        settings->rehearses && (settings->was_never_live || admin->verb == ADMIN_CREATE ||
                                wanted->directory.never_live != 0);
    if (!rehearsed || settings->rehearses || !settings->by_key)
        return;
    for (size_t i = 0; i < model->users.count; i++) {
        if (is_unclaimed(&model->users.at[i])) {
            set_active(model, &model->users.at[i], false);
            COUNT(COUNT_UNCLAIMED_LEAVERS);
        }
    }
}

/* --- the rules -------------------------------------------------------------------------------- */

static void compare_users(const struct roster *model, const struct roster *state)
{
    static const char *const names[TRAITS] = {"id", "name", "key", "email", "activity", "groups"};
    RULE(world_now, model->count == state->count, "there are %zu users, and in the model %zu",
         state->count, model->count);
    for (size_t i = 0; i < model->count && i < state->count; i++)
        for (unsigned trait = 0; trait < TRAITS; trait++)
            RULE(world_now, model->at[i].is[trait] == state->at[i].is[trait],
                 "user %" PRIu64 " differs from the model in its %s", ref_id(state->at[i].is[REF]),
                 names[trait]);
}

/* Rules 6 and 7. */
static void check_settings(const struct state_view *view, const struct row *row,
                           const struct customer_model *model, bool has_switched)
{
    struct admin_directory shown = directory_describe(view, row).directory;
    struct row event = {TABLE_EVENTS,
                        .event = {model->settings.number, .sequence = model->last_event}};
    struct map_cursor cursor;
    bool is_told = false;
    for (map_seek(&cursor, &view->rows, view_range_after(view, &event, 1));
         view_next(&cursor, &event);) {
        if (event.event.version == view->index) {
            is_told = event.event.type == EVENT_DIRECTORY_LIVE;
            break;
        }
    }
    RULE(world_now, is_told == has_switched, "directory.live is %s", is_told ? "false" : "missing");
    RULE(world_now,
         (shown.match == MATCH_EXTERNAL_ID) == model->settings.by_key &&
             (shown.leavers_lose_groups != 0) == model->settings.loses_groups &&
             (shown.rehearses != 0) == model->settings.rehearses &&
             (shown.skips_sign_ins != 0) == model->settings.skips_sign_ins &&
             shown.manager_by == model->settings.manager_by &&
             hash_of(shown.provider) == model->settings.provider,
         "a directory's settings are not those that were written");
    size_t unclaimed = find(&model->users, ACTIVE, 1).unclaimed;
    RULE(world_now, shown.unclaimed_users == unclaimed,
         "unclaimed_users is %" PRIu64 " instead of %zu", shown.unclaimed_users, unclaimed);
}

/* `command` is nullptr unless it is a SCIM write or a PATCH in this directory, or has its settings.
 */
static void check_directory(const struct state_view *view, const struct row *row,
                            struct customer_model *model, const struct users_command *command,
                            const struct users_answer *answer)
{
    bool is_new = model->settings.number != row->directory.number;
    if (is_new) {
        model->settings = (struct model_settings){.number = row->directory.number};
        model->users.count = model->last_event = 0;
        model->is_known = false;
    }
    struct customer_model now = {.settings = model->settings};
    read_rosters(view, &model->users, &now);
    if (command != nullptr && answer->kind == USERS_OBJECT)
        configure(model, &command->admin);
    if (command != nullptr && model->is_known && predict(model, command, answer))
        compare_users(&model->users, &now.users);
    free(model->users.at);
    free(model->groups.at);
    model->users = now.users;
    model->groups = now.groups;
    check_settings(view, row, model,
                   !is_new && model->settings.rehearses != now.settings.rehearses);
    model->is_known = true;
    model->last_event = row->directory.last_event;
}

/* Returns the name of the directory for which the model follows the command, or SERVICE_NAMES. */
static uint32_t target_of(const struct users_command *command)
{
    if (command->kind == USERS_SCIM || command->kind == USERS_PATCH)
        return command->scope.directory.len > 0 ? service_name_of(command->scope.directory) : 0;
    if (command->kind == USERS_ADMIN && command->admin.wanted.type == ADMIN_DIRECTORY)
        return service_name_of(command->admin.wanted.directory.name);
    return SERVICE_NAMES;
}

void identities_record(const struct state_view *view, const struct users_command *command,
                       const struct users_answer *answer)
{
    bool is_fresh = command != nullptr && !answer->replayed && answer->index == view->index;
    uint32_t target = is_fresh ? target_of(command) : SERVICE_NAMES;
    /* A staged write may take a group's mark without an event. */
    bool may_be_silent = is_fresh && command->kind == USERS_FINISH;
    for (uint32_t name = 0; name < world_now->service->names; name++) {
        struct customer_model *model = &world_now->service->identities->at[name];
        struct row row = {.table = TABLE_DIRECTORIES};
        if (directory_find(view, service_name(name), &row.directory) &&
            (name == target || !model->is_known || model->settings.number != row.directory.number ||
             model->last_event != row.directory.last_event || may_be_silent))
            check_directory(view, &row, model, name == target ? command : nullptr, answer);
    }
}
