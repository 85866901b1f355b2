/* The model's users, as /users and as SCIM write them. */
#include "tests/unit/raft/directory/model/model_private.h"

#include "raft/directory/protocol/user_json.h"

#include <inttypes.h>
#include <stdio.h>

struct user *model_user(const struct model_directory *d, uint64_t id)
{
    for (uint64_t i = 0; i < d->users.next; i++)
        if (d->users.at[i].id == id)
            return &d->users.at[i];
    return nullptr;
}

/* Returns the id of the user other than `id` that has this userName, or 0. */
static uint64_t owner_of(const struct model_directory *d, struct bytes login, uint64_t id)
{
    for (uint64_t i = 0; login.len > 0 && i < d->users.next; i++)
        if (model_same_email(d->people.at[i].login, login) && d->users.at[i].id != id)
            return d->users.at[i].id;
    return 0;
}

/* A user that SCIM has not written has its email as userName, unless that name is taken. */
static struct model_person plain_person(const struct model_directory *d, const struct user *user)
{
    bool is_free = owner_of(d, user->email, user->id) == 0;
    return (struct model_person){is_free ? user->email : bytes_of_text(""), false};
}

#define TEXT(bytes) (int)(bytes).len, (bytes).len > 0 ? (const char *)(bytes).at : ""

void model_user_document(const struct user *user, struct bytes login,
                         char ret_members[MODEL_ATTRIBUTES][MODEL_MEMBER_BYTES])
{
    if (login.len > 0)
        snprintf(ret_members[0], MODEL_MEMBER_BYTES, "\"userName\":\"%.*s\"", TEXT(login));
    else
        snprintf(ret_members[0], MODEL_MEMBER_BYTES, "\"userName\":\"user-%" PRIu64 "\"", user->id);
    snprintf(ret_members[1], MODEL_MEMBER_BYTES, "\"displayName\":\"%.*s\"", TEXT(user->name));
    snprintf(ret_members[2], MODEL_MEMBER_BYTES, "\"active\":%s",
             user->inactive ? "false" : "true");
    ret_members[3][0] = '\0';
    if (user->email.len > 0)
        snprintf(ret_members[3], MODEL_MEMBER_BYTES,
                 "\"emails\":[{\"value\":\"%.*s\",\"type\":\"work\",\"primary\":true}]",
                 TEXT(user->email));
}

static uint64_t bytes_of_document(const struct user *user, struct bytes login)
{
    char members[MODEL_ATTRIBUTES][MODEL_MEMBER_BYTES];
    uint64_t bytes = 1;
    model_user_document(user, login, members);
    for (unsigned i = 0; i < MODEL_ATTRIBUTES && members[i][0] != '\0'; i++)
        bytes += strlen(members[i]) + 1;
    return bytes;
}

static uint64_t bytes_of_user(const struct user *user, struct model_person person)
{
    if (person.has_document)
        return bytes_of_document(user, person.login);
    uint8_t json[USER_JSON_BYTES_MAX];
    struct writer out = writer_of(json, sizeof(json));
    user_json_put(&out, &(struct user){.id = user->id, .texts = user->texts});
    return writer_len(&out);
}

/* This is enough for the texts that tests make, and is not the rule that is under test. */
static bool are_valid(const struct user_texts *texts)
{
    struct bytes email = texts->email;
    size_t ats = 0;
    for (size_t i = 0; i < email.len; i++)
        ats += email.at[i] == '@';
    return texts->name.len <= USER_NAME_BYTES_MAX &&
           (email.len == 0 || (email.len <= USER_EMAIL_BYTES_MAX && ats == 1 &&
                               email.at[0] != '@' && email.at[email.len - 1] != '@'));
}

static void note_change(const struct model *m, struct model_directory *d, uint64_t bytes)
{
    d->bytes = bytes;
    d->changed = m->index;
    d->modified_ms = time_of_rows(m);
}

/* Counts a user that had `old_bytes`. Returns false if its email is taken or it is too large. */
static bool admit(const struct model *m, struct model_directory *d, const struct user *user,
                  struct model_person person, uint64_t old_bytes, struct users_answer *ret_answer)
{
    for (uint64_t i = 0; user->email.len > 0 && i < d->users.next; i++) {
        const struct user *other = &d->users.at[i];
        if (other->id != user->id && model_same_email(other->email, user->email)) {
            *ret_answer = RESULT(USERS_EMAIL_TAKEN, email_taken, other->id);
            return false;
        }
    }
    uint64_t bytes = d->bytes - old_bytes + bytes_of_user(user, person);
    if (is_over_quota(d, bytes)) {
        *ret_answer = RESULT(USERS_OVER_LIMIT, over_limit, d->bytes, d->quota_bytes);
        return false;
    }
    note_change(m, d, bytes);
    return true;
}

static void add_user(struct model_directory *d, struct user user, struct model_person person)
{
    APPEND(d->users, user);
    APPEND(d->people, person);
    d->last_id = user.id;
}

static struct users_answer create_user(const struct model *m, struct model_directory *d,
                                       const struct users_command *command)
{
    struct user user = {id_after(m, d->last_id), m->index, .texts = command->create.texts};
    struct users_answer answer;
    if (!are_valid(&user.texts))
        return RESULT(USERS_REJECTED, rejected, 0);
    if (!holds(command, d->changed))
        return RESULT(USERS_CONDITION_FAILED, condition_failed, 0, d->changed);
    struct model_person person = plain_person(d, &user);
    if (!admit(m, d, &user, person, 0, &answer))
        return answer;
    add_user(d, user, person);
    return RESULT(USERS_CREATED, created, user.id, m->index);
}

/* Returns nullptr if the user does not exist or fails the conditions. */
static struct user *target(const struct model_directory *d, const struct users_command *command,
                           uint64_t id, struct users_answer *ret_answer)
{
    struct user *user = model_user(d, id);
    *ret_answer = user == nullptr
                      ? RESULT(USERS_NOT_FOUND, not_found, id)
                      : RESULT(USERS_CONDITION_FAILED, condition_failed, id, user->index);
    return user != nullptr && holds(command, user->index) ? user : nullptr;
}

static struct users_answer change_user(const struct model *m, struct model_directory *d,
                                       const struct users_command *command, struct users_patch wish)
{
    struct users_answer answer;
    if ((wish.sets & ~USERS_SETS_STATE) > USERS_SETS_ALL)
        return RESULT(USERS_REJECTED, rejected, wish.id);
    struct user *user = target(d, command, wish.id, &answer);
    if (user == nullptr)
        return answer;
    struct user now = *user;
    if ((wish.sets & 1) != 0)
        now.name = wish.texts.name;
    if ((wish.sets & 2) != 0)
        now.email = wish.texts.email;
    if (!are_valid(&now.texts))
        return RESULT(USERS_REJECTED, rejected, wish.id);
    if (!model_same_user(user, &now)) {
        struct model_person *old = model_person(d, user);
        struct model_person person = old->has_document ? *old : plain_person(d, &now);
        if (!admit(m, d, &now, person, bytes_of_user(user, *old), &answer))
            return answer;
        *old = person;
        *user = now;
        user->index = m->index;
    }
    if ((wish.sets & (user->inactive ? USERS_SETS_ACTIVE : USERS_SETS_INACTIVE)) != 0) {
        uint64_t others = d->bytes - bytes_of_user(user, *model_person(d, user));
        user->inactive = !user->inactive;
        user->index = m->index;
        note_change(m, d, others + bytes_of_user(user, *model_person(d, user)));
    }
    if (command->kind == USERS_REPLACE)
        return RESULT(USERS_REPLACED, replaced, wish.id, user->index, user->inactive);
    return RESULT(USERS_PATCHED, patched, wish.id, user->index, user->texts, user->inactive);
}

static struct users_answer delete_user(const struct model *m, struct model_directory *d,
                                       const struct users_command *command, uint64_t id)
{
    struct tombstone tombstone = {id, m->index, m->time_ms};
    struct users_answer answer;
    struct user *user = target(d, command, tombstone.id, &answer);
    if (user == nullptr)
        return answer;
    note_change(m, d, d->bytes - bytes_of_user(user, *model_person(d, user)));
    uint64_t position = (uint64_t)(user - d->users.at);
    REMOVE(d->users, position);
    REMOVE(d->people, position);
    model_leave(m, d, ref_of(ITEM_USER, id));
    if (d->floor != 0)
        APPEND(d->tombstones, tombstone);
    return RESULT(USERS_DONE, done, tombstone.id);
}

struct users_answer model_write_simple(const struct model *m, struct model_directory *d,
                                       const struct users_command *command)
{
    const struct users_replace *replace = &command->replace;
    if (command->kind == USERS_CREATE)
        return create_user(m, d, command);
    if (command->kind == USERS_DELETE)
        return delete_user(m, d, command, command->delete.id);
    if (command->kind == USERS_PATCH)
        return change_user(m, d, command, command->patch);
    uint8_t sets = replace->deactivates ? USERS_SETS_ALL | USERS_SETS_INACTIVE : USERS_SETS_ALL;
    return change_user(m, d, command, (struct users_patch){replace->id, sets, replace->texts});
}

/* --- SCIM ------------------------------------------------------------------------------------- */

/* A write that changes `active`, and makes nothing else longer, is exempt from the quota. From
 * format 5, so is one that disables the user: no test of the model makes a user grow by 1 KiB. */
static bool is_exempt(const struct model *m, const struct user *old, struct bytes old_login,
                      struct user now, struct bytes login)
{
    bool toggles = now.inactive != old->inactive;
    if (toggles && now.inactive && m->format >= FORMAT_BOUNDS)
        return true;
    now.inactive = old->inactive;
    return toggles && bytes_of_document(&now, login) <= bytes_of_document(old, old_login);
}

/* `old` is nullptr for a new user. */
static struct users_answer store_document(const struct model *m, struct model_directory *d,
                                          struct user *old, struct user now, struct bytes login)
{
    uint64_t owner = owner_of(d, login, now.id), bytes = d->bytes + bytes_of_document(&now, login);
    if (owner != 0)
        return RESULT(USERS_SCIM_REFUSED, scim_refused, SCIM_NAME_TAKEN, 0,
                      ref_of(ITEM_USER, owner));
    struct model_person before = old != nullptr ? *model_person(d, old) : (struct model_person){0};
    struct model_person person = {login, true};
    bytes -= old != nullptr ? bytes_of_user(old, before) : 0;
    if (old == nullptr || !model_same_user(old, &now) || !bytes_equal(before.login, login)) {
        if (is_over_quota(d, bytes) &&
            (old == nullptr || !is_exempt(m, old, before.login, now, login)))
            return RESULT(USERS_OVER_LIMIT, over_limit, d->bytes, d->quota_bytes);
        note_change(m, d, bytes);
        now.index = m->index;
    } else if (m->format > FORMAT_BOUNDS && is_over_quota(d, bytes)) {
        return RESULT(USERS_OVER_LIMIT, over_limit, d->bytes, d->quota_bytes);
    }
    d->bytes = bytes;
    if (old == nullptr) {
        add_user(d, now, person);
    } else {
        *old = now;
        *model_person(d, old) = person;
    }
    return RESULT(USERS_SCIM_DONE, scim_done, ref_of(ITEM_USER, now.id), now.index, 0);
}

struct users_answer model_write_user(const struct model *m, struct model_directory *d,
                                     const struct users_command *command)
{
    const struct users_scim *scim = &command->scim;
    struct user *old = nullptr, now = {.id = id_after(m, d->last_id)};
    struct model_document document = {.inactive = false};
    struct users_answer answer;
    if (scim->verb != SCIM_CREATE) {
        old = target(d, command, scim->id, &answer);
        if (old == nullptr)
            return answer;
        now = *old;
        document = (struct model_document){model_person(d, old)->login, now.name, now.inactive};
    }
    if (scim->verb == SCIM_DELETE) {
        (void)delete_user(m, d, command, scim->id);
        return RESULT(USERS_SCIM_DONE, scim_done, ref_of(ITEM_USER, scim->id), m->index, 0);
    }
    model_read_change(scim, &document);
    now.name = document.name;
    now.inactive = document.inactive;
    if (scim->verb == SCIM_REPLACE)
        now.email = bytes_of_text("");
    return store_document(m, d, old, now, document.login);
}
