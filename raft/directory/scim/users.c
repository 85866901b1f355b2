/*
 * The commands on users. The order of their checks is part of the replicated state:
 *
 *   1. REJECTED: an id that no user can have; for CREATE, invalid texts or no id left.
 *   2. NOT_FOUND, then CONDITION_FAILED: of the user, or for CREATE of the directory.
 *   3. REJECTED: invalid texts. Then EMAIL_TAKEN. A text that stays as it is passes both.
 *   4. SCIM_REFUSED, if the user's document would be too large.
 *   5. OVER_LIMIT, if the texts would take the directory beyond its quota, or see check_return.
 *
 * Texts and `active` are stored as one change, after all checks.
 *
 * A command that changes nothing leaves the user's version as it was.
 *
 * Repeated deactivating writes can let a user grow by more than STATE_DISABLE_BYTES_MAX beyond the
 * quota. That user can be reactivated only when it has shrunk, or the directory is within its
 * quota.
 */
#include "raft/directory/history/day_lists.h"
#include "raft/directory/history/history_private.h"
#include "raft/directory/history/unsettled.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/scim/announced.h"
#include "raft/directory/scim/matching.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"
#include "raft/directory/webhooks/webhooks_private.h"

/* Emails are unique apart from ASCII case, but indexed by their folded text. One that this many
 * others share counts as taken, so that no client can make the check slow. */
#define ALIKE_EMAILS_MAX 64u

static struct user_texts texts_of(const struct user_row *user)
{
    return (struct user_texts){.name = user->name, .email = user->email};
}

/* The first release asked only for one `@` inside an email. Its logs, which precede all tombstones,
 * must give the results that they gave there. */
static bool is_email(const struct applying *entry, struct bytes value)
{
    if (value.len == 0 || entry->directory.floor != 0)
        return value.len == 0 || user_email_valid(value);
    size_t ats = 0;
    for (size_t i = 0; i < value.len; i++)
        ats += value.at[i] == '@';
    return ats == 1 && value.at[0] != '@' && value.at[value.len - 1] != '@' &&
           value.len <= USER_EMAIL_BYTES_MAX && json_utf8_valid(value);
}

/* The checks below return false if the command is refused, and `ret_answer` then says why. */
static bool refuse(struct users_answer *ret_answer, struct users_answer answer)
{
    *ret_answer = answer;
    return false;
}

static bool check_conditions(const struct applying *entry, uint64_t id, uint64_t etag,
                             struct users_answer *ret_answer)
{
    return conditions_hold(&entry->command->if_match, &entry->command->if_none_match,
                           etag + entry->directory.etag_base) ||
           refuse(ret_answer, ANSWER(USERS_CONDITION_FAILED, condition_failed, id, etag));
}

bool users_check_email(const struct applying *entry, const struct user_row *user,
                       struct users_answer *ret_answer)
{
    const struct state_view *view = entry->view;
    if (user->email.len == 0)
        return true;
    /* Only import brings a user that is new and has a document. */
    bool is_import =
        view->counters.format >= FORMAT_NAMES && user->version == 0 && user->document.len > 0;
    struct user_row other = {.id = 0};
    for (uint64_t others = 0;
         values_next_by_email(view, user->directory, user->email, other.id, &other);) {
        if (other.id == user->id)
            continue;
        bool shares = is_import &&
                      person_may_share_email(user->document, (other.flags & PERSON_INACTIVE) != 0,
                                             person_key(other.document).len > 0);
        if ((!shares && person_has_email(&other, user->email)) ||
            (++others == ALIKE_EMAILS_MAX && view->counters.format >= FORMAT_ROWS))
            return refuse(ret_answer, ANSWER(USERS_EMAIL_TAKEN, email_taken, other.id));
    }
    return true;
}

bool users_find(const struct applying *entry, uint64_t id, struct row *row,
                struct users_answer *ret_answer)
{
    bool is_user = row->table == TABLE_USERS;
    if (id > USER_ID_MAX)
        return refuse(ret_answer, ANSWER(USERS_REJECTED, rejected, 0));
    if (!values_get_for_write(entry->view, row))
        return refuse(ret_answer, ANSWER(USERS_NOT_FOUND, not_found, id));
    return check_conditions(entry, id, is_user ? row->user.version : row->group.version,
                            ret_answer);
}

bool users_check_quota(const struct applying *entry, const struct user_row *user,
                       uint64_t old_bytes, struct users_answer *ret_answer)
{
    uint64_t used = entry->directory.bytes, quota = entry->directory.quota_bytes;
    uint64_t bytes = quota > 0 ? used - old_bytes + change_user_bytes(user) : 0;
    return bytes <= larger(quota, used) ||
           refuse(ret_answer, ANSWER(USERS_OVER_LIMIT, over_limit, used, quota));
}

/* Returns the flags of a plain user: it is named by its id if another user has its email as name.
 */
static uint64_t plain_flags(const struct state_view *view, const struct user_row *user)
{
    bool reserved;
    if (user->email.len == 0 || view->counters.format < FORMAT_ROWS)
        return 0;
    uint64_t owner = values_owner(view, user->directory, ITEM_USER, user->email, &reserved);
    return owner != 0 && owner != user->id ? PERSON_NAMED_BY_ID : 0;
}

/* A new email may be one that the user has already, so the two elements become one. It may
 * also be a guest's name, so that another element is shown. */
static void merge_emails(struct user_row *user, uint64_t format)
{
    static uint8_t merged[RESOURCE_DOCUMENT_BYTES_MAX], texts[USER_TEXTS_BYTES_MAX];
    struct writer out = writer_of(merged, sizeof(merged));
    bool merges = patch_merge(user->document, patch_rules_of(format), &out) == PATCH_DONE &&
                  !out.bad && writer_len(&out) != user->document.len;
    if (merges)
        user->document = writer_bytes(&out);
    if (merges || (format >= FORMAT_WORK_EMAIL && !person_valid(user)))
        person_derive_in(format, user, texts);
}

/* Makes the flags or the document follow new texts, and checks the limits. `old` is nullptr for a
 * new user. */
static bool take_texts(const struct applying *entry, struct user_row *user,
                       const struct user_row *old, struct users_answer *ret_answer)
{
    static uint8_t edited[2 * MATCHING_EDIT_BYTES];
    struct writer out = writer_of(edited, sizeof(edited));
    uint64_t format = entry->view->counters.format;
    if (old == nullptr || old->document.len == 0) {
        user->flags = (user->flags & PERSON_INACTIVE) | plain_flags(entry->view, user);
    } else {
        user->document = person_put_edited(&out, old, texts_of(user), format);
        user->document = matching_follow_email(entry->view, old, user, &out);
    }
    size_t size = user->document.len > 0 ? person_bytes(user->document) : 0;
    if (size > PERSON_BYTES_MAX)
        return refuse(ret_answer,
                      ANSWER(USERS_SCIM_REFUSED, scim_refused, .refusal = SCIM_TOO_LARGE));
    if (size > 0 && old != nullptr && !bytes_equal(old->email, user->email) &&
        format >= FORMAT_BOUNDS)
        merge_emails(user, format);
    uint64_t old_bytes = old != nullptr ? change_user_bytes(old) : 0;
    return users_check_quota(entry, user, old_bytes, ret_answer);
}

/* A deactivation by SCIM may add bytes beyond the quota (write.c). If that has added too many, the
 * user stays inactive while the directory is full, or else it could grow without end. */
static bool check_return(const struct applying *entry, const struct user_row *user,
                         struct users_answer *ret_answer)
{
    uint64_t used = entry->directory.bytes, quota = entry->directory.quota_bytes;
    return quota == 0 || used <= quota || user->excess <= STATE_DISABLE_BYTES_MAX ||
           refuse(ret_answer, ANSWER(USERS_OVER_LIMIT, over_limit, used, quota));
}

/* A plain user gets no document, so that its userName goes on following its email. */
static void toggle_active(struct user_row *user)
{
    static uint8_t edited[MATCHING_EDIT_BYTES];
    struct writer out = writer_of(edited, sizeof(edited));
    user->flags ^= PERSON_INACTIVE;
    const char *value = person_simple(user).inactive ? "false" : "true";
    if (user->document.len > 0)
        user->document = person_put_with(&out, user->document, "active", bytes_of_text(value));
    assert(!out.bad);
}

struct users_answer users_create(struct applying *entry)
{
    const struct user_texts *texts = &entry->command->create.texts;
    uint64_t id = ids_next(entry, ITEM_USER);
    struct row row = ROW(TABLE_USERS, user, .directory = entry->directory.number, .id = id,
                         .name = texts->name, .email = texts->email, .created_ms = entry->time_ms,
                         .announcer = announced_sender(entry));
    struct users_answer answer;
    if (!user_name_valid(texts->name) || !is_email(entry, texts->email) || id == 0)
        return ANSWER(USERS_REJECTED, rejected, 0);
    if (!check_conditions(entry, 0, entry->directory.changed, &answer) ||
        !users_check_email(entry, &row.user, &answer) ||
        !take_texts(entry, &row.user, nullptr, &answer))
        return answer;
    change_apply(entry, nullptr, &row);
    entry->directory.last_id = larger(entry->directory.last_id, id);
    return ANSWER(USERS_CREATED, created, id, row.user.version);
}

/* A REPLACE is a patch that sets every text. */
struct users_answer users_change(struct applying *entry, struct users_patch patch)
{
    struct users_answer answer;
    struct row row = ROW(TABLE_USERS, user, .directory = entry->directory.number, .id = patch.id);
    if (!users_sets_valid(patch.sets))
        return ANSWER(USERS_REJECTED, rejected, patch.id <= USER_ID_MAX ? patch.id : 0);
    if (!users_find(entry, patch.id, &row, &answer))
        return answer;
    struct row old = row;
    if ((patch.sets & USERS_SETS(USER_TEXT_name)) != 0)
        row.user.name = patch.texts.name;
    if ((patch.sets & USERS_SETS(USER_TEXT_email)) != 0)
        row.user.email = patch.texts.email;
    bool new_name = !bytes_equal(row.user.name, old.user.name);
    bool new_email = !bytes_equal(row.user.email, old.user.email);
    if ((new_name && !user_name_valid(row.user.name)) ||
        (new_email && !is_email(entry, row.user.email)))
        return ANSWER(USERS_REJECTED, rejected, patch.id);
    if (new_email && !users_check_email(entry, &row.user, &answer))
        return answer;
    if ((new_name || new_email) && !take_texts(entry, &row.user, &old.user, &answer))
        return answer;
    bool was_inactive = person_simple(&old.user).inactive;
    bool toggles = (patch.sets & (was_inactive ? USERS_SETS_ACTIVE : USERS_SETS_INACTIVE)) != 0;
    if (toggles && was_inactive && !check_return(entry, &old.user, &answer))
        return answer;

    if (toggles)
        toggle_active(&row.user);
    if (new_name || new_email || toggles)
        change_apply(entry, &old, &row);
    if (old.user.announcer.len > 0)
        announced_end(entry, patch.id);
    if ((patch.sets & USERS_SETS_STATE) != 0) {
        unsettled_follow_decision(entry, patch.id);
        day_lists_follow_decision(entry, patch.id, (patch.sets & USERS_SETS_ACTIVE) != 0);
    }
    bool inactive = person_simple(&row.user).inactive;
    if (toggles && inactive)
        members_follow_deactivation(entry, ref_of(ITEM_USER, patch.id));
    if (entry->command->kind == USERS_REPLACE)
        return ANSWER(USERS_REPLACED, replaced, patch.id, row.user.version, inactive);
    return users_answer_patch(entry, patch.id);
}

struct users_answer users_answer_patch(const struct applying *entry, uint64_t id)
{
    struct row row = ROW(TABLE_USERS, user, .directory = entry->directory.number, .id = id);
    bool found = view_get(entry->view, &row);
    assert(found);
    return ANSWER(USERS_PATCHED, patched, id, row.user.version, texts_of(&row.user),
                  person_simple(&row.user).inactive);
}

struct users_answer users_delete(struct applying *entry)
{
    uint64_t id = entry->command->delete.id;
    struct row row = ROW(TABLE_USERS, user, .directory = entry->directory.number, .id = id);
    struct users_answer answer;
    if (!users_find(entry, id, &row, &answer))
        return answer;
    members_delete(entry, ref_of(ITEM_USER, id));
    return ANSWER(USERS_DONE, done, id);
}

struct users_answer users_withdraw(struct applying *entry)
{
    uint64_t id = entry->command->withdraw.id;
    struct row row = ROW(TABLE_USERS, user, entry->directory.number, .id = id);
    struct users_answer refusal;
    if (!search_is_announced(entry->view, entry->directory.number, id, announced_sender(entry)))
        return ANSWER(USERS_NOT_FOUND, not_found, id);
    if (!users_find(entry, id, &row, &refusal))
        return refusal;
    members_delete(entry, ref_of(ITEM_USER, id));
    return ANSWER(USERS_DONE, done, id);
}

/* A user that was deleted before can be erased too, and erasing it again does no harm. */
struct users_answer users_erase(struct applying *entry)
{
    uint64_t id = entry->command->erase.id;
    struct row row = ROW(TABLE_USERS, user, .directory = entry->directory.number, .id = id);
    struct users_answer answer;
    if (!users_find(entry, id, &row, &answer) &&
        (answer.kind != USERS_NOT_FOUND || id > entry->directory.last_id))
        return answer;
    audit_add(entry, (struct audit_act){"user", "erased", entry->directory.name, .user = id});
    replies_begin_scrub(entry->state);
    webhooks_forget_answers(entry->view, entry->directory.name);
    members_delete(entry, ref_of(ITEM_USER, id));
    return ANSWER(USERS_DONE, done, id);
}
