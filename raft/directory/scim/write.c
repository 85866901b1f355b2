/*
 * Applies a SCIM command to a user or a group. All nodes must give the same answer, so the order of
 * the checks must not change. These are the refusals, in that order:
 *
 *   1. REJECTED: the command is invalid, or no id is left.
 *   2. NOT_FOUND, then CONDITION_FAILED. A CREATE has no conditions.
 *   3. EMAIL_TAKEN, for a CREATE_SIMPLE. Then SCIM_REFUSED: an operation fails, the result is too
 *      large, its key breaks a rule of matching.h or roles/replaced.h, or its name is missing or
 *      taken. Last, SCIM_REFUSED if it adds a member to a held group.
 *   4. OVER_LIMIT, if the directory would grow beyond its quota.
 *
 * A command that changes nothing leaves the version as it was.
 */
#include "raft/directory/history/day_lists.h"
#include "raft/directory/history/history_private.h"
#include "raft/directory/history/unsettled.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/roles/kept.h"
#include "raft/directory/roles/replaced.h"
#include "raft/directory/roles/roles.h"
#include "raft/directory/scim/announced.h"
#include "raft/directory/scim/matching.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/scim/takeover.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"

/* --- validation ------------------------------------------------------------------------------- */

static bool operation_valid(const struct patch_operation *op)
{
    return op->verb >= PATCH_ADD && op->verb <= PATCH_REMOVE &&
           op->shape <= (PATCH_PLURAL | PATCH_COMPLEX) && op->name.len > 0 &&
           json_utf8_valid(op->extension) && json_utf8_valid(op->name) &&
           json_utf8_valid(op->sub) && (op->filter.len == 0 || filter_valid(op->filter)) &&
           (op->value.len == 0 ? op->verb == PATCH_REMOVE : document_value_valid(op->value)) &&
           (op->template.len == 0 || document_valid(op->template));
}

bool patch_valid(struct bytes operations)
{
    for (struct reader in = reader_of(operations); !reader_done(&in);) {
        struct patch_operation op = get_patch_operation(&in);
        work_meter += 100 + 2 * op.filter.len;
        if (in.bad || !operation_valid(&op))
            return false;
    }
    return true;
}

static bool members_valid(struct bytes members)
{
    struct reader in = reader_of(members);
    uint8_t mode = members.len > 0 ? get_u8(&in) : MEMBERS_AMEND;
    uint64_t previous = 0;
    for (uint32_t count = 0; reader_left(&in) > 0; count++) {
        uint64_t before = previous, ref = member_change_get(&in, &previous).ref;
        if (in.bad || count == RESOURCE_MEMBERS_MAX || ref <= before || ref_id(ref) == 0 ||
            ref_id(ref) > USER_ID_MAX)
            return false;
    }
    return mode == MEMBERS_AMEND || mode == MEMBERS_REPLACE;
}

static bool is_import(const struct users_scim *command)
{
    return command->verb == SCIM_CREATE_SIMPLE || command->verb == SCIM_CREATE_NUMBERED;
}

static bool creates(const struct users_scim *command)
{
    return command->verb == SCIM_CREATE || is_import(command);
}

bool scim_command_valid(const struct users_scim *command)
{
    if (command->type > ITEM_GROUP || command->id > USER_ID_MAX ||
        (command->type == ITEM_USER && command->members.len > 0) ||
        !members_valid(command->members))
        return false;
    if (is_import(command))
        return command->type == ITEM_USER && document_valid(command->change);
    if (command->verb == SCIM_CREATE || command->verb == SCIM_REPLACE)
        return document_valid(command->change);
    return command->verb == SCIM_DELETE ||
           (command->verb == SCIM_PATCH && patch_valid(command->change));
}

/* --- the new document ------------------------------------------------------------------------- */

/* The resource that is being written. */
struct writing {
    struct applying *entry;
    const struct users_scim *command;
    uint64_t ref;
    struct row row;        /* A new resource has version 0. */
    struct bytes old, now; /* the documents before and after the write */
    bool matches;          /* The rules of matching.h apply. */
    uint64_t leaver;       /* the user who must give up the userName, or 0 */
    struct users_answer refusal;
};

static bool refuse(struct writing *w, enum scim_refusal why, uint16_t position, uint64_t other)
{
    w->refusal = ANSWER(USERS_SCIM_REFUSED, scim_refused, (uint8_t)why, position, other);
    return false;
}

/* Checks the email of an imported user, and generates a userName if one is needed. As at /users,
 * the userName is the email if no other user has that name, and otherwise "user-" and the id. */
static bool adopt(struct writing *w)
{
    static uint8_t named[RESOURCE_DOCUMENT_BYTES_MAX];
    uint8_t texts[USER_TEXTS_BYTES_MAX], number[32];
    struct writer out = writer_of(named, sizeof(named)), by_id = writer_of(number, sizeof(number));
    struct user_row user = w->row.user;
    bool reserved;
    if (w->command->verb == SCIM_CREATE_SIMPLE) {
        user.document = w->now;
        person_derive_in(w->entry->view->counters.format, &user, texts);
        if (!users_check_email(w->entry, &user, &w->refusal))
            return false;
        if (document_member(w->now, "userName").len > 0)
            return true;
    }
    put_text(&by_id, PERSON_NAME_PREFIX);
    put_decimal(&by_id, user.id);
    bool by_email = user.email.len > 0 && values_owner(w->entry->view, user.directory, ITEM_USER,
                                                       user.email, &reserved) == 0;
    w->now = person_put_with_text(&out, w->now, "userName",
                                  by_email ? user.email : writer_bytes(&by_id));
    return !out.bad || refuse(w, SCIM_TOO_LARGE, 0, 0);
}

static bool has_bounds(const struct writing *w)
{
    return w->entry->view->counters.format >= FORMAT_BOUNDS;
}

/* If a write omits or removes `active`, this restores the stored value, so that the user is not
 * reactivated by accident. A new user is active by default. */
static void keep_active(struct writing *w, struct writer *out)
{
    struct bytes active = person_active(w->old);
    if (creates(w->command) || (active.len == 0 && has_bounds(w)))
        active = bytes_of_text("true");
    if (person_active(w->now).len == 0 && (w->command->verb != SCIM_PATCH || has_bounds(w)))
        w->now = person_put_with(out, w->now, "active", active);
}

/* Removes a blank displayName, which would hide the user's other names. A PATCH keeps a blank name
 * that was already stored. An import keeps it too, because /users allows an empty name. */
static void drop_blank_name(struct writing *w)
{
    static uint8_t without[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer out = writer_of(without, sizeof(without));
    if (w->entry->view->counters.format < FORMAT_NAMES || !person_has_blank_name(w->now))
        return;
    bool keeps =
        w->command->verb == SCIM_PATCH ? person_has_blank_name(w->old) : is_import(w->command);
    if (!keeps)
        w->now = person_put_with(&out, w->now, "displayName", (struct bytes){0});
}

static bool make_document(struct writing *w)
{
    static const enum scim_refusal refusals[] = {[PATCH_NO_TARGET] = SCIM_NO_TARGET,
                                                 [PATCH_BAD_VALUE] = SCIM_BAD_VALUE,
                                                 [PATCH_TOO_LARGE] = SCIM_TOO_LARGE,
                                                 [PATCH_TOO_COSTLY] = SCIM_TOO_COSTLY};
    static uint8_t edited[RESOURCE_DOCUMENT_BYTES_MAX], made[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer edit = writer_of(edited, sizeof(edited)), out = writer_of(made, sizeof(made));
    const struct users_scim *command = w->command;
    enum patch_result result = PATCH_DONE;
    enum patch_rules rules = patch_rules_of(w->entry->view->counters.format);
    uint16_t position = 0;
    w->now = command->change;
    if (is_import(command) && !adopt(w))
        return false;
    if (command->verb == SCIM_PATCH)
        result = patch_apply(w->old, command->change, rules, &edit, &position);
    else if (has_bounds(w))
        result = patch_merge(w->now, rules, &edit);
    else
        put_raw(&edit, w->now);
    if (result != PATCH_DONE)
        return refuse(w, refusals[result], position, 0);
    w->now = writer_bytes(&edit);
    if (command->type == ITEM_USER && !edit.bad)
        keep_active(w, &out);
    if (edit.bad || out.bad ||
        (command->type == ITEM_USER && person_bytes(w->now) > PERSON_BYTES_MAX))
        return refuse(w, SCIM_TOO_LARGE, 0, 0);
    return true;
}

/* Applies rules 4 and 5 of roles/replaced.h. matching_check then checks the document's size. */
static bool protect_group(struct writing *w, struct writer *out)
{
    const struct group_row *group = &w->row.group;
    struct bytes key = person_key(w->now);
    if (group->version == 0 || bytes_equal(key, person_key(w->old)) ||
        !replaced_protects(w->entry->view, group))
        return true;
    if (key.len == 0)
        w->now = person_put_with(out, w->now, "externalId", person_key(w->old));
    if (!w->entry->is_bound || !replaced_changes_key(w->entry->view, group, w->now))
        return true;
    replaced_hold(w->entry, group->id);
    return refuse(w, SCIM_GROUP_REPLACED, 0, w->ref);
}

static bool check_person(struct writing *w, struct writer *out)
{
    if (!w->matches)
        return true;
    if (w->command->type == ITEM_GROUP && !protect_group(w, out))
        return false;
    if (w->command->type == ITEM_GROUP && takeover_is_refused(w->entry, &w->row.group, w->now))
        return refuse(w, SCIM_OTHER_PROVIDER, 0, w->ref);
    struct matching_verdict verdict =
        matching_check(w->entry, w->command, ref_id(w->ref), w->old, w->now, out);
    if (verdict.refusal != 0)
        return refuse(w, verdict.refusal, 0, ref_of(ITEM_USER, verdict.other));
    w->now = verdict.document;
    w->leaver = verdict.other;
    return true;
}

static uint64_t rival_of_group(const struct writing *w)
{
    const struct applying *entry = w->entry;
    struct group_row wanted = {entry->directory.number, ref_id(w->ref), .document = w->now};
    if (entry->view->counters.format < FORMAT_EVIDENCE)
        return values_rival(entry->view, &wanted);
    return takeover_rival(entry->view, &wanted, creates(w->command) ? (struct bytes){0} : w->old,
                          w->matches && !matching_only_adds(entry));
}

static bool check_name(struct writing *w)
{
    static uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer texts = writer_of(buffer, sizeof(buffer));
    enum item_type type = ref_type(w->ref);
    const char *attribute = type == ITEM_USER ? "userName" : "displayName";
    struct bytes name = document_text(document_member(w->now, attribute), &texts);
    if (name.len == 0)
        return refuse(w, SCIM_NAME_MISSING, 0, 0);
    const struct state_view *view = w->entry->view;
    uint64_t directory = w->entry->directory.number;
    bool reserved = false;
    uint64_t owner = type == ITEM_GROUP && has_bounds(w)
                         ? rival_of_group(w)
                         : values_owner(view, directory, type, name, &reserved);
    if (owner != 0 && owner != ref_id(w->ref) && owner != w->leaver)
        return refuse(w, reserved ? SCIM_NAME_RESERVED : SCIM_NAME_TAKEN, 0, ref_of(type, owner));
    return true;
}

/* --- storing ---------------------------------------------------------------------------------- */

/*
 * Returns true if the write is allowed to exceed the quota. Such a write either changes `active`
 * without adding other data, or deactivates the user and adds at most STATE_DISABLE_BYTES_MAX. For
 * example, Entra ID puts digits before the userName when it deactivates a user.
 */
static bool is_spared(const struct writing *w, const struct user_row *old)
{
    const struct user_row *user = &w->row.user;
    bool was_off = (old->flags & PERSON_INACTIVE) != 0,
         is_off = (user->flags & PERSON_INACTIVE) != 0;
    size_t spare =
        has_bounds(w) && old->version != 0 && !was_off && is_off ? STATE_DISABLE_BYTES_MAX : 0;
    return !bytes_equal(person_active(w->now), person_active(w->old)) &&
           person_bytes(w->now) <= person_bytes(w->old) + spare;
}

/* Returns false if the quota refuses the write. A deactivation may add a few bytes even to a full
 * directory, so a client could grow a user without limit by deactivating and reactivating it. To
 * prevent that, the user's `excess` sums the bytes added beyond the quota, and reactivation is
 * refused while that sum is above STATE_DISABLE_BYTES_MAX. */
static bool check_quota(struct writing *w, const struct user_row *old, uint64_t old_bytes)
{
    struct user_row *user = &w->row.user;
    uint64_t used = w->entry->directory.bytes, quota = w->entry->directory.quota_bytes;
    if (!users_check_quota(w->entry, user, old_bytes, &w->refusal) && !is_spared(w, old))
        return false;
    bool is_over = quota > 0 && used - old_bytes + change_user_bytes(user) > quota;
    if (!is_over || !has_bounds(w)) {
        user->excess = 0;
        return true;
    }
    uint64_t before = person_bytes(w->old);
    user->excess = larger(old->excess + person_bytes(w->now), before) - before;
    w->refusal = ANSWER(USERS_OVER_LIMIT, over_limit, used, quota);
    return user->excess <= STATE_DISABLE_BYTES_MAX || (user->flags & PERSON_INACTIVE) != 0 ||
           (old->flags & PERSON_INACTIVE) == 0;
}

/* If the write takes the userName of a leaver or an announcement, that user is renamed first, so
 * that the events never show two users with the same name. */
static void change_user(struct writing *w, struct row old)
{
    if (w->leaver != 0) {
        matching_rename(w->entry, w->leaver);
        (void)view_get(w->entry->view, &old);
    }
    change_apply(w->entry, old.user.version != 0 ? &old : nullptr, &w->row);
    if ((w->row.user.flags & ~old.user.flags & PERSON_INACTIVE) != 0)
        members_follow_deactivation(w->entry, w->ref);
}

/* A user who was stored before FORMAT_FULL_NAMES may get another name from the same document. From
 * FORMAT_KEPT_NAMES on, that alone is no change, because applications act on each event. */
static bool changes_nothing(const struct writing *w, const struct user_row *old)
{
    const struct user_row *user = &w->row.user;
    if (!bytes_equal(w->now, w->old) || !bytes_equal(user->email, old->email))
        return false;
    return w->entry->view->counters.format >= FORMAT_KEPT_NAMES || old->document.len == 0 ||
           bytes_equal(user->name, old->name);
}

static struct users_answer store_user(struct writing *w)
{
    struct applying *entry = w->entry;
    uint8_t texts[USER_TEXTS_BYTES_MAX];
    struct user_row old = w->row.user, *user = &w->row.user;
    drop_blank_name(w);
    user->document = w->now;
    user->announcer.len = 0;
    person_derive_after(entry->view->counters.format, &old, user, texts);
    bool is_same = changes_nothing(w, &old);
    uint64_t old_bytes = old.version != 0 ? change_user_bytes(&old) : 0;
    if (is_same && old.document.len == 0) {
        if (entry->view->counters.format >= FORMAT_PLAIN_QUOTA &&
            !users_check_quota(entry, user, old_bytes, &w->refusal))
            return w->refusal;
        /* So far the user had no stored document, and each read generated one. This write has the
         * same content, so it needs no new version or event. The document is stored anyway, so that
         * the userName is no longer generated from the email. */
        entry->directory.bytes += change_user_bytes(user) - old_bytes;
        view_put(entry->view, &w->row);
    } else if (!is_same) {
        if (!check_quota(w, &old, old_bytes))
            return w->refusal;
        change_user(w, (struct row){TABLE_USERS, .user = old});
    } else if (old.announcer.len > 0) {
        announced_end(entry, user->id);
    }
    entry->directory.last_id = larger(entry->directory.last_id, user->id);
    return ANSWER(USERS_SCIM_DONE, scim_done, .ref = w->ref, .etag = user->version);
}

static bool names_active(const struct users_scim *command)
{
    if (command->verb != SCIM_PATCH)
        return creates(command) || person_active(command->change).len > 0;
    for (struct reader in = reader_of(command->change); !reader_done(&in);) {
        struct patch_operation op = get_patch_operation(&in);
        if (op.extension.len == 0 && op.verb != PATCH_REMOVE &&
            user_text_compare(op.name, bytes_of_text("active")) == 0)
            return true;
    }
    return false;
}

/* Stores the user. For an existing user, it also updates the records behind two of the directory's
 * warnings: `refused` (history/unsettled.h) and `roles_kept` (roles/kept.h). */
static struct users_answer write_user(struct writing *w)
{
    if (w->row.user.version == 0 || w->entry->view->counters.format < FORMAT_CAUSES)
        return store_user(w);
    bool decides = names_active(w->command) ||
                   (w->matches && person_key(w->old).len == 0 && person_key(w->now).len > 0);
    struct users_answer answer = store_user(w);
    if (answer.kind != USERS_SCIM_DONE)
        return answer;
    if (decides)
        unsettled_follow_decision(w->entry, ref_id(w->ref));
    if (names_active(w->command))
        day_lists_follow_decision(w->entry, ref_id(w->ref),
                                  (w->row.user.flags & PERSON_INACTIVE) == 0);
    kept_follow_write(w->entry, w->command, ref_id(w->ref));
    return answer;
}

/* Returns the id of the stored user or group that a creation matches (matching.h), or 0. */
static uint64_t find_match(const struct writing *w)
{
    const struct applying *entry = w->entry;
    if (!w->matches || w->command->verb != SCIM_CREATE || matching_only_adds(entry))
        return 0;
    return matching_find(entry->view, entry->directory.number, (enum item_type)w->command->type,
                         w->command->change);
}

struct users_command scim_resolve(const struct state_view *view,
                                  const struct users_command *command)
{
    struct users_command resolved = *command;
    struct users_scim *scim = &resolved.scim;
    struct directory_row directory;
    if (command->kind == USERS_SCIM && scim->verb == SCIM_CREATE &&
        directory_find(view, command->scope.directory, &directory) &&
        matching_applies(view, directory.number) &&
        (scim->type == ITEM_GROUP || roles_rules(view, directory.number).len > 0
             ? document_valid(scim->change)
             : matching_deactivates(scim)))
        scim->id =
            matching_find(view, directory.number, (enum item_type)(scim->type & 1), scim->change);
    return resolved;
}

/* Sets `w->row` to the user or group that the command addresses, or to a new row for a creation. On
 * failure it returns false, and `w->refusal` has the answer. */
static bool find(struct writing *w)
{
    struct applying *entry = w->entry;
    const struct directory_row *directory = &entry->directory;
    enum item_type type = (enum item_type)w->command->type;
    bool is_user = type == ITEM_USER, is_new = creates(w->command);
    uint64_t match = find_match(w);
    uint64_t id = match != 0 ? match : is_new ? ids_next(entry, type) : w->command->id;
    w->ref = ref_of(type, id);
    w->row = row_of_ref(directory->number, w->ref);
    if (match != 0)
        return values_get_for_write(entry->view, &w->row);
    if (!is_new)
        return users_find(entry, id, &w->row, &w->refusal);
    *(is_user ? &w->row.user.created_ms : &w->row.group.created_ms) = entry->time_ms;
    w->refusal = ANSWER(USERS_REJECTED, rejected, 0);
    return id != 0;
}

struct users_answer scim_write(struct applying *entry, const struct users_scim *command)
{
    static uint8_t documents[PERSON_PLAIN_BYTES_MAX + MATCHING_CHECK_BYTES];
    struct writer scratch = writer_of(documents, sizeof(documents));
    struct writing w = {.entry = entry, .command = command};
    bool is_user = command->type == ITEM_USER;
    if (entry->view->counters.format < FORMAT_ROWS || !scim_command_valid(command))
        return ANSWER(USERS_REJECTED, rejected, 0);
    w.matches = matching_applies(entry->view, entry->directory.number);
    if (!find(&w))
        return w.refusal;
    if (command->verb == SCIM_DELETE && !is_user)
        return groups_delete(entry, &w.row.group);
    if (command->verb == SCIM_DELETE) {
        members_delete(entry, w.ref);
        return ANSWER(USERS_SCIM_DONE, scim_done, .ref = w.ref, .etag = entry->view->index);
    }
    if ((is_user ? w.row.user.version : w.row.group.version) != 0)
        w.old =
            is_user ? values_document(entry->view, &w.row.user, &scratch) : w.row.group.document;
    if (!make_document(&w) || !check_person(&w, &scratch) || !check_name(&w))
        return w.refusal;
    return is_user ? write_user(&w) : groups_store(entry, w.row.group, w.now, command);
}
